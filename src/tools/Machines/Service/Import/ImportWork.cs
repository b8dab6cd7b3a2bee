using System;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Core;
using Hexad.Transfer;

namespace Hexad.Machines;

/// <summary>The end of a call of <see cref="ImportWork"/>.</summary>
/// <param name="Reached">The stage that the shards are in, or null if the call has to be repeated.</param>
/// <param name="Error">Why the call has failed, or null.</param>
internal sealed record ImportWorkResult(ImportStage? Reached, ClusterError? Error = null);

/// <summary>Calls the transfer for a goal, as the cluster tool does for its options.</summary>
internal sealed class ImportWork(MachineDirectory machine, Endpoint node, ImportGoal goal)
{
    private ImportShards Shards => ImportShards.Of(node, machine.Login);

    private ClusterRequest Request => SourceSecrets.RequestFor(machine, goal)
        ?? throw new MachineException($"{machine.Settings.Address} lacks the credentials for the source.");

    /// <summary>The request for the cut-over that a goal orders, or for its dry run.</summary>
    public static ClusterRequest ForCutOver(ClusterRequest source, ImportGoal goal) => source with
    {
        AcceptLoss = goal.AcceptsLoss,
        Import = source.Import with
        {
            CutsOver = true,
            Compares = !goal.SkipsComparison,
            UnverifiedKeys =
                [.. goal.Unverified.Split(',', StringSplitOptions.RemoveEmptyEntries).Select(KeyGroup.Unescape).OfType<byte[]>()],
        },
    };

    /// <summary>Copies the source. If that has a stream, this returns only when the import is over.</summary>
    public ImportWorkResult Copy(ImportProgress progress, Action whenClosed, ClusterLog log)
    {
        if (goal.Stage != ImportStage.Starting && !Shards.IsImporting) return Watch(log);
        ClusterRequest request = Request;
        bool isOnce = goal.Method != ImportMethod.Stream;
        request = request with
        {
            Follow = true,
            Copy = isOnce,
            AcceptLoss = isOnce && goal.AcceptsLoss,
            WithSettings = goal.CopiesSettings,
            Import = request.Import with { Progress = progress, WhenClosed = whenClosed, DropsCopy = goal.DropsCopy },
        };
        if (Transfer(request, log) is { } error) return new(null, error);
        return isOnce ? new(ImportStage.Done) : Watch(log);
    }

    public ImportWorkResult End(ImportProgress progress, ClusterLog log) => goal.Stage switch
    {
        ImportStage.CuttingOver => CutOver(progress, log),
        ImportStage.Cancelling => Cancel(log),
        _ => Watch(log),
    };

    private ImportWorkResult CutOver(ImportProgress progress, ClusterLog log)
    {
        if (StageIfOver(log) is { } over) return new(over);
        ClusterRequest request = ForCutOver(Request, goal);
        request = request with { Import = request.Import with { Progress = progress } };
        if (Transfer(request, log) is not { } error) return new(ImportStage.Done);
        ImportObservation observation = Observe();
        // Another try would only find the cluster open, and replace this output.
        if (observation is { OpenServers: not null, HasOpenCutOver: false }) return new(ImportStage.Done, error);
        return new(observation.IsOpening || Shards is not { IsImporting: true, IsOpening: false } ? null : ImportStage.Running, error);
    }

    private ImportWorkResult Cancel(ClusterLog log)
    {
        if (!goal.CanBeReadOn(goal.Machine) && Observe().HasOpenCutOver)
            log.Warn($"*** A cut-over may have closed the source on {goal.Home}. Check its min-replicas-to-write there.");
        if (StageIfOver(log) is { } over) return new(over);
        ClusterRequest request = SourceSecrets.RequestFor(machine, goal) ?? SourceSecrets.RequestWithoutSource(machine);
        // The command that gave the order has asked.
        request = request with { Yes = true, AcceptLoss = true, Import = request.Import with { Cancels = true } };
        if (Transfer(request, log) is not { } error) return new(ImportStage.Cancelled);
        // The end of the import has come first, and has to be finished.
        return new(Shards is { IsOpening: true, KeyCount: > 0 } or { IsImporting: false } ? ImportStage.Running : null, error);
    }

    // Returns Watching if the import is not over yet.
    private ImportWorkResult Watch(ClusterLog log)
    {
        ClusterError? error = Observe().HasOpenCutOver ? CutOverWatch.Recover(node, HostNameGuard.AddTo(Request, log), log) : null;
        error?.PrintTo(log);
        return new(StageIfOver(log) ?? (error is null ? ImportStage.Watching : null), error);
    }

    // An earlier worker or the cluster tool may have ended the import.
    private ImportStage? StageIfOver(ClusterLog log)
    {
        if (Shards is not { IsImporting: false } shards || Observe().HasOpenCutOver) return null;
        log.Line($"The cluster accepts writes, and has {shards.KeyCount} keys.");
        return (goal, shards.KeyCount) switch
        {
            ({ Stage: ImportStage.Cancelling }, 0) => ImportStage.Cancelled,
            ({ Stage: ImportStage.CuttingOver }, > 0) => ImportStage.Done,
            ({ Stage: ImportStage.Running, Method: not ImportMethod.Stream }, > 0) => ImportStage.Done,
            _ => ImportStage.Ended,
        };
    }

    private ClusterError? Transfer(ClusterRequest request, ClusterLog log) =>
        Procedures.Run(log, () => new ClusterImport(request, log).Run(node) == 0);

    private ImportObservation Observe()
    {
        using NodeSession session = NodeSession.ToCluster(machine);
        return ImportObservation.Read(session);
    }
}
