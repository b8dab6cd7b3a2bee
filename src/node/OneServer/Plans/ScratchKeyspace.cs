using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.CrossShard;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Persistence.Rdb;
using Hexad.Serving;
using Hexad.Storage;
using Hexad.Structures;
using Hexad.Wire;
using Hexad.Wire.Resp;

namespace Hexad.OneServer;

/// <summary>A notification that a command has published in the scratch keyspace.</summary>
internal readonly record struct KeyEvent(EventClass Class, string Name)
{
    /// <summary>Instead of these, for one about the fields of a hash.</summary>
    public (byte[] Channel, byte[] Text)? Message { get; init; }
}

/// <summary>What has been reported about a key in the scratch keyspace.</summary>
internal sealed class KeyChanges
{
    public List<KeyEvent> Events { get; } = [];

    /// <summary>Whether watchers and caches are to be notified.</summary>
    public bool IsSignalled { get; set; }
}

/// <summary>
/// Databases without slots that no client sees, and that are empty between two uses. A command runs in them as on one server: on
/// copies of its keys, or without keys, to have its arguments checked. What it reports is recorded, and nothing is propagated.
/// </summary>
internal sealed class ScratchKeyspace(NodeState node, Databases databases) : CommandServices(databases, node.Options, node.SeededRandom)
{
    private const int EventBytes = 48;

    private readonly ReplyWriter _reply = new(new OutputQueue(node.Segments), node.Segments);
    private KeyWait? _wait;
    private long _eventBytes;

    /// <summary>The keys that the command has changed, with their events.</summary>
    public Dictionary<(int Database, string Name), KeyChanges> Changed { get; } = [];

    /// <summary>Counts the changes that watchers are to be notified of.</summary>
    public long Signals { get; private set; }

    /// <summary>The key of the running command, to which a notification about fields belongs.</summary>
    public (int Database, string Name) Subject { get; set; }

    /// <summary>The memory of the keys and their events.</summary>
    public long UsedBytes => Databases.UsedBytes + _eventBytes;

    /// <summary>The same, as it was before the present keys came.</summary>
    public long EmptyBytes { get; private set; } = databases.UsedBytes;

    /// <summary>Where commands reply.</summary>
    public OutputQueue Output => _reply.Target;

    public override bool ShowsOneServer => true;

    public override bool IsPropagating => false;

    public override object? Progress => null;

    public override bool YieldsAtEachChance => false;

    /// <summary>It records all events, but those about fields only if this node publishes them: they are costly.</summary>
    public static ScratchKeyspace For(NodeState node)
    {
        var removals = new Removals();
        var settings = new KeyspaceSettings(node.Databases.VisibleCount, ClusterMode: false, HugePages: false);
        var databases = new Databases(settings, node.Options, node.SeededRandom, removals);
        return removals.Scratch = new ScratchKeyspace(node, databases) { FurtherClasses = ~EventClass.AnyField };
    }

    /// <summary>The owners have decided which keys exist, so none expires here.</summary>
    public Database DatabaseAt(int index) => Databases[index].With(ExpiredKeys.Ignore);

    /// <summary>Runs a call on the keys that have been put here; null for too long a reply. <see cref="Clear()"/> must follow.</summary>
    public byte[]? Run(ClientCall request) => Run(request, request.Whole, mayBlock: false);

    /// <summary>For one of several calls. As on a primary, a key that one of them gives a time in the past is removed.</summary>
    public CommandContext ContextOf(CommandRow row, in Arguments call, int database, bool isResp3)
    {
        Output.Clear();
        _reply.TurnTo(Output, isResp3);
        return new CommandContext(this, row, call, _reply, Databases[database], mayBlock: false);
    }

    /// <summary>The reply of that call, which is valid until the next. False if it is too long.</summary>
    public bool TryGetReply(out ReadOnlySpan<byte> reply)
    {
        bool isWhole = !Output.IsCut && Output.Length <= Array.MaxLength;
        reply = !isWhole ? default : Output.FirstPart.Length < Output.Length ? Output.ToArray() : Output.FirstPart;
        return isWhole;
    }

    /// <summary>The expiration time of a key or 0, and its value as with DUMP, which is empty if it does not exist.</summary>
    public (long Expiry, byte[] Payload) Dump(CallKey key, PersistenceModule persistence)
    {
        EntryRef entry = Databases[key.Database].PeekRaw(key.Name);
        if (!entry.Found) return (0, []);
        using DumpPayload writer = persistence.PayloadWriter();
        byte[] payload = ValueCapture.Dump(Databases.Collections, entry, writer).ToArray();
        return (entry.TryGetExpiry(out UnixMs expiry) ? expiry.Value : 0, payload);
    }

    /// <summary>After the same seed, commands such as SPOP choose the same on the same copies.</summary>
    public void Reseed(ulong seed) => SeededRandom = new SeededRandom(seed);

    /// <summary>Counts a key as changed.</summary>
    public KeyChanges ChangesOf(int database, ReadOnlySpan<byte> key) => ChangesOf((database, Encoding.Latin1.GetString(key)));

    /// <summary>The reply to a call, or to the same command with other arguments, if none of its keys existed.</summary>
    public byte[] ReplyWithoutKeys(ClientCall request, TransactionCall? other = null)
    {
        byte[]? reply = Run(request, other ?? request.Whole, mayBlock: false);
        Clear();
        return reply ?? RawReply.Error(PortErrors.TooLarge(request.Row, Array.MaxLength));
    }

    /// <summary>What a pop or a move would wait for; null if its arguments are wrong.</summary>
    public KeyWait? WaitOf(ClientCall request)
    {
        _wait = null;
        Run(request, request.Whole, mayBlock: true);
        Clear();
        return _wait;
    }

    /// <summary>The same as <see cref="Clear()"/>, but faster if these are all keys.</summary>
    public void Clear(HashSet<(int Database, string Name)> keys)
    {
        foreach ((int database, string name) in keys) DatabaseAt(database).Delete(Encoding.Latin1.GetBytes(name));
        Clear();
    }

    public void Clear()
    {
        const long KeptBytes = 4 << 20;
        Changed.Clear();
        Propagation.Clear();
        Output.Clear();
        foreach (Database database in Databases.Visible)
            if (database.KeyCount > 0) database.Flush(FreeMode.Now);
        SliceBudget all = SliceBudget.Unlimited;
        if (Databases.PendingFreeCount > 0) Databases.FreeSlice(ref all);
        (_eventBytes, EmptyBytes) = (0, Databases.UsedBytes);
        if (Databases.ReservedBytes <= KeptBytes) return;
        ShrinkBuffers();
        Databases.ReturnUnusedMemory();
    }

    public override void Block(in CommandContext call, in KeyWait wait) => _wait = wait;

    public override void KeyChanged(Database db, ReadOnlySpan<byte> key)
    {
        ChangesOf(db.Index, key).IsSignalled = true;
        Signals++;
    }

    public override void Notify(EventClass eventClass, string what, ReadOnlySpan<byte> key, Database db)
    {
        if (eventClass == EventClass.KeyMiss) return;
        ChangesOf(db.Index, key).Events.Add(new KeyEvent(eventClass, what));
        _eventBytes += EventBytes;
    }

    public override bool MayReadAllKeys(in CommandContext call) => true;

    // Storing a result makes its key ready at the owner.
    public override void KeyReady(Database db, ReadOnlySpan<byte> key) { }

    public override void Yield(object progress) => Invariant.Unreachable("a call that may not block does not yield");

    public override void DatabaseChanged(Database? db) => Invariant.Unreachable("a command with keys changes only these");

    public override void Publish(ReadOnlySpan<byte> channel, ReadOnlySpan<byte> message)
    {
        ChangesOf(Subject).Events.Add(new KeyEvent(EventClass.Hash, "") { Message = (channel.ToArray(), message.ToArray()) });
        _eventBytes += EventBytes + channel.Length + message.Length;
    }

    private byte[]? Run(ClientCall request, TransactionCall copy, bool mayBlock)
    {
        Databases.Now = node.Databases.Now;
        _reply.TurnTo(_reply.Target, request.IsResp3);
        var call = new CommandContext(this, request.Row, copy.Arguments, _reply, DatabaseAt(request.Database), mayBlock);
        request.Row.Run(ref call);
        bool isTooLong = _reply.IsCut || _reply.Target.Length > Array.MaxLength;
        byte[]? reply = isTooLong ? null : _reply.Target.ToArray();
        _reply.Target.Clear();
        return reply;
    }

    private KeyChanges ChangesOf((int Database, string Name) key) =>
        Changed.TryGetValue(key, out KeyChanges? changes) ? changes : Changed[key] = new KeyChanges();

    private sealed class Removals : IKeyspaceEvents
    {
        public ScratchKeyspace Scratch { get; set; } = null!;

        public void Expired(int database, ReadOnlySpan<byte> key) => Removed(database, key, EventClass.Expired, "expired");

        public void Evicted(int database, ReadOnlySpan<byte> key) => Invariant.Unreachable("no copy is evicted");

        // A payload has the fields that its owner has yet to remove.
        public void FieldsExpired(int database, ReadOnlySpan<byte> key, KeyBuffer fields, bool keyRemoved)
        {
            Removed(database, key, EventClass.Hash, "hexpired");
            (int, string) running = Scratch.Subject;
            Scratch.Subject = (database, Encoding.Latin1.GetString(key));
            Scratch.FieldEvents.Publish("hexpired", key, fields, Scratch.Databases[database]);
            Scratch.Subject = running;
            if (keyRemoved) Removed(database, key, EventClass.Generic, "del");
        }

        private void Removed(int database, ReadOnlySpan<byte> key, EventClass eventClass, string name)
        {
            Scratch.KeyChanged(Scratch.Databases[database], key);
            Scratch.Notify(eventClass, name, key, Scratch.Databases[database]);
        }
    }
}
