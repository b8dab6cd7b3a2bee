using System;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Structures;
using Hexad.Wire.Resp;

namespace Hexad.Commands;

/// <summary>The row of sorted sets.</summary>
internal sealed class SortedSetType() : DataType(ObjectType.SortedSet, "zset")
{
    public override ValuePreview Preview { get; } = new("sorted set", "member", CollectionPreviews.OfSortedSet, "zrange");

    public override EventClass Events => EventClass.SortedSet;

    public override Acl Category => Acl.SortedSet;

    public override string Fault => "Zset integrity check failed: dup member detected.";

    public override string SizesName => "zsets_items";

    public override bool HasCommands => true;

    public override ICollection NewStructure(ValueServices services) => services.Databases.Collections.SortedSets;

    public override bool Load(ValueServices services, ref CollectionEdit edit, in ValuePart part) =>
        SortedSetParts.Load(services, ref edit, part);

    public override void Digest(ValueDigest digest, ObjectEncoding encoding, ReadOnlySpan<byte> part) =>
        SortedSetParts.Digest(digest, encoding, part);

    public override long SizeOf(Database db, EntryRef entry) => SortedSetView.Of(db.Collections, entry).Count;

    public override void WriteCommands(SnapshotRecord part, CommandEncoder to) => ValueCommands.OfSortedSet(part, to);

    internal override RdbCodec NewCodec() => new RdbSortedSetCodec();
}
