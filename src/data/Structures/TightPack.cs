using System;
using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;
using Hexad.Core;

namespace Hexad.Structures;

/// <summary>
/// A small listpack without the parts that can be reconstructed: the header, the back lengths and the end. This saves 23 bytes for a hash
/// of eight short fields, an eighth of its size. It can only be read forwards, so it is expanded for all but the search of a field.
///
/// <code>
/// pack:   bytes u32 | count u16 | head content back | head content back | … | 0xFF
/// tight:                          head content        head content        …
/// </code>
///
/// Costs: tightening and expanding are one pass each, with about two nanoseconds for an element.
///
/// Contract: the bytes are trusted, like those of a listpack. Expanding restores the same listpack, except that its count is always exact.
/// </summary>
public static class TightPack
{
    /// <summary>The largest size of the listpack that this many tight bytes expand to.</summary>
    public static int MaxExpandedBytes(int tightBytes) => Listpack.EmptyBytes + tightBytes * 2;

    /// <summary>Finds the value of a field in a tight listpack of fields and values.</summary>
    public static bool TryFindValue(ReadOnlySpan<byte> tight, scoped ReadOnlySpan<byte> field, out ListpackElement value)
    {
        while (!tight.IsEmpty)
        {
            bool isFound = ListpackEntry.Read(tight, out _).Equals(field);
            tight = AfterFirst(tight);
            if (isFound)
            {
                value = ListpackEntry.Read(tight, out _);
                return true;
            }

            tight = AfterFirst(tight);
        }

        value = default;
        return false;
    }

    /// <summary>Writes a listpack in the tight form. Returns its size, or -1 if there is not enough room.</summary>
    public static int Tighten(ReadOnlySpan<byte> pack, Span<byte> into)
    {
        if (pack.Length > MaxExpandedBytes(into.Length)) return -1;
        int length = 0, end = pack.Length - 1;
        for (int at = Listpack.HeaderBytes; at < end;)
        {
            for (int copied; (copied = CopyShort(pack, at, into, length)) > 0; at += copied + 1) length += copied;
            if (at == end) break;
            int size = ListpackEntry.SizeAt(ref MemoryMarshal.GetReference(pack[at..]));
            if (size > into.Length - length) return -1;
            ShortBytes.Copy(pack.Slice(at, size), into[length..]);
            length += size;
            at += size + ListpackEntry.BackLengthBytes(size);
        }

        return length;
    }

    /// <summary>Writes a tight listpack in the usual form. Returns its size. There must be enough room.</summary>
    public static int Expand(ReadOnlySpan<byte> tight, Span<byte> into)
    {
        int to = Listpack.HeaderBytes, count = 0;
        for (int at = 0; at < tight.Length; count++)
        {
            for (int copied; (copied = CopyShort(tight, at, into, to)) > 0; at += copied, to += copied + 1, count++)
                into[to + copied] = (byte)copied;
            int size = ListpackEntry.SizeAt(ref MemoryMarshal.GetReference(tight[at..]));
            ShortBytes.Copy(tight.Slice(at, size), into[to..]);
            at += size;
            to += size;
            to += ListpackEntry.WriteBackLength(size, into[to..]);
        }

        into[to++] = ListpackEntry.End;
        BinaryPrimitives.WriteInt32LittleEndian(into, to);
        BinaryPrimitives.WriteUInt16LittleEndian(into[4..], (ushort)count);
        return to;
    }

    // Copies an element of up to 16 bytes in one piece, with what follows it, if both sides have more than that left. Returns its size, or
    // 0. A loop around this makes no calls, and so keeps its variables in registers.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int CopyShort(ReadOnlySpan<byte> from, int at, Span<byte> into, int to)
    {
        if (from.Length - at <= Vector128<byte>.Count || into.Length - to <= Vector128<byte>.Count) return 0;
        ref byte element = ref Unsafe.Add(ref MemoryMarshal.GetReference(from), at);
        int size = ListpackEntry.SizeAt(ref element);
        if (size > Vector128<byte>.Count) return 0;
        Vector128.LoadUnsafe(ref element).StoreUnsafe(ref MemoryMarshal.GetReference(into), (nuint)to);
        return size;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ReadOnlySpan<byte> AfterFirst(ReadOnlySpan<byte> tight) =>
        tight[ListpackEntry.SizeAt(ref MemoryMarshal.GetReference(tight))..];
}
