using System;
using Hexad.Cluster;

namespace Hexad.Calls;

/// <summary>Why a call has no result.</summary>
public enum CallFault
{
    None,

    /// <summary>It has not run.</summary>
    Refused,

    /// <summary>It may have run.</summary>
    Unknown,

    /// <summary>Another attempt would fail too: its handler has failed it, or the node lacks its user, its topic or calls.</summary>
    Error,
}

/// <summary>The errors that clients get for calls without a result.</summary>
public static class CallErrors
{
    /// <summary>For a write that may have run.</summary>
    public const string Uncommitted = "UNCOMMITTED The shard has not confirmed this command: it may or may not have taken effect";

    internal const string NoOwner = "CLUSTERDOWN Hash slot not served";
    internal const string TooLong = "ERR A message between nodes must not be longer than 1 GB";
    internal const string LongUserName = "ERR The name of the user is too long for calls between nodes";

    /// <summary>A node, as errors name it.</summary>
    public static string NameOf(ClusterNode node) => $"Node {node.Id} at {node.Address}:{(node.Port != 0 ? node.Port : node.TlsPort)}";

    /// <summary>Whether a refusal is about a state of the node that ends by itself.</summary>
    internal static bool IsPassing(string error) => CodeOf(error) is "TRYAGAIN" or "CLUSTERDOWN" or "LOADING" or "MASTERDOWN" or "READONLY";

    internal static ReadOnlySpan<char> CodeOf(string error) => error.AsSpan(0, Math.Max(0, error.IndexOf(' ', StringComparison.Ordinal)));

    internal static string Unreachable(ClusterNode node, string reason) => $"CLUSTERDOWN {NameOf(node)} cannot be reached: {reason}";

    internal static string NotServing(ClusterNode node) => $"CLUSTERDOWN {NameOf(node)} does not serve the hash slot at the moment";

    internal static string Moving(int slot, ClusterNode importer) =>
        $"CLUSTERDOWN Hash slot {slot} is moving key by key. {NameOf(importer)} imports it; hexad cli --cluster check shows open moves";

    internal static string Late(ClusterNode node) => $"CLUSTERDOWN {NameOf(node)} has not answered in time";

    internal static string Denied(ClusterNode node, string reason) =>
        $"ERR {NameOf(node)} refuses calls from this node ({reason}). {CallAccess.Advice}";

    internal static string TakesNoCalls(ClusterNode node) =>
        $"ERR {NameOf(node)} takes no calls from other nodes: it is another server, or a Hexad before 0.4.0";
}
