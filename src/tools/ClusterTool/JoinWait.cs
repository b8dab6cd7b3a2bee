using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>
/// Waits until all nodes of a cluster are connected to each other. After 10 seconds without progress, it gives up, and prints which bus
/// ports cannot be reached, and from where.
/// </summary>
public sealed class JoinWait(IReadOnlyList<ClusterNode> nodes, ClusterLog log)
{
    private const int LookEveryMs = 200;
    private const int DotEveryMs = 1000;
    private const int PatienceMs = 10_000;
    private const int ProbeTimeoutMs = 1000;

    /// <summary>Waits; false if the nodes do not connect, with the reason printed.</summary>
    public bool Run()
    {
        log.Part("Waiting for the cluster to join\n");
        var watch = new JoinWatch();
        long start = Ambient.Timestamp;
        long lastProgress = start;
        int dots = 0;
        while (true)
        {
            watch.Look(nodes.Select(n => new NodeReport(n.Address, n.RequestViews())).ToList());
            if (watch.IsComplete) break;
            if (watch.MadeProgress) lastProgress = Ambient.Timestamp;
            if (Ambient.Elapsed(lastProgress).TotalMilliseconds > PatienceMs)
            {
                log.Line("");
                Explain(watch);
                return false;
            }

            if (Ambient.Elapsed(start).TotalMilliseconds > (dots + 1) * DotEveryMs)
            {
                log.Part(".");
                dots++;
            }

            Ambient.Sleep(LookEveryMs);
        }

        log.Line("");
        return true;
    }

    private void Explain(JoinWatch watch)
    {
        IReadOnlyList<BlockedRoute> blocked = watch.Blocked();
        if (blocked.Count == 0)
        {
            log.Bad("[ERR] The nodes have not joined each other, although none of them reports an unreachable cluster bus port.");
            foreach ((string address, int missing) in watch.Incomplete)
                log.Bad($" - {address} does not know {missing} of the other nodes yet");
            if (watch.Incomplete.Count == 0) log.Bad(" - All nodes know each other, but they do not agree on the slots yet");
            log.Bad("   Check the log files of the nodes, then run this command again.");
            return;
        }

        log.Bad($"[ERR] {blocked.Count} node(s) cannot be reached by other nodes on the cluster bus:");
        foreach (BlockedRoute route in blocked)
        {
            string target = $"{route.Target.Host}:{route.Target.BusPort}";
            log.Bad($" - Bus port {route.Target.BusPort} of node {route.Target.Host}:{route.Target.Port} cannot be reached from:");
            foreach (string from in route.From) log.Bad($"     {from}");
            log.Bad($"   From this machine, {target} {Probe(route.Target.Host, route.Target.BusPort)}.");
            log.Bad($"   Open TCP port {route.Target.BusPort} on {route.Target.Host} for connections from the machines above, "
                + "in both directions.");
        }

        log.Bad($"   By default, the bus port is the client port plus {Layout.BusPortOffset}. Every node must be able to reach\n"
            + "   the bus port of every other node.\n"
            + "   Then run this command again with the same nodes.");
    }

    private static string Probe(string host, int port)
    {
        try
        {
            using Connection probe = Connection.Open(new Endpoint(host, port), new ConnectOptions { ConnectTimeoutMs = ProbeTimeoutMs });
            return "can be reached. So the nodes may have different values of cluster-bus-secret: all need the same one.\n"
                + "   Otherwise, the connection between them is blocked";
        }
        catch (ConnectionException e)
        {
            return e.Fault == ConnectionFault.TimedOut
                ? "does not respond: a firewall drops the packets, or the address is wrong"
                : $"refuses the connection ({e.Message}): no node listens there, or a firewall rejects it";
        }
    }
}
