// The trimming options of XADD and XTRIM, with their policies for consumer groups that still refer to removed entries.
//
// Without a policy, or with KEEPREF, only the oldest entries are removed. DELREF also removes references to them. ACKED skips entries that
// a group still needs: then the removed entries are not simply the oldest, so replicas get their IDs.
using System;
using System.Collections.Generic;
using Hexad.Structures;

namespace Hexad.Commands;

internal static class StreamTrimming
{
    private readonly ref struct NeededByGroups(CollectionMemory memory, nint root) : IStreamEntryFilter
    {
        private readonly nint _root = root;

        public StreamId PassesAllAfter { get; } = DeliveredToAll(root);

        public bool Passes(StreamId id)
        {
            memory.Steps++;
            return StreamReferences.IsNeeded(_root, id);
        }
    }

    /// <summary>
    /// Trims a stream and returns the number of removed entries. With a policy, the caller must call <see cref="Propagate"/> afterwards.
    /// </summary>
    public static long Trim(in CommandContext call, nint root, in StreamTrimArguments arguments)
    {
        StreamTree streams = call.Services.Databases.Collections.Streams;
        StreamReferencePolicy policy = PolicyFor(root, arguments);

        // As Redis: DELREF and ACKED look at single entries, so "~" only sets the limit.
        StreamTrim trim = arguments.Trim;
        if (arguments.Policy is StreamReferencePolicy.Delete or StreamReferencePolicy.Acknowledged) trim.IsApproximate = false;
        if (policy == StreamReferencePolicy.Acknowledged)
        {
            var needed = new NeededByGroups(call.Db.Collections.Memory, root);
            List<StreamId> selected = call.Services.ClaimedIds;
            selected.Clear();
            StreamTree.SelectTrimmed(root, trim, ref needed, selected);
            var deletion = new StreamDeletion(call, root);
            foreach (StreamId id in selected) deletion.Delete(id);
            deletion.EndTrim();
            return deletion.Count;
        }

        if (policy != StreamReferencePolicy.Delete) return streams.Trim(root, trim);
        List<StreamId> referenced = References(call, root, trim);
        long removed = streams.Trim(root, trim);
        StreamId first = StreamTree.FactsOf(root).FirstId;
        if (!first.IsZero) referenced.RemoveAll(id => id >= first);
        call.Services.Changes += StreamReferences.Remove(call, root, referenced);
        return removed;
    }

    /// <summary>
    /// Propagates a call with a policy as older commands without one, with the ID and the exact trim that it resulted in.
    /// </summary>
    public static void Propagate(in CommandContext call, in StreamTrimArguments arguments, nint root, StreamId id)
    {
        bool adds = !id.IsZero;
        bool namesIds = PolicyFor(root, arguments) == StreamReferencePolicy.Acknowledged;
        bool trims = arguments.HasTrim && !namesIds;
        Propagation instead = call.Propagation;
        Span<byte> text = stackalloc byte[StreamId.MaxBytes];
        if (!adds && !trims) instead.Nothing();
        else
        {
            instead.Instead(call.Db.Index, 2 + (trims ? 3 : 0) + (adds ? call.Count - arguments.IdAt : 0));
            instead.Add(adds ? "XADD"u8 : "XTRIM"u8);
            instead.Add(call[1]);
        }

        if (trims)
        {
            instead.Add(arguments.Trim is { ByMinId: true, IsApproximate: false } ? "MINID"u8 : "MAXLEN"u8);
            instead.Add("="u8);
            if (!arguments.Trim.IsApproximate) instead.Add(call[arguments.ThresholdAt]);
            else instead.Add(StreamTree.FactsOf(root).Length);
        }

        if (adds) instead.Add(id.Format(text));
        for (int i = arguments.IdAt + 1; adds && i < call.Count; i++) instead.Add(call[i]);
        if (arguments.HasTrim && namesIds) StreamDeletion.PropagateTrim(call, StreamTree.FactsOf(root));
    }

    private static StreamId DeliveredToAll(nint root)
    {
        StreamId lowest = StreamId.Max;
        for (int i = 0; i < StreamGroups.CountOf(root); i++)
            if (StreamGroups.At(root, i).LastId < lowest) lowest = StreamGroups.At(root, i).LastId;
        return lowest;
    }

    // Without groups, no policy makes a difference.
    private static StreamReferencePolicy PolicyFor(nint root, in StreamTrimArguments arguments) =>
        arguments.Policy == StreamReferencePolicy.NotGiven || StreamGroups.CountOf(root) == 0
            ? StreamReferencePolicy.Keep
            : arguments.Policy;

    /// <summary>The existing entries within the reach of a trim that are pending in a group.</summary>
    private static List<StreamId> References(in CommandContext call, nint root, in StreamTrim trim)
    {
        List<StreamId> referenced = call.Services.ClaimedIds;
        referenced.Clear();
        StreamId end = LastReached(root, trim);
        for (int i = 0; i < StreamGroups.CountOf(root); i++)
        {
            StreamGroup group = StreamGroups.At(root, i);
            StreamId start = StreamTree.FactsOf(root).FirstId;
            while (group.TryPendingFrom(start, out StreamPending pending) && pending.Id <= end)
            {
                call.Db.Collections.Memory.Steps++;
                if (StreamTree.Contains(root, pending.Id)) referenced.Add(pending.Id);
                if (!pending.Id.TryNext(out start)) break;
            }
        }

        return referenced;
    }

    private static StreamId LastReached(nint root, in StreamTrim trim)
    {
        long left = StreamTree.FactsOf(root).Length - (trim.ByMinId ? 0 : trim.MaxLength);
        if (trim.Limit > 0) left = Math.Min(left, trim.Limit);
        var reader = new StreamReader(root, StreamId.Zero, StreamId.Max);
        StreamId last = StreamId.Zero;
        for (; left > 0 && reader.MoveNext() && (!trim.ByMinId || reader.Id < trim.MinId); left--) last = reader.Id;
        return last;
    }
}
