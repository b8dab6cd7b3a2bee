using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>Carries out orders, and observes these nodes for their completion. False means an error, which is printed.</summary>
internal sealed class StepRunner(ClusterRequest request, ClusterLog log, IReadOnlyList<ClusterNode> nodes, Func<Order, bool>? perform)
{
    public bool Run(Order order)
    {
        if (order is { Kind: OrderKind.Await, PrintsDots: false } && order.Awaits!(Observe(order)) is null) return true;
        if (order.Announcement is { } announcement) log.Step(announcement);
        bool isAccepted = order.Kind switch
        {
            OrderKind.Say or OrderKind.Await => true,
            OrderKind.Send or OrderKind.Stop => Send(order),
            OrderKind.Meet => Find(order.Address)!.Meet(Find(order.Arguments[0])!),
            _ => perform!(order),
        };
        return isAccepted && (order.Awaits is null || Await(order));
    }

    private bool Send(Order order)
    {
        using ClusterNode? opened = Find(order.Address) is null && Endpoint.TryParse(order.Address, out Endpoint endpoint)
            ? ClusterNode.Connect(endpoint, log, request.Credentials) : null;
        if ((opened ?? Find(order.Address)) is not { } node) return false;
        if (order.ReplyTimeoutMs is { } timeoutMs) node.SetTimeout(timeoutMs);
        (Reply reply, string fault) = (Reply.Null(), "");
        Polling.Until(() => node.TryRequest(out reply, out fault, [.. order.Arguments])
            || !reply.IsError || order.IsTransient?.Invoke(fault) != true, order.TimeoutMs);
        // SHUTDOWN has no reply. After a timeout, the node still runs with its keys, and refuses to be removed.
        if (fault.Length == 0 || (reply.IsError ? order.IsHarmless?.Invoke(fault) == true : order.Kind == OrderKind.Stop)) return true;
        if (order.Advice is null) node.Complain(reply, fault);
        else log.Bad($"[ERR] Node {node.Address}: {fault}\n{order.Advice}".TrimEnd());
        return false;
    }

    private bool Await(Order order)
    {
        Wait? wait = null;
        (long best, long start, int dots) = (long.MinValue, Ambient.Timestamp, 0);
        while (Polling.Until(HasAdvanced, order.TimeoutMs) && wait is not null) best = wait.Progress;
        if (order.PrintsDots) log.Line("");
        if (wait is null) return true;
        log.Bad($"[ERR] {wait.Text}");
        foreach (NodeView node in wait.BlockedNodes) log.Bad($"   From this machine, {node.Host}:{node.BusPort} {Probe(node)}.");
        return false;

        bool HasAdvanced()
        {
            for (; order.PrintsDots && dots + 1 < Ambient.Elapsed(start).TotalSeconds; dots++) log.Part(".");
            wait = order.Awaits!(Observe(order));
            return wait is null || wait.Progress > best;
        }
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
