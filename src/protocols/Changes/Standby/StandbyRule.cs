// The standby: a durable cluster that follows the log of changes of another. docs/design/regions.md has the argument.
//
//   StandbyRecord   an entry of a shard's stream
//   StandbyState    any member: what the records say, with the changes that are stored and not applied
//   StandbyShard    a primary: decides what is pulled, stored and applied, and when its role changes
//   StandbyView     any node: what follows from the reports of all shards
//
// Each slot has a stored stamp, which never goes back, also when the slot moves. So no report is ever too high, and the least stamp of
// all slots can be applied everywhere.
using System;

namespace Hexad.ChangeRules;

/// <summary>The rules that a test can switch off, to see that it finds what each of them prevents.</summary>
[Flags]
public enum StandbyRule
{
    None = 0,

    /// <summary>A shard stores only whole stamps.</summary>
    WholeStamps = 1 << 0,

    /// <summary>It skips the changes that a slot has from its copy, or from its former shard.</summary>
    SkipStored = 1 << 1,

    /// <summary>A report leaves when what it says is committed.</summary>
    ReportCommitted = 1 << 2,

    /// <summary>A shard applies only up to the least stamp that all slots have stored.</summary>
    ApplyLeast = 1 << 3,

    /// <summary>A full window still admits the next stamp of the slots that are furthest behind.</summary>
    AdmitOneStamp = 1 << 4,

    /// <summary>A shard that refuses writes neither expires nor evicts.</summary>
    KeepKeys = 1 << 5,

    /// <summary>A slot moves only when all its stored changes are applied.</summary>
    ApplyBeforeMove = 1 << 6,

    /// <summary>A standby is not promoted below the stamp of a copy.</summary>
    AboveCopies = 1 << 7,

    /// <summary>That stamp moves with the slots.</summary>
    CarryCopyStamp = 1 << 8,

    /// <summary>A shard opens only when all have committed that they pull no more.</summary>
    StopFirst = 1 << 9,

    /// <summary>And when all have applied the stamp.</summary>
    ApplyRest = 1 << 10,

    /// <summary>A source names its last stamp only when its transactions have ended.</summary>
    FinishTransactions = 1 << 11,

    /// <summary>A planned promotion waits for that stamp.</summary>
    AwaitLastStamp = 1 << 12,

    /// <summary>A former source follows without a copy only if it has no write above the stamp of the promotion.</summary>
    NoLaterWrites = 1 << 13,

    /// <summary>A promotion that is no cut begins another era, so that the former source cannot follow without a copy.</summary>
    EraOfForce = 1 << 14,
}
