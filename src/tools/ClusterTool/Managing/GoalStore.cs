using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>
/// Reads and changes the manager's entries in the shared document. It prints nothing: a change returns null, or its error. Each change is
/// a compare-and-set, so the function that computes it may run several times.
/// </summary>
public sealed class GoalStore(Endpoint member, Credentials login, CommandText commands)
{
    private const int RetryMs = 250;

    private static readonly ClusterError Conflict = new("Another change has come first.", FailureCode.Unavailable);

    // The node that the caller has named may be drained meanwhile.
    private Endpoint[] _members = [member];

    /// <summary>For how long a change is repeated while the shard of slot 0 commits nothing.</summary>
    public int PatienceMs { get; init; } = 15_000;

    /// <summary>Runs before each attempt to change the goal, and returns the values that other entries must have for it.</summary>
    public Func<Dictionary<string, string?>>? Conditions { get; set; }

    /// <summary>Is called before a goal that cannot be read is replaced.</summary>
    public Action? ReplacingUnreadableGoal { get; init; }

    public ClusterError NotManaged => new($"The cluster is not managed. To switch that on: {commands.Tool($"manage {member} on")}");

    /// <summary>Goal and status, from the first node that has them. Null without an error means that the cluster is not managed.</summary>
    /// <remarks>With <paramref name="readsCopy"/>, it does not wait for the shard of slot 0, and may be outdated.</remarks>
    public (ClusterGoal Goal, ManagerStatus Status)? Read(out ClusterError? error, bool readsCopy = false)
    {
        error = null;
        bool hasAnswer = false;
        foreach (Endpoint endpoint in _members)
        {
            using ClusterNode? node = NodeLoader.LoadAny(endpoint, login, out error);
            if (node is null) continue;
            ClusterFacts facts = FactsOf(node);
            Dictionary<string, string>? committed = readsCopy ? null : TryRead(facts.Read, out error);
            if ((committed ?? TryRead(facts.ReadCopy, out error)) is not { } entries) continue;
            hasAnswer = true;
            if (ClusterGoal.Parse(entries.GetValueOrDefault(ClusterGoal.Entry)) is not { } goal) continue;
            _members = [.. goal.Addresses.Select(Formation.EndpointOf).Prepend(endpoint).Distinct()];
            string? status = entries.GetValueOrDefault(ManagerStatus.Entry);
            return (goal, ManagerStatus.Shown(goal, status, ClusterClock.UnixMsOf(node), commands));
        }

        if (hasAnswer) error = null;
        return null;
    }

    /// <summary>Why the manager keeps failing, or lets no new node join; null if it reports neither.</summary>
    public string? WhyManagerFails() => Read(out _)?.Status switch
    {
        { Failure: [_, ..] failure } => $"A step of the manager keeps failing. {failure}",
        { Reason: WaitReason.Joining or WaitReason.UnknownGoal or WaitReason.RefusedGoal } status => $"The manager waits: {status.Text}",
        _ => null,
    };

    /// <summary>Commits a function of the goal and the cluster's time, unless that is null. It voids a step that has not begun.</summary>
    public ClusterError? Change(Func<ClusterGoal?, long, ClusterGoal?> change) => Commit((facts, unixMs) =>
    {
        Dictionary<string, string> entries = facts.Read(ClusterGoal.Prefix);
        string? present = entries.GetValueOrDefault(ClusterGoal.Entry);
        ClusterGoal? old = ClusterGoal.Parse(present);
        if (change(old, unixMs) is not { } goal) return null;
        if (present is not null && old is null) ReplacingUnreadableGoal?.Invoke();
        Dictionary<string, string?> values = [];
        GoalAmendment.VoidStep(values, entries, unixMs);
        return Write(facts, present, goal, values);
    });

    /// <summary>The same for a goal that must exist.</summary>
    public ClusterError? Amend(Func<ClusterGoal, long, ClusterGoal> change)
    {
        ClusterGoal? next = null;
        ClusterError? error = Change((goal, unixMs) => next = goal is null ? null : change(goal, unixMs));
        return error ?? (next is null ? NotManaged : null);
    }

    /// <summary>The same for a change of the holds. That voids no step, and leaves the status as it is.</summary>
    public ClusterError? AmendHolds(Func<ClusterGoal, long, IEnumerable<SlotLease>> change) => Commit((facts, unixMs) =>
    {
        string? present = facts.Read(ClusterGoal.Prefix).GetValueOrDefault(ClusterGoal.Entry);
        if (ClusterGoal.Parse(present) is not { } goal) return NotManaged;
        return Write(facts, present, goal with { SlotHolds = [.. change(goal, unixMs)] }, []);
    });

    /// <summary>Ends all holds on the slots, but no pause.</summary>
    public ClusterError? ReleaseHolds() => AmendHolds(static (_, _) => []);

    /// <summary>Commits a function of the entry that lists each <see cref="KeyLoss"/>.</summary>
    public ClusterError? AmendLosses(Func<string?, string?> change) => Commit((facts, _) =>
    {
        facts.Update(KeyLoss.Entry, change);
        return null;
    });

    /// <summary>Deletes the goal. The nodes stay as they are.</summary>
    public ClusterError? Delete() =>
        Commit(static (facts, _) => facts.TryAmend(Unchanged([]), new Dictionary<string, string?>()) ? null : Conflict);

    /// <summary>Returns the goal with an observation of its nodes, or null and the reason. It needs no quorum.</summary>
    public ManagedState? Observe(out string fault)
    {
        using var watch = new NodeWatch(login);
        return Observe(watch, out fault);
    }

    internal ManagedState? Observe(NodeWatch watch, out string fault)
    {
        (ClusterGoal, ManagerStatus)? entries = Read(out ClusterError? error);
        fault = (error ?? NotManaged).Message;
        if (entries is not var (goal, status)) return null;
        ObservedCluster cluster = watch.Observe(goal.Addresses).Cluster;
        if (cluster.Nodes.Count > 0) return new ManagedState(goal, status, cluster);
        fault = $"No member responds at these addresses: {string.Join(", ", goal.Addresses)}.";
        return null;
    }

    internal static ClusterFacts FactsOf(ClusterNode node) => new(command =>
        node.TryRequest(out Reply reply, out string fault, command) || reply.IsError ? reply
            : throw new FactsException($"TRYAGAIN {node.Address}: {fault}"));

    /// <summary>The condition that the manager's entries still have these values.</summary>
    internal static Dictionary<string, string?> Unchanged(Dictionary<string, string> entries) =>
        ((string[])[ClusterGoal.Entry, ManagerStatus.Entry, ManagerStatus.StepEntry])
            .ToDictionary(static name => name, name => entries.GetValueOrDefault(name));

    private static Dictionary<string, string>? TryRead(Func<string, Dictionary<string, string>> read, out ClusterError? error)
    {
        error = null;
        try
        {
            return read(ClusterGoal.Prefix);
        }
        catch (FactsException refusal)
        {
            error = new ClusterError(refusal.Message, CallError.CodeOf(refusal.Message));
            return null;
        }
    }

    // Replaces the present goal, together with other values.
    private ClusterError? Write(ClusterFacts facts, string? present, ClusterGoal goal, Dictionary<string, string?> values)
    {
        if (GoalAmendment.Add(values, present, goal, login) is { } refusal) return new ClusterError(refusal);
        if (values[ClusterGoal.Entry] == present) return null;
        return facts.TryAmend(values, ConditionsWith(present)) ? null : Conflict;
    }

    private Dictionary<string, string?> ConditionsWith(string? goal) => new(Conditions?.Invoke() ?? []) { [ClusterGoal.Entry] = goal };

    private ClusterError? Commit(Func<ClusterFacts, long, ClusterError?> attempt)
    {
        for (long startMs = Ambient.NowMs; ; Ambient.Sleep(RetryMs))
        {
            using ClusterNode? node = NodeLoader.LoadAny(_members[0], login, out ClusterError? error);
            if (node is null) return error;
            try
            {
                error = attempt(FactsOf(node), ClusterClock.UnixMsOf(node));
                if (error != Conflict) return error;
            }
            catch (FactsException refusal)
            {
                FailureCode code = CallError.CodeOf(refusal.Message);
                if (!refusal.IsTransient) return new ClusterError($"Node {node.Address}: {refusal.Message}", code);
                if (Ambient.NowMs - startMs < PatienceMs) continue;
                return new ClusterError("The shard of slot 0 has not confirmed the change, which may still take effect.\n"
                    + $"The last of several attempts got: {refusal.Message}\n"
                    + $"To see why: {commands.Tool($"doctor {node.Address}")}\n"
                    + $"If its machines are lost, first run: {commands.Tool($"recover {node.Address}")}", code);
            }
        }
    }
}
