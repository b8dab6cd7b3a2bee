using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>
/// Connects to a node in cluster mode, and loads its view. The result is null exactly if there is an error. The node has no log, so its
/// later errors are returned by <see cref="ClusterNode.TakeError"/>.
/// </summary>
public static class NodeLoader
{
    /// <summary>Loads the node that has this address as its own.</summary>
    public static ClusterNode? Load(Endpoint endpoint, Credentials credentials, out ClusterError? error)
    {
        ClusterNode? node = Load(endpoint, credentials, out error, out NodeView? behind);
        if (behind is null) return node;
        error = new ClusterError($"{endpoint.Host}:{endpoint.Port} is a primary-port, which several nodes can share. Name each node by its "
            + $"ordinary port, such as {behind.OrdinaryPort(endpoint).Host}:{behind.Port}.");
        return null;
    }

    /// <summary>Loads any node of a cluster: the <c>primary-port</c> of a sharded one leads to the node behind it.</summary>
    public static ClusterNode? LoadAny(Endpoint endpoint, Credentials credentials, out ClusterError? error)
    {
        ClusterNode? node = Load(endpoint, credentials, out error, out NodeView? behind);
        if (behind is null) return node;
        Endpoint own = behind.OrdinaryPort(endpoint);
        node = Load(own, credentials, out error);
        if (node?.Id == behind.Id) return node;
        node?.Dispose();
        string message = $"{endpoint.Host}:{endpoint.Port} is a primary-port. This command needs the ordinary ports of all nodes, and does "
            + $"not reach node {behind.Id} at {own.Host}:{own.Port}.";
        error = new ClusterError(message, FailureCode.Unreachable) { Cause = error };
        return null;
    }

    private static ClusterNode? Load(Endpoint endpoint, Credentials credentials, out ClusterError? error, out NodeView? behind)
    {
        (error, behind) = (null, null);
        var node = ClusterNode.Dial(credentials.Machine?.NodeBehind(endpoint) ?? endpoint, log: null, credentials);
        if (node.CheckDial() && node.IsClusterNode(out behind) && node.LoadView()) return WithoutRelay(node, credentials);
        error = node.TakeError();
        node.Dispose();
        return null;
    }

    // Connects to the own port of the node that has answered, if that is another port and can be reached.
    private static ClusterNode WithoutRelay(ClusterNode node, Credentials credentials)
    {
        if (!node.IsSingleShard || node.Others.Count == 0 || node.View.BehindRelay(node.Endpoint) is not { } own) return node;
        var direct = ClusterNode.Dial(own, log: null, credentials);
        bool isSame = direct.CheckDial() && direct.IsClusterNode(out _) && direct.LoadView() && direct.Id == node.Id;
        (isSame ? node : direct).Dispose();
        return isSame ? direct : node;
    }
}
