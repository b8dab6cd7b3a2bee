// Where copies belong. create, add-node, del-node, scale, shrink and the advice of check all decide by one cost, in this order:
//
//   1. shards that the loss of one zone or machine would leave without a copy
//   2. pairs of copies of a shard in one zone, then on one machine
//   3. pairs of primaries in one zone, then on one machine
//
// Each completed exchange or chain of failovers lowers it, so the moves end. If a shard has two copies more in a zone than another of its
// size, an exchange lowers it. So in the end each shard has its share of every zone, and is safe if any layout is. Load is no input.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;

namespace Hexad.Control;

/// <summary>An immutable layout, and the moves that improve it.</summary>
public sealed class Placement(IReadOnlyList<Copy> copies)
{
    // More than any sum of Location.Crowding.
    private static readonly Int128 ExposureWeight = Int128.One << 64;

    private readonly ILookup<string, Copy> _shards = copies.ToLookup(static copy => copy.Shard);
    private readonly bool _hasZones = copies.Any(copy => copy.Location.Zone != copies[0].Location.Zone);

    public IReadOnlyList<Copy> Copies => copies;

    /// <summary>The primaries with slots.</summary>
    public IReadOnlyList<Copy> Primaries { get; } = [.. copies.Where(static copy => copy.SlotCount > 0)];

    /// <summary>The first part of the cost.</summary>
    public int Exposure => _shards.Sum(shard => (int)(CostOf(shard) / ExposureWeight));

    public IEnumerable<Copy> MembersOf(string shard) => _shards[shard];

    /// <summary>By how much the cost of a shard changes if one copy goes, and one comes.</summary>
    public Int128 Change(string shard, Copy? going, Copy? coming) =>
        CostOf(_shards[shard].Where(copy => copy != going).Concat(coming is null ? [] : [coming])) - CostOf(_shards[shard]);

    /// <summary>The shard for a new replica: of the smallest ones, that which gains most. Null if there is no candidate.</summary>
    public string? ShardFor(Copy replica, IEnumerable<string> candidates) =>
        candidates.MinBy(shard => (_shards[shard].Count(), Change(shard, null, replica), -CostOf(_shards[shard])));

    /// <summary>
    /// The ways to lower the cost by moving replicas: a shard takes one from a larger shard, or two shards exchange one each. The replica
    /// that moves first has a neighbour in its zone or on its machine, so its shard misses it least until the other one arrives.
    /// </summary>
    public IEnumerable<Move[]> Exchanges()
    {
        Copy[] replicas = [.. copies.Where(static copy => copy.PrimaryId is not null).OrderByDescending(SizeOf)];
        foreach (Copy crowded in replicas.Where(replica => Crowding(replica, _shards[replica.Shard], replica) > 0))
        {
            foreach (Copy other in replicas.Where(other => other.Shard != crowded.Shard && other.Location != crowded.Location))
            {
                Move take = new(MoveKind.Reassign, other, crowded.Shard), give = new(MoveKind.Reassign, crowded, other.Shard);
                if (SizeOf(other) > SizeOf(crowded) && Change(crowded.Shard, null, other) + Change(other.Shard, other, null) < 0)
                    yield return [take];
                if (Change(crowded.Shard, crowded, other) + Change(other.Shard, other, crowded) < 0) yield return [give, take];
            }
        }
    }

    /// <summary>
    /// The next failover that spreads the primaries; null if none does. Without durable shards they are the voters, and the loss of a zone
    /// or machine with half of them stops all failovers.
    /// </summary>
    public Move? Failover()
    {
        Copy[] cheapestFirst = [.. Primaries.OrderBy(static primary => primary.IsNamedBySentinels)];
        ILookup<string, Copy> zones = cheapestFirst.ToLookup(primary => LocationOf(primary).Zone);
        Copy? successor = zones.SelectMany(zone => Chains(zone.Key, zones).Take(1)).OrderBy(static chain => chain.Length)
            .Select(static chain => chain.Last).Concat(cheapestFirst.SelectMany(primary => Successors(primary)
                .Where(replica => Crowding(replica, Primaries, primary) < Crowding(primary, Primaries, primary)))).FirstOrDefault();
        return successor is null ? null : new Move(MoveKind.Promote, successor);
    }

    /// <summary>The layout after moves of nodes.</summary>
    public Placement After(params Move[] moves) => moves.Aggregate(this, static (layout, move) => layout.Apply(move, move.Node!));

    private Placement Apply(Move move, Copy node) => new([.. move.Kind switch
    {
        MoveKind.Remove => copies.Where(copy => copy.Id != node.Id),
        MoveKind.Promote => copies.Select(copy => copy.Shard != node.Shard ? copy
            : copy.Id != node.Id ? copy with { PrimaryId = node.Id, SlotCount = 0 }
            : copy with { PrimaryId = null, SlotCount = _shards[node.Shard].Sum(static member => member.SlotCount) }),
        _ => copies.Select(copy => copy.Id == node.Id ? copy with { PrimaryId = move.PrimaryId } : copy),
    }]);

    // A primary may have no replica in a zone with room, but in one whose primary has. This searches breadth-first for chains that end in a
    // zone with two primaries fewer. The last failover of the shortest one leaves a shorter chain, so no plan has to be remembered.
    private IEnumerable<(int Length, Copy Last)> Chains(string start, ILookup<string, Copy> zones)
    {
        HashSet<string> reached = [start];
        for (var queue = new Queue<(string Zone, int Length)>([(start, 1)]); queue.TryDequeue(out (string Zone, int Length) from);)
        {
            foreach (Copy replica in zones[from.Zone].SelectMany(Successors))
            {
                string to = LocationOf(replica).Zone;
                if (zones[to].Count() + 1 < zones[start].Count()) yield return (from.Length, replica);
                else if (reached.Add(to)) queue.Enqueue((to, from.Length + 1));
            }
        }
    }

    internal IEnumerable<Copy> Successors(Copy primary) =>
        _shards[primary.Id].Where(static copy => copy is { PrimaryId: not null, Priority: < int.MaxValue });

    private int SizeOf(Copy member) => _shards[member.Shard].Count();

    private Int128 CostOf(IEnumerable<Copy> shard)
    {
        Location[] all = [.. shard.Select(LocationOf)];
        int exposure = (all.All(each => each.SharesZone(all[0])) ? 1 : 0) + (all.All(each => each.Machine == all[0].Machine) ? 1 : 0);
        return (exposure * ExposureWeight) + all.Select((each, index) => each.Crowding(all.Take(index))).Sum();
    }

    private long Crowding(Copy node, IEnumerable<Copy> group, Copy without) =>
        LocationOf(node).Crowding(group.Where(other => other != without).Select(LocationOf));

    // In a single zone, every member of a shard would be a neighbour, and the sizes of the shards would decide instead of the machines.
    private Location LocationOf(Copy node) => _hasZones ? node.Location : node.Location with { Zone = node.Location.Machine };
}
