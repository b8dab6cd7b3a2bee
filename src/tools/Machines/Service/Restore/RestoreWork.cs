// One thread copies. A second holds the slots in place, closes the connections to failed nodes, and watches for a cancellation.

using System;
using System.IO;
using System.Linq;
using System.Threading.Tasks;
using Hexad.Backup;
using Hexad.Bucket;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Reconciling;

namespace Hexad.Machines;

/// <summary>The work of a restore, in a service or in a terminal.</summary>
/// <param name="context">Its operation.</param>
/// <param name="order">The terminal's own, or null for that of the record.</param>
internal sealed class RestoreWork(OperationContext context, RestoreOrder? order = null)
{
    private const int WatchEveryMs = 1000;

    private readonly RestoreOrder _order = order ?? RestoreOrder.In(context.Operation);
    private readonly ClusterLog _log = context.Log;

    private RestoreCheckpoint Checkpoint => field ??= new RestoreCheckpoint(context, _order);

    /// <summary>Restores from this machine's files, or from the cluster's own bucket with its key and login.</summary>
    public static int Run(OperationContext context)
    {
        context.Operation.RequireSignature(context.Machine);
        try
        {
            return new RestoreWork(context).RunInService();
        }
        catch (Exception e) when (MachineException.IsExpected(e) && e is not MachineException { Code: ErrorCode.NotConfirmed })
        {
            // The terminal may have closed, and without a stage nothing would report the error.
            if (context.Operation.Stage == "" && !context.Cancellation.IsCancellationRequested) context.Store(Operation.LoadingStage);
            throw;
        }
    }

    /// <summary>Restores from files that the verb has opened.</summary>
    public int Run(ClusterRequest request, RestoreSource source, PlannedChanges planned) =>
        Supervise(request, planned, restore => restore.Run(source));

    /// <summary>Opens the backup of the order with the key and login of a request, and restores it.</summary>
    public int Run(ClusterRequest request) => Supervise(request, _order.Planned, restore => restore.Run(_order.Place, _order.Position));

    // The service has fewer rights than the terminal, and may be on another machine.
    private static bool IsWritable(string folder)
    {
        try
        {
            Files.Create(Path.Join(folder, Convert.ToHexStringLower(Ambient.RandomBytes(8))), FileOptions.DeleteOnClose).Dispose();
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private int RunInService()
    {
        // A client may have stored a copy of an old record.
        if (Ambient.UnixMs - _order.OrderedUnixMs > EndedOrders.LifetimeMs)
            throw new MachineException("The restore was ordered more than a day ago, so it does not go on by itself.");
        if (EndedOrders.Find(context.Machine, context.Operation) is { } end)
        {
            if (end == OrderEnd.Stopped) throw new MachineException("This restore has ended before. To go on, run its command again.");
            // A worker can also be lost just before it stores its success.
            _log.Good("[OK] This restore has ended before, and is complete.");
            return 0;
        }

        foreach ((string name, string? value) in _order.Variables.Where(static variable => variable.Value is not null))
        {
            if (name != "TMPDIR" || IsWritable(value!)) Ambient.SetVariable(name, value);
            else _log.Note($"*** The service cannot write to {value}, and uses its own temporary directory. See --in-terminal.");
        }

        BucketOptions? access = S3Store.IsAddress(_order.Place) ? BackupTarget.StoredOptions(context.Machine) : new();
        ClusterRequest request = _order.RequestOn(context.Machine) with
        {
            Bucket = (access ?? throw BackupTarget.MissingLogin()) with { Chain = _order.Chain },
        };
        return Run(request);
    }

    private int Supervise(ClusterRequest request, PlannedChanges planned, Func<ApprovedRestore, RestoreResult> run)
    {
        request = request with
        {
            Yes = _order.AcceptsFailedReplay,
            StateFolder = context.IsRecorded ? null : StateFile.FolderOf(ProcessArguments.Variable),
        };
        var restore = new ApprovedRestore(request, _log, Checkpoint) { FollowsFlush = _order.FollowsFlush, Planned = planned };
        Operation former = context.Operation;
        int exitCode = 1;
        try
        {
            Checkpoint.RequirePermission();
            exitCode = ManagerGuard.HoldSlots(Checkpoint.FindNode(), request, _log,
                () => Conclude(Watch(restore, Ambient.Start(() => run(restore))), former));
            return exitCode;
        }
        catch (OperationCanceledException) when (context.Cancellation.IsCancellationRequested)
        {
            return 1;
        }
        finally
        {
            if (context.IsRecorded) EndOrder(exitCode == 0 ? OrderEnd.Done : OrderEnd.Stopped);
        }
    }

    private void EndOrder(OrderEnd end)
    {
        // After a takeover, the order belongs to the next worker.
        if (end == OrderEnd.Stopped && !context.TryStore(context.Operation.Stage)) return;
        EndedOrders.Add(context.Machine, context.Operation, end);
    }

    private RestoreResult Watch(ApprovedRestore restore, Task<RestoreResult> running)
    {
        using NodeSession node = NodeSession.ToCluster(context.Machine);
        while (!Ambient.Wait(running, WatchEveryMs))
        {
            // A download does not notice that. It ends with the process, and no write can follow it.
            if (context.Cancellation.IsCancellationRequested && !Ambient.Wait(running, WatchEveryMs))
                throw new OperationCanceledException();
            restore.DisconnectFailed(RestoreCheckpoint.ViewsOf(node));
        }

        return Ambient.ResultOf(running);
    }

    // The stage that stays decides whether a failure is a finding.
    private void StoreFailure(RestoreResult result, Operation former)
    {
        Operation reached = result.Outcome == RestoreOutcome.Refused ? former : context.Operation;
        // The same command must stop at an existing key again.
        RestoreProgress progress = result.FoundExisting ? new() : RestoreOrder.ProgressIn(reached);
        context.Store(result.Outcome == RestoreOutcome.Whole ? "" : reached.Stage, RestoreOrder.ArgumentsOf(progress));
        // An operator who has accepted the plan and left must learn that nothing was restored.
        string reported = reached.Stage == "" ? Operation.LoadingStage : reached.Stage;
        if (result.CouldNotBegin) context.Store(reported, (RestoreOrder.CouldNotBegin, "yes"));
        else if (result.WasInterrupted && context.Operation.Place != OperationPlace.Terminal) context.Store(reported);
        if (result.FoundExisting) context.StoreCommand([.. reached.Command, "--merge"]);
    }

    private int Conclude(RestoreResult result, Operation former)
    {
        result.Error?.PrintTo(_log);
        if (result.ExitCode != 0)
        {
            StoreFailure(result, former);
            return result.ExitCode;
        }

        if (_order.Options.WithSettings)
            _log.Line($"The cluster keeps its own maxmemory, and its passwords of default and {MachineDirectory.User}.");
        Remember(hadKeys: !result.WasEmpty);
        DismissSuperseded(hadKeys: !result.WasEmpty);
        return 0;
    }

    private void Remember(bool hadKeys)
    {
        try
        {
            using NodeSession node = NodeSession.ToCluster(context.Machine);
            if (!_order.Options.OnlyDefinitions) new PastRestore(_order, hadKeys).AddTo(node);
        }
        catch (Exception e) when (MachineException.IsExpected(e))
        {
            _log.Warn($"*** The cluster has no record of this restore. Do not repeat it, or finished jobs come back: {e.Message}");
        }
    }

    private void DismissSuperseded(bool hadKeys)
    {
        try
        {
            using NodeSession node = NodeSession.ToCluster(context.Machine);
            foreach (Operation other in RestoreOrder.Unfinished(node).Where(IsSuperseded))
            {
                OperationObservation.Amend(node, other.Id, stored => IsSuperseded(stored) ? stored.Dismissed(Ambient.UnixMs) : stored);
                EndedOrders.Add(context.Machine, other);
            }
        }
        catch (Exception e) when (MachineException.IsExpected(e))
        {
            _log.Warn($"*** If 'hexad status' reports an earlier restore as unfinished, it goes on doing so: {e.Message}");
        }

        bool IsSuperseded(Operation other) =>
            other.Id != context.Operation.Id && other.NeedsOperator(Ambient.UnixMs) && _order.Supersedes(RestoreOrder.In(other), hadKeys);
    }
}
