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

    [Flags]
    private enum Conditions
    {
        None = 0,
        Nx = 1,
        Xx = 2,
        Gt = 4,
        Lt = 8,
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
        if (!call.Holds(entry, ObjectType.Hash) || !FieldArguments.TryFields(ref call, FirstField - 2)) return;
        ExpiredFields.Remove(call, ref entry, new FieldRange(FirstField, call.Count));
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
        ExpiredFields.PropagateRemoval(call, field);
        return Deleted;
    }

    private static void Expire(ref CommandContext call, bool seconds, bool absolute)
    {
        EntryRef entry = call.FindForWrite(call[1]);
        if (!call.Holds(entry, ObjectType.Hash) || !FieldArguments.TryTime(ref call, 2, seconds, absolute, out long whenMs)) return;
        if (!TryOptions(ref call, out Conditions conditions, out FieldRange fields)) return;
        ExpiredFields.Remove(call, ref entry, fields);
        call.Reply.Array(fields.Count);
        if (!entry.Found)
        {
            for (int i = 0; i < fields.Count; i++) call.Reply.Integer(NoSuchField);
            return;
        }

        HashEdit hash = HashEdit.Begin(call, entry);
        var updated = new bool[call.Count];
        int updates = 0, deletions = 0;
        for (int i = fields.First; i < fields.End; i++)
        {
            int result = ExpireOne(call, ref hash, call[i], conditions, whenMs);
            call.Reply.Integer(result);
            updated[i] = result == Done;
            updates += result == Done ? 1 : 0;
            deletions += result == Deleted ? 1 : 0;
        }

        hash.Finish(call, call[1], deletions > 0 ? "hdel" : "hexpire", updates + deletions);
        if (updates > 0) PropagateUpdated(call, whenMs, updated, updates);
        else call.Propagation.Nothing();
    }

    // Conditions may come before and after the fields, as in Redis. XX may be combined with GT or LT, as in Valkey.
    private static bool TryOptions(ref CommandContext call, out Conditions conditions, out FieldRange fields)
    {
        (conditions, fields) = (Conditions.None, default);
        for (int i = 3; i < call.Count; i++)
        {
            if (call.IsKeyword(i, "NX"u8)) conditions |= Conditions.Nx;
            else if (call.IsKeyword(i, "XX"u8)) conditions |= Conditions.Xx;
            else if (call.IsKeyword(i, "GT"u8)) conditions |= Conditions.Gt;
            else if (call.IsKeyword(i, "LT"u8)) conditions |= Conditions.Lt;
            else if (!call.IsKeyword(i, "FIELDS"u8)) return FieldArguments.Refuse(call, ErrorReplies.UnknownArgument(call[i]));
            else if (!fields.IsGiven && i + 2 >= call.Count) return FieldArguments.Refuse(call, ErrorReplies.FieldsEmpty);
            else if (FieldArguments.TryRange(ref call, i, step: 1, ErrorReplies.NumFieldsNotPositive, ref fields)) i = fields.End - 1;
            else return false;
        }

        if (!fields.IsGiven) return FieldArguments.Refuse(call, ErrorReplies.FieldsNotGiven);
        return conditions == Conditions.Nx || (conditions & ~Conditions.Xx) is Conditions.None or Conditions.Gt or Conditions.Lt
            || FieldArguments.Refuse(call, ErrorReplies.FieldConditions);
    }

    // As Redis: for LT, a field without an expiration time expires later than any other, but GT never changes such a field.
    private static int ExpireOne(
        scoped in CommandContext call, ref HashEdit hash, scoped ReadOnlySpan<byte> name, Conditions conditions, long whenMs)
    {
        HashField field = hash.View.Find(name);
        if (!field.Found) return NoSuchField;
        long beforeMs = field.ExpiryMs;
        Conditions met = beforeMs == 0
            ? Conditions.Nx | Conditions.Lt
            : Conditions.Xx | (whenMs > beforeMs ? Conditions.Gt : whenMs < beforeMs ? Conditions.Lt : Conditions.None);
        return (conditions & ~met) == 0 ? SetOrDelete(call, ref hash, name, whenMs) : NotMet;
    }

    /// <summary>Propagates the expiration time of fields of the call.</summary>
    internal static void Propagate(scoped in CommandContext call, long whenMs, FieldRange fields)
    {
        BeginPropagation(call, whenMs, fields.Count);
        for (int i = fields.First; i < fields.End; i += fields.Step) call.Propagation.Add(call[i]);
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
        if (!call.Holds(entry, ObjectType.Hash) || !FieldArguments.TryFields(ref call, FirstField - 2)) return;
        call.Reply.Array(call.Count - FirstField);
        for (int i = FirstField; i < call.Count; i++)
        {
            HashField field = HashView.Find(call, entry, call[i]);
            if (!field.Found) call.Reply.Integer(NoSuchField);
            else if (field.ExpiryMs == 0) call.Reply.Integer(NoExpiry);
            else call.Reply.Integer(seconds ? CeilingSeconds(field.ExpiryMs - fromMs) : field.ExpiryMs - fromMs);
        }
    }

    private static long CeilingSeconds(long ms) => ms / 1000 + (ms % 1000 > 0 ? 1 : 0);
}
