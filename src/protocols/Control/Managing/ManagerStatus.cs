using System;
using System.Collections.Generic;
using System.Globalization;
using System.Text.Json;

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

    /// <summary>The entry of the <see cref="Fence"/>. Each step replaces it, and each change of the goal deletes it.</summary>
    public const string StepEntry = ClusterGoal.Prefix + "step";

    /// <summary>The nodes that have been silent for the delay, and not healthy for as long since. A successor takes them over.</summary>
    public IReadOnlyList<string> LostIds { get; init; } = [];

    /// <summary>What each node shows.</summary>
    public (string Name, string Value)[] InfoLines =>
        [("facts_manager_phase", $"{Phase}".ToLowerInvariant()), ("facts_manager_code", Code), ("facts_manager_text", Text)];

    /// <summary>Reads those lines; null if the cluster is not managed.</summary>
    public static ManagerStatus? In(InfoFields info) => Enum.TryParse(info["facts_manager_phase"], ignoreCase: true, out ManagerPhase phase)
        ? new ManagerStatus(phase, info["facts_manager_code"] ?? "", info["facts_manager_text"] ?? "", UnixMs: 0) : null;

    /// <summary>Null if the text is no status.</summary>
    public static ManagerStatus? Parse(string? text) => text?.Split('\r', '\n') is [var word, var code, var time, var lost, var line, ..]
        && Enum.TryParse(word, out ManagerPhase phase) && InfoFields.NumberIn(time) is >= 0 and long unixMs
            ? new ManagerStatus(phase, code, line, unixMs) { LostIds = lost.Split(',', StringSplitOptions.RemoveEmptyEntries) } : null;

    public string Encode() => string.Create(CultureInfo.InvariantCulture,
        $"{Phase}\n{Code}\n{UnixMs}\n{string.Join(',', LostIds)}\n{Text.ReplaceLineEndings(" ")}");

    public static ManagerStatus Of(Decision decision, long unixMs) => decision switch
    {
        Step step => new(ManagerPhase.Working, step.Action, step.Text, unixMs),
        GoalChange => new(ManagerPhase.Working, "change-goal", decision.Text, unixMs),
        Wait wait => new(ManagerPhase.Waiting, JsonNamingPolicy.KebabCaseLower.ConvertName($"{wait.Reason}"), wait.Text, unixMs),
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
}
