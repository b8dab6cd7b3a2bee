using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;
using static Hexad.Control.Diagnosis;

namespace Hexad.Control;

/// <summary>What should be the same on all nodes, and is not.</summary>
internal sealed class DifferenceFindings(ObservedCluster cluster, CommandText commands)
{
    private const int ClockToleranceMs = 500;

    private IReadOnlyList<ObservedNode> Nodes => cluster.Nodes;

    public IEnumerable<Finding> All() =>
    [
        .. Clocks(), .. Logins(), .. Users(), .. OptionComparison.Findings(Nodes, commands), .. Digests(FindingCode.UserDiffers, "users"),
        .. Digests(FindingCode.OptionDiffers, "options"), .. Versions(), .. Groups(),
    ];

    private IEnumerable<Finding> Clocks()
    {
        ObservedNode first = Nodes.MinBy(static node => node.ClockMs)!, last = Nodes.MaxBy(static node => node.ClockMs)!;
        if (last.ClockMs - first.ClockMs is not (> ClockToleranceMs and var differenceMs)) yield break;
        yield return Finding.Risk(FindingCode.ClocksDiffer, last.Host,
            $"The clock of {last.Host} is {differenceMs / 1000.0:F1} s ahead of that of {first.Host}.",
            "Keys with an expiration time expire too early or too late after a failover, or when their slot moves.",
            "Synchronize the clocks of all machines with NTP, for example: timedatectl set-ntp true");
    }

    /// <summary>Replicas that are connected stay so when passwords are set, and fail later.</summary>
    private IEnumerable<Finding> Logins()
    {
        if (Nodes.All(static node => node.Options.GetValueOrDefault("requirepass", "").Length == 0)) yield break;
        List<ObservedNode> without = [.. Nodes.Where(static node => node.Options.GetValueOrDefault("masterauth") == "")];
        if (without.Count == 0) yield break;
        yield return Finding.Risk(FindingCode.NoMasterauth, Addresses(without),
            $"Clients need a password (requirepass), but these nodes have no masterauth: {Addresses(without)}.",
            "As replicas, they get no data after the next failover or interruption.",
            commands.ForCluster("call", cluster.Any, "CONFIG", "SET", "masterauth", Placeholder.Password)
            + ", then the same with CONFIG REWRITE");
    }

    /// <summary>Names users and nodes, but no rules: they have the hashes of passwords.</summary>
    private IEnumerable<Finding> Users()
    {
        List<ObservedNode> known = [.. Nodes.Where(static node => node.Users is not null)];
        foreach (string name in known.SelectMany(static node => node.Users!.Keys).Distinct().Order(StringComparer.Ordinal))
        {
            List<ObservedNode> without = known.FindAll(node => !node.Users!.ContainsKey(name));
            List<IGrouping<string, ObservedNode>>? rules = known.Except(without).GroupBy(static node => node.Version)
                .Select(version => version.GroupBy(node => AclLines.Sorted(node.Users![name])).ToList())
                .FirstOrDefault(static groups => groups.Count > 1);
            if (without.Count == 0 && rules is null) continue;
            yield return Finding.Risk(FindingCode.UserDiffers, name,
                without.Count > 0 ? $"The ACL user {name} is missing on {Addresses(without)}."
                    : $"The ACL user {name} has other rules or passwords on {string.Join(" than on ", rules!.Select(Addresses))}.",
                "What a client may do depends on the node, and changes with a failover.",
                "Compare ACL LIST of these nodes. Give all nodes the same users in their ACL files (then ACL LOAD) or configuration "
                + "files: ACL SETUSER alone is forgotten in a restart, and so is "
                + commands.ForCluster("copy-config", Placeholder.RightNode).If(Precondition.Chosen) + ".");
        }
    }

    /// <summary>Nodes give each other only digests of their users and options. Versions print these in different ways.</summary>
    private IEnumerable<Finding> Digests(FindingCode code, string kind)
    {
        string odd = Addresses(Nodes.Where(node => node.Info[$"{kind}_digest"] is [_, ..]).GroupBy(static node => node.Version)
            .SelectMany(alike => alike.GroupBy(node => node.Info[$"{kind}_digest"]).OrderByDescending(static same => same.Count()).Skip(1))
            .SelectMany(static same => same));
        if (odd.Length == 0) yield break;
        yield return Finding.Risk(code, odd, $"These nodes have other {kind} than most: {odd}.",
            "What a client may do depends on the node, and changes with a failover.",
            "List the differences: " + commands.ForCluster("doctor", cluster.Any));
    }

    private IEnumerable<Finding> Groups()
    {
        if (GroupChangeFinding.Of(cluster, commands) is { } open)
        {
            yield return open;
            yield break;
        }

        static KeyGroups Of(ObservedNode node) => KeyGroupsField.Read(node.Info["cluster_key_groups"]);
        ObservedNode newest = Nodes.MaxBy(static node => node.Info.Number("cluster_key_groups_version"))!;
        // A node that has not reported lacks this section of INFO.
        foreach (ObservedNode node in Nodes.Where(node => node.Info["cluster_enabled"] is not null && !Of(node).Equals(Of(newest))))
        {
            yield return Finding.Fault(FindingCode.GroupsDiffer, node.Address,
                $"Node {node.Address} has other key groups than the cluster.",
                "It refuses their keys, and neither replicates nor moves slots.", "Start it with its newest nodes.conf.");
        }
    }

    private IEnumerable<Finding> Versions()
    {
        if (OutdatedFinding.Among(Nodes) is { } outdated)
        {
            yield return outdated;
            yield break;
        }

        string[] versions = [.. Nodes.Where(static node => node.Version.Length > 0).GroupBy(static node => $"{node.Server} {node.Version}")
            .Select(static same => $"{same.Key} on {Addresses(same)}")];
        if (versions.Length < 2) yield break;
        yield return Finding.Note(FindingCode.MixedVersions, "", $"The nodes run different versions: {string.Join("; ", versions)}.",
            "Features of the newer ones are refused until all nodes have them.", "Upgrade the remaining nodes, one at a time.");
    }
}
