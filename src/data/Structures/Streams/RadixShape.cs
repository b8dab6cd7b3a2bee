using System;
using System.Numerics;

namespace Hexad.Structures;

/// <summary>
/// Counts the nodes that XINFO reports for the index of a stream. In Redis that is a radix tree over IDs of 16 bytes (big-endian), in
/// which a run of bytes without a branch is one node.
///
/// <code>
/// nodes = one at the end of each key + one for each branch + one for each run of bytes before, between and after the branches
/// </code>
///
/// Costs: up to eight searches for an ID that is added to the index or removed from it.
/// </summary>
internal static class RadixShape
{
    /// <summary>The number of nodes that an ID would add to an index that lacks it. An empty index has one node.</summary>
    public static int NodesOf(in IdTree index, StreamId id)
    {
        if (index.Count == 0) return 1;
        IdPosition before = IdTrees.AtOrBefore(index, id), after = IdTrees.AtOrAfter(index, id);
        bool isAfterNearer = !before.Found || (after.Found && CommonPrefix(after.Id, id) > CommonPrefix(before.Id, id));
        StreamId nearest = isAfterNearer ? after.Id : before.Id;
        int depth = CommonPrefix(nearest, id);
        bool isLastByte = depth == StreamId.Bytes - 1;
        int nodes = isLastByte ? 1 : 2;
        if (Branches(index, nearest, depth)) return nodes;

        // A new branch takes the place of a run, of which a part may remain on each side.
        if (depth > 0 && !Branches(index, nearest, depth - 1)) nodes++;
        if (!isLastByte && !Branches(index, nearest, depth + 1)) nodes++;
        return nodes;
    }

    // Whether the IDs that begin with the same bytes as this one of them, up to a depth, differ in the next byte.
    private static bool Branches(in IdTree index, StreamId id, int depth)
    {
        UInt128 rest = UInt128.MaxValue >> (8 * depth), bits = new(id.Ms, id.Seq);
        return CommonPrefix(IdTrees.AtOrAfter(index, IdOf(bits & ~rest)).Id, IdTrees.AtOrBefore(index, IdOf(bits | rest)).Id) == depth;
    }

    private static StreamId IdOf(UInt128 bits) => new((ulong)(bits >> 64), (ulong)bits);

    private static int CommonPrefix(StreamId a, StreamId b) =>
        a.Ms != b.Ms ? BitOperations.LeadingZeroCount(a.Ms ^ b.Ms) / 8 : 8 + (BitOperations.LeadingZeroCount(a.Seq ^ b.Seq) / 8);
}
