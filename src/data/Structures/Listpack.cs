using System;
using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Hexad.Core;
using Hexad.Memory;

namespace Hexad.Structures;

/// <summary>
/// A sequence of strings in one block, in Redis's format of the same name. Small lists, hashes, sets and sorted sets are listpacks, and so
/// are the nodes of large lists and of streams. DUMP payloads and RDB files contain exactly these bytes.
///
/// <code>
/// total bytes u32 | count u16, 65535: must be counted | entry … | 0xFF
/// </code>
///
/// <see cref="ListpackEntry"/> describes the entries. An element is identified by its offset; <see cref="None"/> stands for no element.
/// Text that is the canonical decimal form of a 64-bit integer is stored as that integer.
///
/// Costs: every look-up walks through the elements, for an index from the nearer end. An insertion or deletion moves what follows. So
/// listpacks must stay small: the options of the data types limit them, and <see cref="MaxBytes"/> limits all.
///
/// Contract: listpacks are trusted; their entries are not checked again. Bytes from outside must be validated by <see
/// cref="Validate(ReadOnlySpan{byte})"/> first. Inserted bytes must not be part of the listpack itself. Every change of a <see
/// cref="Blob"/> may move it and invalidates all offsets except the returned one.
/// </summary>
public static unsafe class Listpack
{
    public const int None = -1;

    /// <summary>The size of an empty listpack.</summary>
    public const int EmptyBytes = HeaderBytes + 1;

    /// <summary>The size of the header.</summary>
    public const int HeaderBytes = 6;

    /// <summary>The largest size of a listpack: 1 GB, as in Redis.</summary>
    public const int MaxBytes = 1 << 30;

    private const int Uncounted = ushort.MaxValue;
    private const int CountAt = 4;

    /// <summary>Creates an empty listpack.</summary>
    public static Blob Create(SlabAllocator memory) => Blob.Of(memory, [EmptyBytes, 0, 0, 0, 0, 0, ListpackEntry.End]);

    /// <summary>The number of elements. From 65535 on, they have to be counted.</summary>
    public static int Count(ReadOnlySpan<byte> pack)
    {
        int count = StoredCount(pack);
        if (count != Uncounted) return count;
        count = 0;
        for (int at = First(pack); at != None; at = Next(pack, at)) count++;
        return count;
    }

    public static bool IsEmpty(ReadOnlySpan<byte> pack) => pack.Length == EmptyBytes;

    /// <summary>The first element.</summary>
    public static int First(ReadOnlySpan<byte> pack) => IsEmpty(pack) ? None : HeaderBytes;

    /// <summary>The last element.</summary>
    public static int Last(ReadOnlySpan<byte> pack) => IsEmpty(pack) ? None : Before(pack, pack.Length - 1);

    /// <summary>The element after the one at <paramref name="at"/>.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int Next(ReadOnlySpan<byte> pack, int at)
    {
        int next = at + ListpackEntry.BytesAt(ref EntryAt(pack, at));
        return next < pack.Length - 1 ? next : None;
    }

    /// <summary>The element before the one at <paramref name="at"/>.</summary>
    public static int Previous(ReadOnlySpan<byte> pack, int at) => at == HeaderBytes ? None : Before(pack, at);

    /// <summary>The element at this index; -1 is the last, -2 the one before it.</summary>
    public static int Seek(ReadOnlySpan<byte> pack, long index)
    {
        int count = StoredCount(pack);
        if (count != Uncounted)
        {
            if (index < 0) index += count;
            if ((ulong)index >= (ulong)count) return None;
            if (index > count / 2) index -= count;
        }

        int at;
        if (index >= 0)
        {
            for (at = First(pack); index > 0 && at != None; index--) at = Next(pack, at);
        }
        else
        {
            for (at = Last(pack); index < -1 && at != None; index++) at = Previous(pack, at);
        }

        return at;
    }

    /// <summary>Reads the element at <paramref name="at"/>.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static ListpackElement Read(ReadOnlySpan<byte> pack, int at) => ListpackEntry.Read(pack[at..], out _);

    /// <summary>Reads the element at <paramref name="at"/>, and returns the offset of the next one.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static ListpackElement Read(ReadOnlySpan<byte> pack, int at, out int next)
    {
        ListpackElement element = ListpackEntry.Read(pack[at..], out int bytes);
        next = at + bytes < pack.Length - 1 ? at + bytes : None;
        return element;
    }

    /// <summary>
    /// Finds the first element from <paramref name="at"/> on with this text. After each comparison it skips <paramref name="skip"/>
    /// elements (1 for the fields of a hash). <paramref name="at"/> may be <see cref="None"/>.
    /// </summary>
    public static int Find(ReadOnlySpan<byte> pack, int at, ReadOnlySpan<byte> text, int skip)
    {
        if (at == None) return None;
        bool wantsInteger = NumberText.TryInt64(text, out long integer);
        fixed (byte* start = pack)
        {
            byte* end = start + pack.Length - 1;
            byte* entry = start + at;
            while (entry < end)
            {
                byte head = *entry;
                if (head < 0x80)
                {
                    if (wantsInteger && integer == head) return (int)(entry - start);
                    entry += 2;
                }
                else if (head < 0xC0)
                {
                    int length = head & 0x3F;
                    if (ShortBytes.Equal(text, new ReadOnlySpan<byte>(entry + 1, length))) return (int)(entry - start);
                    entry += 2 + length;
                }
                else
                {
                    ListpackElement element = ListpackEntry.Read(new ReadOnlySpan<byte>(entry, (int)(end - entry)), out int bytes);
                    if (element.IsInteger ? wantsInteger && element.Integer == integer : element.Bytes.SequenceEqual(text))
                        return (int)(entry - start);
                    entry += bytes;
                }

                for (int i = skip; i > 0 && entry < end; i--) entry += ListpackEntry.BytesAt(ref *entry);
            }
        }

        return None;
    }

    /// <summary>
    /// Finds up to <paramref name="most"/> elements with this text, from one end on. The offsets are in ascending order in any case.
    /// <paramref name="room"/> must have room for all elements of the listpack.
    /// </summary>
    public static ReadOnlySpan<int> FindAll(ReadOnlySpan<byte> pack, ReadOnlySpan<byte> text, bool fromTail, long most, Span<int> room)
    {
        int count = 0;
        int at = Find(pack, First(pack), text, 0);
        while (at != None && (fromTail || count < most))
        {
            room[count++] = at;
            at = Find(pack, Next(pack, at), text, 0);
        }

        int kept = (int)Math.Min(count, most);
        return room.Slice(count - kept, kept);
    }

    /// <summary>The size of an entry with this text.</summary>
    public static int EntryBytes(ReadOnlySpan<byte> text)
    {
        int size = NumberText.TryInt64(text, out long integer)
            ? ListpackEntry.SizeOfInteger(integer)
            : ListpackEntry.SizeOfText(text.Length);
        return size + ListpackEntry.BackLengthBytes(size);
    }

    /// <summary>The size of an entry with this integer.</summary>
    public static int EntryBytes(long integer)
    {
        int size = ListpackEntry.SizeOfInteger(integer);
        return size + ListpackEntry.BackLengthBytes(size);
    }

    /// <summary>The size of the entry at <paramref name="at"/>.</summary>
    public static int EntryBytesAt(ReadOnlySpan<byte> pack, int at) => ListpackEntry.BytesAt(ref EntryAt(pack, at));

    /// <summary>
    /// Whether a listpack of <paramref name="packBytes"/> bytes stays within <see cref="MaxBytes"/> if this many bytes are added.
    /// </summary>
    public static bool CanAdd(long packBytes, long more) => packBytes + more <= MaxBytes;

    public static void Append(SlabAllocator memory, ref Blob pack, ReadOnlySpan<byte> text) =>
        Put(memory, ref pack, pack.Length - 1, 0, text);

    public static void Append(SlabAllocator memory, ref Blob pack, long integer) => Put(memory, ref pack, pack.Length - 1, 0, integer);

    public static void Prepend(SlabAllocator memory, ref Blob pack, ReadOnlySpan<byte> text) => Put(memory, ref pack, HeaderBytes, 0, text);

    public static void Prepend(SlabAllocator memory, ref Blob pack, long integer) => Put(memory, ref pack, HeaderBytes, 0, integer);

    /// <summary>
    /// Adds text at the start in the free room before the listpack, which has <paramref name="front"/> bytes, so that nothing else moves.
    /// Returns false if the entry needs more. In either case, <paramref name="bytes"/> is the size of the entry.
    /// </summary>
    internal static bool TryPrependInFront(ref Blob pack, int front, ReadOnlySpan<byte> text, out int bytes)
    {
        bool isInteger = NumberText.TryInt64(text, out long integer);
        int size = isInteger ? ListpackEntry.SizeOfInteger(integer) : ListpackEntry.SizeOfText(text.Length);
        bytes = size + ListpackEntry.BackLengthBytes(size);
        if (bytes > front) return false;
        Invariant.That(CanAdd(pack.Length, bytes));
        int count = StoredCount(pack.Bytes);
        pack.MoveStart(-bytes);
        Span<byte> entry = pack.Bytes.Slice(HeaderBytes, bytes);
        if (isInteger) ListpackEntry.WriteInteger(integer, entry);
        else ListpackEntry.WriteText(text, entry);
        Recount(pack.Bytes, count, 1);
        return true;
    }

    /// <summary>
    /// Removes the first element, which must exist, by moving the start up. Returns the number of bytes that became free before it.
    /// </summary>
    internal static int DropFirst(ref Blob pack)
    {
        int bytes = EntryBytesAt(pack.Bytes, HeaderBytes), count = StoredCount(pack.Bytes);
        pack.MoveStart(bytes);
        Recount(pack.Bytes, count, -1);
        return bytes;
    }

    /// <summary>Removes the last element, which must exist, by moving the end down. The block keeps its size.</summary>
    internal static void DropLast(ref Blob pack)
    {
        int count = StoredCount(pack.Bytes);
        pack.MoveEnd(pack.Length - 1 - Last(pack.Bytes));
        pack.Bytes[^1] = ListpackEntry.End;
        Recount(pack.Bytes, count, -1);
    }

    /// <summary>Inserts text before the element at <paramref name="at"/>, which becomes the offset of the new one.</summary>
    public static void InsertBefore(SlabAllocator memory, ref Blob pack, int at, ReadOnlySpan<byte> text) =>
        Put(memory, ref pack, at, 0, text);

    /// <summary>Inserts an integer before the element at <paramref name="at"/>, which becomes the offset of the new one.</summary>
    public static void InsertBefore(SlabAllocator memory, ref Blob pack, int at, long integer) => Put(memory, ref pack, at, 0, integer);

    /// <summary>Inserts text after the element at <paramref name="at"/>. Returns its offset.</summary>
    public static int InsertAfter(SlabAllocator memory, ref Blob pack, int at, ReadOnlySpan<byte> text)
    {
        at += EntryBytesAt(pack.Bytes, at);
        Put(memory, ref pack, at, 0, text);
        return at;
    }

    /// <summary>Inserts an integer after the element at <paramref name="at"/>. Returns its offset.</summary>
    public static int InsertAfter(SlabAllocator memory, ref Blob pack, int at, long integer)
    {
        at += EntryBytesAt(pack.Bytes, at);
        Put(memory, ref pack, at, 0, integer);
        return at;
    }

    /// <summary>Replaces the element at <paramref name="at"/> by text.</summary>
    public static void Replace(SlabAllocator memory, ref Blob pack, int at, ReadOnlySpan<byte> text) =>
        Put(memory, ref pack, at, EntryBytesAt(pack.Bytes, at), text);

    /// <summary>Replaces the element at <paramref name="at"/> by an integer.</summary>
    public static void Replace(SlabAllocator memory, ref Blob pack, int at, long integer) =>
        Put(memory, ref pack, at, EntryBytesAt(pack.Bytes, at), integer);

    /// <summary>Removes the element at <paramref name="at"/>. Returns the offset of the one that followed it.</summary>
    public static int Delete(SlabAllocator memory, ref Blob pack, int at)
    {
        Cut(memory, ref pack, at, EntryBytesAt(pack.Bytes, at), 1);
        return at < pack.Length - 1 ? at : None;
    }

    /// <summary>
    /// Removes up to <paramref name="count"/> elements from <paramref name="at"/> on. Returns the offset of the one that followed them.
    /// </summary>
    public static int DeleteRun(SlabAllocator memory, ref Blob pack, int at, long count)
    {
        ReadOnlySpan<byte> bytes = pack.Bytes;
        int end = at, deleted = 0;
        for (; deleted < count && end < bytes.Length - 1; deleted++) end += EntryBytesAt(bytes, end);
        if (deleted > 0) Cut(memory, ref pack, at, end - at, deleted);
        return at < pack.Length - 1 ? at : None;
    }

    /// <summary>Removes up to <paramref name="count"/> elements from this index on, which may be negative.</summary>
    public static void DeleteRange(SlabAllocator memory, ref Blob pack, long index, long count)
    {
        if (count <= 0) return;
        int at = Seek(pack.Bytes, index);
        if (at == None) return;
        int stored = StoredCount(pack.Bytes);
        if (index < 0) index += stored;
        if (stored != Uncounted && stored - index <= count) Cut(memory, ref pack, at, pack.Length - 1 - at, (int)(stored - index));
        else DeleteRun(memory, ref pack, at, count);
    }

    /// <summary>Removes the elements at these offsets, which must be in ascending order.</summary>
    public static void DeleteAll(SlabAllocator memory, ref Blob pack, ReadOnlySpan<int> offsets)
    {
        if (offsets.IsEmpty) return;
        Span<byte> bytes = pack.Bytes;
        int to = offsets[0];
        for (int i = 0; i < offsets.Length; i++)
        {
            int from = offsets[i] + EntryBytesAt(bytes, offsets[i]);
            int until = i + 1 < offsets.Length ? offsets[i + 1] : bytes.Length - 1;
            Invariant.That(from <= until);
            bytes[from..until].CopyTo(bytes[to..]);
            to += until - from;
        }

        Cut(memory, ref pack, to, bytes.Length - 1 - to, offsets.Length);
    }

    /// <summary>Appends all elements of <paramref name="second"/> to <paramref name="first"/>, and frees it.</summary>
    public static void Merge(SlabAllocator memory, ref Blob first, ref Blob second)
    {
        int count = Math.Min(Uncounted, Count(first.Bytes) + Count(second.Bytes));
        ReadOnlySpan<byte> entries = second.Bytes[HeaderBytes..^1];
        Invariant.That(CanAdd(first.Length, entries.Length));
        entries.CopyTo(first.Splice(memory, first.Length - 1, 0, entries.Length));
        Seal(first.Bytes, count);
        second.Free(memory);
    }

    /// <summary>
    /// Splits a listpack before the element at <paramref name="at"/>, which has index <paramref name="index"/>. Returns the second part.
    /// </summary>
    public static Blob Split(SlabAllocator memory, ref Blob pack, int at, int index)
    {
        int count = Count(pack.Bytes);
        ReadOnlySpan<byte> entries = pack.Bytes[at..^1];
        Blob second = Create(memory);
        entries.CopyTo(second.Splice(memory, HeaderBytes, 0, entries.Length));
        Seal(second.Bytes, Math.Min(Uncounted, count - index));
        Cut(memory, ref pack, at, entries.Length, count - index);
        return second;
    }

    /// <summary>Validates bytes from outside, down to the last entry.</summary>
    public static bool Validate(ReadOnlySpan<byte> pack) => Validate(pack, out _);

    /// <summary>Validates bytes from outside, down to the last entry, and counts the elements.</summary>
    public static bool Validate(ReadOnlySpan<byte> pack, out int count)
    {
        count = 0;
        if (pack.Length < EmptyBytes || BinaryPrimitives.ReadUInt32LittleEndian(pack) != (uint)pack.Length || pack[^1] != ListpackEntry.End)
            return false;
        for (ReadOnlySpan<byte> rest = pack[HeaderBytes..^1]; !rest.IsEmpty; count++)
        {
            // Most entries are text of up to 63 bytes, whose head and back length are a byte each.
            int size = rest[0] - 0x80 + 1;
            bool isShortText = (uint)(size - 1) < 0x40 && size < rest.Length && rest[size] == size;
            int bytes = isShortText ? size + 1 : ListpackEntry.Check(rest);
            if (bytes == 0) return false;
            rest = rest[bytes..];
        }

        int stored = StoredCount(pack);
        return stored == Uncounted || stored == count;
    }

    private static int StoredCount(ReadOnlySpan<byte> pack) => BinaryPrimitives.ReadUInt16LittleEndian(pack[CountAt..]);

    private static int Before(ReadOnlySpan<byte> pack, int end) => end - ListpackEntry.BytesBefore(pack, end);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ref byte EntryAt(ReadOnlySpan<byte> pack, int at) => ref Unsafe.Add(ref MemoryMarshal.GetReference(pack), at);

    private static void Put(SlabAllocator memory, ref Blob pack, int at, int removed, ReadOnlySpan<byte> text)
    {
        if (NumberText.TryInt64(text, out long integer))
        {
            Put(memory, ref pack, at, removed, integer);
            return;
        }

        int size = ListpackEntry.SizeOfText(text.Length);
        ListpackEntry.WriteText(text, Open(memory, ref pack, at, removed, size + ListpackEntry.BackLengthBytes(size)));
    }

    private static void Put(SlabAllocator memory, ref Blob pack, int at, int removed, long integer)
    {
        int size = ListpackEntry.SizeOfInteger(integer);
        ListpackEntry.WriteInteger(integer, Open(memory, ref pack, at, removed, size + ListpackEntry.BackLengthBytes(size)));
    }

    /// <summary>
    /// Makes room for an entry at <paramref name="at"/>, replacing another one if bytes are removed, and updates the count.
    /// </summary>
    private static Span<byte> Open(SlabAllocator memory, ref Blob pack, int at, int removed, int inserted)
    {
        Invariant.That(at >= HeaderBytes && at < pack.Length && CanAdd(pack.Length, inserted - removed));
        Span<byte> room = pack.Splice(memory, at, removed, inserted);
        Recount(pack.Bytes, StoredCount(pack.Bytes), removed == 0 ? 1 : 0);
        return room;
    }

    private static void Cut(SlabAllocator memory, ref Blob pack, int at, int bytes, int elements)
    {
        pack.Splice(memory, at, bytes, 0);
        Recount(pack.Bytes, StoredCount(pack.Bytes), -elements);
    }

    private static void Recount(Span<byte> pack, int count, int more) => Seal(pack, count == Uncounted ? count : count + more);

    private static void Seal(Span<byte> pack, int count)
    {
        BinaryPrimitives.WriteInt32LittleEndian(pack, pack.Length);
        BinaryPrimitives.WriteUInt16LittleEndian(pack[CountAt..], (ushort)count);
    }
}
