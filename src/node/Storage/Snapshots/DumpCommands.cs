using System;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Persistence.Rdb;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Structures;
using Hexad.Wire.Resp;

namespace Hexad.Storage;

/// <summary>DUMP and RESTORE: single keys in the form that RDB files have.</summary>
public static class DumpCommands
{
    [Command("DUMP", arity: 2, Flags.ReadOnly, Group.Generic, since: "2.6.0", syntax: "key:key", Tips = "nondeterministic_output",
        Summary = "Returns the value of a key in a serialized form that RESTORE accepts.",
        Complexity = "O(1) to find the key and O(N) for a value of N bytes.")]
    [Key(1, KeyFlags.ReadOnly | KeyFlags.Access)]
    public static void Dump(ref CommandContext call, Session session, StorageModule storage)
    {
        EntryRef entry = call.Find(call[1]);
        if (!entry.Found)
        {
            call.Reply.Null();
            return;
        }

        using DumpPayload payload = storage.Persistence.PayloadWriter();
        DumpReply.Write(ref call, entry, payload);
    }

    [Command("RESTORE", arity: -4, Flags.Write | Flags.DenyOom, Group.Generic, since: "2.6.0",
        syntax: "key:key ttl:integer serialized-value [REPLACE^3.0.0] [ABSTTL^5.0.0] [IDLETIME seconds:integer^5.0.0] [FREQ " +
            "frequency:integer^5.0.0]",
        Categories = Acl.Keyspace | Acl.Dangerous,
        Summary = "Creates a key from a serialized value that DUMP returned.",
        Complexity = "O(1) to create the key and O(N) for a value of N bytes, O(N*log(N)) for a sorted set.",
        History =
        [
            "3.0.0|Added the `REPLACE` option.",
            "5.0.0|Added the `ABSTTL` option.",
            "5.0.0|Added the `IDLETIME` and `FREQ` options.",
        ], Traits = Traits.TakesPayload)]
    [Key(1, KeyFlags.Overwrite | KeyFlags.Update)]
    public static void Restore(ref CommandContext call, Session session, ServingModule serving, StorageModule storage) =>
        RestoreKey(ref call, session, serving, storage);

    [Command("RESTORE-ASKING", arity: -4, Flags.Write | Flags.DenyOom | Flags.Asking, Group.Server, since: "3.0.0",
        syntax: "key:key ttl:integer serialized-value [REPLACE^3.0.0] [ABSTTL^5.0.0] [IDLETIME seconds:integer^5.0.0] [FREQ " +
            "frequency:integer^5.0.0]",
        Categories = Acl.Keyspace | Acl.Dangerous, Doc = DocFlags.SysCmd,
        Summary = "Creates a key from a serialized value in a hash slot that this node is importing.",
        Complexity = "O(1) to create the key and O(N) for a value of N bytes, O(N*log(N)) for a sorted set.",
        History =
        [
            "3.0.0|Added the `REPLACE` option.",
            "5.0.0|Added the `ABSTTL` option.",
            "5.0.0|Added the `IDLETIME` and `FREQ` options.",
        ], Traits = Traits.TakesPayload)]
    [Key(1, KeyFlags.Overwrite | KeyFlags.Update)]
    public static void RestoreAsking(ref CommandContext call, Session session, ServingModule serving, StorageModule storage) =>
        RestoreKey(ref call, session, serving, storage);

    /// <summary>The options of RESTORE. A number that was not given is -1.</summary>
    public struct Options
    {
        public bool Replace { get; set; }

        public bool AbsoluteTtl { get; set; }

        public long IdleSeconds { get; set; }

        public long Frequency { get; set; }
    }

    private static void RestoreKey(ref CommandContext call, Session session, ServingModule serving, StorageModule storage)
    {
        NodeState node = serving.State;
        if (!TryOptions(ref call, out Options options)) return;
        if (!options.Replace && call.Db.Peek(call[1], call.HashOf(call[1])).Found)
        {
            call.Reply.Error("BUSYKEY Target key name already exists."u8);
            return;
        }

        if (!NumberText.TryInt64(call[2], out long ttl))
        {
            call.Reply.Error(ErrorReplies.NotAnInteger);
            return;
        }

        if (ttl < 0)
        {
            call.Reply.Error("ERR Invalid TTL value, must be >= 0"u8);
            return;
        }

        using PayloadBuffers buffers = storage.Persistence.PayloadBuffers;
        // Redis leaves the checksum out when it migrates slots atomically, and passes these payloads on to its replicas.
        bool isChecked = node.ChecksPayloads && !((session.Flags & SessionFlags.Primary) != 0 && call[3].EndsWith("\0\0\0\0\0\0\0\0"u8));
        var payload = new PayloadReader(call[3], isChecked, buffers);
        // Every payload is checked. As Redis, only those that the option asks for are counted.
        if (node.Options.SanitizeDumpPayload != SanitizePayload.No) node.Statistics.CheckedPayloads++;
        bool isRepeated = serving.Dispatcher.Outermost is { IsClient: false };
        if (payload.TryRead()) Store(ref call, node, options, ttl, ref payload, buffers.Batch, isRepeated);
        else if (payload.Fault == PayloadFault.BadFormat) Refuse(ref call, node, payload.Why);
        else call.Reply.Error("ERR DUMP payload version or checksum are wrong"u8);
    }

    // The client hears only that it is bad; what is bad about it is for the operator, who may have to find out where it came from.
    private static void Refuse(ref CommandContext call, NodeState node, string why)
    {
        node.Host.Log(LogLevel.Warning, $"RESTORE refused a payload: {why}");
        call.Reply.Error("ERR Bad data format"u8);
    }

    private static void Store(
        ref CommandContext call, NodeState node, Options options, long ttl, ref PayloadReader payload, RdbBatch batch, bool isRepeated)
    {
        ReadOnlySpan<byte> key = call[1];
        var expiry = new UnixMs(ttl != 0 && !options.AbsoluteTtl ? ttl + call.Now.Value : ttl);
        bool isPast = ttl != 0 && call.IsPast(expiry);
        if (!TryBuild(ref call, node, ref payload, batch, isKept: !isPast, isRepeated, out BuiltValue? built)) return;
        var replacement = new Replacement(options.Replace ? call.Db.Peek(key, call.HashOf(key)) : default);
        bool deleted = options.Replace && call.Db.Delete(key, FreeMode.Now, call.HashOf(key));
        if (isPast)
        {
            if (deleted)
            {
                call.Propagation.InsteadRemoval(call.Db.Index, key, unlink: call.Services.Options.LazyServerDelete);
                call.Deleted(key);
            }

            call.Reply.Ok();
            return;
        }

        Lifetime lifetime = ttl == 0 ? Lifetime.Forever : Lifetime.Until(expiry);
        EntryRef entry = built is { } value
            ? call.Db.Store(key, value, lifetime, call.HashOf(key))
            : ValueLoading.SetString(call.Db, key, lifetime, RdbLoad.PartOf(First(batch)));
        bool lfu = call.Services.Databases.Eviction.IsLfu;
        if (lfu && options.Frequency >= 0) call.Db.SetFrequency(entry, (int)options.Frequency);
        else if (!lfu && options.IdleSeconds >= 0) call.Db.SetIdleSeconds(entry, options.IdleSeconds);
        if (ttl != 0 && !options.AbsoluteTtl) PropagateAbsolute(ref call, expiry);
        ObjectType type = entry.Type;
        call.Created(key, call.Db);
        call.Wrote(key, EventClass.Generic, "restore");
        replacement.Notify(call, key, call.Db, type);
        call.Reply.Ok();
    }

    // A payload that is no value is refused before the old value is touched. A string is stored straight from the batch.
    private static bool TryBuild(
        ref CommandContext call, NodeState node, ref PayloadReader payload, RdbBatch batch, bool isKept, bool isRepeated,
        out BuiltValue? built)
    {
        built = null;
        ObjectType type = First(batch).Type;
        if (type == ObjectType.String) return true;
        CollectionEdit build = call.Db.Build(type);
        string? fault = null;
        long rounded = JsonPlan.RoundedIntegersOf(node.Databases);
        do
        {
            if (!ValueLoading.TryAdd(call.Services, ref build, RdbLoad.PartOf(First(batch)))) fault = DataType.Of(type).Fault;
            batch.Clear();
        }
        while (fault is null && payload.TryRead());
        if (payload.Fault != PayloadFault.None) fault = payload.Why;
        if (fault is not null) Refuse(ref call, node, fault);
        bool isTaken = fault is null && (JsonPlan.RoundedIntegersOf(node.Databases) == rounded || MayRound(ref call, node, isRepeated));
        if (isTaken && isKept) built = build.End();
        else build.Discard();
        return isTaken;
    }

    /// <summary>
    /// Whether a value may be stored whose integers were rounded; false after an error reply. MIGRATE would delete the exact number at its
    /// source. A command of a log or a primary has been accepted already.
    /// </summary>
    public static bool MayRound(ref CommandContext call, NodeState node, bool isRepeated)
    {
        if (isRepeated || node.Options.PropagationErrorBehavior == PropagationError.Ignore)
        {
            node.Host.Log(LogLevel.Warning, RdbLoad.DescribeRounding(call[1], call.Db.Index));
            return true;
        }

        call.Reply.Error("ERR The JSON document has an integer beyond 64 bits, which Hexad would round. Store it as a string on the " +
            "old server, or accept the rounding with propagation-error-behavior ignore");
        return false;
    }

    private static RdbRecord First(RdbBatch batch)
    {
        RdbBatch.Enumerator records = batch.GetEnumerator();
        records.MoveNext();
        return records.Current;
    }

    // A relative time to live means something else when it is repeated later.
    private static void PropagateAbsolute(ref CommandContext call, UnixMs expiry)
    {
        Propagation said = call.Propagation;
        call.PropagateRewritten(call.Count + 1);
        for (int i = 1; i < call.Count; i++)
        {
            if (i == 2) said.Add(expiry.Value);
            else said.Add(call[i]);
        }

        said.Add("ABSTTL"u8);
    }

    /// <summary>Reads the options from argument <paramref name="first"/> on. Returns false after an error reply.</summary>
    public static bool TryOptions(ref CommandContext call, out Options options, int first = 4)
    {
        options = new Options { IdleSeconds = -1, Frequency = -1 };
        for (int i = first; i < call.Count; i++)
        {
            ReadOnlySpan<byte> argument = call[i];
            bool hasMore = i + 1 < call.Count;
            if (Ascii.EqualsIgnoreCase(argument, "REPLACE")) options.Replace = true;
            else if (Ascii.EqualsIgnoreCase(argument, "ABSTTL")) options.AbsoluteTtl = true;
            else if (Ascii.EqualsIgnoreCase(argument, "IDLETIME") && hasMore && options.Frequency == -1)
            {
                ReadOnlySpan<byte> error = "ERR Invalid IDLETIME value, must be >= 0"u8;
                if (!TryNumber(ref call, ++i, long.MaxValue, error, out long seconds)) return false;
                options.IdleSeconds = seconds;
            }
            else if (Ascii.EqualsIgnoreCase(argument, "FREQ") && hasMore && options.IdleSeconds == -1)
            {
                ReadOnlySpan<byte> error = "ERR Invalid FREQ value, must be >= 0 and <= 255"u8;
                if (!TryNumber(ref call, ++i, 255, error, out long frequency)) return false;
                options.Frequency = frequency;
            }
            else
            {
                call.Reply.Error(ErrorReplies.Syntax);
                return false;
            }
        }

        return true;
    }

    private static bool TryNumber(ref CommandContext call, int index, long most, ReadOnlySpan<byte> error, out long value)
    {
        if (!NumberText.TryInt64(call[index], out value)) call.Reply.Error(ErrorReplies.NotAnInteger);
        else if (value < 0 || value > most) call.Reply.Error(error);
        else return true;
        return false;
    }
}
