using System;
using Hexad.Core;
using Hexad.Serving;

namespace Hexad.Clustering;

/// <summary>The role, slots and lease of this node when the cluster first had a say in the middle of a script.</summary>
public sealed class ScriptOwnership(NodeState node, ClusterModule cluster) : IOwnershipWatch
{
    private byte[]? _slotsBefore;
    private bool _wasReplica;
    private bool _leaseEnded;
    private MonotonicMs _leaseEnd;

    public bool MayBeReplaced =>
        _slotsBefore is not null && (_leaseEnded || cluster.Machine.Myself.IsReplica != _wasReplica || HasLostSlots());

    /// <summary>Whether this slot was the node's before the cluster had a say in the middle of the script.</summary>
    public bool OwnedBefore(int slot) => _slotsBefore is { } slots && (slots[slot >> 3] >> (slot & 7) & 1) != 0;

    public void Begin()
    {
        _slotsBefore = null;
        _leaseEnded = false;
        _leaseEnd = new MonotonicMs(long.MaxValue);
    }

    public void BeforeInputs(long iterationNs)
    {
        if (!cluster.IsStarted) return;
        _leaseEnded |= cluster.EndIteration(iterationNs);
        if (cluster.Machine.IsHealthy) _leaseEnd = cluster.Machine.LeaseEnd;
        if (_slotsBefore is not null) return;
        _slotsBefore = cluster.Machine.Myself.Slots.Bits.ToArray();
        _wasReplica = cluster.Machine.Myself.IsReplica;
    }

    // A node that sees the cluster fail reports no lease any more, so the last one counts.
    public void AfterInputs() => _leaseEnded |= node.Now.Monotonic >= _leaseEnd && !cluster.Machine.IsHealthy;

    private bool HasLostSlots()
    {
        ReadOnlySpan<byte> now = cluster.Machine.Myself.Slots.Bits;
        for (int i = 0; i < now.Length; i++)
            if ((_slotsBefore![i] & ~now[i]) != 0) return true;
        return false;
    }
}
