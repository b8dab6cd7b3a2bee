using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary><c>hexad rebalance</c></summary>
internal static class RebalanceVerb
{
    private const int PauseMs = 3_600_000;

    private static readonly Flag By = new("--by", "keys|memory|slots", "What to distribute evenly (default: keys)");

    public static readonly MachineCommand Command = new(MachineVerbs.Rebalance, "",
        "Moves slots until all shards have about the same load. Clients work meanwhile, and the manager pauses.",
        [By, ToolCall.DryRun, VerbRun.Json], Run)
    { Example = "--by memory --dry-run" };

    private static int Run(CommandLine line)
    {
        if ((line.Value(By.Name) ?? "keys") is not (("keys" or "memory" or "slots") and var measure))
            throw MachineException.Usage($"{By.Name} needs keys, memory or slots.");
        var tool = ToolCall.Of(line, []);
        tool = tool with { Request = tool.Request with { By = measure } };
        using var member = new NodeSession(line.Machine, [ToolCall.AnyMember(line)]);
        member.RequireCluster();
        if (member.KnownGoal() is { IsDividing: true } or { Resize: { IsUnderWay: true, ChangesShards: true } })
            throw new MachineException($"The cluster is changing its shards. To wait for that: {line.Typed("status --wait")}");
        if (tool.Request.DryRun) return tool.Run("rebalance", member.Node);

        // A pause that the operator has asked for is another field, and stays.
        ManagedCluster cluster = member.Manage(tool.Log);
        long untilUnixMs = 0;
        if (!cluster.Amend((goal, unixMs) => goal with { ToolPauseUntilUnixMs = untilUnixMs = unixMs + PauseMs })) return 1;
        tool.Log.Step($">>> The manager pauses for up to an hour. To end that after an interruption: {line.Typed("manager resume")}");
        int exitCode = tool.Run("rebalance", member.Node);
        return cluster.Amend(goal => goal.WithoutToolPause(untilUnixMs)) ? exitCode : 1;
    }
}
