using System;
using Hexad.Core;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>
/// Lists:
///
/// <code>
/// ListQuicklist2   nodes, then for each: kind (1 plain, 2 packed), string
/// ListQuicklist    nodes, then for each: ziplist
/// ListZiplist      ziplist
/// List             elements, then for each: string
/// </code>
/// </summary>
internal sealed class RdbListCodec : RdbCodec
{
    private const string NodeFault = "Quicklist node integrity check failed.";

    // The item of an element that belongs to no node yet; the other kinds are those of ElementBuffer.
    private const byte SingleElement = 0;

    private static readonly RdbFormat[] KnownFormats =
    [
        new(RdbType.List, ObjectEncoding.Quicklist, IsCounted: true),
        new(RdbType.ListZiplist, ObjectEncoding.Quicklist, "List ziplist integrity check failed."),
        new(RdbType.ListQuicklist, ObjectEncoding.Quicklist, "Quicklist ziplist integrity check failed.", IsCounted: true),
        new(RdbType.ListQuicklist2, ObjectEncoding.Quicklist, "Quicklist listpack integrity check failed.", IsCounted: true),
    ];

    public override ObjectType Type => ObjectType.List;

    public override RdbFormat[] Formats => KnownFormats;

    public override byte CodeOf(ObjectEncoding encoding, RdbForm form) => RdbType.ListQuicklist2;

    public override void BeginWrite(RdbBuffer buffer, RdbForm form, ObjectEncoding encoding, long items, ReadOnlySpan<byte> firstPart) =>
        buffer.LengthOf(encoding == ObjectEncoding.Listpack ? 1 : items);

    public override void Write(RdbBuffer buffer, RdbForm form, ObjectEncoding encoding, ReadOnlySpan<byte> part)
    {
        if (encoding == ObjectEncoding.Listpack)
        {
            buffer.LengthOf((long)ListNodeKind.Packed);
            buffer.String(part);
            return;
        }

        for (var reader = new ElementReader(part); !reader.IsAtEnd;)
        {
            var kind = (ListNodeKind)reader.Byte();
            Invariant.That(kind is ListNodeKind.Plain or ListNodeKind.Packed);
            buffer.LengthOf((long)kind);
            buffer.String(reader.Bytes());
        }
    }

    public override bool Read(RdbFormat format, ref RdbCursor cursor, RdbScratch scratch, ElementBuffer items)
    {
        if (format.Code == RdbType.ListQuicklist2)
        {
            ReadNode(format, ref cursor, scratch, items);
            return false;
        }

        if (format.Code != RdbType.List) return base.Read(format, ref cursor, scratch, items);
        ReadOnlySpan<byte> element = cursor.String(scratch.First);
        if (cursor.IsGood) Add(element, items);
        return false;
    }

    protected override bool TryBlock(RdbFormat format, ReadOnlySpan<byte> block, ElementBuffer items) =>
        TryZiplist(block, items, hasPairs: false);

    protected override bool TryZiplistElement(ReadOnlySpan<byte> element, bool isValue, ElementBuffer items)
    {
        Add(element, items);
        return true;
    }

    private static void Add(ReadOnlySpan<byte> element, ElementBuffer items)
    {
        items.Add(SingleElement);
        items.Add(element);
    }

    private void ReadNode(RdbFormat format, ref RdbCursor cursor, RdbScratch scratch, ElementBuffer items)
    {
        long kind = cursor.Length();
        ReadOnlySpan<byte> bytes = cursor.String(scratch.First);
        if (!cursor.IsGood) return;
        int count = 0;
        bool isPacked = kind == (long)ListNodeKind.Packed;
        if (isPacked && !Listpack.Validate(bytes, out count)) cursor.Refuse(format.Fault);
        else if (!isPacked && (kind != (long)ListNodeKind.Plain || bytes.IsEmpty)) cursor.Refuse(NodeFault);
        else if (!isPacked || count > 0) // As Redis: a node without elements is skipped.
        {
            items.Add((byte)kind);
            items.Add(bytes);
        }
    }
}
