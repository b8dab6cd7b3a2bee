// XADD, XDEL, XTRIM and XSETID: commands that change the entries of a stream.
//
// Propagation replaces an ID that the server chose by its value, and an approximate trim by the exact one that it resulted in: the length
// or the first ID that is left.
using System;
using System.Buffers.Text;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Structures;
using Hexad.Wire.Resp;

namespace Hexad.Commands;

internal static class StreamWrites
{
    /// <summary>The fields and values of a new entry.</summary>
    private readonly ref struct Fields(Arguments arguments) : IStreamFields
    {
        private readonly Arguments _arguments = arguments;

        public int Count => _arguments.Count;

        public ReadOnlySpan<byte> this[int index] => _arguments[index];
    }

    [Command("XADD", arity: -5, Flags.Write | Flags.DenyOom | Flags.Fast, Group.Stream, since: "5.0.0",
        syntax: "key:key [NOMKSTREAM^6.2.0] [condition:(KEEPREF | DELREF | ACKED)] [idmp:(IDMPAUTO pid | IDMP idmp:{pid iid})^8.6.0] "
            + "[trim:{strategy:(MAXLEN | MINID^6.2.0) "
            + "[operator:(equal:'=' | approximately:'~')] threshold [LIMIT count:integer^6.2.0]}] id-selector:(auto-id:'*' | id) "
            + "data:{field value}+",
        Summary = "Appends an entry to a stream, creating the stream if it does not exist.",
        Complexity = "O(1) to add the entry, O(N) to trim the stream, where N is the number of removed entries.",
        History =
        [
            "6.2.0|Added the `NOMKSTREAM`, `MINID` and `LIMIT` options.",
            "7.0.0|Accepts IDs with a generated sequence number, such as `5-*`.",
            "8.2.0|Added the `KEEPREF`, `DELREF` and `ACKED` options.",
            "8.6.0|Added the `IDMP` and `IDMPAUTO` options.",
        ],
        Tips = "nondeterministic_output", Traits = Traits.MayNameProducer)]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Update)]
    internal static void Add(ref CommandContext call)
    {
        if (!StreamTrimArguments.TryRead(call, adds: true, out StreamTrimArguments arguments)) return;
        int fields = call.Count - arguments.IdAt - 1;
        if (fields < 2 || fields % 2 == 1)
        {
            call.Reply.Error(ErrorReplies.WrongArity(call.Row.FullName));
            return;
        }

        if (arguments.HasId && arguments.HasSeq && arguments.Id.IsZero)
        {
            call.Reply.Error(ErrorReplies.StreamIdZero);
            return;
        }

        EntryRef entry = call.FindForWrite(call[1]);
        if (entry.Found && entry.Type != ObjectType.Stream) call.Reply.Error(ErrorReplies.WrongType);
        else if (!entry.Found && arguments.NeedsStream) call.Reply.Null();
        else
        {
            ReadOnlySpan<byte> name = StreamIdempotence.NameOf(call, arguments, stackalloc byte[StreamIdempotence.HashBytes]);
            if (!name.IsEmpty && StreamIdempotence.TryRepeat(call, entry, arguments, name)) return;
            StreamId last = entry.Found ? StreamTree.FactsOf(entry.Root).LastId : StreamId.Zero;
            if (TryChooseId(call, last, arguments, out StreamId id)) Add(call, entry, arguments, id, name);
        }
    }

    [Command("XDEL", arity: -3, Flags.Write | Flags.Fast, Group.Stream, since: "5.0.0",
        syntax: "key:key id+",
        Summary = "Deletes entries from a stream and returns how many of them existed.",
        Complexity = "O(1) for each entry, whatever the length of the stream.")]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Delete)]
    internal static void Delete(ref CommandContext call)
    {
        EntryRef entry = call.FindForWrite(call[1]);
        if (!entry.Found)
        {
            call.Reply.Integer(0);
            return;
        }

        if (!call.Holds(entry, ObjectType.Stream) || !StreamIdText.AreIds(call, 2)) return;
        StreamEdit stream = StreamEdit.Begin(call, entry);
        var deletion = new StreamDeletion(call, stream.Root);
        for (int i = 2; i < call.Count; i++)
        {
            StreamIdText.TryParse(call[i], 0, out StreamId id);
            deletion.Delete(id);
        }

        deletion.End();
        stream.Finish(call, call[1], "xdel", deletion.Count);
        call.Reply.Integer(deletion.Count);
    }

    [Command("XTRIM", arity: -4, Flags.Write, Group.Stream, since: "5.0.0",
        syntax: "key:key trim:{strategy:(MAXLEN | MINID^6.2.0) [operator:(equal:'=' | approximately:'~')] threshold [LIMIT "
            + "count:integer^6.2.0] [condition:(KEEPREF | DELREF | ACKED)]}",
        Summary = "Removes the oldest entries of a stream until it has a maximum length or starts at a minimum ID.",
        Complexity = "O(N) where N is the number of removed entries; removing whole nodes of the stream is fast.",
        History = ["6.2.0|Added the `MINID` and `LIMIT` options.", "8.2.0|Added the `KEEPREF`, `DELREF` and `ACKED` options."],
        Tips = "nondeterministic_output")]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Delete)]
    internal static void Trim(ref CommandContext call)
    {
        if (!StreamTrimArguments.TryRead(call, adds: false, out StreamTrimArguments arguments)) return;
        EntryRef entry = call.FindForWrite(call[1]);
        if (!entry.Found)
        {
            call.Reply.Integer(0);
            return;
        }

        if (!call.Holds(entry, ObjectType.Stream)) return;
        StreamEdit stream = StreamEdit.Begin(call, entry);
        long removed = StreamTrimming.Trim(call, stream.Root, arguments);
        stream.Finish(call, call[1], "xtrim", removed);
        if (removed > 0)
        {
            if (arguments.Policy != StreamReferencePolicy.NotGiven) StreamTrimming.Propagate(call, arguments, stream.Root, default);
            else if (arguments.Trim.IsApproximate) Propagate(call, arguments, stream.Root, default);
        }

        call.Reply.Integer(removed);
    }

    [Command("XSETID", arity: -3, Flags.Write | Flags.DenyOom | Flags.Fast, Group.Stream, since: "5.0.0",
        syntax: "key:key last-id [ENTRIESADDED entries-added:integer^7.0.0] [MAXDELETEDID max-deleted-id^7.0.0]",
        Summary = "Sets the last ID and the entry counters of a stream. Used by replication.", Complexity = "O(1)",
        History = ["7.0.0|Added the `ENTRIESADDED` and `MAXDELETEDID` options."])]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Update)]
    internal static void SetId(ref CommandContext call)
    {
        if (!StreamIdText.TryId(call, 2, out StreamId id) || !TrySetIdOptions(call, id, out long added, out StreamId deleted)) return;
        EntryRef entry = call.FindForWrite(call[1]);
        if (!entry.Found)
        {
            call.Reply.Error(ErrorReplies.NoSuchKey);
            return;
        }

        if (!call.Holds(entry, ObjectType.Stream)) return;
        ref readonly StreamFacts facts = ref StreamTree.FactsOf(entry.Root);
        if (id < facts.MaxDeletedId) call.Reply.Error(ErrorReplies.SetIdBelowDeleted);
        else if (facts.Length > 0 && id < StreamTree.LastIdOf(entry.Root)) call.Reply.Error(ErrorReplies.SetIdBelowTop);
        else if (facts.Length > 0 && added != -1 && facts.Length > added) call.Reply.Error(ErrorReplies.EntriesAddedBelowLength);
        else
        {
            StreamEdit stream = StreamEdit.Begin(call, entry);
            ref StreamFacts changed = ref stream.Tree.ChangeFacts(stream.Root);
            for (int i = 0; id < changed.LastId && i < StreamGroups.CountOf(stream.Root); i++)
                stream.Groups.SearchIn(stream.Root, StreamGroups.At(stream.Root, i)).ForgetDeletions();
            changed.LastId = id;
            if (added != -1) changed.EntriesAdded = added;
            if (!deleted.IsZero || StreamDeletion.RestoresMaxDeleted(call)) changed.MaxDeletedId = deleted;
            CapEntriesRead(stream, changed.EntriesAdded);
            stream.FinishMetadata(call, call[1], "xsetid");
            call.Reply.Ok();
        }
    }

    private static void CapEntriesRead(in StreamEdit stream, long entriesAdded)
    {
        for (int i = 0; i < StreamGroups.CountOf(stream.Root); i++)
        {
            StreamGroup group = StreamGroups.At(stream.Root, i);
            if (group.EntriesRead > entriesAdded) stream.Groups.SetPosition(stream.Root, group, group.LastId, entriesAdded);
        }
    }

    private static bool TrySetIdOptions(in CommandContext call, StreamId id, out long added, out StreamId deleted)
    {
        (added, deleted) = (-1, StreamId.Zero);
        for (int i = 3; i < call.Count; i += 2)
        {
            bool more = i + 1 < call.Count;
            if (more && call.IsKeyword(i, "ENTRIESADDED"u8))
            {
                if (!call.TryLong(i + 1, out added)) return false;
                if (added < 0) return Refuse(call, ErrorReplies.NegativeEntriesAdded);
            }
            else if (more && call.IsKeyword(i, "MAXDELETEDID"u8))
            {
                if (!StreamIdText.TryId(call, i + 1, out deleted)) return false;
                if (id < deleted) return Refuse(call, ErrorReplies.SetIdBelowGivenDeleted);
            }
            else return Refuse(call, ErrorReplies.Syntax);
        }

        return true;
    }

    /// <summary>
    /// Chooses the ID of a new entry: given, partly given, or from the clock. Replies with an error and returns false if it is not valid.
    /// </summary>
    private static bool TryChooseId(in CommandContext call, StreamId last, in StreamTrimArguments arguments, out StreamId id)
    {
        id = arguments.Id;
        if (last == StreamId.Max) return Refuse(call, ErrorReplies.StreamExhausted);
        if (!arguments.HasId)
        {
            var now = new StreamId((ulong)call.Now.Value, 0);
            if (now.Ms > last.Ms) id = now;
            else last.TryNext(out id);
        }
        else if (!arguments.HasSeq && last.Ms == id.Ms)
        {
            if (last.Seq == ulong.MaxValue) return Refuse(call, ErrorReplies.StreamIdNotGreater);
            id = new StreamId(last.Ms, last.Seq + 1);
        }

        if (id <= last) return Refuse(call, ErrorReplies.StreamIdNotGreater);
        long bytes = 0;
        for (int i = arguments.IdAt + 1; i < call.Count; i++) bytes += call[i].Length;
        return bytes <= StreamTree.MaxEntryBytes || Refuse(call, ErrorReplies.StreamEntryTooLarge);
    }

    private static void Add(
        in CommandContext call, EntryRef entry, in StreamTrimArguments arguments, StreamId id, scoped ReadOnlySpan<byte> idempotentId)
    {
        var limits = new StreamNodeLimits(call.Services.Options.StreamNodeMaxBytes, call.Services.Options.StreamNodeMaxEntries);
        var fields = new Fields(call.Arguments.From(arguments.IdAt + 1));
        StreamEdit stream = StreamEdit.Begin(call, entry);
        stream.Tree.Append(stream.Root, id, ref fields, limits);
        if (!idempotentId.IsEmpty)
        {
            stream.Producers.Remember(stream.Root, call[arguments.IdempotenceAt + 1], idempotentId, id);
            StreamIdempotence.Propagate(call, arguments, idempotentId, id);
        }

        long removed = arguments.HasTrim ? StreamTrimming.Trim(call, stream.Root, arguments) : 0;
        stream.Finish(call, call[1], "xadd", changes: 1);
        if (removed > 0) call.Notify(EventClass.Stream, "xtrim", call[1]);
        bool isApproximate = arguments.HasTrim && arguments.Trim.IsApproximate;
        if (!idempotentId.IsEmpty)
        {
            if (removed > 0) StreamTrimming.Propagate(call, arguments, stream.Root, default);
        }
        else if (arguments.Policy != StreamReferencePolicy.NotGiven) StreamTrimming.Propagate(call, arguments, stream.Root, id);
        else if (isApproximate || !arguments.HasId || !arguments.HasSeq) Propagate(call, arguments, stream.Root, id);
        StreamReplies.Id(call.Reply, id);
    }

    /// <summary>Propagates the call with the ID and the exact trim that it resulted in.</summary>
    private static void Propagate(in CommandContext call, in StreamTrimArguments arguments, nint root, StreamId id)
    {
        Propagation instead = call.Propagation;
        Span<byte> text = stackalloc byte[StreamId.MaxBytes];
        bool isApproximate = arguments.HasTrim && arguments.Trim.IsApproximate;
        call.PropagateRewritten(call.Count);
        for (int i = 1; i < call.Count; i++)
        {
            if (isApproximate && i == arguments.ThresholdAt - 1) instead.Add("="u8);
            else if (isApproximate && i == arguments.ThresholdAt && arguments.Trim.ByMinId)
                instead.Add(StreamTree.FirstIdOf(root, withDeleted: true).Format(text));
            else if (isApproximate && i == arguments.ThresholdAt) instead.Add(StreamTree.FactsOf(root).Length);
            else if (i == arguments.IdAt && !id.IsZero) instead.Add(id.Format(text));
            else instead.Add(call[i]);
        }
    }

    private static bool Refuse(in CommandContext call, ReadOnlySpan<byte> error)
    {
        call.Reply.Error(error);
        return false;
    }
}
