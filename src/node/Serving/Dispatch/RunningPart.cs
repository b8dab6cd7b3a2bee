using Hexad.Commands;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Wire;
using Hexad.Wire.Resp;

namespace Hexad.Serving;

/// <summary>This node's part of a transaction across shards, while its calls run. They have been checked, and hold their locks.</summary>
public sealed class RunningPart(NodeState node, ServingModule serving)
{
    private long _roomBytes;
    private int _slot;

    // The running call would be refused now, so its keys were closed after it had been accepted. Their move waits for its locks.
    private bool _precedesKeyMove;

    /// <summary>The session of the calls, which has no link; null while no part runs.</summary>
    public Session? Session { get; private set; }

    /// <summary>Takes the messages of the running call if the client's node publishes them; otherwise null.</summary>
    public CommandEncoder? ReturnedMessages { get; private set; }

    /// <summary>The reply of the running call.</summary>
    internal OutputQueue Output { get; } = new(node.Segments);

    /// <summary>Whether the running call has keys of several slots. It is then propagated key by key.</summary>
    internal bool SpansSlots => Session is not null && _slot < 0;

    /// <summary>What is propagated until <see cref="End"/> is one unit, as in EXEC.</summary>
    public void Begin(Session session, bool mayRunLong)
    {
        Invariant.That(serving.Dispatcher.Depth == 0 && session.Link is null);
        serving.Dispatcher.PropagatePending();
        if (mayRunLong) serving.Commit.Seal();
        serving.Dispatcher.Clock.Skip();
        serving.Dispatcher.Enter(Session = session, serving.Transactions.Exec);
        serving.Atomic.Begin(session);
    }

    /// <summary>Runs a call. Its reply is valid until the next one, and is cut when it exceeds its room.</summary>
    /// <param name="row">Its command.</param>
    /// <param name="call">Its arguments.</param>
    /// <param name="slot">That of its keys; negative if they have several.</param>
    /// <param name="key">The hash of its first key, if that is known.</param>
    /// <param name="isRepeated">Whether the next call has the same command.</param>
    /// <param name="roomBytes">The limit on its reply.</param>
    public OutputQueue Call(CommandRow row, in Arguments call, int slot, KeyHash key, bool isRepeated, long roomBytes)
    {
        (_slot, _roomBytes) = (slot, roomBytes);
        _precedesKeyMove = node.KeySlots.ClosedFor is not null && GroupedCalls.RefusalInPart(row, call, slot, node.KeySlots) is not null;
        Dispatcher dispatcher = serving.Dispatcher;
        Output.Clear();
        dispatcher.RunningBytes = 0;
        for (int i = 0; i < call.Count; i++) dispatcher.RunningBytes += call[i].Length;
        if ((row.Flags & Flags.Write) != 0) serving.Atomic.Writes();
        long beganNs = dispatcher.Clock.LastReading;
        bool sharesTime = isRepeated && dispatcher.Clock.MayShare(row, call.Count, dispatcher.RunningBytes);
        dispatcher.Call(Session!, row, call, dispatcher.ReplyTo(Session!), key, sharesTime);
        if (node.Options.ClusterSlotStats)
            serving.SlotUse.Add(slot, dispatcher.Clock.LastReading - beganNs, dispatcher.RunningBytes, Output.Length);
        return Output;
    }

    /// <summary>Runs a script. Each of its messages follows its reply as three strings: channel, message, 1 if sharded.</summary>
    public OutputQueue CallAndReturnMessages(CommandRow row, in Arguments call, int slot, long roomBytes)
    {
        ReturnedMessages = new CommandEncoder();
        Call(row, call, slot, default, isRepeated: false, roomBytes).Write(ReturnedMessages.Bytes);
        ReturnedMessages = null;
        return Output;
    }

    /// <summary>Propagates the writes.</summary>
    public void End()
    {
        Output.Clear();
        serving.Atomic.End();
        serving.Dispatcher.Leave(null);
        serving.Dispatcher.Propagate(Session!, serving.Transactions.Exec, default, changed: false);
        Session = null;
    }

    /// <summary>Whether a queue has a reply of the part that has used up its room.</summary>
    internal bool IsFull(OutputQueue queue) =>
        Session is not null && queue.Length >= _roomBytes && (queue == Output || serving.Dispatcher.SetsAside(queue));

    /// <summary>The error for a call of a script that leaves its slot, or null.</summary>
    internal string? ScriptRefusal(CommandRow row, in Arguments call)
    {
        if ((row.Flags & DataFlags.Uses) == 0) return null;
        if (!_precedesKeyMove && GroupedCalls.RefusalOf(row, call, node.KeySlots) is { } closed) return closed;
        bool hasKeys = GroupedCalls.SlotOfPattern(row, call, node.KeySlots) == _slot, leaves = false;
        for (var keys = new CallKeys(row, call); keys.MoveNext(); hasKeys = true)
            leaves |= keys.SlotBy(node.KeySlots) != _slot;
        return hasKeys && !leaves && !row.Has(Traits.MigratesKeys) ? null
            : "CROSSSLOT Script attempted to access keys outside the hash slot of its declared keys. Give them all the same {hash tag}";
    }
}
