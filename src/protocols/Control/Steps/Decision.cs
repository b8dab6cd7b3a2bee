using System.Collections.Generic;

namespace Hexad.Control;

/// <summary>What follows from a goal and an observation, with a text for people.</summary>
public abstract record Decision(string Text);

/// <summary>A change of a cluster, whose orders run one after the other. Programs match its action, such as <c>move-slots</c>.</summary>
public record Step(string Action, string Text, params IReadOnlyList<Order> Orders) : Decision(Text)
{
    public Step(Intent intent, params IReadOnlyList<Order> orders) : this(intent.Action, intent.Text, orders) => Intent = intent;

    /// <summary>Identifies it from one round to the next. Each step of the manager has one.</summary>
    public Intent? Intent { get; }

    /// <summary>The nodes, slots and files that it affects, for programs.</summary>
    public IReadOnlyList<(string Name, object? Value)> Facts { get; init; } = [];

    /// <summary>Its share of the work, in the unit of its plan.</summary>
    public long Size { get; init; }

    /// <summary>What the operator has to know before it begins.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>The step of another command, which runs after the orders. Reports list and count both.</summary>
    public Step? Inner { get; init; }

    /// <summary>What the operator reads when it is complete.</summary>
    public string? Outcome { get; init; }
}

public enum WaitReason
{
    SilentNode, MissingAnswer, Joining, Disagreement, NotInSync, Failover, Voters, LostData, Update, OtherRun, FailedStep,
    NoSpare, NoRoom, Returned, Readers, Snapshot, NewGoal, Transfer, UnknownGoal, RefusedGoal, Restart, OtherRegion,
}

/// <summary>Nothing can be done until the cluster has changed.</summary>
public sealed record Wait(WaitReason Reason, string Text) : Decision(Text)
{
    /// <summary>Rises while the awaited state comes closer. Each new maximum restarts the timeout of an order.</summary>
    public long Progress { get; init; }

    /// <summary>The nodes whose bus ports others cannot reach.</summary>
    public IReadOnlyList<NodeView> BlockedNodes { get; init; } = [];
}

/// <summary>The next observation has to include <see cref="ObservedNode.SlotBytes"/>, which is too costly for each one.</summary>
public sealed record NeedsSlotBytes() : Decision("Measure the memory of the slots");

/// <summary>The manager stores another goal, as when a machine has been drained.</summary>
public sealed record GoalChange(ClusterGoal Goal, string Text) : Decision(Text);

/// <summary>The goal holds.</summary>
public sealed record Done(string Text) : Decision(Text);

/// <summary>The goal cannot be reached without the operator.</summary>
public sealed record Refused(string Text) : Decision(Text);
