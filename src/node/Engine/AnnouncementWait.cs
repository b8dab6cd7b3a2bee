using System;
using System.Linq;
using Hexad.Cluster;
using Hexad.Clustering;
using Hexad.Core;
using Hexad.Options;
using Hexad.Serving;

namespace Hexad.Engine;

/// <summary>
/// Lets a node that is about to exit keep its clients until the sentinels send them elsewhere. In a sharded cluster, sentinels name the
/// machine with the primary of slot 0. All nodes of that machine have clients, and those without slots would be gone first.
/// </summary>
internal sealed class AnnouncementWait(NodeState node, ServingModule serving, ClusterModule? cluster, long leftMs)
{
    // The limit is for a node that stops without the rest of its machine.
    private const int LimitMs = 1000, HeadStartMs = 20;

    private readonly MonotonicMs _limit = node.Now.Monotonic + Math.Min(LimitMs, leftMs);
    private readonly ClusterNode? _named = NamedBy(cluster);
    private MonotonicMs? _announcedAt;

    private bool HasGuidedClients => node.Options is { SentinelPort: > 0, SentinelPortTarget: not SentinelTarget.Port }
        && serving.Sessions.All.Any(static session => session.Port is not null);

    private bool IsNeighbourStillNamed => node.Options.PrimaryPortShared && _named is { IsMyself: false, IsMissing: false, Link.Up: true }
        && _named == NamedBy(cluster) && _named.Address == cluster!.Machine.Myself.Address;

    public bool IsOver()
    {
        MonotonicMs now = node.Now.Monotonic;
        if (serving.Handover.Stage == HandoverStage.Holding) return false;
        if (!HasGuidedClients || now >= _limit) return true;
        if (!IsNeighbourStillNamed) _announcedAt ??= now;
        return now - _announcedAt >= HeadStartMs;
    }

    private static ClusterNode? NamedBy(ClusterModule? cluster) => cluster is { IsStarted: true } ? cluster.Machine.Slots.Owner(0) : null;
}
