using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary><c>hexad recover</c></summary>
internal static class RecoverVerb
{
    private const int ReopenMs = 3000;

    public static readonly Flag From =
        new(AdvisedFlags.RecoverFrom, "HOST:PORT", "The node whose data to go on with (default: the one with the most)");

    public static readonly MachineCommand Command = new(MachineVerbs.Recover, "", """
        Lets shards serve again after the loss of several machines.
        It explains why each has stopped and what each way out loses, and asks before it takes the best one.
        """, [From, ToolCall.Patience, .. ToolCall.Flags], Run)
    { Example = "--dry-run\n--from 10.0.0.3:6381" };

    private static int Run(CommandLine line)
    {
        var tool = ToolCall.Of(line, [From]);
        line.ShowProgress("Recovering");
        int exitCode = tool.Run("recover", ToolCall.AnyMember(line));
        if (exitCode != 0 || line.Has(ToolCall.DryRun.Name)) return exitCode;

        // A node that was isolated opens its port for clients a moment after it has reached a shard that serves.
        using var nodes = new LocalNodes(line.Machine);
        if (!Polling.Until(() => !nodes.AreIsolated, ReopenMs)) line.Warn("This machine's port for clients is still closed.");
        RecoveryCheck.Run(line);
        line.Print($"Shards may still lack copies. Next, see which machines to start or replace: {line.Typed("status")}");
        return 0;
    }
}
