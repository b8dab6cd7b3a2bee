namespace Hexad.Control;

/// <summary>How much a finding matters, from the least to the most.</summary>
public enum Severity
{
    /// <summary>It may be on purpose, or needs nothing yet. <c>doctor</c> still exits with 0.</summary>
    Note,

    /// <summary>Clients or data may be affected later.</summary>
    Risk,

    /// <summary>They are affected now.</summary>
    Fault,
}

/// <summary>The kinds of findings. Scripts and alerts match their names, so those never change.</summary>
public enum FindingCode
{
    BackupBehind, BackupNotUploaded, BackupLacksSettings,
    BackupIdle, BusBlocked, CannotStore, CertificateExpires, ClocksDiffer, CountedAsFailed, EmptyPrimary, FailedReplay, FewVoters,
    ForeignReplica, GroupsChanging, GroupsDiffer, KeptData, Loading, LogNotStored, LogOff, LoginRefused, LongScript, MachineAbsent,
    MemoryFull, MixedVersions, NoBackup, NoMajority, NoMasterauth, NoPersistence, NoPrimary, NoReplica, NoZone, NodeAbsent, NodesDown,
    NotDurable, NotExamined, NotInSync, NotYetDurable, OneCopy, OpenSlots, OpenTransaction, OptionDiffers, OutageRisk, ReaderAtRisk,
    ReplicaDisconnected, ShardLost, ShardReturned, ShardStopped, SidesDiffer, StampsAhead, StandbyBehind, StandbyStopped, StrayKeys,
    SwitchUnfinished, ThreadSaturated, TooManyThreads, UncoveredSlots, UnevenKeys, UnevenMemory, UnevenPrimaries, UserDiffers,
    AwaitsFacts, ReaderSilent, ClientBuffers, SlowMember,
    ManagerAbsent, ManagerPaused, ManagerWaits, ManagerWorks,
    TwoSidesWrite, Importing, KeysApart, RevocationPending, StandbyOwnUsers, RegionAbsent, RegionForgotten,
    NodeRemoved, ManagerFails, RenewalRefused,
    LongCommand, NodeBusy, CommitDiffers, BelowFloor, OutdatedMember,

    // Only "hexad scale" has these.
    NextStep, ClusterBusy, MachineTooSmall, TooFewMachines, CallsWouldFail, GroupTooLarge, DataTooLarge,

    // Only "hexad service check" has these.
    MachineNeeded, CannotRestart,

    // Only "hexad status" has these.
    AwaitsMachines, SetupUnfinished, SetupFailing, ServiceStopped, ClusterNotExamined, NotManaged, MachineJoining, MachineLeaving,
    ShardDividing, StandbyNotReady,
    MachinePartlyUp, DutyFailing, DutyCrashed, FewCopies, FewSpares, BackupStopped, OldSecretAccepted, UnknownGoal,
    SecretsUnconfirmed, MachineShutOut, BackupNotPruned,
    MemoryFilling, MemoryUnused, StandbyTooSmall, Resizing, ResizeUndone, TwoCopies,
    ImportStuck, ImportNeedsConsent, CutOverUnfinished, OperationRunning, OperationFailed, ClientsPaused,
    BadConfiguration, EditIgnored, EditAwaitsRestart,
    AddressAbsent, AddressChanging, RemovalDisputed, TheftUnfinished, BackupShortens, BackupLacksObjects, BackupCheckFailed,
    FilesSetAside, NodeShutDown, NodeFailing, DamagedCopy, DamagedSecret, UnfitCertificate, KeysLost,
    OfLaterRelease, MemoryOvercommitted, DiskFull, WritesRefused, WritesWait, ClientsRefused, WeakSetting,
    AllListsRedelivered, SecretDiffers, SettingDiffers,
    ListsAdded, ListsNotRedelivered,
    BackupKeyUnsaved, BackupNotContinued, AwaitsStandby, SourceStaysOpen, Conflicts,
}

/// <summary>Something that is wrong.</summary>
/// <param name="Severity">How much it matters.</param>
/// <param name="Code">Its kind.</param>
/// <param name="Subject">The addresses of its nodes, or the name of a machine, user or option; empty for the whole cluster.</param>
/// <param name="Problem">What is wrong.</param>
/// <param name="Reason">Why it matters; empty if that is plain.</param>
/// <param name="Remedy">The command or option that mends it.</param>
public sealed record Finding(Severity Severity, FindingCode Code, string Subject, string Problem, string Reason, Remedy Remedy)
{
    /// <summary>The kind of finding under which <c>hexad status</c> has folded this one; null if it stands alone.</summary>
    public FindingCode? Follows { get; init; }

    /// <summary>What programs get, in JSON and as labels of a metric: <c>code=node-absent</c>.</summary>
    public (string Name, string Value)[] Labels => [("code", Codes.Of(Code)), ("severity", Codes.Of(Severity)), ("subject", Subject)];

    public static Finding Fault(FindingCode code, string subject, string problem, string reason, Remedy remedy) =>
        new(Severity.Fault, code, subject, problem, reason, remedy);

    public static Finding Risk(FindingCode code, string subject, string problem, string reason, Remedy remedy) =>
        new(Severity.Risk, code, subject, problem, reason, remedy);

    public static Finding Note(FindingCode code, string subject, string problem, string reason, Remedy remedy) =>
        new(Severity.Note, code, subject, problem, reason, remedy);

    /// <summary>What people get, in one line.</summary>
    public string ToLine() => $"{Problem} {Reason} To fix it: {Remedy}";
}
