// Expiration times of hash fields: HEXPIRE, HTTL, HPERSIST and related commands (Redis 7.4).
//
// Replicas get absolute times: HPEXPIREAT with the fields that were changed, and HDEL for fields whose time was in the past.
using System;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Structures;

namespace Hexad.Commands;

internal static class FieldExpirations
{
    /// <summary>Replies for one field.</summary>
    internal const int NoSuchField = -2, NoExpiry = -1, NotMet = 0, Done = 1, Deleted = 2;

    private enum Condition
    {
        None,
        Nx,
        Xx,
        Gt,
        Lt,
    }

    [Command("HEXPIRE", arity: -6, Flags.Write | Flags.Fast, Group.Hash, since: "7.4.0",
        syntax: "key:key seconds:integer [condition:(NX | XX | GT | LT)] FIELDS fields:{numfields:integer field+}",
        Summary = "Sets the time to live of hash fields, in seconds.", Complexity = "O(N) where N is the number of fields.")]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Update)]
    internal static void HExpire(ref CommandContext call) => Expire(ref call, seconds: true, absolute: false);

    [Command("HPEXPIRE", arity: -6, Flags.Write | Flags.Fast, Group.Hash, since: "7.4.0",
        syntax: "key:key milliseconds:integer [condition:(NX | XX | GT | LT)] FIELDS fields:{numfields:integer field+}",
        Summary = "Sets the time to live of hash fields, in milliseconds.", Complexity = "O(N) where N is the number of fields.")]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Update)]
    internal static void HPExpire(ref CommandContext call) => Expire(ref call, seconds: false, absolute: false);

    [Command("HEXPIREAT", arity: -6, Flags.Write | Flags.Fast, Group.Hash, since: "7.4.0",
        syntax: "key:key unix-time-seconds:unix-time [condition:(NX | XX | GT | LT)] FIELDS fields:{numfields:integer field+}",
        Summary = "Sets the expiration time of hash fields, as a Unix timestamp in seconds.",
        Complexity = "O(N) where N is the number of fields.")]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Update)]
    internal static void HExpireAt(ref CommandContext call) => Expire(ref call, seconds: true, absolute: true);

    [Command("HPEXPIREAT", arity: -6, Flags.Write | Flags.Fast, Group.Hash, since: "7.4.0",
        syntax: "key:key unix-time-milliseconds:unix-time [condition:(NX | XX | GT | LT)] FIELDS fields:{numfields:integer field+}",
        Summary = "Sets the expiration time of hash fields, as a Unix timestamp in milliseconds.",
        Complexity = "O(N) where N is the number of fields.")]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Update)]
    internal static void HPExpireAt(ref CommandContext call) => Expire(ref call, seconds: false, absolute: true);

    [Command("HTTL", arity: -5, Flags.ReadOnly | Flags.Fast, Group.Hash, since: "7.4.0",
        syntax: "key:key FIELDS fields:{numfields:integer field+}",
        Summary = "Returns the remaining time to live of hash fields, in seconds.",
        Complexity = "O(N) where N is the number of fields.", Tips = "nondeterministic_output")]
    [Key(1, KeyFlags.ReadOnly | KeyFlags.Access)]
    internal static void HTtl(ref CommandContext call) => ReplyExpiry(ref call, call.Now.Value, seconds: true);

    [Command("HPTTL", arity: -5, Flags.ReadOnly | Flags.Fast, Group.Hash, since: "7.4.0",
        syntax: "key:key FIELDS fields:{numfields:integer field+}",
        Summary = "Returns the remaining time to live of hash fields, in milliseconds.",
        Complexity = "O(N) where N is the number of fields.", Tips = "nondeterministic_output")]
    [Key(1, KeyFlags.ReadOnly | KeyFlags.Access)]
    internal static void HPTtl(ref CommandContext call) => ReplyExpiry(ref call, call.Now.Value, seconds: false);

    [Command("HEXPIRETIME", arity: -5, Flags.ReadOnly | Flags.Fast, Group.Hash, since: "7.4.0",
        syntax: "key:key FIELDS fields:{numfields:integer field+}",
        Summary = "Returns the expiration time of hash fields, as a Unix timestamp in seconds.",
        Complexity = "O(N) where N is the number of fields.")]
    [Key(1, KeyFlags.ReadOnly | KeyFlags.Access)]
    internal static void HExpireTime(ref CommandContext call) => ReplyExpiry(ref call, 0, seconds: true);

    [Command("HPEXPIRETIME", arity: -5, Flags.ReadOnly | Flags.Fast, Group.Hash, since: "7.4.0",
        syntax: "key:key FIELDS fields:{numfields:integer field+}",
        Summary = "Returns the expiration time of hash fields, as a Unix timestamp in milliseconds.",
        Complexity = "O(N) where N is the number of fields.")]
    [Key(1, KeyFlags.ReadOnly | KeyFlags.Access)]
    internal static void HPExpireTime(ref CommandContext call) => ReplyExpiry(ref call, 0, seconds: false);

    [Command("HPERSIST", arity: -5, Flags.Write | Flags.Fast, Group.Hash, since: "7.4.0",
        syntax: "key:key FIELDS fields:{numfields:integer field+}",
        Summary = "Removes the expiration time of hash fields, so that they no longer expire.",
        Complexity = "O(N) where N is the number of fields.")]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Update)]
    internal static void HPersist(ref CommandContext call)
    {
        const int FirstField = 4;
        EntryRef entry = call.FindForWrite(call[1]);
        if (!call.Holds(entry, ObjectType.Hash) || !FieldArguments.TryFields(ref call, FirstField - 2, ErrorReplies.FieldCountNotPositive))
            return;
        call.Reply.Array(call.Count - FirstField);
        if (!entry.Found)
        {
            for (int i = FirstField; i < call.Count; i++) call.Reply.Integer(NoSuchField);
            return;
        }

        HashEdit hash = HashEdit.Begin(call, entry);
        bool changed = false;
        for (int i = FirstField; i < call.Count; i++)
        {
            HashField field = hash.View.Find(call[i]);
            bool expires = field.ExpiryMs != 0;
            call.Reply.Integer(!field.Found ? NoSuchField : expires ? Done : NoExpiry);
            changed |= expires;
            if (expires) hash.SetExpiry(call[i], 0);
        }

        hash.Finish(call, call[1], "hpersist", changes: changed ? 1 : 0);
    }

    /// <summary>
    /// Sets the expiration time of an existing field. A primary deletes the field, and propagates that, if the time is in the past.
    /// </summary>
    internal static int SetOrDelete(scoped in CommandContext call, ref HashEdit hash, scoped ReadOnlySpan<byte> field, long whenMs)
    {
        if (!call.IsPast(new UnixMs(whenMs)))
        {
            hash.SetExpiry(field, whenMs);
            return Done;
        }

        hash.Remove(field);
        HashWrites.PropagateRemoval(call, field);
        return Deleted;
    }

    private static void Expire(ref CommandContext call, bool seconds, bool absolute)
    {
        EntryRef entry = call.FindForWrite(call[1]);
        if (!call.Holds(entry, ObjectType.Hash) || !FieldArguments.TryTime(ref call, 2, seconds, absolute, out long whenMs)) return;
        int optionAt = FieldArguments.OptionAt(call, 3);
        Condition condition = ConditionAt(ref call, optionAt);
        int optionLength = condition == Condition.None ? 0 : 1;
        (int fieldsAt, int following) = optionAt == 3 ? (3 + optionLength, 0) : (3, optionLength);
        if (!FieldArguments.TryFields(ref call, fieldsAt, ErrorReplies.NumFieldsNotPositive, following)) return;
        int first = fieldsAt + 2, end = call.Count - following;
        call.Reply.Array(end - first);
        if (!entry.Found)
        {
            for (int i = first; i < end; i++) call.Reply.Integer(NoSuchField);
            return;
        }

        HashEdit hash = HashEdit.Begin(call, entry);
        var updated = new bool[call.Count];
        int updates = 0, deletions = 0;
        for (int i = first; i < end; i++)
        {
            HashWrites.RemoveIfExpired(call, ref hash, call[i]);
            int result = ExpireOne(call, ref hash, call[i], condition, whenMs);
            call.Reply.Integer(result);
            updated[i] = result == Done;
            updates += result == Done ? 1 : 0;
            deletions += result == Deleted ? 1 : 0;
        }

        hash.Finish(call, call[1], deletions > 0 ? "hdel" : "hexpire", updates + deletions);
        if (updates > 0) PropagateUpdated(call, whenMs, updated, updates);
        else call.Propagation.Nothing();
    }

    private static Condition ConditionAt(ref CommandContext call, int at)
    {
        if (call.IsKeyword(at, "NX"u8)) return Condition.Nx;
        if (call.IsKeyword(at, "XX"u8)) return Condition.Xx;
        if (call.IsKeyword(at, "GT"u8)) return Condition.Gt;
        return call.IsKeyword(at, "LT"u8) ? Condition.Lt : Condition.None;
    }

    // As Redis: for LT, a field without an expiration time expires later than any other, but GT never changes such a field.
    private static int ExpireOne(
        scoped in CommandContext call, ref HashEdit hash, scoped ReadOnlySpan<byte> name, Condition condition, long whenMs)
    {
        HashField field = hash.View.Find(name);
        if (!field.Found) return NoSuchField;
        long beforeMs = field.ExpiryMs;
        bool met = condition switch
        {
            Condition.Nx => beforeMs == 0,
            Condition.Xx => beforeMs != 0,
            Condition.Gt => beforeMs != 0 && beforeMs < whenMs,
            Condition.Lt => beforeMs == 0 || beforeMs > whenMs,
            _ => true,
        };
        return met ? SetOrDelete(call, ref hash, name, whenMs) : NotMet;
    }

    /// <summary>Propagates the expiration time of the fields at every <paramref name="step"/>th argument of a range.</summary>
    internal static void Propagate(scoped in CommandContext call, long whenMs, int first, int end, int step)
    {
        BeginPropagation(call, whenMs, (end - first + step - 1) / step);
        for (int i = first; i < end; i += step) call.Propagation.Add(call[i]);
    }

    private static void PropagateUpdated(in CommandContext call, long whenMs, bool[] updated, int updates)
    {
        BeginPropagation(call, whenMs, updates);
        for (int i = 0; i < call.Count; i++)
            if (updated[i]) call.Propagation.Add(call[i]);
    }

    private static void BeginPropagation(scoped in CommandContext call, long whenMs, int fieldCount)
    {
        Propagation instead = call.Propagation;
        instead.Instead(call.Db.Index, 5 + fieldCount);
        instead.Add("HPEXPIREAT"u8);
        instead.Add(call[1]);
        instead.Add(whenMs);
        instead.Add("FIELDS"u8);
        instead.Add(fieldCount);
    }

    private static void ReplyExpiry(ref CommandContext call, long fromMs, bool seconds)
    {
        const int FirstField = 4;
        EntryRef entry = call.Find(call[1]);
        if (!call.Holds(entry, ObjectType.Hash) || !FieldArguments.TryFields(ref call, FirstField - 2, ErrorReplies.FieldCountNotPositive))
            return;
        call.Reply.Array(call.Count - FirstField);
        for (int i = FirstField; i < call.Count; i++)
        {
            HashField field = entry.Found ? HashView.Of(call, entry).Find(call[i]) : default;
            if (!field.Found) call.Reply.Integer(NoSuchField);
            else if (field.ExpiryMs == 0) call.Reply.Integer(NoExpiry);
            else call.Reply.Integer(seconds ? (field.ExpiryMs + 999 - fromMs) / 1000 : field.ExpiryMs - fromMs);
        }
    }
}
