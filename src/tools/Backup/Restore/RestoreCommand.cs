using System;
using System.Runtime.InteropServices;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Backup;

/// <summary>
/// The command restore: copies the keys of a backup, an RDB file or an append-only file to a cluster, which may have another number of
/// primaries. What the cluster has already may be newer, so it is overwritten only with <c>replace</c>.
/// </summary>
public sealed class RestoreCommand(ClusterRequest request, ClusterLog log)
{
    /// <inheritdoc cref="RestoreSource.AreSlotsOfSource"/>
    public bool AreSlotsOfSource { get; init; }

    /// <inheritdoc cref="RestoreSource.IsForNewCluster"/>
    public bool IsForNewCluster { get; init; }

    /// <inheritdoc cref="RestoreSource.AddsToKeys"/>
    public bool AddsToKeys { get; init; }

    /// <summary>Whether applications wait until the keys are complete.</summary>
    public bool Pauses { get; init; }

    public BackupFiles Storage { get; init; } = BackupFiles.OnDisk;

    /// <summary>Returns the exit code.</summary>
    public int Run(Endpoint endpoint, string path)
    {
        using var source = new RestoreSource(request, log, path, Storage)
        {
            AreSlotsOfSource = AreSlotsOfSource,
            IsForNewCluster = IsForNewCluster,
            AddsToKeys = AddsToKeys,
        };
        if (!source.Open(endpoint)) return 1;
        int exitCode = ManagerGuard.HoldSlots(endpoint, request, log, () => Run(endpoint, source));
        Array.ForEach(source.FlushWarnings(endpoint), log.Warn);
        return exitCode;
    }

    private int Run(Endpoint endpoint, RestoreSource source)
    {
        using var attempt = new RestoreAttempt(source, log, log)
        {
            Phases = request.DryRun ? RestorePhases.Proposal : RestorePhases.Proposal | RestorePhases.Execution,
        };
        if (!attempt.Plan(endpoint)) return attempt.Conclude(areStepsDone: false).ExitCode;
        ToolPause? pause = Pauses && !request.OnlyDefinitions ? new ToolPause(attempt.Map, request, log) : null;
        if (pause is not null && attempt.HasSteps) attempt.BeginWith(pause.FirstStep);
        if (!attempt.Propose()) return attempt.Conclude(areStepsDone: false).ExitCode;
        if (request.DryRun) return source.HasFailedReplay ? 1 : 0;
        using IDisposable? interrupt = Ambient.BeforeSignal(PosixSignal.SIGINT, log.Interrupted);
        RestoreResult result = attempt.Conclude(attempt.Execute());
        return pause?.TryEnd(result) == false ? 1 : result.ExitCode;
    }
}
