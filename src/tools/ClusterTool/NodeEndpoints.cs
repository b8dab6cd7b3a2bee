using System;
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

    /// <summary>Why the address at which it has answered may stand for another node of its single shard; null if it cannot.</summary>
    public static Decision? WhyNotNamedBy(this ClusterNode node, Endpoint asked, Credentials credentials)
    {
        string address = $"{asked.Host}:{asked.Port}";
        if (!node.IsSingleShard || node.Others.Count == 0 || node.View.Address == address) return null;
        // The node's connection may have gone on to its own port.
        using ClusterNode? probe = ClusterNode.Connect(asked, log: null, credentials);
        (string? primaryPort, string? reachedPort) = (probe?.Option("primary-port"), probe?.AcceptingPort());
        if (probe is not { MissingAnswer: null }) return new Wait(WaitReason.MissingAnswer, $"{address} does not respond");
        if (address == $"{node.View.Host}:{primaryPort}") return null;
        if (primaryPort is not null && reachedPort is not null)
            return primaryPort == reachedPort ? Refusal("is a primary-port, which leads to the primary") : null;
        return primaryPort == "0" || node.IsReplica || (reachedPort ?? $"{asked.Port}") == $"{node.View.Port}" ? null
            : Refusal("may be a primary-port, which only CLIENT INFO and CONFIG GET can show");

        Refused Refusal(string reason) => new($"{address} {reason}. Name each node by its ordinary port.");
    }

    /// <summary>The address at which another member reaches it. The tool's own way there may exist only on the tool's machine.</summary>
    public static Endpoint AsSeenBy(this ClusterNode node, ClusterNode peer) =>
        peer.Others.FirstOrDefault(view => view.Id == node.Id) is { Host.Length: > 0, Port: > 0 } seen
            ? new Endpoint(seen.Host, seen.Port)
            : node.Endpoint;

    /// <summary>The port at which the node has accepted this connection, behind all relays; null if it does not say.</summary>
    private static string? AcceptingPort(this ClusterNode node) => node.TryRequest(out Reply client, out _, "CLIENT", "INFO")
        ? client.Text.Split(' ').FirstOrDefault(static pair => pair.StartsWith("laddr=", StringComparison.Ordinal))?.Split(':')[^1]
        : null;
}
