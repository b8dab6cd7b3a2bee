using System.Collections.Generic;
using Hexad.Cluster;
using Hexad.Core;
using Hexad.Options;
using Hexad.Replicating;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.Clustering;

/// <summary>The structured answers of CLUSTER: SLOTS, SHARDS, LINKS.</summary>
internal static class ClusterReplies
{
    /// <summary>
    /// CLUSTER SLOTS: for each run of slots first, last, primary, available replicas. Runs of a primary whose address is not
    /// known are left out: clients take an empty endpoint for the node that they ask.
    /// </summary>
    public static void Slots(
        Session session, NodeState node, ServingModule serving, ReplicationModule replication, ClusterModule cluster, ReplyWriter reply)
    {
        ClusterMachine machine = cluster.Machine;
        reply.BeginCounted();
        long runs = 0;
        for (int slot = 0; slot < SlotIndex.Count; slot++)
        {
            if (machine.Slots.Owner(slot) is not { } owner) continue;
            int first = slot;
            while (slot + 1 < SlotIndex.Count && machine.Slots.Owner(slot + 1) == owner) slot++;
            if (!owner.IsReachable) continue;
            Run(session, node, serving, replication, cluster, reply, owner, first, slot);
            runs++;
        }

        reply.EndCountedArray(runs);
    }

    /// <summary>CLUSTER SHARDS: for each shard its slots, as pairs of first and last, and its nodes.</summary>
    public static void Shards(
        Session session, NodeState node, ServingModule serving, ReplicationModule replication, ClusterModule cluster, ReplyWriter reply)
    {
        ClusterMachine machine = cluster.Machine;
        List<List<ClusterNode>> shards = ShardsOf(machine);
        reply.Array(shards.Count);
        foreach (List<ClusterNode> shard in shards)
        {
            reply.Map(2);
            reply.Bulk("slots"u8);
            // A primary that was replaced stays in the shard, without slots.
            ClusterNode owner = shard.Find(static member => member.Root.Slots.Count > 0)?.Root ?? shard[0];
            List<int> ranges = RangesOf(owner);
            reply.Array(ranges.Count);
            foreach (int edge in ranges) reply.Integer(edge);
            reply.Bulk("nodes"u8);
            reply.Array(shard.Count);
            foreach (ClusterNode member in shard) Member(session, node, serving, replication, cluster, reply, member);
        }
    }

    /// <summary>CLUSTER LINKS: every link to or from a known node.</summary>
    public static void Links(ClusterModule cluster, ReplyWriter reply)
    {
        cluster.ReportQueues();
        reply.BeginCounted();
        long links = 0;
        foreach (ClusterNode known in cluster.Machine.Nodes.All)
        {
            links += Link(reply, known, known.Link) + Link(reply, known, known.InboundLink);
        }

        reply.EndCountedArray(links);
    }

    private static void Run(
        Session session, NodeState node, ServingModule serving, ReplicationModule replication, ClusterModule cluster, ReplyWriter reply,
        ClusterNode owner, int first, int last)
    {
        long replicas = 0;
        foreach (ClusterNode replica in owner.Replicas) replicas += IsAvailable(replication, replica) ? 1 : 0;
        reply.Array(3 + replicas);
        reply.Integer(first);
        reply.Integer(last);
        Place(session, node, serving, cluster, reply, owner);
        foreach (ClusterNode replica in owner.Replicas)
        {
            if (IsAvailable(replication, replica)) Place(session, node, serving, cluster, reply, replica);
        }
    }

    /// <summary>Endpoint, port, id, and a map of what else is known about where the node lives.</summary>
    private static void Place(
        Session session, NodeState node, ServingModule serving, ClusterModule cluster, ReplyWriter reply, ClusterNode at)
    {
        ClientView view = SlotRouter.ViewOf(session, node, serving);
        EndpointType type = node.Options.ClusterEndpointType;
        reply.Array(4);
        if (type == EndpointType.UnknownEndpoint) reply.Null();
        else reply.Bulk(cluster.Router.Endpoint(session, at));
        reply.Integer(view.PortOf(at));
        reply.Bulk(at.Id.ToString());
        bool address = type != EndpointType.Ip;
        bool hostname = type != EndpointType.HostName && at.Hostname.Length > 0;
        reply.Map((address ? 1 : 0) + (hostname ? 1 : 0) + (at.Zone.Length > 0 ? 1 : 0));
        if (address) Pair(reply, "ip", view.AddressOf(at));
        if (hostname) Pair(reply, "hostname", at.Hostname);
        if (at.Zone.Length > 0) Pair(reply, "availability-zone", at.Zone);
    }

    private static void Member(
        Session session, NodeState node, ServingModule serving, ReplicationModule replication, ClusterModule cluster, ReplyWriter reply,
        ClusterNode member)
    {
        long offset = OffsetOf(replication, member);
        reply.Map(6 + (member.Port != 0 ? 1 : 0) + (member.TlsPort != 0 ? 1 : 0) + (member.Hostname.Length > 0 ? 1 : 0)
            + (member.Zone.Length > 0 ? 1 : 0));
        Pair(reply, "id", member.Id.ToString());
        if (member.Port != 0) Pair(reply, "port", ClientView.PlainPortOf(member));
        if (member.TlsPort != 0) Pair(reply, "tls-port", ClientView.TlsPortOf(member));
        Pair(reply, "ip", SlotRouter.ViewOf(session, node, serving).AddressOf(member));
        Pair(reply, "endpoint", cluster.Router.Endpoint(session, member));
        if (member.Hostname.Length > 0) Pair(reply, "hostname", member.Hostname);
        Pair(reply, "role", member.IsReplica ? "replica" : "master");
        Pair(reply, "replication-offset", offset);
        Pair(reply, "health", member.IsFailed ? "fail" : member.IsReplica && offset == 0 ? "loading" : "online");
        if (member.Zone.Length > 0) Pair(reply, "availability-zone", member.Zone);
    }

    private static long Link(ReplyWriter reply, ClusterNode known, ClusterLink? link)
    {
        // What is sent on a link that is being opened is lost.
        if (link is not { Up: true }) return 0;
        reply.Map(6);
        Pair(reply, "direction", link.Inbound ? "from" : "to");
        Pair(reply, "node", known.Id.ToString());
        Pair(reply, "create-time", link.CreatedWall.Value);
        Pair(reply, "events", link.QueuedBytes > 0 ? "rw" : "r");
        Pair(reply, "send-buffer-allocated", link.QueuedBytes);
        Pair(reply, "send-buffer-used", link.QueuedBytes);
        return 1;
    }

    private static bool IsAvailable(ReplicationModule replication, ClusterNode replica) =>
        !replica.IsFailed && replica.IsReachable && OffsetOf(replication, replica) != 0;

    private static long OffsetOf(ReplicationModule replication, ClusterNode at) =>
        at.IsMyself ? replication.Offset.Value : at.Offset.Value;

    private static List<List<ClusterNode>> ShardsOf(ClusterMachine machine)
    {
        var shards = new List<List<ClusterNode>>();
        var byId = new Dictionary<HexId, List<ClusterNode>>();
        foreach (ClusterNode known in machine.Nodes.All)
        {
            if (known.InHandshake) continue;
            if (!byId.TryGetValue(known.ShardId, out List<ClusterNode>? shard))
            {
                shard = [];
                byId.Add(known.ShardId, shard);
                shards.Add(shard);
            }

            shard.Add(known);
        }

        return shards;
    }

    private static List<int> RangesOf(ClusterNode owner)
    {
        var ranges = new List<int>();
        for (int slot = 0; slot < SlotIndex.Count && owner.Slots.Count > 0; slot++)
        {
            if (!owner.Slots.Has(slot)) continue;
            ranges.Add(slot);
            while (slot + 1 < SlotIndex.Count && owner.Slots.Has(slot + 1)) slot++;
            ranges.Add(slot);
        }

        return ranges;
    }

    private static void Pair(ReplyWriter reply, string name, string value)
    {
        reply.Bulk(name);
        reply.Bulk(value);
    }

    private static void Pair(ReplyWriter reply, string name, long value)
    {
        reply.Bulk(name);
        reply.Integer(value);
    }
}
