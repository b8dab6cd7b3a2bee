// What an importing cluster has of its source. Each of its shards stores all of this in its mark, in one unit with the writes.
//
// The replication id of a mark can be any text, so that carries the encoded form. Release 0.6.0 has stored a plain id, which is
// read as the copy of one server.
using System;
using System.Buffers.Text;
using System.Collections.Generic;
using System.Linq;
using Hexad.Backup;
using Hexad.ChangeRules;
using Hexad.Client;
using Hexad.Wire;

namespace Hexad.Transfer;

/// <summary>The copies of the source's shards. They have no slot in common.</summary>
internal sealed record SourceCopy(IReadOnlyList<ShardCopy> Shards)
{
    private const string Prefix = "shards:";

    public static SourceCopy None { get; } = new([]);

    /// <summary>Whether the streams of all shards can be followed.</summary>
    public bool IsComplete => Shards.Count > 0 && Shards.All(static shard => shard.State == CopyState.Following);

    /// <summary>Whether each shard has been copied, although the copy may be outdated.</summary>
    public bool HasAllSlots => Shards.Count > 0 && Shards.All(static shard => shard.State is CopyState.Following or CopyState.Outdated);

    /// <summary>The sum of the offsets.</summary>
    public long Progress => Shards.Sum(static shard => shard.Position?.Offset ?? 0);

    public IEnumerable<StoredMember> Members => Shards.SelectMany(static shard => shard.Members);

    /// <summary>What all shards of the cluster have at least. Their marks differ while a batch is under way.</summary>
    public static SourceCopy Of(IReadOnlyList<ImportReport> reports) => Combine(reports, isExact: false);

    /// <summary>The same, but a stream counts as followed only if no shard of the cluster has a later write of it.</summary>
    public static SourceCopy ToContinue(IReadOnlyList<ImportReport> reports) => Combine(reports, isExact: true);

    /// <exception cref="ImportException">The text is not one of <see cref="Encode"/>.</exception>
    public static SourceCopy Decode(string text)
    {
        bool isKnown = text.StartsWith(Prefix, StringComparison.Ordinal) && Base64.IsValid(text.AsSpan(Prefix.Length));
        var fields = new FieldReader(isKnown ? Convert.FromBase64String(text[Prefix.Length..]) : []);
        var shards = new ShardCopy[fields.Count()];
        for (int i = 0; i < shards.Length; i++) shards[i] = ShardCopy.Read(ref fields);
        return fields.IsComplete ? new SourceCopy(shards) : throw new ImportException("A later version of Hexad has begun this import.");
    }

    /// <summary>One word of ASCII.</summary>
    public string Encode()
    {
        FieldWriter fields = new FieldWriter().Number(Shards.Count);
        foreach (ShardCopy shard in Shards) shard.Write(fields);
        return Prefix + Convert.ToBase64String(fields.ToArray());
    }

    /// <summary>The form in a mark. INFO shows its offset.</summary>
    public SourcePosition ToPosition() => Shards is [{ State: CopyState.Following, Position: { } one, Members: [{ NodeId: "" }, ..] }]
        ? one with { ReplicationId = $"{one.ReplicationId}{SourcePosition.IdSeparator}{Encode()}" }
        : new(Encode(), HasAllSlots ? Progress : -1, Database: 0);

    /// <summary>Whether the source is at rest, and the cluster follows just its primaries, each for just its slots.</summary>
    public bool Matches(SourceView view) =>
        view.Problem is null && view.Shards.Count == Shards.Count && view.Shards.All(shard => PositionIn(shard) is not null);

    /// <summary>Whether it also has all that they had written.</summary>
    public bool HasReached(SourceView view) => Matches(view) && view.Shards.All(it => PositionIn(it)!.Offset >= it.Primary!.Offset);

    /// <summary>Null unless the stream of this primary is followed, for just its slots.</summary>
    public SourcePosition? PositionIn(SourceShard shard) => Shards.FirstOrDefault(copy => copy.Follows(shard))?.Position;

    /// <summary>Whether this primary is followed, or will be after a new snapshot.</summary>
    public bool CanCatchUpWith(SourceShard shard) => shard.Primary is { } primary
        && Shards.Any(copy => copy.Follows(shard) || (shard.HasExactly(copy.Slots) && copy.HistoryAt(primary) != CopiedHistory.Lost));

    /// <summary>Names the primaries that no longer have what was copied; null if there is none.</summary>
    public string? LossIn(SourceView view) => CopyPlan.For(this, view, dropsLost: false).Loss;

    private static SourceCopy Combine(IReadOnlyList<ImportReport> reports, bool isExact)
    {
        ImportReport? first = reports.FirstOrDefault(static it => it.IsImporting);
        SourceCopy[] all = [.. reports.Select(report => StoredIn(report, isExact))];
        if (Array.Find(all, static it => it.Shards.Count > 0) is not { } some)
            return first is null ? None : OfOneServer(first, CopyState.Missing);
        bool hasOneRun = isExact || reports.All(it => it.Mark.Run == reports[0].Mark.Run);
        return new([.. some.Shards.Select(shard => Least(shard, all, isExact)).Select(it => hasOneRun ? it : it.Interrupted())]);
    }

    private static ShardCopy Least(ShardCopy shard, SourceCopy[] all, bool isExact)
    {
        ShardCopy[] versions = [.. all.SelectMany(static it => it.Shards).Where(it => it.Slots.Overlaps(shard.Slots))];
        if (Array.Exists(all, static it => it.Shards.Count == 0) || !new SourceCopy(versions).HasAllSlots)
            return shard with { State = CopyState.Missing };
        bool agree = Array.TrueForAll(versions, it => it.State == CopyState.Following && it.Slots.Ranges.SequenceEqual(shard.Slots.Ranges)
            && (isExact ? it.Position == shard.Position : it.Position!.ReplicationId == shard.Position?.ReplicationId));
        return agree ? versions.MinBy(static it => it.Position!.Offset)! : shard.Interrupted();
    }

    private static SourceCopy StoredIn(ImportReport report, bool isExact)
    {
        if (report.Mark.Position is not { ReplicationId: var text }) return None;
        SourceCopy copy = text.Contains(':') ? Decode(text.Split(SourcePosition.IdSeparator)[^1])
            : OfOneServer(report, CopyState.Following);
        // While a snapshot is loaded, the writes after the mark are all of that snapshot.
        bool hasLaterWrites = !report.Mark.IsExact && !copy.Shards.Any(static shard => shard.State == CopyState.Loading);
        return isExact && hasLaterWrites ? new([.. copy.Shards.Select(static shard => shard.Interrupted())]) : copy;
    }

    private static SourceCopy OfOneServer(ImportReport report, CopyState state)
    {
        var primary = new StoredMember(new Endpoint(report.Role.Source!.Host, report.Role.Source.Port));
        return new([new ShardCopy(state, SourceShard.AllSlots) { Position = report.Mark.Position, Members = [primary] }]);
    }
}
