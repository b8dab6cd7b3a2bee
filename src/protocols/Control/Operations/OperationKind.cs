namespace Hexad.Control;

/// <summary>All long work of a cluster. Records store these names, so they never change. Each has a row of conflicts.</summary>
public enum OperationKind
{
    /// <summary>A kind of a later release.</summary>
    Unknown,

    Join,
    Drain,

    /// <summary>A join and a drain in one change, after which the goal has both.</summary>
    Succession,

    MemoryGrowth,
    ReplicaChange,
    Reshard,

    /// <summary>A change of size that leaves less room for the data.</summary>
    Shrink,

    Division,
    Rebalance,

    /// <summary>A command of the cluster tool, such as a backup, that keeps the slots in place.</summary>
    SlotHold,

    /// <summary>A command of the cluster tool that has paused the manager.</summary>
    ManualChange,

    /// <summary>The first copy of a standby.</summary>
    StandbyCopy,

    Import,
    CutOver,
    KeyMove,
    Restore,
    Switch,
    Rotation,

    /// <summary>The rotation after a theft.</summary>
    Theft,

    Rebuild,
    Recovery,
    Promotion,

    /// <summary>The stop of a machine, about which <c>hexad service check</c> asks.</summary>
    Stop,

    /// <summary>It changes nothing, and has no record.</summary>
    Export,
}

public enum OperationState
{
    /// <summary>A state of a later release. This release leaves such an operation alone.</summary>
    Unknown,

    Running,
    Cancelling,

    /// <summary>It has stopped halfway, and waits for the operator.</summary>
    Failed,

    Done,

    /// <summary>It has ended without an effect, or the operator has dismissed it.</summary>
    Cancelled,
}

/// <summary>Where the work of an operation can run.</summary>
public enum OperationPlace
{
    /// <summary>Only in the command that has submitted it, which has a file or credentials that the services lack.</summary>
    Terminal,

    /// <summary>Only in the service of its owner.</summary>
    OneMachine,

    AnyMachine,
}
