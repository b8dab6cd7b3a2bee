using System;
using Hexad.Core;

namespace Hexad.Structures;

/// <summary>The kind of a piece of a captured stream: see <see cref="StreamTree"/>.</summary>
public enum StreamPiece : byte
{
    Facts = 0,
    Pack = 1,
    Group = 2,
    Pending = 3,
    Consumers = 4,
    Consumer = 5,
    Ids = 6,

    /// <summary>Only from a decoder of RDB files: a group is complete.</summary>
    GroupEnd = 7,
    ReleasedCount = 8,

    /// <summary>Only from a decoder of RDB files: the ID of a released entry.</summary>
    Released = 9,
    Limits = 10,
    Producer = 11,
    Produced = 12,
    Totals = 13,
}

/// <summary>
/// Copies streams for snapshots, page by page, in the pieces that <see cref="StreamTree"/> lists. The position between two pages is a
/// section, a part of it, and a path in the tree of that part:
///
/// <code>
/// 0 packs   1 facts   then a section for each group: part 0 is the group with what is pending, the others are its consumers
///                     and last, in an extended stream, a section with the producers
/// </code>
/// </summary>
internal static unsafe class StreamCapture
{
    private const int Packs = 0, Facts = 1, FirstGroup = 2;

    /// <summary>Copies the next pieces. Returns the next position, 0 at the end.</summary>
    public static UInt128 CopyPage(StreamRoot* stream, UInt128 cursor, ElementBuffer into, int targetBytes)
    {
        int began = into.Length, groupsEnd = FirstGroup + stream->Groups.Count;
        bool isExtended = StreamTree.IsExtended((nint)stream);
        (int section, int part, ulong path) = ((int)(cursor >> 96), (int)(cursor >> 64), (ulong)cursor);
        do
        {
            StreamGroup group =
                section < FirstGroup || section == groupsEnd ? default : new StreamGroup(stream->Groups[section - FirstGroup]);
            bool isOver = section switch
            {
                Packs => CopyNextPack(stream, ref path, into),
                Facts => CopyFacts(stream, into),
                _ when section == groupsEnd => ExtensionCapture.CopyNext(stream, ref path, into),
                _ => CopyOfGroup(group, part, ref path, into),
            };
            if (!isOver) continue;
            if (isExtended && group.Found && part == group.ConsumerCount) ExtensionCapture.CopyReleased(group, into);
            (section, part, path) = group.Found && part < group.ConsumerCount ? (section, part + 1, 0UL) : (section + 1, 0, 0UL);
            if (section == groupsEnd + (isExtended ? 1 : 0)) return 0;
        }
        while (into.Length - began < targetBytes);
        return new UInt128((ulong)section << 32 | (uint)part, path);
    }

    /// <summary>Copies one guarded node.</summary>
    public static void CopyNode(StreamRoot* stream, nint node, ElementBuffer into)
    {
        switch (((IdNode*)node)->Kind)
        {
            case StreamNodeKind.Pack:
                CopyPack(node, into);
                break;
            case StreamNodeKind.Pending:
                CopyPending(node, into);
                break;
            default:
                CopyFacts(stream, into);
                for (int i = 0; i < stream->Groups.Count; i++)
                {
                    var group = new StreamGroup(stream->Groups[i]);
                    CopyGroup(group, into);
                    CopyConsumerCount(group, into);
                    for (int j = 0; j < group.ConsumerCount; j++) CopyConsumer(group.ConsumerAt(j), into);
                }

                break;
        }
    }

    private static bool CopyNextPack(StreamRoot* stream, ref ulong path, ElementBuffer into)
    {
        if (!IdTrees.TryFollow(stream->Packs, ref path, out IdPosition position)) return true;
        CopyPack(*(nint*)position.Value, into);
        path++;
        return false;
    }

    /// <summary>
    /// Copies the next pieces of a consumer group. Returns true at the end of the part. Path 0 stands for what precedes the leaves.
    /// </summary>
    private static bool CopyOfGroup(StreamGroup group, int part, ref ulong path, ElementBuffer into)
    {
        bool isGroup = part == 0;
        ref readonly IdTree tree = ref isGroup ? ref group.Block->Pending : ref group.ConsumerAt(part - 1).Block->Pending;
        if (path == 0)
        {
            if (isGroup) CopyGroup(group, into);
            else CopyConsumer(group.ConsumerAt(part - 1), into);
        }

        if (IdTrees.TryFollow(tree, ref path, out IdPosition position))
        {
            if (isGroup) CopyPending(position.Leaf, into);
            else CopyIds(position.Leaf, into);
            path = IdTrees.AfterLeaf(path);
            if (IdTrees.TryFollow(tree, ref path, out _)) return false;
        }

        if (isGroup) CopyConsumerCount(group, into);
        return true;
    }

    internal static bool CopyFacts(StreamRoot* stream, ElementBuffer into)
    {
        into.Add((byte)StreamPiece.Facts);
        into.Add(stream->Facts.Length);
        Add(into, stream->Facts.LastId);
        Add(into, stream->Facts.FirstId);
        Add(into, stream->Facts.MaxDeletedId);
        into.Add(stream->Facts.EntriesAdded);
        into.Add((long)stream->Groups.Count);
        return true;
    }

    private static void CopyPack(nint node, ElementBuffer into)
    {
        into.Add((byte)StreamPiece.Pack);
        Add(into, StreamPack.IdOf(node));
        into.Add(StreamPack.BytesOf(node));
        into.EndItem();
    }

    internal static void CopyGroup(StreamGroup group, ElementBuffer into)
    {
        into.Add((byte)StreamPiece.Group);
        into.Add((long)group.Block->Named.Number);
        into.Add(group.Name);
        Add(into, group.LastId);
        into.Add(group.EntriesRead);
        into.Add(group.PendingCount);
    }

    private static void CopyPending(nint leaf, ElementBuffer into)
    {
        into.Add((byte)StreamPiece.Pending);
        into.Add((long)IdNode.Of(leaf)->Tag);
        into.Add((long)IdNode.Of(leaf)->Count);
        for (int i = 0; i < IdNode.Of(leaf)->Count; i++)
        {
            var position = new IdPosition(leaf, i);
            var value = (PendingValue*)position.Value;
            Add(into, position.Id);
            into.Add(value->DeliveredMs);
            into.Add(value->Deliveries);
            into.Add(value->Consumer == PendingValue.Nobody ? 0L : ((ConsumerBlock*)value->Consumer)->Named.Number);
        }
    }

    internal static void CopyConsumerCount(StreamGroup group, ElementBuffer into)
    {
        into.Add((byte)StreamPiece.Consumers);
        into.Add((long)group.ConsumerCount);
    }

    internal static void CopyConsumer(StreamConsumer consumer, ElementBuffer into)
    {
        into.Add((byte)StreamPiece.Consumer);
        into.Add((long)consumer.Block->Named.Number);
        into.Add(consumer.Name);
        into.Add(consumer.SeenMs);
        into.Add(consumer.ActiveMs);
        into.Add(consumer.PendingCount);
    }

    private static void CopyIds(nint leaf, ElementBuffer into)
    {
        into.Add((byte)StreamPiece.Ids);
        into.Add((long)IdNode.Of(leaf)->Count);
        for (int i = 0; i < IdNode.Of(leaf)->Count; i++) Add(into, *IdNode.KeyAt(leaf, i));
    }

    internal static void Add(ElementBuffer into, StreamId id)
    {
        into.Add((long)id.Ms);
        into.Add((long)id.Seq);
    }
}
