using System;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>The row of streams. They are written as RESTORE: no other command creates all parts of their consumer groups.</summary>
internal sealed class StreamType() : DataType(ObjectType.Stream, "stream")
{
    public override ValuePreview Preview { get; } = new("stream", "entry", CollectionPreviews.OfStream, "xrange");

    public override EventClass Events => EventClass.Stream;

    public override Acl Category => Acl.Stream;

    public override string Fault =>
        "Stream integrity check failed: Duplicate stream consumer detected, or a group, pending entry or idempotent ID twice, "
        + "or an entry without a consumer, or limits out of range.";

    public override ICollection NewStructure(ValueServices services) => services.Databases.Collections.Streams;

    public override bool Load(ValueServices services, ref CollectionEdit edit, in ValuePart part) =>
        StreamParts.Load(services, ref edit, part);

    public override void Digest(ValueDigest digest, ObjectEncoding encoding, ReadOnlySpan<byte> part) =>
        StreamParts.Digest(digest, encoding, part);

    internal override RdbCodec NewCodec() => new RdbStreamCodec();
}
