// Reads the small parts that RDB is made of: lengths, strings, fixed numbers.
//
//   length   00LLLLLL                      6 bits
//            01LLLLLL LLLLLLLL             14 bits, big end first
//            10000000 + 4 bytes            32 bits, big end first
//            10000001 + 8 bytes            64 bits, big end first
//   string   length bytes
//            11000000 + 1, 11000001 + 2, 11000010 + 4      an integer, little end first, meaning its digits
//            11000011 length(compressed) length(expanded) bytes      LZF
//
// The first thing that goes wrong is kept in State and everything after it reads as zero, so that a caller asks once
// at the end of an item.
using System;
using System.Buffers.Binary;
using System.Buffers.Text;
using Hexad.Core;

namespace Hexad.Commands;

/// <summary>How reading went so far.</summary>
internal enum CursorState : byte
{
    /// <summary>Well.</summary>
    Good,

    /// <summary>The bytes ended: <see cref="RdbCursor.Wanted"/> is how many are needed at least.</summary>
    Short,

    /// <summary>The bytes mean nothing.</summary>
    Bad,
}

/// <summary>A place in the bytes of an RDB file or payload.</summary>
internal ref struct RdbCursor(ReadOnlySpan<byte> bytes)
{
    /// <summary>The longest string, in bytes. A field, its value and some more fit into one buffer.</summary>
    public const long MaxStringBytes = 1023L << 20;

    private const int MaxDigits = 12;
    private const int LongBytes = 1 << 20;

    // One byte of LZF expands to at most 264 bytes in three; a file that claims more lies.
    private const int MaxExpansion = 88;

    private readonly ReadOnlySpan<byte> _bytes = bytes;

    /// <summary>How many bytes have been read.</summary>
    public int Place { get; private set; }

    /// <summary>How reading went so far.</summary>
    public CursorState State { get; private set; }

    /// <summary>When <see cref="CursorState.Short"/>: how many bytes, from the start, it takes at least to read on.</summary>
    public long Wanted { get; private set; }

    /// <summary>Whether every byte has been read.</summary>
    public readonly bool IsAtEnd => Place == _bytes.Length;

    /// <summary>Whether no more bytes can come, as in a payload: a long string is then not begun unless all of it is there.</summary>
    public bool HasAll { get; init; }

    /// <summary>Whether all went well.</summary>
    public readonly bool IsGood => State == CursorState.Good;

    /// <summary>When <see cref="CursorState.Bad"/>: what is wrong, if anybody could say.</summary>
    public string? Why { get; private set; }

    /// <summary>Marks the bytes as invalid, with the reason if it is known.</summary>
    public void Refuse(string? why = null)
    {
        if (State != CursorState.Good) return;
        State = CursorState.Bad;
        Why = why;
    }

    /// <summary>The next byte.</summary>
    public byte Byte()
    {
        ReadOnlySpan<byte> one = Take(1);
        return one.IsEmpty ? (byte)0 : one[0];
    }

    /// <summary>The next <paramref name="count"/> bytes, or nothing if they are not all there.</summary>
    public ReadOnlySpan<byte> Take(long count)
    {
        if (State != CursorState.Good) return default;
        if (_bytes.Length - Place < count)
        {
            State = CursorState.Short;
            Wanted = Place + count;
            return default;
        }

        ReadOnlySpan<byte> taken = _bytes.Slice(Place, (int)count);
        Place += (int)count;
        return taken;
    }

    /// <summary>A 32-bit number, little end first.</summary>
    public int Int32()
    {
        ReadOnlySpan<byte> four = Take(4);
        return four.IsEmpty ? 0 : BinaryPrimitives.ReadInt32LittleEndian(four);
    }

    /// <summary>A 64-bit number, little end first.</summary>
    public long Int64()
    {
        ReadOnlySpan<byte> eight = Take(8);
        return eight.IsEmpty ? 0 : BinaryPrimitives.ReadInt64LittleEndian(eight);
    }

    /// <summary>A length; one that no signed 64-bit number holds, or an encoding in its place, is meaningless.</summary>
    public long Length()
    {
        long length = LengthOrEncoding(out bool encoded);
        if (encoded || length < 0) Refuse();
        return IsGood ? length : 0;
    }

    /// <summary>A number in the form of a length that may take up all of 64 bits.</summary>
    public ulong Unsigned()
    {
        long number = LengthOrEncoding(out bool encoded);
        if (encoded) Refuse();
        return IsGood ? (ulong)number : 0;
    }

    /// <summary>
    /// A string in any of its forms. The span lies in the bytes read from, or, if they have the string in another form, in
    /// <paramref name="scratch"/>, until that is used for the next one.
    /// </summary>
    public ReadOnlySpan<byte> String(GrowableBuffer scratch)
    {
        ReadOnlySpan<byte> rest = _bytes[Place..];
        if (IsGood && !rest.IsEmpty && rest[0] < Math.Min(1 << 6, rest.Length))
        {
            Place += 1 + rest[0];
            return rest.Slice(1, rest[0]);
        }

        ReadOnlySpan<byte> bytes = Stored(scratch, out int expandedBytes);
        return expandedBytes == 0 ? bytes : Expanded(bytes, expandedBytes, scratch);
    }

    /// <summary>
    /// A string that is a value of its own. A long one that is compressed stays so, and expands to <paramref name="expandedBytes"/> bytes,
    /// as has been checked; else they are 0. So the longest value is in memory only once, where it is stored.
    /// </summary>
    public ReadOnlySpan<byte> Value(GrowableBuffer scratch, out int expandedBytes)
    {
        ReadOnlySpan<byte> bytes = Stored(scratch, out expandedBytes);
        if (expandedBytes < LongBytes || expandedBytes <= bytes.Length)
        {
            if (expandedBytes > 0) bytes = Expanded(bytes, expandedBytes, scratch);
            expandedBytes = 0;
        }
        else if (!Lzf.ExpandsTo(bytes, expandedBytes))
        {
            Refuse();
        }

        return IsGood ? bytes : default;
    }

    /// <summary>
    /// Reads what precedes the bytes of a string that is longer than <paramref name="shortBytes"/>, and returns its length. If there is
    /// anything else, returns 0 and reads nothing.
    /// </summary>
    /// <param name="shortBytes">The length of the longest string that is left to <see cref="String"/>.</param>
    /// <param name="compressedBytes">The number of bytes that follow if the string is compressed; otherwise 0.</param>
    public int LongString(int shortBytes, out int compressedBytes)
    {
        compressedBytes = 0;
        if (!IsGood || (!IsAtEnd && _bytes[Place] is not (0x80 or 0x81 or 0xC3))) return 0;
        RdbCursor ahead = this;
        long stored = ahead.LengthOrEncoding(out bool isCompressed), length = stored;
        if (isCompressed) (stored, length) = (ahead.Length(), ahead.Length());
        if (ahead.State == CursorState.Short) this = ahead;
        if (!ahead.IsGood || length <= shortBytes || Math.Max(length, stored) > MaxStringBytes || length > stored * MaxExpansion) return 0;
        if (HasAll && stored > _bytes.Length - ahead.Place) return 0;
        this = ahead;
        compressedBytes = isCompressed ? (int)stored : 0;
        return (int)length;
    }

    /// <summary>
    /// The bytes of a string or, if they are to be expanded, the compressed ones; <paramref name="expandedBytes"/> is 0 if not.
    /// </summary>
    private ReadOnlySpan<byte> Stored(GrowableBuffer scratch, out int expandedBytes)
    {
        expandedBytes = 0;
        long length = LengthOrEncoding(out bool encoded);
        if (State != CursorState.Good) return default;
        if (!encoded)
        {
            if (length is >= 0 and <= MaxStringBytes) return Take(length);
            Refuse();
            return default;
        }

        return length switch
        {
            0 => Digits((sbyte)Byte(), scratch),
            1 => Digits(Int16(), scratch),
            2 => Digits(Int32(), scratch),
            3 => Compressed(out expandedBytes),
            _ => Refused(),
        };
    }

    private ReadOnlySpan<byte> Refused()
    {
        Refuse();
        return default;
    }

    private short Int16()
    {
        ReadOnlySpan<byte> two = Take(2);
        return two.IsEmpty ? (short)0 : BinaryPrimitives.ReadInt16LittleEndian(two);
    }

    private readonly ReadOnlySpan<byte> Digits(int value, GrowableBuffer scratch)
    {
        if (State != CursorState.Good) return default;
        scratch.Clear();
        Span<byte> digits = scratch.Reserve(MaxDigits);
        Utf8Formatter.TryFormat(value, digits, out int length);
        return digits[..length];
    }

    private ReadOnlySpan<byte> Compressed(out int expandedBytes)
    {
        long compressed = Length();
        long expanded = Length();
        if (compressed > MaxStringBytes || expanded > MaxStringBytes || expanded > compressed * MaxExpansion) Refuse();
        if (expanded == 0 && compressed > 0) Refuse();
        ReadOnlySpan<byte> bytes = Take(compressed);
        expandedBytes = IsGood ? (int)expanded : 0;
        return bytes;
    }

    private ReadOnlySpan<byte> Expanded(ReadOnlySpan<byte> bytes, int expandedBytes, GrowableBuffer scratch)
    {
        scratch.Clear();
        Span<byte> text = scratch.Reserve(expandedBytes)[..expandedBytes];
        return Lzf.TryExpand(bytes, text) ? text : Refused();
    }

    private long LengthOrEncoding(out bool encoded)
    {
        byte first = Byte();
        encoded = first >> 6 == 3;
        switch (first >> 6)
        {
            case 0:
                return first & 63;
            case 1:
                return ((first & 63) << 8) | Byte();
            case 3:
                return first & 63;
        }

        if (first == 0x80)
        {
            ReadOnlySpan<byte> four = Take(4);
            return four.IsEmpty ? 0 : BinaryPrimitives.ReadUInt32BigEndian(four);
        }

        if (first == 0x81)
        {
            ReadOnlySpan<byte> eight = Take(8);
            return eight.IsEmpty ? 0 : BinaryPrimitives.ReadInt64BigEndian(eight);
        }

        Refuse();
        return 0;
    }
}
