using Hexad.Cluster;
using Hexad.Core;

namespace Hexad.Calls;

/// <summary>The errors that clients get for calls without a result.</summary>
public static class CallErrors
{
    public const string NoCluster = "CLUSTERDOWN This node belongs to no cluster: it has not joined one, or has been removed";

    /// <summary>No client sees it.</summary>
    public const string ClientGone = "ERR The client has gone";

    /// <summary>For a write that may have run.</summary>
    public const string Uncommitted = "UNCOMMITTED The shard has not confirmed this command: it may or may not have taken effect";

    internal const string NoOwner = "CLUSTERDOWN Hash slot not served";
    internal const string TooLong = "ERR A message between nodes must not be longer than 1 GB";
    internal const string NoMemory = "TRYAGAIN This node collects too many long replies from other nodes at the moment";
    internal const string LongUserName = "ERR The name of the user is too long for calls between nodes";

    /// <summary>A node, as errors name it.</summary>
    public static string NameOf(ClusterNode node) => $"Node {node.Id} at {node.Address}:{(node.Port != 0 ? node.Port : node.TlsPort)}";

    internal static string Unreachable(ClusterNode node, string reason) => $"CLUSTERDOWN {NameOf(node)} cannot be reached: {reason}";

    internal static string NotServing(ClusterNode node) => $"CLUSTERDOWN {NameOf(node)} does not serve the hash slot at the moment";

    internal static string Moving(int slot, ClusterNode importer) =>
        $"CLUSTERDOWN Hash slot {slot} is moving key by key. {NameOf(importer)} imports it; "
        + $"{NodeAdvice.ShowOpenMoves} shows open moves";

    internal static string Late(ClusterNode node) => $"CLUSTERDOWN {NameOf(node)} has not answered in time";

    internal static string Denied(ClusterNode node, string reason) =>
        $"ERR {NameOf(node)} refuses calls from this node ({reason}). {CallAccess.Advice}";

    internal static string TakesNoCalls(ClusterNode node) =>
        $"ERR {NameOf(node)} takes no calls from other nodes: it is another server";
}
