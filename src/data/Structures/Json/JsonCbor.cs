using System;
using System.Text.Unicode;

namespace Hexad.Structures;

/// <summary>
/// Reads a document in the CBOR (RFC 8949) that Redis saves from 8.8 on: items of definite length, and arrays of numbers as little-endian
/// typed arrays (RFC 8746, and the tag 65536 for bfloat16). Counts allocate nothing: only items that have been read do. After a fault,
/// nothing stays allocated.
/// </summary>
public ref struct JsonCbor(JsonBuilder builder, ReadOnlySpan<byte> bytes, long maxSize)
{
    private const int Positive = 0, Negative = 1, Bytes = 2, Text = 3, Array = 4, Map = 5, Tagged = 6, Simple = 7;
    private const ulong U8 = 64, U16 = 69, U32 = 70, U64 = 71, I8 = 72, I16 = 77, I32 = 78, I64 = 79, F16 = 84, F32 = 85, F64 = 86,
        Bf16 = 65536;

    private ReadOnlySpan<byte> _rest = bytes;

    public bool TryRead(out JsonItem item)
    {
        bool isValid = ReadValue() && _rest.IsEmpty;
        item = builder.End(isValid);
        return isValid;
    }

    private bool ReadValue()
    {
        if (!ReadHead(out int major, out int width, out ulong argument)) return false;
        bool isRead = major switch
        {
            Positive => Push(builder.Heap.NewWhole(argument)),
            Negative => argument <= long.MaxValue && Push(builder.Heap.NewWhole(~(long)argument)),
            Text => Take(argument, out ReadOnlySpan<byte> text) && Utf8.IsValid(text) && JsonEscapes.LengthOf(text) <= maxSize
                && Push(builder.Heap.NewText(text)),
            Array or Map => ReadContainer(argument, major == Map),
            Tagged => ReadTypedArray(argument),
            Simple => ReadSimple(width, argument),
            _ => false,
        };
        return isRead && builder.Size <= maxSize;
    }

    private bool ReadContainer(ulong count, bool isMap)
    {
        int first = builder.Count;
        if (count > (ulong)_rest.Length || !builder.TryOpen()) return false;
        for (ulong i = 0; i < count; i++)
        {
            if (isMap && !(ReadValue() && builder.Last.Kind == JsonKind.Text)) return false;
            if (!ReadValue()) return false;
        }

        builder.Close(first, isMap);
        return true;
    }

    private readonly bool ReadSimple(int width, ulong argument) => (width, argument) switch
    {
        (0, 20 or 21) => Push(JsonValue.Of(argument == 21)),
        (0, 22) => Push(JsonValue.Null),
        (2, _) => PushReal((double)BitConverter.UInt16BitsToHalf((ushort)argument)),
        (4, _) => PushReal(BitConverter.UInt32BitsToSingle((uint)argument)),
        (8, _) => PushReal(BitConverter.UInt64BitsToDouble(argument)),
        _ => false,
    };

    private bool ReadTypedArray(ulong tag)
    {
        int width = tag switch { U8 or I8 => 1, U16 or I16 or F16 or Bf16 => 2, U32 or I32 or F32 => 4, U64 or I64 or F64 => 8, _ => 0 };
        if (width == 0 || !ReadHead(out int major, out _, out ulong length) || major != Bytes) return false;
        if (!Take(length, out ReadOnlySpan<byte> numbers) || numbers.Length % width != 0 || !builder.TryOpen()) return false;
        if (numbers.Length / width * JsonValue.Of(0).OwnSize > maxSize - builder.Size) return false;
        int first = builder.Count, unused = 64 - 8 * width;
        for (; !numbers.IsEmpty; numbers = numbers[width..])
        {
            ulong bits = 0;
            for (int i = width - 1; i >= 0; i--) bits = bits << 8 | numbers[i];
            bool isNumber = tag switch
            {
                U8 or U16 or U32 or U64 => Push(builder.Heap.NewWhole(bits)),
                I8 or I16 or I32 or I64 => Push(builder.Heap.NewWhole((long)bits << unused >> unused)),
                F16 => PushReal((double)BitConverter.UInt16BitsToHalf((ushort)bits), JsonPrecision.Fp16),
                Bf16 => PushReal(BitConverter.UInt32BitsToSingle((uint)bits << 16), JsonPrecision.Bf16),
                F32 => PushReal(BitConverter.UInt32BitsToSingle((uint)bits), JsonPrecision.Fp32),
                _ => PushReal(BitConverter.UInt64BitsToDouble(bits)),
            };
            if (!isNumber) return false;
        }

        builder.Close(first, isMap: false);
        return true;
    }

    // The first byte has the major type in three bits. The other five are the argument, or from 24 to 27 give its width.
    private bool ReadHead(out int major, out int width, out ulong argument)
    {
        (major, width, argument) = (0, 0, 0);
        if (!Take(1, out ReadOnlySpan<byte> first) || (first[0] & 31) > 27) return false;
        (major, argument) = (first[0] >> 5, first[0] & 31u);
        if (argument < 24) return true;
        width = 1 << (int)(argument - 24);
        if (!Take((ulong)width, out ReadOnlySpan<byte> number)) return false;
        argument = 0;
        foreach (byte part in number) argument = argument << 8 | part;
        return true;
    }

    private bool Take(ulong length, out ReadOnlySpan<byte> taken)
    {
        taken = default;
        if (length > (ulong)_rest.Length) return false;
        taken = _rest[..(int)length];
        _rest = _rest[(int)length..];
        return true;
    }

    private readonly bool PushReal(double value, JsonPrecision precision = JsonPrecision.Fp64) =>
        double.IsFinite(value) && Push(JsonValue.Of(JsonNumbers.Shorten(value, precision)));

    private readonly bool Push(JsonValue value)
    {
        builder.Push(value);
        return true;
    }
}
