using System;
using System.Collections.Generic;
using System.Linq;
using System.Threading;

using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>
/// Gives the node of this machine the shape that a <see cref="Division"/> wants. A member waits for its turn. A node that is new, or does
/// not start, gets the shape with which the others admit it.
/// </summary>
internal sealed class ShapeDuty(MachineDirectory machine, MachineSetup setup, Action restartNodes) : IDisposable
{
    private const int PauseMs = 2000, AnswerMs = 3000;

    private readonly LocalNodes _nodes = new(machine);

    public Duty Duty => new("shape", PauseMs, Run) { Resources = this };

    private Endpoint Node => machine.Nodes[0];

    public void Dispose() => _nodes.Dispose();

    private static Division? DivisionIn(Reply? entries) => ClusterGoal.Parse(entries?.Find(ClusterGoal.Entry)?.Text)?.Division;

    private void Run(DutyContext context)
    {
        if (!machine.Settings.IsUndivided || SetupMarks.IsFounding(machine) || Retirement.HasRetired(machine)) return;
        Reply? copy = _nodes.TryCall(Node, "CLUSTER", "FACTS", "COPY", ClusterGoal.Entry);
        if (copy?.Find(ClusterGoal.Entry) is null) FollowOthers(context);
        else if (DivisionIn(copy) is { } division) TakeTurn(division, context);
    }

    private void TakeTurn(Division known, DutyContext context)
    {
        if (RunsSharded() is not { } isSharded) return;
        bool IsDue(Division? it) => it?.WantsShardedNodes == !isSharded && it.Turn == _nodes.TryCall(Node, "CLUSTER", "MYID")?.Text;

        // An interrupted turn must not take effect at some later start.
        machine.StoreShape(isSharded);
        if (!IsDue(known)) return;
        using IDisposable? intent = StopIntent.Declare(machine);
        var check = StopCheck.Of(machine, CommandText.Verbs);
        if (check.Obstacles is [var obstacle, ..]) throw new MachineException($"The node cannot restart for the resharding. {obstacle}");

        // The manager names the machine that is missing.
        if (check.WhyNeeded is not null) return;
        if (!IsDue(DivisionIn(_nodes.TryCall(Node, "CLUSTER", "FACTS", "GET", ClusterGoal.Entry)))) return;
        machine.StoreShape(!isSharded);
        if (new ConfigCheck(machine).Faults is [var fault, ..])
        {
            machine.StoreShape(isSharded);
            throw new MachineException($"The node cannot restart for the resharding. {fault}");
        }

        Restart(context);
    }

    private void FollowOthers(DutyContext context)
    {
        Dictionary<Endpoint, Reply[]> replies =
            QuickCalls.Ask(machine, OtherNodes(), AnswerMs, ["CLUSTER", "FACTS", "GET", ClusterGoal.Entry]);
        if (replies.Values.Select(static it => DivisionIn(it[0])).OfType<Division>().FirstOrDefault() is not { } division) return;
        bool isSharded = Division.IsConverted(division.Stage), isNew = _nodes.ViewsOf(Node).Count(static view => !view.InHandshake) == 1;

        // During the restarts, a member may have either shape.
        if (!isNew && isSharded != division.WantsShardedNodes) return;
        machine.StoreShape(isSharded);
        if (isNew && RunsSharded() == !isSharded) Restart(context);
    }

    private IEnumerable<Endpoint> OtherNodes()
    {
        IEnumerable<Endpoint> nodes = SetupMarks.IsPending(machine)
            ? setup.Services().SelectMany(service => machine.Settings.NodesAt(service.Host))
            : NodeSession.AllNodesOf(machine);
        return nodes.Except([Node]);
    }

    // Null if the node does not answer.
    private bool? RunsSharded() =>
        _nodes.TryCall(Node, "INFO", "cluster") is { } info ? InfoText.Number(info.Text, "cluster_single_shard") == 0 : null;

    // The duties end with this, and the next ones find the new node.
    private void Restart(DutyContext context)
    {
        context.Log($"The node restarts as that of {(machine.IsSingleShard ? "a single shard" : "a sharded cluster")}.");
        restartNodes();
        Ambient.SleepUnlessCanceled(Timeout.Infinite, context.Stopping);
    }
}
