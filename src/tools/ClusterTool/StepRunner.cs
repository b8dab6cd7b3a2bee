using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>Carries out orders, and observes these nodes for their completion. With a log, it prints steps and errors.</summary>
internal sealed class StepRunner(ClusterRequest request, ClusterLog? log, IReadOnlyList<ClusterNode> nodes, Func<Order, bool>? perform)
{
    /// <summary>Why the last order has failed; null if it has not, or if the caller's function has performed it.</summary>
    public ClusterError? Error { get; private set; }

    public bool Run(Order order)
    {
        Error = null;
        if (order is { Kind: OrderKind.Await, PrintsDots: false } && order.Awaits!(Observe(order)) is null) return true;
        if (order.Announcement is { } announcement) log?.Step(announcement);
        bool isAccepted = order.Kind switch
        {
            OrderKind.Say or OrderKind.Await => true,
            OrderKind.Send or OrderKind.Stop => Send(order),
            OrderKind.Meet => Meet(Find(order.Address)!, Find(order.Arguments[0])!),
            _ => perform!(order),
        };
        return isAccepted && (order.Awaits is null || Await(order));
    }

    private bool Meet(ClusterNode node, ClusterNode other) => node.Meet(other) || Keep(node.TakeError() ?? other.TakeError());

    private bool Send(Order order)
    {
        using ClusterNode? opened = Find(order.Address) is null && Endpoint.TryParse(order.Address, out Endpoint endpoint)
            ? ClusterNode.Dial(endpoint, log, request.Credentials) : null;
        if (opened?.CheckDial() == false) return Keep(opened.TakeError());
        if ((opened ?? Find(order.Address)) is not { } node) return Keep(new ClusterError($"'{order.Address}' is no address."));
        if (order.ReplyTimeoutMs is { } timeoutMs) node.SetTimeout(timeoutMs);
        (Reply reply, string fault) = (Reply.Null(), "");
        Polling.Until(() => node.TryRequest(out reply, out fault, [.. order.Arguments])
            || !reply.IsError || order.IsTransient?.Invoke(fault) != true, order.TimeoutMs);
        // SHUTDOWN has no reply. After a timeout, the node still runs with its keys, and refuses to be removed.
        if (fault.Length == 0 || (reply.IsError ? order.IsHarmless?.Invoke(fault) == true : order.Kind == OrderKind.Stop)) return true;
        if (order.Advice is not null) return Fail(new ClusterError($"Node {node.Address}: {fault}\n{order.Advice}".TrimEnd()));
        node.Complain(reply, fault);
        return Keep(node.TakeError());
    }

    private bool Await(Order order)
    {
        Wait? wait = null;
        (long best, long start, int dots) = (long.MinValue, Ambient.Timestamp, 0);
        while (Polling.Until(HasAdvanced, order.TimeoutMs) && wait is not null) best = wait.Progress;
        if (order.PrintsDots) log?.Line("");
        if (wait is null) return true;
        var error = new ClusterError(wait.Text, FailureCode.Unavailable);
        foreach (NodeView node in wait.BlockedNodes)
            error = new($"   From this machine, {node.Host}:{node.BusPort} {Probe(node)}.", error.Code, ErrorStyle.Plain) { Cause = error };
        return Fail(error);

        bool HasAdvanced()
        {
            for (; order.PrintsDots && dots + 1 < Ambient.Elapsed(start).TotalSeconds; dots++) log?.Part(".");
            wait = order.Awaits!(Observe(order));
            return wait is null || wait.Progress > best;
        }
    }

    private bool Fail(ClusterError error)
    {
        if (log is not null) error.PrintTo(log);
        return Keep(error);
    }

    // A node prints its errors to its own log.
    private bool Keep(ClusterError? error)
    {
        Error = error;
        return false;
    }

    private static string Probe(NodeView node)
    {
        try
        {
            Connection.Open(new Endpoint(node.Host, node.BusPort), new ConnectOptions { ConnectTimeoutMs = 1000 }).Dispose();
            return "can be reached. So the nodes may have different values of cluster-bus-secret: all need the same one.\n"
                + "   Otherwise, the connection between them is blocked";
        }
        catch (ConnectionException e)
        {
            return e.Fault == ConnectionFault.TimedOut ? "does not respond: a firewall drops the packets, or the address is wrong"
                : $"refuses the connection ({e.Message}): no node listens there, or a firewall rejects it";
        }
    }

    private ObservedCluster Observe(Order order) => new(nodes.Where(node => order.Kind != OrderKind.Send || node.Address == order.Address)
        .Select(static node => node.ObserveAgain()));

    private ClusterNode? Find(string address) => nodes.FirstOrDefault(node => node.Address == address);
}
