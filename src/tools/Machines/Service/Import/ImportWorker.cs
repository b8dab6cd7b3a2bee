using System;
using System.IO;
using System.Threading.Tasks;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Transfer;

namespace Hexad.Machines;

/// <summary>
/// The process that carries an <see cref="ImportGoal"/> out, with one job for the copy and one for its end. The transfer survives a kill
/// at any point, so the process simply exits when the goal names another worker, or its standard input ends.
/// </summary>
internal sealed class ImportWorker(MachineDirectory machine, ToolConsole output) : IDisposable
{
    /// <summary>Its argument after <c>hexad service</c>.</summary>
    public const string Verb = "import";

    private const int ObserveMs = 300, EndAgainMs = 2000;

    // Each try can make the source write a snapshot.
    private const int FirstRetryMs = 4000, LongestRetryMs = 600_000;

    // A large snapshot takes minutes to write.
    private const int FollowStallMs = 30_000, CopyStallMs = 600_000;

    private readonly NodeSession _node = new(machine, NodeSession.AllNodesOf(machine));
    private readonly string? _password = machine.Login.Password;

    // A scan or a file waits for this. If it opened the cluster in the stage Starting, the next worker could not know that it is done.
    private readonly TaskCompletionSource _isRunning = new();
    private string? _name;
    private ImportJob? _copy, _end;
    private ImportProgress _progress = new(), _endProgress = new();
    private ImportReading _beforeProgress = new(ImportPhase.Starting);
    private int _retryMs = FirstRetryMs;
    private string? _endFailure;
    private (ImportPhase? Phase, long AtMs) _reported;

    public int Run()
    {
        output.OutlivesOutput = true;
        WorkerFolder.Use(machine);
        Task inputEnd = Ambient.Spawn(() => output.Input.CopyTo(Stream.Null));
        using var journal = new DutyLog("import", output);
        string? failure = null;
        // A rotation closes the jobs' connections. A new worker begins at once, whereas a failed job would pause first.
        for (; !inputEnd.IsCompleted && machine.Login.Password == _password; Ambient.Wait(inputEnd, ObserveMs))
        {
            try
            {
                if (!Advance(ImportObservation.Read(_node))) break;
                failure = null;
            }
            catch (Exception e) when (MachineException.IsExpected(e))
            {
                if (e.Message != failure) new ToolConsole(Stream.Null, journal, journal).WriteError($"{failure = e.Message}\n");
            }
        }

        return 0;
    }

    public void Dispose() => _node.Dispose();

    // False if this worker has nothing more to do.
    private bool Advance(ImportObservation observation)
    {
        if (observation.Goal is not { NeedsWorker: true } goal || goal.Machine != machine.Settings.Address) return false;
        if ((_name ??= goal.Worker) != goal.Worker || !goal.CanRunOn(goal.Machine)) return false;
        ImportGoal next = goal.Stage switch
        {
            ImportStage.Starting or ImportStage.Running => AdvanceCopy(goal, observation),
            _ => AdvanceEnd(goal, observation),
        };
        if (next == goal) Report(goal, observation);
        else if (observation.TryStore(_node, next)) (_end, _endFailure) = (null, null);
        return true;
    }

    private ImportGoal AdvanceCopy(ImportGoal goal, ImportObservation observation)
    {
        // The reply to the change of the stage may have been lost.
        (_end, _endFailure) = (null, null);
        if (goal.Stage == ImportStage.Running) _isRunning.TrySetResult();
        else if (_copy is not null && ImportObservation.IsImporting(_node)) return goal.In(ImportStage.Running);

        if (_copy is { HasEnded: true } ended)
        {
            if (ended.Reached is { } stage and not ImportStage.Watching) return goal.In(stage, OutcomeOf(ended, goal));
            // A scan that has noticed writers could pass by chance at a later try.
            bool isSingleCopy = goal is { Stage: ImportStage.Running, Method: not ImportMethod.Stream };
            if (isSingleCopy && _progress.Last?.Phase == ImportPhase.Copying)
                return WithoutUsedOptions(goal).In(ImportStage.Stopped, ended.Error);
        }

        ImportGoal next = WithoutUsedOptions(goal);
        if (next == goal) KeepCopying(goal, observation);
        return next;
    }

    private ImportGoal WithoutUsedOptions(ImportGoal goal) => _progress.Last?.Phase switch
    {
        // Other shards of the source may have yet to be copied.
        ImportPhase.Copying when goal.Method == ImportMethod.Stream => goal with { CopiesSettings = false },
        ImportPhase.Copying or ImportPhase.Following => goal with { CopiesSettings = false, DropsCopy = false },
        ImportPhase.NeedsConsent => goal with { DropsCopy = false },
        _ => goal,
    };

    private void KeepCopying(ImportGoal goal, ImportObservation observation)
    {
        if (_copy is { HasEnded: false } || !goal.CanBeReadOn(goal.Machine)) return;
        if (_copy is { Reached: null } failed)
        {
            // This job also ends an abandoned cut-over.
            if (Ambient.NowMs - failed.EndedAtMs < (observation.HasOpenCutOver ? FirstRetryMs : _retryMs)) return;
            bool hasLasted = failed.EndedAtMs - _beforeProgress.TakenAtMs > LongestRetryMs;
            // Without any progress it has not got as far as a snapshot.
            _retryMs = hasLasted || _progress.Last is null ? FirstRetryMs : Math.Min(2 * _retryMs, LongestRetryMs);
        }

        _beforeProgress = _copy is { Reached: null } ? CopyReading() with { TakenAtMs = Ambient.NowMs } : new(ImportPhase.Starting);
        _progress = new ImportProgress();
        var work = new ImportWork(machine, _node.Node, goal);
        _copy = new ImportJob(output, log => work.Copy(_progress, whenClosed: () => Ambient.Wait(_isRunning.Task), log));
    }

    private ImportGoal AdvanceEnd(ImportGoal goal, ImportObservation observation)
    {
        if (goal.Stage == ImportStage.CuttingOver && !observation.IsOpening && _copy is not { HasEnded: true, Reached: not null })
            KeepCopying(goal, observation);
        if (_end is { HasEnded: true } ended)
        {
            if (ended.Reached is { } stage && stage != goal.Stage)
                return goal.In(stage, OutcomeOf(ended, goal)) with { RefusedLoss = ended.RefusedLoss };
            _endFailure = ended.Reached is null ? ended.Error : null;
            if (Ambient.NowMs - ended.EndedAtMs > EndAgainMs) _end = null;
        }

        if (_end is not null) return goal;
        _endProgress = new ImportProgress();
        var work = new ImportWork(machine, _node.Node, goal);
        _end = new ImportJob(output, log => work.End(_endProgress, log));
        return goal;
    }

    private string OutcomeOf(ImportJob job, ImportGoal goal) => SourceSecrets.WithPlaceholders(job.Output, machine, goal);

    private void Report(ImportGoal goal, ImportObservation observation)
    {
        ImportReading reading = _endFailure is not null ? Waiting(_endFailure) : CopyReading();
        if (reading.Phase == _reported.Phase && Ambient.NowMs - _reported.AtMs < WorkerReport.EveryMs) return;
        var report = new WorkerReport(goal.Worker, Ambient.UnixMs, reading)
        {
            Step = _end is null ? null
                : _endProgress.Setback is { } setback ? $"{_endProgress.Step}. An attempt has failed: {setback.TrimEnd('.')}"
                : _endProgress.Step,
            HasFailed = _copy is { HasEnded: true, Reached: null },
            IsCutOff = reading.Phase == ImportPhase.Waiting && !ImportAssignment.ReachesSource(machine, goal),
        };
        if (observation.TryStore(_node, report)) _reported = (reading.Phase, Ambient.NowMs);
    }

    private ImportReading CopyReading()
    {
        ImportReading last = _progress.Last ?? _beforeProgress;
        if (_copy is null || _progress.Last?.Phase == ImportPhase.NeedsConsent) return last;
        if (_copy is { HasEnded: true, Reached: null }) return Waiting(_copy.Error);
        long ageMs = Ambient.NowMs - last.TakenAtMs;
        bool hasStalled = last.Phase != ImportPhase.Waiting && ageMs > (last.Phase == ImportPhase.Following ? FollowStallMs : CopyStallMs);
        return hasStalled ? Waiting($"It has made no progress for {ageMs / 1000} s.") : last;
    }

    private static ImportReading Waiting(string reason) => new(ImportPhase.Waiting) { Reason = reason };
}
