using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;

namespace Hexad.Control;

/// <summary>
/// Finds the next step from a cluster as it is to a number of equal shards on the nodes that stay. It depends on nothing else, so a run
/// that was interrupted is continued by the next one. The order keeps the data safe:
///
///   empty the shards that go ─▶ fill the others with nodes that stay ─▶ replace primaries that go ─▶ remove the nodes that go
///       ─▶ spread each shard over zones and machines ─▶ even out the slots ─▶ spread the primaries in the same way
///
/// <see cref="Placement"/> decides which node goes where. If there are spares, the machine with fewer copies wins among equal places.
/// The caller waits until all replicas are in sync before each step but <see cref="MoveKind.Assign"/>.
/// </summary>
public sealed class ScalePlan
{
    private const double TolerancePercent = 2;

    private readonly IReadOnlyList<Copy> _nodes;
    private readonly Placement _staying;
    private readonly int _shardCount, _shardSize;
    private readonly Dictionary<string, int> _loads;

    /// <summary>Nodes that stay, and that the shards do not need, are spares.</summary>
    public ScalePlan(IReadOnlyList<Copy> nodes, int shardCount, int shardSize)
    {
        (_nodes, _shardCount, _shardSize) = (nodes, shardCount, shardSize);
        _staying = new Placement([.. nodes.Where(static node => node.Stays)]);
        _loads = _staying.Copies.Count == shardCount * shardSize ? [] : _staying.Copies
            .Where(node => node.SlotCount > 0 || node.PrimaryId is not null || SizeOf(node) > 1)
            .CountBy(static node => node.Location.Machine).ToDictionary();
        // No step lowers the rank of a shard that is kept, so the choice is the same until the end.
        Primaries = [.. nodes.Where(static node => node.PrimaryId is null && (node.SlotCount > 0 || node.Stays))
            .OrderBy(static primary => primary.SlotCount == 0).ThenByDescending(primary => Math.Min(SizeOf(primary), _shardSize))
            .ThenByDescending(static primary => primary.SlotCount).ThenBy(Load).Take(shardCount)];
    }

    /// <summary>The primaries of the shards that stay.</summary>
    public IReadOnlyList<Copy> Primaries { get; }

    /// <summary>Whether shards that stay get equal numbers of slots.</summary>
    public bool EvensSlots { get; init; } = true;

    /// <summary>Whether an exchange is left out if a shard would miss a copy meanwhile, as it does without a spare.</summary>
    public bool KeepsCopies { get; init; }

    /// <summary>The number of nodes that the shards lack. <see cref="Next"/> requires that none is missing.</summary>
    public int MissingNodes => Math.Max(0, (_shardCount * _shardSize) - _staying.Copies.Count);

    /// <summary>The primaries of the shards that lack a copy, the smallest shard first.</summary>
    public IEnumerable<Copy> Incomplete => Primaries.Where(primary => SizeOf(primary) < _shardSize).OrderBy(SizeOf);

    /// <summary>The ways to give one of those another copy, the best first. They need no other shard to be complete.</summary>
    public IEnumerable<Move> Repairs(Copy primary) => Fillings([primary]);

    /// <summary>The next step; null if the cluster has its shape.</summary>
    public Move? Next()
    {
        Invariant.That(MissingNodes == 0);
        if (_nodes.Any(node => node.SlotCount > 0 && !IsKept(node))) return new Move(MoveKind.Balance);
        return Remove(_nodes.Where(node => !IsKept(node))) ?? AddShard() ?? FillShard() ?? ReplacePrimary() ?? Remove(_nodes)
            ?? PassSurplus() ?? DropSurplus() ?? UseSpare() ?? PrepareExchange() ?? Exchange() ?? EvenOut() ?? ShareCopies()
            ?? _staying.Failover();
    }

    private Move? Remove(IEnumerable<Copy> nodes) =>
        nodes.FirstOrDefault(node => !node.Stays && !HasReplicas(node)) is { } leaving ? new Move(MoveKind.Remove, leaving) : null;

    private Move? AddShard() => Primaries.Count < _shardCount ? new Move(MoveKind.Detach, Spares().MinBy(Loss)) : null;

    private Move? FillShard() => Fillings(Primaries.Where(primary => SizeOf(primary) < _shardSize)).FirstOrDefault();

    private IEnumerable<Move> Fillings(IEnumerable<Copy> primaries) =>
        from primary in primaries
        from spare in Spares()
        orderby primary.SlotCount == 0, _staying.Change(primary.Id, null, spare) + Loss(spare), Load(spare)
        from move in Detours(spare, primary).Append(Replicate(spare, primary.Id))
        select move;

    /// <summary>A spare beside the copies of a shard joins another shard instead, which then has a better copy to give.</summary>
    private IEnumerable<Move> Detours(Copy spare, Copy primary) => IsKept(spare) || primary.SlotCount == 0 ? [] :
        from replica in _staying.Copies
        where HasData(replica) && SizeOf(replica) == _shardSize && _staying.Change(replica.Shard, replica, spare) <= 0
            && _staying.Change(primary.Id, null, replica) < _staying.Change(primary.Id, null, spare)
        select Replicate(spare, replica.Shard);

    private Move? ReplacePrimary() => Primaries.FirstOrDefault(static primary => !primary.Stays) is { } leaving
        ? new Move(MoveKind.Promote, _staying.MembersOf(leaving.Id).MinBy(static replica => replica.Priority)) : null;

    /// <summary>Gives a surplus copy to another shard, if that lowers the cost more than dropping one does.</summary>
    private Move? PassSurplus() => (
        from surplus in Spares().Where(IsKept).GroupBy(static spare => spare.Shard)
        let leastLoss = surplus.Min(Loss)
        from spare in surplus
        from replica in _nodes
        where replica.PrimaryId is not null && IsKept(replica) && SizeOf(replica) == _shardSize
            && _staying.Change(replica.Shard, replica, spare) + Loss(spare) < leastLoss
        select Replicate(spare, replica.Shard)).FirstOrDefault();

    /// <summary>Drops the copy that is worth least. A primary hands over first.</summary>
    private Move? DropSurplus()
    {
        if (Spares().Where(static spare => spare.PrimaryId is not null).MinBy(Worth) is not { } surplus) return null;
        return Primaries.FirstOrDefault(each => each.Id == surplus.Shard) is { SlotCount: > 0 } primary
            && Worth(primary).CompareTo(Worth(surplus)) < 0 && _staying.Successors(primary).FirstOrDefault() is { } successor
            ? new Move(MoveKind.Promote, successor) : new Move(MoveKind.Detach, surplus);
    }

    /// <summary>Adds a copy on a machine with two copies fewer than that of a member, which <see cref="DropSurplus"/> relieves.</summary>
    private Move? ShareCopies() => (
        from spare in Spares()
        from member in _nodes
        where Load(member) > Load(spare) + 1 && IsKept(member) && _staying.Change(member.Shard, member, spare) <= 0
            && (member.PrimaryId is not null || spare.Priority < int.MaxValue)
        orderby Load(spare) - Load(member), member.PrimaryId is null
        select Replicate(spare, member.Shard)).FirstOrDefault();

    /// <summary>Adds a better copy. When that is in sync, <see cref="DropSurplus"/> takes the worst one away.</summary>
    private Move? UseSpare() => (
        from spare in Spares()
        from replica in _nodes
        where replica.PrimaryId is not null && _staying.Change(replica.Shard, replica, spare) < 0
        select Replicate(spare, replica.Shard)).FirstOrDefault();

    /// <summary>Lets a spare take one half of an exchange, and <see cref="PassSurplus"/> the other. So no shard misses a copy.</summary>
    private Move? PrepareExchange() => (
        from spare in Spares()
        from halves in _staying.Exchanges()
        from half in halves
        from other in halves
        where half != other
            && _staying.Change(half.Node!.Shard, half.Node, spare) + _staying.Change(half.PrimaryId!, other.Node, half.Node) < 0
        select Replicate(spare, half.Node!.Shard)).FirstOrDefault();

    /// <summary>
    /// The first half of an exchange, if possible by a node without data. <see cref="FillShard"/> then finds the second, or a better one.
    /// </summary>
    private Move? Exchange() => (
        from halves in _staying.Exchanges()
        let first = halves.MinBy(half => HasData(half.Node!))
        where !KeepsCopies || !HasData(first.Node!)
        select Replicate(first.Node!, first.PrimaryId!)).FirstOrDefault();

    private Move? EvenOut()
    {
        double share = (double)Layout.SlotCount / _shardCount, tolerance = Math.Max(1, share * TolerancePercent / 100);
        return EvensSlots && Primaries.Any(primary => Math.Abs(primary.SlotCount - share) > tolerance) ? new Move(MoveKind.Balance) : null;
    }

    private Move Replicate(Copy node, string shard) => new(HasData(node) ? MoveKind.Reassign : MoveKind.Assign, node, shard);

    private bool HasData(Copy node) => Primaries.Any(own => own.Id == node.PrimaryId && own.SlotCount > 0);

    private Int128 Loss(Copy node) => IsKept(node) ? _staying.Change(node.Shard, node, null) : 0;

    private (Int128, int) Worth(Copy member) => (Loss(member), -Load(member));

    /// <summary>The number of copies on the machine of a node. It is 0 without spares, since every node then gets a copy.</summary>
    private int Load(Copy node) => _loads.GetValueOrDefault(node.Location.Machine);

    /// <summary>Nodes that stay, and that their shards do not need. A primary goes after its replicas.</summary>
    private IEnumerable<Copy> Spares() => _nodes.Where(node => node.Stays
        && (IsKept(node) ? node.PrimaryId is not null && SizeOf(node) > _shardSize : !HasReplicas(node)));

    private bool IsKept(Copy node) => Primaries.Any(primary => primary.Id == node.Shard);

    private bool HasReplicas(Copy node) => _nodes.Any(other => other.PrimaryId == node.Id);

    private int SizeOf(Copy member) => _staying.MembersOf(member.Shard).Count();
}
