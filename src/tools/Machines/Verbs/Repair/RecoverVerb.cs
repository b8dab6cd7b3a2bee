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

    public static readonly MachineCommand Command = new(MachineVerbs.Recover, "", """
        Restarts shards that have lost their quorum, from the best surviving copy.
        It explains why each has stopped and which writes each option would lose, and asks before it changes anything.
        It also reports whether the backup or a standby has newer data.
        """, [CatchUpOffer.Flag, CatchUpOffer.KeyFile, From, ToolCall.Patience, .. ToolCall.Flags], Run)
    { Example = "--dry-run\n--catch-up\n--from 10.0.0.3:6381" };

    private static int Recover(CommandLine line, ToolCall tool)
    {
        var offer = new CatchUpOffer(line, OperationKind.Recovery);
        var catchUp = new RecoveryCatchUp(line, offer);
        ClusterRequest request = tool.Request with { Command = MachineVerbs.Recover };
        var recovery = new RecoverCommand(request, tool.Log, ToolCall.AnyMember(line), TransferCommands.RestoreSlots)
        {
            Review = catchUp.Review,
            BeforeOrders = catchUp.BeforeOrders,
        };
        int exitCode = recovery.Run();
        return int.Max(exitCode, offer.Finish(recovery.DoAllServe ? 0 : exitCode));
    }

    private static int Run(CommandLine line)
    {
        var tool = ToolCall.Of(line, [From]);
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
