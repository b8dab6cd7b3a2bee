using System;
using System.Numerics;
using System.Runtime.CompilerServices;
using Hexad.Core;

namespace Hexad.Search;

/// <summary>
/// The occurrences of one term in one document. Most have one or two bytes.
///
/// <code>
/// single  [128 + position * 2 + field]        once, in one of the first two TEXT fields, among the first 63 words
/// short   [length * 8 + field][positions]     in one of the first seven TEXT fields, with up to 15 bytes of positions
/// long    [7][length][frequency][fields 0-63][fields 64-127][positions]
/// a tag   [0]
/// </code>
///
/// Positions are varints of differences. The frequency of the short form is their number, times the weight of the field.
/// Contract: it points into a <see cref="PostingList"/>, and is valid until the dictionary of that list changes.
/// </summary>
internal readonly unsafe struct Posting(byte* start)
{
    public const int ShortFields = 7;

    private const int LongForm = 7, MaxShortBytes = 15, SingleForm = 128;

    public static ReadOnlySpan<byte> OfTag => [0];

    public ReadOnlySpan<byte> Bytes => new(start, (int)(End - start));

    public ReadOnlySpan<byte> Positions =>
        *start >= SingleForm ? SinglePositions.Slice((*start - SingleForm) >> 1, 1)
        : *start != LongForm ? new(start + 1, *start >> 3) : ReadLong(out _, out _);

    /// <summary>The positions as bits; all bits if there are none, or if one is beyond 63.</summary>
    public ulong PositionBits => *start >= SingleForm ? 1UL << (*start >> 1) : CollectPositionBits();

    /// <summary>Whether its frequency is stored, with the weights that it was written with.</summary>
    public bool IsLong => *start == LongForm;

    internal byte* End
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => *start >= SingleForm ? start + 1 : *start != LongForm ? start + 1 + (*start >> 3) : EndOfLong(start);
    }

    private static ReadOnlySpan<byte> SinglePositions =>
    [
        0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23, 24, 25, 26, 27, 28, 29, 30, 31,
        32, 33, 34, 35, 36, 37, 38, 39, 40, 41, 42, 43, 44, 45, 46, 47, 48, 49, 50, 51, 52, 53, 54, 55, 56, 57, 58, 59, 60, 61, 62, 63,
    ];

    private int Field => *start & (*start >= SingleForm ? 1 : 7);

    public static void Write(GrowableBuffer to, UInt128 fields, int frequency, ReadOnlySpan<byte> positions, bool mayBeShort)
    {
        if (fields <= 2 && positions is [< SingleForm / 2 and var position])
        {
            to.Append((byte)(SingleForm + position * 2 + (int)fields - 1));
            return;
        }

        if (mayBeShort && fields < 1 << ShortFields && BitOperations.IsPow2((uint)fields) && positions.Length <= MaxShortBytes)
        {
            to.Append((byte)(positions.Length * 8 + BitOperations.Log2((uint)fields)));
        }
        else
        {
            Span<byte> head = stackalloc byte[3 * Varint.MaxBytes];
            int length = Varint.Write(head, (uint)frequency);
            length += Varint.Write(head[length..], (ulong)fields);
            length += Varint.Write(head[length..], (ulong)(fields >> 64));
            to.Append(LongForm);
            to.Advance(Varint.Write(to.Reserve(Varint.MaxBytes), (uint)(length + positions.Length)));
            to.Append(head[..length]);
        }

        to.Append(positions);
    }

    /// <summary>The length of the posting at the start of bytes from outside; 0 if they do not hold a whole one.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int CheckedLength(ReadOnlySpan<byte> bytes)
    {
        if (bytes.IsEmpty) return 0;
        int at = 1;
        ulong length = bytes[0] == LongForm ? Varint.Read(bytes, ref at) : bytes[0] >= SingleForm ? 0 : (ulong)(bytes[0] >> 3);
        return at <= Math.Min(bytes.Length, 6) && length <= (ulong)(bytes.Length - at) ? at + (int)length : 0;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool IsIn(UInt128 fields)
    {
        if (*start != LongForm) return ((uint)fields >> Field & 1) != 0;
        ReadLong(out _, out UInt128 own);
        return (own & fields) != 0;
    }

    /// <summary>The weighted number of occurrences, given the weights of the first eight fields.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public int Frequency(int[] weights) => *start != LongForm && (sbyte)*start < 16 ? weights[Field] : CountOccurrences(weights);

    private ulong CollectPositionBits()
    {
        ulong bits = 0;
        int position = 0;
        foreach (byte difference in Positions)
        {
            if ((position += difference) >= 64) return ulong.MaxValue;
            bits |= 1UL << position;
        }

        return bits == 0 ? ulong.MaxValue : bits;
    }

    private int CountOccurrences(int[] weights)
    {
        int count = 0;
        if (*start == LongForm)
        {
            ReadLong(out count, out _);
            return count;
        }

        foreach (byte part in Positions) count += 1 - (part >> 7);
        return count * weights[*start & 7];
    }

    /// <summary>Reads a varint of a list, and passes it.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal static int ReadNumber(ref byte* at)
    {
        int part = *at++, number = part;
        // Each further byte takes back the top bit of the one before it.
        for (int shift = 7; part >= 0x80; shift += 7) number += ((part = *at++) - 1) << shift;
        return number;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static byte* EndOfLong(byte* start)
    {
        byte* at = start + 1;
        int length = ReadNumber(ref at);
        return at + length;
    }

    /// <summary>Only if it <see cref="IsLong"/>. Returns the positions.</summary>
    public ReadOnlySpan<byte> ReadLong(out int frequency, out UInt128 fields)
    {
        ReadOnlySpan<byte> bytes = Bytes;
        int at = 1;
        Varint.Read(bytes, ref at);
        frequency = (int)Varint.Read(bytes, ref at);
        ulong low = Varint.Read(bytes, ref at);
        fields = new UInt128(Varint.Read(bytes, ref at), low);
        return bytes[Math.Min(at, bytes.Length)..];
    }
}
