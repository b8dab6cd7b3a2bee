using System;
using System.Linq;

using Hexad.Core;

namespace Hexad.Control;

/// <summary>
/// The manager's decisions for a <see cref="Division"/>, except for the moves of slots. It restarts no node itself: it gives one its turn,
/// and the service of that machine does the rest.
/// </summary>
internal sealed class DivisionRound(
    Division division, ManagedObservation observation, NodeHealth health, FencedSteps steps, Func<Step, Decision> unlessBackingOff)
{
    private const string WritesHaveMoved = "this region no longer takes the writes";
    private const string GroupsHaveChanged = "the key groups were changed after its plan";

    private readonly ObservedCluster _cluster = observation.Cluster;

    // Spares first, and the primary last, so that its clients are moved only once.
    private readonly ObservedNode[] _toRestart =
    [
        .. observation.Cluster.Nodes.Where(node => node.IsSingleShard == division.WantsShardedNodes)
            .OrderBy(static node => node.Serves).ThenBy(static node => node.Self.IsSlave),
    ];

    private ObservedNode Primary => _cluster.Nodes.First(static node => node.Serves);

    private bool IsAnyConverting => _cluster.Nodes.Any(MemberSurvey.IsConverting);

    private bool RefusesWrites => StandbyStatus.Of(_cluster) is { IsWritable: false };

    /// <summary>A change of direction, whatever the state of the cluster; null if there is none.</summary>
    public GoalChange? Turnabout()
    {
        if (!Division.IsFinal(division.Stage) && _cluster.Nodes.Any(HasFinishedConversion))
            return Change(division.FinishEarly(), "The resharding goes on, since no node of the single shard is left");
        if (division.AwaitsUndoneRegion && RefusesWrites && _cluster.IsSingleShard && !_cluster.Nodes.Any(HasFinishedConversion))
            return Change(division.Abandon(WritesHaveMoved), $"The resharding is called off: {WritesHaveMoved}");
        if (!division.CanBeCalledOff) return null;

        // The standby would get the shards, and its source would be converted before it.
        if (division.Leads && RefusesWrites) return CallOff(WritesHaveMoved);
        if (Division.IsCalledOff(division.Elsewhere)) return CallOff("another region has given it up, or is lost");
        return health.With(Condition.Lost).FirstOrDefault() is { } lost ? CallOff($"{_cluster.Name(lost)} was lost") : null;
    }

    /// <summary>For a cluster at rest. Null if the manager may change its layout.</summary>
    /// <param name="hold">Why roles must not change now, or null.</param>
    public Decision? Next(Wait? hold) => division.Stage switch
    {
        DivisionStage.Grouping => hold ?? AddGroups(),
        DivisionStage.Restarting => hold ?? Prepare(),
        DivisionStage.Prepared when division.Leads || Division.IsFinal(division.Elsewhere) =>
            (Decision?)hold ?? Advance("The resharding can no longer be called off"),
        DivisionStage.Prepared => AwaitRegion("the source restarts its machines"),
        DivisionStage.Finishing => hold ?? Finish(),
        DivisionStage.Spreading when division.Leads => null,
        DivisionStage.Spreading when division.Elsewhere < DivisionStage.Spreading => AwaitRegion("the source restarts its last machine"),
        DivisionStage.Spreading => Advance("This region is a sharded cluster now, with one shard"),
        DivisionStage.Done => null,
        _ => Undo(hold),
    };

    private static bool HasFinishedConversion(ObservedNode node) =>
        node is { Serves: true, IsSingleShard: false, IsLoading: false } && !MemberSurvey.IsConverting(node);

    private static KeyGroups GroupsOf(ObservedNode node) => KeyGroupsField.Read(node.Info["cluster_key_groups"]);

    private static Wait AwaitRegion(string text) => new(WaitReason.OtherRegion, text);

    private Decision AddGroups()
    {
        if (_cluster.Nodes.Any(static node => node.Info["cluster_key_groups_changing"] == "1"))
            return new Wait(WaitReason.NotInSync, "the nodes rewrite their files for the new key groups");
        if (_cluster.Nodes.All(node => GroupsOf(node).Equals(division.Groups)))
            return Advance("The shard has its key groups");
        if (!division.Leads) return new Wait(WaitReason.NotInSync, "the key groups of the source have yet to arrive");
        KeyGroups present = GroupsOf(Primary);
        if (present.Digest != division.FormerGroups && !present.Equals(division.Groups)) return CallOff(GroupsHaveChanged);

        // The nodes may still be in an earlier attempt.
        if (IsAnyConverting) return EndConversion();
        return Send(new Intent.SetGroups($"{division.Groups}"), "KEY-GROUPS", "SET", $"{division.Groups}");
    }

    private Decision Prepare()
    {
        // The nodes accept other groups until they are converting. A standby would wait for the planned ones for ever.
        if (division.Leads && !GroupsOf(Primary).Equals(division.Groups)) return CallOff(GroupsHaveChanged);
        if (!_cluster.Nodes.All(MemberSurvey.IsConverting)) return Send(new Intent.BeginConversion(), "SINGLE-SHARD", "CONVERT", "FORCE");
        if (division.Leads && division.Elsewhere < DivisionStage.Prepared) return AwaitRegion("the standby restarts its machines first");
        return _toRestart.Length > 1 ? RestartNext() : Advance("All machines but one have restarted");
    }

    private Decision Finish()
    {
        if (division is { Leads: true, Elsewhere: { } slowest } && !Division.IsConverted(slowest))
            return AwaitRegion("the standby restarts its last machine first");
        if (_toRestart.Length > 0) return RestartNext();
        if (!IsAnyConverting)
        {
            ClusterGoal goal = observation.Goal with { Division = division.Advance(), Replicas = division.Replicas };
            return new GoalChange(goal, "All machines have restarted");
        }

        return observation.Silent is [var silent, ..]
            ? new Wait(WaitReason.SilentNode, $"the resharding needs {silent.Name}. Start its machine, or drain that as lost")
            : new Wait(WaitReason.NotInSync, "the nodes have yet to hear that all have restarted");
    }

    // A machine that was away is taken back when it returns.
    private Decision? Undo(Wait? hold)
    {
        if (IsAnyConverting && (_toRestart.Length > 0 || observation.Silent.Length == 0)) return hold ?? EndConversion();
        if (!division.HasEnded) return Advance("The cluster stays a single shard");
        return division.Turn.Length == 0 ? null : Change(division with { Turn = "" }, "All machines have restarted");
    }

    private Decision EndConversion() =>
        _toRestart.Length > 0 ? RestartNext() : Send(new Intent.CancelConversion(), "SINGLE-SHARD", "CANCEL");

    private Decision RestartNext()
    {
        if (Array.Find(_toRestart, node => node.Id == division.Turn) is { } restarting)
            return new Wait(WaitReason.Restart, $"the service of {restarting.Host} restarts its node");
        ObservedNode next = _toRestart[0];
        if (!MemberSurvey.IsConverting(next)) return new Wait(WaitReason.NotInSync, $"{next.Address} has yet to hear of the resharding");
        ObservedNode? successor = _cluster.Replicas[next.Id]
            .FirstOrDefault(static replica => replica.Durability?.State == "in-sync" && !replica.Self.Has("nofailover"));
        return successor is null
            ? Change(division with { Turn = next.Id }, $"Restart {next.Address}")
            : unlessBackingOff(steps.Of(new Move(MoveKind.Promote, Copy.Of(successor))));
    }

    // These need no fence. None moves a key or changes a role, and the next round corrects one that comes late.
    private Decision Send(Intent intent, params string[] command) =>
        unlessBackingOff(NodeSteps.On(Primary, intent, new Order(Primary.Address, ["CLUSTER", .. command])));

    private GoalChange CallOff(string reason) => Change(division.CallOff(reason), $"The resharding is called off: {reason}");

    private GoalChange Advance(string text) => Change(division.Advance(), text);

    private GoalChange Change(Division next, string text) => new(observation.Goal with { Division = next }, text);
}
