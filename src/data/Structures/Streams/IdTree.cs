using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Hexad.Structures;

/// <summary>
/// The header of an ordered map from stream IDs to small values of a fixed size, inside another native block; <see cref="IdTrees"/> works
/// on it. An empty tree is all zeros except for the size, the kind and the tag.
/// </summary>
[StructLayout(LayoutKind.Sequential)]
internal struct IdTree
{
    /// <summary>The node at the top; 0 if the tree is empty.</summary>
    public nint Top;

    /// <summary>The leaf with the smallest IDs.</summary>
    public nint First;

    /// <summary>The leaf with the greatest IDs.</summary>
    public nint Last;

    /// <summary>The number of IDs.</summary>
    public long Count;

    /// <summary>The number of leaves.</summary>
    public uint Leaves;

    /// <summary>A number that every leaf has, to identify the owner of the tree.</summary>
    public uint Tag;

    /// <summary>The number of levels above the leaves.</summary>
    public byte Height;

    /// <summary>The size of a value: a multiple of 8, or 0 for a set.</summary>
    public byte ValueBytes;

    /// <summary>
    /// The second byte of every leaf. Leaves of kind <see cref="StreamNodeKind.Pending"/> are nodes in the sense of <see
    /// cref="CollectionMemory"/>: changes to them are guarded.
    /// </summary>
    public StreamNodeKind Kind;
}

/// <summary>The second byte of a node: its kind.</summary>
internal enum StreamNodeKind : byte
{
    /// <summary>The facts, groups and consumers of a stream, which are part of the root block.</summary>
    Head = 0,

    Pack = 1,

    /// <summary>A leaf with pending entries of a group.</summary>
    Pending = 2,

    /// <summary>Any other leaf or inner node.</summary>
    Plain = 3,

    /// <summary>A producer with its idempotent IDs.</summary>
    Producer = 4,
}

/// <summary>A position in an <see cref="IdTree"/>. Valid until the tree changes.</summary>
internal readonly unsafe struct IdPosition(nint leaf, int index)
{
    /// <summary>The leaf; 0 for no position.</summary>
    public nint Leaf => leaf;

    public int Index => index;

    public bool Found => leaf != 0;

    public StreamId Id => *IdNode.KeyAt(leaf, index);

    public byte* Value
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => (byte*)IdNode.KeyAt(leaf, index) + StreamId.Bytes;
    }

    /// <summary>The next position.</summary>
    public IdPosition Next
    {
        get
        {
            if (index + 1 < IdNode.Of(leaf)->Count) return new IdPosition(leaf, index + 1);
            return new IdPosition(IdNode.Of(leaf)->Next, 0);
        }
    }

    /// <summary>The previous position.</summary>
    public IdPosition Previous
    {
        get
        {
            if (index > 0) return new IdPosition(leaf, index - 1);
            nint before = IdNode.Of(leaf)->Previous;
            return before == 0 ? default : new IdPosition(before, IdNode.Of(before)->Count - 1);
        }
    }
}

/// <summary>
/// A leaf or inner node: this header, then <see cref="Count"/> entries, each with an ID and a value. In an inner node the value is a child,
/// and the ID is a lower bound of the IDs in that child (except in the first one).
/// </summary>
[StructLayout(LayoutKind.Sequential)]
internal unsafe struct IdNode
{
    public const int HeaderBytes = 48;

    public byte Mark;
    public StreamNodeKind Kind;
    public ushort Count;
    public ushort Room;
    public ushort Stride;
    public uint Tag;
    public nint Next;
    public nint Previous;

    /// <summary>For pending entries, the bounds of <see cref="PendingSearch"/>: for all entries, and for those that exist.</summary>
    public long LowestRank, LowestLiveRank;

    public void LowerRanks(long rank, long liveRank)
    {
        if (rank < LowestRank) LowestRank = rank;
        if (liveRank < LowestLiveRank) LowestLiveRank = liveRank;
    }

    /// <summary>Lowers the bounds to those of a node whose entries come here.</summary>
    public void TakeRanksOf(nint node) => LowerRanks(Of(node)->LowestRank, Of(node)->LowestLiveRank);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static IdNode* Of(nint address) => (IdNode*)address;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static StreamId* KeyAt(nint node, int index) => (StreamId*)((byte*)node + HeaderBytes + (nint)index * Of(node)->Stride);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static nint* ChildAt(nint node, int index) => (nint*)((byte*)KeyAt(node, index) + StreamId.Bytes);

    public static nuint BytesOf(int room, int stride) => (nuint)(HeaderBytes + room * stride);

    /// <summary>The index of the first ID that is not below this one.</summary>
    public static int LowerBound(nint node, StreamId id)
    {
        int low = 0, high = Of(node)->Count;
        while (low < high)
        {
            int middle = (low + high) >> 1;
            if (*KeyAt(node, middle) < id) low = middle + 1;
            else high = middle;
        }

        return low;
    }

    /// <summary>The child of an inner node that may contain an ID.</summary>
    public static int ChildFor(nint node, StreamId id)
    {
        int low = 1, high = Of(node)->Count;
        while (low < high)
        {
            int middle = (low + high) >> 1;
            if (*KeyAt(node, middle) <= id) low = middle + 1;
            else high = middle;
        }

        return low - 1;
    }
}
