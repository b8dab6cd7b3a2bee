// Holds the copy against the source as it is now. The keys of a slot are replaced only from the primary of the copy that has the slot, and
// a copy or a slot passes to another primary only in these cases:
//
//   that primary has the copy's history       a failover, or a restart with all data
//   the former owner is alive without it      the slot has moved, so both shards need new snapshots
//   the operator gives the copy up
using System.Collections.Generic;
using System.Linq;
using Hexad.Backup;
using Hexad.Durability;

namespace Hexad.Transfer;

/// <summary>A copy, and the shard from which it goes on: null if there is none now. A new copy has no former one.</summary>
internal sealed record PlannedCopy(ShardCopy? Former, ShardCopy Copy, SourceShard? Shard);

/// <summary>The copies from now on, and what keeps one from going on without the operator's consent.</summary>
internal sealed record CopyPlan(IReadOnlyList<PlannedCopy> Copies, string? Loss)
{
    public static CopyPlan For(SourceCopy stored, SourceView view, bool dropsLost)
    {
        if (stored.Shards.Count == 0) stored = new([new ShardCopy(CopyState.Missing, SourceShard.AllSlots)]);
        List<PlannedCopy> copies = [.. stored.Shards.Select(static copy => new PlannedCopy(copy, copy, Shard: null))];
        List<string> lost = [];
        foreach (SourceShard shard in view.Shards)
        {
            if (shard.Primary is not { } primary) continue;
            ShardCopy? own = stored.Shards.FirstOrDefault(copy => SuccessorOf(copy, view) == shard);
            ShardCopy[] others = [.. stored.Shards.Where(copy => !ReferenceEquals(copy, own) && copy.Slots.Overlaps(shard.Slots))];
            if (dropsLost || others.All(copy => copy.Position is null || HasMovedTo(primary, copy, view)))
                Assign(copies, own, others, shard);
            else lost.Add($"{primary.Address}");
        }

        copies.RemoveAll(static it => it.Copy.Slots.IsEmpty);
        string? loss = lost.Count == 0 ? null
            : $"{string.Join(", ", lost)} {(lost.Count == 1 ? "does" : "do")} not have the history that was copied";
        return new CopyPlan([.. copies.OrderBy(static it => it.Copy.Slots.Ranges[0].First)], loss);
    }

    // A node that has changed its shard can still name the history of its former one, so the slots count too.
    private static SourceShard? SuccessorOf(ShardCopy copy, SourceView view) => view.Shards.FirstOrDefault(shard =>
        shard.Primary is { } primary && shard.Slots.Overlaps(copy.Slots)
        && (copy.Position is null ? copy.WasPrimary(primary) : copy.HistoryAt(primary) != CopiedHistory.Lost));

    // A primary that has given its last slot away may have become a replica of another, or have left the cluster.
    private static bool HasMovedTo(SourceInfo owner, ShardCopy copy, SourceView view) => owner.Myself is { Id: var id }
        && (SuccessorOf(copy, view) is not null || (!copy.Members.Any(member => member.NodeId == id) && view.Servers.Any(copy.WasPrimary)));

    private static void Assign(List<PlannedCopy> copies, ShardCopy? own, ShardCopy[] others, SourceShard shard)
    {
        int index = copies.FindIndex(it => own is not null && ReferenceEquals(it.Former, own));
        ShardCopy next = index >= 0 ? copies[index].Copy : new ShardCopy(CopyState.Outdated, SlotRanges.Empty);
        if (index >= 0) copies.RemoveAt(index);
        for (int i = 0; i < copies.Count; i++)
        {
            ShardCopy other = copies[i].Copy;
            if (other.Slots.Overlaps(shard.Slots))
                copies[i] = copies[i] with { Copy = other.Interrupted() with { Slots = other.Slots.Without(shard.Slots) } };
        }

        SourceInfo primary = shard.Primary!;
        ShardCopy[] origins = own is null ? others : [own, .. others];
        if (!shard.HasExactly(next.Slots) || next.HistoryAt(primary) != CopiedHistory.Kept) next = next.Interrupted();
        if (!new SourceCopy(origins).HasAllSlots) next = next with { State = CopyState.Missing };
        // Until the new snapshot is here, the keys are kept for the history of their new primary.
        if (next.State != CopyState.Following && origins.Any(static it => it.Position is not null)
            && (others.Length > 0 || next.Position?.ReplicationId != primary.ReplicationId))
            next = next with { Position = new(primary.ReplicationId ?? "", primary.Offset, Database: 0) };
        copies.Add(new PlannedCopy(own, next.WithMembersOf(shard) with { Slots = next.Slots.With(shard.Slots) }, shard));
    }
}
