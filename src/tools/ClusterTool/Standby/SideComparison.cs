using System;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>How a node of a standby differs from one of its source, in what the link does not copy.</summary>
internal sealed record SideComparison(string[] UserNames, string[] OptionNames, Version StandbyVersion, Version SourceVersion)
{
    /// <summary>The first letters of options that depend on the region. Passwords of clients are compared as part of the users.</summary>
    private static readonly string[] Regional = ["standby-", "cluster-bus-", "tls-", "masterauth", "masteruser", "requirepass"];

    public bool IsStandbyNewer => StandbyVersion > SourceVersion;

    /// <summary>It names no rules, since they have the hashes of passwords.</summary>
    public Finding UsersFinding => Finding.Risk(FindingCode.SidesDiffer, "users",
        $"These users differ between the two sides, or exist on one only: {string.Join(", ", UserNames)}.",
        "Their clients may be refused after a switch or a promotion.", "compare ACL LIST of both sides, and give all nodes the same users");

    public Finding OptionsFinding => Finding.Risk(FindingCode.SidesDiffer, "options",
        $"These options differ between the two sides: {string.Join(", ", OptionNames)}.",
        "The cluster behaves differently after a switch or a promotion.", "compare CONFIG GET of both sides, and set the same values");

    public Finding VersionsFinding => Finding.Risk(FindingCode.SidesDiffer, "versions",
        $"The standby has Hexad {StandbyVersion}, and its source has {SourceVersion}.",
        "It stops at the first change that it does not know.", "upgrade the standby, and in future do that first");

    /// <summary>Null if a node does not show its users or options.</summary>
    public static SideComparison? Of(ClusterNode standby, ClusterNode source, out string fault)
    {
        if (ConfigDifference.Of(standby, source, out fault) is not { } difference) return null;
        if (VersionOf(standby, out fault) is not { } own || VersionOf(source, out fault) is not { } other) return null;
        string[] options = [.. difference.Options.Select(static option => option.Key).Concat(difference.OtherOptions).Where(IsShared)];

        // A standby is converted before its source.
        if (options.Contains("cluster-single-shard")) options = [.. options.Except(OptionComparison.OfShape)];
        return new SideComparison(
            [.. difference.Users.Select(ConfigDifference.NameIn).Concat(difference.SurplusUsers).Order(StringComparer.Ordinal)],
            options, own, other);
    }

    // Sides with different numbers of shards have nodes of different sizes. A primary-port hides its cluster.
    private static bool IsShared(string option) => option is not ("maxmemory" or "repl-backlog-size" or "cluster-enabled")
        && !Array.Exists(Regional, start => option.StartsWith(start, StringComparison.Ordinal));

    private static Version? VersionOf(ClusterNode node, out string fault)
    {
        if (!node.TryRequest(out Reply info, out fault, "INFO", "server")) return null;
        if (Version.TryParse(InfoText.Field(info.Text, "hexad_version")?.Split('-', '+')[0], out Version? version)) return version;
        fault = $"{node.Address} is no Hexad node";
        return null;
    }
}
