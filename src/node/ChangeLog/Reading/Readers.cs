using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.ChangeRules;
using Hexad.Durability;
using Hexad.Serving;

namespace Hexad.ChangeLog;

/// <summary>The last read of a reader.</summary>
/// <param name="Kind">What reads.</param>
/// <param name="Name">The name of its client, or else its address.</param>
/// <param name="Slots">What it reads.</param>
/// <param name="Position">What it had before that read.</param>
/// <param name="ReadAtMs">The Unix time of the read.</param>
/// <param name="KeptMs">For how long it is remembered.</param>
internal sealed record Reader(ReaderKind Kind, string Name, SlotRanges Slots, ChangePosition Position, long ReadAtMs, long KeptMs)
{
    /// <summary>Of a standby, an estimate of the changes after the last page that it has got.</summary>
    public long BytesBehind { get; init; }
}

/// <summary>The recent readers of the present era, at this node and at others. They are only reported: no file waits for one.</summary>
internal sealed class Readers(NodeState node)
{
    public const int MaxCount = 256, MaxNameLength = 100;

    // A client without a name has another address after each reconnect, so its record soon means nothing.
    private const long UnnamedMs = 60_000, NamedMs = 3_600_000, CopyMs = 24 * NamedMs;

    // A backup reads and reports every second.
    private const long SupersededMs = 10_000;

    private readonly Dictionary<(ReaderKind, string), List<Reader>> _byName = [];

    // Other nodes still report the last reads of a reader that an operator has removed.
    private readonly Dictionary<(ReaderKind, string), long> _removedAtMs = [];

    public IRegistry Registry { get; private set; } = null!;

    public IEnumerable<Reader> All => _byName.Values.SelectMany(static readers => readers);

    /// <summary>The name of a client, or else its address.</summary>
    public static string NameOf(Session session) =>
        session.Name.Length > 0 ? Encoding.Latin1.GetString(session.Name.AsSpan(0, Math.Min(session.Name.Length, MaxNameLength)))
        : (session.Flags & SessionFlags.Unix) != 0 ? $"unix:{session.Id}" : session.PeerText;

    public void Use(IRegistry registry)
    {
        Registry = registry;
        registry.Removed += reader =>
        {
            if (_removedAtMs.Count == MaxCount) _removedAtMs.Clear();
            _removedAtMs[(reader.Kind, reader.Name)] = Now;
            _byName.Remove((reader.Kind, reader.Name));
        };
    }

    /// <summary>The recent readers, and the silent registered ones. A standby of an ended era counts until it is replaced.</summary>
    public IEnumerable<Reader> WithRegistered(long era) => All.Where(it => !IsSuperseded(it)).Concat(Registry.All
        .Where(it => !_byName.ContainsKey((it.Kind, it.Name)) && it.Position != default)
        .Where(it => it.Era == era || (it.Kind == ReaderKind.Standby && !Registry.All.Any(next => (next.Kind, next.Era) == (it.Kind, era))))
        .Select(static it => new Reader(it.Kind, it.Name, Registration.AllSlots, it.Position, it.SeenAtMs, CopyMs)))
        .Concat(UnheardShards(era));

    /// <summary>A shard of a standby has stored some slots up to a position. The standby keeps its id in its data.</summary>
    public void Register(string id, long era, SlotRanges slots, ChangePosition stored, bool followsBarriers = false)
    {
        var report = new Registration(ReaderKind.Standby, id, id, era, slots.WithGeneration(Math.Max(1, stored.WholeStamp)), Now);
        if (Registration.IsId(id)) Registry.TryNote(report with { FollowsBarriers = followsBarriers });
    }

    /// <summary>A client asks for the changes after a position. The bytes behind it are known only when it gets its reply.</summary>
    public void Note(Session session, ReaderKind kind, SlotRanges slots, ChangePosition after, long? bytesBehind = null)
    {
        ReadOnlySpan<byte> name = session.Name.AsSpan(0, Math.Min(session.Name.Length, MaxNameLength));
        if (name.StartsWith("hexad-backup"u8)) kind = ReaderKind.Backup;
        long keptMs = name.IsEmpty ? UnnamedMs : kind == ReaderKind.Plain ? NamedMs : CopyMs;
        string text = NameOf(session);
        bytesBehind ??= _byName.GetValueOrDefault((kind, text))?.Find(old => old.Slots.Overlaps(slots))?.BytesBehind;
        Put(new Reader(kind, text, slots, after, Now, keptMs) { BytesBehind = bytesBehind ?? 0 }, static (_, _) => true);
    }

    /// <summary>Takes the records of another node. The later of two reads counts, and no clock may keep one for longer.</summary>
    public void Merge(IEnumerable<Reader> others)
    {
        foreach (Reader other in others.Where(it => it.ReadAtMs > _removedAtMs.GetValueOrDefault((it.Kind, it.Name))))
            Put(other with { ReadAtMs = Math.Min(other.ReadAtMs, Now) }, static (next, old) => next.ReadAtMs > old.ReadAtMs);
        Prune();
    }

    /// <summary>Forgets readers whose time has passed. Of too many, it forgets those whose time passes first.</summary>
    public void Prune()
    {
        Reader[] kept = [.. All.Where(it => it.ReadAtMs + it.KeptMs > Now).OrderByDescending(static it => it.ReadAtMs + it.KeptMs)];
        _byName.Clear();
        foreach (Reader reader in kept.Take(MaxCount)) Named(reader).Add(reader);
    }

    public void Clear() => _byName.Clear();

    private long Now => node.Now.Wall.Value;

    // The reads of a standby's shards arrive one by one: at first, after a restart, and when slots move between them. Its registration
    // stands in for those that are missing, so a shard that really is silent shows as lag.
    private IEnumerable<Reader> UnheardShards(long era)
    {
        foreach (Registration standby in Registry.All.Where(it => it.Kind == ReaderKind.Standby && it.Era == era && it.Position != default))
        {
            if (!_byName.TryGetValue((standby.Kind, standby.Name), out List<Reader>? heard)) continue;
            SlotRanges unheard = heard.Aggregate(standby.Stored, static (rest, shard) => rest.Without(shard.Slots));
            if (unheard.IsEmpty) continue;
            var position = ChangePosition.EndOf(unheard.Ranges.Min(static range => range.Generation));
            yield return new Reader(standby.Kind, standby.Name, unheard, position, standby.SeenAtMs, CopyMs);
        }
    }

    // A backup is registered by the id of its directory, and may go on under another name, as in a new pod.
    private bool IsSuperseded(Reader reader)
    {
        if (reader.Kind != ReaderKind.Backup) return false;
        Registration[] backups = [.. Registry.All.Where(static it => it.Kind == ReaderKind.Backup)];
        return !backups.Any(it => it.Name == reader.Name) && backups.Any(it => it.SeenAtMs - reader.ReadAtMs > SupersededMs);
    }

    private void Put(Reader next, Func<Reader, Reader, bool> replaces)
    {
        List<Reader> readers = Named(next);
        if (readers.Exists(old => old.Slots.Overlaps(next.Slots) && !replaces(next, old))) return;
        readers.RemoveAll(old => old.Slots.Overlaps(next.Slots));
        readers.Add(next);
        if (Math.Max(_byName.Count, readers.Count) > 2 * MaxCount) Prune();
    }

    private List<Reader> Named(Reader reader) =>
        _byName.TryGetValue((reader.Kind, reader.Name), out List<Reader>? known) ? known : _byName[(reader.Kind, reader.Name)] = [];
}
