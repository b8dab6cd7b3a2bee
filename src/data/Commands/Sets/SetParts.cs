using System;
using Hexad.Keyspace;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>The parts in which snapshots and RDB files hold a set: one intset or listpack, or members.</summary>
internal static class SetParts
{
    /// <summary>Loads a packed set as it is if it is within the limits of the options, otherwise member by member.</summary>
    public static bool Load(ValueServices services, ref CollectionEdit edit, in ValuePart part)
    {
        bool packed = part.Encoding != ObjectEncoding.HashTable;
        if (packed && IsWithinLimits(services, part))
        {
            edit.Become(part.Encoding, Blob.Of(services.Databases.Collections.Memory.Slabs, part.Bytes));
            return true;
        }

        var set = new SetEdit(services, edit);
        if (edit.Root == 0 && edit.Packed.Address == 0) Start(ref set, part);
        bool isSet = true;
        if (packed)
        {
            foreach (ListpackElement member in SetView.OfPack(part.Encoding, part.Bytes)) isSet &= set.Add(member);
        }
        else
        {
            for (var reader = new ElementReader(part.Bytes); !reader.IsAtEnd && isSet;) isSet = set.Add(reader.Bytes());
        }

        edit = set.Inner;
        return isSet;
    }

    /// <summary>Adds the members to a digest.</summary>
    public static void Digest(ValueDigest digest, ObjectEncoding encoding, ReadOnlySpan<byte> part)
    {
        Span<byte> scratch = stackalloc byte[DecimalText.MaxBytes];
        if (encoding == ObjectEncoding.HashTable)
        {
            for (var reader = new ElementReader(part); !reader.IsAtEnd;) digest.Xor(reader.Bytes());
        }
        else
        {
            foreach (ListpackElement member in SetView.OfPack(encoding, part)) digest.Xor(member.WriteText(scratch));
        }
    }

    private static void Start(ref SetEdit set, in ValuePart part)
    {
        // The source gave the number of items. It may be wrong, so the room reserved for them is limited by what has arrived.
        if (part.Encoding == ObjectEncoding.HashTable)
            set.Start(new ElementReader(part.Bytes).Bytes(), Math.Min(part.ItemCount, part.Bytes.Length));
        else set.Start(part.Encoding, expected: 0);
    }

    private static bool IsWithinLimits(ValueServices services, in ValuePart part)
    {
        if (part.Encoding == ObjectEncoding.IntegerSet) return IntegerSet.CountOf(part.Bytes) <= services.Options.SetMaxIntsetEntries;
        return Listpack.Count(part.Bytes) <= services.Options.SetMaxListpackEntries
            && PackLimits.AreShort(part.Bytes, services.Options.SetMaxListpackValueBytes);
    }
}

/// <summary>Checks listpacks from files and payloads against the limits of the options.</summary>
internal static class PackLimits
{
    /// <summary>Whether no element exceeds this length.</summary>
    public static bool AreShort(ReadOnlySpan<byte> pack, long maxBytes)
    {
        for (int at = Listpack.HeaderBytes, entryBytes; at < pack.Length - 1; at += entryBytes)
        {
            entryBytes = Listpack.EntryBytesAt(pack, at);
            bool isSurelyShort = Math.Max(entryBytes, DecimalText.MaxBytes) <= maxBytes;
            if (!isSurelyShort && Listpack.Read(pack, at).Length > maxBytes) return false;
        }

        return true;
    }
}
