// From a goal, an observation and the time to the next step. The caller takes that step, observes the cluster anew, and asks again.
// To remove a machine, shrink lists all nodes but those of that machine:
//
//   MemberSurvey   finds the members that are not listed
//   Agree        waits until they respond, and all members agree
//   Shape        waits until all are in sync, and takes the next move of ScalePlan: slots leave the shards that go, nodes that stay
//                fill the other shards, and replicas replace the primaries that go
//   Removal      takes each node that has neither slots nor replicas left: waits until no backup or standby needs its history,
//                resets it, has the others forget it, and waits until they have replaced it as a voter
using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Control;

/// <summary>The decisions of one run. It remembers its progress and no plan, so a new run continues an interrupted one.</summary>
public sealed class Reconciler(ScaleGoal goal, CommandText commands)
{
    /// <summary>The deviation from an equal share of the slots that <see cref="OrderKind.Balance"/> accepts.</summary>
    public const int ThresholdPercent = 1;

    private static readonly string[] Counters = ["master_sync_read_bytes", "loading_loaded_bytes"];

    private readonly HashSet<string> _reasons = [];
    private readonly Dictionary<(string Id, string Counter), long> _highest = [];
    private bool _hasWork = !goal.RemovesUnlisted;

    /// <summary>The shards and replicas that the goal means for these nodes; null until the nodes are known to fit it.</summary>
    public string? Target { get; private set; }

    /// <summary>The time of the last progress. The caller sets it when a step is complete.</summary>
    public long ProgressMs { get; set; }

    /// <summary>Decides. <paramref name="obstacle"/> is the caller's own reason to wait or to end, such as a failed step.</summary>
    public Decision Next(MemberSurvey survey, long nowMs, Decision? obstacle = null)
    {
        Decision decision = obstacle ?? CheckRequirements(survey) ?? Judge(survey);
        // A node that stops while it is observed seems to have the defaults of its options, no keys and no durable shard.
        if (decision is not Wait && survey.MissingAnswer is { } missing) decision = new Wait(WaitReason.MissingAnswer, missing);
        if (decision is not Wait) return decision;
        // Only what is new counts: a node that crashes again and again must not keep the run waiting.
        bool hasMoreData = CountData(survey);
        if (_reasons.Add(decision.Text) || hasMoreData) ProgressMs = nowMs;
        return hasMoreData || nowMs - ProgressMs < goal.PatienceSeconds * 1000L ? decision
            : new Refused($"No progress for {goal.PatienceSeconds} s: {decision.Text}\nTo go on, run the command again.");
    }

    /// <summary>Refuses a cluster that the goal was not meant for; null if it fits.</summary>
    public Decision? CheckRequirements(MemberSurvey survey)
    {
        // Only before the first step: a primary that has given away its last slot may become a replica by itself.
        if (goal.Replicas is null && Target is null && survey.Reference is { IsSingleShard: false } member
            && member.Views.Any(static view => view.IsSlave))
            return new Refused($"The cluster has replicas. Name the number that each shard is to have with {commands.Option("replicas")}.");
        if (survey.Lack(goal.Require) is not { } lack) return null;
        return lack.IsCertain ? new Refused($"A requirement is not met: {lack.Text}.") : new Wait(WaitReason.Update, lack.Text);
    }

    private Decision Judge(MemberSurvey survey)
    {
        _hasWork |= survey.Unlisted.Count > 0 || (survey is { Silence: null, Reference: not null }
            && (goal.Reshapes || (goal.NodesBeforeUpdate is not null && survey.Replaced.Count > 0)));
        if (!_hasWork && WithoutLeavers(survey) is { } decision) return decision;
        if (survey.Silence is { } silence) return new Wait(WaitReason.SilentNode, silence);
        int replicas = goal.Replicas is null or 0 && survey.Listed[0].IsSingleShard ? survey.Size - 1 : goal.Replicas ?? 0;
        int shards = CreationPlan.MasterCount(survey.Size - goal.SpareCount, replicas);
        if (WhyListIsInvalid(survey, shards) is { } fault)
        {
            return survey.Listed.Find(static node => node.IsSingleShard && MemberSurvey.IsConverting(node)) is { } old
                ? new Wait(WaitReason.Update, $"{survey.Listed.Count(static node => node.IsSingleShard)} nodes, such as {old.Address}, "
                    + "have yet to restart without cluster-single-shard") : new Refused(fault);
        }

        Target = $"{Count(shards, "shard")} with {Count(replicas, "replica")} each";
        return !survey.IsUnformed ? Agree(survey) ?? Shape(survey, shards) : new Step("create", $"Create a cluster of {survey.Size} nodes",
            new Order(survey.Listed[0].Address, []) { Kind = OrderKind.Create });
    }

    /// <summary>What shrink does while it knows of no member that has to leave; null if too few nodes respond to know.</summary>
    private Decision? WithoutLeavers(MemberSurvey survey)
    {
        // Before a cluster grows, some of the listed nodes do not exist. An earlier run may have ended before all votes had moved.
        if (survey.Reference is not null)
        {
            if (survey.FormerVoter() is { } voter) return new Wait(WaitReason.Voters, voter);
            return goal.NodesBeforeUpdate is not null && survey.RestartRisk(goal.UptimeSeconds) is { } risk
                ? new Wait(WaitReason.Update, risk) : new Done("No node has to leave the cluster.");
        }

        // An update may be what lets the nodes start at all. But nodes that do not run may have slots, so none of them may go.
        bool isBeforeStart = goal.NodesBeforeUpdate <= survey.Size && survey.Listed.Count + survey.StoppedCount == survey.Size;
        return isBeforeStart || survey.Listed.Count > survey.Size / 2
            ? new Done("No cluster was found: none of the listed nodes that respond is in one. Nothing was removed.") : null;
    }

    private string? WhyListIsInvalid(MemberSurvey survey, int shards)
    {
        if (survey.Listed.GroupBy(static node => node.Id).FirstOrDefault(static same => same.Count() > 1) is { } twice)
            return $"Node {twice.Last().Address} is specified twice.";
        if (NodeFit.OfSingleShard(survey.Listed) is { } difference) return difference;
        if (survey.Listed[0].IsSingleShard && shards > 1) return NodeFit.OneShard;
        string? databases = survey.IsUnformed ? NodeFit.OfNewCluster(survey.Listed)
            : survey.Outsiders.Select(node => NodeFit.OfNewMember(node, survey.Members)).OfType<string>().FirstOrDefault();
        return databases ?? (goal.RemovesUnlisted || survey.Unlisted.Count == 0 ? null
            : $"The cluster has members that are not listed: {string.Join(", ", survey.Unlisted.Select(static view => view.Name))}. "
                + "List them, or take them out with the command shrink.");
    }

    /// <summary>Makes all listed nodes members, and has the cluster forget those that they replace; null when that is done.</summary>
    private Decision? Agree(MemberSurvey survey)
    {
        if (survey.SilentLeaver is { } silent)
        {
            return new Wait(WaitReason.SilentNode, $"{silent.Name} is to leave, but does not respond. If it is lost for good: "
                + commands.Tool($"del-node {survey.Reference!.Address} {silent.Id}"));
        }

        foreach (ObservedNode node in survey.Outsiders)
        {
            if (!node.IsAlone && survey.Members.Exists(member => MemberSurvey.Knows(member, node)))
                return new Wait(WaitReason.Joining, $"{node.Address} is joining");
            bool isForeign = node.IsAlone ? node.Serves : !survey.Members.Exists(member => MemberSurvey.Knows(node, member));
            // A primary with keys refuses a reset, also one that the cluster has removed while it was down.
            if (isForeign || node is { Self.IsSlave: false, Keys: > 0 })
            {
                return new Refused($"Node {node.Address} has keys or slots, or is in another cluster. Start it with an empty directory. "
                    + "Keep the old one.");
            }
        }

        if (survey.Outsiders.Any()) return Joining.WithNewIds([.. survey.Outsiders], survey.Reference!);
        if (survey.Replaced.Find(static view => view.Slots.Count > 0) is { } owner)
        {
            return new Wait(WaitReason.LostData, $"{owner.Name} has lost its data, and no replica has taken over. To see what helps: "
                + commands.Tool($"check {survey.Reference!.Address}"));
        }

        if (survey.Disagreement() is { } disagreement) return new Wait(WaitReason.Disagreement, disagreement);
        if (survey.Replaced.Find(view => !survey.Cluster.Replicas[view.Id].Any()) is not { } former) return null;
        Decision removal = new Removal(survey.Cluster, commands).OfAbsent(former, former.Id);
        return AsDelNode(removal, former.Id, $"the former node {former.Name}", survey);
    }

    // Scripts parse the output of del-node within that of scale and shrink.
    private static Decision AsDelNode(Decision removal, string id, string name, MemberSurvey survey) => removal is not Step step ? removal
        : new Step(step.Action, $"Remove {name} from the cluster",
            Order.Say($">>> Removing node {id} from cluster {survey.Reference!.Address}"))
        {
            Facts = step.Facts,
            Inner = step,
        };

    private Decision Shape(MemberSurvey survey, int shards)
    {
        ObservedCluster cluster = survey.Cluster;
        var plan = new ScalePlan([.. cluster.Nodes.Select(node => Copy.Of(node) with { Stays = survey.Listed.Contains(node) })], shards,
            (survey.Size - goal.SpareCount) / shards);
        Move? move = plan.Next();
        // This does not wait for a rolling update, which may be waiting for this node.
        if (move?.Kind == MoveKind.Assign) return StepFor(move, survey);
        if (survey.Lack(goal.When) is { } lack) return new Wait(WaitReason.Update, lack.Text);
        if (survey.Lag() is { } lag) return new Wait(WaitReason.NotInSync, lag);
        // Clients that are sent to a node by its name may still have its former address.
        if (survey.Newcomer(goal.UptimeSeconds) is { } newcomer) return new Wait(WaitReason.Update, newcomer);
        if (cluster.OpenSlots is [_, ..] open) return NodeSteps.Close(cluster.Nodes[0], open);
        if (move is { Kind: not MoveKind.Balance }) return StepFor(move, survey);

        // Slots move only between shards of the same mode.
        string[] kept = [.. plan.Primaries.Select(static primary => primary.Id)];
        if ((goal.IsDurable || survey.HasDurableShard)
            && survey.Members.Find(node => (node.Serves || kept.Contains(node.Id)) && node.Durability is not { IsOn: true }) is { } plain)
            return NodeSteps.Durability(plain, "on", timeoutMs: 0);
        return move is not null ? Balance(cluster, kept)
            : new Done($"The cluster has {survey.Size} nodes in {Count(shards, "shard")}, and all are in sync.");
    }

    private Decision StepFor(Move move, MemberSurvey survey)
    {
        ObservedCluster cluster = survey.Cluster;
        ObservedNode node = cluster.Find(move.Node!.Id)!;
        var removal = new Removal(cluster, commands) { AcceptsGap = goal.AcceptsGap };
        return move.Kind switch
        {
            MoveKind.Remove => AsDelNode(removal.Of(node), node.Id, node.Address, survey),
            MoveKind.Detach => removal.AfterReaders(node, NodeSteps.Detach(node)),
            MoveKind.Promote => NodeSteps.Promote(node),
            _ => removal.AfterReaders(node, NodeSteps.Replicate(node, cluster.Find(move.PrimaryId)!)),
        };
    }

    private Decision Balance(ObservedCluster cluster, string[] kept)
    {
        // rebalance takes the primaries in the same order, and so makes these moves.
        ObservedNode source = cluster.Nodes.First(static node => node.Serves);
        var moves = RebalancePlan.Make([.. source.Views.Where(static view => !view.IsSlave)
            .Select(view => new SlotHolder(view.Id, view.Slots, kept.Contains(view.Id) ? 1 : 0))], ThresholdPercent);
        if (new ShardRoom(cluster, goal.AllowsEviction).Lack(moves) is not { } lack) return NodeSteps.Balance(source, kept);
        if (moves.Moves.Any(move => cluster.Find(move.SourceId)!.SlotBytes is null)) return new NeedsSlotBytes();
        return new Refused($"The keys do not fit, so their slots are not moved: {lack}.\n"
            + "Raise maxmemory first, delete keys, or use more shards."
            + (goal.AllowsEviction ? "" : $" If the policy evicts, and the keys may be lost, add {commands.Option("allow-eviction")}."));
    }

    /// <summary>Notes how much of its data each node has received or loaded; returns whether one has more than ever.</summary>
    private bool CountData(MemberSurvey survey)
    {
        long before = _highest.Values.Sum();
        foreach (ObservedNode node in survey.Listed.Union(survey.Members))
        {
            foreach (string counter in Counters)
                _highest[(node.Id, counter)] = Math.Max(_highest.GetValueOrDefault((node.Id, counter)), node.Info.Number(counter) ?? 0);
        }

        return _highest.Values.Sum() > before;
    }

    private static string Count(int count, string noun) => $"{count} {noun}{(count == 1 ? "" : "s")}";
}
