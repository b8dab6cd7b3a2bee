using System;
using Hexad.Core;

namespace Hexad.Cluster;

/// <summary>
/// A ping does not age while either end is busy with a slow command. Suspicion, the renewal of links and isolation all go by its age, so
/// all are delayed alike. The <see cref="Lease"/> goes by the time on the link, and votes by the last real packet: neither changes here.
/// </summary>
internal static class BusyNodes
{
    /// <summary>For how long a node counts as busy after a sign of life.</summary>
    public const int SignLastsMs = 2000;

    /// <summary>A sign of life has come from the host of a node.</summary>
    public static void PeerIsBusy(ClusterState state, ClusterNode peer)
    {
        long busyMs = peer.IsBusy(state.Now) ? state.Now - peer.BusyAt!.Value : 0;
        PostponePing(state, peer, busyMs);
        peer.BusyMs += busyMs;
        peer.BusyAt = state.Now;
    }

    /// <summary>This node was busy. A little of that time counts, so that one which is always busy still notices a failure.</summary>
    public static void WasBusy(ClusterState state, long durationMs)
    {
        long excusedMs = Math.Max(0, durationMs - (state.NodeTimeoutMs / 16));
        foreach (ClusterNode peer in state.Nodes.Each) PostponePing(state, peer, excusedMs);
    }

    private static void PostponePing(ClusterState state, ClusterNode peer, long durationMs)
    {
        if (peer.PingSent.Value != 0 && !peer.IsMissing) peer.PingSent += Math.Min(durationMs, state.Now - peer.PingSent);
    }
}
