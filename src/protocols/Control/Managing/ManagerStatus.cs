using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;

namespace Hexad.Control;

public enum ManagerPhase
{
    /// <summary>The goal holds.</summary>
    Idle,
    Working,
    Waiting,
    Paused,

    /// <summary>No manager has renewed the status for minutes.</summary>
    Absent,
}

/// <summary>What the manager has last committed to the shared document.</summary>
/// <param name="Phase">Whether it takes a step.</param>
/// <param name="Code">The action of its step, or the name of its <see cref="WaitReason"/>; otherwise empty.</param>
/// <param name="Text">The same for people.</param>
/// <param name="UnixMs">When it was written. A manager that runs renews it every <see cref="RenewalMs"/>.</param>
public sealed record ManagerStatus(ManagerPhase Phase, string Code, string Text, long UnixMs)
{
    public const string Entry = ClusterGoal.Prefix + "status";
    public const int RenewalMs = 60_000;

    /// <summary>The entry of the <see cref="StepFence"/>. Each step replaces it, and each change of the goal deletes it.</summary>
    public const string StepEntry = ClusterGoal.Prefix + "step";

    /// <summary>The nodes that have been silent for the delay, and not healthy for as long since. A successor takes them over.</summary>
    public IReadOnlyList<string> LostIds { get; init; } = [];

    /// <summary>See <see cref="ManagedReconciler.Failure"/>. It stays while the step is tried again.</summary>
    public string Failure { get; init; } = "";

    /// <summary>What later releases have appended, each line after a line break. The next status keeps it.</summary>
    public string UnknownLines { get; init; } = "";

    /// <summary>Null unless the manager waits, for a reason that this release knows.</summary>
    public WaitReason? Reason => Phase == ManagerPhase.Waiting ? Codes.Parse<WaitReason>(Code) : null;

    /// <summary>What each node shows.</summary>
    public (string Name, string Value)[] InfoLines =>
    [
        ("facts_manager_phase", Codes.Of(Phase)), ("facts_manager_code", Code), ("facts_manager_text", Text),
        ("facts_manager_failure", Failure),
    ];

    /// <summary>Reads those lines; null if the cluster is not managed.</summary>
    public static ManagerStatus? In(InfoFields info) => info["facts_manager_phase"] is not [_, ..] phase ? null
        : new ManagerStatus(PhaseOf(phase), info["facts_manager_code"] ?? "", info["facts_manager_text"] ?? "", UnixMs: 0)
        {
            Failure = info["facts_manager_failure"] ?? "",
        };

    /// <summary>Null if the text is no status. Later releases may add lines.</summary>
    public static ManagerStatus? Parse(string? text)
    {
        if (text?.Split('\r', '\n') is not [var phase, var code, var time, var lost, var line, .. var later]) return null;
        if (InfoFields.NumberIn(time) is not (>= 0 and long unixMs)) return null;
        return new ManagerStatus(PhaseOf(phase), code, line, unixMs)
        {
            LostIds = lost.Split(',', StringSplitOptions.RemoveEmptyEntries),
            Failure = later.FirstOrDefault(""),
            UnknownLines = string.Join('\n', later.Skip(1).Prepend("")),
        };
    }

    public string Encode() => string.Create(CultureInfo.InvariantCulture,
            $"{Phase}\n{Code}\n{UnixMs}\n{string.Join(',', LostIds)}\n{Text.ReplaceLineEndings(" ")}")
        + (Failure.Length + UnknownLines.Length == 0 ? "" : $"\n{Failure.ReplaceLineEndings(" ")}{UnknownLines}");

    public static ManagerStatus Of(Decision decision, long unixMs) => decision switch
    {
        Step step => new(ManagerPhase.Working, step.Action, step.Text, unixMs),
        GoalChange => new(ManagerPhase.Working, "change-goal", decision.Text, unixMs),
        Wait wait => new(ManagerPhase.Waiting, Codes.Of(wait.Reason), wait.Text, unixMs),
        _ => new(ManagerPhase.Idle, "", decision.Text, unixMs),
    };

    /// <summary>What people see: the stored status, unless the goal is paused or no manager runs.</summary>
    public static ManagerStatus Shown(ClusterGoal goal, string? stored, long unixMs, CommandText commands)
    {
        ManagerStatus last = Parse(stored) ?? new(ManagerPhase.Absent, "", "", UnixMs: 0);
        if (goal.IsPaused(unixMs))
            return last with { Phase = ManagerPhase.Paused, Code = "", Text = $"Paused until {commands.Time(goal.ResumesAtUnixMs)}" };
        return unixMs - Math.Max(last.UnixMs, goal.ResumesAtUnixMs) <= 5 * RenewalMs ? last
            : last with { Phase = ManagerPhase.Absent, Code = "", Text = $"No manager has reported since {commands.Time(last.UnixMs)}" };
    }

    // A phase of a later release still means that a manager runs, and not that the goal holds.
    private static ManagerPhase PhaseOf(string name) => Codes.Parse<ManagerPhase>(name.ToLowerInvariant()) ?? ManagerPhase.Waiting;
}
