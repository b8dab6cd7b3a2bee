using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using System.Threading.Tasks;
using Hexad.Core;
using Hexad.Histories;
using Hexad.Traffic.Subjects;

namespace Hexad.Traffic;

/// <summary>What a client has set out to do. Each attempt at it is a new operation with new ids.</summary>
/// <param name="Subject">The keys.</param>
/// <param name="IsWrite">Whether it writes them.</param>
/// <param name="Audit">The number of the audit that it is a part of, or 0.</param>
/// <param name="Redirects">How many redirects it has followed.</param>
/// <param name="AskAt">The address in an ASK.</param>
internal sealed record Job(Subject Subject, bool IsWrite, int Audit = 0, int Redirects = 0, string? AskAt = null);

/// <summary>
/// The keys that all clients of a run share. A key is active for a limited number of writes. After that only audits read it, so that a loss
/// of old data shows, too. The load has no clock and no I/O, and is a function of its seeds and of the replies.
/// </summary>
public sealed class Workload(History history, LoadOptions options)
{
    private readonly Subject?[] _active = new Subject?[options.ActiveKeys];
    private readonly List<Subject> _all = [];
    private readonly HashSet<Subject> _used = [], _unread = [];
    private readonly Queue<Job> _auditJobs = [];
    private readonly Dictionary<LoadEvent, long> _counts = Enum.GetValues<LoadEvent>().ToDictionary(static kind => kind, static _ => 0L);
    private long _lastId;
    private int _audit, _clientCount;

    public History History { get; } = history;

    public LoadOptions Options { get; } = options;

    /// <summary>The slots that the load uses.</summary>
    public IReadOnlyList<int> Slots { get; } = [.. Enumerable.Range(0, options.HashTags)
        .Select(static tag => (int)SlotIndex.Of(Encoding.Latin1.GetBytes(Tag(tag))).Value).Distinct()];

    public IReadOnlyDictionary<LoadEvent, long> Counts => _counts;

    /// <summary>Whether clients begin nothing but the reads of an audit.</summary>
    public bool IsPaused { get; set; }

    /// <summary>Waits without load. Clients that give up on a long script and send the next can keep a primary busy for ever.</summary>
    public async Task<bool> WhilePaused(Func<Task<bool>> wait)
    {
        (bool wasPaused, IsPaused) = (IsPaused, true);
        bool hasEnded = await wait();
        IsPaused = wasPaused;
        return hasEnded;
    }

    /// <summary>Unless 0, the next write to several keys is a transaction with a script that loops this often.</summary>
    public int EndlessSteps { get; set; }

    /// <summary>Unless 0, reads are scripts that declare no keys, and loop this often before their first command.</summary>
    public int UncheckedSteps { get; set; }

    /// <summary>The slots that get half of all requests, as far as they have active keys.</summary>
    public (int First, int Last)? HotSlots { get; set; }

    public bool IsAuditing => _unread.Count > 0;

    /// <summary>The keys that the audit has yet to read.</summary>
    public IReadOnlyList<string> Unread => [.. _all.Where(_unread.Contains).Select(static each => $"{each.Name} (slot {each.Slot})")];

    /// <summary>Makes the clients read keys instead of their usual load, until each has been read once.</summary>
    /// <param name="everything">Whether to read all keys, or only those that were used since the last audit.</param>
    public void BeginAudit(bool everything)
    {
        _audit++;
        _unread.UnionWith(everything ? _all : _used);
        _used.Clear();
        _auditJobs.Clear();
        foreach (Subject subject in _all.Where(_unread.Contains).OrderBy(static subject => subject.Slot))
            _auditJobs.Enqueue(new Job(subject, IsWrite: false, _audit));
    }

    internal int NextClient() => _clientCount++;

    internal long NextId() => ++_lastId;

    internal void Count(LoadEvent kind) => _counts[kind]++;

    /// <summary>Returns the next job, or null if there is none now.</summary>
    internal Job? NextJob(Draw draw, ClientRole role)
    {
        if (IsAuditing) return role != ClientRole.Cache && _auditJobs.TryDequeue(out Job? job) ? job : null;
        if (IsPaused) return null;
        int awaited = Array.FindIndex(_active, static subject => subject is { IsAwaited: true });
        bool answers = awaited >= 0 && draw.OneIn(2);
        int index = answers ? awaited : ChooseKey(draw);
        Subject subject = _active[index] ??= NewSubject(draw);
        bool isWrite = role != ClientRole.Reader && (answers || !draw.OneIn(4));
        if (isWrite && --subject.WritesLeft <= 0) _active[index] = null;
        return new Job(subject, isWrite);
    }

    /// <summary>Notes that a client has sent a request.</summary>
    internal void Use(Job job)
    {
        if (job.Audit == 0) _used.Add(job.Subject);
    }

    /// <summary>Notes that a job is over. An audit gets back a read that had no result.</summary>
    internal void End(Job job, bool isDone)
    {
        if (job.Audit == 0 || job.Audit != _audit) return;
        if (isDone) _unread.Remove(job.Subject);
        else if (_unread.Contains(job.Subject)) _auditJobs.Enqueue(new Job(job.Subject, IsWrite: false, _audit));
    }

    internal static string Tag(long number) => $"{{t{number}}}";

    private int ChooseKey(Draw draw)
    {
        if (HotSlots is not var (first, last) || draw.OneIn(2)) return (int)draw.Below(_active.Length);
        int[] hot = [.. Enumerable.Range(0, _active.Length).Where(i => _active[i]?.Slot >= first && _active[i]?.Slot <= last)];
        return hot.Length == 0 ? (int)draw.Below(_active.Length) : hot[draw.Below(hot.Length)];
    }

    private Subject NewSubject(Draw draw)
    {
        string tag = Tag(draw.Below(Options.HashTags)), name = $"{tag}k{_all.Count}";
        Container Any() => draw.Has(LoadFeatures.Collections) ? Container.All[draw.Below(Container.All.Length)] : Container.Text;

        // Keys that expire retire early, so they are drawn more often than their share of the load.
        (int Weight, Func<Subject> Make)[] kinds =
        [
            (3, () => new Register(this, name)),
            (1, () => new Counter(this, name, isField: draw.Uses(LoadFeatures.Collections, odds: 1))),
            (1, () => new Ledger(this, name, Container.Text)),
            (3 * draw.Weight(LoadFeatures.Collections), () => new Ledger(this, name, Any())),
            (3 * draw.Weight(LoadFeatures.Transactions | LoadFeatures.Scripts), () => new Ledger(this, name, Any(), Any())),
            (draw.Weight(LoadFeatures.VectorSets), () => new Ledger(this, name, Container.VectorSet)),
            (draw.Weight(LoadFeatures.Arrays), () => new Ledger(this, name, Container.SparseArray)),
            (draw.Weight(LoadFeatures.Blocking), () => new WorkQueue(this, name)),
            (3 * draw.Weight(LoadFeatures.KeyExpiry), () => new Expiring(this, name, hash: null)),
            (Options.HasFilters ? 6 : 0, () => new Membership(this, name)),
            (Options.HasFilters ? 6 : 0, () => new Tally(this, name, draw)),
            (Options.HasDocuments ? 6 : 0, () => new Ledger(this, name, Container.Document)),
            (3 * draw.Weight(LoadFeatures.FieldExpiry), () => new Expiring(this, name, tag + "fields")),
        ];
        long choice = draw.Below(kinds.Sum(static kind => kind.Weight));
        Subject subject = kinds.First(kind => (choice -= kind.Weight) < 0).Make();
        _all.Add(subject);
        return subject;
    }
}
