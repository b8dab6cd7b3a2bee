using System;
using System.Linq;

namespace Hexad.Life;

/// <summary>
/// A simulated life with a name, given by its command line. Timing decides whether a life reaches what it is about, so further seeds are
/// played until one does. None of them may break a rule, unless a fault is planted.
/// </summary>
/// <param name="Requires">What one life must reach: events, a known fault, or the rule that a planted fault breaks.</param>
internal sealed record Regression(string Name, string Arguments, params Enum[] Requires)
{
    private const int MostLives = 12;

    public string[] CommandLine => ["--simulated", "--seed", "1", "--lives", $"{MostLives}", "--with", "None", .. Arguments.Split(' ')];

    public bool BreaksRule => Requires.Any(static required => required is Rule);

    public bool IsReachedIn(Story story) => Requires.All(required => required is Rule rule
        ? story.Violations.Exists(violation => violation.Rule == rule)
        : story.Counts.ContainsKey(required));
}

/// <summary>The named lives.</summary>
internal static class Regressions
{
    /// <summary>CI plays these. They may take two minutes of CPU time together.</summary>
    public static readonly Regression[] Short =
    [
        new("hand-run-repeats", Sharded("Reshard+Crash --with All --twice"), LifeEvent.StandbyCompared, HandRunEvent.RestoredToLatest),
        new("backup-without-settings", Sharded("BackUpSettings"), HandRunEvent.RestoredToLatest),
        new("stopped-single-shard", SingleShard("ChangeLimits+ShardCrash --everysec"), HandRunEvent.LossConfirmed),
        new("silent-primary-port", SingleShard("ExamineAtBalancer+ShardCrash --everysec"), HandRunEvent.OrdinaryPortAdvised),
        new("restore-of-a-lost-shard", Sharded("LoseShard"), HandRunEvent.LostSlotsRestored),
        new("shard-lost-after-backup-pause", Sharded("LoadLibrary+BackupDown,LoseShard"),
            HandRunEvent.LaggingBackupAwaited, HandRunEvent.LostSlotsRestored),
        new("relay-to-rebooted-primary", SingleShard("RebootPrimary"), ManagedEvent.RelayedToRebootedPrimary),
        new("standby-drain-called-off", Sharded("CancelStandbyDrain"), ManagedEvent.EmptiedShardRefilled),
        new("join-during-restore", Sharded("JoinDuringRestore"), ManagedEvent.CommandsOverlapped),
        new("rotation-without-one", Sharded("RotateWithoutOne"), ManagedEvent.RotationMissed),
        new("lost-expirations", SingleShard("RestoreAfterFlush --plant RestoreWithoutExpirations"), Rule.NoFalseOk),
        new("abandoned-rotation", SingleShard("AbandonRotation"), ManagedEvent.CommandAbandoned),
        new("abandoned-switch", SingleShard("AbandonSwitch"), ManagedEvent.CommandAbandoned),
        new("abandoned-restore", SingleShard("AbandonRestore"), ManagedEvent.CommandAbandoned),
        new("rotation-during-restore", SingleShard("RotationDuringRestore"), ManagedEvent.CommandsOverlapped),
    ];

    /// <summary>The gate plays these.</summary>
    public static readonly Regression[] Long =
    [
        new("managed-repeats", Sharded("RotateAuthority+PowerFailure,MoveBackup+BucketFailure --twice"), ManagedEvent.OperationWatched),
        new("majority", SingleShard("LoseDiskInBlackout,SwitchDefaults+SlowDisk+PowerFailure,LoseDiskInBlackout --verb Create"),
            ManagedEvent.DiskLostUnderMajority),
        new("crash-loop", Sharded("CrashLoop"), ManagedEvent.Repaired),
        new("late-steps", Sharded("TwoManagers"), ManagedEvent.LateStepRefused),
        new("unsent-history", Sharded("LeaveFailingBucket"), ManagedEvent.UnsentHistoryKept),
        new("stuck-backup", Sharded("CutOffFromBucket"), ManagedEvent.BackupTakenOver),
        new("abandoned-drain", SingleShard("AbandonDrain"), ManagedEvent.CommandAbandoned, ManagedEvent.Drained),
        new("switch-during-restore", SingleShard("SwitchDuringRestore"), ManagedEvent.CommandsOverlapped),
        new("rotation-during-switch", SingleShard("RotationDuringSwitch"), ManagedEvent.CommandsOverlapped),
        new("drain-during-rotation", SingleShard("DrainDuringRotation"), ManagedEvent.CommandsOverlapped),
        new("last-server", Sharded("RecoverLastServer --with All"), LifeEvent.LossForgiven),
        new("unpaused-restore", SingleShard("RestoreAfterFlush --plant RestoreWithoutPause"), Rule.NoLoss),
        new("unfenced-manager", Sharded("TwoManagers --plant UnfencedManager"), Rule.NoDestruction),
        new("unsynced-secret", Sharded("RotateSecrets,RotateSecrets+Blackout --plant UnsyncedSecret"), Rule.NoDeadEnd),
        new("single-shard",
            SingleShard("RotateSecrets+ServerHang,LongOutage,JoinOrDrain+ManagerKill,LoseFiles,LeakConnections,"
                + "SwitchRegions+PowerFailure,RestoreDeletedKey+BucketFailure"),
            ManagedEvent.Repaired, ManagedEvent.Drained, ManagedEvent.RestoredUnderFault),
        new("two-regions", Sharded("SwitchRegions+RegionsApart,RotateSecrets+ServerCrash,JoinOrDrain+ServerIsolation --with All"),
            LifeEvent.StandbyCompared),
    ];

    public static Regression[] All => [.. Short, .. Long];

    private static string Sharded(string episodes) => $"--shape Sharded --play {episodes}";

    private static string SingleShard(string episodes) => $"--shape SingleShard --play {episodes}";
}
