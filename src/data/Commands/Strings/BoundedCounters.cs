// INCREX: an increment that respects bounds and sets an expiration time in the same step, as a rate limiter needs it.
//
// A result beyond a bound, or beyond what the type of number holds, changes nothing; with SATURATE the bound is stored instead. The reply
// is the value and the increment that was applied. Replicas get a SET of the result.
using System;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Structures;

namespace Hexad.Commands;

internal static class BoundedCounters
{
    /// <summary>The options of a call. Bounds and time are the indexes of arguments, 0 if they are not given.</summary>
    private struct Plan
    {
        public bool HasAmount;
        public bool IsFloat;
        public long Amount;
        public ExtendedFloat FloatAmount;
        public int LowerAt;
        public int UpperAt;
        public int TimeAt;
        public bool Saturates;
        public bool Persists;
        public bool OnlyFirstExpiry;
        public UnixMs When;
    }

    private static ReadOnlySpan<byte> CrossedBounds => "ERR LBOUND can't be greater than UBOUND"u8;

    [Command("INCREX", arity: -2, Flags.Write | Flags.DenyOom | Flags.Fast, Group.String, since: "8.8.0",
        syntax: "key:key [increment:(BYFLOAT float:double | BYINT integer:integer)] [saturate:SATURATE] [LBOUND lowerbound] "
            + "[UBOUND upperbound] [expiration:(EX seconds:integer | PX milliseconds:integer | EXAT unix-time-seconds:unix-time | "
            + "PXAT unix-time-milliseconds:unix-time | PERSIST)] [ENX]",
        Summary = "Adds a number to the value of a key within bounds, and optionally sets its expiration time.", Complexity = "O(1)",
        Traits = Traits.RepliesBriefly)]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Update)]
    internal static void IncrEx(ref CommandContext call)
    {
        if (!TryOptions(call, out Plan plan)) return;
        if (plan.IsFloat) AddFloat(ref call, ref plan);
        else AddInteger(ref call, ref plan);
    }

    private static void AddInteger(ref CommandContext call, ref Plan plan)
    {
        long lower = long.MinValue, upper = long.MaxValue, value = 0;
        if (plan.LowerAt != 0 && !call.TryLong(plan.LowerAt, out lower, "ERR LBOUND is not an integer or out of range"u8)) return;
        if (plan.UpperAt != 0 && !call.TryLong(plan.UpperAt, out upper, "ERR UBOUND is not an integer or out of range"u8)) return;
        if (!Check(call, lower <= upper, CrossedBounds) || !TryBegin(ref call, ref plan, out EntryRef entry)) return;
        if (!Check(call, !entry.Found || entry.TryGetLong(out value), ErrorReplies.NotAnInteger)) return;
        Int128 sum = (Int128)value + plan.Amount;
        bool stores = plan.Saturates || (sum >= lower && sum <= upper);
        long result = stores ? (long)Int128.Clamp(sum, lower, upper) : value;
        Int128 applied = (Int128)result - value;
        if (!Check(call, applied == (long)applied, "ERR applied increment would overflow"u8)) return;
        if (stores) Store(ref call, plan, entry, DecimalText.Format(result, stackalloc byte[DecimalText.MaxBytes]));
        call.Reply.Array(2);
        call.Reply.Integer(result);
        call.Reply.Integer((long)applied);
    }

    private static void AddFloat(ref CommandContext call, ref Plan plan)
    {
        ExtendedFloat lower = ExtendedFloat.MaxValue.Negated, upper = ExtendedFloat.MaxValue, value = ExtendedFloat.Zero;
        if (plan.LowerAt != 0 && !TryFloat(call, call[plan.LowerAt], out lower, "ERR LBOUND is not a valid float"u8)) return;
        if (plan.UpperAt != 0 && !TryFloat(call, call[plan.UpperAt], out upper, "ERR UBOUND is not a valid float"u8)) return;
        if (!Check(call, !upper.IsBelow(lower), CrossedBounds) || !TryBegin(ref call, ref plan, out EntryRef entry)) return;
        Span<byte> scratch = stackalloc byte[Database.ScratchBytes];
        if (entry.Found && !TryFloat(call, entry.GetString(scratch), out value, ErrorReplies.NotAFloat)) return;
        if (!Check(call, value.IsFinite, "ERR value cannot be Infinity"u8)) return;
        ExtendedFloat sum = value.Plus(plan.FloatAmount);
        bool stores = plan.Saturates || (sum.IsFinite && !sum.IsBelow(lower) && !upper.IsBelow(sum));
        ExtendedFloat result = !stores ? value : sum.IsBelow(lower) ? lower : upper.IsBelow(sum) ? upper : sum;
        ExtendedFloat applied = result.Plus(value.Negated);
        if (!Check(call, applied.IsFinite, "ERR applied increment would be Infinity"u8)) return;
        ReadOnlySpan<byte> text = result.ToText(stackalloc byte[ExtendedFloat.RoomBytes]);
        if (stores) Store(ref call, plan, entry, text);
        call.Reply.Array(2);
        call.Reply.DoubleText(text);
        call.Reply.DoubleText(applied.ToText(stackalloc byte[ExtendedFloat.RoomBytes]));
    }

    /// <summary>Checks the options about expiration, and finds the key.</summary>
    private static bool TryBegin(scoped ref CommandContext call, ref Plan plan, out EntryRef entry)
    {
        entry = default;
        if (!Check(call, plan.TimeAt != 0 || !plan.OnlyFirstExpiry, "ERR ENX flag requires an expiration"u8)) return false;
        if (plan.TimeAt != 0)
        {
            ReadOnlySpan<byte> keyword = call[plan.TimeAt - 1];
            bool seconds = (keyword[0] | 0x20) == 'e', absolute = keyword.Length == "EXAT".Length;
            if (!Expiration.TryTime(ref call, plan.TimeAt, seconds, absolute, out plan.When)) return false;
        }

        entry = call.FindForWrite(call[1]);
        return call.Holds(entry, ObjectType.String);
    }

    private static void Store(scoped ref CommandContext call, in Plan plan, EntryRef entry, scoped ReadOnlySpan<byte> text)
    {
        bool hadExpiry = entry.Found && entry.HasExpiry;
        bool expires = plan.TimeAt != 0 && !(plan.OnlyFirstExpiry && hadExpiry);
        if (expires && call.IsPast(plan.When))
        {
            if (entry.Found) Expirations.Apply(ref call, ref entry, plan.When);
            return;
        }

        Lifetime lifetime = expires ? Lifetime.Until(plan.When) : plan.Persists ? Lifetime.Forever : Lifetime.Keep;
        StringForm form = plan.IsFloat ? StringForm.Text : StringForm.Shortest;
        if (entry.Found) call.Db.Overwrite(ref entry, text, lifetime, form);
        else
        {
            call.Db.SetString(call[1], text, lifetime, form);
            call.Created(call[1], call.Db);
        }

        call.Wrote(call[1], EventClass.String, plan.IsFloat ? "incrbyfloat" : "incrby");
        if (expires || (plan.Persists && hadExpiry)) call.Notify(EventClass.Generic, expires ? "expire" : "persist", call[1]);
        Propagation instead = call.Propagation;
        instead.Instead(call.Db.Index, expires ? 5 : plan.Persists ? 3 : 4);
        instead.Add("SET"u8);
        instead.Add(call[1]);
        instead.Add(text);
        if (!plan.Persists) instead.Add(expires ? "PXAT"u8 : "KEEPTTL"u8);
        if (expires) instead.Add(plan.When.Value);
    }

    private static bool TryOptions(scoped in CommandContext call, out Plan plan)
    {
        plan = new Plan { Amount = 1 };
        for (int i = 2; i < call.Count; i++)
        {
            bool more = i + 1 < call.Count, hasExpiration = plan.TimeAt != 0 || plan.Persists;
            if (more && !plan.HasAmount && (call.IsKeyword(i, "BYINT"u8) || call.IsKeyword(i, "BYFLOAT"u8)))
            {
                (plan.HasAmount, plan.IsFloat) = (true, call.IsKeyword(i, "BYFLOAT"u8));
                if (!TryAmount(call, ++i, ref plan)) return false;
            }
            else if (more && plan.LowerAt == 0 && call.IsKeyword(i, "LBOUND"u8)) plan.LowerAt = ++i;
            else if (more && plan.UpperAt == 0 && call.IsKeyword(i, "UBOUND"u8)) plan.UpperAt = ++i;
            else if (more && !hasExpiration && IsTime(call, i)) plan.TimeAt = ++i;
            else if (!plan.Saturates && call.IsKeyword(i, "SATURATE"u8)) plan.Saturates = true;
            else if (!hasExpiration && !plan.OnlyFirstExpiry && call.IsKeyword(i, "PERSIST"u8)) plan.Persists = true;
            else if (!plan.Persists && !plan.OnlyFirstExpiry && call.IsKeyword(i, "ENX"u8)) plan.OnlyFirstExpiry = true;
            else return Check(call, false, ErrorReplies.Syntax);
        }

        return true;
    }

    private static bool TryAmount(scoped in CommandContext call, int at, ref Plan plan) => plan.IsFloat
        ? TryFloat(call, call[at], out plan.FloatAmount, "ERR Increment is not a valid float"u8)
            && Check(call, plan.FloatAmount.IsFinite, "ERR BYFLOAT increment cannot be Infinity"u8)
        : call.TryLong(at, out plan.Amount, "ERR Increment is not an integer or out of range"u8);

    private static bool IsTime(in CommandContext call, int at) =>
        call.IsKeyword(at, "EX"u8) || call.IsKeyword(at, "PX"u8) || call.IsKeyword(at, "EXAT"u8) || call.IsKeyword(at, "PXAT"u8);

    private static bool TryFloat(
        in CommandContext call, scoped ReadOnlySpan<byte> text, out ExtendedFloat value, ReadOnlySpan<byte> error) =>
        Check(call, ExtendedFloat.TryParse(text, out value), error);

    private static bool Check(in CommandContext call, bool holds, ReadOnlySpan<byte> error)
    {
        if (!holds) call.Reply.Error(error);
        return holds;
    }
}
