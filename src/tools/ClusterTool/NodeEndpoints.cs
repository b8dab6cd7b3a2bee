using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>Where to connect to a node that has answered at a <c>primary-port</c>, or at a forwarded port.</summary>
internal static class NodeEndpoints
{
    /// <summary>
    /// Its own address, if it has answered at another port; null otherwise. The <c>primary-port</c> of any node of a single shard leads to
    /// the primary, and to another node after a failover.
    /// </summary>
    public static Endpoint? BehindRelay(this NodeView view, Endpoint asked) =>
        view.Host.Length > 0 && view.Port != asked.Port && asked.SocketPath is null ? new Endpoint(view.Host, view.Port) : null;

    /// <summary>Its ordinary port, given an address at which it has answered. A node that has met no other has no host yet.</summary>
    public static Endpoint OrdinaryPort(this NodeView view, Endpoint asked) =>
        new(view.Host.Length > 0 ? view.Host : asked.Host, view.Port);

    /// <summary>The address at which another member reaches it. The tool's own way there may exist only on the tool's machine.</summary>
    public static Endpoint AsSeenBy(this ClusterNode node, ClusterNode peer) =>
        peer.Others.FirstOrDefault(view => view.Id == node.Id) is { Host.Length: > 0, Port: > 0 } seen
            ? new Endpoint(seen.Host, seen.Port)
            : node.Endpoint;
}
