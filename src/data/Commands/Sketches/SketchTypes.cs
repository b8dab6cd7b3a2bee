using System;
using System.Buffers.Binary;
using Hexad.Keyspace;
using Hexad.Structures;
using Hexad.Wire.Resp;

namespace Hexad.Commands;

/// <summary>What the rows of filters and sketches share: Redis has them all in one module.</summary>
internal abstract class SketchType(ObjectType type, string name, int version) : ModuleType(type, name, version)
{
    public override ServerModule Module { get; } = new("bf", 80800);

    public override string Feature => "sketches";
}

/// <summary>A filter that is written as LOADCHUNK commands, so that neither side is busy with a large one for long.</summary>
internal abstract class ChunkedType(ObjectType type, string name) : SketchType(type, name, version: 4)
{
    public override bool HasCommands => true;

    /// <summary>The name of the command that loads a chunk.</summary>
    public abstract ReadOnlySpan<byte> LoadChunk { get; }

    public override void WriteCommands(SnapshotRecord part, CommandEncoder to)
    {
        var items = new ModuleReader(part.Value);
        if (part.IsFirst) Write(to, part.Key, FilterChunks.AfterHeader, items.Next().Bytes);
        while (!items.IsAtEnd)
        {
            ModuleItem note = items.Next();
            if (note.Tag != ModuleTag.Note) continue;
            ReadOnlySpan<byte> chunk = items.Next().Bytes;
            long end = BinaryPrimitives.ReadInt64LittleEndian(note.Bytes) + chunk.Length;
            if (chunk.ContainsAnyExcept((byte)0)) Write(to, part.Key, FilterChunks.AfterHeader + end, chunk);
        }
    }

    private void Write(CommandEncoder to, ReadOnlySpan<byte> key, long iterator, ReadOnlySpan<byte> chunk)
    {
        ValueCommands.Begin(to, LoadChunk, key, 2);
        to.Add(iterator);
        to.Add(chunk);
    }
}

/// <summary>The row of Bloom filters.</summary>
internal sealed class BloomType() : ChunkedType(ObjectType.Bloom, "MBbloom--")
{
    public override ValuePreview Preview { get; } = new("Bloom filter", null, SketchPreviews.OfBloom, "bf.info");

    public override Acl Category => Acl.Bloom;

    public override ReadOnlySpan<byte> LoadChunk => "BF.LOADCHUNK"u8;

    public override ICollection NewStructure(ValueServices services) => new BloomFilters(services.Databases.Collections.Memory);

    public override ModuleLoader NewLoader(ValueServices services, int version) =>
        new BloomLoader((BloomFilters)services.Databases.Collections.Of(Type));
}

/// <summary>The row of cuckoo filters.</summary>
internal sealed class CuckooType() : ChunkedType(ObjectType.Cuckoo, "MBbloomCF")
{
    public override ValuePreview Preview { get; } = new("cuckoo filter", null, SketchPreviews.OfCuckoo, "cf.info");

    public override Acl Category => Acl.Cuckoo;

    public override ReadOnlySpan<byte> LoadChunk => "CF.LOADCHUNK"u8;

    public override ICollection NewStructure(ValueServices services) => new CuckooFilters(services.Databases.Collections.Memory);

    public override ModuleLoader NewLoader(ValueServices services, int version) =>
        new CuckooLoader((CuckooFilters)services.Databases.Collections.Of(Type));
}

/// <summary>The row of count-min sketches.</summary>
internal sealed class CountMinType() : SketchType(ObjectType.CountMin, "CMSk-TYPE", version: 0)
{
    public override ValuePreview Preview { get; } = new("count-min sketch", null, SketchPreviews.OfCountMin, "cms.info");

    public override Acl Category => Acl.Cms;

    public override ICollection NewStructure(ValueServices services) => new CountMinSketches(services.Databases.Collections.Memory);

    public override ModuleLoader NewLoader(ValueServices services, int version) =>
        new CountMinLoader((CountMinSketches)services.Databases.Collections.Of(Type));
}

/// <summary>The row of top-k sketches.</summary>
internal sealed class TopKType() : SketchType(ObjectType.TopK, "TopK-TYPE", version: 0)
{
    public override ValuePreview Preview { get; } = new("top-k", null, SketchPreviews.OfTopK, "topk.info", "topk.list");

    public override Acl Category => Acl.TopK;

    public override ICollection NewStructure(ValueServices services) => new TopKSketches(services.Databases.Collections.Memory);

    public override ModuleLoader NewLoader(ValueServices services, int version) =>
        new TopKLoader((TopKSketches)services.Databases.Collections.Of(Type));
}

/// <summary>The row of t-digests.</summary>
internal sealed class TDigestType() : SketchType(ObjectType.TDigest, "TDIS-TYPE", version: 0)
{
    public override ValuePreview Preview { get; } = new("t-digest", null, SketchPreviews.OfTDigest, "tdigest.info", "tdigest.quantile");

    public override Acl Category => Acl.TDigest;

    public override ICollection NewStructure(ValueServices services) => new TDigests(services.Databases.Collections.Memory);

    public override ModuleLoader NewLoader(ValueServices services, int version) =>
        new TDigestLoader((TDigests)services.Databases.Collections.Of(Type));
}
