using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Core;

namespace Hexad.Cluster;

/// <summary>A node of a cluster that does not run yet. Its id has 40 hexadecimal digits.</summary>
public readonly record struct NewNode(string Id, string Address, int Port, int BusPort);

/// <summary>
/// The <c>nodes.conf</c> files of a new cluster. Its nodes know each other from the start, so nobody has to introduce them with CLUSTER
/// MEET, and nobody waits for gossip.
/// </summary>
public static class NewCluster
{
    /// <summary>
    /// The file of each node. The first <paramref name="shards"/> nodes are primaries; the others are distributed among them as replicas.
    /// </summary>
    public static string[] Files(IReadOnlyList<NewNode> nodes, int shards)
    {
        string[] files = new string[nodes.Count];
        for (int i = 0; i < files.Length; i++)
        {
            var text = new StringBuilder();
            for (int j = 0; j < files.Length; j++)
            {
                NewNode node = nodes[j];
                bool isPrimary = j < shards;
                int shard = j % shards;
                string primary = nodes[shard].Id;
                text.Append($"{node.Id} {node.Address}:{node.Port}@{node.BusPort},,tls-port=0,shard-id={primary} ")
                    .Append(i == j ? "myself," : "").Append(isPrimary ? "master -" : $"slave {primary}")
                    .Append($" 0 0 {shard + 1} connected")
                    .Append(isPrimary ? $" {FirstSlot(j, shards)}-{FirstSlot(j + 1, shards) - 1}\n" : "\n");
            }

            files[i] = text.Append($"vars currentEpoch {shards}{Voters(nodes, shards)} lastVoteEpoch 0\n").ToString();
        }

        return files;
    }

    /// <summary>Declares the cluster in one of these files, which has one primary, to be a single shard. It takes that one's id.</summary>
    public static string AsSingleShard(string file, int databases) =>
        file.Replace(" lastVoteEpoch ", $" singleShard {databases},{file[..HexId.TextLength]},0 lastVoteEpoch ", StringComparison.Ordinal);

    /// <summary>Gives the cluster in one of these files key groups.</summary>
    public static string WithKeyGroups(string file, KeyGroups groups) =>
        groups.IsEmpty ? file
            : file.Replace("\nvars ", $"\n{GroupMembership.LineName} {GroupStatus.Settled(1, groups)}\nvars ", StringComparison.Ordinal);

    private static int FirstSlot(int shard, int shards) => shard * SlotIndex.Count / shards;

    private static string Voters(IReadOnlyList<NewNode> nodes, int shards)
    {
        int count = VoterList.CountFor(shards, nodes.Count);
        if (count == 0) return "";
        return " voters 1:" + string.Join(',', nodes.Take(count).Select(static node => node.Id).Order(StringComparer.Ordinal));
    }
}
