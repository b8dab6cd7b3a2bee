using Hexad.Backup;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>Pauses applications for the rest of an operation. Its record has the pause, so both end in one commit.</summary>
internal static class ClientPausing
{
    private const int PatienceMs = 60_000, RetryMs = 250;

    /// <summary>Returns when all nodes that have not failed are paused. It can be repeated, and throws after a cancellation.</summary>
    public static void Begin(OperationContext context)
    {
        using NodeSession node = NodeSession.ToCluster(context.Machine);
        var nodes = new PausedNodes(context.Machine, node);
        if (!context.IsRecorded)
        {
            throw new MachineException(
                "Applications cannot be paused, because the cluster cannot record this operation. See 'hexad status'. "
                + "To restore without a pause, stop the applications, and add --no-pause.");
        }

        if (context.Operation.Pause != PauseStage.All)
        {
            AdvisedCommand cancel = OperationStatus.CancelOf(context.Operation, context.Log.Commands);
            context.Log.Step($">>> Pausing applications. To call it off: {cancel}");
            Enter(PauseStage.Pops, context, nodes);
            Ambient.Sleep(RestorePause.RecordingMs);
        }

        Enter(PauseStage.All, context, nodes);
    }

    private static void Enter(PauseStage stage, OperationContext context, PausedNodes nodes)
    {
        context.StorePause(stage);
        for (long startMs = Ambient.NowMs; ; Ambient.Sleep(RetryMs))
        {
            context.Cancellation.ThrowIfCancellationRequested();
            if (nodes.Refresh(context.Operation) is not { } failure) return;
            if (Ambient.NowMs - startMs > PatienceMs) throw new MachineException($"Not all nodes have paused applications. {failure}");
        }
    }
}
