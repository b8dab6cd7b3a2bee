using System;
using System.Collections.Generic;
using Hexad.Keyspace;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>Fills a page with the part of a value that begins at a position. Any numbers are a valid position; none is the start.</summary>
internal delegate void PageFiller(ValuePage page, Database db, EntryRef entry, ReadOnlySpan<ulong> from);

/// <summary>
/// How the values of one type are shown. A preview changes nothing: it counts no hit, keeps the access time, and removes nothing that has
/// expired.
/// </summary>
public sealed class ValuePreview
{
    private static readonly Dictionary<ObjectType, ValuePreview> ByType = new()
    {
        [ObjectType.String] = new("string", "byte", CollectionPreviews.OfString, "get"),
        [ObjectType.List] = new("list", "element", CollectionPreviews.OfList, "lrange"),
        [ObjectType.Set] = new("set", "member", CollectionPreviews.OfSet, "smembers"),
        [ObjectType.SortedSet] = new("sorted set", "member", CollectionPreviews.OfSortedSet, "zrange"),
        [ObjectType.Hash] = new("hash", "field", CollectionPreviews.OfHash, "hgetall"),
        [ObjectType.Stream] = new("stream", "entry", CollectionPreviews.OfStream, "xrange"),
        [ObjectType.Array] = new("array", "element", CollectionPreviews.OfArray, "arscan"),
        [ObjectType.VectorSet] = new("vector set", "element", CollectionPreviews.OfVectorSet, "vrange", "vemb", "vgetattr"),
        [ObjectType.Json] = new("JSON", null, JsonPreview.Fill, "json.get"),
        [ObjectType.Bloom] = new("Bloom filter", null, SketchPreviews.OfBloom, "bf.info"),
        [ObjectType.Cuckoo] = new("cuckoo filter", null, SketchPreviews.OfCuckoo, "cf.info"),
        [ObjectType.CountMin] = new("count-min sketch", null, SketchPreviews.OfCountMin, "cms.info"),
        [ObjectType.TopK] = new("top-k", null, SketchPreviews.OfTopK, "topk.info", "topk.list"),
        [ObjectType.TDigest] = new("t-digest", null, SketchPreviews.OfTDigest, "tdigest.info", "tdigest.quantile"),
    };

    private readonly PageFiller _fill;

    private ValuePreview(string title, string? unit, PageFiller fill, params string[] commands) =>
        (Title, Unit, _fill, Commands) = (title, unit, fill, commands);

    /// <summary>The name of the type for people.</summary>
    public string Title { get; }

    /// <summary>What <see cref="DataType.SizeOf"/> counts; null if that number means nothing to people.</summary>
    public string? Unit { get; }

    /// <summary>The commands that reveal what the preview shows. A user needs all of them for the key.</summary>
    public IReadOnlyList<string> Commands { get; }

    /// <summary>The preview of a type; null for one that was added from outside this assembly.</summary>
    public static ValuePreview? Of(ObjectType type) => ByType.GetValueOrDefault(type);

    /// <summary>The page that begins at the <see cref="ValuePage.Next"/> of the one before.</summary>
    public ValuePage Read(Database db, EntryRef entry, ReadOnlySpan<ulong> from)
    {
        var page = new ValuePage();
        _fill(page, db, entry, from);
        return page;
    }

    /// <summary>One number of a position.</summary>
    internal static ulong At(ReadOnlySpan<ulong> from, int index = 0) => index < from.Length ? from[index] : 0;

    /// <summary>The first number of a position as an index, which is at most <paramref name="count"/>.</summary>
    internal static long IndexIn(ReadOnlySpan<ulong> from, long count) => (long)Math.Min(At(from), (ulong)count);
}
