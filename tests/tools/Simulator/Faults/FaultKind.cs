namespace Hexad.Simulator.Faults;

/// <summary>What can go wrong, or be done by an operator, in a schedule.</summary>
public enum FaultKind
{
    KillProcess,
    KillPrimary,
    QuickRestart,
    PowerFailure,
    ShardPowerFailure,
    CrashInScript,
    KillEverything,
    PowerFailureEverywhere,
    StopGracefully,
    StopEverything,
    RollingRestart,
    PauseProcess,
    PauseShard,
    Split,
    IsolateMachine,
    IsolatePrimary,
    OneWayCut,
    LossyPaths,
    SlowPaths,
    StalledFlows,
    ResetConnections,
    RejectBusPort,
    ResetBus,
    SlowDisk,
    FullDisk,
    SyncErrors,
    FullMember,
    StalledMember,
    FailingMember,
    EndlessScript,
    TornConfig,
    ClockStep,
    ClockDrift,
    ManualFailover,
    ForcedFailover,
    Takeover,
    MovedSlot,
    MigratedSlots,
    ContestedElection,
    LaggingReplica,
    LatePrimaryLoss,
    ChangedVoters,
    NewAddresses,
    ChangedSecret,

    /// <summary>From here on, only durable clusters have them.</summary>
    SwitchedDurability,
    ReplacedMember,
    MovedMember,
    KillShard,
    ShrunkSet,
    LostVoter,
    MeddledMember,
    ReloadedData,
    DeletedData,
    StoppedShard,

    /// <summary>From here on, only clusters with transactions across shards have them, durable or not.</summary>
    LossInTransaction,
    HandOverInTransaction,
    DelayInTransaction,
    MoveInTransaction,
    PauseInTransaction,
    LateYes,
    LateCommit,
    LateRequest,

    /// <summary>It has an episode of its own, since it checks the healthy shards.</summary>
    SickShard,

    /// <summary>It has an episode of its own, since one server has no faults.</summary>
    ComparedPort,

    /// <summary>It joins an episode of each durable cluster that has append-only files.</summary>
    FlippedBit,

    /// <summary>From here on, only clusters that begin with majority commits have them.</summary>
    LaggingMember,
    SwitchedQuorum,
    UnreachablePrimary,
}
