// SET and related commands, which replace the value of a key by a string.
//
// A relative expiration time is propagated as an absolute one (SET key value PXAT ms), so that the key expires at the same time on replicas
// and after the log has been replayed.
using System;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Options;

namespace Hexad.Commands;

internal static class StringWrites
{
    [Command("SET", arity: -3, Flags.Write | Flags.DenyOom | Flags.Short, Group.String, since: "1.0.0",
        syntax: "key:key value [condition:(NX | XX | IFEQ ifeq-value^8.4.0 | IFNE ifne-value^8.4.0 | IFDEQ ifdeq-digest:integer^8.4.0 | "
            + "IFDNE ifdne-digest:integer^8.4.0)^2.6.12] [GET^6.2.0] [expiration:(EX seconds:integer^2.6.12 | PX "
            + "milliseconds:integer^2.6.12 | EXAT unix-time-seconds:unix-time^6.2.0 | PXAT unix-time-milliseconds:unix-time^6.2.0 | "
            + "KEEPTTL^6.0.0)]",
        Summary = "Sets the string value of a key, replacing a value of any type.",
        Complexity = "O(1); with a comparison, O(N) where N is the length of the previous value.",
        History =
        [
            "2.6.12|Added the `EX`, `PX`, `NX` and `XX` options.",
            "6.0.0|Added the `KEEPTTL` option.",
            "6.2.0|Added the `GET`, `EXAT` and `PXAT` options.",
            "7.0.0|`GET` and `NX` can be combined.",
            "8.4.0|Added the `IFEQ`, `IFNE`, `IFDEQ` and `IFDNE` options.",
        ],
        Traits = Traits.ReadsByOption)]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Update | KeyFlags.VariableFlags)]
    internal static void Set(ref CommandContext call)
    {
        if (call.Count == 3)
        {
            Store(ref call, call[1], call[2], Lifetime.Forever);
            call.Services.Changes++;
            call.Services.KeyChanged(call.Db, call[1]);
            call.Reply.Ok();
            return;
        }

        if (Expiration.TryRead(ref call, 3, StringOptions.OfSet, out Expiration expiration)) SetWithOptions(ref call, expiration);
    }

    [Command("SETNX", arity: 3, Flags.Write | Flags.DenyOom | Flags.Fast, Group.String, since: "1.0.0",
        syntax: "key:key value",
        Summary = "Sets the string value of a key only if the key does not exist.",
        Complexity = "O(1)", Doc = DocFlags.Deprecated, DeprecatedSince = "2.6.12", ReplacedBy = "`SET` with the `NX` argument")]
    [Key(1, KeyFlags.Overwrite | KeyFlags.Insert)]
    internal static void SetNx(ref CommandContext call)
    {
        if (call.FindForWrite(call[1]).Found)
        {
            call.Reply.Integer(0);
            return;
        }

        Store(ref call, call[1], call[2], Lifetime.Forever);
        call.Changed(call[1]);
        call.Reply.Integer(1);
    }

    [Command("SETEX", arity: 4, Flags.Write | Flags.DenyOom | Flags.Short, Group.String, since: "2.0.0",
        syntax: "key:key seconds:integer value",
        Summary = "Sets the string value of a key and its time to live, in seconds.",
        Complexity = "O(1)", Doc = DocFlags.Deprecated, DeprecatedSince = "2.6.12", ReplacedBy = "`SET` with the `EX` argument")]
    [Key(1, KeyFlags.Overwrite | KeyFlags.Update)]
    internal static void SetEx(ref CommandContext call) => SetWithExpiry(ref call, seconds: true);

    [Command("PSETEX", arity: 4, Flags.Write | Flags.DenyOom | Flags.Short, Group.String, since: "2.6.0",
        syntax: "key:key milliseconds:integer value",
        Summary = "Sets the string value of a key and its time to live, in milliseconds.",
        Complexity = "O(1)", Doc = DocFlags.Deprecated, DeprecatedSince = "2.6.12", ReplacedBy = "`SET` with the `PX` argument")]
    [Key(1, KeyFlags.Overwrite | KeyFlags.Update)]
    internal static void PSetEx(ref CommandContext call) => SetWithExpiry(ref call, seconds: false);

    [Command("GETSET", arity: 3, Flags.Write | Flags.DenyOom | Flags.Fast, Group.String, since: "1.0.0",
        syntax: "key:key value",
        Summary = "Sets the string value of a key and returns the previous value.",
        Complexity = "O(1)", Doc = DocFlags.Deprecated, DeprecatedSince = "6.2.0", ReplacedBy = "`SET` with the `!GET` argument")]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Update)]
    internal static void GetSet(ref CommandContext call)
    {
        if (!StringReads.ReplyValue(ref call, call.Find(call[1]))) return;
        Store(ref call, call[1], call[2], Lifetime.Forever);
        call.Changed(call[1]);
        PropagateSet(ref call, call[1], call[2], keepsTtl: false);
    }

    [Command("MSET", arity: -3, Flags.Write | Flags.DenyOom, Group.String, since: "1.0.1",
        syntax: "data:{key:key value}+",
        Summary = "Sets the string values of several keys in one atomic step.",
        Complexity = "O(N) where N is the number of keys.", Tips = "request_policy:multi_shard response_policy:all_succeeded",
        AcrossSlots = AcrossSlots.SplitAndAgree)]
    [Key(1, KeyFlags.Overwrite | KeyFlags.Update, Last = -1, Step = 2)]
    internal static void MSet(ref CommandContext call)
    {
        if (IsInPairs(ref call)) StoreAll(ref call);
        else return;
        call.Reply.Ok();
    }

    [Command("MSETNX", arity: -3, Flags.Write | Flags.DenyOom, Group.String, since: "1.0.1",
        syntax: "data:{key:key value}+",
        Summary = "Sets the string values of several keys only if none of the keys exists.",
        Complexity = "O(N) where N is the number of keys.", AcrossSlots = AcrossSlots.SetAllOrNone)]
    [Key(1, KeyFlags.Overwrite | KeyFlags.Insert, Last = -1, Step = 2)]
    internal static void MSetNx(ref CommandContext call)
    {
        if (!IsInPairs(ref call)) return;
        var keys = new KeysAhead(call.Count, step: 2);
        for (int i = 1; i < call.Count; i += 2)
        {
            if (!call.Db.Find(call[i], keys.Next(call, i)).Found) continue;
            call.Reply.Integer(0);
            return;
        }

        StoreAll(ref call);
        call.Reply.Integer(1);
    }

    [Command("MSETEX", arity: -4, Flags.Write | Flags.DenyOom, Group.String, since: "8.4.0",
        syntax: "numkeys:integer data:{key:key value}+ [condition:(NX | XX)] [expiration:(EX seconds:integer | PX milliseconds:integer | "
            + "EXAT unix-time-seconds:unix-time | PXAT unix-time-milliseconds:unix-time | KEEPTTL)]",
        Summary = "Sets the string values of several keys, optionally with one expiration time for all.",
        Complexity = "O(N) where N is the number of keys.", Tips = "request_policy:multi_shard response_policy:all_succeeded",
        AcrossSlots = AcrossSlots.SetAllOrNone)]
    [Key(1, KeyFlags.Overwrite | KeyFlags.Update, KeyNum = 0, FirstKey = 1, Step = 2)]
    internal static void MSetEx(ref CommandContext call)
    {
        if (!call.TryLong(1, out long pairs, ErrorReplies.InvalidNumKeys)) return;
        if (pairs is < 1 or > int.MaxValue || 2 + (pairs * 2) > call.Count)
        {
            call.Reply.Error(pairs is < 1 or > int.MaxValue ? ErrorReplies.InvalidNumKeys : ErrorReplies.WrongPairs);
            return;
        }

        int end = 2 + ((int)pairs * 2);
        if (!Expiration.TryRead(ref call, end, StringOptions.OfMSetEx, out Expiration expiration)) return;
        UnixMs when = default;
        if (expiration.HasTime && !expiration.TryTime(ref call, out when)) return;
        for (int i = 2; i < end && expiration.Has(StringOptions.AnyCondition); i += 2)
        {
            if (call.FindForWrite(call[i]).Found == expiration.Has(StringOptions.Xx)) continue;
            call.Reply.Integer(0);
            return;
        }

        var keys = new KeysAhead(end, step: 2);
        for (int i = 2; i < end; i += 2)
        {
            keys.Next(call, i);
            StoreOne(ref call, i, expiration, when);
        }

        call.Reply.Integer(1);
    }

    /// <summary>Stores a string, and publishes "new" and "set".</summary>
    internal static void Store(ref CommandContext call, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, Lifetime lifetime)
    {
        if (call.Services.NotifiedClasses == EventClass.None)
        {
            call.Db.SetString(key, value, lifetime, known: call.HashOf(key));
            return;
        }

        Put(ref call, key, value, lifetime);
        call.Notify(EventClass.String, "set", key);
    }

    private static void Put(ref CommandContext call, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, Lifetime lifetime)
    {
        // The look-up removes an expired key first, so that its expiration is notified before the new value.
        EntryRef entry = call.FindForWrite(key);
        if (entry.Found)
        {
            var replacement = new Replacement(entry);
            call.Db.Overwrite(ref entry, value, lifetime);
            replacement.Notify(call, key, call.Db, entry.Type);
        }
        else
        {
            call.Db.SetString(key, value, lifetime);
            call.Created(key, call.Db);
        }
    }

    private static void SetWithOptions(ref CommandContext call, Expiration expiration)
    {
        UnixMs when = default;
        if (expiration.HasTime && !expiration.TryTime(ref call, out when)) return;
        bool returnsOld = expiration.Has(StringOptions.Get);
        EntryRef entry = returnsOld ? call.Find(call[1]) : call.FindForWrite(call[1]);
        if (returnsOld && !StringReads.ReplyValue(ref call, entry)) return;
        if ((expiration.Has(StringOptions.Nx) && entry.Found) || (expiration.Has(StringOptions.Xx) && !entry.Found))
        {
            if (!returnsOld) call.Reply.Null();
            return;
        }

        if (expiration.Has(StringOptions.AnyComparison))
        {
            ConditionVerdict verdict = StringConditions.Judge(call, entry, expiration.Options, expiration.ComparedIndex);
            if (verdict == ConditionVerdict.NotMet && !returnsOld) call.Reply.Null();
            if (verdict != ConditionVerdict.Met) return;
        }

        if (expiration.HasTime && call.IsPast(when))
        {
            // The value would expire at once, so only the old one is removed.
            if (entry.Found) Expirations.Apply(ref call, ref entry, when);
            if (!returnsOld) call.Reply.Ok();
            return;
        }

        Lifetime lifetime = expiration.HasTime ? Lifetime.Until(when)
            : expiration.Has(StringOptions.KeepTtl) ? Lifetime.Keep
            : Lifetime.Forever;
        Store(ref call, call[1], call[2], lifetime);
        call.Changed(call[1]);
        if (expiration.HasTime)
        {
            call.Notify(EventClass.Generic, "expire", call[1]);
            if (!expiration.Has(StringOptions.Milliseconds) || !expiration.Has(StringOptions.Absolute))
                PropagateWithTimestamp(ref call, call[1], call[2], when);
        }
        else if (returnsOld && !expiration.Has(StringOptions.AnyComparison)) PropagateWithoutGet(ref call);
        else if (expiration.Has(StringOptions.AnyComparison))
            PropagateSet(ref call, call[1], call[2], expiration.Has(StringOptions.KeepTtl));

        if (!returnsOld) call.Reply.Ok();
    }

    // A replica may not know MSETEX, so it gets a SET for each pair; the dispatcher keeps them together in a transaction.
    private static void StoreOne(ref CommandContext call, int at, Expiration expiration, UnixMs when)
    {
        bool keepsTtl = expiration.Has(StringOptions.KeepTtl);
        Put(ref call, call[at], call[at + 1], expiration.HasTime ? Lifetime.Until(when) : keepsTtl ? Lifetime.Keep : Lifetime.Forever);

        // As Redis: in the opposite order to SET.
        if (expiration.HasTime) call.Notify(EventClass.Generic, "expire", call[at]);
        call.Wrote(call[at], EventClass.String, "set");
        if (expiration.HasTime) PropagateWithTimestamp(ref call, call[at], call[at + 1], when);
        else PropagateSet(ref call, call[at], call[at + 1], keepsTtl);
    }

    private static void SetWithExpiry(ref CommandContext call, bool seconds)
    {
        if (!Expiration.TryTime(ref call, 2, seconds, absolute: false, out UnixMs when)) return;
        Store(ref call, call[1], call[3], Lifetime.Until(when));
        call.Wrote(call[1], EventClass.Generic, "expire");
        PropagateWithTimestamp(ref call, call[1], call[3], when);
        call.Reply.Ok();
    }

    private static void PropagateWithTimestamp(ref CommandContext call, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, UnixMs when)
    {
        if (!call.Services.IsPropagating) return;
        Propagation instead = call.Propagation;
        instead.Instead(call.Db.Index, 5);
        instead.Add("SET"u8);
        instead.Add(key);
        instead.Add(value);
        instead.Add("PXAT"u8);
        instead.Add(when.Value);
    }

    private static void PropagateWithoutGet(ref CommandContext call)
    {
        if (!call.Services.IsPropagating) return;
        int kept = 3;
        for (int i = 3; i < call.Count; i++)
            if (!call.IsKeyword(i, "GET"u8)) kept++;
        Propagation instead = call.Propagation;
        call.PropagateRewritten(kept);
        for (int i = 1; i < call.Count; i++)
            if (i < 3 || !call.IsKeyword(i, "GET"u8)) instead.Add(call[i]);
    }

    /// <summary>Propagates a SET without the condition, which a replica may not know.</summary>
    private static void PropagateSet(ref CommandContext call, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, bool keepsTtl)
    {
        if (!call.Services.IsPropagating) return;
        Propagation instead = call.Propagation;
        instead.Instead(call.Db.Index, keepsTtl ? 4 : 3);
        instead.Add("SET"u8);
        instead.Add(key);
        instead.Add(value);
        if (keepsTtl) instead.Add("KEEPTTL"u8);
    }

    private static bool IsInPairs(ref CommandContext call)
    {
        if (call.Count % 2 == 1) return true;
        call.Reply.Error(ErrorReplies.WrongArity(call.Row.FullName));
        return false;
    }

    private static void StoreAll(ref CommandContext call)
    {
        var keys = new KeysAhead(call.Count, step: 2);
        for (int i = 1; i < call.Count; i += 2)
        {
            KeyHash hash = keys.Next(call, i);
            if (call.Services.NotifiedClasses == EventClass.None) call.Db.SetString(call[i], call[i + 1], Lifetime.Forever, known: hash);
            else Store(ref call, call[i], call[i + 1], Lifetime.Forever);
            call.Changed(call[i]);
        }
    }
}
