// When a primary that has handed over lets its clients go. One that is disconnected too early asks a sentinel that still names this node,
// and ioredis 5 closes for good if +switch-master arrives while it reconnects.
//
// A sentinel announces a primary in the iteration in which its node learns of it. So a member whose packet names the successor has done
// that. The PINGs that ask for these packets also show the relays that this node lives, and will end their connections itself.
using System.Linq;
using Hexad.Cluster;
using Hexad.Clustering;
using Hexad.Core;
using Hexad.Serving;

namespace Hexad.SingleShard;

/// <summary>Leads a <see cref="ClientHandover"/> to its end.</summary>
internal sealed class SuccessorWatch(NodeState node, ClientHandover handover, ClusterModule cluster)
{
    private const int PingEveryMs = 5, ElectionMs = 2000;

    // From this node's own announcement: the head start of that message, and the longest wait for a member that is slow.
    private const int HeadStartMs = 5, MembersMs = 50;

    private MonotonicMs _pingAt, _stoppedAt;
    private MonotonicMs? _announcedAt;

    public bool IsHolding => handover.Stage == HandoverStage.Holding;

    public MonotonicMs NextWake => IsHolding ? _pingAt : new MonotonicMs(long.MaxValue);

    private MonotonicMs Now => node.Now.Monotonic;

    /// <summary>The node has stopped serving. False if that was not planned.</summary>
    public bool TryHold()
    {
        if (handover.Stage != HandoverStage.Expected) return false;
        handover.Hold();
        (_stoppedAt, _pingAt, _announcedAt) = (Now, Now, null);
        return true;
    }

    /// <summary>At the end of a batch. Returns whether the clients that were held are to be disconnected now.</summary>
    public bool TryRelease(bool isServing)
    {
        if (handover is { Stage: HandoverStage.Expected, IsFailoverRunning: false }) handover.End();
        if (!IsHolding) return false;
        if (!isServing && AwaitsSentinels())
        {
            if (Now >= _pingAt) Ping();
            return false;
        }

        handover.End();
        return true;
    }

    private bool AwaitsSentinels()
    {
        if (cluster.Machine.Slots.Owner(0) is not { IsMyself: false }) return MaySuccessorCome();
        _announcedAt ??= Now;
        bool isStillNamed = cluster.Machine.Myself.Replicas.Any(static member => member is { IsMissing: false, Link.Up: true });
        return Now - _announcedAt < (isStillNamed ? MembersMs : HeadStartMs);
    }

    private bool MaySuccessorCome() => handover.IsFailoverRunning && Now - _stoppedAt < ElectionMs
        && cluster.Machine.Nodes.All.Any(static member => member is { IsMyself: false, Link.Up: true });

    private void Ping() => _pingAt = cluster.Machine.Operate(node.Now, op =>
    {
        foreach (ClusterNode member in cluster.Machine.Nodes.All)
            if (member is { IsMyself: false, PingSent.Value: 0, Link.Up: true }) op.Ping(member);
        return Now + PingEveryMs;
    });
}
