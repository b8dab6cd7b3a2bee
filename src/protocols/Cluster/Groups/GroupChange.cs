// How all nodes change their key groups together (docs/design/slot-moves.md). Nobody leads: each node stores its status, announces it, and
// takes its next step by what the others have announced.
//
//   Open ─ is asked, or hears of a change ─▶ Closed ─ has no key ─▶ Clean ─ all are clean ─▶ Switched ─ all have switched ─▶ Open
//                                              └─ has a key, or another obstacle ─▶ Open, with the old groups
//
// Both ends raise the version, and a node that sees a higher version follows it. Every condition is about a stage that another node
// has reached, so a status that arrives late delays a step and never causes a wrong one.
//
// Without a lost node, a majority ends the change (docs/design/slot-moves.md). Clean nodes that know of no switch withdraw, and then the
// stages are votes: more than half switched make the change, and half withdrawn call it off. The lost node follows when it returns.
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;

namespace Hexad.Cluster;

/// <summary>What the check of a closed node has come to.</summary>
public enum GroupFinding
{
    Pending,

    /// <summary>Neither its memory nor its files have a key that would change its slot.</summary>
    NoKey,

    /// <summary>It has such a key, or cannot take part.</summary>
    Obstacle,
}

/// <summary>The rules that an exploration can switch off, to show that it finds what each prevents.</summary>
internal enum GroupRule
{
    None,
    ReplicaChecksAfterPrimary,
    CleanNodeKeepsItsWord,
    SwitchWhenAllAreClean,
    SwitchWithSameMembers,
    OpenWhenAllHaveSwitched,
    RivalChangeIsCalledOff,
    OnlyMajorityEnds,
}

/// <summary>The rules of a change, without any state.</summary>
public sealed class GroupChange
{
    internal GroupRule Broken { get; init; }

    /// <summary>The first step, on the node that is asked.</summary>
    public static GroupStatus Begin(GroupStatus own, KeyGroups target)
    {
        Invariant.That(own.Stage == GroupStage.Open);
        return own with { Stage = GroupStage.Closed, Target = target };
    }

    /// <summary>
    /// Whether a closed node may look for keys. It waits for all others, so that it can still call the change off if one is down. A replica
    /// could get a key from a primary that is not clean; it also has to reach the offset that its primary has then.
    /// </summary>
    public bool MayCheck(GroupStatus own, IReadOnlyList<GroupStatus> others, GroupStatus? primary) =>
        others.All(other => other.HasReached(GroupStage.Closed, own))
        && (primary is null || primary.HasReached(GroupStage.Clean, own) || Broken == GroupRule.ReplicaChecksAfterPrimary);

    /// <summary>The next status of a node, which may be the same. It must be on disk before the node acts on it or announces it.</summary>
    /// <param name="own">Its status.</param>
    /// <param name="others">What it has last heard from each node that it knows, except the lost ones.</param>
    /// <param name="members">A digest of all nodes that it knows, and itself.</param>
    /// <param name="finding">The result of its check.</param>
    /// <param name="barrier">The stamp with which it may end the change; 0 without a log, and null while it has to wait.</param>
    /// <param name="lostCount">The number of nodes that it does not wait for. They may be alive.</param>
    public GroupStatus Next(
        GroupStatus own, IReadOnlyList<GroupStatus> others, ulong members, GroupFinding finding, long? barrier = 0, int lostCount = 0)
    {
        if (others.FirstOrDefault(other => other.Version > own.Version && MayFollow(own, other.Groups)) is { } newer)
            return GroupStatus.Settled(newer.Version, newer.Groups, newer.Barrier);
        GroupStatus calledOff = GroupStatus.Settled(own.Version + 1, own.Groups, own.Barrier);
        switch (own.Stage)
        {
            case GroupStage.Open:
                return others.FirstOrDefault(other => IsChanging(other, own)) is { } asked ? Begin(own, asked.Target) : own;
            case GroupStage.Closed when finding == GroupFinding.Obstacle || HasRival(own, others):
            case GroupStage.Clean when finding == GroupFinding.Obstacle && Broken == GroupRule.CleanNodeKeepsItsWord:
                return calledOff;
            case GroupStage.Closed:
                return finding == GroupFinding.NoKey ? own with { Stage = GroupStage.Clean, Members = members } : own;
            case GroupStage.Clean:
                return own with { Stage = AfterClean(own with { Members = members }, others, lostCount), Members = members };
            case GroupStage.Withdrawn when own.Members == members && HasQuorum(own, others, lostCount):
                int nodeCount = 1 + others.Count + lostCount;
                if (2 * (1 + others.Count(static other => other.Stage == GroupStage.Withdrawn)) >= nodeCount) return calledOff;
                bool isOutvoted = 2 * others.Count(static other => other.Stage == GroupStage.Switched) > nodeCount;
                return isOutvoted ? own with { Stage = GroupStage.Switched } : own;
            case GroupStage.Switched when MayEnd(own, others, lostCount):
                return barrier is { } stamp ? GroupStatus.Settled(own.Version + 1, own.Target, stamp) : own;
            default:
                return own with { Members = members };
        }
    }

    /// <summary>Whether all nodes but a lost minority have switched, so that the barrier may be written.</summary>
    public bool MayEnd(GroupStatus own, IReadOnlyList<GroupStatus> others, int lostCount = 0) => own.Stage == GroupStage.Switched
        && (lostCount == 0 || HasQuorum(own, others, lostCount))
        && (others.All(other => other.HasReached(GroupStage.Switched, own)) || Broken == GroupRule.OpenWhenAllHaveSwitched);

    /// <summary>Whether another node has closed for another change of the same version.</summary>
    public bool HasRival(GroupStatus own, IReadOnlyList<GroupStatus> others) => Broken != GroupRule.RivalChangeIsCalledOff
        && others.Any(other => IsChanging(other, own) && !other.Target.Equals(own.Target));

    private static bool MayFollow(GroupStatus own, KeyGroups groups) =>
        groups.Equals(own.Groups) || (own.Stage >= GroupStage.Clean && groups.Equals(own.Target));

    private static bool IsChanging(GroupStatus other, GroupStatus own) =>
        other.Stage != GroupStage.Open && other.Version == own.Version && other.Groups.Equals(own.Groups);

    private GroupStage AfterClean(GroupStatus own, IReadOnlyList<GroupStatus> others, int lostCount)
    {
        if (Broken == GroupRule.SwitchWhenAllAreClean || others.Any(other => other.HasReached(GroupStage.Switched, own)))
            return GroupStage.Switched;
        if (others.Any(other => other.HasReached(GroupStage.Withdrawn, own))) return GroupStage.Withdrawn;
        if (!HasQuorum(own, others, lostCount)) return GroupStage.Clean;
        return lostCount == 0 ? GroupStage.Switched : GroupStage.Withdrawn;
    }

    // A node that has been forgotten here may have called the change off, and another may still hear that. Not so if that one was clean
    // after it had forgotten the same nodes.
    private bool HasQuorum(GroupStatus own, IReadOnlyList<GroupStatus> others, int lostCount) =>
        (1 + others.Count > lostCount || Broken == GroupRule.OnlyMajorityEnds)
        && others.All(other => other.HasReached(GroupStage.Clean, own)
            && (other.Members == own.Members || Broken == GroupRule.SwitchWithSameMembers));
}
