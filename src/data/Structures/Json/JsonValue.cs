using System;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Hexad.Core;

namespace Hexad.Structures;

/// <summary>The kinds of JSON values.</summary>
public enum JsonKind : byte
{
    Null,
    Bool,
    /// <summary>An integer that fits a signed 64-bit number.</summary>
    Whole,
    /// <summary>An integer from 2^63 to 2^64 - 1.</summary>
    LargeWhole,
    /// <summary>A finite double.</summary>
    Real,
    Text,
    Array,
    Map,
}

/// <summary>
/// A JSON value in one word of 64 bits. JSON has neither NaN nor infinity, so a double is stored as it is, and their bit patterns hold
/// everything else.
///
/// <code>
/// 7FF0, 7FF1 | 48 bits           null, a boolean
/// 7FF2       | 48 bits           an integer of up to 48 bits
/// 7FF3, 7FF4 | address           another integer, signed or unsigned   → [8 bytes]
/// 7FF8 + n   | n bytes           a string of up to 6 bytes without escapes
/// FFF | length 7 | address / 8   a string of up to 127 bytes without escapes → [bytes]
/// 7FF5       | address           any other string → [length, room, length with escapes: 12 bytes][bytes]
/// 7FF6       | address           an array  → [count, capacity: 8 bytes][value …]                   address 0 if it is empty
/// 7FF7       | address           an object → [count, capacity: 8 bytes][name, value …][index]      see JsonIndex
/// </code>
///
/// Contract: a value and its spans are valid until its document changes.
/// </summary>
public readonly unsafe struct JsonValue
{
    /// <summary>The deepest nesting of arrays and objects, as in Redis.</summary>
    public const int MaxDepth = 127;

    internal const int MaxInlineBytes = 6;
    internal const int MaxPlainBytes = 127;
    internal const uint NullTag = 0x7FF0, BoolTag = 0x7FF1, SmallTag = 0x7FF2, LongTag = 0x7FF3, LargeTag = 0x7FF4, TextTag = 0x7FF5,
        ArrayTag = 0x7FF6, MapTag = 0x7FF7, InlineTag = 0x7FF8, PlainTag = 0xFFF0;

    // The longest double has 24 characters; a string has two quotes. Both are followed by a separator.
    private const int ScalarSize = 25, QuotesSize = 3;
    private const int PlainAddressBits = 45;
    private const ulong PayloadMask = (1UL << 48) - 1, PlainAddressMask = (1UL << PlainAddressBits) - 1;

    internal readonly ulong Bits;

    internal JsonValue(ulong bits) => Bits = bits;

    internal JsonValue(uint tag, nint payload) => Bits = (ulong)tag << 48 | (ulong)payload & PayloadMask;

    public static JsonValue Null => new(NullTag, 0);

    public static JsonValue EmptyArray => new(ArrayTag, 0);

    public static JsonValue EmptyMap => new(MapTag, 0);

    public JsonKind Kind => Tag switch
    {
        NullTag => JsonKind.Null,
        BoolTag => JsonKind.Bool,
        SmallTag or LongTag => JsonKind.Whole,
        LargeTag => JsonKind.LargeWhole,
        TextTag => JsonKind.Text,
        ArrayTag => JsonKind.Array,
        MapTag => JsonKind.Map,
        _ => (Tag & NullTag) == NullTag ? JsonKind.Text : JsonKind.Real,
    };

    public bool IsArray => Tag == ArrayTag;

    public bool IsMap => Tag == MapTag;

    public bool IsContainer => (Tag | 1) == MapTag;

    public bool IsNumber
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => (Tag & NullTag) != NullTag || Tag is >= SmallTag and <= LargeTag;
    }

    public bool IsTrue => Bits == Of(true).Bits;

    /// <summary>The value of a <see cref="JsonKind.Whole"/>; the bits of a <see cref="JsonKind.LargeWhole"/>.</summary>
    public long Whole => Tag == SmallTag ? (long)(Bits << 16) >> 16 : *(long*)Payload;

    /// <summary>Any number as a double.</summary>
    public double Real
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => Tag switch
        {
            SmallTag or LongTag => Whole,
            LargeTag => (ulong)Whole,
            _ => BitConverter.UInt64BitsToDouble(Bits),
        };
    }

    /// <summary>The bytes of a string, in UTF-8 and without escapes. They may be part of this word.</summary>
    [UnscopedRef]
    public ReadOnlySpan<byte> Text
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get
        {
            if (Tag >= PlainTag) return new((byte*)PlainAddress, PlainLength);
            if (Tag == TextTag) return new(Header + 1, Header->Length);
            return MemoryMarshal.CreateReadOnlySpan(ref Unsafe.As<ulong, byte>(ref Unsafe.AsRef(in Bits)), (int)(Tag - InlineTag));
        }
    }

    /// <summary>The number of elements of an array, or of members of an object.</summary>
    public int Count => Payload == 0 ? 0 : Container->Count;

    /// <summary>The elements of an array; of an object, names and values in turn.</summary>
    public ReadOnlySpan<JsonValue> Items => new(Container + 1, Count * Stride);

    internal uint Tag => (uint)(Bits >> 48);

    /// <summary>Words for each element or member.</summary>
    internal int Stride => IsMap ? 2 : 1;

    internal JsonContainer* Container => (JsonContainer*)Payload;

    internal JsonValue* First => (JsonValue*)(Container + 1);

    internal JsonTextHeader* Header => (JsonTextHeader*)Payload;

    /// <summary>Whether a string has characters that its JSON text escapes.</summary>
    internal bool HasEscapes => Tag == TextTag && Header->EscapedLength != Header->Length;

    /// <summary>The address of the block of this value; 0 if it has none.</summary>
    internal nint Block => Tag >= PlainTag ? PlainAddress : Tag is >= LongTag and <= MapTag ? Payload : 0;

    /// <summary>The size of that block.</summary>
    internal nuint BlockBytes => Tag switch
    {
        LongTag or LargeTag => sizeof(long),
        TextTag => (nuint)(sizeof(JsonTextHeader) + Header->Room),
        ArrayTag or MapTag => JsonContainer.BytesOf(IsMap, Container->Capacity),
        _ => (nuint)PlainLength,
    };

    /// <summary>What this value adds to the size of a document, without the values in it: at least the length of its JSON text.</summary>
    internal long OwnSize => Tag switch
    {
        >= PlainTag => QuotesSize + PlainLength,
        TextTag => QuotesSize + Header->EscapedLength,
        >= InlineTag and <= InlineTag + MaxInlineBytes => QuotesSize + Tag - InlineTag,
        _ => ScalarSize,
    };

    private nint Payload => (nint)(Bits & PayloadMask);

    private nint PlainAddress => (nint)((Bits & PlainAddressMask) << 3);

    private int PlainLength => (int)(Bits >> PlainAddressBits) & MaxPlainBytes;

    public static JsonValue Of(bool value) => new(BoolTag, value ? 1 : 0);

    public static JsonValue Of(int value) => new(SmallTag, value);

    public static JsonValue Of(double value)
    {
        Invariant.That(double.IsFinite(value));
        return new(BitConverter.DoubleToUInt64Bits(value));
    }

    /// <summary>What a string or a name adds to the size of a document.</summary>
    public static long SizeOfText(ReadOnlySpan<byte> text) => QuotesSize + JsonEscapes.LengthOf(text);

    /// <summary>The size of this value with all values in it (see <see cref="JsonDocument.Size"/>).</summary>
    public long MeasureSize()
    {
        long size = OwnSize;
        if (!IsContainer) return size;
        foreach (JsonValue item in Items) size += item.MeasureSize();
        return size;
    }

    /// <summary>The memory that the blocks of this value take.</summary>
    public long MeasureMemory()
    {
        if (Block == 0) return 0;
        long bytes = Memory.SlabAllocator.ChargeOf(BlockBytes);
        if (!IsContainer) return bytes;
        foreach (JsonValue item in Items) bytes += item.MeasureMemory();
        return bytes;
    }

    internal static JsonValue OfPlain(nint address, int length) =>
        new((ulong)PlainTag << 48 | (ulong)length << PlainAddressBits | (ulong)address >> 3);

    /// <summary>The same value in another block.</summary>
    internal JsonValue At(nint block) => Tag >= PlainTag ? OfPlain(block, PlainLength) : new(Tag, block);
}

/// <summary>The first word of the block of an array or an object.</summary>
[StructLayout(LayoutKind.Sequential)]
internal readonly record struct JsonContainer(int Count, int Capacity)
{
    /// <summary>The size of a block without its index.</summary>
    public static nuint ItemBytesOf(bool isMap, int capacity) => 8 + (nuint)capacity * (isMap ? 16u : 8u);

    public static nuint BytesOf(bool isMap, int capacity) =>
        ItemBytesOf(isMap, capacity) + (isMap ? 8 * (nuint)JsonIndex.SlotsOf(capacity) : 0);
}

/// <summary>The first bytes of the block of a string that is long or has escapes.</summary>
[StructLayout(LayoutKind.Sequential)]
internal readonly record struct JsonTextHeader(int Length, int Room, int EscapedLength);

/// <summary>A value that belongs to no document yet, with its size and the nesting of its arrays and objects.</summary>
public readonly record struct JsonItem(JsonValue Value, long Size, int Depth)
{
    /// <summary>A value that has no other values in it.</summary>
    public JsonItem(JsonValue value) : this(value, value.OwnSize, value.IsContainer ? 1 : 0)
    {
    }
}
