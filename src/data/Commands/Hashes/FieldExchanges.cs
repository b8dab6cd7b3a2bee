// HGETDEL, HGETEX and HSETEX: reading or setting fields, and deleting them or changing their expiration time in the same call (Redis 8.0).
using System;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Structures;

namespace Hexad.Commands;

internal static class FieldExchanges
{
    /// <summary>The options of HSETEX.</summary>
    private struct SetOptions
    {
        public bool OnlyIfNone, OnlyIfAll, OnlyIfNoKey, OnlyIfKey, KeepsExpiry, HasTime;
        public long WhenMs;
        public int FirstField;
        public int EndOfFields;
    }

    [Command("HGETDEL", arity: -5, Flags.Write | Flags.Fast, Group.Hash, since: "8.0.0",
        syntax: "key:key FIELDS fields:{numfields:integer field+}",
        Summary = "Returns the values of hash fields and deletes the fields.", Complexity = "O(N) where N is the number of fields.")]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Delete)]
    internal static void HGetDel(ref CommandContext call)
    {
        const int FirstField = 4;
        EntryRef entry = call.FindForWrite(call[1]);
        if (!call.Holds(entry, ObjectType.Hash) || !FieldArguments.TryFields(ref call, FirstField - 2, ErrorReplies.FieldCountNotPositive))
            return;
        call.Reply.Array(call.Count - FirstField);
        if (!entry.Found)
        {
            ReplyNulls(ref call, call.Count - FirstField);
            return;
        }

        HashEdit hash = HashEdit.Begin(call, entry);
        int removed = 0;
        for (int i = FirstField; i < call.Count; i++)
        {
            HashWrites.RemoveIfExpired(call, ref hash, call[i]);
            if (!ReplyValue(ref call, hash.View.Find(call[i]))) continue;
            hash.Remove(call[i]);
            removed++;
        }

        hash.Finish(call, call[1], "hdel", removed);
        if (removed > 0) Propagate(ref call, "HDEL"u8, FirstField, call.Count);
    }

    [Command("HGETEX", arity: -5, Flags.Write | Flags.Fast, Group.Hash, since: "8.0.0",
        syntax: "key:key [expiration:(EX seconds:integer | PX milliseconds:integer | EXAT unix-time-seconds:unix-time | PXAT "
            + "unix-time-milliseconds:unix-time | PERSIST)] FIELDS fields:{numfields:integer field+}",
        Summary = "Returns the values of hash fields and sets or removes the expiration time of the fields.",
        Complexity = "O(N) where N is the number of fields.")]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Update)]
    internal static void HGetEx(ref CommandContext call)
    {
        EntryRef entry = call.FindForWrite(call[1]);
        if (!call.Holds(entry, ObjectType.Hash)) return;
        int optionAt = FieldArguments.OptionAt(call, 2);
        bool hasTime = FieldArguments.IsTime(ref call, optionAt, out bool seconds, out bool absolute) && optionAt + 1 < call.Count;
        bool persists = call.IsKeyword(optionAt, "PERSIST"u8);
        long whenMs = 0;
        if (hasTime && !FieldArguments.TryTime(ref call, optionAt + 1, seconds, absolute, out whenMs)) return;
        int optionLength = hasTime ? 2 : persists ? 1 : 0;
        (int fieldsAt, int following) = optionAt == 2 ? (2 + optionLength, 0) : (2, optionLength);
        if (!FieldArguments.TryFields(ref call, fieldsAt, ErrorReplies.FieldCountNotPositive, following)) return;
        int first = fieldsAt + 2, end = call.Count - following;
        call.Reply.Array(end - first);
        if (!entry.Found)
        {
            ReplyNulls(ref call, end - first);
            return;
        }

        HashEdit hash = HashEdit.Begin(call, entry);
        int updates = 0, deletions = 0;
        for (int i = first; i < end; i++)
        {
            HashWrites.RemoveIfExpired(call, ref hash, call[i]);
            HashField field = hash.View.Find(call[i]);
            bool expires = field.ExpiryMs != 0;
            if (!ReplyValue(ref call, field)) continue;
            if (persists && expires) hash.SetExpiry(call[i], 0);
            bool deletes = hasTime && FieldExpirations.SetOrDelete(call, ref hash, call[i], whenMs) == FieldExpirations.Deleted;
            deletions += deletes ? 1 : 0;
            updates += !deletes && (hasTime || (persists && expires)) ? 1 : 0;
        }

        hash.Finish(call, call[1], updates == 0 ? "hdel" : persists ? "hpersist" : "hexpire", updates + deletions);
        if (updates == 0) call.Propagation.Nothing();
        else if (persists) Propagate(ref call, "HPERSIST"u8, fieldsAt, end);
        else FieldExpirations.Propagate(call, whenMs, first, end, step: 1);
    }

    [Command("HSETEX", arity: -6, Flags.Write | Flags.DenyOom | Flags.Fast, Group.Hash, since: "8.0.0",
        syntax: "key:key [key-condition:(NX | XX)^9.0.0] [condition:(FNX | FXX)] [expiration:(EX seconds:integer | PX "
            + "milliseconds:integer | EXAT unix-time-seconds:unix-time | PXAT unix-time-milliseconds:unix-time | KEEPTTL)] FIELDS "
            + "fields:{numfields:integer data:{field value}+}",
        Summary = "Sets the values of hash fields and, optionally, the expiration time of the fields.",
        Complexity = "O(N) where N is the number of fields.")]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Update)]
    internal static void HSetEx(ref CommandContext call)
    {
        if (!TryOptions(ref call, out SetOptions options)) return;
        EntryRef entry = call.FindForWrite(call[1]);
        if (!call.Holds(entry, ObjectType.Hash)) return;
        if (!IsMet(ref call, entry, options))
        {
            call.Reply.Integer(0);
            return;
        }

        HashEdit hash = HashEdit.Begin(call, entry);
        hash.Expect(call, options.FirstField, options.EndOfFields);
        bool isPast = options.HasTime && call.IsPast(new UnixMs(options.WhenMs));
        for (int i = options.FirstField; i < options.EndOfFields; i += 2)
        {
            HashWrites.RemoveIfExpired(call, ref hash, call[i]);
            if (!isPast) hash.Set(call[i], call[i + 1], options.HasTime ? options.WhenMs : options.KeepsExpiry ? HashEdit.KeepExpiry : 0);
            else if (hash.Remove(call[i])) HashWrites.PropagateRemoval(call, call[i]);
        }

        if (isPast) call.Propagation.Nothing();
        else PropagateSet(ref call, hash.View, options);
        bool isEmpty = hash.Count == 0;
        hash.Save(call, call[1]);
        call.Wrote(call[1], EventClass.Hash, "hset", changes: (options.EndOfFields - options.FirstField) / 2);
        if (options.HasTime) call.Notify(EventClass.Hash, isPast ? "hdel" : "hexpire", call[1]);
        if (isEmpty) call.Notify(EventClass.Generic, "del", call[1]);
        call.Reply.Integer(1);
    }

    private static bool ReplyValue(scoped ref CommandContext call, HashField field)
    {
        if (field.Found) call.Reply.Bulk(field.Value);
        else call.Reply.Null();
        return field.Found;
    }

    private static void ReplyNulls(ref CommandContext call, int count)
    {
        for (int i = 0; i < count; i++) call.Reply.Null();
    }

    /// <summary>Propagates another command: its name, the key, and a range of the arguments of the call.</summary>
    private static void Propagate(scoped ref CommandContext call, ReadOnlySpan<byte> name, int first, int end)
    {
        Propagation instead = call.Propagation;
        instead.Instead(call.Db.Index, 2 + end - first);
        instead.Add(name);
        instead.Add(call[1]);
        for (int i = first; i < end; i++) instead.Add(call[i]);
    }

    // As HSET and HPEXPIREAT, since Redis 7.4 has fields that expire, but no HSETEX (decision 091).
    private static void PropagateSet(scoped ref CommandContext call, scoped HashView hash, in SetOptions options)
    {
        Propagate(ref call, "HSET"u8, options.FirstField, options.EndOfFields);
        if (options.HasTime) FieldExpirations.Propagate(call, options.WhenMs, options.FirstField, options.EndOfFields, step: 2);
        for (int i = options.FirstField; options.KeepsExpiry && i < options.EndOfFields; i += 2)
            if (hash.Find(call[i]).ExpiryMs is var keptMs and not 0) FieldExpirations.Propagate(call, keptMs, i, i + 1, step: 1);
    }

    // Options may come before and after the fields.
    private static bool TryOptions(ref CommandContext call, out SetOptions options)
    {
        options = default;
        for (int i = 2; i < call.Count; i++)
        {
            if (options.FirstField == 0 && call.IsKeyword(i, "FIELDS"u8))
            {
                if (!TryPairs(ref call, i, ref options)) return false;
                i = options.EndOfFields - 1;
                continue;
            }

            bool isTime = FieldArguments.IsTime(ref call, i, out bool seconds, out bool absolute), keeps = call.IsKeyword(i, "KEEPTTL"u8);
            bool none = call.IsKeyword(i, "FNX"u8), all = call.IsKeyword(i, "FXX"u8);
            bool noKey = call.IsKeyword(i, "NX"u8), key = call.IsKeyword(i, "XX"u8);
            if ((isTime || keeps) && (options.HasTime || options.KeepsExpiry)) call.Reply.Error(ErrorReplies.OneExpiryOnly);
            else if ((none || all) && (options.OnlyIfNone || options.OnlyIfAll)) call.Reply.Error(ErrorReplies.OneConditionOnly);
            else if (isTime && i + 1 == call.Count) call.Reply.Error(ErrorReplies.MissingExpireTime);
            else if ((noKey || key) && (options.OnlyIfNoKey || options.OnlyIfKey)) call.Reply.Error(ErrorReplies.Syntax);
            else if (!isTime && !keeps && !none && !all && !noKey && !key) call.Reply.Error(ErrorReplies.UnknownArgument(call[i]));
            else
            {
                options.OnlyIfNone |= none;
                options.OnlyIfAll |= all;
                options.KeepsExpiry |= keeps;
                options.OnlyIfNoKey |= noKey;
                options.OnlyIfKey |= key;
                options.HasTime |= isTime;
                if (!isTime || FieldArguments.TryTime(ref call, ++i, seconds, absolute, out options.WhenMs)) continue;
            }

            return false;
        }

        if (options.FirstField == 0) call.Reply.Error(ErrorReplies.FieldsMissing);
        return options.FirstField > 0;
    }

    private static bool TryPairs(ref CommandContext call, int at, ref SetOptions options)
    {
        options.FirstField = at + 2;
        int arguments = call.Count - options.FirstField;
        if (arguments < 2) call.Reply.Error(ErrorReplies.WrongArity(call.Row.FullName));
        else if (!NumberText.TryInt64(call[at + 1], out long count) || count is < 1 or > int.MaxValue)
            call.Reply.Error(ErrorReplies.InvalidFieldCount);
        else if (count > arguments / 2) call.Reply.Error(ErrorReplies.WrongArity(call.Row.FullName));
        else options.EndOfFields = options.FirstField + 2 * (int)count;
        return options.EndOfFields > 0;
    }

    private static bool IsMet(ref CommandContext call, EntryRef entry, SetOptions options)
    {
        if ((options.OnlyIfNoKey && entry.Found) || (options.OnlyIfKey && !entry.Found)) return false;
        if (!options.OnlyIfNone && !options.OnlyIfAll) return true;
        for (int i = options.FirstField; i < options.EndOfFields; i += 2)
            if ((entry.Found && HashView.Of(call, entry).Find(call[i]).Found) != options.OnlyIfAll) return false;
        return true;
    }
}
