// Transactions across shards: two-phase commit with locks. This project knows no command, link or file. Whatever calls it, in any order
// and with timeouts at any point, cannot break a transaction in two. docs/design/one-server.md has the argument.
//
//   Attempt       the client's node: takes the locks, reads, and hands the transaction to its coordinator
//   Coordinator   one of the written shards: has the others prepare, decides, and has them commit
//   Participant   any primary: locks, stores an intent to prepare, and runs its part to commit
//   OpenParts     what a node has of open transactions, in memory and as data
//   LockTable     shared and exclusive locks on keys and on slots, granted in order of arrival
//
// A part is what a transaction does on one shard. Commands cannot be undone, so a part runs only after the decision.
// Commit is the second phase. Writes are replicated when they have passed the commit point of their node, where its replies wait.
using System;

namespace Hexad.TransactionRules;

/// <summary>The rules that a test can switch off, to see that it finds what each of them prevents.</summary>
[Flags]
public enum TransactionRule
{
    None = 0,

    /// <summary>A message leaves only when the state that it reports is committed, and its sender is still the primary.</summary>
    CommitFirst = 1 << 0,

    /// <summary>A node refuses a request for a slot that it does not serve.</summary>
    OwnSlots = 1 << 1,

    /// <summary>A coordinator that answers an inquiry with "no" aborts the transaction.</summary>
    AbortOnInquiry = 1 << 2,

    /// <summary>A participant never drops an intent by itself: it asks the coordinator.</summary>
    AskCoordinator = 1 << 3,

    /// <summary>A participant gets one Prepare for each id.</summary>
    PrepareOnce = 1 << 4,

    /// <summary>Whatever can refuse a part is checked before "yes", and not afterwards.</summary>
    CheckFirst = 1 << 5,

    /// <summary>A decision is deleted only when every participant has committed.</summary>
    KeepDecision = 1 << 6,

    /// <summary>A slot does not move while a transaction names it.</summary>
    HoldMoves = 1 << 7,

    /// <summary>Locks that are only in memory count only if they have been held until all were granted.</summary>
    ConfirmLocks = 1 << 8,

    /// <summary>A lock on a key is also an intention lock on its slot, and so conflicts with a lock on the whole slot.</summary>
    IntentionLocks = 1 << 9,
}
