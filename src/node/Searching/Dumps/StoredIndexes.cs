// What a snapshot has of search. Other servers skip the AUX fields, and Hexad skips the records of modules after its own catalog.
//
//   before the keys   AUX hexad-search: the catalog with versions and marks;  ft_index0 and scdtype00: the same definitions, for Redis
//   after the keys    AUX hexad-search: parts of the image of each index, and a last one without bytes
//
// An image is taken while writes go on, so it is newer than the keys. That is safe: after a load every document is compared with its key.
using System.Collections.Generic;
using System.Linq;
using Hexad.Commands;
using Hexad.Persistence.Rdb;
using Hexad.Search;
using Hexad.Serving;
using Hexad.Storage;
using Hexad.Wire.Resp;

namespace Hexad.Searching;

/// <summary>The kinds of AUX fields. A reader skips those that it does not know.</summary>
internal enum StoredPart
{
    Catalog,
    Image,
    EndOfImage,
}

/// <summary>Definitions and indexes for snapshots and logs.</summary>
internal sealed class StoredIndexes(NodeState node, NodeCatalog catalog, ClusterCatalog? cluster, LiveIndexes indexes) : IStoredIndexes
{
    public FeatureSet Needs => catalog.IsEmpty || !catalog.Current.HasDefinitions ? default
        : Features.Search.With(indexes.All.Any(static live => live.Entry.HasUnicodeWords) ? Features.UnicodeWords : default);

    public IEnumerable<SearchRecord> Definitions() => catalog.IsEmpty ? [] : RecordsOf(catalog.Current);

    public IEnumerator<SearchRecord>? Images() =>
        indexes.All.Count > 0 && node.Options.SearchSaveIndexes ? ImagesOf([.. indexes.All.Select(live => (live, live.Entry))]) : null;

    public void AddCommand(CommandEncoder commands)
    {
        if (catalog.IsEmpty) return;
        byte[][] command = NodeCatalog.MergeCommand(catalog.Current.Entries);
        commands.Begin(command.Length);
        foreach (byte[] argument in command) commands.Add(argument);
    }

    public IIndexLoad BeginLoad(bool takesImages) => new IndexLoad(node, catalog, indexes, takesImages);

    public void Clear()
    {
        if (!catalog.IsEmpty) catalog.Replace(Catalog.Empty, []);
    }

    public void Reset()
    {
        cluster?.ForgetFlush();
        catalog.Reset();
    }

    private static IEnumerable<SearchRecord> RecordsOf(Catalog definitions)
    {
        yield return Record(StoredPart.Catalog, "", CatalogEntry.Encode(definitions.Entries));
        foreach (SearchRecord record in RedisIndexWriter.Records(definitions)) yield return record;
    }

    // The image of an index whose definition is no longer that of the snapshot gets no end.
    private static IEnumerator<SearchRecord> ImagesOf(List<(LiveIndex Live, CatalogEntry Entry)> all)
    {
        foreach ((LiveIndex live, CatalogEntry entry) in all)
        {
            if (!IsUnchanged() || live.Index.Documents.Count == 0) continue;
            using var saver = new IndexSaver(live.Index);
            while (IsUnchanged() && saver.Next() is { } part) yield return Record(StoredPart.Image, entry.Name, part);
            if (IsUnchanged()) yield return Record(StoredPart.EndOfImage, entry.Name, []);

            bool IsUnchanged() => !live.IsDropped && live.Entry.Fingerprint == entry.Fingerprint;
        }
    }

    private static SearchRecord Record(StoredPart kind, string index, byte[] bytes) =>
        new(default, new TaggedWriter().Number((int)kind).Text(index).Bytes(bytes).ToArray());
}
