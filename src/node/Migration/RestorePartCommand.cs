// RESTORE for a payload that comes in parts. Only Hexad has it, and only nodes and the cluster tool send it.
//
//   RESTORE-PART key BEGIN [REPLACE]            an error here makes MIGRATE send one RESTORE instead
//   RESTORE-PART key ADD rdb-version bytes      the bytes of all parts together are a DUMP payload
//   RESTORE-PART key END ttl [options]          as RESTORE
//   RESTORE-PART key DROP
using System;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Replicating;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Storage;
using Hexad.Wire.Resp;

namespace Hexad.Migration;

public static class RestorePartCommand
{
    private static ReadOnlySpan<byte> BusyKey => "BUSYKEY Target key name already exists."u8;

    [Command("RESTORE-PART", arity: -3, Flags.Write | Flags.DenyOom | Flags.Asking | Flags.NoScript, Group.Server, since: "8.4.0",
        syntax: "key:key step:(BEGIN | ADD add:{rdb-version:integer bytes} | END ttl:integer | DROP) [REPLACE] [ABSTTL] " +
            "[IDLETIME seconds:integer] [FREQ frequency:integer]",
        Categories = Acl.Keyspace | Acl.Dangerous, Doc = DocFlags.SysCmd,
        Summary = "Creates a key from a serialized value that another node sends in parts.",
        Complexity = "O(N) for a part of N bytes.", Feature = "value-parts")]
    [Key(1, KeyFlags.Overwrite | KeyFlags.Update)]
    public static void RestorePart(
        ref CommandContext call, Session session, NodeState node, StorageModule storage, ReplicationModule replication)
    {
        ArrivingValues arriving = storage.ArrivingValues;
        ArrivingValue? value = arriving.Find(call.Db.Index, call[1], session);
        bool adds = call.Count == 5 && call.IsKeyword(2, "ADD"u8), ends = call.Count >= 4 && call.IsKeyword(2, "END"u8);
        if (call.IsKeyword(2, "BEGIN"u8) && (call.Count == 3 || (call.Count == 4 && call.IsKeyword(3, "REPLACE"u8))))
        {
            Begin(ref call, session, arriving, replication);
        }
        else if (call.Count == 3 && call.IsKeyword(2, "DROP"u8))
        {
            // A replica that was the primary has the value from a client.
            if (value is not null || !session.IsClient)
            {
                arriving.Close(call.Db.Index, call[1]);
                call.Propagation.Force();
            }

            call.Reply.Ok();
        }
        else if (!adds && !ends) call.Reply.Error(ErrorReplies.Syntax);
        else if (value is null) call.Reply.Error(ArrivingValues.NotOpen);
        else if (adds ? !TryAdd(ref call, session, node, value) : !TryEnd(ref call, arriving.IsRepeated(session), value))
            arriving.Drop(value);
        else if (ends) arriving.Close(call.Db.Index, call[1]);
    }

    private static void Begin(ref CommandContext call, Session session, ArrivingValues arriving, ReplicationModule replication)
    {
        bool isPropagated = arriving.IsRepeated(session);
        if (call.Count == 3 && !isPropagated && call.Db.Peek(call[1]).Found) call.Reply.Error(BusyKey);
        else if (!isPropagated && !replication.Primary.AllRead(Features.ValueParts))
            call.Reply.Error("ERR A replica of this node cannot load values in parts"u8);
        else if (session.IsClient && arriving.Count >= ArrivingValues.MaxOpen)
            call.Reply.Error($"ERR {ArrivingValues.MaxOpen} values are arriving in parts already");
        else
        {
            arriving.Begin(call.Db.Index, call[1], session);
            call.Propagation.Force();
            call.Reply.Ok();
        }
    }

    private static bool TryAdd(ref CommandContext call, Session session, NodeState node, ArrivingValue value)
    {
        if (!NumberText.TryInt64(call[3], out long version) || version is < 0 or > ushort.MaxValue || !RdbVersion.IsReadable((int)version))
        {
            call.Reply.Error("ERR DUMP payload version or checksum are wrong"u8);
            return false;
        }

        value.HeardAt = node.Now.Monotonic;
        value.Value ??= new IncomingValue(call.Services, (int)version);
        long rounded = JsonPlan.RoundedIntegersOf(node.Databases);
        if (!value.Value.Feed(call.Db, call[4]))
        {
            node.Host.Log(LogLevel.Warning, $"RESTORE-PART refused a payload: {value.Value.Fault}");
            call.Reply.Error("ERR Bad data format"u8);
            return false;
        }

        bool isExact = JsonPlan.RoundedIntegersOf(node.Databases) == rounded;
        if (!isExact && !DumpCommands.MayRound(ref call, node, isRepeated: !session.IsClient)) return false;
        call.Propagation.Force();
        call.Reply.Ok();
        return true;
    }

    // False if the replicas are not told of the end: the value was refused, or has expired.
    private static bool TryEnd(ref CommandContext call, bool isRepeated, ArrivingValue value)
    {
        ReadOnlySpan<byte> key = call[1];
        if (!DumpCommands.TryOptions(ref call, out DumpCommands.Options options) || !call.TryLong(3, out long ttl)) return false;
        bool replaces = options.Replace || isRepeated;
        if (ttl < 0 || (!options.AbsoluteTtl && ttl > long.MaxValue - call.Now.Value))
            return Refuse(ref call, "ERR Invalid TTL value, must be >= 0"u8);
        if (value.Value is not { IsComplete: true } whole) return Refuse(ref call, "ERR Bad data format"u8);
        if (!replaces && call.Db.Peek(key).Found) return Refuse(ref call, BusyKey);

        var expiry = new UnixMs(ttl == 0 || options.AbsoluteTtl ? ttl : ttl + call.Now.Value);
        var replacement = new Replacement(call.Db.Peek(key));
        bool isDeleted = call.Db.Delete(key, FreeMode.Later);
        call.Reply.Ok();
        if (ttl != 0 && call.IsPast(expiry))
        {
            if (!isDeleted) return false;
            call.Propagation.InsteadRemoval(call.Db.Index, key, unlink: true);
            call.Deleted(key);
            return false;
        }

        EntryRef entry = whole.Store(call.Db, key, ttl == 0 ? Lifetime.Forever : Lifetime.Until(expiry));
        bool isLfu = call.Services.Databases.Eviction.IsLfu;
        if (isLfu && options.Frequency >= 0) call.Db.SetFrequency(entry, (int)options.Frequency);
        else if (!isLfu && options.IdleSeconds >= 0) call.Db.SetIdleSeconds(entry, options.IdleSeconds);
        if (ttl != 0 && !options.AbsoluteTtl) PropagateAbsolute(ref call, expiry);
        Structures.ObjectType type = entry.Type;
        call.Created(key, call.Db);
        call.Wrote(key, EventClass.Generic, "restore");
        replacement.Notify(call, key, call.Db, type);
        return true;
    }

    private static bool Refuse(ref CommandContext call, ReadOnlySpan<byte> error)
    {
        call.Reply.Error(error);
        return false;
    }

    private static void PropagateAbsolute(ref CommandContext call, UnixMs expiry)
    {
        call.PropagateRewritten(call.Count + 1);
        for (int i = 1; i < call.Count; i++)
        {
            if (i == 3) call.Propagation.Add(expiry.Value);
            else call.Propagation.Add(call[i]);
        }

        call.Propagation.Add("ABSTTL"u8);
    }
}
