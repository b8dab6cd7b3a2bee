using System;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Memory;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>The parts in which snapshots and RDB files hold a sorted set: one listpack, or members with scores in any order.</summary>
internal static class SortedSetParts
{
    /// <summary>Loads a part. The options decide the encoding, whatever the source had.</summary>
    public static bool Load(ValueServices services, ref CollectionEdit edit, in ValuePart part)
    {
        SlabAllocator memory = services.Databases.Collections.Memory.Slabs;
        bool isPacked = part.Encoding == ObjectEncoding.Listpack;
        if (isPacked) edit.Become(ObjectEncoding.Listpack, Blob.Of(memory, part.Bytes));
        else if (part.IsFirst) edit.Become(ObjectEncoding.Listpack, Listpack.Create(memory));
        var set = new SortedSetEdit(services, edit);
        // The count is only a claim: no more is reserved than the bytes could hold.
        if (part.IsFirst) set.Expect(isPacked ? set.Count : Math.Min(part.ItemCount, part.Bytes.Length));
        bool isSet = isPacked || AddItems(ref set, part.Bytes);
        edit = set.Inner;
        return isSet;
    }

    /// <summary>Adds the members and scores to a digest.</summary>
    public static void Digest(ValueDigest digest, ObjectEncoding encoding, ReadOnlySpan<byte> part)
    {
        Span<byte> scratch = stackalloc byte[DecimalText.MaxBytes], text = stackalloc byte[PackedScore.MaxBytes];
        if (encoding != ObjectEncoding.Listpack)
        {
            for (var reader = new ElementReader(part); !reader.IsAtEnd;)
            {
                ReadOnlySpan<byte> member = reader.Bytes();
                digest.XorPair(member, text[..NumberText.DoubleOfFewestDigits(reader.Double(), text)]);
            }

            return;
        }

        for (int at = Listpack.First(part); at != Listpack.None; at = Listpack.Next(part, at))
        {
            ReadOnlySpan<byte> member = Listpack.Read(part, at, out at).WriteText(scratch);
            digest.XorPair(member, text[..NumberText.DoubleOfFewestDigits(PackedScore.Read(part, at), text)]);
        }
    }

    private static bool AddItems(ref SortedSetEdit set, ReadOnlySpan<byte> items)
    {
        for (var reader = new ElementReader(items); !reader.IsAtEnd;)
        {
            ReadOnlySpan<byte> member = reader.Bytes();
            double score = reader.Double();
            if (set.Add(member, ref score, AddOptions.IfMissing) != AddOutcome.Added) return false;
        }

        return true;
    }
}
