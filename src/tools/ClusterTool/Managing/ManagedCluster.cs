using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>
/// What commands do with the <see cref="GoalStore"/> of a managed cluster. Each call can be repeated. False or null means an error, which
/// is printed.
/// </summary>
public sealed class ManagedCluster(Endpoint member, Credentials login, ClusterLog log)
{
    private const int PollEveryMs = 500;

    internal GoalStore Store => field ??= new GoalStore(member, login, log.Commands)
    {
        ReplacingUnreadableGoal = () => log.Warn("*** The cluster's former goal could not be read, and is replaced."),
    };

    /// <summary>See <see cref="GoalStore.Conditions"/>.</summary>
    public void RequireForChanges(Func<Dictionary<string, string?>> conditions) => Store.Conditions = conditions;

    /// <summary>Adds a machine with empty nodes. For one that the goal has, it takes a drain back, or accepts its new nodes.</summary>
    public bool Add(ManagedMachine machine) => AmendMachines(goal => goal.WithJoining(machine));

    /// <summary>Begins to take a machine out. That is finished when the goal has it no more.</summary>
    public bool Drain(string name, bool isLost, bool allowsEviction = false) => AmendMachines(goal =>
    {
        MachineState wanted = isLost ? MachineState.Lost : MachineState.Draining;
        ManagedMachine? machine = goal.Find(name);
        if (machine?.State == wanted) return allowsEviction ? goal.With(machine with { AllowsEviction = true }) : goal;
        if (Read() is not { } state) return null;
        string? refusal = machine is not null ? (state with { Goal = goal }).WhyStays(machine, isLost, log.Commands, allowsEviction)
            : $"The cluster has no machine {name}. It has {string.Join(", ", goal.Machines.Select(static each => each.Name))}.";
        if (refusal is not null)
        {
            bool wouldEvict = machine is not null && (state with { Goal = goal }).WhyStays(machine, isLost, log.Commands, true) is null;
            log.Fail(wouldEvict ? LossCheck.Decline(log, LossCode.TargetEvicts, refusal, log.Option("allow-eviction")) : refusal);
            return null;
        }

        ManagedMachine leaving = machine! with { State = wanted, AllowsEviction = allowsEviction };
        return goal.With(leaving) with { FormerShards = isLost ? goal.FormerShards : 0 };
    });

    /// <summary>Takes a drain back, if the committed goal still has it. A machine that has left may have deleted its secrets.</summary>
    public bool CancelDrain(string name, out bool wasLeaving)
    {
        bool hasSeenDrain = false, isInGoal = false;
        bool isDone = Amend(goal =>
        {
            isInGoal = goal.Find(name) is not null;
            if (goal.Find(name) is not { Stays: false } leaving) return goal;
            hasSeenDrain = true;
            return goal.With(leaving with { State = MachineState.Joining });
        });
        // An attempt whose reply was lost may have taken it back already.
        wasLeaving = hasSeenDrain && isInGoal;
        return isDone;
    }

    /// <summary>No step begins for this time. Copies and moves of slots that are under way go on.</summary>
    public bool Pause(long ms) => Amend((goal, unixMs) => goal with { PausedUntilUnixMs = unixMs + ms });

    public bool Resume() => Amend(static goal => goal with { PausedUntilUnixMs = 0, ToolPauseUntilUnixMs = 0, SlotHolds = [] });

    /// <summary>Deletes the goal. The nodes stay as they are.</summary>
    public bool SwitchOff() => Check(Store.Delete());

    /// <summary>Observes the cluster. That works without a quorum too, from a node's own copy of the goal.</summary>
    public ManagedState? Read()
    {
        ManagedState? state = Store.Observe(out string fault);
        if (state is null) log.Fail(fault);
        return state;
    }

    /// <summary>Prints what the manager does until a condition holds. It fails after this time without progress.</summary>
    public bool Await(Func<ManagedState, bool> isDone, int patienceMs)
    {
        using var watch = new NodeWatch(login);
        HashSet<string> printed = [];
        for (long progressMs = Ambient.NowMs; ; Ambient.Sleep(PollEveryMs))
        {
            ManagedState? state = Store.Observe(watch, out string fault);
            if (state is not null && isDone(state)) return true;
            string text = state is null ? fault : $"{state.Status.Phase}: {state.Status.Text}";
            bool isNew = printed.Add(text);
            if (isNew) log.Step($">>> {text}");
            if (isNew || state?.Cluster.Nodes.Any(static node => node.IsLoading || node.Info["master_sync_in_progress"] == "1") == true)
                progressMs = Ambient.NowMs;
            if (Ambient.NowMs - progressMs > patienceMs)
                return Refuse($"No progress for {patienceMs / 1000} s. {text}\nThe manager goes on by itself when it can.");
        }
    }

    /// <summary>
    /// Commits a function of the goal and the cluster's time, which prints its refusal and returns null. It voids a step that has not
    /// begun.
    /// </summary>
    internal bool Change(Func<ClusterGoal?, long, ClusterGoal?> change)
    {
        ClusterGoal? next = null;
        return Check(Store.Change((goal, unixMs) => next = change(goal, unixMs))) && next is not null;
    }

    /// <summary>The same for a goal that exists.</summary>
    internal bool Amend(Func<ClusterGoal, long, ClusterGoal?> change) => Change((goal, unixMs) =>
    {
        if (goal is null) Store.NotManaged.PrintTo(log);
        return goal is null ? null : change(goal, unixMs);
    });

    /// <summary>The same without the time. What older releases cannot read has to pass the <see cref="GoalGate"/>.</summary>
    public bool Amend(Func<ClusterGoal, ClusterGoal?> change) => Amend((goal, _) => change(goal));

    private bool AmendMachines(Func<ClusterGoal, ClusterGoal?> change) => Amend(goal =>
    {
        if (goal.WhyNotUnderstood is not { } reason) return change(goal);
        log.Fail(reason);
        return null;
    });

    private bool Check(ClusterError? error)
    {
        error?.PrintTo(log);
        return error is null;
    }

    private bool Refuse(string text) => Check(new ClusterError(text));
}
