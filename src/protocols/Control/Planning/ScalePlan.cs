using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;

namespace Hexad.Control;

/// <summary>A member of a cluster, for <see cref="ScalePlan"/>.</summary>
/// <param name="Id">Its id.</param>
/// <param name="Machine">The name of its machine.</param>
/// <param name="PrimaryId">The id of its primary; null for a primary.</param>
/// <param name="SlotCount">The number of slots that it serves.</param>
/// <param name="Stays">False if it is to leave the cluster.</param>
public sealed record ScaleNode(string Id, string Machine, string? PrimaryId, int SlotCount, bool Stays)
{
    /// <summary>The name of its availability zone; empty if it has none.</summary>
    public string Zone { get; init; } = "";

    /// <summary>Of the replicas of a primary that leaves, the one with the lowest number takes over.</summary>
    public int Priority { get; init; }
}

/// <summary>The kinds of steps towards another number of shards or replicas.</summary>
public enum ScaleAction
{
    /// <summary>Moves slots until the shards that stay have equal shares, and the others have none.</summary>
    Balance,

    /// <summary>Makes a replica the empty primary of a new shard.</summary>
    Detach,

    /// <summary>Makes a node that has no share of the data a replica. No shard loses a copy by that.</summary>
    Assign,

    /// <summary>Moves a replica out of a shard with slots, to another primary.</summary>
    Reassign,

    /// <summary>Makes a replica the primary of its shard.</summary>
    Promote,

    /// <summary>Removes a node from the cluster.</summary>
    Remove,
}

/// <summary>A step, the node that takes it, and that node's new primary.</summary>
public sealed record ScaleStep(ScaleAction Action, ScaleNode? Node = null, ScaleNode? Primary = null);

/// <summary>
/// Finds the next step from a cluster as it is to a number of equal shards on the nodes that stay. It depends on nothing else, so a run
/// that was interrupted is continued by the next one. The order keeps the data safe:
///
///   empty the shards that go ─▶ fill the others with nodes that stay ─▶ replace primaries that go ─▶ remove the nodes that go
///       ─▶ spread each shard over zones and machines ─▶ even out the slots ─▶ spread the primaries in the same way
///
/// The caller waits until all replicas are in sync before each step but <see cref="ScaleAction.Assign"/>.
/// </summary>
public sealed class ScalePlan
{
    private const double TolerancePercent = 2;

    private readonly IReadOnlyList<ScaleNode> _nodes;
    private readonly ILookup<string, ScaleNode> _staying;
    private readonly int _shardCount, _shardSize;
    private readonly bool _hasZones;

    /// <summary>The number of nodes that stay must be a multiple of the number of shards.</summary>
    public ScalePlan(IReadOnlyList<ScaleNode> nodes, int shardCount)
    {
        (_nodes, _shardCount, _shardSize) = (nodes, shardCount, nodes.Count(static node => node.Stays) / shardCount);
        _hasZones = nodes.Where(static node => node.Stays).DistinctBy(static node => node.Zone).Count() > 1;
        _staying = nodes.Where(static node => node.Stays).ToLookup(ShardOf);
        // No step lowers the rank of a shard that is kept, so the choice is the same until the end.
        Primaries = [.. nodes.Where(static node => node.PrimaryId is null && (node.SlotCount > 0 || node.Stays))
            .OrderBy(static primary => primary.SlotCount == 0).ThenByDescending(primary => Math.Min(SizeOf(primary), _shardSize))
            .ThenByDescending(static primary => primary.SlotCount).Take(shardCount)];
    }

    /// <summary>The primaries of the shards that stay.</summary>
    public IReadOnlyList<ScaleNode> Primaries { get; }

    /// <summary>The next step; null if the cluster has its shape.</summary>
    public ScaleStep? Next()
    {
        if (_nodes.Any(node => node.SlotCount > 0 && !IsKept(node))) return new ScaleStep(ScaleAction.Balance);
        return Remove(_nodes.Where(node => !IsKept(node))) ?? AddShard() ?? FillShard() ?? ReplacePrimary() ?? Remove(_nodes)
            ?? SpreadShard() ?? EvenOut() ?? SpreadPrimaries();
    }

    private ScaleStep? Remove(IEnumerable<ScaleNode> nodes) =>
        nodes.FirstOrDefault(node => !node.Stays && !HasReplicas(node)) is { } leaving ? new ScaleStep(ScaleAction.Remove, leaving) : null;

    private ScaleStep? AddShard() =>
        Primaries.Count < _shardCount ? new ScaleStep(ScaleAction.Detach, Spares().MaxBy(OwnNeighbours)) : null;

    private ScaleStep? FillShard() => Spares()
        .SelectMany(spare => Primaries.Where(primary => SizeOf(primary) < _shardSize).Select(primary => (Spare: spare, Primary: primary)))
        .OrderBy(static pair => pair.Primary.SlotCount == 0)
        .ThenBy(pair => Neighbours(pair.Spare, pair.Primary.Id) - OwnNeighbours(pair.Spare))
        .Select(pair => Move(pair.Spare, pair.Primary)).FirstOrDefault();

    private ScaleStep? ReplacePrimary() => Primaries.FirstOrDefault(static primary => !primary.Stays) is { } leaving
        ? new ScaleStep(ScaleAction.Promote, _staying[leaving.Id].MinBy(static replica => replica.Priority)) : null;

    /// <summary>
    /// The first half of an exchange of two replicas. The shard that waits for the second half only lacks a copy in a zone or on a
    /// machine that has another. <see cref="FillShard"/> then finds that half, or a better one.
    /// </summary>
    private ScaleStep? SpreadShard()
    {
        ScaleNode[] replicas = [.. _nodes.Where(static node => node.PrimaryId is not null)];
        foreach (ScaleNode crowded in replicas.Where(replica => OwnNeighbours(replica) > 0))
        {
            ScaleNode? partner = replicas.FirstOrDefault(other => other.PrimaryId != crowded.PrimaryId
                && InPlaceOf(crowded, other) + InPlaceOf(other, crowded) < OwnNeighbours(crowded) + OwnNeighbours(other));
            if (partner is not null) return Move(crowded, Primaries.First(primary => primary.Id == partner.PrimaryId));
        }

        return null;
    }

    private ScaleStep? EvenOut()
    {
        double share = (double)Layout.SlotCount / _shardCount, tolerance = Math.Max(1, share * TolerancePercent / 100);
        return Primaries.Any(primary => Math.Abs(primary.SlotCount - share) > tolerance) ? new ScaleStep(ScaleAction.Balance) : null;
    }

    // Without durable shards, the primaries are the voters: the loss of a zone or machine with most of them stops all failovers.
    private ScaleStep? SpreadPrimaries() => Primaries.SelectMany(primary => _staying[primary.Id]
            .Where(replica => Crowding(replica, Primaries, primary) < Crowding(primary, Primaries, primary)))
        .Select(static replica => new ScaleStep(ScaleAction.Promote, replica)).FirstOrDefault();

    private ScaleStep Move(ScaleNode node, ScaleNode primary) => new(
        Primaries.Any(own => own.Id == node.PrimaryId && own.SlotCount > 0) ? ScaleAction.Reassign : ScaleAction.Assign, node, primary);

    /// <summary>Nodes that stay, and that their shards do not need. A primary goes after its replicas.</summary>
    private IEnumerable<ScaleNode> Spares() => _nodes.Where(node => node.Stays
        && (IsKept(node) ? node.PrimaryId is not null && _staying[node.PrimaryId].Count() > _shardSize : !HasReplicas(node)));

    private static string ShardOf(ScaleNode node) => node.PrimaryId ?? node.Id;

    private bool IsKept(ScaleNode node) => Primaries.Any(primary => primary.Id == ShardOf(node));

    private bool HasReplicas(ScaleNode node) => _nodes.Any(other => other.PrimaryId == node.Id);

    private int SizeOf(ScaleNode primary) => _staying[primary.Id].Count();

    private long Neighbours(ScaleNode node, string shard) => Crowding(node, _staying[shard], node);

    private long OwnNeighbours(ScaleNode node) => IsKept(node) ? Neighbours(node, ShardOf(node)) : 0;

    private long InPlaceOf(ScaleNode node, ScaleNode replaced) => Crowding(node, _staying[ShardOf(replaced)], replaced);

    private long Crowding(ScaleNode node, IEnumerable<ScaleNode> group, ScaleNode without) =>
        LocationOf(node).Crowding(group.Where(other => other != without).Select(LocationOf));

    // In a single zone, every member of a shard would be a neighbour, and the sizes of the shards would decide instead of the machines.
    private Location LocationOf(ScaleNode node) => new(_hasZones ? node.Zone : node.Machine, node.Machine);
}
