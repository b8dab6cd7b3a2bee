namespace Hexad.ClusterTool;

/// <summary>The kinds of losses. Scripts match their names, so those never change.</summary>
public enum LossCode
{
    // Of service.
    MachineNeeded, ClientsLockedOut, MachineTooSmall, RegionForgotten, RiskyResize, Division, OperationDisturbed, SwitchAborted,

    // Of backups.
    BackupEnds, HistoryDeleted, HistoryNotUploaded,

    // Of imports and exports.
    TargetOverwritten, TargetKeepsKeys, TargetLacksData, TargetEvicts, WritesNotExported,
    ImportObstacle, SourceWrites, SourceNotFollowed, SourceStaysOpen, SourceLost, OnlyCopy,

    // Of recoveries and restores.
    NewerDataUnreachable, KeysReturn, TwoSidesWrite, HistoryNotRead, KeysReplaced, CopyIncomplete,
}

/// <summary>Data or service that a command would lose, since it has no safe way. See <see cref="LossCheck"/>.</summary>
/// <param name="Code">Its kind.</param>
/// <param name="Description">What is lost, and how to avoid that.</param>
/// <param name="Option">The option that accepts it, as the user writes it. That is <c>--yes</c> only if no data is lost.</param>
/// <param name="IsAccepted">Whether the command has that option.</param>
public sealed record Loss(LossCode Code, string Description, string Option, bool IsAccepted);
