using System;
using System.Linq;
using Hexad.Keyspace;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>The previews of filters and sketches. Most keep no items, so there are only their dimensions and counts to show.</summary>
internal static class SketchPreviews
{
    // Larger ones would take too long to sort.
    private const int MaxSortedItems = 2000;

    public static void OfBloom(ValuePage page, Database db, EntryRef entry, ReadOnlySpan<ulong> from)
    {
        int layers = SketchTables.TableCountOf(entry.Root);
        page.Fact("Items", BloomFilters.HeadOf(entry.Root).Count);
        page.Fact("Capacity", Enumerable.Range(0, layers).Sum(layer => BloomFilters.LayerOf(entry.Root, layer).Capacity));
        page.Fact("Filters", layers);
    }

    public static void OfCuckoo(ValuePage page, Database db, EntryRef entry, ReadOnlySpan<ulong> from)
    {
        CuckooHead head = CuckooFilters.HeadOf(entry.Root);
        page.Fact("Items", head.Count);
        page.Fact("Deleted items", head.Deletions);
        page.Fact("Buckets", head.BucketCount);
        page.Fact("Bucket size", head.BucketSize);
        page.Fact("Filters", SketchTables.TableCountOf(entry.Root));
    }

    public static void OfCountMin(ValuePage page, Database db, EntryRef entry, ReadOnlySpan<ulong> from)
    {
        CountMinHead head = CountMinSketches.HeadOf(entry.Root);
        page.Fact("Total count", head.Total);
        page.Fact("Width", head.Width);
        page.Fact("Depth", head.Depth);
    }

    public static void OfTopK(ValuePage page, Database db, EntryRef entry, ReadOnlySpan<ulong> from)
    {
        nint root = entry.Root;
        TopKHead head = TopKSketches.HeadOf(root);
        page.Fact("K", head.K);
        page.Fact("Width", head.Width);
        page.Fact("Depth", head.Depth);
        page.Fact("Decay", head.Decay);
        page.Columns = ["Item", "Count"];
        int[]? order = head.K > MaxSortedItems ? null
            : [.. Enumerable.Range(0, (int)head.K).OrderByDescending(place => TopKSketches.CountAt(root, place))];
        for (int i = (int)ValuePreview.IndexIn(from, head.K); i < head.K && !CollectionPreviews.EndsBefore(page, (ulong)i); i++)
        {
            int place = order?[i] ?? i;
            page.Spend(1);
            if (TopKSketches.CountAt(root, place) == 0) continue;
            page.Add(TopKSketches.NameAt(root, place));
            page.AddNumber(TopKSketches.CountAt(root, place));
        }
    }

    public static void OfTDigest(ValuePage page, Database db, EntryRef entry, ReadOnlySpan<ulong> from)
    {
        TDigestHead head = TDigests.HeadOf(entry.Root);
        page.Fact("Observations", head.Weight);
        page.Fact("Compression", head.Compression);
        if (head.Weight == 0) return;
        page.Fact("Minimum", head.Min);
        page.Fact("Maximum", head.Max);
        if (head.Count > MaxSortedItems) return;
        page.Columns = ["Quantile", "Value"];
        using Distribution all = TDigests.Read(entry.Root);
        foreach (double share in (ReadOnlySpan<double>)[0.01, 0.1, 0.25, 0.5, 0.75, 0.9, 0.99, 0.999])
        {
            page.AddNumber(share);
            page.AddNumber(all.Quantile(share));
        }
    }
}
