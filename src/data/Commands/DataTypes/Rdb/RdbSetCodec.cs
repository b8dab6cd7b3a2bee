using System;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>
/// Sets:
///
/// <code>
/// SetIntegerSet   intset
/// SetListpack     listpack                             from version 11 on
/// Set             members, then for each: string
/// </code>
/// </summary>
internal sealed class RdbSetCodec : RdbCodec
{
    private static readonly RdbFormat[] KnownFormats =
    [
        new(RdbType.Set, ObjectEncoding.HashTable, IsCounted: true),
        new(RdbType.SetIntegerSet, ObjectEncoding.IntegerSet, "Intset integrity check failed."),
        new(RdbType.SetListpack, ObjectEncoding.Listpack),
    ];

    public override ObjectType Type => ObjectType.Set;

    public override RdbFormat[] Formats => KnownFormats;

    public override byte CodeOf(ObjectEncoding encoding, RdbForm form)
    {
        if (encoding == ObjectEncoding.IntegerSet) return RdbType.SetIntegerSet;
        return encoding == ObjectEncoding.Listpack && form.IsOf72 ? RdbType.SetListpack : RdbType.Set;
    }

    public override void BeginWrite(RdbBuffer buffer, RdbForm form, ObjectEncoding encoding, long items, ReadOnlySpan<byte> firstPart)
    {
        if (encoding == ObjectEncoding.HashTable) buffer.LengthOf(items);
        else if (encoding == ObjectEncoding.Listpack && !form.IsOf72) buffer.LengthOf(Listpack.Count(firstPart));
    }

    public override void Write(RdbBuffer buffer, RdbForm form, ObjectEncoding encoding, ReadOnlySpan<byte> part)
    {
        if (encoding == ObjectEncoding.HashTable)
        {
            for (var reader = new ElementReader(part); !reader.IsAtEnd;) buffer.String(reader.Bytes());
        }
        else if (encoding == ObjectEncoding.Listpack && !form.IsOf72)
        {
            for (int at = Listpack.First(part); at != Listpack.None; at = Listpack.Next(part, at))
                buffer.String(Listpack.Read(part, at).WriteText(Digits));
        }
        else
        {
            buffer.String(part);
        }
    }

    public override bool Read(RdbFormat format, ref RdbCursor cursor, RdbScratch scratch, ElementBuffer items)
    {
        if (format.Code != RdbType.Set) return base.Read(format, ref cursor, scratch, items);
        ReadOnlySpan<byte> member = cursor.String(scratch.First);
        if (cursor.IsGood) items.Add(member);
        return false;
    }

    protected override bool TryBlock(RdbFormat format, ReadOnlySpan<byte> block, ElementBuffer items)
    {
        bool isIntegers = format.Code == RdbType.SetIntegerSet;
        if (isIntegers ? !IntegerSet.IsValid(block) : !PackedCheck.IsSet(block)) return false;
        if (isIntegers ? IntegerSet.CountOf(block) > 0 : !Listpack.IsEmpty(block)) items.AddRaw(block);
        return true;
    }

    protected override string FaultOf(RdbFormat format, ReadOnlySpan<byte> block) =>
        format.Code == RdbType.SetListpack ? FaultOfListpack("Set", block, stride: 1) : format.Fault;
}
