using System;
using Hexad.Commands;
using Hexad.Wire.Bus;
using Hexad.Wire.Resp;

namespace Hexad.Serving;

/// <summary>The log of changes, while it is on for this node's shard.</summary>
public interface IChangeLog
{
    /// <summary>The stamp that messages to other nodes carry.</summary>
    long LastStamp { get; }

    /// <summary>The stamp for an intent or a decision that is stored now.</summary>
    long ReadStamp();

    /// <summary>Takes the stamp of a message. False if it is none.</summary>
    bool TryHear(long stamp);

    /// <summary>Precedes each unit of writes, so that its mark reaches the stream and the file first.</summary>
    void BeforeWrite();

    /// <summary>The command that runs a call: XREAD and XRANGE on the stream of changes have one of their own.</summary>
    CommandRow RowFor(CommandRow row, in Arguments call);

    /// <summary>Whether a replica has to write a command of its stream to its file as it is, so that all files count alike.</summary>
    bool IsCopied(in Arguments call);

    /// <summary>The next command that is propagated removes a key or fields, for which no client has asked.</summary>
    void LabelRemoval(int database, ReadOnlySpan<byte> key, bool isEviction);

    /// <summary>The running command changes a key that it does not name.</summary>
    void LabelLinkedKey(int database, ReadOnlySpan<byte> key);

    /// <summary>The rest of the running unit is the part of a transaction across shards.</summary>
    void LabelPart(long intentStamp, long decisionStamp);

    /// <summary>Ends the history of slots that this primary is about to stop serving. Returns what their target has to know.</summary>
    string Give(SlotSet slots);
}
