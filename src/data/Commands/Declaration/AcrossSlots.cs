namespace Hexad.Commands;

/// <summary>
/// How <c>primary-port</c> runs a call whose keys are in several slots: how it splits the call, and how it merges the replies.
/// </summary>
public enum AcrossSlots : byte
{
    /// <summary>The command has one key at most, or runs a script.</summary>
    None,

    /// <summary>It is refused.</summary>
    Refused,

    /// <summary>Each shard gets the call with its own keys. The replies are counts, which are added (DEL).</summary>
    SplitAndSum,

    /// <summary>The same, and the replies are arrays with an element for each key (MGET).</summary>
    SplitAndCollect,

    /// <summary>The same, and all replies are equal (MSET).</summary>
    SplitAndAgree,

    /// <summary>It runs with only the first key that exists (BLPOP, ZMPOP).</summary>
    PopFirst,

    /// <summary>It becomes a pop and a push (LMOVE).</summary>
    MoveElement,

    /// <summary>It becomes SREM and SADD (SMOVE).</summary>
    MoveMember,

    /// <summary>It sets all its keys or none, by which of them exist (MSETNX).</summary>
    SetAllOrNone,

    /// <summary>It runs for each stream, with the ID of that stream (XREAD).</summary>
    ReadStreams,

    /// <summary>It runs on copies of the values, and what it has changed is stored (RENAME, SUNIONSTORE).</summary>
    Compute,
}
