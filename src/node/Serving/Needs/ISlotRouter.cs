using System;
using Hexad.Commands;
using Hexad.Keyspace;
using Hexad.Wire.Resp;

namespace Hexad.Serving;

/// <summary>Decides whether this node serves the keys of a call. Each method returns the error if it does not, else null.</summary>
public interface ISlotRouter
{
    /// <summary>Whether the node has not served its slots since its start, and must not change them.</summary>
    bool HasYetToServe { get; }

    /// <summary>The slot of the last transaction that was looked at; -1 if it had no keys.</summary>
    int TransactionSlot { get; }

    /// <summary>For a call of a client; <paramref name="firstKey"/> is the hash of its first key, if that is known.</summary>
    string? Redirection(Session session, CommandRow row, in Arguments call, KeyHash firstKey);

    /// <summary>For EXEC.</summary>
    string? Redirection(Session session, Transaction transaction);

    /// <summary>For a client that is blocked on a key.</summary>
    string? BlockedRedirection(Session session, CommandRow row, ReadOnlySpan<byte> key);

    /// <summary>For a call of a script; <paramref name="slot"/> is that of its keys, or -1.</summary>
    string? ScriptRefusal(Session session, CommandRow row, in Arguments call, out int slot);

    /// <summary>The slot that a call counts for in the statistics, or -1.</summary>
    int SlotOf(Session session, CommandRow row, in Arguments call);
}
