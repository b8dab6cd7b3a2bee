using System;
using Hexad.Cluster;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Wire.Bus;

namespace Hexad.Clustering;

/// <summary>
/// All that the router knows of the cluster. For the calls of a script or its transaction, that is a copy from before they first let inputs
/// in; for all others, the present state. A short script makes no copy.
/// </summary>
public sealed class RoutingView(NodeState node, ServingModule serving, ClusterModule cluster) : IOwnershipWatch
{
    private readonly SlotSet _owned = new();
    private SlotMap? _slots;
    private Standing _standing;
    private bool _hasCopy;
    private bool _leaseEnded;
    private MonotonicMs _leaseEnd;

    /// <summary>The owners of the slots, and their moves.</summary>
    public SlotMap Slots => IsCopy ? _slots! : cluster.Machine.Slots;

    /// <summary>Whether nodes.conf has been read.</summary>
    public bool IsStarted => IsCopy ? _standing.IsStarted : cluster.IsStarted;

    /// <summary>Whether this node may serve.</summary>
    public bool IsHealthy => IsCopy ? _standing.IsHealthy : cluster.Machine.IsHealthy;

    /// <summary>Whether clients take this node for a primary.</summary>
    public bool IsPrimary => IsCopy ? _standing.IsPrimary : cluster.Machine.Myself.IsPrimary;

    /// <summary>The primary of this node, if it is a replica.</summary>
    public ClusterNode? Primary => IsCopy ? _standing.Primary : cluster.Machine.Myself is { IsReplica: true } me ? me.Primary : null;

    /// <summary>Whether this node is a member of a durable shard, and knows no primary that serves.</summary>
    public bool IsWaiting => IsCopy ? _standing.IsWaiting : cluster.Routing.Role == MemberRole.Waiting;

    /// <summary>Whether slots are being handed over between its durable shard and another.</summary>
    public bool HasOpenMoves => IsCopy ? _standing.HasOpenMoves : cluster.Shards is { HasOpenMoves: true };

    private bool IsCopy => _hasCopy && !serving.LongScripts.IsServing;

    /// <inheritdoc/>
    public void BeforeInputs(long iterationNs)
    {
        if (!_hasCopy) Copy();
        if (!cluster.IsStarted) return;
        _leaseEnded |= cluster.EndIteration(iterationNs);
        if (cluster.Machine.IsHealthy) _leaseEnd = cluster.Machine.LeaseEnd;
    }

    /// <inheritdoc/>
    /// <remarks>A node that sees the cluster fail reports no lease any more, so the last one counts.</remarks>
    public void AfterInputs() => _leaseEnded |= node.Now.Monotonic >= _leaseEnd && !cluster.Machine.IsHealthy;

    /// <inheritdoc/>
    public bool End()
    {
        _hasCopy = false;
        return _standing.IsStarted && (_leaseEnded || IsPrimary != _standing.IsPrimary || HasLostSlots());
    }

    private void Copy()
    {
        _standing = IsStarted ? new Standing(IsStarted: true, IsHealthy, IsPrimary, Primary, IsWaiting, HasOpenMoves) : default;
        cluster.Machine.Slots.CopyTo(_slots ??= new SlotMap());
        if (IsStarted) _owned.Set(cluster.Machine.Myself.Slots.Bits);
        (_hasCopy, _leaseEnded, _leaseEnd) = (true, false, new MonotonicMs(long.MaxValue));
    }

    // A slot that was being handed over already has refused every call.
    private bool HasLostSlots()
    {
        SlotSet now = cluster.Machine.Myself.Slots;
        if (now.Bits.SequenceEqual(_owned.Bits)) return false;
        for (int slot = _owned.Next(0, present: true); slot < SlotIndex.Count; slot = _owned.Next(slot + 1, present: true))
            if (!now.Has(slot) && !_slots!.IsWithheld(slot)) return true;
        return false;
    }

    private readonly record struct Standing(
        bool IsStarted, bool IsHealthy, bool IsPrimary, ClusterNode? Primary, bool IsWaiting, bool HasOpenMoves);
}
