using System;
using System.Collections.Generic;

using Hexad.Control;

namespace Hexad.Machines;

/// <summary>Decides when a machine takes a backup to a bucket over. It counts by its own clock, and anew for each assignment.</summary>
internal sealed class BackupWatch(string machine)
{
    /// <summary>Shorter than the manager's usual delay: a new snapshot costs little, and meanwhile nothing is backed up.</summary>
    public const int LongestWaitMs = 120_000;

    private (long Number, long SinceMs)? _silence;

    /// <summary>What this machine writes, or null. A predecessor goes on until it can stop without leaving a gap.</summary>
    public BackupAssignment? ToWrite(BackupAssignment? present, BackupAssignment? running, IEnumerable<RegisteredReader> readers) =>
        present is not { IsOn: true } ? null
        : present.Machine == machine ? present
        : present.IsBucket && present.RestorableUntilMs(readers) is null ? running : null;

    /// <summary>The assignment to commit, or null. <paramref name="answers"/> asks the service of a machine.</summary>
    public BackupAssignment? Successor(
        BackupAssignment present, ClusterGoal goal, IEnumerable<RegisteredReader> readers, Func<string, bool> answers, long nowMs)
    {
        if (!present.IsBucket || present.Machine == machine || goal.Find(machine) is not { Stays: true }) return null;
        if (goal.Find(present.Machine) is { Stays: true })
        {
            // While a shard is down, a backup may be silent on any machine.
            bool lives = present.ReaderIn(readers)?.IdleMs < BackupAssignment.SilenceMs || answers(present.Machine);
            _silence = lives ? null : _silence?.Number == present.Number ? _silence : (present.Number, nowMs);
            if (_silence is not { } silence || nowMs - silence.SinceMs < Math.Min(goal.DelayMs, LongestWaitMs)) return null;
        }

        return BackupAssignment.After(present, machine, present.Target);
    }
}
