using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>Finds out whether a cluster is managed, and keeps its manager from moving slots during a command.</summary>
public static class ManagerGuard
{
    /// <summary>Runs a command during which no slot may move; returns the exit code.</summary>
    public static int HoldSlots(Endpoint endpoint, ClusterRequest request, ClusterLog log, Func<int> command) =>
        request.DryRun || ManagedMember([$"{endpoint}"], request.Credentials) is not { } member
            ? command()
            : new SlotHold(member, request, log).Run(command);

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
            using ClusterNode? node = NodeLoader.LoadAny(endpoint, credentials, out _);
            if (node is null or { Others.Count: 0, Slots.Count: 0 }) continue;
            return node.TryRequest(out Reply info, out _, "INFO", "facts") && ManagerStatus.In(new InfoFields(info.Text)) is not null
                ? node.Endpoint : null;
        }

        return null;
    }
}
