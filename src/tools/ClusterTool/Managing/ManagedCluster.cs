using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>
/// Reads and changes the goal of a managed cluster, which the manager then pursues. Each call can be repeated. False or
/// null means an error, which is printed.
/// </summary>
public sealed class ManagedCluster(Endpoint member, Func<Credentials> login, ClusterLog log)
{
    private const int RetryMs = 250;

    // The node that the caller has named may be drained meanwhile.
    private Endpoint[] _members = [member];

    /// <summary>For a login that does not change.</summary>
    public ManagedCluster(Endpoint member, Credentials credentials, ClusterLog log)
        : this(member, () => credentials, log)
    {
    }

    /// <summary>For how long a change is repeated while the shard of slot 0 commits nothing.</summary>
    public int PatienceMs { get; init; } = 15_000;

    /// <summary>Runs before each attempt to change the goal, and returns the values that other entries must have for it.</summary>
    public Func<Dictionary<string, string?>>? Conditions { get; set; }

    /// <summary>Makes a cluster of empty nodes, with durable shards, the known key groups, shared settings and this goal.</summary>
    /// <returns>Null, or the error in one line. The next call continues with what the nodes have stored.</returns>
    public string? Form(ClusterGoal goal, bool logsChanges = true)
    {
        if (goal.Machines.Count < ClusterGoal.FewestMachines) return $"A cluster needs {ClusterGoal.FewestMachines} machines.";
        if (goal.Fault is { } fault) return fault;
        var formation = new Formation(goal, login(), log);
        _members = [formation.First];
        bool hasGoal = Peek(out _) is not null
            || (formation.CreateShards(logsChanges) && Change((present, _) => present ?? formation.Goal));
        return hasGoal && formation.JoinSpares() ? null : log.Report.ErrorLine;
    }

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
            log.Fail(refusal);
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

    /// <summary>Ends all holds on the slots, but no pause.</summary>
    public bool ReleaseHolds() => AmendHolds(static (_, _) => []);

    /// <summary>Deletes the goal. The nodes stay as they are.</summary>
    public bool SwitchOff() => Commit(static (facts, _) => facts.TryAmend(Unchanged([]), new Dictionary<string, string?>()));

    /// <summary>Commits a function of the entry that lists each <see cref="KeyLoss"/>. The function may run several times.</summary>
    public bool AmendLosses(Func<string?, string?> change) => Commit((facts, _) =>
    {
        facts.Update(KeyLoss.Entry, change);
        return true;
    });

    /// <summary>Observes the cluster. That works without a quorum too, from a node's own copy of the goal.</summary>
    public ManagedState? Read()
    {
        using var watch = new NodeWatch(login);
        ManagedState? state = Read(watch, out string fault);
        if (state is null) log.Fail(fault);
        return state;
    }

    /// <summary>Why the manager keeps failing, or lets no new node join; null if it reports neither. Prints nothing.</summary>
    public string? WhyManagerFails() => Peek(out _)?.Status switch
    {
        { Failure: [_, ..] failure } => $"A step of the manager keeps failing. {failure}",
        { Reason: WaitReason.Joining or WaitReason.UnknownGoal or WaitReason.RefusedGoal } status => $"The manager waits: {status.Text}",
        _ => null,
    };

    /// <summary>Prints what the manager does until a condition holds. It fails after this time without progress.</summary>
    public bool Await(Func<ManagedState, bool> isDone, int patienceMs)
    {
        using var watch = new NodeWatch(login);
        HashSet<string> printed = [];
        for (long progressMs = Ambient.NowMs; ; Ambient.Sleep(2 * RetryMs))
        {
            ManagedState? state = Read(watch, out string fault);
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

    internal static ClusterFacts FactsOf(ClusterNode node) => new(command =>
        node.TryRequest(out Reply reply, out string fault, command) || reply.IsError ? reply
            : throw new FactsException($"TRYAGAIN {node.Address}: {fault}"));

    /// <summary>The condition that the manager's entries still have these values.</summary>
    internal static Dictionary<string, string?> Unchanged(Dictionary<string, string> entries) =>
        ((string[])[ClusterGoal.Entry, ManagerStatus.Entry, ManagerStatus.StepEntry])
            .ToDictionary(static name => name, name => entries.GetValueOrDefault(name));

    /// <summary>Goal and status, from the first node that has them. Prints nothing. Null without a fault: not managed.</summary>
    /// <remarks>With <paramref name="readsCopy"/>, it does not wait for the shard of slot 0, and may be outdated.</remarks>
    internal (ClusterGoal Goal, ManagerStatus Status)? Peek(out string? fault, bool readsCopy = false)
    {
        var quiet = ClusterLog.Quiet();
        bool hasAnswer = false;
        foreach (Endpoint endpoint in _members)
        {
            using ClusterNode? node = ClusterNode.LoadAny(endpoint, quiet, login());
            if (node is null) continue;
            ClusterFacts facts = FactsOf(node);
            Dictionary<string, string>? committed = readsCopy ? null : TryRead(facts.Read, quiet);
            if ((committed ?? TryRead(facts.ReadCopy, quiet)) is not { } entries) continue;
            hasAnswer = true;
            if (ClusterGoal.Parse(entries.GetValueOrDefault(ClusterGoal.Entry)) is not { } goal) continue;
            (_members, fault) = ([.. goal.Addresses.Select(Formation.EndpointOf).Prepend(endpoint).Distinct()], null);
            string? status = entries.GetValueOrDefault(ManagerStatus.Entry);
            return (goal, ManagerStatus.Shown(goal, status, ClusterClock.UnixMsOf(node), log.Commands));
        }

        fault = hasAnswer ? null : quiet.Report.Errors[^1];
        return null;
    }

    /// <summary>
    /// Commits a function of the goal and the cluster's time, which prints its refusal and returns null. It voids a step that has not
    /// begun.
    /// </summary>
    internal bool Change(Func<ClusterGoal?, long, ClusterGoal?> change) => Commit((facts, unixMs) =>
    {
        Dictionary<string, string> entries = facts.Read(ClusterGoal.Prefix);
        string? present = entries.GetValueOrDefault(ClusterGoal.Entry);
        ClusterGoal? old = ClusterGoal.Parse(present);
        if (change(old, unixMs) is not { } goal) return false;
        if (present is not null && old is null) log.Warn("*** The cluster's former goal could not be read, and is replaced.");
        Dictionary<string, string?> values = [];
        GoalAmendment.VoidStep(values, entries, unixMs);
        return Write(facts, present, goal, values);
    });

    /// <summary>The same for a goal that exists.</summary>
    internal bool Amend(Func<ClusterGoal, long, ClusterGoal?> change) => Change((goal, unixMs) =>
    {
        if (goal is null) log.Fail(NotManaged);
        return goal is null ? null : change(goal, unixMs);
    });

    /// <summary>The same without the time. What older releases cannot read has to pass the <see cref="GoalGate"/>.</summary>
    public bool Amend(Func<ClusterGoal, ClusterGoal?> change) => Amend((goal, _) => change(goal));

    /// <summary>The same for a change of the holds. That voids no step, and leaves the status as it is.</summary>
    internal bool AmendHolds(Func<ClusterGoal, long, IEnumerable<SlotLease>> change) => Commit((facts, unixMs) =>
    {
        string? present = facts.Read(ClusterGoal.Prefix).GetValueOrDefault(ClusterGoal.Entry);
        if (ClusterGoal.Parse(present) is not { } goal) return Refuse(NotManaged);
        return Write(facts, present, goal with { SlotHolds = [.. change(goal, unixMs)] }, []);
    });

    private string NotManaged => $"The cluster is not managed. To switch that on: {log.Commands.Tool($"manage {member} on")}";

    private static Dictionary<string, string>? TryRead(Func<string, Dictionary<string, string>> read, ClusterLog quiet)
    {
        try
        {
            return read(ClusterGoal.Prefix);
        }
        catch (FactsException refusal)
        {
            quiet.Bad(refusal.Message);
            return null;
        }
    }

    private ManagedState? Read(NodeWatch watch, out string fault)
    {
        (ClusterGoal, ManagerStatus)? entries = Peek(out string? error);
        fault = error ?? NotManaged;
        if (entries is not var (goal, status)) return null;
        ObservedCluster cluster = watch.Observe(goal.Addresses).Cluster;
        if (cluster.Nodes.Count > 0) return new ManagedState(goal, status, cluster);
        fault = $"No member responds at these addresses: {string.Join(", ", goal.Addresses)}.";
        return null;
    }

    private bool AmendMachines(Func<ClusterGoal, ClusterGoal?> change) => Amend(goal =>
    {
        if (goal.WhyNotUnderstood is not { } reason) return change(goal);
        log.Fail(reason);
        return null;
    });

    /// <summary>Replaces the present goal, together with other values; null if another change has come first.</summary>
    private bool? Write(ClusterFacts facts, string? present, ClusterGoal goal, Dictionary<string, string?> values)
    {
        if (GoalAmendment.Add(values, present, goal, login()) is { } refusal) return Refuse(refusal);
        if (values[ClusterGoal.Entry] == present) return true;
        Dictionary<string, string?> conditions = Conditions?.Invoke() ?? [];
        conditions[ClusterGoal.Entry] = present;
        return facts.TryAmend(values, conditions) ? true : null;
    }

    // An attempt returns null if another change has come first.
    private bool Commit(Func<ClusterFacts, long, bool?> attempt)
    {
        for (long startMs = Ambient.NowMs; ; Ambient.Sleep(RetryMs))
        {
            using ClusterNode? node = ClusterNode.LoadAny(_members[0], log, login());
            if (node is null) return false;
            try
            {
                if (attempt(FactsOf(node), ClusterClock.UnixMsOf(node)) is { } isDone) return isDone;
            }
            catch (FactsException refusal)
            {
                if (!refusal.IsTransient) return Refuse($"Node {node.Address}: {refusal.Message}");
                if (Ambient.NowMs - startMs < PatienceMs) continue;
                return Refuse($"The shard of slot 0 has not confirmed the change, which may still take effect.\n"
                    + $"The last of several attempts got: {refusal.Message}\n"
                    + $"To see why: {log.Commands.Tool($"doctor {node.Address}")}\n"
                    + $"If its machines are lost, first run: {log.Commands.Tool($"recover {node.Address}")}");
            }
        }
    }

    private bool Refuse(string text)
    {
        log.Fail(text);
        return false;
    }
}
