using System;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.CrossShard;
using Hexad.Keyspace;
using Hexad.Persistence.Rdb;
using Hexad.Serving;
using Hexad.Storage;
using Hexad.Wire.Resp;

namespace Hexad.OneServer;

/// <summary>
/// Reads the node's data, and writes to the scratch keyspace. Clients, monitors and statistics see neither. Texts are bytes in Latin-1.
/// </summary>
internal sealed class OverlayStore(ServingModule serving, ScratchKeyspace scratch, PersistenceModule persistence)
{
    private const int MaxReplyBytes = 64 << 20;

    /// <summary>The database of the present command.</summary>
    public int Database { get; set; }

    public UnixMs Now => serving.State.Databases.Now;

    private Database Originals => serving.State.Databases[Database].With(ExpiredKeys.Hide, touches: false);

    public EntryRef Original(string key) => Originals.Peek(Encoding.Latin1.GetBytes(key));

    public EntryRef Copy(string key) => scratch.DatabaseAt(Database).PeekRaw(Encoding.Latin1.GetBytes(key));

    public long BytesOf(string key) => Original(key) is { Found: true } entry ? Originals.MemoryUsage(entry) : 0;

    /// <summary>Null for a key with links to other keys, which its payload lacks.</summary>
    public TransactionCall? CallToRestore(string key)
    {
        byte[] name = Encoding.Latin1.GetBytes(key);
        if (Original(key) is not { Found: true } entry) return TransactionCall.Of(0, Database, [.. "DEL"u8], name);
        if (DataType.Of(entry.Type).HasLinks(entry)) return null;
        byte[] expiry = Encoding.ASCII.GetBytes($"{(entry.TryGetExpiry(out UnixMs at) ? at.Value : 0)}");
        using DumpPayload writer = persistence.PayloadWriter();
        byte[] payload = ValueCapture.Dump(serving.State.Databases.Collections, entry, writer).ToArray();
        return TransactionCall.Of(0, Database, [.. "RESTORE"u8], name, expiry, payload, [.. "REPLACE"u8], [.. "ABSTTL"u8]);
    }

    /// <summary>Copies an existing key to the scratch keyspace, unless it is too large.</summary>
    public bool TryCopy(string key, long maxBytes)
    {
        EntryRef entry = Original(key);
        if (Originals.MemoryUsage(entry) > maxBytes) return false;
        scratch.Databases.Now = Now;
        Database copies = scratch.DatabaseAt(Database);
        using DumpPayload writer = persistence.PayloadWriter();
        byte[] payload = ValueCapture.Dump(serving.State.Databases.Collections, entry, writer).ToArray();
        using IncomingValue value = ResultCommand.Read(scratch, copies, payload);
        if (!value.IsComplete || value.Fault is not null) return false;
        value.Store(copies, Encoding.Latin1.GetBytes(key), ResultCommand.LifetimeOf(entry.TryGetExpiry(out UnixMs at) ? at.Value : 0));
        return true;
    }

    /// <summary>Runs a read on existing keys of the node. Null if its reply is too long.</summary>
    public string? Read(string[] call, bool isResp3 = false)
    {
        CommandContext onCopies = ContextOf(ArgumentsOf(call), isResp3);
        Invariant.That(!onCopies.Row.MayWrite);
        var context = new CommandContext(serving.Services, onCopies.Row, onCopies.Arguments, onCopies.Reply, Originals, mayBlock: false);
        long hits = serving.Services.KeyspaceHits;
        context.Row.Run(ref context);
        serving.Services.KeyspaceHits = hits;
        return Reply();
    }

    /// <summary>Runs a command in the scratch keyspace. Null if its reply is too long.</summary>
    public string? Run(string[] call, bool isResp3 = false)
    {
        CommandContext context = ContextOf(ArgumentsOf(call), isResp3);
        scratch.Subject = (Database, call[1]);
        context.Row.Run(ref context);
        scratch.Propagation.Clear();
        return Reply();
    }

    public void Clear() => scratch.Clear([.. scratch.Changed.Keys]);

    private Arguments ArgumentsOf(string[] call) =>
        TransactionCall.Of(0, Database, Array.ConvertAll(call, Encoding.Latin1.GetBytes)).Arguments;

    private CommandContext ContextOf(in Arguments arguments, bool isResp3)
    {
        scratch.Databases.Now = Now;
        return scratch.ContextOf(serving.State.Commands.Find(arguments)!, arguments, Database, isResp3);
    }

    private string? Reply() =>
        scratch.Output.Length <= MaxReplyBytes && scratch.TryGetReply(out ReadOnlySpan<byte> all) ? Encoding.Latin1.GetString(all) : null;
}
