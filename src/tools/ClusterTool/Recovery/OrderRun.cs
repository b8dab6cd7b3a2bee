using System;
using System.Collections.Generic;
using System.Diagnostics;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>Restores the keys that a dump has in the slots of a request; false after an error, which is printed.</summary>
public delegate bool SlotRestore(ClusterRequest request, ClusterLog log, Endpoint cluster, string dump);

/// <summary>The orders that only <c>recover</c> has. Each method returns false after an error, which is printed.</summary>
internal sealed class OrderRun(ClusterRequest request, ClusterLog log, int patienceMs, SlotRestore restore)
{
    private const int JoinMs = 10_000;

    public bool Run(Order order, Endpoint endpoint) => order.Kind switch
    {
        OrderKind.Fetch => Fetch(endpoint, order.Arguments[0]),
        OrderKind.Restore => restore(For("restore") with { OnlyMissing = true, OnlySlots = order.Arguments[1] }, log, endpoint,
            order.Arguments[0]),
        OrderKind.Add => Endpoint.TryParse(order.Arguments[0], out Endpoint added) && Add(added, endpoint, order.Arguments[1]),
        OrderKind.Remove => Remove(endpoint, order.Arguments),
        _ => throw new UnreachableException(),
    };

    private ClusterRequest For(string command) => request with { Command = command, Yes = true, Replace = false, From = null, To = null };

    private bool Add(Endpoint added, Endpoint existing, string primary)
    {
        if (new NodeCommands(For("add-node") with { Slave = true, MasterId = primary }, log).Add(added, existing) == 0) return true;
        // At the address of a lost member, an empty node joins a single shard by itself. Halfway, add-node finds that it is not empty.
        ObservedNode? node = null;
        bool hasJoined = false;
        Polling.Until(IsDecided, Math.Min(JoinMs, patienceMs));
        if (hasJoined) log.Step($">>> That does no harm: {node!.Address} has joined by itself meanwhile.");
        return hasJoined;

        bool IsDecided()
        {
            node = Ask(added).FirstOrDefault();
            if (node is null || Ask(existing).FirstOrDefault() is not { } owner) return true;
            hasJoined = node.Self.MasterId == owner.Id && owner.ViewOf(node.Id) is not null;
            return hasJoined || node.Self.Slots.Count > 0 || node.ViewOf(owner.Id) is null;
        }
    }

    /// <summary>Only nodes that are absent, or have been stopped, are removed. One that was stalled may be back by now.</summary>
    private bool Remove(Endpoint existing, IReadOnlyList<string> leaving)
    {
        // Only the nodes that stay have to forget it. One that leaves next may be its replica, and a replica refuses to forget its primary.
        if (Ask(existing).FirstOrDefault(node => node.Id == leaving[0]) is not { } running)
            return new NodeCommands(For("del-node"), log).Remove(existing, leaving[0], skips: view => leaving.Contains(view.Id)) == 0;
        log.Bad($"[ERR] Node {running.Address} responds again, and is not removed.");
        return false;
    }

    /// <summary>The node at this address first, then the others of its cluster.</summary>
    private IEnumerable<ObservedNode> Ask(Endpoint endpoint) => ClusterPoll.Take(endpoint, request.Credentials).Nodes;

    private bool Fetch(Endpoint endpoint, string file)
    {
        using ClusterNode? node = ClusterNode.Connect(endpoint, log, request.Credentials);
        if (node is null) return false;
        node.SetTimeout(Math.Max(RecoveryPlan.LeastReplyMs, patienceMs));
        // Members that have just been started elect a primary, and send no snapshot meanwhile.
        var patience = TimeSpan.FromMilliseconds(patienceMs);
        var stream = new ReplicationStream(node.Connection, log.Console) { Patience = patience, IsPrivate = true };
        if (stream.SaveDump(file) == 0) return true;
        log.Bad($"[ERR] The data of {node.Address} has not been saved as {file}. If its release sends no snapshot while it has no "
            + "primary, upgrade it.");
        return false;
    }
}
