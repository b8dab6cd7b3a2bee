using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Control;

/// <summary>Which copies the writes of durable shards wait for, and where that is not what the operator has asked for.</summary>
public static class CommitFindings
{
    public const string Option = "cluster-durable-commit";

    /// <summary>The guarantee in force; null while no durable shard serves.</summary>
    public static string? GuaranteeOf(ObservedCluster cluster)
    {
        KeyValuePair<string, int>[] kinds = [.. PrimariesOf(cluster).CountBy(static node => GuaranteeOf(node.Durability!.Survival))];
        return kinds.Length <= 1 ? kinds.FirstOrDefault().Key
            : string.Join("; ", kinds.Select(static kind => $"{kind.Key} ({kind.Value} {(kind.Value == 1 ? "shard" : "shards")})"));
    }

    /// <summary>What an acknowledged write needs to survive, also in a shard that is about to switch to a majority.</summary>
    public static string SurvivorsOf(ObservedCluster cluster) =>
        Survival.With(DurabilityStatus.FewestForMajority, cluster).OmitsOne
            ? "its shard has two or more members in sync, and only one of them loses its data"
            : "one in-sync member of its shard keeps its data";

    public static IEnumerable<Finding> Of(ObservedCluster cluster, CommandText commands) =>
        from node in PrimariesOf(cluster)
        where node.Durability!.CommitReason.Length > 0
        group node by (node.Durability!.CommitsByMajority, node.Durability.CommitReason) into alike
        select FindingOf([.. alike], cluster, commands);

    internal static AdvisedCommand Switch(ObservedNode node, string quorum, CommandText commands) =>
        commands.ForCluster("call", node.Address, "CONFIG", "SET", Option, quorum).If(Precondition.Chosen);

    private static IEnumerable<ObservedNode> PrimariesOf(ObservedCluster cluster) =>
        cluster.Nodes.Where(static node => node is { Serves: true, Durability: { IsOn: true, State: "primary" } });

    private static string GuaranteeOf(Survival survival) => survival.Copies switch
    {
        1 when survival.Floor > 1 => "none, until a second copy is in sync",
        1 => "on the only copy in sync, whose loss loses writes",
        int count when survival.OmitsOne => $"on {count - 1} of {count} copies, so a write survives while two keep their data",
        int count => $"on {count} of {count} copies, so a write survives while one keeps its data",
    };

    private static Finding FindingOf(ObservedNode[] primaries, ObservedCluster cluster, CommandText commands)
    {
        (string shards, DurabilityStatus record) = (Diagnosis.Addresses(primaries), primaries[0].Durability!);
        string reason = cluster.AllNames().Aggregate(record.CommitReason.TrimEnd('.'), static (text, it) => text
            .Replace($"{it.Key} ({it.Value})", it.Key, StringComparison.Ordinal).Replace(it.Key, it.Value, StringComparison.Ordinal));
        return record.CommitsByMajority
            ? Finding.Risk(FindingCode.CommitDiffers, shards, $"The shards of {shards} have yet to return to commits on all copies.",
                $"Their primaries report: {reason}.", "Wait until their slowest members have caught up.")
            : Finding.Note(FindingCode.CommitDiffers, shards, $"The shards of {shards} wait for all copies, although {Option} is majority.",
                $"That is safe, but as slow as their slowest disk. Their primaries report: {reason}.",
                "Correct that, or keep waiting for all: " + Switch(primaries[0], "all", commands));
    }
}
