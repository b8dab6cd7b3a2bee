using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Searching;

/// <summary>That a shard has been flushed, when its catalog had this clock. A drop for that reason gets the version.</summary>
internal readonly record struct FlushNote(long Clock, long Version)
{
    public bool Concerns(CatalogEntry entry) => entry.Version <= Clock;
}

/// <summary>The answer to a comparison: the buckets in which a catalog differs from the asking node's, and its entries there.</summary>
internal sealed record CatalogDifference(HashSet<int> Buckets, List<CatalogEntry> Entries, FlushNote? Flush)
{
    /// <summary>Whether it is from the owner of slot 0 in a standby. It is written only if set.</summary>
    public bool IsOfSource { get; init; }

    /// <summary>It has whole buckets, and no further one after <paramref name="enough"/> entries.</summary>
    public static CatalogDifference Of(
        Catalog catalog, ReadOnlySpan<long> otherDigests, FlushNote? flush, int enough, bool isOfSource = false)
    {
        HashSet<int> differing = [];
        for (int bucket = 0; bucket < Catalog.BucketCount; bucket++)
            if (catalog.Digests[bucket] != otherDigests[bucket]) differing.Add(bucket);
        ILookup<int, CatalogEntry> entries = catalog.In(differing).ToLookup(static entry => entry.Bucket);
        var difference = new CatalogDifference([], [], flush) { IsOfSource = isOfSource };
        foreach (int bucket in differing.Order().TakeWhile(_ => difference.Entries.Count < enough))
        {
            difference.Buckets.Add(bucket);
            difference.Entries.AddRange(entries[bucket]);
        }

        return difference;
    }

    /// <summary>Null if the bytes are damaged.</summary>
    public static CatalogDifference? Read(byte[] bytes)
    {
        var reader = new TaggedReader(bytes);
        FlushNote? flush = reader.Flag() ? new FlushNote(reader.Number(), reader.Number()) : null;
        HashSet<int> buckets = [.. reader.List(() => reader.UpTo(Catalog.BucketCount - 1))];
        List<CatalogEntry>? entries = CatalogEntry.Decode(reader.Bytes());
        bool isOfSource = !reader.IsDone && reader.Flag();
        return entries is not null && reader.IsDone ? new(buckets, entries, flush) { IsOfSource = isOfSource } : null;
    }

    /// <summary>
    /// The newest state of all definitions, and the entries that some shard lacks. The catalog of the node that has asked counts only
    /// as far as a shard has confirmed it.
    /// </summary>
    public static (Catalog Whole, List<CatalogEntry> Lacking) Combine(Catalog own, IReadOnlyList<CatalogDifference> shards)
    {
        List<CatalogEntry> disputed = [.. own.In(shards.SelectMany(static shard => shard.Buckets).ToHashSet())];
        List<Catalog> all = [.. shards
            .Select(shard => Catalog.Empty.Merge(disputed.Where(entry => !shard.Buckets.Contains(entry.Bucket)).Concat(shard.Entries)))];
        Catalog newest = all.Aggregate(static (merged, next) => merged.Merge(next.Entries));
        return (own.Overwrite(disputed.Select(static entry => entry.Dropped)).Merge(newest.Entries),
            all.Count == 1 ? [] : [.. newest.Entries.Where(entry => all.Exists(catalog => catalog.Lacks(entry)))]);
    }

    /// <summary>The marks for the definitions that are older than a flush of every shard.</summary>
    public static List<CatalogEntry> DropsOf(Catalog whole, IReadOnlyList<CatalogDifference> shards)
    {
        if (shards.Any(static shard => shard.Flush is null)) return [];
        List<FlushNote> notes = [.. shards.Select(static shard => shard.Flush!.Value)];
        var first = new FlushNote(notes.Min(static note => note.Clock), notes.Min(static note => note.Version));
        return [.. whole.Definitions.Where(first.Concerns).Select(entry => entry.Dropped with { Version = first.Version })];
    }

    public byte[] ToBytes()
    {
        TaggedWriter writer = new TaggedWriter().Flag(Flush is not null);
        if (Flush is { } flush) writer.Number(flush.Clock).Number(flush.Version);
        writer.List([.. Buckets], bucket => writer.Number(bucket)).Bytes(CatalogEntry.Encode(Entries));
        return (IsOfSource ? writer.Flag(true) : writer).ToArray();
    }
}
