using System;
using System.Globalization;
using Hexad.Core;

namespace Hexad.Cluster;

/// <summary>How far a node is in a change of the key groups. The names are stored.</summary>
public enum GroupStage
{
    /// <summary>There is no change.</summary>
    Open,

    /// <summary>It refuses the keys that would get another slot, and looks for such keys. It may still call the change off.</summary>
    Closed,

    /// <summary>Its memory and its files have no such key. It can no longer call the change off by itself.</summary>
    Clean,

    /// <summary>It is clean, and votes to call the change off, since a node is lost.</summary>
    Withdrawn,

    /// <summary>It places keys by the new groups, and refuses the same keys until all nodes do.</summary>
    Switched,
}

/// <summary>The key groups of a node. nodes.conf has this, and every PING.</summary>
/// <param name="Version">The number of changes that have ended, whether they were made or called off.</param>
/// <param name="Groups">The groups of this version.</param>
/// <param name="Stage">How far the next change is.</param>
/// <param name="Target">The groups after that change; none without one.</param>
/// <param name="Members">While it is clean: a digest of the nodes that it knows. Before that: <see cref="Barrier"/>.</param>
public sealed record GroupStatus(long Version, KeyGroups Groups, GroupStage Stage, KeyGroups Target, ulong Members = 0)
{
    /// <summary>That of a new node, and of one that knows no groups.</summary>
    public static GroupStatus Initial { get; } = Settled(0, KeyGroups.None);

    /// <summary>The groups by which the node places keys.</summary>
    public KeyGroups InUse => Stage == GroupStage.Switched ? Target : Groups;

    /// <summary>The groups by which another node may place keys during a change; null without one.</summary>
    public KeyGroups? Rival => Stage == GroupStage.Open ? null : Stage == GroupStage.Switched ? Groups : Target;

    /// <summary>Whether a node that knows no groups would place all keys alike.</summary>
    public bool IsPlain => Stage == GroupStage.Open && Groups.IsEmpty;

    /// <summary>
    /// The stamp in the log of changes above which <see cref="Groups"/> hold, or 0. All nodes have it before one is clean again, so it
    /// shares a field with the digest.
    /// </summary>
    public long Barrier => Stage <= GroupStage.Closed ? (long)(Members & long.MaxValue) : 0;

    public static GroupStatus Settled(long version, KeyGroups groups, long barrier = 0) =>
        new(version, groups, GroupStage.Open, KeyGroups.None, (ulong)barrier);

    /// <summary>Reads what <see cref="ToString"/> writes; null if it is damaged.</summary>
    public static GroupStatus? Parse(string text) =>
        text.Split('|') is [var number, var groupText, var stageName, var targetText, var digest]
        && long.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out long version) && version < 1L << 62
        && KeyGroups.TryParse(groupText, out KeyGroups? groups, out _) && KeyGroups.TryParse(targetText, out KeyGroups? target, out _)
        && Array.IndexOf(Enum.GetNames<GroupStage>(), stageName) is >= 0 and var stage
        && ulong.TryParse(digest, NumberStyles.None, CultureInfo.InvariantCulture, out ulong members)
            ? new GroupStatus(version, groups, (GroupStage)stage, target, members)
            : null;

    /// <summary>Whether it has come at least to a stage, in the same change as another.</summary>
    public bool HasReached(GroupStage stage, GroupStatus other) =>
        Version == other.Version && Stage >= stage && Target.Equals(other.Target);

    public override string ToString() => $"{Version}|{Groups}|{Stage}|{Target}|{Members}";
}
