using System;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Hexad.Memory;

namespace Hexad.Structures;

/// <summary>
/// Is called before a node of a collection changes, so that a snapshot walk that has not captured the node yet can copy its elements first.
/// </summary>
public interface INodeGuard
{
    /// <summary>The elements of <paramref name="node"/> are about to change, to move to another node, or to be removed.</summary>
    void BeforeChange(nint node);
}

/// <summary>
/// The first bytes of the root block of every collection: what the keyspace needs to know about it. The fields of the structure follow.
/// </summary>
[StructLayout(LayoutKind.Sequential, Size = Bytes)]
public struct CollectionHeader
{
    /// <summary>The size of the header.</summary>
    public const int Bytes = 16;

    /// <summary>What all blocks of the collection, including the root, add to the memory in use. Maintained by the keyspace.</summary>
    public long ChargeBytes;

    /// <summary>The size of the root block as it was requested.</summary>
    public uint RootBytes;

    /// <summary>
    /// The mark of nodes that the last or running snapshot walk has captured, and of newer nodes. Maintained by the keyspace.
    /// </summary>
    public byte Mark;

    /// <summary>The number of abandoned walks in a row: nodes may still have that many older marks. Maintained by the keyspace.</summary>
    public byte AbandonedWalks;
}

/// <summary>
/// What the collections of a node share: the allocator and, while a command changes a collection, the mark and the guard of that
/// collection, which the keyspace sets (see Database.Edit).
///
/// The rule for structures: a node is a block that holds elements (a list node, a leaf, a member of a hash table), and <b>its first byte is
/// its mark</b>. A new node gets <see cref="Mark"/>. Before elements of a node change, move to another node or are removed, the structure
/// calls <see cref="BeforeChange"/>. Snapshots without fork need nothing else.
/// </summary>
public sealed unsafe class CollectionMemory(SlabAllocator slabs)
{
    public SlabAllocator Slabs => slabs;

    /// <summary>Counts work that a reply does not show, such as entries that a search passes. Tests judge costs by it.</summary>
    public long Steps { get; set; }

    /// <summary>The mark of new nodes.</summary>
    public byte Mark { get; set; }

    /// <summary>Is called before changes while a snapshot walk has yet to capture the collection; otherwise null.</summary>
    public INodeGuard? Guard { get; set; }

    /// <summary>Must be called before elements of a node change, move to another node or are removed.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void BeforeChange(nint node)
    {
        if (Guard is not null && *(byte*)node != Mark) Guard.BeforeChange(node);
    }
}
