using System;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Structures;
using Hexad.Wire.Resp;

namespace Hexad.Commands;

/// <summary>The row of lists.</summary>
internal sealed class ListType() : DataType(ObjectType.List, "list")
{
    public override ValuePreview Preview { get; } = new("list", "element", CollectionPreviews.OfList, "lrange");

    public override EventClass Events => EventClass.List;

    public override Acl Category => Acl.List;

    public override string Fault => "List integrity check failed.";

    public override string SizesName => "lists_items";

    public override bool HasCommands => true;

    public override ICollection NewStructure(ValueServices services) => services.Databases.Collections.Lists;

    public override bool Load(ValueServices services, ref CollectionEdit edit, in ValuePart part) =>
        ListParts.Load(services, ref edit, part);

    public override void Digest(ValueDigest digest, ObjectEncoding encoding, ReadOnlySpan<byte> part) =>
        ListParts.Digest(digest, encoding, part);

    public override long SizeOf(Database db, EntryRef entry) => ListView.Of(db.Collections, entry).Count;

    public override void WriteCommands(SnapshotRecord part, CommandEncoder to) => ValueCommands.OfList(part, to);

    internal override RdbCodec NewCodec() => new RdbListCodec();
}
