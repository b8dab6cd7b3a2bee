using System;
using Hexad.Keyspace;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>
/// The parts in which snapshots and RDB files hold a hash: one listpack, or fields with their values and expiration times.
/// </summary>
internal static class HashParts
{
    /// <summary>Loads a packed hash as it is if it is within the limits of the options, otherwise field by field.</summary>
    public static bool Load(ValueServices services, ref CollectionEdit edit, in ValuePart part)
    {
        bool isPacked = part.Encoding is ObjectEncoding.Listpack or ObjectEncoding.ListpackWithExpiry;
        if (isPacked && IsWithinLimits(services, part))
        {
            edit.Become(part.Encoding, Blob.Of(services.Databases.Collections.Memory.Slabs, part.Bytes));
            return true;
        }

        var hash = new HashEdit(services, edit);
        // The source gave the number of items. It may be wrong, so the room reserved for them is limited by what has arrived.
        if (!isPacked && part.IsFirst) hash.Expect(Math.Min(part.ItemCount, part.Bytes.Length));
        bool isHash = isPacked ? AddPacked(edit.Db, ref hash, part) : AddItems(ref hash, part.Bytes);
        edit = hash.Inner;
        return isHash;
    }

    /// <summary>Adds the fields, their values, and whether they expire to a digest.</summary>
    public static void Digest(ValueDigest digest, ObjectEncoding encoding, ReadOnlySpan<byte> part)
    {
        if (encoding == ObjectEncoding.HashTable)
        {
            for (var reader = new ElementReader(part); !reader.IsAtEnd;)
                digest.XorPair(reader.Bytes(), reader.Bytes(), expires: reader.Int64() != 0);
            return;
        }

        Span<byte> fieldDigits = stackalloc byte[DecimalText.MaxBytes], valueDigits = stackalloc byte[DecimalText.MaxBytes];
        for (int at = Listpack.First(part); at != Listpack.None;)
        {
            ReadOnlySpan<byte> field = Listpack.Read(part, at, out at).WriteText(fieldDigits);
            ReadOnlySpan<byte> value = Listpack.Read(part, at, out at).WriteText(valueDigits);
            bool expires = encoding == ObjectEncoding.ListpackWithExpiry && Listpack.Read(part, at, out at).Integer != 0;
            digest.XorPair(field, value, expires);
        }
    }

    private static bool AddPacked(Database db, ref HashEdit hash, in ValuePart part)
    {
        Span<byte> fieldDigits = stackalloc byte[DecimalText.MaxBytes], valueDigits = stackalloc byte[DecimalText.MaxBytes];
        foreach (HashField field in new HashView(part.Encoding, part.Bytes, 0, db))
        {
            if (!hash.Set(field.Name.WriteText(fieldDigits), field.Value.WriteText(valueDigits), field.ExpiryMs)) return false;
        }

        return true;
    }

    private static bool AddItems(ref HashEdit hash, ReadOnlySpan<byte> items)
    {
        for (var reader = new ElementReader(items); !reader.IsAtEnd;)
        {
            if (!hash.Set(reader.Bytes(), reader.Bytes(), reader.Int64())) return false;
        }

        return true;
    }

    private static bool IsWithinLimits(ValueServices services, in ValuePart part) =>
        Listpack.Count(part.Bytes) / (part.Encoding == ObjectEncoding.Listpack ? 2 : 3) <= services.Options.HashMaxListpackEntries
            && PackLimits.AreShort(part.Bytes, services.Options.HashMaxListpackValueBytes);
}
