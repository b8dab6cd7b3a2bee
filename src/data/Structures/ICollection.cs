using System;
using Hexad.Memory;

namespace Hexad.Structures;

/// <summary>
/// What every structure provides to the keyspace besides its own operations: copying it for snapshots, and freeing and defragmenting it in
/// slices. A collection is identified by the address of its root block, which begins with a <see cref="CollectionHeader"/>. The address
/// does not change except by <see cref="Relocate"/>.
/// </summary>
public interface ICollection
{
    /// <summary>The number of elements: members, fields, list elements, stream entries.</summary>
    long CountOf(nint root);

    /// <summary>The number of items that <see cref="CopyPage"/> returns in all: elements, or nodes for lists and streams.</summary>
    long ItemCountOf(nint root);

    /// <summary>
    /// Adds the items of the next nodes from <paramref name="cursor"/> (0 at first) on to <paramref name="into"/>: at least one node, and
    /// about <paramref name="targetBytes"/> bytes. Returns the next cursor, 0 at the end. The collection must not change between calls.
    /// Lists return their items in order.
    /// </summary>
    UInt128 CopyPage(nint root, UInt128 cursor, ElementBuffer into, int targetBytes);

    /// <summary>
    /// Begins to capture the collection node by node while it may change. All of its nodes have another mark than <see
    /// cref="CollectionHeader.Mark"/>.
    /// </summary>
    NodeCapture BeginCapture(nint root);

    /// <summary>
    /// Begins to read a collection that does not change meanwhile, without touching its marks. Null if it has no long strings and
    /// <see cref="CopyPage"/> returns it in small parts.
    /// </summary>
    NodeCapture? BeginReading(nint root) => null;

    /// <summary>Makes a deep copy. The keyspace fills in the header, except for the size of the root.</summary>
    nint Duplicate(nint root);

    /// <summary>
    /// Frees some blocks; each takes one unit of budget. Returns true when the root is free, too. Until then, no other method may be
    /// called.
    /// </summary>
    bool FreeSlice(nint root, ref SliceBudget budget);

    /// <summary>
    /// Moves the blocks of the next nodes from <paramref name="cursor"/> on to fuller pages if there are any, and the root at the start of
    /// a round. Returns the next cursor, 0 at the end. The collection may change between calls; then some nodes may be skipped.
    /// </summary>
    ulong Relocate(ref nint root, ulong cursor, ref SliceBudget budget);

    /// <summary>Checks all invariants of the structure. For tests.</summary>
    void Validate(nint root);
}
