using System;
using System.Collections.Generic;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>A step that is the tool's own work, as on files. <c>Run</c> returns false after an error, which is printed.</summary>
public sealed record PlanStep(string Action, string Text, Func<bool> Run) : Step(Action, Text);

/// <summary>What a command is going to do, in order.</summary>
public sealed record Plan(IReadOnlyList<Step> Steps)
{
    /// <summary>What to ask before the first step; null if the command does not ask, as in redis-cli.</summary>
    public string? Question { get; init; }

    /// <summary>Whether the command has shown the plan in the format of redis-cli.</summary>
    public bool IsShown { get; init; }

    /// <summary>What is counted for the progress, such as slots; null if the command is short.</summary>
    public string? Unit { get; init; }
}
