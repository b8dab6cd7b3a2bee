using System;
using Hexad.Core;

namespace Hexad.Structures;

/// <summary>
/// Turns a document in the CBOR (RFC 8949) that Redis saves from 8.8 on into JSON text, piece by piece: items of definite length, and
/// arrays of numbers as little-endian typed arrays (RFC 8746, and the tag 65536 for bfloat16). Counts allocate nothing. The parser of the
/// text checks its characters and its size.
/// </summary>
public sealed class JsonCbor
{
    private const int Positive = 0, Negative = 1, Bytes = 2, Text = 3, Array = 4, Map = 5, Tagged = 6, Simple = 7;
    private const int MaxUnitBytes = 9;
    private const ulong U8 = 64, U16 = 69, U32 = 70, U64 = 71, I8 = 72, I16 = 77, I32 = 78, I64 = 79, F16 = 84, F32 = 85, F64 = 86,
        Bf16 = 65536;

    // The open arrays and objects. An object has a name and a value for each member.
    private readonly (int ItemsLeft, bool IsMap)[] _levels = new (int, bool)[JsonValue.MaxDepth];

    // A head or a number of a typed array, which may begin in one piece and end in the next.
    private readonly byte[] _unit = new byte[MaxUnitBytes];
    private int _unitLength;
    private int _depth;
    private Expected _expected;
    private ulong _tag;
    private int _bytesLeft;

    private enum Expected : byte
    {
        Item,
        Characters,
        BytesOfArray,
        Numbers,
        Nothing,
    }

    /// <summary>Whether the document has ended.</summary>
    public bool IsComplete => _expected == Expected.Nothing;

    private int NumberBytes =>
        _tag switch { U8 or I8 => 1, U16 or I16 or F16 or Bf16 => 2, U32 or I32 or F32 => 4, U64 or I64 or F64 => 8, _ => 0 };

    /// <summary>Appends the text for the next bytes. Returns false if they are not part of a document.</summary>
    public bool TryTake(ReadOnlySpan<byte> piece, GrowableBuffer into)
    {
        var text = new JsonWriter(into);
        bool isValid = true;
        while (isValid && !piece.IsEmpty)
        {
            if (_expected == Expected.Nothing) isValid = false;
            else if (_expected == Expected.Characters) TakeCharacters(ref piece, ref text);
            else if (TryGather(ref piece, out ReadOnlySpan<byte> unit))
                isValid = _expected == Expected.Numbers ? TryNumber(unit, ref text) : TryHead(unit, ref text);
        }

        text.Flush();
        return isValid;
    }

    // The first byte of a head has the major type in three bits. The other five are the argument, or from 24 to 27 give its width.
    private bool TryGather(scoped ref ReadOnlySpan<byte> piece, out ReadOnlySpan<byte> unit)
    {
        int low = (_unitLength > 0 ? _unit[0] : piece[0]) & 31;
        int length = _expected == Expected.Numbers ? NumberBytes : low is >= 24 and <= 27 ? 1 + (1 << (low - 24)) : 1;
        int taken = Math.Min(length - _unitLength, piece.Length);
        piece[..taken].CopyTo(_unit.AsSpan(_unitLength));
        piece = piece[taken..];
        _unitLength = (_unitLength + taken) % length;
        unit = _unit.AsSpan(0, length);
        return _unitLength == 0;
    }

    private bool TryHead(scoped ReadOnlySpan<byte> head, ref JsonWriter text)
    {
        int major = head[0] >> 5;
        ulong argument = head.Length == 1 ? head[0] & 31u : 0;
        foreach (byte part in head[1..]) argument = argument << 8 | part;
        if ((head[0] & 31) > 27 || (major is >= Bytes and <= Map && argument > int.MaxValue / 2)) return false;
        if (_expected == Expected.BytesOfArray) return major == Bytes && TryBeginNumbers((int)argument, ref text);
        if (major != Text && _depth > 0 && _levels[_depth - 1] is { IsMap: true } map && map.ItemsLeft % 2 == 0) return false;
        switch (major)
        {
            case Positive:
                text.LargeWhole(argument);
                break;
            case Negative when argument <= long.MaxValue:
                text.Whole(~(long)argument);
                break;
            case Simple when TrySimple(head.Length - 1, argument, ref text):
                break;
            case Text:
                text.Raw((byte)'"');
                (_expected, _bytesLeft) = (Expected.Characters, (int)argument);
                if (argument == 0) Close('"', ref text);
                return true;
            case Array or Map:
                return TryOpen((int)argument, major == Map, ref text);
            case Tagged:
                (_expected, _tag) = (Expected.BytesOfArray, argument);
                return NumberBytes > 0;
            default:
                return false;
        }

        EndItem(ref text);
        return true;
    }

    private bool TryOpen(int count, bool isMap, ref JsonWriter text)
    {
        if (_depth == _levels.Length) return false;
        text.Raw((byte)(isMap ? '{' : '['));
        if (count == 0) Close(isMap ? '}' : ']', ref text);
        else _levels[_depth++] = (isMap ? 2 * count : count, isMap);
        return true;
    }

    private void TakeCharacters(ref ReadOnlySpan<byte> piece, scoped ref JsonWriter text)
    {
        int length = Math.Min(piece.Length, _bytesLeft);
        text.Escaped(piece[..length]);
        piece = piece[length..];
        _bytesLeft -= length;
        if (_bytesLeft == 0) Close('"', ref text);
    }

    private bool TryBeginNumbers(int bytes, ref JsonWriter text)
    {
        text.Raw((byte)'[');
        (_expected, _bytesLeft) = (Expected.Numbers, bytes);
        if (bytes == 0) Close(']', ref text);
        return bytes % NumberBytes == 0;
    }

    private bool TryNumber(scoped ReadOnlySpan<byte> number, ref JsonWriter text)
    {
        ulong bits = 0;
        for (int i = number.Length - 1; i >= 0; i--) bits = bits << 8 | number[i];
        int unused = 64 - 8 * number.Length;
        if (_tag is U8 or U16 or U32 or U64) text.LargeWhole(bits);
        else if (_tag is I8 or I16 or I32 or I64) text.Whole((long)bits << unused >> unused);
        else if (!TryRealOfArray(bits, ref text)) return false;
        _bytesLeft -= number.Length;
        if (_bytesLeft > 0) text.Raw((byte)',');
        else Close(']', ref text);
        return true;
    }

    private bool TryRealOfArray(ulong bits, ref JsonWriter text) => _tag switch
    {
        F16 => TryReal((double)BitConverter.UInt16BitsToHalf((ushort)bits), ref text, JsonPrecision.Fp16),
        Bf16 => TryReal(BitConverter.UInt32BitsToSingle((uint)bits << 16), ref text, JsonPrecision.Bf16),
        F32 => TryReal(BitConverter.UInt32BitsToSingle((uint)bits), ref text, JsonPrecision.Fp32),
        _ => TryReal(BitConverter.UInt64BitsToDouble(bits), ref text),
    };

    private static bool TrySimple(int width, ulong argument, ref JsonWriter text)
    {
        if (width == 2) return TryReal((double)BitConverter.UInt16BitsToHalf((ushort)argument), ref text);
        if (width == 4) return TryReal(BitConverter.UInt32BitsToSingle((uint)argument), ref text);
        if (width == 8) return TryReal(BitConverter.UInt64BitsToDouble(argument), ref text);
        if (width != 0 || argument is < 20 or > 22) return false;
        text.Write(argument == 22 ? JsonValue.Null : JsonValue.Of(argument == 21));
        return true;
    }

    private static bool TryReal(double value, ref JsonWriter text, JsonPrecision precision = JsonPrecision.Fp64)
    {
        if (!double.IsFinite(value)) return false;
        text.Real(JsonNumbers.Shorten(value, precision));
        return true;
    }

    private void Close(char last, ref JsonWriter text)
    {
        text.Raw((byte)last);
        EndItem(ref text);
    }

    private void EndItem(ref JsonWriter text)
    {
        for (; _depth > 0 && --_levels[_depth - 1].ItemsLeft == 0; _depth--) text.Raw((byte)(_levels[_depth - 1].IsMap ? '}' : ']'));
        _expected = _depth == 0 ? Expected.Nothing : Expected.Item;
        if (_depth > 0) text.Raw((byte)(_levels[_depth - 1] is { IsMap: true } map && map.ItemsLeft % 2 == 1 ? ':' : ','));
    }
}
