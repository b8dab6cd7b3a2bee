using System.Linq;
using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Reconciling;

namespace Hexad.Machines;

/// <summary>Decides before each batch whether a restore may still write, and stores how far it has come.</summary>
internal sealed class RestoreCheckpoint(OperationContext context, RestoreOrder order) : IRestoreCheckpoint
{
    /// <summary>After a longer pause, clients may rely on what they have written since.</summary>
    private const int LateMs = Retries.PatienceMs;

    private const int StoreEveryMs = 1000;

    private (RestoreStage? Stage, long AtMs) _stored;
    private bool _hasWarned;

    private bool IsLate => context.Operation.PausedMs > LateMs && context.Operation.Pause != PauseStage.All;

    /// <summary>Empty if no node answers. An attempt then finds that out, and reports it.</summary>
    public static NodeView[] ViewsOf(NodeSession node)
    {
        try
        {
            return [.. node.Views()];
        }
        catch (MachineException)
        {
            return [];
        }
    }

    public Endpoint FindNode()
    {
        using NodeSession node = NodeSession.ToCluster(context.Machine);
        return ViewsOf(node) is [] ? context.Machine.Nodes[0] : node.Node;
    }

    public RestoreProgress BeforeAttempt()
    {
        RequirePermission();
        RestoreProgress stored = RestoreOrder.ProgressIn(context.Operation);
        if (stored.HasBegun && !order.PausesClients && !order.Options.OnlyDefinitions && !_hasWarned)
        {
            _hasWarned = true;
            context.Log.Warn("*** The restore copies some of its keys again. Those that clients have deleted meanwhile come back, so "
                + "jobs can run twice.");
        }

        return IsLate ? stored with { HadKeys = null } : stored;
    }

    // The plan compares the backup with the cluster, which must not change afterwards.
    public void AfterTrial()
    {
        RequirePermission();
        if (order.PausesClients) ClientPausing.Begin(context);
    }

    /// <summary>Throws if the restore has been cancelled, taken over, or paused for too long.</summary>
    public void RequirePermission()
    {
        context.RequireOwnership();
        context.Cancellation.ThrowIfCancellationRequested();
        if (!IsLate || !order.Options.Overwrites) return;
        string command = context.Log.Commands.MachineFrame.Around(string.Join(' ', context.Operation.Command.Select(Invocation.Word)));
        throw new MachineException($"The restore has been paused for {context.Operation.PausedMs / 60_000} minutes, and would undo "
            + $"what has been written meanwhile. If you still want that: {command}");
    }

    /// <summary>Throws if the plan exceeds the operator's consent. Then it makes the nodes disconnect at the next claim.</summary>
    public bool Admit(RestoreAttempt attempt)
    {
        if (attempt.HasQuestion && !order.AcceptsPlan)
        {
            throw new MachineException("Clients have written since the plan was shown, so the restore would change more than that. "
                + "Stop them and run the command again, or add --yes.", ErrorCode.NotConfirmed);
        }

        return context.TryFence(attempt.Targets);
    }

    public void BeforeWrite(RestoreStage stage, RestoreProgress progress)
    {
        RequirePermission();
        if (stage == _stored.Stage && Ambient.NowMs - _stored.AtMs < StoreEveryMs) return;
        Store(stage, progress);
        // That may have waited for the end of an outage.
        RequirePermission();
    }

    public void Store(RestoreStage stage, RestoreProgress progress)
    {
        context.Store(Codes.Of(stage), RestoreOrder.ArgumentsOf(progress));
        _stored = (stage, Ambient.NowMs);
    }
}
