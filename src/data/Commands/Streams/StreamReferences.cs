// XDELEX and XACKDEL, and the policies that they and trimming have for entries that consumer groups still refer to:
//
//   KEEPREF   deletes the entry; it stays in the pending entries lists of groups     (as XDEL and XTRIM without a policy)
//   DELREF    deletes the entry, also from the pending entries lists of all groups
//   ACKED     deletes the entry only if no group needs it: it was delivered to every group and is pending in none
//
// These commands are propagated as older ones with the same result: XDEL, XTRIM and XACK.
using System;
using System.Collections.Generic;
using Hexad.Keyspace;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>What happens to the references of consumer groups when an entry is deleted.</summary>
internal enum StreamReferencePolicy : byte
{
    NotGiven,
    Keep,
    Delete,
    Acknowledged,
}

internal static class StreamReferences
{
    private const long Deleted = 1, StillNeeded = 2, NoSuchId = -1;

    /// <summary>The arguments after the key, or after the key and the group: a policy and IDs.</summary>
    private ref struct Plan
    {
        public StreamReferencePolicy Policy;
        public int IdsAt;
        public int IdCount;
    }

    [Command("XDELEX", arity: -5, Flags.Write | Flags.Fast, Group.Stream, since: "8.2.0",
        syntax: "key:key [condition:(KEEPREF | DELREF | ACKED)] IDS ids:{numids:integer id+}",
        Summary = "Deletes entries from a stream, with a choice of how to treat entries that consumer groups still refer to.",
        Complexity = "O(G*log(N)) for each entry where G is the number of groups and N the number of pending entries.")]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Delete)]
    internal static void Delete(ref CommandContext call)
    {
        EntryRef entry = call.FindForWrite(call[1]);
        if (!call.Holds(entry, ObjectType.Stream) || !TryPlan(call, 2, out Plan plan) || !BeginReply(call, plan, entry.Found)) return;
        call.Propagation.Nothing();
        StreamEdit stream = StreamEdit.Begin(call, entry);
        var deletion = new StreamDeletion(call, stream.Root);
        List<StreamId> ids = call.Services.ClaimedIds;
        ids.Clear();
        for (int i = 0; i < plan.IdCount; i++)
        {
            StreamIdText.TryParse(call[plan.IdsAt + i], 0, out StreamId id);
            ids.Add(id);
            bool isNeeded = plan.Policy == StreamReferencePolicy.Acknowledged && IsNeeded(stream.Root, id);
            call.Reply.Integer(isNeeded ? StillNeeded : deletion.Delete(id) ? Deleted : NoSuchId);
        }

        if (plan.Policy == StreamReferencePolicy.Delete) call.Services.Changes += Remove(call, stream.Root, ids);
        deletion.End();
        stream.Finish(call, call[1], "xdel", deletion.Count);
        StreamDeletion.Propagate(call);
    }

    [Command("XACKDEL", arity: -6, Flags.Write | Flags.Fast, Group.Stream, since: "8.2.0",
        syntax: "key:key group [condition:(KEEPREF | DELREF | ACKED)] IDS ids:{numids:integer id+}",
        Summary = "Acknowledges entries in a consumer group and deletes them from the stream.",
        Complexity = "O(G*log(N)) for each entry where G is the number of groups and N the number of pending entries.")]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Update | KeyFlags.Delete)]
    internal static void AcknowledgeAndDelete(ref CommandContext call)
    {
        EntryRef entry = call.Find(call[1]);
        if (!call.Holds(entry, ObjectType.Stream) || !TryPlan(call, 3, out Plan plan)) return;
        StreamGroup group = entry.Found ? StreamGroups.Find(entry.Root, call[2]) : default;
        if (!BeginReply(call, plan, group.Found)) return;
        call.Propagation.Nothing();
        StreamEdit stream = StreamEdit.Begin(call, entry);
        var deletion = new StreamDeletion(call, stream.Root);
        List<StreamId> acknowledged = call.Services.ClaimedIds;
        acknowledged.Clear();
        for (int i = 0; i < plan.IdCount; i++)
        {
            StreamIdText.TryParse(call[plan.IdsAt + i], 0, out StreamId id);
            if (!stream.Groups.Acknowledge(stream.Root, group, id))
            {
                call.Reply.Integer(NoSuchId);
                continue;
            }

            acknowledged.Add(id);
            bool isNeeded = plan.Policy == StreamReferencePolicy.Acknowledged && IsNeeded(stream.Root, id);
            if (!isNeeded) deletion.Delete(id);
            call.Reply.Integer(isNeeded ? StillNeeded : Deleted);
        }

        call.Services.Changes += acknowledged.Count;
        PropagateAcknowledgement(call, group, acknowledged);
        if (plan.Policy == StreamReferencePolicy.Delete) call.Services.Changes += Remove(call, stream.Root, acknowledged);
        deletion.End();
        stream.Finish(call, call[1], "xdel", deletion.Count);
        StreamDeletion.Propagate(call);
    }

    /// <summary>The policy that the argument at <paramref name="index"/> names, if it does.</summary>
    internal static StreamReferencePolicy PolicyOf(in CommandContext call, int index)
    {
        if (call.IsKeyword(index, "KEEPREF"u8)) return StreamReferencePolicy.Keep;
        if (call.IsKeyword(index, "DELREF"u8)) return StreamReferencePolicy.Delete;
        return call.IsKeyword(index, "ACKED"u8) ? StreamReferencePolicy.Acknowledged : StreamReferencePolicy.NotGiven;
    }

    /// <summary>Whether an entry has yet to be delivered to a group or acknowledged in it.</summary>
    internal static bool IsNeeded(nint root, StreamId id)
    {
        for (int i = 0; i < StreamGroups.CountOf(root); i++)
        {
            StreamGroup group = StreamGroups.At(root, i);
            if (id > group.LastId || group.TryFindPending(id, out _)) return true;
        }

        return false;
    }

    /// <summary>
    /// Removes entries from the pending entries lists of all groups, and propagates that. Returns the number of removed references.
    /// </summary>
    internal static long Remove(in CommandContext call, nint root, List<StreamId> ids)
    {
        StreamGroups groups = call.Services.Databases.Collections.Streams.Groups;
        long removed = 0;
        var ofGroup = new List<StreamId>();
        for (int i = 0; i < StreamGroups.CountOf(root); i++)
        {
            StreamGroup group = StreamGroups.At(root, i);
            ofGroup.Clear();
            foreach (StreamId id in ids)
                if (groups.Acknowledge(root, group, id)) ofGroup.Add(id);
            PropagateAcknowledgement(call, group, ofGroup);
            removed += ofGroup.Count;
        }

        return removed;
    }

    private static bool TryPlan(in CommandContext call, int from, out Plan plan)
    {
        plan = default;
        for (int i = from; i < call.Count;)
        {
            StreamReferencePolicy policy = PolicyOf(call, i);
            if (policy != StreamReferencePolicy.NotGiven && plan.Policy == StreamReferencePolicy.NotGiven)
            {
                plan.Policy = policy;
                i++;
            }
            else if (call.IsKeyword(i, "IDS"u8) && i + 1 < call.Count)
            {
                if (!call.TryLong(i + 1, out long count, ErrorReplies.IdCountNotPositive)) return false;
                if (count < 1) return Refuse(call, ErrorReplies.IdCountNotPositive);
                if (count > call.Count - i - 2) return Refuse(call, ErrorReplies.IdCountMismatch);
                (plan.IdsAt, plan.IdCount) = (i + 2, (int)count);
                i = plan.IdsAt + plan.IdCount;
            }
            else return Refuse(call, ErrorReplies.Syntax);
        }

        return plan.IdCount > 0 || Refuse(call, ErrorReplies.Syntax);
    }

    /// <summary>
    /// Returns false if the reply is complete already. As Redis: without the stream or the group, the IDs are not even checked.
    /// </summary>
    private static bool BeginReply(in CommandContext call, in Plan plan, bool isFound)
    {
        for (int i = 0; isFound && i < plan.IdCount; i++)
            if (!StreamIdText.TryId(call, plan.IdsAt + i, out _)) return false;
        call.Reply.Array(plan.IdCount);
        for (int i = 0; !isFound && i < plan.IdCount; i++) call.Reply.Integer(NoSuchId);
        return isFound;
    }

    private static void PropagateAcknowledgement(in CommandContext call, StreamGroup group, List<StreamId> ids)
    {
        if (ids.Count == 0) return;
        Propagation also = call.Propagation;
        also.Also(call.Db.Index, ids.Count + 3);
        also.Add("XACK"u8);
        also.Add(call[1]);
        also.Add(group.Name);
        Span<byte> text = stackalloc byte[StreamId.MaxBytes];
        foreach (StreamId id in ids) also.Add(id.Format(text));
    }

    private static bool Refuse(in CommandContext call, ReadOnlySpan<byte> error)
    {
        call.Reply.Error(error);
        return false;
    }
}
