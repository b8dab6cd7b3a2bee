using Hexad.Client;

namespace Hexad.ClusterTool;

/// <summary>The time of a cluster, whatever the clock of this machine shows.</summary>
public sealed class ClusterClock(ClusterNode node)
{
    // The node has read its clock before this machine, so the estimate is never ahead.
    private readonly long _offsetMs = UnixMsOf(node) - Ambient.NowMs;

    public long UnixMs => Ambient.NowMs + _offsetMs;

    /// <summary>Takes a reply of PEXPIRETIME.</summary>
    public bool HasPassed(long deadlineMs) => deadlineMs >= 0 && deadlineMs <= UnixMs;

    /// <summary>The local time if the node does not tell its own, like servers before Redis 6.2.</summary>
    internal static long UnixMsOf(ClusterNode node) =>
        node.TryRequest(out Reply info, out _, "INFO", "server") && InfoText.Number(info.Text, "server_time_usec") is > 0 and var us
            ? us / 1000
            : Ambient.UnixMs;
}
