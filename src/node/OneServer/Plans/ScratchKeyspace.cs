using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.CrossShard;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Serving;
using Hexad.Structures;
using Hexad.Wire;
using Hexad.Wire.Resp;

namespace Hexad.OneServer;

/// <summary>A notification that a command has published in the scratch keyspace.</summary>
internal readonly record struct KeyEvent(EventClass Class, string Name);

/// <summary>
/// Databases without slots that no client sees, and that are empty between two uses. A data command runs in them as on one server: on
/// copies of its keys, or without keys, to have its arguments checked. What it reports is recorded, and nothing is propagated.
/// </summary>
internal sealed class ScratchKeyspace(NodeState node) : CommandServices(DatabasesFor(node), node.Options, node.SeededRandom)
{
    private readonly ReplyWriter _reply = new(new OutputQueue(node.Segments), node.Segments);
    private KeyWait? _wait;

    /// <summary>The keys that the command has changed, with their events.</summary>
    public Dictionary<(int Database, string Name), List<KeyEvent>> Changed { get; } = [];

    public override bool IsPropagating => false;

    public override object? Progress => null;

    public override bool YieldsAtEachChance => false;

    /// <summary>The owners have decided which keys exist, so none expires here.</summary>
    public Database DatabaseAt(int index) => Databases[index].With(ExpiredKeys.Ignore);

    /// <summary>Runs a call on the keys that have been put here. <see cref="Clear"/> must follow.</summary>
    public byte[] Run(ClientCall request) => Run(request, request.Whole, mayBlock: false);

    /// <summary>The reply to a call, or to the same command with other arguments, if none of its keys existed.</summary>
    public byte[] ReplyWithoutKeys(ClientCall request, TransactionCall? other = null)
    {
        byte[] reply = Run(request, other ?? request.Whole, mayBlock: false);
        Clear();
        return reply;
    }

    /// <summary>What a pop or a move would wait for; null if its arguments are wrong.</summary>
    public KeyWait? WaitOf(ClientCall request)
    {
        _wait = null;
        Run(request, request.Whole, mayBlock: true);
        Clear();
        return _wait;
    }

    public void Clear()
    {
        const long KeptBytes = 4 << 20;
        Changed.Clear();
        Propagation.Clear();
        foreach (Database database in Databases.Visible)
            if (database.KeyCount > 0) database.Flush(FreeMode.Now);
        SliceBudget all = SliceBudget.Unlimited;
        if (Databases.PendingFreeCount > 0) Databases.FreeSlice(ref all);
        if (Databases.ReservedBytes <= KeptBytes) return;
        ShrinkBuffers();
        Databases.ReturnUnusedMemory();
    }

    public override void Block(in CommandContext call, in KeyWait wait) => _wait = wait;

    public override void KeyChanged(Database db, ReadOnlySpan<byte> key) => EventsOf(db, key);

    public override void Notify(EventClass eventClass, string what, ReadOnlySpan<byte> key, Database db)
    {
        if (eventClass != EventClass.KeyMiss) EventsOf(db, key).Add(new KeyEvent(eventClass, what));
    }

    public override bool MayReadAllKeys(in CommandContext call) => true;

    // Storing a result makes its key ready at the owner.
    public override void KeyReady(Database db, ReadOnlySpan<byte> key) { }

    public override void Yield(object progress) => Invariant.Unreachable("a call that may not block does not yield");

    public override void DatabaseChanged(Database? db) => Invariant.Unreachable("a command with keys changes only these");

    public override void Publish(ReadOnlySpan<byte> channel, ReadOnlySpan<byte> message) =>
        Invariant.Unreachable("no command with several keys has events about fields");

    private static Databases DatabasesFor(NodeState node) => new(
        new KeyspaceSettings(node.Databases.VisibleCount, ClusterMode: false, HugePages: false), node.Options, node.SeededRandom,
        new NoRemovals());

    private byte[] Run(ClientCall request, TransactionCall copy, bool mayBlock)
    {
        Databases.Now = node.Databases.Now;
        _reply.TurnTo(_reply.Target, request.IsResp3);
        var call = new CommandContext(this, request.Row, copy.Arguments, _reply, DatabaseAt(request.Database), mayBlock);
        request.Row.Run(ref call);
        bool isTooLong = _reply.IsCut || _reply.Target.Length > Array.MaxLength;
        byte[] reply = isTooLong ? RawReply.Error(PortErrors.TooLarge(request.Row, Array.MaxLength)) : _reply.Target.ToArray();
        _reply.Target.Clear();
        return reply;
    }

    private List<KeyEvent> EventsOf(Database db, ReadOnlySpan<byte> key)
    {
        (int, string) identity = (db.Index, Encoding.Latin1.GetString(key));
        return Changed.TryGetValue(identity, out List<KeyEvent>? events) ? events : Changed[identity] = [];
    }

    private sealed class NoRemovals : IKeyspaceEvents
    {
        public void Expired(int database, ReadOnlySpan<byte> key) => Invariant.Unreachable("no copy expires");

        public void Evicted(int database, ReadOnlySpan<byte> key) => Invariant.Unreachable("no copy is evicted");

        public void FieldsExpired(int database, ReadOnlySpan<byte> key, KeyBuffer fields, bool keyRemoved) => Expired(database, key);
    }
}
