// XPENDING, XCLAIM and XAUTOCLAIM: list entries that were delivered but not acknowledged, and assign them to other consumers.
//
// A claim of an entry that has been deleted from the stream does not return it, but removes it from the pending entries list.
// An entry that was released (StreamReleases.cs) has been idle for long enough, whatever a call asks for.
using System;
using System.Collections.Generic;
using Hexad.Keyspace;
using Hexad.Structures;
using Hexad.Wire.Resp;

namespace Hexad.Commands;

internal static class StreamPendingCommands
{
    private const long DefaultClaims = 100;
    private const long LooksPerClaim = 10;
    private const long MaxClaims = long.MaxValue / 16;

    /// <summary>The options of XCLAIM.</summary>
    private ref struct Claim
    {
        public int IdsEnd;
        public long MinIdleMs;
        public long DeliveredMs;
        public long Deliveries;
        public bool Forces;
        public bool JustIds;
        public StreamId LastId;
    }

    [Command("XPENDING", arity: -3, Flags.ReadOnly, Group.Stream, since: "5.0.0",
        syntax: "key:key group [filters:{[IDLE min-idle-time:integer^6.2.0] start end count:integer [consumer]}]",
        Summary = "Returns the pending entries of a consumer group, as a summary or as a list.",
        Complexity = "O(N) where N is the number of entries returned; O(M) for a summary, where M is the number of consumers.",
        History = ["6.2.0|Added the `IDLE` option and exclusive bounds, such as `(1-0`."], Tips = "nondeterministic_output")]
    [Key(1, KeyFlags.ReadOnly | KeyFlags.Access)]
    internal static void Pending(ref CommandContext call)
    {
        if (call.Count != 3 && call.Count is < 6 or > 9)
        {
            call.Reply.Error(ErrorReplies.Syntax);
            return;
        }

        long most = 0, minIdleMs = 0;
        StreamId start = default, end = default;
        int at = 3;
        if (call.Count >= 6)
        {
            if (call.IsKeyword(3, "IDLE"u8))
            {
                if (!call.TryLong(4, out minIdleMs)) return;
                if (call.Count < 8)
                {
                    call.Reply.Error(ErrorReplies.Syntax);
                    return;
                }

                at = 5;
            }

            if (!call.TryLong(at + 2, out most) || !StreamIdText.TryStart(call, at, out start)
                || !StreamIdText.TryEnd(call, at + 1, out end))
                return;
        }

        if (!StreamEdit.TryFindGroup(call, out EntryRef entry, out StreamGroup group)) return;
        if (call.Count == 3) Summary(call.Reply, group);
        else ReplyPending(call, entry.Root, group, at + 3 < call.Count ? at + 3 : 0, start, end, most, minIdleMs);
    }

    [Command("XCLAIM", arity: -6, Flags.Write | Flags.Fast, Group.Stream, since: "5.0.0",
        syntax: "key:key group consumer min-idle-time id+ [IDLE ms:integer] [TIME unix-time-milliseconds:unix-time] [RETRYCOUNT "
            + "count:integer] [FORCE] [JUSTID] [LASTID lastid]",
        Summary = "Assigns pending entries of a consumer group to another consumer.",
        Complexity = "O(log(N)) for each entry where N is the number of pending entries.", Tips = "nondeterministic_output",
        Traits = Traits.RevealsValue)]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Update)]
    internal static void ClaimIds(ref CommandContext call)
    {
        if (!StreamEdit.TryFindGroup(call, out EntryRef entry, out StreamGroup group) || !TryOptions(call, out Claim claim)) return;
        call.Propagation.Nothing();
        StreamEdit stream = StreamEdit.Begin(call, entry);
        StreamGroups groups = stream.Groups;
        nint root = stream.Root;
        bool propagatesPosition = claim.LastId > group.LastId;
        if (propagatesPosition) groups.SetPosition(root, group, claim.LastId, group.EntriesRead);
        bool isNewConsumer = stream.TryAddConsumer(call, group, call[3], out StreamConsumer consumer);
        groups.Touch(root, consumer, call.Now.Value, consumer.ActiveMs);
        long count = 0;
        call.Reply.BeginCounted();
        for (int i = 5; i < claim.IdsEnd && (i == 5 || HasRoom(call)); i++)
        {
            StreamIdText.TryParse(call[i], 0, out StreamId id);
            bool wasPending = group.TryFindPending(id, out StreamPending pending);
            if (!StreamTree.Contains(root, id))
            {
                if (!wasPending) continue;
                Remove(call, root, group, pending);
                propagatesPosition = false;
            }
            else if (wasPending ? IsIdle(call, pending, claim.MinIdleMs) : claim.Forces)
            {
                long deliveries = !wasPending ? (claim.JustIds ? 1 : 2) : claim.JustIds ? pending.Deliveries : pending.NextDeliveries;
                if (claim.Deliveries >= 0) deliveries = claim.Deliveries;
                Assign(call, root, group, consumer, id, claim.DeliveredMs, deliveries);
                if (claim.JustIds) StreamReplies.Id(call.Reply, id);
                else StreamReplies.TryEntry(call.Reply, root, id);
                count++;
                propagatesPosition = false;
            }
        }

        if (propagatesPosition)
        {
            StreamPropagation.Position(call, call[1], group);
            call.Services.Changes++;
        }

        if (isNewConsumer && count == 0) StreamPropagation.Consumer(call, call[1], group, consumer);
        call.Reply.EndCountedArray(count);
        stream.Save(call, call[1]);
        if (isNewConsumer) StreamEdit.CreatedConsumer(call, call[1]);
    }

    [Command("XAUTOCLAIM", arity: -6, Flags.Write | Flags.Fast, Group.Stream, since: "6.2.0",
        syntax: "key:key group consumer min-idle-time start [COUNT count:integer] [JUSTID]",
        Summary = "Assigns entries that have been pending for a minimum time to another consumer, a few per call.",
        Complexity = "O(1) if COUNT is small, otherwise O(COUNT).",
        History = ["7.0.0|Removes deleted entries from the pending entries list and returns their IDs."],
        Tips = "nondeterministic_output", Traits = Traits.RevealsValue)]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Delete)]
    internal static void ClaimIdle(ref CommandContext call)
    {
        EntryRef entry = call.Find(call[1]);
        if (!call.TryLong(4, out long minIdleMs, ErrorReplies.MinIdleOfXAutoClaim) || !StreamIdText.TryStart(call, 5, out StreamId start))
            return;
        if (!TryAutoOptions(call, out long most, out bool justIds) || !StreamEdit.TryGroupOf(call, entry, out StreamGroup group)) return;
        List<StreamId> claimed = call.Services.ClaimedIds, deleted = call.Services.DeletedIds;
        claimed.Clear();
        deleted.Clear();
        long now = call.Now.Value;
        call.Propagation.Nothing();
        StreamEdit stream = StreamEdit.Begin(call, entry);
        nint root = stream.Root;
        bool isNewConsumer = stream.TryAddConsumer(call, group, call[3], out StreamConsumer consumer);
        stream.Groups.Touch(root, consumer, now, consumer.ActiveMs);
        bool hasMore = true;
        for (long looks = most * LooksPerClaim; looks > 0 && most > 0 && hasMore
            && group.TryPendingFrom(start, out StreamPending pending); looks--)
        {
            if (claimed.Count + deleted.Count > 0 && !HasRoom(call)) break;
            hasMore = pending.Id.TryNext(out start);
            if (!StreamTree.Contains(root, pending.Id))
            {
                Remove(call, root, group, pending);
                deleted.Add(pending.Id);
                most--;
            }
            else if (IsIdle(call, pending, minIdleMs))
            {
                Assign(call, root, group, consumer, pending.Id, now, justIds ? pending.Deliveries : pending.NextDeliveries);
                claimed.Add(pending.Id);
                most--;
            }
        }

        if (isNewConsumer && claimed.Count == 0) StreamPropagation.Consumer(call, call[1], group, consumer);
        call.Reply.Array(3);
        StreamReplies.Id(call.Reply, hasMore && group.TryPendingFrom(start, out StreamPending next) ? next.Id : StreamId.Zero);
        call.Reply.Array(claimed.Count);
        foreach (StreamId id in claimed)
        {
            if (justIds) StreamReplies.Id(call.Reply, id);
            else StreamReplies.TryEntry(call.Reply, root, id);
        }

        call.Reply.Array(deleted.Count);
        foreach (StreamId id in deleted) StreamReplies.Id(call.Reply, id);
        stream.Save(call, call[1]);
        if (isNewConsumer) StreamEdit.CreatedConsumer(call, call[1]);
    }

    private static bool HasRoom(in CommandContext call) =>
        StreamPropagation.RoomForClaims(call, (long)call[1].Length + call[2].Length + call[3].Length) > 0;

    private static bool IsIdle(in CommandContext call, in StreamPending pending, long minIdleMs) =>
        minIdleMs <= 0 || pending.IsReleased || call.Now.Value - pending.DeliveredMs >= minIdleMs;

    private static void Summary(ReplyWriter reply, StreamGroup group)
    {
        reply.Array(4);
        reply.Integer(group.PendingCount);
        if (group.PendingCount == 0)
        {
            reply.Null();
            reply.Null();
            reply.NullArray();
            return;
        }

        StreamReplies.Id(reply, group.FirstPending);
        StreamReplies.Id(reply, group.LastPending);
        int busy = 0;
        for (int i = 0; i < group.ConsumerCount; i++)
            if (group.ConsumerAt(i).PendingCount > 0) busy++;
        reply.Array(busy);
        for (int i = 0; i < group.ConsumerCount; i++)
        {
            StreamConsumer consumer = group.ConsumerAt(i);
            if (consumer.PendingCount == 0) continue;
            reply.Array(2);
            reply.Bulk(consumer.Name);
            reply.BulkInteger(consumer.PendingCount);
        }
    }

    private static void ReplyPending(
        in CommandContext call, nint root, StreamGroup group, int consumerAt, StreamId start, StreamId end, long most, long minIdleMs)
    {
        StreamConsumer consumer = consumerAt == 0 ? default : group.FindConsumer(call[consumerAt]);
        if (consumerAt != 0 && !consumer.Found)
        {
            call.Reply.Array(0);
            return;
        }

        long count = 0;
        bool hasMore = true;
        PendingSearch search = call.Services.Databases.Collections.Streams.Groups.SearchIn(root, group);
        call.Reply.BeginCounted();
        while (count < most && hasMore)
        {
            if (minIdleMs > 0)
            {
                if (!search.TryIdleFrom(start, call.Now.Value - minIdleMs, out StreamPending idle)) break;
                start = idle.Id;
            }

            bool found = consumer.Found
                ? group.TryPendingFrom(consumer, start, out StreamPending pending)
                : group.TryPendingFrom(start, out pending);
            if (!found || pending.Id > end) break;
            hasMore = pending.Id.TryNext(out start);
            long idleMs = call.Now.Value - pending.DeliveredMs;
            if (minIdleMs != 0 && idleMs < minIdleMs && !pending.IsReleased) continue;
            count++;
            call.Reply.Array(4);
            StreamReplies.Id(call.Reply, pending.Id);
            call.Reply.Bulk(pending.ConsumerName);
            call.Reply.Integer(pending.IsReleased ? -1 : Math.Max(0, idleMs));
            call.Reply.Integer(pending.Deliveries);
        }

        call.Reply.EndCountedArray(count);
    }

    private static bool TryOptions(in CommandContext call, out Claim claim)
    {
        claim = new Claim { DeliveredMs = -1, Deliveries = -1, IdsEnd = 5 };
        if (!call.TryLong(4, out claim.MinIdleMs, ErrorReplies.MinIdleOfXClaim)) return false;
        claim.MinIdleMs = Math.Max(0, claim.MinIdleMs);
        while (claim.IdsEnd < call.Count && StreamIdText.TryParse(call[claim.IdsEnd], 0, out _)) claim.IdsEnd++;
        long now = call.Now.Value;
        for (int i = claim.IdsEnd; i < call.Count; i++)
        {
            bool more = i + 1 < call.Count;
            if (call.IsKeyword(i, "FORCE"u8)) claim.Forces = true;
            else if (call.IsKeyword(i, "JUSTID"u8)) claim.JustIds = true;
            else if (more && call.IsKeyword(i, "IDLE"u8))
            {
                if (!call.TryLong(++i, out long idleMs, ErrorReplies.IdleOfXClaim)) return false;
                claim.DeliveredMs = unchecked(now - idleMs);
            }
            else if (more && call.IsKeyword(i, "TIME"u8))
            {
                if (!call.TryLong(++i, out claim.DeliveredMs, ErrorReplies.TimeOfXClaim)) return false;
            }
            else if (more && call.IsKeyword(i, "RETRYCOUNT"u8))
            {
                if (!call.TryLong(++i, out claim.Deliveries, ErrorReplies.RetryCountOfXClaim)) return false;
            }
            else if (more && call.IsKeyword(i, "LASTID"u8))
            {
                if (!StreamIdText.TryId(call, ++i, out claim.LastId)) return false;
            }
            else
            {
                call.Reply.Error(ErrorReplies.OptionOfXClaim(ErrorReplies.UpToZero(call[i])));
                return false;
            }
        }

        // An impossible time becomes the current time: clients compute it from their own clocks. That of a primary may be ahead.
        if (claim.DeliveredMs < 0 || (claim.DeliveredMs > now && call.Db.Expired != ExpiredKeys.Ignore)) claim.DeliveredMs = now;
        return true;
    }

    private static bool TryAutoOptions(in CommandContext call, out long most, out bool justIds)
    {
        (most, justIds) = (DefaultClaims, false);
        for (int i = 6; i < call.Count; i++)
        {
            if (i + 1 < call.Count && call.IsKeyword(i, "COUNT"u8))
            {
                if (!call.TryLong(++i, out most, ErrorReplies.UpperCountNotPositive)) return false;
                if (most is >= 1 and <= MaxClaims) continue;
                call.Reply.Error(ErrorReplies.UpperCountNotPositive);
                return false;
            }

            if (!call.IsKeyword(i, "JUSTID"u8))
            {
                call.Reply.Error(ErrorReplies.Syntax);
                return false;
            }

            justIds = true;
        }

        most = Math.Min(most, long.MaxValue / LooksPerClaim);
        return true;
    }

    /// <summary>Removes an entry that no longer exists from the pending entries list.</summary>
    private static void Remove(in CommandContext call, nint root, StreamGroup group, in StreamPending pending)
    {
        if (pending.IsReleased) StreamPropagation.Acknowledgement(call, call[1], group, pending.Id);
        else StreamPropagation.Claim(call, call[1], group, pending);
        call.Services.Databases.Collections.Streams.Groups.Acknowledge(root, group, pending.Id);
        call.Services.Changes++;
    }

    private static void Assign(
        in CommandContext call, nint root, StreamGroup group, StreamConsumer consumer, StreamId id, long deliveredMs, long deliveries)
    {
        StreamGroups groups = call.Services.Databases.Collections.Streams.Groups;
        groups.Deliver(root, group, consumer, id, deliveredMs, deliveries);
        groups.Touch(root, consumer, consumer.SeenMs, call.Now.Value);
        group.TryFindPending(id, out StreamPending pending);
        StreamPropagation.Claim(call, call[1], group, pending);
        call.Services.Changes++;
    }
}
