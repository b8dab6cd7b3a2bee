// A machine takes a backup to a bucket over only with a proof that it can read the logs and upload. The writer is then
//
//   gone    its machine leaves the cluster, or its backup and its service have been silent for the wait     one proof
//   stuck   the restorable time stands still                                                                 two proofs, a grace apart
//
// When an outage of the bucket or of a shard ends, the first proof can pass before the writer has recovered. The grace is for that.
using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Control;

namespace Hexad.Machines;

/// <summary>What a node knows about the cluster's own backup. Its time advances only in a region that takes writes.</summary>
internal sealed record BackupObservation(
    BackupAssignment Assignment, ClusterGoal Goal, IReadOnlyList<RegisteredReader> Readers, bool TakesWrites);

/// <summary>Decides when a machine takes the backup over. It counts by its own clock, and anew for each assignment.</summary>
internal sealed class TakeoverWatch(string machine)
{
    /// <summary>Shorter than the manager's usual delay: a new snapshot costs little, and meanwhile nothing is backed up.</summary>
    public const int LongestWaitMs = 120_000;

    /// <summary>An idle backup uploads once a minute. One that reports no failure may be busy with a snapshot after a gap.</summary>
    public const int StandstillMs = 70_000, UnexplainedStandstillMs = 900_000;

    public const int GraceMs = 45_000, RetryMs = 10_000;

    private const int MaxDoublings = 8;

    private (long Number, long? UntilMs)? _progress;
    private long? _silentSinceMs;
    private long _progressAtMs, _proofAtMs, _lastWorkingNumber;
    private Writer _writer;

    private enum Writer
    {
        Working,
        Gone,
        Stuck,

        /// <summary>It is stuck, and the first proof has passed.</summary>
        InGrace,
    }

    /// <summary>What a machine writes, or null. A predecessor goes on until it can stop without leaving a gap.</summary>
    public static BackupAssignment? ToWrite(
        string address, BackupAssignment? present, BackupAssignment? running, IEnumerable<RegisteredReader> readers)
    {
        if (present is not { IsOn: true }) return null;
        if (present.Machine == address) return present;
        return present.IsBucket && present.RestorableUntilMs(readers) is null ? running : null;
    }

    /// <summary>Whether to try the logs and the bucket now. <paramref name="askService"/> asks the writer's machine.</summary>
    public bool IsProofDue(BackupObservation observation, Func<ServiceHealth> askService, long nowMs)
    {
        NoteProgress(observation, nowMs);
        Writer judged = Judge(observation, askService, nowMs);
        if (judged != _writer && (judged, _writer) != (Writer.Stuck, Writer.InGrace)) (_writer, _proofAtMs) = (judged, nowMs);
        return _writer != Writer.Working && nowMs >= _proofAtMs;
    }

    /// <summary>Takes the result of a proof that was due, and returns whether to take over now.</summary>
    public bool NoteProof(bool hasPassed, long nowMs)
    {
        if (_writer == Writer.Working) throw new InvalidOperationException("No proof was due");
        if (hasPassed && _writer == Writer.Stuck)
        {
            (_writer, _proofAtMs) = (Writer.InGrace, nowMs + GraceMs);
            return false;
        }

        if (!hasPassed && _writer == Writer.InGrace) _writer = Writer.Stuck;
        _proofAtMs = nowMs + RetryMs;
        return hasPassed;
    }

    private void NoteProgress(BackupObservation observation, long nowMs)
    {
        (long number, long? untilMs) = (observation.Assignment.Number, observation.Assignment.RestorableUntilMs(observation.Readers));
        if (_progress is null || untilMs is not null || !observation.TakesWrites) _lastWorkingNumber = number;
        if (_progress?.Number != number) _silentSinceMs = null;
        if (_progress != (number, untilMs) || !observation.TakesWrites) _progressAtMs = nowMs;
        _progress = (number, untilMs);
    }

    private Writer Judge(BackupObservation observation, Func<ServiceHealth> askService, long nowMs)
    {
        (BackupAssignment present, ClusterGoal goal) = (observation.Assignment, observation.Goal);
        if (!present.IsBucket || present.Machine == machine || goal.Find(machine) is not { Stays: true }) return Writer.Working;
        if (goal.Find(present.Machine) is not { Stays: true }) return Writer.Gone;

        // While a shard is down, a backup may be silent on any machine.
        bool reports = present.ReaderIn(observation.Readers)?.IdleMs < BackupAssignment.SilenceMs;
        _silentSinceMs = reports || askService().Answers ? null : _silentSinceMs ?? nowMs;
        if (nowMs - _silentSinceMs >= Math.Min(goal.DelayMs, LongestWaitMs)) return Writer.Gone;

        // A cause that the proof misses would send the backup round the machines, so each takeover in vain doubles the wait.
        int doublings = (int)Math.Clamp(present.Number - _lastWorkingNumber, 0, MaxDoublings);
        long standstillMs = nowMs - _progressAtMs;
        if (standstillMs < StandstillMs << doublings) return Writer.Working;

        // A first snapshot takes as long as it takes, on any machine.
        if (!reports || (_progress?.UntilMs is not null && standstillMs >= UnexplainedStandstillMs)) return Writer.Stuck;
        bool fails = askService().IsFailing(DutyKind.Backup);
        return fails ? Writer.Stuck : Writer.Working;
    }
}
