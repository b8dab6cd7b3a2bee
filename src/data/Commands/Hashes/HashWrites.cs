// Commands that set, change and delete fields of a hash.
using System;
using System.Text;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Structures;

namespace Hexad.Commands;

internal static class HashWrites
{
    [Command("HSET", arity: -4, Flags.Write | Flags.DenyOom | Flags.Fast, Group.Hash, since: "2.0.0",
        syntax: "key:key data:{field value}+",
        Summary = "Sets the values of hash fields, creating the hash if it does not exist.",
        Complexity = "O(N) where N is the number of given fields.",
        History = ["4.0.0|Accepts several pairs of `field` and `value`."])]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Update)]
    internal static void HSet(ref CommandContext call)
    {
        if (TrySet(ref call, out int created)) call.Reply.Integer(created);
    }

    [Command("HMSET", arity: -4, Flags.Write | Flags.DenyOom | Flags.Fast, Group.Hash, since: "2.0.0",
        syntax: "key:key data:{field value}+",
        Summary = "Sets the values of several hash fields.",
        Complexity = "O(N) where N is the number of fields.", Doc = DocFlags.Deprecated, DeprecatedSince = "4.0.0",
        ReplacedBy = "`HSET` with multiple field-value pairs")]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Update)]
    internal static void HMSet(ref CommandContext call)
    {
        if (TrySet(ref call, out _)) call.Reply.Ok();
    }

    [Command("HSETNX", arity: 4, Flags.Write | Flags.DenyOom | Flags.Fast, Group.Hash, since: "2.0.0",
        syntax: "key:key field value",
        Summary = "Sets the value of a hash field only if the field does not exist.", Complexity = "O(1)")]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Insert)]
    internal static void HSetNx(ref CommandContext call)
    {
        EntryRef entry = call.FindForWrite(call[1]);
        if (!call.Holds(entry, ObjectType.Hash)) return;
        if (HashView.Find(call, entry, call[2]).Found)
        {
            call.Reply.Integer(0);
            return;
        }

        ExpiredFields.Remove(call, ref entry, new FieldRange(2, 3));
        HashEdit hash = HashEdit.Begin(call, entry);
        hash.Expect(call, 2, call.Count);
        hash.Set(call[2], call[3]);
        hash.Finish(call, call[1], "hset", changes: 1);
        call.Reply.Integer(1);
    }

    [Command("HDEL", arity: -3, Flags.Write | Flags.Fast, Group.Hash, since: "2.0.0",
        syntax: "key:key field+",
        Summary = "Deletes fields from a hash, and the hash itself when no field is left.",
        Complexity = "O(N) where N is the number of given fields.",
        History = ["2.4.0|Accepts several `field` arguments."])]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Delete)]
    internal static void HDel(ref CommandContext call)
    {
        EntryRef entry = call.FindForWrite(call[1]);
        if (!call.Holds(entry, ObjectType.Hash)) return;
        ExpiredFields.Remove(call, ref entry, new FieldRange(2, call.Count));
        if (!entry.Found)
        {
            call.Reply.Integer(0);
            return;
        }

        HashEdit hash = HashEdit.Begin(call, entry);
        int removed = 0;
        for (int i = 2; i < call.Count && hash.Count > 0; i++)
            if (hash.Remove(call[i])) removed++;
        hash.Finish(call, call[1], "hdel", removed);
        call.Reply.Integer(removed);
    }

    [Command("HINCRBY", arity: 4, Flags.Write | Flags.DenyOom | Flags.Fast, Group.Hash, since: "2.0.0",
        syntax: "key:key field increment:integer",
        Summary = "Adds an integer to the value of a hash field; a missing field counts as 0.", Complexity = "O(1)",
        Traits = Traits.RepliesBriefly)]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Update)]
    internal static void HIncrBy(ref CommandContext call)
    {
        if (!call.TryLong(3, out long amount)) return;
        EntryRef entry = call.FindForWrite(call[1]);
        if (!call.Holds(entry, ObjectType.Hash)) return;
        HashField field = HashView.Find(call, entry, call[2]);
        long value = 0;
        if (field.Found && !field.Value.TryInteger(out value))
        {
            call.Reply.Error(ErrorReplies.HashValueNotAnInteger);
            return;
        }

        if (amount < 0 ? value < long.MinValue - amount : value > long.MaxValue - amount)
        {
            call.Reply.Error(ErrorReplies.Overflow);
            return;
        }

        value += amount;
        Span<byte> text = stackalloc byte[DecimalText.MaxBytes];
        Replace(call, entry, DecimalText.Format(value, text), "hincrby");
        call.Reply.Integer(value);
    }

    [Command("HINCRBYFLOAT", arity: 4, Flags.Write | Flags.DenyOom | Flags.Fast, Group.Hash, since: "2.6.0",
        syntax: "key:key field increment:double",
        Summary = "Adds a floating-point number to the value of a hash field; a missing field counts as 0.", Complexity = "O(1)",
        Traits = Traits.RepliesBriefly)]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Update)]
    internal static void HIncrByFloat(ref CommandContext call)
    {
        if (!TryAmount(ref call, out ExtendedFloat amount)) return;
        EntryRef entry = call.FindForWrite(call[1]);
        if (!call.Holds(entry, ObjectType.Hash)) return;
        HashField field = HashView.Find(call, entry, call[2]);
        ExtendedFloat value = ExtendedFloat.Zero;
        Span<byte> scratch = stackalloc byte[DecimalText.MaxBytes];
        if (field.Found && !ExtendedFloat.TryParse(field.Value.WriteText(scratch), out value))
        {
            call.Reply.Error(ErrorReplies.HashValueNotAFloat);
            return;
        }

        ExtendedFloat sum = value.Plus(amount);
        if (!sum.IsFinite)
        {
            call.Reply.Error(ErrorReplies.NanOrInfinity);
            return;
        }

        long expiryMs = field.ExpiryMs;
        ReadOnlySpan<byte> text = sum.ToText(stackalloc byte[ExtendedFloat.RoomBytes]);
        Replace(call, entry, text, "hincrbyfloat");
        call.Reply.Bulk(text);
        PropagateSum(call, text, expiryMs);
    }

    private static bool TrySet(ref CommandContext call, out int created)
    {
        created = 0;
        if (call.Count % 2 != 0)
        {
            call.Reply.Error(ErrorReplies.WrongArity(call.Row.FullName));
            return false;
        }

        EntryRef entry = call.FindForWrite(call[1]);
        if (!call.Holds(entry, ObjectType.Hash)) return false;
        ExpiredFields.Remove(call, ref entry, new FieldRange(2, call.Count, Step: 2));
        HashEdit hash = HashEdit.Begin(call, entry);
        hash.Expect(call, 2, call.Count);
        for (int i = 2; i < call.Count; i += 2) created += hash.Set(call[i], call[i + 1]) ? 1 : 0;
        hash.Finish(call, call[1], "hset", changes: (call.Count - 2) / 2);
        return true;
    }

    /// <summary>Sets the field of the call to a number. The field keeps its expiration time.</summary>
    private static void Replace(in CommandContext call, EntryRef entry, scoped ReadOnlySpan<byte> text, string eventName)
    {
        ExpiredFields.Remove(call, ref entry, new FieldRange(2, 3));
        HashEdit hash = HashEdit.Begin(call, entry);
        hash.Set(call[2], text, HashEdit.KeepExpiry);
        hash.Finish(call, call[1], eventName, changes: 1);
    }

    private static bool TryAmount(ref CommandContext call, out ExtendedFloat amount)
    {
        if (ExtendedFloat.TryParse(call[3], out amount) && amount.IsFinite) return true;
        ReadOnlySpan<byte> argument = call[3].Length > 0 && call[3][0] is (byte)'+' or (byte)'-' ? call[3][1..] : call[3];
        bool isInfinite = Ascii.EqualsIgnoreCase(argument, "inf"u8) || Ascii.EqualsIgnoreCase(argument, "infinity"u8);
        call.Reply.Error(isInfinite ? ErrorReplies.ValueNanOrInfinity : ErrorReplies.NotAFloat);
        return false;
    }

    // Replicas get the sum, since floating-point arithmetic could give another result there.
    private static void PropagateSum(in CommandContext call, ReadOnlySpan<byte> text, long expiryMs)
    {
        Propagation instead = call.Propagation;
        instead.Instead(call.Db.Index, 4);
        instead.Add("HSET"u8);
        instead.Add(call[1]);
        instead.Add(call[2]);
        instead.Add(text);
        if (expiryMs != 0) FieldExpirations.Propagate(call, expiryMs, new FieldRange(2, 3));
    }
}
