// DEBUG: internals of the server, for tests. Disabled unless enable-debug-command allows it.
using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using System.Security.Cryptography;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Storage;
using Hexad.Structures;
using Hexad.Wire.Resp;

namespace Hexad.Engine;

internal static class DebugCommands
{
    private const int ReadingsWithoutTime = 1_000_000;

    [Command("DEBUG", arity: -2, Flags.Admin | Flags.NoScript | Flags.Loading | Flags.Stale | Flags.Protected, Group.Server, since: "1.0.0",
        Summary = "Contains the subcommands for testing and debugging the server.",
        Complexity = "Depends on the subcommand.", Doc = DocFlags.SysCmd, Traits = Traits.Debugs, ProlongsTransactionWith = "SLEEP")]
    internal static void Debug(ref CommandContext call, Session session, Node node)
    {
        string name = Encoding.Latin1.GetString(call[1]).ToLowerInvariant();
        bool done = Subcommands.Contains(name) && call.Count switch
        {
            2 => Alone(ref call, session, node, name),
            _ => WithArguments(ref call, session, node, name),
        };
        if (!done) call.Reply.Error(ErrorReplies.WrongSubcommand(call[0], call[1]));
    }

    private static bool Alone(ref CommandContext call, Session session, Node node, string name)
    {
        switch (name)
        {
            case "digest": Digest(ref call); break;
            case "digest-value": call.Reply.Array(0); break;
            case "reload": Reload(ref call, session, node); break;
            case "dump-contents": DebugDumps.Contents(ref call); break;
            case "loadaof": ReloadAof(session, node); break;
            case "change-repl-id":
                node.Replication.ChangeHistory();
                call.Reply.Ok();
                break;
            case "config-rewrite-force-all" when node.State.Options.ConfigFile is { } path:
                new ConfigRewrite(node.State, node.StoredUsers, session, path, everything: true).Run();
                break;
            case "stringmatch-test": call.Reply.Simple("Apparently Redis did not crash: test passed"u8); break;
            case "assert" or "panic" or "segfault":
                Invariant.Unreachable("crash requested by DEBUG");
                break;
            case "help": HelpText.Write(call.Reply, "DEBUG", HelpLines); break;
            default: return false;
        }

        return true;
    }

    private static bool WithArguments(ref CommandContext call, Session session, Node node, string name)
    {
        switch (name)
        {
            case "digest-value": DigestValues(ref call); break;
            case "dump-scan" when call.Count == 4: DebugDumps.Scan(ref call, node.Storage); break;
            case "reload": Reload(ref call, session, node); break;
            case "object" when call.Count == 3 || (call.Count == 4 && call.IsKeyword(3, "FAST"u8)): Object(ref call); break;
            case "quicklist-packed-threshold" when call.Count == 3: DebugStructures.SetPlainBytes(ref call); break;
            case "listpack" when call.Count == 3: DebugStructures.ShowPack(ref call, session, node.State); break;
            case "quicklist" when call.Count <= 4: DebugStructures.ShowList(ref call, session, node.State); break;
            case "sdslen" when call.Count == 3: Lengths(ref call); break;
            case "populate" or "replicate" when node.State.IsDurableMember:
                call.Reply.Error("ERR This would make the members of a durable shard differ."u8);
                break;
            case "populate" when call.Count <= 5: Populate(ref call, session.IsForwarded ? node.Calls : null); break;
            case "protocol" when call.Count == 3: Protocol(ref call); break;
            case "sleep" when call.Count == 3: Sleep(ref call, session, node); break;
            case "set-active-expire" when call.Count == 3:
                node.Serving.Cron.Expires = !call[2].SequenceEqual("0"u8);
                call.Reply.Ok();
                break;
            case "dict-resizing" when call.Count == 3:
                node.State.Databases.TablesShrink = !call[2].SequenceEqual("0"u8);
                call.Reply.Ok();
                break;
            case "pause-cron" when call.Count == 3:
                node.Serving.Cron.IsPaused = !call[2].SequenceEqual("0"u8);
                call.Reply.Ok();
                break;
            case "drop-cluster-packet-filter" when call.Count == 3
                && int.TryParse(call[2], NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out int type):
                if (node.Cluster is { } filtering) filtering.Unwanted = filtering.Unwanted with { Type = type };
                call.Reply.Ok();
                break;
            case "close-cluster-link-on-packet-drop" when call.Count == 3:
                bool closesLink = !call[2].SequenceEqual("0"u8);
                if (node.Cluster is { } closing) closing.Unwanted = closing.Unwanted with { ClosesLink = closesLink };
                call.Reply.Ok();
                break;
            case "clusterlink" when call.Count == 5 && call.IsKeyword(2, "KILL"u8): BreakLinks(ref call, session, node); break;
            case "set-skip-checksum-validation" when call.Count == 3:
                node.State.ChecksPayloads = call[2].SequenceEqual("0"u8);
                call.Reply.Ok();
                break;
            case "set-disable-deny-scripts" when call.Count == 3:
                node.Scripts.AllowsEveryCommand = !call[2].SequenceEqual("0"u8);
                call.Reply.Ok();
                break;
            case "log" when call.Count == 3:
                node.State.Host.Log(LogLevel.Warning, "DEBUG LOG: " + Encoding.UTF8.GetString(call[2]));
                call.Reply.Ok();
                break;
            case "replicate":
                node.Replication.Inject(Encoded(ref call));
                call.Reply.Ok();
                break;
            case "aof-flush-sleep" when call.Count == 3 && NumberText.TryInt64(call[2], out long sleepUs):
                node.Storage.Aof.Writer.FlushDelayMs = sleepUs / 1000;
                call.Reply.Ok();
                break;
            case "error" when call.Count == 3: call.Reply.Error(call[2]); break;
            case "stringmatch-len" when call.Count == 4: call.Reply.Integer(Glob.Matches(call[2], call[3]) ? 1 : 0); break;
            default: return false;
        }

        return true;
    }

    private static ReadOnlySpan<byte> Encoded(ref CommandContext call)
    {
        var encoder = new CommandEncoder();
        encoder.Begin(call.Count - 2);
        for (int i = 2; i < call.Count; i++) encoder.Add(call[i]);
        return encoder.Bytes;
    }

    private static void Digest(ref CommandContext call)
    {
        Span<byte> digest = stackalloc byte[SHA1.HashSizeInBytes];
        DatasetDigest.OfAll(call.Services.Databases, digest);
        call.Reply.Simple(Encoding.ASCII.GetBytes(Convert.ToHexStringLower(digest)));
    }

    private static void DigestValues(ref CommandContext call)
    {
        Span<byte> digest = stackalloc byte[SHA1.HashSizeInBytes];
        call.Reply.Array(call.Count - 2);
        for (int i = 2; i < call.Count; i++)
        {
            digest.Clear();
            EntryRef entry = call.Db.PeekRaw(call[i]);
            if (entry.Found) DatasetDigest.AddValue(call.Services.Databases.Collections, entry, digest);
            call.Reply.Simple(Encoding.ASCII.GetBytes(Convert.ToHexStringLower(digest)));
        }
    }

    private static void Reload(ref CommandContext call, Session session, Node node)
    {
        ReloadSteps steps = ReloadSteps.Save | ReloadSteps.Flush;
        for (int i = 2; i < call.Count; i++)
        {
            if (call.IsKeyword(i, "MERGE"u8)) steps |= ReloadSteps.Merge;
            else if (call.IsKeyword(i, "NOFLUSH"u8)) steps &= ~ReloadSteps.Flush;
            else if (call.IsKeyword(i, "NOSAVE"u8)) steps &= ~ReloadSteps.Save;
            else
            {
                call.Reply.Error("ERR DEBUG RELOAD only supports the MERGE, NOFLUSH and NOSAVE options."u8);
                return;
            }
        }

        if (!BeginReload(session, node)) return;
        node.Storage.Persistence.Reload(steps, loaded => session.EndWait(reply =>
        {
            if (loaded) reply.Ok();
            else reply.Error("ERR Error trying to load the RDB dump, check server logs."u8);
        }));
    }

    private static void ReloadAof(Session session, Node node)
    {
        if (BeginReload(session, node)) node.Storage.Persistence.ReloadAof(() => session.EndWait(static reply => reply.Ok()));
    }

    // One at a time: the first to finish would let writes in that the other one loses, and two loads would fill the same keys.
    private static bool BeginReload(Session session, Node node)
    {
        bool isFree = !node.Storage.Persistence.IsReloading && !node.State.IsLoading
            && node.Replication.Replica.Stage is not (Replicating.FollowStage.Transfer or Replicating.FollowStage.Loading);
        if (isFree) session.Wait();
        else node.Serving.Dispatcher.ReplyTo(session).Error(ErrorReplies.Loading);
        return isFree;
    }

    private static void Object(ref CommandContext call)
    {
        EntryRef entry = call.Db.PeekRaw(call[2]);
        if (!entry.Found)
        {
            call.Reply.Error(ErrorReplies.NoSuchKey);
            return;
        }

        bool lfu = call.Services.Databases.Eviction.IsLfu;
        long idle = lfu ? 0 : call.Db.IdleSeconds(entry);
        string encoding = Encoding.ASCII.GetString(DataType.EncodingNameOf(entry));
        long lru = lfu ? call.Db.Frequency(entry) : (call.Now.Value / 1000 - idle) & 0xFFFFFF;
        string more = entry.Encoding == ObjectEncoding.Quicklist
            ? DebugStructures.Describe(call.Services.Databases.Collections.Lists, entry) : "";
        call.Reply.Simple(Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture,
            $"Value at:0x0 refcount:1 encoding:{encoding} " +
                $"serializedlength:{SerializedLength(call.Services.Databases.Collections, entry)} " +
                $"lru:{lru} lru_seconds_idle:{idle}{more}")));
    }

    private static void Lengths(ref CommandContext call)
    {
        EntryRef entry = call.Db.PeekRaw(call[2]);
        if (!entry.Found) call.Reply.Error(ErrorReplies.NoSuchKey);
        else if (!entry.IsString || entry.Encoding == ObjectEncoding.Int) call.Reply.Error("ERR Not an sds encoded string."u8);
        else
        {
            int key = entry.Key.Length;
            int value = entry.StringLength;
            call.Reply.Simple(Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture,
                $"key_sds_len:{key}, key_sds_avail:0, key_zmalloc: {key}, val_sds_len:{value}, val_sds_avail:0, val_zmalloc: {value}")));
        }
    }

    // Length of the value in an RDB file without compression.
    private static int SerializedLength(Collections collections, EntryRef entry)
    {
        if (entry.Encoding == ObjectEncoding.Int && entry.TryGetLong(out long value))
        {
            if (value is >= sbyte.MinValue and <= sbyte.MaxValue) return 2;
            if (value is >= short.MinValue and <= short.MaxValue) return 3;
            if (value is >= int.MinValue and <= int.MaxValue) return 5;
        }

        int length = entry.IsString ? entry.StringLength : entry.Encoding < ObjectEncoding.HashTable ? collections.PackOf(entry).Length : 0;
        return length + (length < 64 ? 1 : length < 16384 ? 2 : 5);
    }

    // Through primary-port, each shard creates its own keys.
    private static void Populate(ref CommandContext call, Calls.CallsModule? shard)
    {
        long size = 0;
        if (!call.TryLong(2, out long count) || (call.Count == 5 && !call.TryLong(4, out size))) return;
        if (count < 0 || size < 0 || size > StringEdits.MaxBytes)
        {
            call.Reply.Error(ErrorReplies.MustBePositive);
            return;
        }

        string prefix = call.Count == 3 ? "key" : Encoding.Latin1.GetString(call[3]);
        call.Db.Reserve(call.Db.KeyCount + count);
        for (long i = 0; i < count; i++)
        {
            byte[] key = Encoding.Latin1.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{prefix}:{i}"));
            if (call.Db.KeySlots.IsClosed(key)) continue;
            if (shard?.Serves(call.Db.KeySlots.Of(key).Value) == false || call.FindForWrite(key).Found) continue;
            byte[] value = Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $"value:{i}"));
            if (size > 0) Array.Resize(ref value, (int)size);
            call.Db.SetString(key, value);
            call.Services.KeyChanged(call.Db, key);
        }

        call.Reply.Ok();
    }

    private static void Protocol(ref CommandContext call)
    {
        ReplyWriter reply = call.Reply;
        switch (Encoding.Latin1.GetString(call[2]).ToLowerInvariant())
        {
            case "string": reply.Bulk("Hello World"u8); break;
            case "integer": reply.Integer(12345); break;
            case "double": reply.Double(3.141); break;
            case "bignum": reply.BigNumber("1234567999999999999999999999999999999"u8); break;
            case "null": reply.Null(); break;
            case "array":
                reply.Array(3);
                for (int i = 0; i < 3; i++) reply.Integer(i);
                break;
            case "set":
                reply.Set(3);
                for (int i = 0; i < 3; i++) reply.Integer(i);
                break;
            case "map":
                reply.Map(3);
                for (int i = 0; i < 3; i++)
                {
                    reply.Integer(i);
                    reply.Boolean(i == 1);
                }

                break;
            case "attrib": AttributeReply(reply); break;
            case "push": PushReply(reply); break;
            case "true": reply.Boolean(true); break;
            case "false": reply.Boolean(false); break;
            case "verbatim": reply.Verbatim("This is a verbatim\nstring"u8, "txt"u8); break;
            default:
                reply.Error("ERR Wrong protocol type name. Please use one of the following: "u8 +
                    "string|integer|double|bignum|null|array|set|map|attrib|push|verbatim|true|false"u8);
                break;
        }
    }

    private static void AttributeReply(ReplyWriter reply)
    {
        if (reply.Resp3)
        {
            reply.Attribute(1);
            reply.Bulk("key-popularity"u8);
            reply.Array(2);
            reply.Bulk("key:123"u8);
            reply.Integer(90);
        }

        reply.Bulk("Some real reply following the attribute"u8);
    }

    private static void PushReply(ReplyWriter reply)
    {
        if (!reply.Resp3)
        {
            reply.Error("ERR RESP2 is not supported by this command"u8);
            return;
        }

        reply.Push(2);
        reply.Bulk("server-cpu-usage"u8);
        reply.Integer(42);
        reply.Bulk("Some real reply following the push reply"u8);
    }

    private static void BreakLinks(ref CommandContext call, Session session, Node node)
    {
        bool to = call.IsKeyword(3, "TO"u8), from = call.IsKeyword(3, "FROM"u8), all = call.IsKeyword(3, "ALL"u8);
        if (node.Cluster is not { } cluster)
            call.Reply.Error("ERR Debug option only available for cluster mode enabled setup!");
        else if (!HexId.TryParse(call[4], out HexId id) || cluster.Machine.Nodes.Find(new NodeId(id)) is not { } peer)
            call.Reply.Error($"ERR Unknown node {Encoding.Latin1.GetString(call[4])}");
        else if (!to && !from && !all)
            call.Reply.Error($"ERR Unknown direction {Encoding.Latin1.GetString(call[3])}");
        else
        {
            if (!from) cluster.BreakLink(peer.Link);
            if (!to) cluster.BreakLink(peer.InboundLink);
            call.Reply.Ok();
        }
    }

    // Failover drills use this, so the node must look frozen, not busy. It spins only for the time that the host has not slept.
    private static void Sleep(ref CommandContext call, Session session, Node node)
    {
        if (!double.TryParse(call[2], NumberStyles.Float, CultureInfo.InvariantCulture, out double seconds)) seconds = 0;
        IHost host = node.State.Host;
        long start = host.Ticks();
        long lengthNs = (long)(Math.Clamp(seconds, 0, 86400) * 1e9);
        host.Sleep((int)(lengthNs / 1_000_000));
        long last = start;
        for (int still = 0; last - start < lengthNs && still < ReadingsWithoutTime;)
        {
            long now = host.Ticks();
            still = now == last ? still + 1 : 0;
            last = now;
        }

        call.Reply.Ok();
    }

    private static readonly string[] HelpLines =
    [
        "AOF-FLUSH-SLEEP <microseconds>", "    Delay each write to the append-only file.",
        "ASSERT | PANIC | SEGFAULT", "    Crash the server.",
        "CHANGE-REPL-ID", "    Change the replication ID, so that replicas need a full synchronization.",
        "CLOSE-CLUSTER-LINK-ON-PACKET-DROP (0|1)", "    Set whether a packet that DROP-CLUSTER-PACKET-FILTER drops closes its link.",
        "CLUSTERLINK KILL (TO|FROM|ALL) <node-id>", "    Break the connection that this node has opened to a node, that node's, or both.",
        "CONFIG-REWRITE-FORCE-ALL", "    Rewrite the configuration file, also with the options that have their default values.",
        "DICT-RESIZING (0|1)", "    Set whether hash tables shrink after keys are deleted.",
        "DIGEST", "    Return a digest of the whole dataset.",
        "DIGEST-VALUE <key> [<key> ...]", "    Return a digest of the value of each key.",
        "DUMP-CONTENTS", "    Return whether the dataset has expiring hash fields, and time series.",
        "DUMP-SCAN <cursor> <count>", "    Return the next cursor, and some keys with their deadlines and serialized values.",
        "DROP-CLUSTER-PACKET-FILTER <type>", "    Drop all packets of this type that come on the cluster bus. -1: none.",
        "ERROR <text>", "    Return an error with the given text.",
        "LISTPACK <key>", "    Log the elements of a value that is encoded as a listpack.",
        "LOG <text>", "    Write <text> to the server log.",
        "OBJECT <key>", "    Return low-level details about <key> and its value.",
        "PAUSE-CRON (0|1)", "    Pause (1) or resume (0) the periodic background work.",
        "POPULATE <count> [<prefix> [<size>]]", "    Create <count> string keys named <prefix>:<number> (default prefix: key).",
        "PROTOCOL <type>", "    Return a sample reply of a RESP type.",
        "QUICKLIST <key>", "    Log the structure of a list that is encoded as a quicklist.",
        "QUICKLIST-PACKED-THRESHOLD <size>", "    Set the size from which list elements are stored in a node of their own.",
        "LOADAOF", "    Write the append-only file to disk and load it again.",
        "RELOAD [MERGE] [NOFLUSH] [NOSAVE]", "    Save the dataset to disk, remove it from memory, and load it again. NOSAVE and NOFLUSH " +
            "skip the first two steps; with MERGE, keys that exist are replaced.",
        "REPLICATE <command> [<argument> ...]", "    Send a command to the replicas without executing it.",
        "SDSLEN <key>", "    Return the lengths of <key> and of its string value.",
        "SET-ACTIVE-EXPIRE (0|1)", "    Set whether expired keys are deleted in the background.",
        "SET-DISABLE-DENY-SCRIPTS (0|1)", "    Set whether scripts may call every command.",
        "SET-SKIP-CHECKSUM-VALIDATION (0|1)", "    Set whether RESTORE accepts a payload with a wrong checksum.",
        "SLEEP <seconds>", "    Block the server for <seconds>.",
        "STRINGMATCH-LEN <pattern> <text>", "    Return whether <text> matches <pattern>.",
        "STRINGMATCH-TEST", "    Do nothing. The test suite of Redis calls it.",
    ];

    // Only what the help names can be called: tests take the subcommands from it.
    private static readonly HashSet<string> Subcommands = new(
        HelpLines.Where(static line => line[0] != ' ').SelectMany(static line => line.Split(" | "))
            .Select(static usage => usage.Split(' ')[0]).Append("help"),
        StringComparer.OrdinalIgnoreCase);
}
