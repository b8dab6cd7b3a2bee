// Transactions across shards: two-phase commit with locks on slots. This project knows no command, link or file. Whatever calls it, in any
// order and with timeouts at any point, cannot break a transaction in two. Decision 151 has the argument.
//
//   Attempt       the client's node takes the locks, looks, and hands the transaction to its home
//   Participant   a primary locks, stores intents, and runs its parts
//   Home          the primary of the lowest written slot asks the others, decides, and tells them
//   OpenParts     what a node has of open transactions, in memory and as data
//   LockTable     shared and exclusive locks on slots, granted in order of arrival
using System;

namespace Hexad.TransactionRules;

/// <summary>The rules that a test can switch off, to see that it finds what each of them prevents.</summary>
[Flags]
public enum TransactionRule
{
    None = 0,

    /// <summary>A message leaves only when the state that it reports is committed, and its sender is still the primary.</summary>
    CommitFirst = 1 << 0,

    /// <summary>A node refuses a message for a slot that it does not serve.</summary>
    OwnSlots = 1 << 1,

    /// <summary>Only a note can become a decision, and it ends when the home answers "no".</summary>
    NoteDecides = 1 << 2,

    /// <summary>A node never drops an intent by itself: it asks the home.</summary>
    AskHome = 1 << 3,

    /// <summary>A shard is asked once for each id.</summary>
    AskedOnce = 1 << 4,

    /// <summary>Whatever can refuse a part is checked before "yes", and not afterwards.</summary>
    CheckFirst = 1 << 5,

    /// <summary>A decision is deleted only when every other shard has said "done".</summary>
    KeepDecision = 1 << 6,

    /// <summary>A slot does not move while a transaction names it.</summary>
    HoldMoves = 1 << 7,

    /// <summary>Locks that are only in memory count only if they have been held until all were granted.</summary>
    ConfirmLocks = 1 << 8,
}
