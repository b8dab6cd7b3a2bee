using System;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Structures;
using Hexad.Wire.Resp;

namespace Hexad.Commands;

/// <summary>The row of sets.</summary>
internal sealed class SetType() : DataType(ObjectType.Set, "set")
{
    public override ValuePreview Preview { get; } = new("set", "member", CollectionPreviews.OfSet, "smembers");

    public override EventClass Events => EventClass.Set;

    public override Acl Category => Acl.Set;

    public override string Fault => "Set integrity check failed: dup member detected.";

    public override string SizesName => "sets_items";

    public override bool HasCommands => true;

    public override ICollection NewStructure(ValueServices services) => services.Databases.Collections.Members;

    public override bool Load(ValueServices services, ref CollectionEdit edit, in ValuePart part) =>
        SetParts.Load(services, ref edit, part);

    public override void Digest(ValueDigest digest, ObjectEncoding encoding, ReadOnlySpan<byte> part) =>
        SetParts.Digest(digest, encoding, part);

    public override long SizeOf(Database db, EntryRef entry) => SetView.Of(db.Collections, entry).Count;

    public override void WriteCommands(SnapshotRecord part, CommandEncoder to) => ValueCommands.OfSet(part, to);

    internal override RdbCodec NewCodec() => new RdbSetCodec();
}
