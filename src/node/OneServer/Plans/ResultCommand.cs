using System;
using System.Buffers.Binary;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.CrossShard;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Serving;
using Hexad.Storage;

namespace Hexad.OneServer;

/// <summary>
/// RESTORE-RESULT: RESTORE with REPLACE and ABSTTL, or DEL if the payload is empty, and propagated as these. Its notifications are those of
/// the command that has computed the value.
/// </summary>
public static class ResultCommand
{
    private const int FooterBytes = 10;

    [Command("RESTORE-RESULT", arity: -4, Flags.Write | Flags.DenyOom | Flags.NoScript, Group.Server, since: "8.8.0",
        syntax: "key:key expiration:unix-time serialized-value [event:{class:integer name}+]",
        Categories = Acl.Keyspace | Acl.Dangerous, Doc = DocFlags.SysCmd, Traits = Traits.NeedsOrdinaryPort | Traits.TakesPayload,
        Summary = "Stores a value that another node has computed from keys of several slots.", Complexity = "O(N) for a value of N bytes.")]
    [Key(1, KeyFlags.Overwrite | KeyFlags.Update)]
    public static void RestoreResult(ref CommandContext call, Session session)
    {
        if (session.Link is not null)
        {
            call.Reply.Error("ERR RESTORE-RESULT is only for the nodes of a cluster"u8);
            return;
        }

        if (!call.TryLong(2, out long expiry)) return;
        if (call[3].IsEmpty)
        {
            call.Db.Delete(call[1], FreeMode.Later);
            call.Propagation.InsteadRemoval(call.Db.Index, call[1], unlink: true);
        }
        else if (!TryStore(call, expiry))
        {
            return;
        }

        call.Changed(call[1]);
        for (int i = 4; i < call.Count - 1 && NumberText.TryInt64(call[i], out long eventClass); i += 2)
            call.Notify((EventClass)eventClass, Encoding.ASCII.GetString(call[i + 1]), call[1]);
        call.Reply.Ok();
    }

    internal static TransactionCall CallOf(CallKey key, long expiry, byte[] payload, List<KeyEvent> events) => key.Call("RESTORE-RESULT",
    [
        ClientCall.Word(expiry), payload,
        .. events.SelectMany(static e => new[] { ClientCall.Word((long)e.Class), ClientCall.Word(e.Name) }),
    ]);

    internal static Lifetime LifetimeOf(long expiry) => expiry > 0 ? Lifetime.Until(new UnixMs(expiry)) : Lifetime.Forever;

    internal static IncomingValue Read(ValueServices services, Database database, ReadOnlySpan<byte> payload)
    {
        int version = payload.Length < FooterBytes ? 0 : BinaryPrimitives.ReadUInt16LittleEndian(payload[^FooterBytes..]);
        var value = new IncomingValue(services, version);
        value.Feed(database, payload);
        return value;
    }

    private static bool TryStore(in CommandContext call, long expiry)
    {
        using IncomingValue value = Read(call.Services, call.Db, call[3]);
        if (!value.IsComplete || value.Fault is not null)
        {
            call.Reply.Error(PortErrors.Unreadable(value.Fault));
            return false;
        }

        // What has expired is kept or replaced here as on the replicas.
        Database database = call.Db.With(ExpiredKeys.Ignore);
        database.Delete(call[1], FreeMode.Later);
        value.Store(database, call[1], LifetimeOf(expiry));
        Propagation instead = call.Propagation;
        instead.Instead(call.Db.Index, 6);
        instead.Add("RESTORE"u8);
        for (int i = 1; i <= 3; i++) instead.Add(call[i]);
        instead.Add("REPLACE"u8);
        instead.Add("ABSTTL"u8);
        return true;
    }
}
