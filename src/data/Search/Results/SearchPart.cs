using System.Collections.Generic;
using System.Runtime.InteropServices;
using Hexad.Structures;
using Hexad.Wire;

namespace Hexad.Search;

internal sealed record SearchHit(byte[] Key, Placing Placing, double Score)
{
    public byte[]? Payload { get; set; }

    public List<(byte[] Name, byte[] Value)>? Fields { get; set; }

    public List<string>? Explanation { get; set; }

    public static SearchHit Unpack(ref FieldReader from)
    {
        var hit = new SearchHit(from.Bytes().ToArray(), new((ulong)from.Number(), from.OptionalBytes(), from.Real()), from.Real())
        {
            Payload = from.OptionalBytes(),
        };
        for (int left = from.Count(); left > 0; left--) (hit.Fields ??= []).Add((from.Bytes().ToArray(), from.Bytes().ToArray()));
        for (int left = from.Count(); left > 0; left--) (hit.Explanation ??= []).Add(from.Utf8Text());
        return hit;
    }

    public void Pack(FieldWriter to)
    {
        to.Bytes(Key);
        to.Number((long)Placing.Rank);
        to.OptionalBytes(Placing.Text);
        to.Real(Placing.Distance);
        to.Real(Score);
        to.OptionalBytes(Payload);
        to.Number(Fields?.Count ?? 0);
        foreach ((byte[] name, byte[] value) in CollectionsMarshal.AsSpan(Fields))
        {
            to.Bytes(name);
            to.Bytes(value);
        }

        to.Number(Explanation?.Count ?? 0);
        foreach (string line in Explanation ?? []) to.Utf8Text(line);
    }
}

/// <summary>The sorted results of FT.SEARCH from some slots; after a <see cref="SearchMerge"/>, the page of the whole cluster.</summary>
public sealed class SearchPart
{
    private FieldWriter? _packed;
    private int _packedCount;

    public long Total { get; internal set; }

    public List<string> Warnings { get; } = [];

    public List<QueryProfile> Profiles { get; } = [];

    internal List<SearchHit> Hits { get; } = [];

    /// <summary>For BM25STD.NORM, the greatest score of any match; otherwise 0.</summary>
    internal double MaxScore { get; set; }

    /// <summary>Adds the warnings that it does not have yet.</summary>
    public void Warn(List<string> warnings)
    {
        foreach (string warning in warnings)
        {
            if (!Warnings.Contains(warning)) Warnings.Add(warning);
        }
    }

    /// <summary>Prepares <see cref="ToBytes"/>. Returns true when that has little left to do.</summary>
    public bool Pack(ref SliceBudget budget)
    {
        if (_packed is null) PackHead(_packed = new FieldWriter());
        while (_packedCount < Hits.Count)
        {
            int before = _packed.Length;
            Hits[_packedCount++].Pack(_packed);
            if (!budget.Spend(1 + (_packed.Length - before) / 1024)) break;
        }

        return _packedCount == Hits.Count;
    }

    public byte[] ToBytes()
    {
        SliceBudget budget = SliceBudget.Unlimited;
        Pack(ref budget);
        byte[] bytes = _packed!.Take();
        (_packed, _packedCount) = (null, 0);
        return bytes;
    }

    /// <summary>Reads what precedes the hits.</summary>
    internal static SearchPart UnpackHead(ref FieldReader from, out int hitCount)
    {
        var part = new SearchPart { Total = from.Number(), MaxScore = from.Real() };
        for (int left = from.Count(); left > 0; left--) part.Warnings.Add(from.Utf8Text());
        for (int left = from.Count(); left > 0; left--) part.Profiles.Add(QueryProfile.Read(ref from));
        hitCount = from.Count();
        return part;
    }

    private void PackHead(FieldWriter to)
    {
        to.Number(Total);
        to.Real(MaxScore);
        to.Number(Warnings.Count);
        foreach (string warning in Warnings) to.Utf8Text(warning);
        to.Number(Profiles.Count);
        foreach (QueryProfile profile in Profiles) profile.Write(to);
        to.Number(Hits.Count);
    }
}
