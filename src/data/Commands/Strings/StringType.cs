using System;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Structures;
using Hexad.Wire.Resp;

namespace Hexad.Commands;

/// <summary>The row of strings.</summary>
internal sealed class StringType() : DataType(ObjectType.String, "string")
{
    public override ValuePreview Preview { get; } = new("string", "byte", CollectionPreviews.OfString, "get");

    public override EventClass Events => EventClass.String;

    public override Acl Category => Acl.String;

    public override string Fault => "";

    public override string SizesName => "strings_sizes";

    public override bool HasCommands => true;

    public override ICollection? NewStructure(ValueServices services) => null;

    public override bool Load(ValueServices services, ref CollectionEdit edit, in ValuePart part) =>
        throw new NotSupportedException("Strings are not built in parts");

    public override void Digest(ValueDigest digest, ObjectEncoding encoding, ReadOnlySpan<byte> part) => digest.Mix(part);

    public override long SizeOf(Database db, EntryRef entry) => entry.StringLength;

    public override void WriteCommands(SnapshotRecord part, CommandEncoder to) => ValueCommands.OfString(part, to);

    internal override RdbCodec NewCodec() => new RdbStringCodec();
}
