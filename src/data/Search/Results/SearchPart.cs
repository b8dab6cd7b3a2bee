using System;
using System.Collections.Generic;
using System.Linq;
using System.Runtime.InteropServices;

namespace Hexad.Search;

internal sealed record SearchHit(byte[] Key, Placing Placing, double Score)
{
    public byte[]? Payload { get; set; }

    public List<(byte[] Name, byte[] Value)>? Fields { get; set; }

    public List<string>? Explanation { get; set; }
}

/// <summary>The sorted results of FT.SEARCH from some slots; after <see cref="Merge"/>, the page of the whole cluster.</summary>
public sealed class SearchPart
{
    public long Total { get; internal set; }

    public List<string> Warnings { get; } = [];

    public List<QueryProfile> Profiles { get; } = [];

    internal List<SearchHit> Hits { get; } = [];

    /// <summary>For BM25STD.NORM, the greatest score of any match; otherwise 0.</summary>
    internal double MaxScore { get; set; }

    public static SearchPart Merge(SearchRequest request, IReadOnlyList<SearchPart> parts)
    {
        var merged = new SearchPart();
        List<SearchHit> hits = merged.Hits;
        foreach (SearchPart part in parts)
        {
            (merged.Total, merged.MaxScore) = (merged.Total + part.Total, Math.Max(merged.MaxScore, part.MaxScore));
            if (part.Warnings.Count > 0) merged.Warnings.AddRange([.. part.Warnings.Except(merged.Warnings)]);
            merged.Profiles.AddRange(part.Profiles);
            hits.AddRange(part.Hits);
        }

        if (request.Query.Nearest is { Count: var count } && merged.Total > count)
        {
            hits.Sort(static (a, b) =>
                a.Placing.Distance.CompareTo(b.Placing.Distance) is not 0 and int order ? order : KeyOrder.Compare(a.Key, b.Key));
            CollectionsMarshal.SetCount(hits, Math.Min(hits.Count, count));
            (merged.Total, merged.MaxScore) = (count, Math.Min(merged.MaxScore, hits.Select(hit => hit.Score).DefaultIfEmpty().Max()));
            merged.Sort(request.IsDescending);
        }
        else if (parts.Count > 1)
        {
            merged.Sort(request.IsDescending);
        }

        hits.RemoveRange(0, Math.Min(hits.Count, request.Offset));
        CollectionsMarshal.SetCount(hits, Math.Min(hits.Count, request.Limit));
        return merged;
    }

    /// <summary>Null if the bytes are malformed.</summary>
    public static SearchPart? FromBytes(ReadOnlySpan<byte> bytes)
    {
        var from = new Unpacker(bytes);
        var part = new SearchPart { Total = from.Number(), MaxScore = from.Real() };
        for (int left = from.Items(); left > 0; left--) part.Warnings.Add(from.Text());
        for (int left = from.Items(); left > 0; left--) part.Profiles.Add(QueryProfile.Read(ref from));
        for (int hits = from.Items(); hits > 0; hits--)
        {
            var hit = new SearchHit(from.Bytes().ToArray(), new((ulong)from.Number(), from.OptionalBytes(), from.Real()), from.Real())
            {
                Payload = from.OptionalBytes(),
            };
            for (int left = from.Items(); left > 0; left--) (hit.Fields ??= []).Add((from.Bytes().ToArray(), from.Bytes().ToArray()));
            for (int left = from.Items(); left > 0; left--) (hit.Explanation ??= []).Add(from.Text());
            part.Hits.Add(hit);
        }

        return from.IsWhole ? part : null;
    }

    public byte[] ToBytes()
    {
        var to = new Packer();
        to.Number(Total);
        to.Real(MaxScore);
        to.Number(Warnings.Count);
        Warnings.ForEach(to.Text);
        to.Number(Profiles.Count);
        foreach (QueryProfile profile in Profiles) profile.Write(to);
        to.Number(Hits.Count);
        foreach (SearchHit hit in Hits)
        {
            to.Bytes(hit.Key);
            to.Number((long)hit.Placing.Rank);
            to.OptionalBytes(hit.Placing.Text);
            to.Real(hit.Placing.Distance);
            to.Real(hit.Score);
            to.OptionalBytes(hit.Payload);
            to.Number(hit.Fields?.Count ?? 0);
            foreach ((byte[] name, byte[] value) in CollectionsMarshal.AsSpan(hit.Fields))
            {
                to.Bytes(name);
                to.Bytes(value);
            }

            to.Number(hit.Explanation?.Count ?? 0);
            hit.Explanation?.ForEach(to.Text);
        }

        return to.Take();
    }

    private void Sort(bool isDescending) => Hits.Sort((a, b) =>
        a.Placing.CompareTo(b.Placing, isDescending) is not 0 and int order
            ? order
            : KeyOrder.Compare(a.Key, b.Key) * (isDescending ? -1 : 1));
}
