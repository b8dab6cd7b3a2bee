using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>Keeps the commands that change a layout and the manager from undoing each other's steps.</summary>
public static class ManagerGuard
{
    /// <summary>Runs a command, unless it needs a pause of the manager; returns the exit code.</summary>
    public static int Run(ClusterRequest request, ClusterLog log, Func<int> command)
    {
        if (request is { Command: "scale" or "shrink", SpareNodes: not null }) return new ManagedScale(request, log).Run(command);
        if (request.DryRun || request.Simulate || ManagedMember(request) is not { } member) return command();
        var cluster = new ManagedCluster(member, request.Credentials, log);
        // INFO can be a second behind.
        if (cluster.Peek(out string? fault) is not var (_, status)) return fault is null ? command() : log.Fail(fault);
        if (request.Command == "durability")
            return log.Fail($"The manager needs durable shards. Switch it off first: {log.Commands.Tool($"manage {member} off")}");
        if (status.Phase != ManagerPhase.Paused)
        {
            return log.Fail($"This cluster is managed, and its manager could undo {request.Command}. Pause it first: "
                + log.Commands.Tool($"manage {member} pause 1h"));
        }

        if (request.Command is not ("del-node" or "shrink")) return command();

        // The manager would let a node join again that the goal still has.
        if (cluster.Read() is not { } before) return 1;
        int exitCode = command();
        return cluster.Read() is { } after && cluster.Amend(present => present.Without([.. Members(before).Except(Members(after))]))
            ? exitCode : 1;
    }

    /// <summary>Runs a command during which no slot may move; returns the exit code.</summary>
    public static int HoldSlots(Endpoint endpoint, ClusterRequest request, ClusterLog log, Func<int> command) =>
        request.DryRun || ManagedMember([$"{endpoint}"], request.Credentials) is not { } member
            ? command()
            : new SlotHold(member, request, log).Run(command);

    private static IEnumerable<string> Members(ManagedState state) => state.Goal.Addresses.Where(address =>
        state.Cluster.Nodes.Any(node => node.Address == address) || state.Cluster.Missing.Any(view => view.IsAt(address)));

    /// <summary>A node of the cluster whose layout a request changes, if that is managed. The command itself reports all errors.</summary>
    internal static Endpoint? ManagedMember(ClusterRequest request)
    {
        IReadOnlyList<string> arguments = request.Arguments;
        IEnumerable<string> addresses = request.Command switch
        {
            "fix" or "reshard" or "rebalance" => [string.Join(':', arguments.Take(2))],
            "scale" or "shrink" => arguments,
            "add-node" when request.Slave || request.MasterId is null => [arguments[1]],
            "del-node" => [arguments[0]],
            "durability" when arguments[1].Equals("off", StringComparison.OrdinalIgnoreCase) => [arguments[0]],
            _ => [],
        };
        return ManagedMember(addresses, request.Credentials);
    }

    /// <summary>The first of these nodes that is in a cluster, if that is managed.</summary>
    public static Endpoint? ManagedMember(IEnumerable<string> addresses, Credentials credentials)
    {
        foreach (string address in addresses)
        {
            if (!Endpoint.TryParse(address, out Endpoint endpoint)) return null;
            using ClusterNode? node = ClusterNode.LoadAny(endpoint, ClusterLog.Quiet(), credentials);
            if (node is not { Others.Count: > 0 }) continue;
            return node.TryRequest(out Reply info, out _, "INFO", "facts") && ManagerStatus.In(new InfoFields(info.Text)) is not null
                ? node.Endpoint : null;
        }

        return null;
    }
}
