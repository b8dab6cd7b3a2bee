using System.Collections.Generic;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Reconciling;

namespace Hexad.Backup;

/// <summary>What an <see cref="ApprovedRestore"/> needs of its operation. An exception of any method ends the restore.</summary>
public interface IRestoreCheckpoint
{
    /// <summary>Precedes each attempt, and returns what that may assume.</summary>
    RestoreProgress BeforeAttempt();

    /// <summary>Follows the trial of the files in each attempt, which can take minutes and needs no pause.</summary>
    void AfterTrial();

    /// <summary>A node that answers now, if there is one.</summary>
    Endpoint FindNode();

    /// <summary>Follows the plan of each attempt; false after an error, which is printed.</summary>
    bool Admit(RestoreAttempt attempt);

    void BeforeWrite(RestoreStage stage, RestoreProgress progress);

    void Store(RestoreStage stage, RestoreProgress progress);
}

/// <summary>
/// Carries out a restore whose plan the operator has seen. After a lost connection or a failover it makes another attempt, which
/// connects, logs in and plans anew.
/// </summary>
public sealed class ApprovedRestore(ClusterRequest request, ClusterLog log, IRestoreCheckpoint checkpoint)
{
    private volatile RestoreAttempt? _attempt;

    /// <inheritdoc cref="RestoreSource.FollowsFlush"/>
    public bool FollowsFlush { get; init; }

    /// <inheritdoc cref="RestoreAttempt.Planned"/>
    public required PlannedChanges Planned { get; init; }

    /// <summary>Whether one of its attempts has been interrupted while it wrote.</summary>
    private bool HasWritten { get; set; }

    private bool MayHaveWritten => HasWritten || _attempt?.Stage is not null;

    /// <summary>Opens a backup at a <see cref="RestoreSource.Position"/>, and restores it.</summary>
    public RestoreResult Run(string place, string? position)
    {
        log.Figures = "reading the backup";
        ClusterLog planLog = NewPlanLog();
        RestoreResult? result = null;
        var reading = WorkResult.Of(planLog.Report, () => new TransferCommands(request, planLog).Read(place, (path, files) =>
        {
            using var source = new RestoreSource(request with { Until = position, BeforeFlush = false }, planLog, path, files);
            if (source.Open(checkpoint.FindNode())) result = Run(source);
            return result?.ExitCode ?? 1;
        }));
        // A download can also fail halfway.
        RestoreResult end = result
            ?? (MayHaveWritten ? new(RestoreOutcome.Partial, 1) : new(RestoreOutcome.Refused, 1) { CouldNotBegin = true });
        return end with { Error = end.Error ?? reading.Error };
    }

    public RestoreResult Run(RestoreSource source)
    {
        for (var retries = new Retries(); ; retries.Wait())
        {
            using RestoreAttempt attempt = _attempt = new RestoreAttempt(source, NewPlanLog(), log)
            {
                Request = request with { DatabaseOption = source.Request.DatabaseOption, OnlySlots = source.Request.OnlySlots },
                Phases = RestorePhases.Execution,
                Earlier = checkpoint.BeforeAttempt(),
                FollowsFlush = FollowsFlush,
                Planned = Planned,
                AfterTrial = checkpoint.AfterTrial,
                BeforeWrite = checkpoint.BeforeWrite,
                AfterPart = checkpoint.Store,
            };
            ClusterError? planError = null;
            var execution = WorkResult.Of(log.Report, () => Execute(attempt, out planError) ? 0 : 1);
            if (execution.ExitCode == 0) return attempt.Conclude(areStepsDone: true);

            int earlierCount = retries.InterruptionCount;
            if (!attempt.WasInterrupted || !retries.AllowAnother(hasWritten: attempt.Stage is not null))
            {
                RestoreResult result = attempt.Conclude(areStepsDone: false) with
                {
                    Error = planError,
                    WasInterrupted = attempt.WasInterrupted,
                    CouldNotBegin = !MayHaveWritten && !attempt.WasInterrupted && !source.HasFailedReplay,
                };
                return HasWritten ? result with { Outcome = RestoreOutcome.Partial } : result;
            }

            // The report describes the last attempt.
            execution.WithdrawFrom(log.Report);
            log.Report.DoneSteps = 0;
            if (retries.InterruptionCount > earlierCount) log.Step(">>> The restore continues when all shards serve...");
            log.Figures = "waiting until all shards serve";
            if (attempt.Stage is not { } stage) continue;
            HasWritten = true;
            checkpoint.Store(stage, attempt.Progress);
        }
    }

    /// <inheritdoc cref="RestoreAttempt.DisconnectFailed"/>
    public void DisconnectFailed(IEnumerable<NodeView> views) => _attempt?.DisconnectFailed(views);

    // The plan has been shown, so only its errors matter.
    private ClusterLog NewPlanLog() => ClusterLog.Quiet(log.Commands);

    private bool Execute(RestoreAttempt attempt, out ClusterError? planError)
    {
        // A plan that rests on a missing reply may be wrong.
        (int exitCode, planError) = WorkResult.Of(attempt.PlanLog.Report,
            () => attempt.Plan(checkpoint.FindNode()) && !attempt.WasInterrupted && checkpoint.Admit(attempt) ? 0 : 1);
        if (exitCode != 0) return false;
        log.Figures = "copying";
        return attempt.Execute();
    }
}
