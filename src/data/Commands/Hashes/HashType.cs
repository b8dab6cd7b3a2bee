using System;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Structures;
using Hexad.Wire.Resp;

namespace Hexad.Commands;

/// <summary>The row of hashes.</summary>
internal sealed class HashType() : DataType(ObjectType.Hash, "hash")
{
    public override ValuePreview Preview { get; } = new("hash", "field", CollectionPreviews.OfHash, "hgetall");

    public override EventClass Events => EventClass.Hash;

    public override Acl Category => Acl.Hash;

    public override string Fault => "Hash integrity check failed: dup field detected.";

    public override string SizesName => "hashes_items";

    public override bool HasCommands => true;

    public override ICollection NewStructure(ValueServices services) => services.Databases.Collections.Members;

    public override bool Load(ValueServices services, ref CollectionEdit edit, in ValuePart part) =>
        HashParts.Load(services, ref edit, part);

    public override void Digest(ValueDigest digest, ObjectEncoding encoding, ReadOnlySpan<byte> part) =>
        HashParts.Digest(digest, encoding, part);

    public override long SizeOf(Database db, EntryRef entry) => HashView.Of(db, entry).Count;

    public override void WriteCommands(SnapshotRecord part, CommandEncoder to) => ValueCommands.OfHash(part, to);

    internal override RdbCodec NewCodec() => new RdbHashCodec();
}
