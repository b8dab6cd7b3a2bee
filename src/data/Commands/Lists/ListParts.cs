using System;
using Hexad.Keyspace;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>The parts in which snapshots and RDB files hold a list: one listpack, or nodes.</summary>
internal static class ListParts
{
    /// <summary>Loads nodes and single elements. A list that is small enough in the end becomes one listpack.</summary>
    public static bool Load(ValueServices services, ref CollectionEdit edit, in ValuePart part)
    {
        ListChain chain = services.Databases.Collections.Lists;
        var fill = new ListFill(services.Options.ListMaxListpackSize);
        if (edit.Root == 0) edit.Become(ObjectEncoding.Quicklist, chain.Create(fill, services.Options.ListCompressDepth));
        for (var reader = new ElementReader(part.Bytes); !reader.IsAtEnd;)
        {
            var kind = (ListNodeKind)reader.Byte();
            ReadOnlySpan<byte> bytes = reader.Bytes();
            if (kind == ListNodeKind.Packed) chain.AppendPack(edit.Root, Blob.Of(services.Databases.Collections.Memory.Slabs, bytes));
            else if (kind == ListNodeKind.Plain && !bytes.IsEmpty) chain.AppendPlain(edit.Root, bytes);
            else chain.Push(edit.Root, atHead: false, bytes);
        }

        if (part.IsLast && chain.TryTakePack(edit.Root, fill.MaxBytes, fill.MaxElements, out Blob pack))
            edit.Become(ObjectEncoding.Listpack, pack);
        return true;
    }

    /// <summary>Adds the elements to a digest, in order.</summary>
    public static void Digest(ValueDigest digest, ObjectEncoding encoding, ReadOnlySpan<byte> part)
    {
        if (encoding == ObjectEncoding.Listpack)
        {
            Digest(digest, part);
            return;
        }

        for (var reader = new ElementReader(part); !reader.IsAtEnd;)
        {
            bool isPacked = reader.Byte() == (byte)ListNodeKind.Packed;
            ReadOnlySpan<byte> node = reader.Bytes();
            if (isPacked) Digest(digest, node);
            else digest.Mix(node);
        }
    }

    private static void Digest(ValueDigest digest, ReadOnlySpan<byte> pack)
    {
        Span<byte> scratch = stackalloc byte[DecimalText.MaxBytes];
        for (int at = Listpack.First(pack); at != Listpack.None; at = Listpack.Next(pack, at))
            digest.Mix(Listpack.Read(pack, at).WriteText(scratch));
    }
}
