using System;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>
/// Streams, in the forms that <see cref="RdbStreamReader"/> describes. Versions below 11 do not have the time when a consumer was
/// last active.
/// </summary>
internal sealed class RdbStreamCodec : RdbCodec
{
    private static readonly RdbFormat[] KnownFormats =
    [
        new(RdbType.StreamListpacks, ObjectEncoding.Stream),
        new(RdbType.StreamListpacks2, ObjectEncoding.Stream),
        new(RdbType.StreamListpacks3, ObjectEncoding.Stream),
        new(RdbType.StreamListpacks4, ObjectEncoding.Stream, Only: RdbFlavour.Redis),
        new(RdbType.StreamListpacks5, ObjectEncoding.Stream, Only: RdbFlavour.Redis),
    ];

    private readonly RdbStreamReader _reader = new();

    public override ObjectType Type => ObjectType.Stream;

    public override RdbFormat[] Formats => KnownFormats;

    public override byte CodeOf(ObjectEncoding encoding, RdbForm form) =>
        encoding == ObjectEncoding.ExtendedStream ? RdbType.StreamListpacks5
        : form.IsOf72 ? RdbType.StreamListpacks3
        : RdbType.StreamListpacks2;

    public override void Write(RdbBuffer buffer, RdbForm form, ObjectEncoding encoding, ReadOnlySpan<byte> part) =>
        RdbStreamWriter.Part(buffer, part, withActiveTimes: form.IsOf72 || encoding == ObjectEncoding.ExtendedStream);

    public override long BeginRead(RdbFormat format, ref RdbCursor cursor)
    {
        _reader.Begin(format.Code, ref cursor);
        return 1;
    }

    public override bool Read(RdbFormat format, ref RdbCursor cursor, RdbScratch scratch, ElementBuffer items) =>
        !_reader.Read(ref cursor, scratch.First, items) && cursor.IsGood;
}
