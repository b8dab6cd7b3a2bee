using System;
using System.Buffers.Binary;
using System.Collections.Generic;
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
/// the commands that have computed the value. With QUIET, watchers and caches are not notified, as after XACK. MESSAGE is a
/// notification about fields. A key that is replaced keeps its LFU counter, as after any other write.
/// </summary>
public static class ResultCommand
{
    private const int FooterBytes = 10;
    private const string Syntax =
        "key:key expiration:unix-time serialized-value [QUIET] [event:(key:{class:integer name} | MESSAGE fields:{channel text})+]";

    [Command("RESTORE-RESULT", arity: -4, Flags.Write | Flags.DenyOom | Flags.NoScript, Group.Server, since: "8.8.0",
        syntax: Syntax,
        Categories = Acl.Keyspace | Acl.Dangerous, Doc = DocFlags.SysCmd, Traits = Traits.NeedsOrdinaryPort | Traits.TakesPayload,
        Summary = "Stores a value that another node has computed from keys of several slots.", Complexity = "O(N) for a value of N bytes.")]
    [Key(1, KeyFlags.Overwrite | KeyFlags.Update)]
    public static void RestoreResult(ref CommandContext call, Session session) => Restore(ref call, session);

    [Command("RESTORE-ALLOW-OOM", arity: -4, Flags.Write | Flags.NoScript, Group.Server, since: "8.8.0", syntax: Syntax,
        Categories = Acl.Keyspace | Acl.Dangerous, Doc = DocFlags.SysCmd, Traits = Traits.NeedsOrdinaryPort | Traits.TakesPayload,
        Summary = "Stores the result of a script that may run when memory is short.", Complexity = "O(N) for a value of N bytes.")]
    [Key(1, KeyFlags.Overwrite | KeyFlags.Update)]
    public static void RestoreAllowOom(ref CommandContext call, Session session) => Restore(ref call, session);

    private static void Restore(ref CommandContext call, Session session)
    {
        if (session.Link is not null)
        {
            call.Reply.Error($"ERR {PortErrors.NameOf(call.Row)} is only for the nodes of a cluster");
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

        bool isQuiet = call.Count > 4 && call.IsKeyword(4, "QUIET"u8);
        if (isQuiet)
        {
            call.Services.Changes++;
            call.Services.KeyReady(call.Db, call[1]);
        }
        else call.Changed(call[1]);
        Notify(call, first: isQuiet ? 5 : 4);
        call.Reply.Ok();
    }

    private static void Notify(in CommandContext call, int first)
    {
        for (int i = first; i < call.Count - 1; i += 2)
        {
            if (NumberText.TryInt64(call[i], out long eventClass))
            {
                if ((call.Services.NotifiedClasses & (EventClass)eventClass) != 0)
                    call.Notify((EventClass)eventClass, Encoding.ASCII.GetString(call[i + 1]), call[1]);
            }
            else if (++i < call.Count - 1) call.Services.Publish(call[i], call[i + 1]);
        }
    }

    internal static TransactionCall CallOf(
        CallKey key, long expiry, byte[] payload, List<KeyEvent> events, bool isQuiet = false, bool allowsOom = false)
    {
        List<byte[]> words = new(3 + 2 * events.Count) { ClientCall.Word(expiry), payload };
        if (isQuiet) words.Add(ClientCall.Word("QUIET"));
        foreach (KeyEvent each in events)
        {
            if (each.Message is var (channel, text)) words.AddRange(ClientCall.Word("MESSAGE"), channel, text);
            else words.AddRange(ClientCall.Word((long)each.Class), ClientCall.Word(each.Name));
        }

        return key.Call(allowsOom ? "RESTORE-ALLOW-OOM" : "RESTORE-RESULT", [.. words]);
    }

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
        int? frequency = call.Services.Databases.Eviction.IsLfu && database.PeekRaw(call[1]) is { Found: true } replaced
            ? database.Frequency(replaced) : null;
        database.Delete(call[1], FreeMode.Later);
        EntryRef entry = value.Store(database, call[1], LifetimeOf(expiry));
        Propagation instead = call.Propagation;
        instead.Instead(call.Db.Index, frequency is null ? 6 : 8);
        instead.Add("RESTORE"u8);
        for (int i = 1; i <= 3; i++) instead.Add(call[i]);
        instead.Add("REPLACE"u8);
        instead.Add("ABSTTL"u8);
        if (frequency is not { } kept) return true;
        if (entry.Found) database.SetFrequency(entry, kept);
        instead.Add("FREQ"u8);
        instead.Add(kept);
        return true;
    }
}
