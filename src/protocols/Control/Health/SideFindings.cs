using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Control;

/// <summary>What prevents a change of roles. Each node is an element of the reply to CLUSTER STANDBY NODES.</summary>
public static class SideFindings
{
    /// <summary>The nodes that do not answer, or are too old for the checks; null if there are none.</summary>
    public static string? Unchecked(IEnumerable<InfoFields> nodes) => AddressesOf(nodes.Where(static node => !IsChecked(node)));

    /// <summary>What keeps nodes from following the address that they have tried, and from having a log after a promotion.</summary>
    public static IEnumerable<Finding> OfMembers(IReadOnlyList<InfoFields> nodes)
    {
        if (AddressesOf(nodes.Where(static node => node["appendonly"] == "0")) is { } unlogged)
        {
            yield return Finding.Risk(FindingCode.NoPersistence, unlogged, $"These nodes have appendonly no: {unlogged}.",
                "As primaries, they could keep no change log for the other side.", "give them appendonly yes");
        }

        foreach (IGrouping<string?, InfoFields> alike in nodes.GroupBy(static node => node["link_problem"]))
        {
            if (alike.Key is not [_, ..] problem) continue;
            yield return Finding.Risk(FindingCode.SidesDiffer, "link", $"These nodes cannot read the other side: {AddressesOf(alike)}.",
                "As primaries, they could not follow it.", problem);
        }
    }

    /// <summary>A standby gets only the libraries of the shard with slot 0, and gives these to all its shards.</summary>
    public static IEnumerable<Finding> OfLibraries(IReadOnlyList<InfoFields> source)
    {
        if (source.FirstOrDefault(static node => IsChecked(node) && node["has_first_slot"] == "1") is not { } first) yield break;
        foreach (InfoFields primary in source.Where(static node => node.Number("slots") > 0))
        {
            if (NamesOf(Digests(primary, "libraries").Except(Digests(first, "libraries"))) is not [_, ..] names) continue;
            yield return Finding.Risk(FindingCode.SidesDiffer, "libraries",
                $"{primary["address"]} has libraries of functions that {first["address"]} lacks, or has with other code: {names}.",
                "The standby gets only those of the shard with slot 0, so a switch or a promotion would lose them.",
                "send FUNCTION LOAD REPLACE for each to the primary-port of the source, which loads it in all shards");
        }
    }

    public static IEnumerable<Finding> OfUsers(IEnumerable<InfoFields> ofBothSides)
    {
        InfoFields[] nodes = [.. ofBothSides.Where(IsChecked)];
        foreach (IGrouping<string?, InfoFields> alike in nodes.GroupBy(static node => node["users"]).Skip(1))
        {
            HashSet<string> differing = [.. Digests(nodes[0], "users")];
            differing.SymmetricExceptWith(Digests(alike.First(), "users"));
            yield return Finding.Risk(FindingCode.SidesDiffer, "users",
                $"These users differ between {nodes[0]["address"]} and {AddressesOf(alike)}: {NamesOf(differing)}.",
                "Their clients may be refused after a switch or a promotion.", "compare ACL LIST, and give all nodes the same users");
        }
    }

    /// <summary>The nodes of a side that could not follow the newest node of another; null if there are none.</summary>
    public static string? Older(IEnumerable<InfoFields> side, IEnumerable<InfoFields> other) => other.Max(VersionOf) is not { } newest
        ? null : AddressesOf(side.Where(node => node["state"] == "older" || (VersionOf(node) is { } own && own < newest)));

    /// <summary>A promoted cluster that has yet to seal its former source.</summary>
    public static IEnumerable<Finding> OfFence(ObservedCluster cluster, CommandText commands) =>
        from node in cluster.Reported.Where(static node => node.Serves && node.Info["standby_fence_pending"] == "1").Take(1)
        select Finding.Risk(FindingCode.TwoSidesWrite, "", $"The former source {node.Info["standby_source"]} is not sealed yet"
                + (node.Info["standby_fence_detail"] is [_, ..] detail ? $" ({detail})." : "."),
            "Until then both sides can accept writes.",
            "keep clients away from it. It is sealed as soon as all its shards can be reached. If it is gone for good: "
                + commands.ForCluster("call", cluster.Any, "CLUSTER", "STANDBY", "NOFENCE")
                    .If(Precondition.GoneForGood, node.Info["standby_source"] ?? ""));

    private static bool IsChecked(InfoFields node) => node["state"] == "checked";

    private static Version? VersionOf(InfoFields node) =>
        Version.TryParse(node["version"]?.Split('-', '+')[0], out Version? it) ? it : null;

    private static string[] Digests(InfoFields node, string field) => node[field]?.Split(' ', StringSplitOptions.RemoveEmptyEntries) ?? [];

    private static string NamesOf(IEnumerable<string> digests) =>
        string.Join(", ", digests.Select(static digest => digest.Split('=', 2)[^1]).Distinct().Order(StringComparer.Ordinal));

    private static string? AddressesOf(IEnumerable<InfoFields> nodes) =>
        string.Join(", ", nodes.Select(static node => node["address"])) is [_, ..] text ? text : null;
}
