using System;
using System.Runtime.InteropServices;
using Hexad.Core;
using Hexad.Memory;

namespace Hexad.Structures;

/// <summary>The root block of an array.</summary>
[StructLayout(LayoutKind.Sequential)]
internal unsafe struct ArrayRoot
{
    public CollectionHeader Header;
    public long Count;
    public ulong Cursor;
    public IdTree Slices;

    public static ArrayRoot* Of(nint root) => (ArrayRoot*)root;
}

/// <summary>How the slices of an array are filled. A slice is dense if at least half of its indexes have an element.</summary>
public readonly record struct SliceUse(long Dense, long DenseElements, long DenseRoom, long Sparse, long SparseRoom);

/// <summary>
/// Arrays: strings at any of the indexes 0 to 2^64 - 2, with gaps that cost nothing.
///
/// <code>
/// root ┬ count, and the cursor: the index that the next insertion takes
///      └ B+tree: index / 256 → slice: 256 bits, slots of the elements that exist ─▶ bytes of longer strings
/// </code>
///
/// Finding, setting and removing an element take logarithmic time; a range takes the time of the elements in it. An element takes 8.6 bytes
/// among neighbours and 72 without, plus a block if it is neither a number nor shorter than 8 bytes (<see cref="ArraySlot"/>). Snapshots
/// hold an array as <see cref="ArrayPiece"/>s, and the guard is called with indexes.
///
/// Contract: a value that is set must not be part of an array. Checked against a sorted dictionary in SparseArrayTests.
/// </summary>
public sealed unsafe class SparseArrays(CollectionMemory memory) : ICollection
{
    /// <summary>The greatest index.</summary>
    public const ulong MaxIndex = ulong.MaxValue - 1;

    /// <summary>The room that reading an element needs.</summary>
    public const int RoomBytes = 24;

    /// <summary>The number of indexes of a slice.</summary>
    public const int SliceSize = ArraySlice.Size;

    private const int SlotsPerUnit = 16;

    private readonly IdTrees _trees = new(memory);

    private SlabAllocator Slabs => memory.Slabs;

    /// <summary>The greatest index that has an element, plus 1.</summary>
    public static ulong LengthOf(nint root) => IdTrees.Last(ArrayRoot.Of(root)->Slices) is { Found: true } last
        ? ArraySlice.IndexOf(last, ArraySlice.At(last)->AtOrBefore(ArraySlice.LastOffset)) + 1
        : 0;

    /// <summary>The index after the last insertion; 0 before the first one.</summary>
    public static ulong CursorOf(nint root) => ArrayRoot.Of(root)->Cursor;

    public static void SetCursor(nint root, ulong cursor) => ArrayRoot.Of(root)->Cursor = cursor;

    /// <summary>The number of slices, and of the leaves of the tree that finds them.</summary>
    public static (long Slices, long Leaves) ShapeOf(nint root) => (ArrayRoot.Of(root)->Slices.Count, ArrayRoot.Of(root)->Slices.Leaves);

    /// <summary>Visits all slices.</summary>
    public static SliceUse UseOf(nint root)
    {
        SliceUse use = default;
        for (IdPosition position = IdTrees.First(ArrayRoot.Of(root)->Slices); position.Found; position = position.Next)
        {
            (int count, int room) = (ArraySlice.At(position)->Count, ArraySlice.At(position)->Room);
            use = count >= SliceSize / 2
                ? use with { Dense = use.Dense + 1, DenseElements = use.DenseElements + count, DenseRoom = use.DenseRoom + room }
                : use with { Sparse = use.Sparse + 1, SparseRoom = use.SparseRoom + room };
        }

        return use;
    }

    /// <summary>Finds an element. <paramref name="room"/> has <see cref="RoomBytes"/> bytes.</summary>
    public static bool TryGet(nint root, ulong index, Span<byte> room, out ReadOnlySpan<byte> value)
    {
        bool found = TryFind(root, index, out ulong slot);
        value = found ? ArraySlot.Read(slot, room) : default;
        return found;
    }

    /// <summary>Creates an empty array.</summary>
    public nint Create()
    {
        var root = (ArrayRoot*)Slabs.AllocateZeroed((nuint)sizeof(ArrayRoot));
        root->Header.RootBytes = (uint)sizeof(ArrayRoot);
        root->Slices = EmptyTree;
        return (nint)root;
    }

    /// <summary>Sets an element. Returns whether there was none at this index.</summary>
    public bool Set(nint root, ulong index, ReadOnlySpan<byte> value)
    {
        Invariant.That(index <= MaxIndex);
        memory.Guard?.BeforeChange((nint)index);
        bool isNew = Put(ref ArrayRoot.Of(root)->Slices, index, ArraySlot.Create(Slabs, value));
        if (isNew) ArrayRoot.Of(root)->Count++;
        return isNew;
    }

    /// <summary>Removes the elements from one index to another, both included. Returns their number.</summary>
    public long Remove(nint root, ulong first, ulong last)
    {
        if (memory.Guard is { } guard)
            for (var cursor = new ArrayCursor(root, first, last); cursor.MoveNext();) guard.BeforeChange((nint)cursor.Index);
        ref IdTree slices = ref ArrayRoot.Of(root)->Slices;
        long removed = 0;
        for (StreamId key = ArraySlice.KeyOf(first); key <= ArraySlice.KeyOf(last); key = new StreamId(key.Ms + 1, 0))
        {
            IdPosition position = IdTrees.AtOrAfter(slices, key);
            if (!position.Found || position.Id > ArraySlice.KeyOf(last)) break;
            key = position.Id;
            int from = key == ArraySlice.KeyOf(first) ? ArraySlice.OffsetOf(first) : 0;
            int to = key == ArraySlice.KeyOf(last) ? ArraySlice.OffsetOf(last) : ArraySlice.LastOffset;
            removed += RemoveRun(ref slices, position, from, to);
        }

        ArrayRoot.Of(root)->Count -= removed;
        return removed;
    }

    /// <summary>
    /// Takes the array as a ring, and goes backwards from <paramref name="newest"/> until a gap, for at most <paramref name="most"/>
    /// elements. These move to the indexes from 0 on, the oldest first, and all others are removed. Returns their number.
    /// </summary>
    public long Unroll(nint root, ulong newest, ulong most)
    {
        ulong length = LengthOf(root), kept = 0, oldest = newest;
        for (ulong at = newest; kept < Math.Min(most, length) && TryFind(root, at, out _); at = (at == 0 ? length : at) - 1)
            (kept, oldest) = (kept + 1, at);
        IdTree unrolled = EmptyTree;
        for (ulong to = 0, from = oldest; to < kept; to++, from = from + 1 == length ? 0 : from + 1)
        {
            TryFind(root, from, out ulong slot);
            memory.Guard?.BeforeChange((nint)to);
            Put(ref unrolled, to, ArraySlot.Duplicate(Slabs, slot));
        }

        Remove(root, 0, MaxIndex);
        ArrayRoot.Of(root)->Slices = unrolled;
        return ArrayRoot.Of(root)->Count = (long)kept;
    }

    /// <inheritdoc/>
    public long CountOf(nint root) => ArrayRoot.Of(root)->Count;

    /// <inheritdoc/>
    public long ItemCountOf(nint root) => CountOf(root);

    /// <inheritdoc/>
    public UInt128 CopyPage(nint root, UInt128 cursor, ElementBuffer into, int targetBytes)
    {
        ulong from = (ulong)cursor;
        if (from == 0) ArrayCapture.Add(into, ArrayPiece.Cursor, CursorOf(root));
        else ArrayCapture.Add(into, ArrayPiece.Resume, from);
        int start = into.Length;
        for (var elements = new ArrayCursor(root, from, MaxIndex); elements.MoveNext();)
        {
            if (into.Length > start && into.Length - start >= targetBytes) return from;
            ArrayCapture.AddElement(into, elements.Index, elements.Slot);
            from = elements.Index + 1;
        }

        return 0;
    }

    /// <inheritdoc/>
    public NodeCapture BeginCapture(nint root) => new ArrayCapture(root);

    /// <inheritdoc/>
    public nint Duplicate(nint root)
    {
        ArrayRoot* source = ArrayRoot.Of(root), copy = ArrayRoot.Of(Create());
        (copy->Count, copy->Cursor) = (source->Count, source->Cursor);
        copy->Slices = _trees.Duplicate(source->Slices);
        for (IdPosition position = IdTrees.First(copy->Slices); position.Found; position = position.Next)
        {
            ArraySlice* original = ArraySlice.At(position), slice = (ArraySlice*)Slabs.Allocate(ArraySlice.BytesOf(original->Room));
            *slice = *original;
            for (int i = 0; i < slice->Count; i++)
                ArraySlice.SlotsOf(slice)[i] = ArraySlot.Duplicate(Slabs, ArraySlice.SlotsOf(original)[i]);
            ArraySlice.At(position) = slice;
        }

        return (nint)copy;
    }

    /// <inheritdoc/>
    public bool FreeSlice(nint root, ref SliceBudget budget)
    {
        ArrayRoot* array = ArrayRoot.Of(root);
        while (array->Slices.Top != 0)
        {
            if (budget.IsSpent) return false;
            var slice = (ArraySlice*)_trees.TakeLast(ref array->Slices);
            budget.Spend(1 + slice->Count / SlotsPerUnit);
            for (int i = 0; i < slice->Count; i++) ArraySlot.Free(Slabs, ArraySlice.SlotsOf(slice)[i]);
            Slabs.Free((nint)slice, ArraySlice.BytesOf(slice->Room));
        }

        Slabs.Free(root, array->Header.RootBytes);
        return true;
    }

    /// <inheritdoc/>
    public ulong Relocate(ref nint root, ulong cursor, ref SliceBudget budget)
    {
        if (cursor == 0) Slabs.TryRelocate(root, ArrayRoot.Of(root)->Header.RootBytes, out root);
        while (_trees.Relocate(ref ArrayRoot.Of(root)->Slices, ref cursor) is { Found: true } position)
        {
            Slabs.TryRelocate((nint)ArraySlice.At(position), ArraySlice.BytesOf(ArraySlice.At(position)->Room), out *(nint*)position.Value);
            ArraySlice* slice = ArraySlice.At(position);
            for (int i = 0; i < slice->Count; i++) ArraySlot.Relocate(Slabs, ref ArraySlice.SlotsOf(slice)[i]);
            cursor++;
            if (!budget.Spend(1 + slice->Count / SlotsPerUnit)) return cursor;
        }

        return 0;
    }

    /// <inheritdoc/>
    public void Validate(nint root)
    {
        IdTrees.Validate(ArrayRoot.Of(root)->Slices);
        long count = 0;
        for (IdPosition position = IdTrees.First(ArrayRoot.Of(root)->Slices); position.Found; position = position.Next)
        {
            ArraySlice* slice = ArraySlice.At(position);
            Invariant.That(slice->Count > 0 && slice->Count <= slice->Room && slice->Room <= SliceSize);
            Invariant.That(slice->Count == slice->Rank(ArraySlice.LastOffset) + (slice->Has(ArraySlice.LastOffset) ? 1 : 0));
            count += slice->Count;
        }

        Invariant.That(count == CountOf(root));
    }

    internal static bool TryFind(nint root, ulong index, out ulong slot)
    {
        IdPosition position = IdTrees.Find(ArrayRoot.Of(root)->Slices, ArraySlice.KeyOf(index));
        int offset = ArraySlice.OffsetOf(index);
        bool found = position.Found && ArraySlice.At(position)->Has(offset);
        slot = found ? ArraySlice.SlotsOf(ArraySlice.At(position))[ArraySlice.At(position)->Rank(offset)] : 0;
        return found;
    }

    private static IdTree EmptyTree => new() { ValueBytes = sizeof(long), Kind = StreamNodeKind.Plain };

    private bool Put(ref IdTree slices, ulong index, ulong slot)
    {
        IdPosition position = _trees.Insert(ref slices, ArraySlice.KeyOf(index), out bool existed);
        ref ArraySlice* slice = ref ArraySlice.At(position);
        if (!existed)
        {
            slice = (ArraySlice*)Slabs.AllocateZeroed(ArraySlice.BytesOf(1));
            slice->Room = 1;
        }

        int offset = ArraySlice.OffsetOf(index), rank = slice->Rank(offset);
        bool isNew = !slice->Has(offset);
        if (isNew)
        {
            if (slice->Count == slice->Room) Resize(ref slice, slice->Room * 2);
            MoveSlots(slice, rank, rank + 1);
            slice->Flip(offset);
        }
        else ArraySlot.Free(Slabs, ArraySlice.SlotsOf(slice)[rank]);

        ArraySlice.SlotsOf(slice)[rank] = slot;
        return isNew;
    }

    private int RemoveRun(ref IdTree slices, IdPosition position, int first, int last)
    {
        ref ArraySlice* slice = ref ArraySlice.At(position);
        int rank = slice->Rank(first), removed = 0;
        for (int offset = slice->AtOrAfter(first); offset >= 0 && offset <= last; offset = slice->AtOrAfter(offset))
        {
            ArraySlot.Free(Slabs, ArraySlice.SlotsOf(slice)[rank + removed++]);
            slice->Flip(offset);
        }

        MoveSlots(slice, rank + removed, rank);
        if (slice->Count == 0)
        {
            Slabs.Free((nint)slice, ArraySlice.BytesOf(slice->Room));
            _trees.Remove(ref slices, position.Id);
            return removed;
        }

        int room = slice->Room;
        while (slice->Count <= room / 4) room /= 2;
        if (room != slice->Room) Resize(ref slice, room);
        return removed;
    }

    /// <summary>Moves the slots from one place on to another, which changes their count.</summary>
    private static void MoveSlots(ArraySlice* slice, int from, int to)
    {
        long bytes = (slice->Count - from) * (long)sizeof(ulong);
        Buffer.MemoryCopy(ArraySlice.SlotsOf(slice) + from, ArraySlice.SlotsOf(slice) + to, bytes, bytes);
        slice->Count += to - from;
    }

    private void Resize(ref ArraySlice* slice, int room)
    {
        slice = (ArraySlice*)Slabs.Reallocate((nint)slice, ArraySlice.BytesOf(slice->Room), ArraySlice.BytesOf(room));
        slice->Room = room;
    }
}
