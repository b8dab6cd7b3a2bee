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

    /// <summary>Whether it is the tool's command <c>restore</c>, which pauses applications, and no step of other work.</summary>
    public bool IsOfTool { get; init; }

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
        ToolPause? pause = IsOfTool && !request.OnlyDefinitions ? new ToolPause(source, log) : null;
        using var attempt = new RestoreAttempt(source, log, log)
        {
            Phases = request.DryRun ? RestorePhases.Proposal : RestorePhases.Proposal | RestorePhases.Execution,
            AfterConnect = pause is null ? null : pause.Use,
        };
        bool isPlanned = attempt.Plan(endpoint);
        // The restored users may not let this tool end the pause.
        attempt.BeforeSettings = () =>
        {
            if (request.AllowEviction || attempt.CountEvictions() == 0) pause?.Resume();
        };
        if (isPlanned && pause is not null && !request.NoPause && attempt.HasSteps)
            attempt.BeginWith(new PlanStep(RestorePause.Action, RestorePause.TextFor(request.Patterns), Pause));
        bool isAccepted = isPlanned && attempt.Propose();
        if (isAccepted && request.DryRun) return source.HasFailedReplay ? 1 : 0;
        using IDisposable? interrupt = Ambient.BeforeSignal(PosixSignal.SIGINT, log.Interrupted);
        RestoreResult result = attempt.Conclude(isAccepted && attempt.Execute());
        return pause?.TryEnd(result.Outcome) == false ? 1 : result.ExitCode;

        bool Pause() => pause.Begin() && attempt.IsPlanStillValid();
    }
}
