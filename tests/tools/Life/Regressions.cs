namespace Hexad.Life;

/// <summary>Simulated lives with a name, given by their command line. Unless it says otherwise, they must break no rule.</summary>
internal sealed record Regression(string Name, string Arguments)
{
    /// <summary>The known fault that one of the lives must meet.</summary>
    public KnownFault Expects { get; init; }

    /// <summary>The rule that one of the lives must break, because of a planted fault.</summary>
    public Rule? Breaks { get; init; }
}

/// <summary>The lives that CI plays. The hand-run ones may take one minute together, and the managed ones four.</summary>
internal static class Regressions
{
    public static readonly Regression[] ByHand =
    [
        new("hand-run-repeats", "--by-hand --seed 2 --episodes 1 --with All --twice"),
        new("backup-without-settings", "--by-hand --seed 2 --episodes 1 --operations BackUpSettings --faults none"),
        new("stopped-single-shard", "--by-hand --seed 11 --episodes 2 --with None --operations ChangeLimits --faults ShardCrash"),
        new("silent-primary-port", "--seed 820012 --only 12,12.1"),
        new("restore-of-a-lost-shard", "--by-hand --seed 80 --lives 3 --episodes 1 --with None --operations LoseShard --faults none"),
        new("shard-lost-after-backup-pause", "--seed 980004 --only 9,10,10.1,11"),
        new("hand-run-seeds", "--by-hand --seed 30 --lives 2"),
    ];

    public static readonly Regression[] Managed =
    [
        new("managed-repeats",
            "--shape Sharded --seed 1 --episodes 2 --with Backup --operations RotateAuthority,MoveBackup --in-order --twice"),
        new("relay-to-rebooted-primary", "--seed 830017 --only 2,2.1,3,3.1,3.3"),
        new("standby-drain-called-off", "--seed 950010 --episodes 4"),
        new("crash-loop", Alone("CrashLoop")),
        new("join-during-restore", Alone("JoinDuringRestore")),
        new("late-steps", Alone("TwoManagers")),
        new("unsent-history", Alone("LeaveFailingBucket")),
        new("stuck-backup", Alone("CutOffFromBucket")),
        new("rotation-without-one", Alone("RotateWithoutOne")),
        new("unfenced-manager", $"{Alone("TwoManagers")} --plant UnfencedManager --lives 5") { Breaks = Rule.NoDestruction },
        new("unsynced-secret",
            "--shape Sharded --with None --operations RotateSecrets --faults PowerFailure --plant UnsyncedSecret --lives 5")
        {
            Breaks = Rule.NoDeadEnd,
        },
        new("lost-expirations", $"{Alone("RestoreAfterFlush")} --plant RestoreWithoutExpirations --lives 5") { Breaks = Rule.NoFalseOk },
        new("managed-seeds", "--shape Sharded --seed 22 --lives 2"),
        new("single-shard", "--shape SingleShard --with All --episodes 7 --in-order --operations "
            + "RotateSecrets,LongOutage,JoinOrDrain,LoseFiles,LeakConnections,SwitchRegions,RestoreDeletedKey"),
        new("two-regions", "--shape Sharded --with All --episodes 3 --operations SwitchRegions,RotateSecrets,JoinOrDrain --in-order"),
    ];

    public static Regression[] All => [.. ByHand, .. Managed];

    private static string Alone(string operation) => $"--shape Sharded --with None --episodes 1 --operations {operation} --faults none";
}
