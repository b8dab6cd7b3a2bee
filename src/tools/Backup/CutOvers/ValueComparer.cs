using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Backup;

/// <summary>Compares the values and expirations of keys on both sides, in pages of a few megabytes.</summary>
internal sealed class ValueComparer(PrimaryReader source, ImportTarget target, ScratchServer scratch)
{
    private const int FirstPageKeys = 16, MaxPageKeys = 2000, PageBytes = 2 << 20, LargeBytes = 1 << 20;

    private readonly Dictionary<SourceKey, int> _large = [];
    private int _pageKeys;

    /// <summary>The length that a value had when it was last compared; 0 unless it is large.</summary>
    public int KnownBytesOf(SourceKey key) => _large.GetValueOrDefault(key);

    /// <summary>The length of each page depends on the values of the one before it.</summary>
    public IEnumerable<SourceKey[]> Pages(IEnumerable<SourceKey> keys)
    {
        _pageKeys = FirstPageKeys;
        List<SourceKey> page = [];
        foreach (SourceKey key in keys)
        {
            page.Add(key);
            if (page.Count < _pageKeys && KnownBytesOf(key) == 0) continue;
            yield return [.. page];
            page.Clear();
        }

        if (page.Count > 0) yield return [.. page];
    }

    public SourceKey[] Differing(SourceKey[] keys)
    {
        DumpedValue[] theirs = Array.ConvertAll(source.Read(keys), Comparable), ours = Array.ConvertAll(target.Read(keys), Comparable);
        bool isLong = theirs.Sum(static value => (long)value.Payload.Bytes.Length) > PageBytes;
        _pageKeys = Math.Clamp(isLong ? _pageKeys / 2 : Math.Max(_pageKeys, keys.Length * 2), 1, MaxPageKeys);
        foreach ((SourceKey key, DumpedValue value) in keys.Zip(theirs))
        {
            if (value.Payload.Bytes.Length >= LargeBytes) _large[key] = value.Payload.Bytes.Length;
            else _large.Remove(key);
        }

        int[] unclear = [.. Enumerable.Range(0, keys.Length)
            .Where(i => ours[i].Deadline.Integer != theirs[i].Deadline.Integer || !BytesOf(ours[i]).SequenceEqual(BytesOf(theirs[i])))];
        if (unclear.Length == 0) return [];
        return [.. unclear.Zip(Digests(ours, unclear), Digests(theirs, unclear)).Where(static it => it.Second != it.Third)
            .Select(it => keys[it.First])];
    }

    private static ReadOnlySpan<byte> BytesOf(DumpedValue value) =>
        value.Payload.Bytes.AsSpan(0, Math.Max(0, value.Payload.Bytes.Length - ValueParts.FooterBytes));

    private DumpedValue Comparable(DumpedValue value) =>
        source.HasDeadlines || value.Deadline.Integer < 0 ? value : value with { Deadline = Reply.Number(1) };

    // Equal values can have different encodings. Redis notifies no replica of a consumer that has found nothing to read or claim.
    private (string Type, string Text)[] Digests(DumpedValue[] values, int[] chosen)
    {
        byte[][] names = Array.ConvertAll(chosen, static i => SourceCommand.Word($"{i}"));
        scratch.Call("FLUSHALL");
        scratch.Run(chosen.Zip(names, (i, name) => values[i].WriteTo(new SourceKey(0, name))));
        return ValueDigests.Of(scratch.Node, names, countsIdleConsumers: false)
            ?? throw new ImportException("The values cannot be compared.");
    }
}
