// What filters and sketches share: a value is a head of a few numbers, and tables of bytes.
//
//   root    [CollectionHeader][list, count, room][head, 64 bytes]
//   list    [bytes, length, first piece, start][facts, 40 bytes]  …      one for each table
//   table   one block
//
// A snapshot takes the head as piece 0, and each table in pieces of 48 KB, which is a multiple of every record's size. A write goes through
// Change, so that it copies at most the pieces that it touches. A large table is cleared by the system as it is used, and freed a megabyte
// at a time.
//
// Contract: spans and references are valid until a table is added, resized or removed, or the value is defragmented.
using System;
using System.Runtime.InteropServices;
using Hexad.Core;

namespace Hexad.Structures;

/// <summary>The memory of a filter or a sketch. A subclass gives the head and the tables their meaning.</summary>
public abstract unsafe class SketchTables(CollectionMemory memory) : PiecewiseStructure(memory)
{
    /// <summary>The most bytes that the tables of one value may have together: what fits into one string of an RDB file.</summary>
    public const long MaxBytes = 1023L << 20;

    /// <summary>The size of a piece of a table.</summary>
    protected const int PieceBytes = 48 * 1024;

    private const int HeadBytes = 64, FactsBytes = 40;
    private const int FreedAtOnceBytes = 1 << 20, UnitsPerMegabyte = 100;

    /// <summary>The number of tables.</summary>
    public static int TableCountOf(nint root) => ((Root*)root)->Count;

    /// <summary>The bytes of all tables.</summary>
    public static long BytesOf(nint root) =>
        TableCountOf(root) == 0 ? 0 : At(root, TableCountOf(root) - 1)->Start + At(root, TableCountOf(root) - 1)->Length;

    /// <summary>A table, to be read.</summary>
    public static ReadOnlySpan<byte> TableOf(nint root, int table) => Raw(root, table);

    /// <summary>The bytes from an offset into all tables, taken one after the other, to the end of its table. Empty if outside.</summary>
    public static ReadOnlySpan<byte> From(nint root, long offset)
    {
        if (offset < 0 || offset >= BytesOf(root)) return default;
        int table = Find(root, offset, isPiece: false);
        return Raw(root, table)[(int)(offset - At(root, table)->Start)..];
    }

    /// <summary>Creates a value with a head of zeros and no table.</summary>
    public nint NewRoot()
    {
        var root = (Root*)Memory.Slabs.AllocateZeroed((nuint)sizeof(Root));
        root->Header.RootBytes = (uint)sizeof(Root);
        return (nint)root;
    }

    /// <summary>Overwrites the beginning of what <see cref="From"/> returns.</summary>
    public void Overwrite(nint root, long offset, ReadOnlySpan<byte> bytes)
    {
        int table = Find(root, offset, isPiece: false);
        bytes.CopyTo(Change(root, table, (int)(offset - At(root, table)->Start), bytes.Length));
    }

    /// <inheritdoc/>
    public override long CountOf(nint root) => TableCountOf(root);

    /// <inheritdoc/>
    public override long PieceCountOf(nint root) => TableCountOf(root) == 0 ? 1 : EndPieceOf(At(root, TableCountOf(root) - 1));

    /// <inheritdoc/>
    public override void CopyPiece(nint root, long piece, ElementBuffer into)
    {
        var to = new ModuleWriter(into);
        if (piece == 0)
        {
            SaveHead(root, to);
            return;
        }

        int table = Find(root, piece, isPiece: true);
        int offset = (int)(piece - At(root, table)->FirstPiece) * PieceBytes;
        SavePiece(root, table, offset, Math.Min(PieceBytes, At(root, table)->Length - offset), to);
    }

    /// <inheritdoc/>
    public override nint Duplicate(nint root)
    {
        nint copy = NewRoot();
        Buffer.MemoryCopy(((Root*)root)->Head, ((Root*)copy)->Head, HeadBytes, HeadBytes);
        for (int table = 0; table < TableCountOf(root); table++)
        {
            TableOf(root, table).CopyTo(AddTable(copy, At(root, table)->Length));
            Buffer.MemoryCopy(At(root, table)->Facts, At(copy, table)->Facts, FactsBytes, FactsBytes);
        }

        return copy;
    }

    /// <inheritdoc/>
    public override bool FreeSlice(nint root, ref SliceBudget budget)
    {
        var own = (Root*)root;
        while (own->Count > 0)
        {
            Table* last = At(root, own->Count - 1);
            int freed = last->Length > 2 * FreedAtOnceBytes ? FreedAtOnceBytes : last->Length;
            if (freed < last->Length)
            {
                last->Bytes = Memory.Slabs.Reallocate(last->Bytes, (nuint)last->Length, (nuint)(last->Length - freed));
                last->Length -= freed;
            }
            else
            {
                Memory.Slabs.Free(last->Bytes, (nuint)freed);
                own->Count--;
            }

            if (!budget.Spend(1 + freed / (FreedAtOnceBytes / UnitsPerMegabyte))) return false;
        }

        if (own->Room > 0) Memory.Slabs.Free(own->List, (nuint)(own->Room * sizeof(Table)));
        Memory.Slabs.Free(root, (nuint)sizeof(Root));
        return true;
    }

    /// <inheritdoc/>
    public override ulong Relocate(ref nint root, ulong cursor, ref SliceBudget budget)
    {
        if (cursor == 0) Move(ref root, sizeof(Root));
        var own = (Root*)root;
        if (cursor == 0 && own->Room > 0) Move(ref own->List, own->Room * sizeof(Table));
        while (cursor < (ulong)own->Count)
        {
            Table* table = At(root, (int)cursor++);
            Move(ref table->Bytes, table->Length);
            if (!budget.Spend()) break;
        }

        return cursor < (ulong)own->Count ? cursor : 0;
    }

    /// <inheritdoc/>
    public override void Validate(nint root)
    {
        Invariant.That(TableCountOf(root) <= ((Root*)root)->Room && BytesOf(root) <= MaxBytes);
        long start = 0, piece = 1;
        for (int i = 0; i < TableCountOf(root); i++)
        {
            Table* table = At(root, i);
            Invariant.That(table->Length > 0 && table->Start == start && table->FirstPiece == piece);
            (start, piece) = (start + table->Length, EndPieceOf(table));
        }
    }

    /// <summary>The head, to be read, or to be written before the value has a key.</summary>
    protected static ref T Head<T>(nint root) where T : unmanaged
    {
        Invariant.That(sizeof(T) <= HeadBytes);
        return ref *(T*)((Root*)root)->Head;
    }

    /// <summary>What the subclass keeps about one table. The pieces that save it must have been announced before it is written.</summary>
    protected static ref T Facts<T>(nint root, int table) where T : unmanaged
    {
        Invariant.That(sizeof(T) <= FactsBytes);
        return ref *(T*)At(root, table)->Facts;
    }

    /// <summary>A table, for changes that do not alter what is saved, or that have been announced.</summary>
    protected static Span<byte> Raw(nint root, int table) => new((void*)At(root, table)->Bytes, At(root, table)->Length);

    /// <summary>The number of the first piece of a table.</summary>
    protected static int FirstPieceOf(nint root, int table) => At(root, table)->FirstPiece;

    /// <summary>Adds a piece of a table as a part of the one string that files have for the table.</summary>
    protected static void SaveBytes(nint root, int table, int offset, int length, ModuleWriter to)
    {
        ReadOnlySpan<byte> bytes = TableOf(root, table);
        if (offset + length < bytes.Length) to.Fragment(bytes.Slice(offset, length));
        else to.String(bytes[offset..]);
    }

    /// <summary>Notes where a piece begins among the bytes of all tables.</summary>
    protected static void NoteOffset(nint root, int table, int offset, ModuleWriter to)
    {
        long start = At(root, table)->Start + offset;
        to.Note(MemoryMarshal.AsBytes(new ReadOnlySpan<long>(in start)));
    }

    /// <summary>Adds the items that files have before the tables.</summary>
    protected abstract void SaveHead(nint root, ModuleWriter to);

    /// <summary>Adds the items for a piece of a table.</summary>
    protected virtual void SavePiece(nint root, int table, int offset, int length, ModuleWriter to) =>
        SaveBytes(root, table, offset, length, to);

    /// <summary>The head, to be changed.</summary>
    protected ref T ChangeHead<T>(nint root) where T : unmanaged
    {
        BeforeChange(0);
        return ref Head<T>(root);
    }

    /// <summary>Bytes of a table, to be changed.</summary>
    protected Span<byte> Change(nint root, int table, int offset, int length)
    {
        if (Memory.Guard is not null)
        {
            int first = At(root, table)->FirstPiece;
            for (int piece = offset / PieceBytes; piece * PieceBytes < offset + length; piece++) BeforeChange(first + piece);
        }

        return Raw(root, table).Slice(offset, length);
    }

    /// <summary>Appends a table of zeros.</summary>
    protected Span<byte> AddTable(nint root, long length)
    {
        Invariant.That(length > 0 && length <= MaxBytes - BytesOf(root));
        BeforeChange(0);
        var own = (Root*)root;
        if (own->Count == own->Room)
        {
            int room = Math.Max(1, 2 * own->Room);
            own->List = own->Room == 0
                ? Memory.Slabs.Allocate((nuint)sizeof(Table))
                : Memory.Slabs.Reallocate(own->List, (nuint)(own->Room * sizeof(Table)), (nuint)(room * sizeof(Table)));
            own->Room = room;
        }

        var table = new Table { Length = (int)length, Start = BytesOf(root), FirstPiece = own->Count == 0 ? 1 : EndPieceOf(Last(root)) };
        table.Bytes = Memory.Slabs.AllocateZeroed((nuint)length);
        *At(root, own->Count++) = table;
        return Raw(root, own->Count - 1);
    }

    /// <summary>Frees the last table.</summary>
    protected void RemoveTable(nint root)
    {
        BeforeChange(0);
        Table* last = Last(root);
        Change(root, TableCountOf(root) - 1, 0, last->Length);
        Memory.Slabs.Free(last->Bytes, (nuint)last->Length);
        ((Root*)root)->Count--;
    }

    /// <summary>Gives the last table another length. New bytes are not cleared.</summary>
    protected void ResizeTable(nint root, int length)
    {
        BeforeChangingAll();
        Table* last = Last(root);
        last->Bytes = Memory.Slabs.Reallocate(last->Bytes, (nuint)last->Length, (nuint)length);
        last->Length = length;
    }

    /// <summary>Moves a block to a fuller page, if there is one.</summary>
    protected void Move(ref nint block, int bytes)
    {
        if (Memory.Slabs.TryRelocate(block, (nuint)bytes, out nint moved)) block = moved;
    }

    private static Table* At(nint root, int table)
    {
        Invariant.That((uint)table < (uint)((Root*)root)->Count);
        return (Table*)((Root*)root)->List + table;
    }

    private static Table* Last(nint root) => At(root, TableCountOf(root) - 1);

    private static int EndPieceOf(Table* table) => table->FirstPiece + (table->Length + PieceBytes - 1) / PieceBytes;

    // The last table that begins at or before a piece or an offset.
    private static int Find(nint root, long position, bool isPiece)
    {
        int low = 0, high = TableCountOf(root) - 1;
        while (low < high)
        {
            int middle = (low + high + 1) / 2;
            if ((isPiece ? At(root, middle)->FirstPiece : At(root, middle)->Start) <= position) low = middle;
            else high = middle - 1;
        }

        return low;
    }

    [StructLayout(LayoutKind.Sequential)]
    private struct Root
    {
        public CollectionHeader Header;
        public nint List;
        public int Count;
        public int Room;
        public fixed byte Head[HeadBytes];
    }

    [StructLayout(LayoutKind.Sequential)]
    private struct Table
    {
        public nint Bytes;
        public int Length;
        public int FirstPiece;
        public long Start;
        public fixed byte Facts[FactsBytes];
    }
}
