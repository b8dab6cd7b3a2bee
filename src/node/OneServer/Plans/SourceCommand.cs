using System;
using Hexad.Calls;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Persistence.Rdb;
using Hexad.Serving;
using Hexad.Storage;

namespace Hexad.OneServer;

/// <summary>What an owner has said about a key that is to be copied.</summary>
/// <param name="Key">The key.</param>
/// <param name="Bytes">Its memory; 0 if it does not exist.</param>
/// <param name="Expiry">Its expiration time, if that is positive.</param>
/// <param name="Payload">Its value as with DUMP; empty until that has been read.</param>
internal readonly record struct KeyCopy(CallKey Key, long Bytes, long Expiry, ReadOnlyMemory<byte> Payload);

/// <summary>DUMP-SOURCE: TIME, MEMORY USAGE, PEXPIRETIME and, for a small value, DUMP. So most copies need only one round trip.</summary>
public static class SourceCommand
{
    [Command("DUMP-SOURCE", arity: 3, Flags.ReadOnly | Flags.NoScript, Group.Server, since: "8.8.0", syntax: "key:key max-bytes:integer",
        Categories = Acl.Keyspace | Acl.Dangerous, Doc = DocFlags.SysCmd, Traits = Traits.NeedsOrdinaryPort,
        Summary = "Returns a key to another node, which runs a script on copies of keys of several slots.",
        Complexity = "O(N) for a value of N bytes.")]
    [Key(1, KeyFlags.ReadOnly | KeyFlags.Access)]
    public static void DumpSource(ref CommandContext call, Session session, StorageModule storage)
    {
        if (session.Link is not null)
        {
            call.Reply.Error("ERR DUMP-SOURCE is only for the nodes of a cluster"u8);
            return;
        }

        if (!call.TryLong(2, out long maxBytes)) return;
        EntryRef entry = call.Db.Find(call[1], call.HashOf(call[1]));
        long bytes = entry.Found ? call.Db.MemoryUsage(entry) : 0;
        call.Reply.Array(4);
        call.Reply.Integer(call.Now.Value);
        call.Reply.Integer(bytes);
        call.Reply.Integer(entry.Found && entry.TryGetExpiry(out UnixMs expiry) ? expiry.Value : 0);
        if (!entry.Found || bytes > maxBytes)
        {
            call.Reply.Null();
            return;
        }

        using DumpPayload payload = storage.Persistence.PayloadWriter();
        DumpReply.Write(ref call, entry, payload);
    }

    /// <summary>Reads its reply.</summary>
    internal static KeyCopy Read(CallKey key, byte[] reply, out long time)
    {
        var reader = new RespReader(reply);
        reader.Number();
        time = reader.Number();
        return new KeyCopy(key, reader.Number(), reader.Number(), PayloadAtEnd(reply, reader.Text().Length));
    }

    /// <summary>The text with which a reply ends.</summary>
    internal static ReadOnlyMemory<byte> PayloadAtEnd(byte[] reply, int length) => reply.AsMemory(reply.Length - 2 - length, length);
}
