// The safety of a durable shard rests on this folder, and on the assumptions below. It knows no timeout and no peer: whatever calls its
// methods, in any order and with answers of any age, cannot lose an acknowledged write. docs/design/durable-shards.md has the argument.
//
//   Voter        what a node has promised and stored, in memory and on disk
//   Election     a candidate collects promises, and claims the newest record
//   DataReport   whether a candidate has all writes, if a commit omits one member
//   Tenure       the primary of a term changes the record, one decided change at a time
//   CommitRule   how far the stream is confirmed by enough members, how far on two copies, and the read lease
//   MoveRule     slots pass between two shards
//   Release      when a replica may drop its data
//
// The rules cannot check the following, and the exploration takes it as given. Each line names the code that must keep it true.
//
//   The fence     A member confirms only while Voter.MayConfirm allows it. ShardMember asks Membership.MayConfirm before each
//                 confirmation, and Leadership.Refresh asks for the primary. Otherwise a promise could report less than the member
//                 confirms afterwards. A candidate takes no stream at all, which Membership.CheckRole asserts.
//   The clock     The time for Tenure.TimeClaim was read after the last promise had arrived. A step reads its time before its input, so
//                 Leadership.TimeClaim waits for a later one, which Leadership.Begin asserts. Otherwise the old primary could still answer
//                 reads under the lease of the second. The rates of two clocks differ by less than the margin of ReadLease.
//   The log       Where a majority commits, a commit stands in for the primary's own file. LogProgress must pair each position of the
//                 file with an offset that covers all its writes, and asserts that it is of the same term. Otherwise a reply could
//                 leave before its commit.
//   The disk      What IMemberData.Confirmable and Voter.Saved report is found after a restart, or the member has a new life.
//   A torn end    What a member cuts off at its start was never confirmed. A disk that loses synced sectors breaks this, so Campaign
//                 first waits for a member that may have more. Those waits end: see Waits.CutEndMs and Waits.ThirdPromiseMs.
using System;

namespace Hexad.Durability;

/// <summary>The rules that a test can switch off, to see that it finds what each of them prevents.</summary>
[Flags]
internal enum Rule : long
{
    None = 0,

    /// <summary>A voter stores no record of a term below its promise.</summary>
    Promise = 1 << 0,

    /// <summary>A voter answers with what is on its disk.</summary>
    DiskFirst = 1 << 1,

    /// <summary>A candidate stores its term before it asks, so that it never uses a term twice.</summary>
    OwnTermFirst = 1 << 2,

    /// <summary>Only a life that the newest record names may claim it.</summary>
    InSync = 1 << 3,

    /// <summary>A primary changes nothing until its last record, at first its claim, is decided.</summary>
    ClaimFirst = 1 << 4,

    /// <summary>A change adds or removes at most one voter.</summary>
    OneVoter = 1 << 5,

    /// <summary>The commit offset waits for the decided set.</summary>
    WaitOld = 1 << 6,

    /// <summary>The commit offset waits for the proposed set.</summary>
    WaitNew = 1 << 7,

    /// <summary>Only confirmations of the primary's term count.</summary>
    ThisTerm = 1 << 8,

    /// <summary>A member enters the set when it has confirmed the commit offset.</summary>
    CaughtUp = 1 << 9,

    /// <summary>No member follows a primary to an earlier position.</summary>
    NeverBack = 1 << 10,

    /// <summary>A member of the set gets no snapshot.</summary>
    RemovalFirst = 1 << 11,

    /// <summary>The set names lives, not nodes.</summary>
    Life = 1 << 12,

    /// <summary>A new primary waits until the lease that it has granted has run out.</summary>
    Lease = 1 << 13,

    /// <summary>The target of a move commits the staged keys before it records the move.</summary>
    StagedFirst = 1 << 14,

    /// <summary>The source gives slots only if it has not served them since the move began.</summary>
    StillStopped = 1 << 15,

    /// <summary>The source cannot give up a move that it has proposed.</summary>
    NoReturn = 1 << 16,

    /// <summary>The source answers the target from a decided record.</summary>
    DecidedAnswer = 1 << 17,

    /// <summary>The source forgets a move only after a later record of the target than the one that had it.</summary>
    SettledFirst = 1 << 18,

    /// <summary>A replica is released only if enough other members stay in the set.</summary>
    EnoughCopies = 1 << 19,

    /// <summary>A replica learns of its release when that record is decided.</summary>
    DecidedRelease = 1 << 20,

    /// <summary>A released life does not enter the set again in that term.</summary>
    Barred = 1 << 21,

    /// <summary>A release is void for a replica that has data of a later term.</summary>
    ReleaseTerm = 1 << 22,

    /// <summary>A commit omits at most one member.</summary>
    AllButOne = 1L << 23,

    /// <summary>A commit omits no member of a set of two.</summary>
    ThreeOrMore = 1L << 24,

    /// <summary>A member confirms nothing in a term below its promise.</summary>
    Fence = 1L << 25,

    /// <summary>A candidate needs a second if a commit omits a member.</summary>
    Second = 1L << 26,

    /// <summary>A second has a life that the newest record names.</summary>
    SecondsLife = 1L << 27,

    /// <summary>The position of a second is no later than that of the candidate.</summary>
    SecondsPosition = 1L << 28,

    /// <summary>Positions are compared by term, and then by offset.</summary>
    TermFirst = 1L << 29,

    /// <summary>If the candidate or its only second has cut off a torn end, a third member is awaited.</summary>
    CutEnd = 1L << 30,

    /// <summary>A claim keeps the whole set if a commit omits a member.</summary>
    WholeClaim = 1L << 31,

    /// <summary>A new primary waits until the lease that its second has granted has run out.</summary>
    SecondsLease = 1L << 32,

    /// <summary>A set that omits a member changes only to one that would commit the commit offset.</summary>
    SetCommits = 1L << 33,

    /// <summary>Such a set returns to all, or is switched off, only when every member has the commit offset.</summary>
    QuorumCommits = 1L << 34,

    /// <summary>Before the first commit of a term, those changes wait for the marker.</summary>
    MarkerCommits = 1L << 35,

    /// <summary>A term claims no record from before its takeover.</summary>
    SameTakeover = 1L << 36,

    /// <summary>The fence is lifted only in a term that omits no member, and never will.</summary>
    UnfencedOmitsNone = 1L << 37,

    /// <summary>The fence of a promise from before a restart is never lifted.</summary>
    RestartFence = 1L << 38,

    /// <summary>Only a term that has begun waives its lease: it has outlasted the leases of all earlier terms.</summary>
    WaiverAfterBegin = 1L << 39,

    /// <summary>A waiver counts only for a claim of a record of the waiving term.</summary>
    WaiverOfClaimedTerm = 1L << 40,

    /// <summary>A term that has waived its lease never has one again, even if its handover is cancelled.</summary>
    WaiverIsFinal = 1L << 41,

    /// <summary>What a set commits below its floor is not acknowledged.</summary>
    Floor = 1L << 42,
}
