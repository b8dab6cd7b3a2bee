using System;
using System.Buffers.Binary;
using System.Security.Cryptography;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>The row of vector sets.</summary>
internal sealed class VectorSetType() : ModuleType(ObjectType.VectorSet, name: "vectorset", version: 0)
{
    public override ValuePreview Preview { get; } =
        new("vector set", "element", CollectionPreviews.OfVectorSet, "vrange", "vemb", "vgetattr");

    public override ServerModule Module { get; } = new("vectorset", 1);

    public override string Feature => "vector-sets";

    // As Redis: they have no ACL category.
    public override bool HasCommand(CommandRow command) => command.Group == Group.Module && command.Name[0] == 'v';

    public override ICollection NewStructure(ValueServices services) => new VectorSets(services.Databases.Collections.Memory);

    public override ModuleLoader NewLoader(ValueServices services, int version) => new Loader(
        new VectorReader((VectorSets)services.Databases.Collections.Of(Type), services.Databases.Collections.Hasher));

    /// <summary>Adds the settings, and the elements in any order. Links are no contents, and slots differ from node to node.</summary>
    public override void Digest(ValueDigest digest, ObjectEncoding encoding, ReadOnlySpan<byte> part)
    {
        // A part has whole pieces: numbers for the head, strings for the matrix, and for an element three strings followed by numbers.
        Span<byte> bytes = stackalloc byte[SHA1.HashSizeInBytes];
        ReadOnlySpan<byte> name = default, attributes = default, vector = default;
        bool followsString = false;
        for (var items = new ModuleReader(part); !items.IsAtEnd;)
        {
            ModuleItem item = items.Next();
            bool isString = item.Tag != ModuleTag.Unsigned;
            if (isString)
            {
                name = attributes;
                attributes = vector;
                vector = item.Bytes;
            }
            else if (followsString)
            {
                for (long left = item.Signed; left > 0; left--) item = items.Next();
                bytes.Clear();
                BinaryPrimitives.WriteUInt64LittleEndian(bytes, item.Unsigned);
                var element = new ValueDigest(bytes);
                element.Mix(name);
                element.Mix(attributes);
                element.Mix(vector);
                digest.Xor(bytes);
            }
            else
            {
                BinaryPrimitives.WriteUInt64LittleEndian(bytes, item.Unsigned);
                digest.Mix(bytes[..sizeof(ulong)]);
            }

            followsString = isString;
        }
    }

    private sealed class Loader(VectorReader reader) : ModuleLoader
    {
        public override nint Create() => reader.Create();

        public override bool Take(nint root, in ModuleItem item) => item.Tag switch
        {
            ModuleTag.Unsigned => reader.Take(new VectorSet(root), item.Unsigned),
            ModuleTag.String => reader.Take(new VectorSet(root), item.Bytes),
            _ => false,
        };

        public override bool BeginString(nint root, int length) => !reader.ExpectsMatrix || reader.BeginMatrix(new VectorSet(root), length);

        public override bool TakePiece(nint root, ReadOnlySpan<byte> piece, bool isLast)
        {
            if (!reader.ExpectsMatrix) return base.TakePiece(root, piece, isLast);
            reader.TakeMatrix(new VectorSet(root), piece);
            return true;
        }

        public override bool End(nint root) => reader.IsComplete(new VectorSet(root));
    }
}
