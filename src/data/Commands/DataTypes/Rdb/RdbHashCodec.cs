using System;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>
/// Hashes:
///
/// <code>
/// HashListpack             listpack of fields and values
/// Hash                     fields, then for each: field, value
/// HashListpackWithExpiry   first expiry, listpack of fields, values and expiries                        version 12 of Redis
/// HashWithExpiry           first expiry, fields, then for each: distance of the expiry from the first   version 12 of Redis
///                          plus 1 (0: none), field, value
/// ValkeyHashWithExpiry     fields, then for each: field, value, expiry (-1: none)                       version 80 of Valkey
/// HashZiplist, HashZipmap  one block, as old servers wrote it
/// </code>
///
/// A form that cannot hold expiration times is written only for hashes that no longer have any.
/// </summary>
internal sealed class RdbHashCodec : RdbCodec
{
    private const long NoExpiry = 0;
    private const string ExpiringFault = "Hash listpackex integrity check failed.";

    // The first expiry of a hash table is not known when writing begins. Any earlier time will do, since each field has its distance from
    // it.
    private const ulong WrittenFirstExpiryMs = 1;

    private const long NoExpiryInValkey = -1;

    private static readonly RdbFormat[] KnownFormats =
    [
        new(RdbType.Hash, ObjectEncoding.HashTable, IsCounted: true),
        new(RdbType.HashZipmap, ObjectEncoding.HashTable, "Zipmap integrity check failed."),
        new(RdbType.HashZiplist, ObjectEncoding.HashTable, "Hash ziplist integrity check failed."),
        new(RdbType.HashListpack, ObjectEncoding.Listpack),
        new(RdbType.HashWithExpiry, ObjectEncoding.HashTable, IsCounted: true, Only: RdbFlavour.Redis),
        new(RdbType.HashWithExpiryPreRelease, ObjectEncoding.HashTable, IsCounted: true, Only: RdbFlavour.Redis),
        new(RdbType.ValkeyHashWithExpiry, ObjectEncoding.HashTable, IsCounted: true, Only: RdbFlavour.Valkey),
        new(RdbType.HashListpackWithExpiry, ObjectEncoding.ListpackWithExpiry, ExpiringFault, Only: RdbFlavour.Redis),
        new(RdbType.HashListpackWithExpiryPreRelease, ObjectEncoding.ListpackWithExpiry, ExpiringFault, Only: RdbFlavour.Redis),
    ];

    private long _firstExpiryMs;

    public override ObjectType Type => ObjectType.Hash;

    public override RdbFormat[] Formats => KnownFormats;

    public override byte CodeOf(ObjectEncoding encoding, RdbForm form)
    {
        if (encoding == ObjectEncoding.Listpack) return RdbType.HashListpack;
        if (encoding == ObjectEncoding.HashTable || !form.HoldsExpiringFields) return RdbType.Hash;
        if (form.IsValkeys) return RdbType.ValkeyHashWithExpiry;
        return encoding == ObjectEncoding.ListpackWithExpiry ? RdbType.HashListpackWithExpiry : RdbType.HashWithExpiry;
    }

    public override void BeginWrite(RdbBuffer buffer, RdbForm form, ObjectEncoding encoding, long items, ReadOnlySpan<byte> firstPart)
    {
        switch (CodeOf(encoding, form))
        {
            case RdbType.Hash or RdbType.ValkeyHashWithExpiry:
                buffer.LengthOf(encoding == ObjectEncoding.ListpackWithExpiry ? ExpiringPack.CountOf(firstPart) : items);
                break;
            case RdbType.HashListpackWithExpiry:
                buffer.Int64((ulong)ExpiringPack.FirstExpiryOf(firstPart));
                break;
            case RdbType.HashWithExpiry:
                buffer.Int64(WrittenFirstExpiryMs);
                buffer.LengthOf(items);
                break;
        }
    }

    public override void Write(RdbBuffer buffer, RdbForm form, ObjectEncoding encoding, ReadOnlySpan<byte> part)
    {
        byte code = CodeOf(encoding, form);
        if (code is RdbType.HashListpack or RdbType.HashListpackWithExpiry) buffer.String(part);
        else if (encoding == ObjectEncoding.ListpackWithExpiry) WritePacked(buffer, part, code);
        else WriteItems(buffer, part, code);
    }

    public override long BeginRead(RdbFormat format, ref RdbCursor cursor)
    {
        _firstExpiryMs = format.Code is RdbType.HashWithExpiry or RdbType.HashListpackWithExpiry ? cursor.Int64() : 1;
        if (_firstExpiryMs < 0) cursor.Refuse();
        return base.BeginRead(format, ref cursor);
    }

    public override bool Read(RdbFormat format, ref RdbCursor cursor, RdbScratch scratch, ElementBuffer items)
    {
        if (!format.IsCounted) return base.Read(format, ref cursor, scratch, items);
        if (format.Only == RdbFlavour.Valkey)
        {
            ReadOfValkey(ref cursor, scratch, items);
            return false;
        }

        long distanceMs = format.Code == RdbType.Hash ? 0 : cursor.Length();
        ReadOnlySpan<byte> field = cursor.String(scratch.First), value = cursor.String(scratch.Second);
        if (cursor.IsGood && (distanceMs < 0 || distanceMs - 1 > long.MaxValue - _firstExpiryMs)) cursor.Refuse();
        if (!cursor.IsGood) return false;
        items.Add(field);
        items.Add(value);
        items.Add(distanceMs == 0 ? NoExpiry : _firstExpiryMs + (distanceMs - 1));
        return false;
    }

    private static void ReadOfValkey(ref RdbCursor cursor, RdbScratch scratch, ElementBuffer items)
    {
        ReadOnlySpan<byte> field = cursor.String(scratch.First), value = cursor.String(scratch.Second);
        long expiryMs = cursor.Int64();
        if (cursor.IsGood && expiryMs < NoExpiryInValkey) cursor.Refuse();
        if (!cursor.IsGood) return;
        items.Add(field);
        items.Add(value);
        items.Add(expiryMs == NoExpiryInValkey ? NoExpiry : Math.Max(expiryMs, 1));
    }

    protected override bool TryBlock(RdbFormat format, ReadOnlySpan<byte> block, ElementBuffer items)
    {
        if (format.Code == RdbType.HashZipmap) return Zipmap.TryUnpack(block, items);
        if (format.Code == RdbType.HashZiplist) return TryZiplist(block, items, hasPairs: true);
        if (format.Encoding == ObjectEncoding.Listpack ? !PackedCheck.IsHash(block) : !PackedCheck.IsExpiringHash(block)) return false;
        if (!Listpack.IsEmpty(block)) items.AddRaw(block);
        return true;
    }

    protected override bool TryZiplistElement(ReadOnlySpan<byte> element, bool isValue, ElementBuffer items)
    {
        items.Add(element);
        if (isValue) items.Add(NoExpiry);
        return true;
    }

    protected override string FaultOf(RdbFormat format, ReadOnlySpan<byte> block) =>
        format.Code == RdbType.HashListpack ? FaultOfListpack("Hash", block, stride: 2) : format.Fault;

    private void WritePacked(RdbBuffer buffer, ReadOnlySpan<byte> pack, byte code)
    {
        for (int at = Listpack.First(pack); at != Listpack.None;)
        {
            buffer.String(Listpack.Read(pack, at).WriteText(Digits));
            buffer.String(ExpiringPack.ValueAt(pack, at, out long expiryMs, out at).WriteText(Digits));
            if (code == RdbType.ValkeyHashWithExpiry) WriteExpiryOfValkey(buffer, expiryMs);
        }
    }

    private static void WriteExpiryOfValkey(RdbBuffer buffer, long expiryMs) =>
        buffer.Int64((ulong)(expiryMs == NoExpiry ? NoExpiryInValkey : expiryMs));

    private static void WriteItems(RdbBuffer buffer, ReadOnlySpan<byte> items, byte code)
    {
        for (var reader = new ElementReader(items); !reader.IsAtEnd;)
        {
            ReadOnlySpan<byte> field = reader.Bytes(), value = reader.Bytes();
            long expiryMs = reader.Int64();
            if (code == RdbType.HashWithExpiry) buffer.LengthOf(expiryMs); // The distance from 1, plus 1, is the time itself.
            buffer.String(field);
            buffer.String(value);
            if (code == RdbType.ValkeyHashWithExpiry) WriteExpiryOfValkey(buffer, expiryMs);
        }
    }
}
