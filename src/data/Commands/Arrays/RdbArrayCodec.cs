using System;
using Hexad.Core;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>
/// Arrays in RDB files:
///
/// <code>
/// array    = elements  0 | 1 index of the last insertion   element each, in any order
/// element  = index  0 string | 1 integer i64 | 2 double f64 | 3 string of up to 7 bytes
/// </code>
///
/// Elements are written as strings, which Redis converts as it converts those of a client.
/// </summary>
internal sealed class RdbArrayCodec : RdbCodec
{
    /// <summary>The room that <see cref="TextOf"/> needs.</summary>
    public const int DoubleBytes = 40;

    private const int Text = 0, Integer = 1, Double = 2, ShortText = 3, MaxShortBytes = 7;
    private static readonly RdbFormat[] KnownFormats = [new(RdbType.Array, ObjectEncoding.Native, Only: RdbFlavour.Redis)];

    private ulong? _unreportedCursor;

    public override ObjectType Type => ObjectType.Array;

    public override RdbFormat[] Formats => KnownFormats;

    /// <summary>The element that a double stands for: its shortest text, with ".0" after an integer.</summary>
    public static ReadOnlySpan<byte> TextOf(double number, Span<byte> room)
    {
        int length = NumberText.Double(number, room);
        if (!double.IsFinite(number) || room[..length].ContainsAny((byte)'.', (byte)'e')) return room[..length];
        ".0"u8.CopyTo(room[length..]);
        return room[..(length + 2)];
    }

    public override byte CodeOf(ObjectEncoding encoding, RdbForm form) => RdbType.Array;

    public override void Write(RdbBuffer buffer, RdbForm form, ObjectEncoding encoding, ReadOnlySpan<byte> part)
    {
        for (var reader = new ArrayPieceReader(part); reader.MoveNext();)
        {
            if (reader.Piece == ArrayPiece.Cursor)
            {
                buffer.LengthOf(reader.Number == 0 ? 0 : 1);
                if (reader.Number != 0) buffer.Unsigned(reader.Number - 1);
            }
            else if (reader.Piece == ArrayPiece.Element)
            {
                buffer.Unsigned(reader.Number);
                buffer.LengthOf(Text);
                buffer.String(reader.Value);
            }
        }
    }

    public override long BeginRead(RdbFormat format, ref RdbCursor cursor)
    {
        long count = cursor.Length(), hasCursor = cursor.Length();
        _unreportedCursor = hasCursor == 1 ? Index(ref cursor) + 1 : 0;
        if (count == 0 || hasCursor > 1) cursor.Refuse("Array integrity check failed: invalid header.");
        return count;
    }

    public override bool Read(RdbFormat format, ref RdbCursor cursor, RdbScratch scratch, ElementBuffer items)
    {
        ulong index = Index(ref cursor);
        long tag = cursor.Length();
        Span<byte> room = stackalloc byte[DoubleBytes];
        scoped ReadOnlySpan<byte> value = tag switch
        {
            Integer => DecimalText.Format(cursor.Int64(), room),
            Double => TextOf(BitConverter.Int64BitsToDouble(cursor.Int64()), room),
            Text or ShortText => cursor.String(scratch.First),
            _ => default,
        };
        if (tag > ShortText || (tag == ShortText && value.Length > MaxShortBytes))
            cursor.Refuse("Array integrity check failed: invalid element.");
        if (!cursor.IsGood) return false;
        if (_unreportedCursor is { } next)
        {
            items.Add((byte)ArrayPiece.Cursor);
            items.Add((long)next);
            _unreportedCursor = null;
        }

        items.Add((byte)ArrayPiece.Element);
        items.Add((long)index);
        items.Add(value);
        return false;
    }

    private static ulong Index(ref RdbCursor cursor)
    {
        ulong index = cursor.Unsigned();
        if (index > SparseArrays.MaxIndex) cursor.Refuse("Array integrity check failed: invalid index.");
        return index;
    }
}
