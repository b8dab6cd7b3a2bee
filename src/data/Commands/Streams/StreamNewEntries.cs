// XREAD and XREADGROUP: return the entries of streams after an ID, or those not yet delivered to a group, and may block until there are
// some.
//
// "$" stands for entries added from now on: a blocked call keeps the last ID at the time of the call. "+" stands for the last entry, or
// the first one to come in an empty stream (Redis 7.4, Valkey 8).
// In a group, ">" delivers new entries, which become pending for the consumer; an ID returns entries that are already pending for it. CLAIM
// first takes over entries that have been pending for a minimum time for any consumer, the oldest delivery first; a blocked call runs again
// when the next one reaches that time. Reads are not propagated as such: see StreamPropagation.cs.
using System;
using System.Collections.Generic;
using Hexad.Keyspace;
using Hexad.Structures;
using Hexad.Wire.Resp;

namespace Hexad.Commands;

internal static class StreamNewEntries
{
    /// <summary>The options of a call, and the indexes of its keys and IDs.</summary>
    private ref struct Plan
    {
        public bool IsGroup;
        public bool Blocks;
        public bool NoAcknowledgement;
        public bool Claims;
        public long MinIdleMs;
        public long TimeoutMs;
        public long Most;
        public int GroupAt;
        public int KeysAt;
        public int Streams;
    }

    [Command("XREAD", arity: -4, Flags.ReadOnly | Flags.Blocking, Group.Stream, since: "5.0.0",
        syntax: "[COUNT count:integer] [BLOCK milliseconds:integer] STREAMS streams:{key:key+ id+}",
        Summary = "Returns the entries of streams after a given ID in each. Optionally blocks until there are some.",
        Complexity = "O(N) for each stream, where N is the number of entries returned.",
        History = ["7.4.0|Accepts the ID `+` for the last entry."], AcrossSlots = AcrossSlots.ReadStreams)]
    [Key("STREAMS", KeyFlags.ReadOnly | KeyFlags.Access, StartFrom = 1, Last = -1, Limit = 2)]
    internal static void Read(ref CommandContext call) => Read(call, isGroup: false);

    [Command("XREADGROUP", arity: -7, Flags.Write | Flags.Blocking, Group.Stream, since: "5.0.0",
        syntax: "GROUP group-block:{group consumer} [COUNT count:integer] [BLOCK milliseconds:integer] [CLAIM min-idle-time:integer] "
            + "[NOACK] STREAMS streams:{key:key+ id+}",
        Summary = "Delivers new stream entries to a consumer of a group, or returns entries that are pending for it. Optionally blocks "
            + "until there are some.",
        Complexity = "O(M*log(N)) for each stream, where M is the number of entries returned and N the number of pending entries.",
        History = ["8.4.0|Added the `CLAIM` option."], AcrossSlots = AcrossSlots.ReadStreams)]
    [Key("STREAMS", KeyFlags.ReadOnly | KeyFlags.Access, StartFrom = 4, Last = -1, Limit = 2)]
    internal static void ReadGroup(ref CommandContext call)
    {
        call.Propagation.Nothing();
        Read(call, isGroup: true);
    }

    private static void Read(in CommandContext call, bool isGroup)
    {
        var plan = new Plan { IsGroup = isGroup };
        if (!TryOptions(call, ref plan)) return;
        for (int i = 0; i < plan.Streams; i++)
            if (!TryStream(call, plan, i)) return;
        long served = 0, againInMs = long.MaxValue, wanted = plan.Most;
        for (int i = 0; i < plan.Streams; i++)
        {
            EntryRef entry = call.Find(call[plan.KeysAt + i]);
            if (!entry.Found) continue;
            bool isFirst = served == 0;
            if (isGroup)
            {
                long names = (long)call[plan.KeysAt + i].Length + call[plan.GroupAt].Length + call[plan.GroupAt + 1].Length;
                plan.Most = Math.Min(wanted, Math.Max(isFirst ? 1 : 0, StreamPropagation.RoomForClaims(call, names)));
                if (plan.Most == 0) break;
            }

            if (isGroup ? ReadGroup(call, plan, i, entry, isFirst, ref againInMs) : ReplyNew(call, plan, i, entry.Root, isFirst)) served++;
        }

        if (served > 0) call.Reply.EndCountedPairs(served);
        else if (plan.Blocks) Block(call, plan, againInMs);
        else call.Reply.NullArray();
    }

    private static bool TryOptions(in CommandContext call, ref Plan plan)
    {
        for (int i = 1; i < call.Count && plan.KeysAt == 0; i++)
        {
            int more = call.Count - i - 1;
            if (more > 0 && call.IsKeyword(i, "BLOCK"u8))
            {
                plan.Blocks = true;
                if (!call.TryTimeoutMs(++i, out plan.TimeoutMs)) return false;
            }
            else if (more > 0 && call.IsKeyword(i, "COUNT"u8))
            {
                if (!call.TryLong(++i, out plan.Most)) return false;
            }
            else if (more > 0 && call.IsKeyword(i, "STREAMS"u8))
            {
                string ids = plan.IsGroup ? "an ID or '>'" : "an ID, '+', or '$'";
                if (more % 2 != 0) return Refuse(call, ErrorReplies.UnbalancedStreams(call.Row.FullName, ids));
                plan.KeysAt = i + 1;
                plan.Streams = more / 2;
            }
            else if (more > 1 && call.IsKeyword(i, "GROUP"u8))
            {
                if (!plan.IsGroup) return Refuse(call, ErrorReplies.GroupOfXRead);
                plan.GroupAt = i + 1;
                i += 2;
            }
            else if (more > 0 && call.IsKeyword(i, "CLAIM"u8))
            {
                if (!plan.IsGroup) return Refuse(call, ErrorReplies.ClaimOfXRead);
                plan.Claims = true;
                if (!call.TryLong(++i, out plan.MinIdleMs, ErrorReplies.MinIdleNotAnInteger)) return false;
                if (plan.MinIdleMs < 0) return Refuse(call, ErrorReplies.MinIdleNegative);
            }
            else if (call.IsKeyword(i, "NOACK"u8))
            {
                if (!plan.IsGroup) return Refuse(call, ErrorReplies.NoAckOfXRead);
                plan.NoAcknowledgement = true;
            }
            else return Refuse(call, ErrorReplies.Syntax);
        }

        if (plan.Most <= 0) plan.Most = long.MaxValue;
        if (plan.KeysAt == 0) return Refuse(call, ErrorReplies.Syntax);
        return !plan.IsGroup || plan.GroupAt > 0 || Refuse(call, ErrorReplies.MissingGroup);
    }

    /// <summary>Checks the key, the group and the ID of a stream. Replies with an error and returns false if one is wrong.</summary>
    private static bool TryStream(in CommandContext call, in Plan plan, int index)
    {
        ReadOnlySpan<byte> key = call[plan.KeysAt + index], id = call[plan.KeysAt + plan.Streams + index];
        EntryRef entry = call.Find(key);
        if (entry.Found && !call.Holds(entry, ObjectType.Stream)) return false;
        if (plan.IsGroup && (!entry.Found || !StreamGroups.Find(entry.Root, call[plan.GroupAt]).Found))
            return Refuse(call, ErrorReplies.NoGroupToRead(ErrorReplies.UpToZero(key), ErrorReplies.UpToZero(call[plan.GroupAt])));
        if (id.SequenceEqual("$"u8)) return !plan.IsGroup || Refuse(call, ErrorReplies.DollarOfGroup);
        if (id.SequenceEqual("+"u8)) return !plan.IsGroup || Refuse(call, ErrorReplies.PlusOfGroup);
        if (id.SequenceEqual(">"u8)) return plan.IsGroup || Refuse(call, ErrorReplies.GreaterOfXRead);
        return StreamIdText.TryId(call, plan.KeysAt + plan.Streams + index, out _);
    }

    /// <summary>The ID after which to read a stream; the greatest ID stands for entries not yet delivered to a group.</summary>
    private static StreamId After(in CommandContext call, in Plan plan, int index, nint root)
    {
        ReadOnlySpan<byte> text = call[plan.KeysAt + plan.Streams + index];
        if (text.SequenceEqual(">"u8)) return StreamId.Max;
        if (text.SequenceEqual("$"u8)) return root == 0 ? StreamId.Zero : StreamTree.FactsOf(root).LastId;
        if (text.SequenceEqual("+"u8))
        {
            if (root != 0 && StreamTree.LastIdOf(root).TryPrevious(out StreamId beforeLast)) return beforeLast;
            return StreamId.Zero;
        }

        StreamIdText.TryParse(text, 0, out StreamId id);
        return id;
    }

    private static bool ReplyNew(in CommandContext call, in Plan plan, int index, nint root, bool isFirst)
    {
        StreamId after = After(call, plan, index, root);
        if (StreamTree.FactsOf(root).Length == 0 || StreamTree.LastIdOf(root) <= after) return false;
        after.TryNext(out StreamId start);
        Begin(call, plan, index, isFirst);
        long count = StreamReplies.Count(root, start, plan.Most);
        call.Reply.Array(count);
        var reader = new StreamReader(root, start, StreamId.Max);
        for (; count > 0 && reader.MoveNext(); count--) StreamReplies.Entry(call.Reply, ref reader);
        return true;
    }

    private static bool ReadGroup(in CommandContext call, in Plan plan, int index, EntryRef entry, bool isFirst, ref long againInMs)
    {
        ReadOnlySpan<byte> key = call[plan.KeysAt + index];
        StreamEdit stream = StreamEdit.Begin(call, entry);
        nint root = stream.Root;
        StreamGroup group = StreamGroups.Find(root, call[plan.GroupAt]);
        StreamId after = After(call, plan, index, root);
        bool isHistory = after != StreamId.Max;
        bool hasNew = StreamTree.FactsOf(root).Length > 0 && StreamTree.LastIdOf(root) > group.LastId;
        List<StreamPending> claimable = call.Services.Claimable;
        claimable.Clear();
        if (plan.Claims && !isHistory) SelectClaimable(call, plan, root, group, claimable, ref againInMs);
        bool isServed = isHistory || hasNew || claimable.Count > 0;
        bool isNewConsumer = stream.TryAddConsumer(call, group, call[plan.GroupAt + 1], out StreamConsumer consumer);
        bool claims = claimable.Count > 0 || (hasNew && !isHistory && !plan.NoAcknowledgement);
        if (isNewConsumer && !claims) StreamPropagation.Consumer(call, key, group, consumer);
        stream.Groups.Touch(root, consumer, call.Now.Value, consumer.ActiveMs);
        if (isServed)
        {
            Begin(call, plan, index, isFirst);
            (isHistory ? after : group.LastId).TryNext(out StreamId start);
            if (isHistory) ReplyPending(call, plan, key, root, group, consumer, start);
            else
            {
                long count = hasNew ? StreamReplies.Count(root, start, plan.Most - claimable.Count) : 0;
                call.Reply.Array(claimable.Count + count);
                DeliverClaimable(call, key, root, group, consumer, claimable);
                if (count > 0) DeliverNew(call, plan, key, root, group, consumer, start, count);
            }

            call.Services.Changes++;
        }

        stream.Save(call, key);
        if (isNewConsumer) StreamEdit.CreatedConsumer(call, key);
        return isServed;
    }

    private static void Begin(in CommandContext call, in Plan plan, int index, bool isFirst)
    {
        if (isFirst) call.Reply.BeginCounted();
        call.Reply.Pair();
        call.Reply.Bulk(call[plan.KeysAt + index]);
    }

    private static void ReplyPending(
        in CommandContext call, in Plan plan, ReadOnlySpan<byte> key, nint root, StreamGroup group, StreamConsumer consumer, StreamId start)
    {
        StreamGroups groups = call.Services.Databases.Collections.Streams.Groups;
        call.Reply.Array(consumer.CountPendingFrom(start, plan.Most));
        for (long left = plan.Most; left > 0 && group.TryPendingFrom(consumer, start, out StreamPending pending); left--)
        {
            if (StreamReplies.TryEntry(call.Reply, root, pending.Id))
            {
                groups.Deliver(root, group, consumer, pending.Id, call.Now.Value, pending.NextDeliveries);
                group.TryFindPending(pending.Id, out StreamPending given);
                StreamPropagation.Claim(call, key, group, given);
            }
            else
            {
                call.Reply.Array(2);
                StreamReplies.Id(call.Reply, pending.Id);
                call.Reply.NullArray();
            }

            if (!pending.Id.TryNext(out start)) return;
        }
    }

    /// <summary>
    /// Selects entries that have been pending for the minimum time and still exist, and computes when there may be more. Released
    /// entries come first, in the order of their release, and then the oldest deliveries.
    /// </summary>
    private static void SelectClaimable(
        in CommandContext call, in Plan plan, nint root, StreamGroup group, List<StreamPending> claimable, ref long againInMs)
    {
        long now = call.Now.Value;
        PendingSearch search = call.Services.Databases.Collections.Streams.Groups.SearchIn(root, group);
        long next = search.SelectClaimable(now - plan.MinIdleMs, plan.Most, claimable);
        bool hasNext = next != long.MaxValue && plan.MinIdleMs <= long.MaxValue - Math.Max(0, next);
        if (hasNext) againInMs = Math.Min(againInMs, Math.Max(1, next + plan.MinIdleMs - now));
    }

    private static void DeliverClaimable(
        in CommandContext call, ReadOnlySpan<byte> key, nint root, StreamGroup group, StreamConsumer consumer,
            List<StreamPending> claimable)
    {
        if (claimable.Count == 0) return;
        StreamGroups groups = call.Services.Databases.Collections.Streams.Groups;
        long now = call.Now.Value;
        foreach (StreamPending pending in claimable)
        {
            StreamReplies.TryEntry(call.Reply, root, pending.Id, more: 2);
            call.Reply.Integer(now - pending.DeliveredMs);
            call.Reply.Integer(pending.Deliveries);
            groups.Deliver(root, group, consumer, pending.Id, now, pending.NextDeliveries);
            group.TryFindPending(pending.Id, out StreamPending given);
            StreamPropagation.Claim(call, key, group, given);
        }

        groups.Touch(root, consumer, now, now);
    }

    private static void DeliverNew(
        in CommandContext call, in Plan plan, ReadOnlySpan<byte> key, nint root, StreamGroup group, StreamConsumer consumer, StreamId start,
            long count)
    {
        StreamGroups groups = call.Services.Databases.Collections.Streams.Groups;
        ref readonly StreamFacts facts = ref StreamTree.FactsOf(root);
        long now = call.Now.Value;
        var reader = new StreamReader(root, start, StreamId.Max);
        for (long left = count; left > 0 && reader.MoveNext(); left--)
        {
            groups.SetPosition(root, group, reader.Id, StreamCounters.AfterReading(facts, group, reader.Id));
            StreamReplies.Entry(call.Reply, ref reader, more: plan.Claims ? 2 : 0);
            if (plan.Claims)
            {
                // As Redis: a first delivery has no idle time and no earlier deliveries.
                call.Reply.Integer(0);
                call.Reply.Integer(0);
            }

            if (plan.NoAcknowledgement) continue;
            groups.Deliver(root, group, consumer, reader.Id, now, 1);
            group.TryFindPending(reader.Id, out StreamPending pending);
            StreamPropagation.Claim(call, key, group, pending);
        }

        StreamPropagation.Position(call, key, group);
        if (!plan.NoAcknowledgement) groups.Touch(root, consumer, now, now);
    }

    private static bool IsRelative(ReadOnlySpan<byte> id) => id.SequenceEqual("$"u8) || id.SequenceEqual("+"u8);

    /// <summary>
    /// Blocks until one of the streams has entries, with <c>$</c> and <c>+</c> replaced by the IDs that they stand for now.
    /// </summary>
    private static void Block(in CommandContext call, in Plan plan, long againInMs)
    {
        bool isRelative = false;
        for (int i = plan.KeysAt + plan.Streams; i < call.Count; i++) isRelative |= IsRelative(call[i]);
        if (!isRelative)
        {
            call.Block(ObjectType.Stream, plan.KeysAt, plan.Streams, plan.TimeoutMs, alsoWithoutKey: plan.IsGroup, againInMs);
            return;
        }

        var ranges = new ArgumentRange[call.Count];
        int length = 0;
        for (int i = 0; i < call.Count; i++) length += Math.Max(call[i].Length, StreamId.MaxBytes);
        var bytes = new byte[length];
        int at = 0;
        for (int i = 0; i < call.Count; i++)
        {
            ReadOnlySpan<byte> argument = call[i];
            int stream = i - plan.KeysAt - plan.Streams;
            if (stream >= 0 && IsRelative(argument))
            {
                EntryRef entry = call.Db.Peek(call[plan.KeysAt + stream]);
                argument = After(call, plan, stream, entry.Found ? entry.Root : 0).Format(bytes.AsSpan(at));
            }
            else argument.CopyTo(bytes.AsSpan(at));

            ranges[i] = new ArgumentRange(at, argument.Length);
            at += argument.Length;
        }

        var kept = new CommandContext(call.Services, call.Row, new Arguments(bytes, ranges), call.Reply, call.Db, call.MayBlock);
        kept.Block(ObjectType.Stream, plan.KeysAt, plan.Streams, plan.TimeoutMs, alsoWithoutKey: plan.IsGroup, againInMs);
    }

    private static bool Refuse(in CommandContext call, ReadOnlySpan<byte> error)
    {
        call.Reply.Error(error);
        return false;
    }
}
