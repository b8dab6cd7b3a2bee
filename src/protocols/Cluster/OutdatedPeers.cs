// A release runs beside the previous one, and no other. A node treats an older Hexad as if the network between them were cut: it takes
// nothing from it, and answers nothing. So the usual rules for a silent node apply, and an old spare that returns cannot stop a cluster.
// Redis and Valkey send no badge, and are welcome.
using Hexad.Core;
using Hexad.Wire.Bus;

namespace Hexad.Cluster;

/// <summary>Keeps releases before <see cref="Versions.OldestPeer"/> off the bus.</summary>
internal static class OutdatedPeers
{
    private const HexadFlags OfOldestPeer = HexadFlags.HasVersion08Features;

    /// <summary>Whether a packet is to be dropped. Light packets have no badge, so the link remembers.</summary>
    public static bool Refuse(ClusterState state, FailureDetector failures, ClusterLink link, in BusPacket packet)
    {
        if (link.IsOutdated) return true;
        if (packet.IsLight || packet.Badge is not { } badge || (badge.HexadFlags & OfOldestPeer) != 0) return false;
        link.IsOutdated = true;
        string peer = link.Node is { } known ? $"{known.Address}:{known.Port}" : link.PeerAddress;
        state.LogFault($"The node at {peer} runs a Hexad older than {Versions.OldestPeer}, and counts as unreachable. "
            + "Stop it, upgrade it, and start it.");

        // The peer would reopen its own link at once, so that one stays silent until the peer gives it up.
        if (link is not { Inbound: false, Node: { } node }) return true;
        state.Close(link);
        failures.ConnectLater(node, link);
        return true;
    }
}
