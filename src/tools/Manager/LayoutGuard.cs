using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Manager;

/// <summary>Keeps the commands that change a layout and the manager from undoing each other's steps.</summary>
public static class LayoutGuard
{
    /// <summary>Runs a command, unless it needs a pause of the manager; returns the exit code.</summary>
    public static int Run(ClusterRequest request, ClusterLog log, Func<int> command)
    {
        if (request is { Command: "scale" or "shrink", SpareNodes: not null }) return new ManagedScale(request, log).Run(command);
        if (request.DryRun || request.Simulate || ManagerGuard.ManagedMember(request) is not { } member) return command();
        var cluster = new ManagedCluster(member, request.Credentials, log);
        // INFO can be a second behind.
        if (cluster.Store.Read(out ClusterError? error) is not var (_, status)) return error is null ? command() : log.Fail(error.Message);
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

    private static IEnumerable<string> Members(ManagedState state) => state.Goal.Addresses.Where(address =>
        state.Cluster.Nodes.Any(node => node.Address == address) || state.Cluster.Missing.Any(view => view.IsAt(address)));
}
