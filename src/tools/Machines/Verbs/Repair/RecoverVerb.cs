using Hexad.Backup;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary><c>hexad recover</c></summary>
internal static class RecoverVerb
{
    private const int ReopenMs = 3000;

    public static readonly Flag From =
        new(AdvisedFlags.RecoverFrom, "HOST:PORT", "The node whose data to keep (default: the one with the most)");

    private static readonly Flag AcceptLoss = new("--accept-loss", "", "Opens the slots of a lost shard without their keys");

    public static readonly MachineCommand Command = new(MachineVerbs.Recover, "", """
        Restarts shards that have lost their quorum, from the best surviving copy.
        It explains why each has stopped and which writes each option would lose, and asks before it changes anything.
        If the backup or a standby has newer data, it takes that.
        """, [.. CatchUpCommand.Flags, From, AcceptLoss, ToolCall.Patience, .. ToolCall.Flags], Run)
    { Example = "--dry-run\n--no-catch-up\n--from 10.0.0.3:6381" };

    private static int Recover(CommandLine line, ToolCall tool)
    {
        var catchUp = new CatchUpCommand(line, OperationKind.Recovery);
        var rounds = new RecoveryCatchUp(line, catchUp);
        ClusterRequest request = tool.Request with { Command = MachineVerbs.Recover };
        var recovery = new RecoverCommand(request, tool.Log, ToolCall.AnyMember(line), TransferCommands.RestoreSlots)
        {
            Review = rounds.Review,
            BeforeOrders = rounds.BeforeOrders,
            CatchesUp = () => !catchUp.IsSkipped && PendingCatchUp.On(line.Machine) is not null,
            ClosesLostSlots = !line.Machine.Settings.IsCache,
        };
        int exitCode = recovery.Run();
        return int.Max(exitCode, catchUp.Finish(recovery.DoAllServe ? 0 : exitCode));
    }

    private static int Run(CommandLine line)
    {
        var tool = ToolCall.Of(line, [From, AcceptLoss]);
        line.ShowProgress("Recovering");
        int exitCode = Recover(line, tool);
        if (exitCode != 0 || line.Has(ToolCall.DryRun.Name)) return exitCode;

        // A node that was isolated opens its port for clients a moment after it has reached a shard that serves.
        using var nodes = new LocalNodes(line.Machine);
        if (!Polling.Until(() => !nodes.AreIsolated, ReopenMs)) line.Warn("This machine's port for clients is still closed.");
        RecoveryCheck.Run(line);
        line.Print($"Shards may still lack copies. Next, see which machines to start or replace: {line.Typed("status")}");
        return 0;
    }
}
