using System;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>
/// The values of one <see cref="ModuleType"/>:
///
/// <code>
/// value   id, items, 0                                  id, tags and integers in the form of lengths
/// item    1 signed | 2 unsigned | 3 float, 4 bytes | 4 double, 8 bytes | 5 string
/// </code>
/// </summary>
internal sealed class RdbModuleCodec(ModuleType row) : RdbCodec
{
    private static readonly RdbFormat[] KnownFormats = [new(RdbType.Module2, ObjectEncoding.Native)];

    private readonly RdbPieceReader _long = new();
    private int? _versionToAdd;

    public override ObjectType Type => row.Type;

    public override RdbFormat[] Formats => KnownFormats;

    public override bool Claims(RdbCursor value) =>
        new ModuleId(value.Unsigned()) is var id && id.HasNameOf(row.Id) && row.Reads(id.Version);

    public override byte CodeOf(ObjectEncoding encoding, RdbForm form) => RdbType.Module2;

    public override void BeginWrite(RdbBuffer buffer, RdbForm form, ObjectEncoding encoding, long items, ReadOnlySpan<byte> firstPart) =>
        buffer.Unsigned(row.Id.Bits);

    public override void WriteKey(RdbBuffer buffer, ReadOnlySpan<byte> key)
    {
        if (!row.BeginsWithKey) return;
        buffer.LengthOf((long)ModuleTag.String);
        buffer.String(key);
    }

    public override void Rehearse(RdbBuffer buffer, ReadOnlySpan<byte> part)
    {
        for (var items = new ModuleReader(part); !items.IsAtEnd;)
        {
            ModuleItem item = items.Next();
            if (item.Tag is ModuleTag.String or ModuleTag.Fragment) buffer.Pieces.Rehearse(item.Bytes, item.Tag == ModuleTag.String);
        }
    }

    public override void Write(RdbBuffer buffer, RdbForm form, ObjectEncoding encoding, ReadOnlySpan<byte> part)
    {
        for (var items = new ModuleReader(part); !items.IsAtEnd;)
        {
            ModuleItem item = items.Next();
            if (item.Tag == ModuleTag.Note) continue;
            if (item.Tag is ModuleTag.String or ModuleTag.Fragment)
            {
                if (!buffer.Pieces.IsOpen) buffer.LengthOf((long)ModuleTag.String);
                buffer.Pieces.Write(item.Bytes, isLast: item.Tag == ModuleTag.String);
                continue;
            }

            buffer.LengthOf((long)item.Tag);
            if (item.Tag == ModuleTag.Double) buffer.Int64(item.Unsigned);
            else if (item.Tag == ModuleTag.Float) buffer.Int32((uint)item.Unsigned);
            else buffer.Unsigned(item.Unsigned);
        }
    }

    public override void EndWrite(RdbBuffer buffer) => buffer.LengthOf((long)ModuleTag.End);

    public override long BeginRead(RdbFormat format, ref RdbCursor cursor)
    {
        _versionToAdd = new ModuleId(cursor.Unsigned()).Version;
        _long.Reset();
        return 1;
    }

    public override bool Read(RdbFormat format, ref RdbCursor cursor, RdbScratch scratch, ElementBuffer items)
    {
        var to = new ModuleWriter(items);
        if (_versionToAdd is { } version)
        {
            to.Number(ModuleTag.Version, version);
            _versionToAdd = null;
            return true;
        }

        if (_long.IsOpen)
        {
            ReadPiece(ref cursor, to);
            return true;
        }

        long code = cursor.Length();
        if (code > (long)ModuleTag.String) cursor.Refuse($"A value of type {row.Id.Name} has an item with the unknown tag {code}.");
        var tag = (ModuleTag)code;
        if (!cursor.IsGood || tag == ModuleTag.End) return false;
        if (tag == ModuleTag.String)
        {
            ReadString(ref cursor, scratch, to);
            return true;
        }

        long bits = tag == ModuleTag.Double ? cursor.Int64() : tag == ModuleTag.Float ? (uint)cursor.Int32() : (long)cursor.Unsigned();
        if (cursor.IsGood) to.Number(tag, bits);
        return true;
    }

    private void ReadString(ref RdbCursor cursor, RdbScratch scratch, ModuleWriter to)
    {
        if (_long.TryBegin(ref cursor))
        {
            to.Number(ModuleTag.Length, _long.Length);
            return;
        }

        ReadOnlySpan<byte> bytes = cursor.String(scratch.First);
        if (cursor.IsGood) to.String(bytes);
    }

    private void ReadPiece(ref RdbCursor cursor, ModuleWriter to)
    {
        ReadOnlySpan<byte> piece = _long.Next(ref cursor);
        if (!cursor.IsGood) return;
        if (_long.IsOpen) to.Fragment(piece);
        else to.String(piece);
    }
}
