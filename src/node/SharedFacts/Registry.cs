// The registered backups and standbys. A report of progress takes this way:
//
//   the reader's node ─ each second ─▶ the primary of slot 0 ─ each second ─▶ all nodes
//                                         └─▶ the document: a new reader or era at once, progress twice a minute
//
// So after a restart a reader seems further behind than it is, which only keeps a node from leaving. No file is kept for a reader.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Calls;
using Hexad.ChangeLog;
using Hexad.ChangeRules;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Serving;

namespace Hexad.SharedFacts;

/// <summary>What this node knows about the registered readers.</summary>
internal sealed class Registry(NodeState node, CallsModule calls, NodeCopy copy, Amendments amendments, ReportedGrants grants) : IRegistry
{
    public const int MaxCount = 64;

    private const string Prefix = "reader:";
    private const int StoreEveryMs = 30_000;

    private readonly SortedDictionary<string, Registration> _all = new(StringComparer.Ordinal);

    // Reports that have yet to reach the primary of slot 0, or there the document.
    private readonly Dictionary<string, Registration> _pending = [];
    private MonotonicMs _storeAt;

    public event Action<Registration>? Removed;

    /// <summary>Raised for a reader that is new to this node.</summary>
    public event Action? Added;

    public IEnumerable<Registration> All => _all.Values;

    public Registration[] Pending => [.. _pending.Values.Take(MaxCount)];

    public bool TryNote(Registration report)
    {
        bool isKnown = _all.TryGetValue(report.Id, out Registration? known);
        if (!isKnown && _all.Count >= MaxCount) return false;
        (_all[report.Id], _pending[report.Id]) = (report.After(known), report.After(_pending.GetValueOrDefault(report.Id)));
        if (!isKnown) Added?.Invoke();
        return true;
    }

    public bool NoteGrants(string id, string list) => copy.Document[Prefix + id] is not null && grants.Note(id, list);

    /// <summary>CLUSTER READERS USERS.</summary>
    public IEnumerable<string[]> SurplusUsers() =>
        from reader in All
        where reader.Kind == ReaderKind.Standby
        from surplus in grants.Surplus(reader.Id)
        select new[] { reader.Id, surplus.Kind, surplus.User };

    /// <summary>At the primary of slot 0. A node with an older document may not know that a reader has been removed.</summary>
    public void Collect(Report report, SharedDocument latest)
    {
        foreach (Registration reader in report.Readers ?? [])
            if (report.Version == latest.Version || latest[Prefix + reader.Id] is not null)
                TryNote(reader with { SeenAtMs = Math.Min(reader.SeenAtMs, node.Now.Wall.Value) });
    }

    /// <summary>Takes the response of the primary of slot 0 to some reports.</summary>
    public void Hear(IEnumerable<Registration> all, Registration[] sent)
    {
        foreach (Registration reader in all.Where(it => copy.Document[Prefix + it.Id] is not null))
        {
            if (_pending.TryGetValue(reader.Id, out Registration? own) && sent.Contains(own)) _pending.Remove(reader.Id);
            _all[reader.Id] = own?.After(reader) ?? reader;
        }
    }

    public void FollowDocument(SharedDocument former)
    {
        foreach ((string id, _) in former.Under(Prefix).Where(it => copy.Document[Prefix + it.Name] is null))
        {
            _pending.Remove(id);
            if (_all.Remove(id, out Registration? removed)) Removed?.Invoke(removed);
        }

        foreach ((string id, string value) in copy.Document.Under(Prefix).Where(it => former[Prefix + it.Name] != it.Value))
            if (Registration.Decode(value) is { } stored) _all[id] = _pending.GetValueOrDefault(id)?.After(stored) ?? stored;
    }

    public void Clear()
    {
        _all.Clear();
        _pending.Clear();
    }

    /// <summary>Writes what is due. A cluster that an operator has made a standby has none of its own: that is its source now.</summary>
    public void Store(DocumentOwner owner, StandbyRole role)
    {
        if (!owner.MayWrite) return;
        // A removal that is not committed yet must not be undone.
        if (owner.Latest != copy.Document) return;
        Dictionary<string, string?> values = [];
        if (_pending.Values.Any(it => node.Now.Monotonic >= _storeAt || IsNews(_all[it.Id])))
        {
            foreach (string id in _pending.Keys) values[Prefix + id] = _all[id].Encode();
            _pending.Clear();
            _storeAt = node.Now.Monotonic + StoreEveryMs;
        }

        foreach (Registration reader in All.Where(it => it.Kind == ReaderKind.Standby && role.IsStandby()))
            if (copy.Document[Prefix + reader.Id] is not null) values[Prefix + reader.Id] = null;
        foreach ((string id, _) in copy.Document.Under(ReportedGrants.Prefix))
            if (copy.Document[Prefix + id] is null) values[ReportedGrants.Prefix + id] = null;
        owner.Write(values);
    }

    /// <summary>CLUSTER READERS REMOVE. <paramref name="done"/> gets an error, or null.</summary>
    public void Remove(string id, Action<string?> done) => amendments.Send(new Amendment(), present =>
    {
        if (present.Document[Prefix + id] is null) done("ERR No reader with this id is registered. INFO facts lists them");
        else amendments.Send(new Amendment { Values = { [Prefix + id] = null } }, Spread, done);

        // A node that misses this catches up in its next exchange.
        void Spread(Amended result) => copy.Spread(result.Document, calls.Living(), _ => done(null));
    }, done);

    /// <summary>CLUSTER READERS CHECK. <paramref name="done"/> gets null if no reader needs history that only this node has.</summary>
    public void Check(Action<string?> done)
    {
        long era = copy.Facts.Log.Era;
        if (!All.Any(reader => reader.Era == era)) done(null);
        else calls.AskEach(calls.Members().Where(static it => !it.IsMissing), CoverSurvey.Request(era), all => done(WhyNeeded(era, all)));
    }

    public void AddInfo(InfoText text)
    {
        text.Line("facts_readers", _all.Count);
        if (All.Where(static it => it.Kind == ReaderKind.Backup).MaxBy(static it => it.RestorableUntilMs) is { } backup)
        {
            text.Line("facts_backup_restorable_until_ms", backup.RestorableUntilMs);
            text.Line("facts_backup_uploaded_at_ms", backup.UploadedAtMs);
            text.Line("facts_backups_lacking_settings", All.Count(static it => it.LacksSettings));
        }

        foreach ((int index, Registration it) in All.Index())
        {
            text.Line($"facts_reader{index}", $"kind={KindOf(it)},id={it.Id},stream={ChangesModule.StreamOf(it.Era)},"
                + $"position={it.Position},idle_ms={IdleMsOf(it)},restorable_until_ms={it.RestorableUntilMs},"
                + $"uploaded_at_ms={it.UploadedAtMs},name={it.Name}");
        }
    }

    private static string KindOf(Registration reader) => reader.Kind.ToString().ToLowerInvariant();

    private long IdleMsOf(Registration reader) => Math.Max(0, node.Now.Wall.Value - reader.SeenAtMs);

    // What a restart must not take back: a reader, its era, its first position, and whether it can restore anything.
    private bool IsNews(Registration reader)
    {
        static (long, bool, bool) Outline(Registration it) => (it.Era, it.Position == default, it.RestorableUntilMs == 0);
        return Registration.Decode(copy.Document[Prefix + reader.Id] ?? "") is not { } stored || Outline(stored) != Outline(reader);
    }

    private string? WhyNeeded(long era, List<RpcResponse> surveys)
    {
        if (CoverSurvey.CoversIn(surveys.Single(static it => it.Node!.IsMyself)) is not { } own)
            return "TRYAGAIN This node has yet to read which history its files have";
        Cover[] others = [.. surveys.Where(static it => !it.Node!.IsMyself).SelectMany(static it => CoverSurvey.CoversIn(it) ?? [])];
        string[] needing = [.. All.Where(reader => reader.Era == era && reader.Needs(own, others))
            .Select(reader => $"the {KindOf(reader)} {reader.Id} (last heard {IdleMsOf(reader) / 1000} s ago)")];
        return needing.Length == 0 ? null : $"NEEDED Only this node has changes that are not yet stored by {string.Join(" and ", needing)}";
    }
}
