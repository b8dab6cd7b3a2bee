using System.Collections.Generic;
using System.Linq;
using Hexad.Cluster;
using Hexad.Clustering;
using Hexad.Commands;
using Hexad.Options;
using Hexad.Serving;

namespace Hexad.SingleShard;

/// <summary>Finds the clients of a single shard that would fail in a sharded cluster. Members report theirs on the bus.</summary>
internal static class ConversionCheck
{
    /// <summary>What this node has seen since its start, or CONFIG RESETSTAT.</summary>
    public static ShardUses UsesOf(NodeState node) =>
        (node.Statistics.UnshardableCalls > 0 ? ShardUses.UnshardableCalls : 0)
            | (node.Statistics.SentinelLookups > 0 && node.Options.SentinelPortTarget == SentinelTarget.Port ? ShardUses.Sentinel : 0);

    public static IEnumerable<Session> ClientsOfOrdinaryPort(ServingModule serving) => serving.Sessions.ToArray().Where(static session =>
        session is { IsClient: true, LastCommand: { } last, Link.Listener.LeadsToPrimary: false }
        && ((last.Flags & (Flags.Write | Flags.ReadOnly)) != 0 || last.Group is Group.Scripting or Group.Transactions));

    public static IEnumerable<string> Warnings(NodeState node, ServingModule serving, ClusterModule cluster)
    {
        if (cluster.WhyNoCalls() is { } advice) yield return $"The nodes could not pass the commands of clients to each other. {advice}";
        if (node.Statistics.UnshardableCalls > 0)
        {
            yield return $"{node.Statistics.UnshardableCalls} calls on this node would fail, such as {node.Statistics.LastUnshardableCall}"
                + " (after a remedy, CONFIG RESETSTAT counts anew)";
        }

        foreach (ClusterNode member in cluster.Machine.Nodes.All)
        {
            ShardUses uses = member.Services?.Uses ?? ShardUses.None;
            string name = $"{member.Address}:{member.Port}";
            if (!member.IsMyself && uses.HasFlag(ShardUses.UnshardableCalls))
                yield return $"Calls on {name} would fail: see INFO cluster there";
            if (uses.HasFlag(ShardUses.Sentinel))
                yield return $"Sentinel clients have asked {name} for the primary, and need primary-port instead";
            if (member.Services is { PrimaryPort: 0 }) yield return $"{name} has no primary-port";
        }

        Session[] direct = [.. ClientsOfOrdinaryPort(serving)];
        if (direct.Length > 0)
        {
            yield return $"{direct.Length} clients, such as {direct[0].Link!.Remote}, use data on the ordinary port, which will answer "
                + "with MOVED and CROSSSLOT";
        }
    }
}
