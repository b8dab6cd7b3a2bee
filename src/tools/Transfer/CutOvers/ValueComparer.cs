using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Transfer;

/// <summary>Compares the values and expirations of keys on both sides, in pages of a few megabytes.</summary>
internal sealed class ValueComparer(PrimaryReader source, ImportTarget target, ScratchServer scratch)
{
    private const int FirstPageKeys = 16, MaxPageKeys = 2000, PageBytes = 2 << 20, LargeBytes = 1 << 20;

    private readonly Dictionary<SourceKey, long> _msOfLarge = [];
    private int _pageKeys;

    public IEnumerable<SourceKey> LargeKeys => _msOfLarge.Keys;

    /// <summary>How long the last comparison of a value took; 0 unless it is large.</summary>
    public long MeasuredMsOf(SourceKey key) => _msOfLarge.GetValueOrDefault(key);

    /// <summary>The length of each page depends on the values of the one before it.</summary>
    public IEnumerable<SourceKey[]> Pages(IEnumerable<SourceKey> keys)
    {
        _pageKeys = FirstPageKeys;
        List<SourceKey> page = [];
        foreach (SourceKey key in keys)
        {
            page.Add(key);
            if (page.Count < _pageKeys && !_msOfLarge.ContainsKey(key)) continue;
            yield return [.. page];
            page.Clear();
        }

        if (page.Count > 0) yield return [.. page];
    }

    public SourceKey[] Differing(SourceKey[] keys)
    {
        long beganMs = Ambient.NowMs;
        DumpedValue[] theirs = Array.ConvertAll(source.Read(keys), Comparable), ours = Array.ConvertAll(target.Read(keys), Comparable);
        SourceKey[] differing = Differing(keys, ours, theirs);
        long tookMs = Ambient.NowMs - beganMs, bytes = theirs.Sum(static value => (long)value.Payload.Bytes.Length);
        _pageKeys = Math.Clamp(bytes > PageBytes ? _pageKeys / 2 : Math.Max(_pageKeys, keys.Length * 2), 1, MaxPageKeys);
        foreach ((SourceKey key, DumpedValue value) in keys.Zip(theirs))
        {
            if (value.Payload.Bytes.Length >= LargeBytes) _msOfLarge[key] = tookMs * value.Payload.Bytes.Length / bytes;
            else _msOfLarge.Remove(key);
        }

        return differing;
    }

    private SourceKey[] Differing(SourceKey[] keys, DumpedValue[] ours, DumpedValue[] theirs)
    {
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
