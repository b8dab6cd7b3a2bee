using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>
/// The commands scale and shrink, for programs that manage a cluster: they name the nodes that it is to have. Each round looks at the
/// cluster anew and takes one step, so nodes may restart and fail over meanwhile, and a run can be repeated at any time. Only shrink
/// removes nodes that may still be running. Of several runs, the latest one decides the shape (<see cref="ScaleOrder"/>).
/// </summary>
public sealed class ScaleCommand(ClusterRequest request, ClusterLog log)
{
    private const int FewestNodes = 3;
    private const int ShortestPauseMs = 20, LongestPauseMs = 1000;

    private readonly List<Endpoint> _endpoints = [];
    private ScaleOrder? _order;
    private bool _hasBegun, _hasShownGoal;

    /// <summary>What a round has found: a step, a reason to wait, or the end, which prints its message and returns the exit code.</summary>
    private sealed record Verdict(PlanStep? Step = null, string? Wait = null, Func<int>? End = null)
    {
        /// <summary>Whether the wait is for something outside the cluster, which another run may be there to mend.</summary>
        public bool IsIdle { get; init; }
    }

    private bool Shrinks => request.Command == "shrink";

    /// <summary>Runs the command; returns the exit code.</summary>
    public int Run()
    {
        if (ArgumentFault() is { } fault) return Fail(fault);
        using var turn = new ScaleLock(_endpoints[0], request.Credentials);
        var progress = new ScaleProgress();
        while (true)
        {
            bool isHeld = turn.TryHold();
            using var round = new ScaleRound(_endpoints, request, log);
            Membership survey = round.Membership;
            Verdict verdict = Unfit(survey) ?? Precedence(round)
                ?? (isHeld ? Judge(round) : new Verdict(Wait: "another run of scale or shrink is changing the cluster"));
            // A node that stops in the middle of a round seems to have the defaults of its options, no keys and no durable shard.
            if (verdict.Wait is null && round.MissingAnswer is { } missing) verdict = new Verdict(Wait: missing);
            string? wait = verdict.Wait;
            if (verdict.Step is { } step)
            {
                if (!request.DryRun) log.Step($">>> {step.Text}");
                if (!new PlanRun(request, log).Do(step)) wait = $"this step has failed: {step.Text}";
                else if (request.DryRun) return 0;
                else progress.Restart();
                if (wait is null) continue;
            }

            if (wait is null) return verdict.End!();
            if (verdict.IsIdle) turn.Dispose();
            if (progress.IsNew(wait))
            {
                log.Note($"*** Waiting: {wait}");
                progress.Restart();
            }

            TimeSpan waited = progress.Waited;
            if (progress.HasMoreData(survey.Listed.Union(survey.Members))) progress.Restart();
            else if (waited.TotalSeconds >= request.PatienceSeconds)
                return Fail($"No progress for {request.PatienceSeconds} s: {wait}\nTo go on, run the command again.");
            int pauseMs = (int)Math.Clamp(waited.TotalMilliseconds / 4, ShortestPauseMs, LongestPauseMs);
            Ambient.Sleep(verdict.Step is null ? pauseMs : LongestPauseMs);
        }
    }

    private string? ArgumentFault()
    {
        foreach (string text in request.Arguments)
        {
            if (!Endpoint.TryParse(text, out Endpoint endpoint)) return $"Invalid address format: {text}";
            _endpoints.Add(endpoint);
        }

        if (_endpoints.Count < FewestNodes) return $"A cluster needs {FewestNodes} nodes or more, so that a majority outlives each one.";
        if (request.ReplicasText is { } replicas && !int.TryParse(replicas, out _))
            return $"{log.Option("replicas")} needs a whole number, not '{replicas}'.";
        if (request.Replicas < 0 || _endpoints.Count % (request.Replicas + 1L) != 0)
            return $"{_endpoints.Count} nodes do not make whole shards with {request.Replicas} replicas each.";
        if (request.PatienceSeconds < 0) return $"{log.Option("patience")} needs a number of seconds.";
        if (request.UptimeSeconds < 0) return $"{log.Option("uptime")} needs a number of seconds.";
        if (request.StandbyOf is { } source && !Endpoint.TryParse(source, out _)) return $"{log.Option("standby-of")} needs HOST:PORT.";
        if (request.Require?.IndexOf('=') < 1) return $"{log.Option("require")} needs OPTION=VALUE.";
        return request.When?.IndexOf('=') < 1 ? $"{log.Option("when")} needs OPTION=VALUE." : null;
    }

    /// <summary>Refuses a cluster that the arguments were not meant for; null if they fit.</summary>
    private Verdict? Unfit(Membership survey)
    {
        // Only before the first step: a primary that has given away its last slot may become a replica by itself.
        if (request.ReplicasText is null && !_hasShownGoal && survey.Reference is { IsSingleShard: false } member
            && member.Views.Any(static view => view.IsSlave))
            return Refuse($"The cluster has replicas. Name the number that each shard is to have with {log.Option("replicas")}.");
        if (survey.Lack(request.Require) is not { } lack) return null;
        return lack.IsCertain ? Refuse($"A requirement is not met: {lack.Text}.") : new Verdict(Wait: lack.Text) { IsIdle = true };
    }

    /// <summary>Leaves the order of this run on the nodes, or gives way to another; null if this run may go on.</summary>
    private Verdict? Precedence(ScaleRound round)
    {
        Membership survey = round.Membership;
        if (survey.Listed.Count == 0) return null;
        ScaleOrder? latest = ScaleOrder.Latest(round.Listed);
        if (request.Follow)
        {
            return latest is null || (latest.NodeCount, latest.Replicas) == (_endpoints.Count, request.Replicas) ? null
                : new Verdict(Wait: $"the latest run of scale or shrink has asked for {latest.Shape}") { IsIdle = true };
        }

        ScaleOrder order = _order ??= new ScaleOrder((latest?.Number ?? 0) + 1, _endpoints.Count, request.Replicas);
        if (latest?.IsLaterThan(order) == true) return Refuse($"A later run of scale or shrink has asked for {latest.Shape}.");
        return !request.DryRun && round.Listed.Find(node => !order.Leave(node)) is { } deaf
            ? new Verdict(Wait: $"{deaf.Address} has not stored the order of this run") { IsIdle = true } : null;
    }

    private Verdict Judge(ScaleRound round)
    {
        Membership survey = round.Membership;
        _hasBegun |= survey.Unlisted.Count > 0 || (round.Silence is null && survey.Reference is not null
            && (request.Reshape || (request.BeforeUpdate && survey.Replaced.Count > 0)));
        if (Shrinks && !_hasBegun && WithoutLeavers(round) is { } verdict) return verdict;
        if (round.Silence is { } silence) return new Verdict(Wait: silence) { IsIdle = true };
        int replicas = request.Replicas == 0 && survey.Listed[0].IsSingleShard ? _endpoints.Count - 1 : request.Replicas;
        int shards = CreationPlan.MasterCount(_endpoints.Count, replicas);
        if (Misfit(round, shards) is { } misfit)
        {
            return survey.Listed.Find(static node => node.IsSingleShard && Membership.IsConverting(node)) is { } old
                ? new Verdict(Wait: $"{survey.Listed.Count(static node => node.IsSingleShard)} nodes, such as {old.Address}, have yet to "
                    + "restart without cluster-single-shard") : Refuse(misfit);
        }

        if (!_hasShownGoal) log.Note($"*** Goal: {Count(shards, "shard")} with {Count(replicas, "replica")} each");
        _hasShownGoal = true;
        var steps = new ScaleSteps(round, request, log);
        if (survey.IsUnformed) return new Verdict(steps.Create(replicas));
        return Join(round, steps) ?? Shape(round, steps, shards);
    }

    /// <summary>What shrink does while it knows of no member that has to leave; null if too few nodes respond to know.</summary>
    private Verdict? WithoutLeavers(ScaleRound round)
    {
        Membership survey = round.Membership;
        // Before a cluster grows, some of the listed nodes do not exist. An earlier run may have ended before all votes had moved.
        if (survey.Reference is not null)
        {
            return (survey.FormerVoter() ?? (request.BeforeUpdate ? survey.RestartRisk(request.UptimeSeconds) : null)) is { } wait
                ? new Verdict(Wait: wait) { IsIdle = true } : Done("No node has to leave the cluster.");
        }

        // An update may be what lets the nodes start at all. But nodes that do not run may have slots, so none of them may go.
        bool isBeforeStart = request.BeforeUpdate && request.FormerNodeCount <= _endpoints.Count
            && survey.Listed.Count + round.AbsentCount == _endpoints.Count;
        return isBeforeStart || survey.Listed.Count > _endpoints.Count / 2 ? Success(() =>
            log.Warn("[WARNING] No cluster was found: none of the listed nodes that respond is in one. Nothing was removed.")) : null;
    }

    private string? Misfit(ScaleRound round, int shards)
    {
        Membership survey = round.Membership;
        if (survey.Listed.GroupBy(static node => node.Id).FirstOrDefault(static same => same.Count() > 1) is { } twice)
            return $"Node {twice.Last().Address} is specified twice.";
        if (SingleShard.Difference(round.Listed) is { } difference) return difference;
        if (survey.Listed[0].IsSingleShard && shards > 1) return SingleShard.StaysOne;
        string? databases = survey.IsUnformed ? DatabaseCounts.Difference(round.Listed)
            : survey.Outsiders
                .Select(node => DatabaseCounts.Lack(round.To(node.Id), round.Members.Where(static member => !member.IsReplica)))
                .FirstOrDefault(static lack => lack is not null);
        if (databases is not null) return databases;
        return Shrinks || survey.Unlisted.Count == 0 ? null
            : $"The cluster has members that are not listed: {string.Join(", ", survey.Unlisted.Select(static view => view.Name))}. "
                + "List them, or take them out with the command shrink.";
    }

    /// <summary>Makes all listed nodes members, and has the cluster forget those that they replace; null when that is done.</summary>
    private Verdict? Join(ScaleRound round, ScaleSteps steps)
    {
        Membership survey = round.Membership;
        if (survey.SilentLeaver is { } silent)
        {
            return new Verdict(Wait: $"{silent.Name} is to leave, but does not respond. If it is lost for good: "
                + log.Commands.Tool($"del-node {survey.Reference!.Address} {silent.Id}"));
        }

        ObservedNode[] outsiders = [.. survey.Outsiders];
        foreach (ObservedNode node in outsiders)
        {
            bool isAlone = node.IsAlone;
            if (!isAlone && survey.Members.Exists(member => Membership.Knows(member, node)))
                return new Verdict(Wait: $"{node.Address} is joining");
            if (isAlone ? node.Self.Slots.Count > 0 || node.Keys > 0 : !survey.Members.Exists(member => Membership.Knows(node, member)))
                return Refuse($"Node {node.Address} has keys or slots, or is in another cluster. Start it with an empty directory.");
        }

        if (outsiders.Length > 0) return new Verdict(steps.Join([.. outsiders.Select(node => round.To(node.Id))]));
        if (survey.Replaced.Find(static view => view.Slots.Count > 0) is { } owner)
        {
            return new Verdict(Wait: $"{owner.Name} has lost its data, and no replica has taken over. To see what helps: "
                + log.Commands.Tool($"check {survey.Reference!.Address}"));
        }

        if (survey.Disagreement() is { } disagreement) return new Verdict(Wait: disagreement);
        return survey.Replaced.Find(view => survey.Members.TrueForAll(node => node.Self.MasterId != view.Id)) is { } replaced
            ? new Verdict(steps.Remove(replaced.Id, $"the former node {replaced.Name}")) : null;
    }

    private Verdict Shape(ScaleRound round, ScaleSteps steps, int shards)
    {
        Membership survey = round.Membership;
        var plan = new ScalePlan([.. survey.Members.Select(node => Copy.Of(node) with { Stays = survey.Listed.Contains(node) })], shards,
            _endpoints.Count / shards);
        Move? step = plan.Next();
        // This does not wait for a rolling update, which may be waiting for this node.
        if (step?.Kind == MoveKind.Assign) return new Verdict(steps.Of(step, plan));
        if (survey.Lack(request.When) is { } lack) return new Verdict(Wait: lack.Text) { IsIdle = true };
        if (survey.Lag() is { } lag) return new Verdict(Wait: lag);
        // Clients that are sent to a node by its name may still have its former address.
        if (survey.Newcomer(request.UptimeSeconds) is { } newcomer) return new Verdict(Wait: newcomer) { IsIdle = true };
        if (new ObservedCluster(survey.Members).OpenSlots is { Length: > 0 } open) return new Verdict(steps.Close(open));

        // Slots move only between shards of the same mode.
        ObservedNode[] primaries =
            [.. survey.Members.Where(node => node.Self.Slots.Count > 0 || plan.Primaries.Any(kept => kept.Id == node.Id))];
        if (step is null or { Kind: MoveKind.Balance }
            && (request.Durable || primaries.Any(static node => node.Self.Slots.Count > 0 && node.IsMember))
            && primaries.FirstOrDefault(static node => node.Durability is not { IsOn: true }) is { } plain)
            return new Verdict(steps.SwitchOn(round.To(plain.Id)));
        if (step?.Kind == MoveKind.Balance && Crowding(round, steps.Moves(plan)) is { } crowding) return crowding;
        if (step is not null) return new Verdict(steps.Of(step, plan));
        Verdict done = Done($"The cluster has {_endpoints.Count} nodes in {Count(shards, "shard")}, and all are in sync.");
        return new Verdict(End: () => Complete(round) ? done.End!() : 1);
    }

    // A standby takes the key groups of its source.
    private bool Complete(ScaleRound round) => Endpoint.TryParse(request.StandbyOf ?? "", out Endpoint source)
        ? new StandbyCommand(request with { Replace = false }, log).Ensure(round.Reference.Endpoint, source) == 0
        : request.KeyGroups.Length == 0 || AddKeyGroups(round);

    // This is no step, which would be repeated: keys that are in the way do not go by themselves.
    private bool AddKeyGroups(ScaleRound round) => new KeyGroupsCommand(request with { DeleteKeys = false }, log)
        .Run(round.Reference.Endpoint, ["add", request.KeyGroups.TrimStart(';')]) == 0;

    private Verdict? Crowding(ScaleRound round, RebalancePlan moves)
    {
        if (!new ScaleRoom(round, request.AllowEviction).TryCheck(moves, out string? lack))
            return new Verdict(Wait: "not all nodes report their use of memory");
        return lack is null ? null : Refuse($"The keys do not fit, so their slots are not moved: {lack}.\n"
            + "Raise maxmemory first, delete keys, or use more shards."
            + (request.AllowEviction ? "" : $" If the policy evicts, and the keys may be lost, add {log.Option("allow-eviction")}."));
    }

    private static string Count(int count, string noun) => $"{count} {noun}{(count == 1 ? "" : "s")}";

    private Verdict Done(string text) => Success(() => log.Good($"[OK] {text}"));

    private static Verdict Success(Action report) => new(End: () =>
    {
        report();
        return 0;
    });

    private Verdict Refuse(string text) => new(End: () => Fail(text));

    private int Fail(string text)
    {
        log.Bad($"[ERR] {text}");
        return 1;
    }
}
