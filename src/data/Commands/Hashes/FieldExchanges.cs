// HGETDEL, HGETEX and HSETEX: reading or setting fields, and deleting them or changing their expiration time in the same call (Redis 8.0).
using System;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Structures;

namespace Hexad.Commands;

internal static class FieldExchanges
{
    [Command("HGETDEL", arity: -5, Flags.Write | Flags.Fast, Group.Hash, since: "8.0.0",
        syntax: "key:key FIELDS fields:{numfields:integer field+}",
        Summary = "Returns the values of hash fields and deletes the fields.", Complexity = "O(N) where N is the number of fields.")]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Delete)]
    internal static void HGetDel(ref CommandContext call)
    {
        const int FirstField = 4;
        EntryRef entry = call.FindForWrite(call[1]);
        if (!call.Holds(entry, ObjectType.Hash) || !FieldArguments.TryFields(ref call, FirstField - 2)) return;
        ExpiredFields.Remove(call, ref entry, new FieldRange(FirstField, call.Count));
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
        if (!call.Holds(entry, ObjectType.Hash) || !ExchangeOptions.TryRead(ref call, sets: false, out ExchangeOptions options)) return;
        (bool hasTime, bool persists, long whenMs) = (options.HasTime, options.Persists, options.WhenMs);
        (int first, int end, _) = options.Fields;
        ExpiredFields.Remove(call, ref entry, options.Fields);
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
        else if (persists) Propagate(ref call, "HPERSIST"u8, first - 2, end);
        else FieldExpirations.Propagate(call, whenMs, options.Fields);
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
        if (!ExchangeOptions.TryRead(ref call, sets: true, out ExchangeOptions options)) return;
        EntryRef entry = call.FindForWrite(call[1]);
        if (!call.Holds(entry, ObjectType.Hash)) return;
        ExpiredFields.Remove(call, ref entry, options.Fields);
        if (!IsMet(ref call, entry, options))
        {
            call.Reply.Integer(0);
            return;
        }

        HashEdit hash = HashEdit.Begin(call, entry);
        hash.Expect(call, options.Fields.First, options.Fields.End);
        bool isPast = options.HasTime && call.IsPast(new UnixMs(options.WhenMs));
        for (int i = options.Fields.First; i < options.Fields.End; i += 2)
        {
            if (!isPast) hash.Set(call[i], call[i + 1], options.HasTime ? options.WhenMs : options.KeepsExpiry ? HashEdit.KeepExpiry : 0);
            else if (hash.Remove(call[i])) ExpiredFields.PropagateRemoval(call, call[i]);
            else hash.Mention(call[i]);
        }

        if (isPast) call.Propagation.Nothing();
        else PropagateSet(ref call, hash.View, options);
        bool isEmpty = hash.Count == 0;
        hash.Save(call, call[1]);

        // As Redis, which creates the key before it finds that all fields have expired.
        if (isEmpty && !entry.Found) call.Created(call[1], call.Db);
        call.Wrote(call[1], EventClass.Hash, "hset", changes: options.Fields.Count);
        hash.NotifyFields(call, "hset", call[1]);
        if (options.HasTime)
        {
            call.Notify(EventClass.Hash, isPast ? "hdel" : "hexpire", call[1]);
            hash.NotifyFields(call, isPast ? "hdel" : "hexpire", call[1]);
        }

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

    // As HSET and HPEXPIREAT, since Redis 7.4 has fields that expire, but no HSETEX (docs/design/commands.md).
    private static void PropagateSet(scoped ref CommandContext call, scoped HashView hash, in ExchangeOptions options)
    {
        Propagate(ref call, "HSET"u8, options.Fields.First, options.Fields.End);
        if (options.HasTime) FieldExpirations.Propagate(call, options.WhenMs, options.Fields);
        for (int i = options.Fields.First; options.KeepsExpiry && i < options.Fields.End; i += 2)
            if (hash.Find(call[i]).ExpiryMs is var keptMs and not 0) FieldExpirations.Propagate(call, keptMs, new FieldRange(i, i + 1));
    }

    private static bool IsMet(ref CommandContext call, EntryRef entry, ExchangeOptions options)
    {
        if ((options.OnlyIfNoKey && entry.Found) || (options.OnlyIfKey && !entry.Found)) return false;
        if (!options.OnlyIfNone && !options.OnlyIfAll) return true;
        for (int i = options.Fields.First; i < options.Fields.End; i += 2)
            if ((entry.Found && HashView.Of(call, entry).Find(call[i]).Found) != options.OnlyIfAll) return false;
        return true;
    }
}
