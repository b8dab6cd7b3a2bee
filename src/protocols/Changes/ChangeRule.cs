// The log of changes: one order for the writes of all shards, without a leader. This project knows no command, link or file.
// docs/design/change-log.md has the argument.
//
//   StampClock   any node: a time in milliseconds that is never below one that it has heard
//   ShardLog     a primary: puts marks into its stream, which give the writes their stamps and close stamps
//   Coverage     any member: which slots its files cover between which stamps, as their marks say
//   ReadPlan     a reader: which files answer for which slots, or that there is a gap
//   ChangePage   the member that answers: numbers the changes of closed stamps, and sorts them
//
// A stamp is closed when no further change can get it. A cut is all changes up to a closed stamp.
using System;

namespace Hexad.ChangeRules;

/// <summary>The rules that a test can switch off, to see that it finds what each of them prevents.</summary>
[Flags]
public enum ChangeRule
{
    None = 0,

    /// <summary>A node's stamp is at least each one that it has heard.</summary>
    HearStamps = 1 << 0,

    /// <summary>A mark precedes the first write under a new stamp.</summary>
    MarkWrites = 1 << 1,

    /// <summary>A successor continues from the last mark.</summary>
    ContinueStamps = 1 << 2,

    /// <summary>A node raises its stamp by itself only when it has stood still for a while.</summary>
    StandStill = 1 << 3,

    /// <summary>All parts of a transaction have the stamp of its decision.</summary>
    StampOfDecision = 1 << 4,

    /// <summary>An intent keeps its stamp open, and all later ones.</summary>
    KeepOpen = 1 << 5,

    /// <summary>A key that expires or is evicted under the exclusive lock of an intent goes at the intent's stamp.</summary>
    StampOfRemoval = 1 << 6,

    /// <summary>Other keys of its slot do not: they may have later changes.</summary>
    OnlyLockedKeys = 1 << 7,

    /// <summary>A mark closes stamps only when it is committed.</summary>
    CloseOnCommit = 1 << 8,

    /// <summary>A file is final only up to the stamp that one of its marks names as closed.</summary>
    NameClosed = 1 << 9,

    /// <summary>Marks follow a write until its stamp is named as closed.</summary>
    FollowUp = 1 << 10,

    /// <summary>A single shard counts all changes as those of slot 0.</summary>
    OneSlot = 1 << 11,

    /// <summary>A shard that stops serving slots leaves the stamp at which their history ends.</summary>
    EndAtMove = 1 << 12,

    /// <summary>The shard that gets them continues above that stamp.</summary>
    ContinueAbove = 1 << 13,

    /// <summary>What it has written to these slots when it gave them away earlier is no change.</summary>
    FreshStart = 1 << 14,

    /// <summary>Files cover only what lies above the writes that precede them.</summary>
    AboveSnapshot = 1 << 15,

    /// <summary>A flush is a change of each slot.</summary>
    FlushEachSlot = 1 << 16,

    /// <summary>A position that no file covers gets an error.</summary>
    GapIsError = 1 << 17,

    /// <summary>A shard that may have lost writes begins a new era.</summary>
    NewEra = 1 << 18,

    /// <summary>A slot is copied only while no intent names it.</summary>
    CopyWithoutIntent = 1 << 19,

    /// <summary>The copy ends its stamp.</summary>
    CopyEndsStamp = 1 << 20,
}
