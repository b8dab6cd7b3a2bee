// The items of TSDB-TYPE, with the version that added them:
//
//   key, retention, chunk size, flags, last timestamp, last value, count of samples, duplicate policy (3), whether it has a source,
//   [source], the two limits of IGNORE (8), count of labels, (name, value) …, count of rules, rule …, count of chunks, chunk …
//
//   rule     see SavedRule
//   chunk    see GorillaChunk; or first timestamp, count, bytes, and a string of 16 bytes for each sample
using System;
using System.Collections.Generic;
using System.Runtime.InteropServices;

namespace Hexad.Structures;

/// <summary>
/// Builds a series from saved items, which nobody has checked. The key, the last sample and the total count are not used.
/// </summary>
public sealed class SeriesReader
{
    /// <summary>The versions of RedisTimeSeries 1.4 and 8.8.</summary>
    public const int OldestVersion = 2, NewestVersion = 9;

    internal const uint PlainFlag = 1, CompressedFlag = 2;

    // A chunk of Redis has up to 1 MB, and a little more after updates.
    private const int MaxChunkBytes = 16 * 1024 * 1024;

    private readonly SeriesStore _store;
    private readonly int _version;
    private readonly long[] _numbers = new long[GorillaChunk.Numbers];
    private readonly List<Sample> _pending = [];
    private readonly List<byte> _labels = [];
    private readonly IEnumerator<string> _groups;
    private TimeSeries _series;
    private byte[] _text = [];
    private int _index;
    private long _lastTime = -1;
    private bool _isOver;

    public SeriesReader(SeriesStore store, int version)
    {
        (_store, _version) = (store, version);
        _groups = ReadSeries().GetEnumerator();
        _groups.MoveNext();
    }

    public bool IsComplete { get; private set; }

    /// <summary>Takes the next item. Returns false if the value is damaged.</summary>
    public bool Take(TimeSeries series, in ModuleItem item)
    {
        if (_isOver) return false;
        _series = series;
        char kind = _groups.Current[_index];
        if (item.Tag != (kind == 'u' ? ModuleTag.Unsigned : kind == 'd' ? ModuleTag.Double : ModuleTag.String)) return false;
        if (kind == 's') _text = item.Bytes.ToArray();
        else if (kind is 'u' or 'd') _numbers[_index] = item.Signed;
        else if (!(kind == 'l' ? TakeLabel(item.Bytes) : TakeChunk(item.Bytes))) return false;
        if (++_index < _groups.Current.Length) return true;
        (_index, _isOver) = (0, !_groups.MoveNext());
        Array.Clear(_numbers);
        return !_isOver || IsComplete;
    }

    // Yields the kinds of the next items, and goes on when they have come: u and d are numbers, s is a string, l one of a label, and c that
    // of a chunk. It ends early if the value is damaged.
    private IEnumerable<string> ReadSeries()
    {
        yield return _version < 3 ? "suuuudu" : "suuuuduu";
        if (_numbers[1] < 0 || _numbers[2] is <= 0 or > int.MaxValue || (ulong)_numbers[7] > (ulong)DuplicatePolicy.Sum) yield break;
        var settings =
            new SeriesSettings(_numbers[1], 0, 0, (int)_numbers[2], (DuplicatePolicy)_numbers[7], (_numbers[3] & PlainFlag) != 0);
        yield return "u";
        if (_numbers[0] != 0)
        {
            yield return "s";
            _store.SetSource(_series, _text);
        }

        if (_version >= 8)
        {
            yield return "ud";
            settings = settings with { IgnoredTime = _numbers[0], IgnoredChange = BitConverter.Int64BitsToDouble(_numbers[1]) };
        }

        _store.Alter(_series, settings);
        yield return "u";
        if ((ulong)_numbers[0] > TimeSeries.MaxLabels) yield break;
        for (long left = _numbers[0]; left > 0; left--) yield return "ll";
        _store.SetLabels(_series, CollectionsMarshal.AsSpan(_labels));
        yield return "u";
        long ruleCount = _numbers[0];
        if ((ulong)ruleCount > TimeSeries.MaxRules) yield break;
        for (int i = 0; i < ruleCount; i++)
        {
            foreach (string group in ReadRule()) yield return group;
            if (_series.Rules.Length == i) yield break;
        }

        yield return "u";
        for (ulong left = (ulong)_numbers[0]; left > 0; left--) yield return settings.IsPlain ? "uuuc" : "uuuuuuuuuuc";
        _store.Samples.SetEnd(_series, CollectionsMarshal.AsSpan(_pending));
        IsComplete = true;
    }

    private IEnumerable<string> ReadRule()
    {
        yield return _version < 6 ? "su" : "suu";
        (byte[] destination, var buckets) = (_text, new Buckets(_numbers[1], _numbers[2]));
        yield return _version < 9 ? "uu" : "uuu";
        if (buckets.Duration <= 0 || buckets.Alignment < 0 || _numbers[0] is <= 0 or > (long)Aggregator.CountAll) yield break;
        var rule = new CompactionRule((Aggregator)_numbers[0], buckets);
        (long start, bool isFed) = (_numbers[1], _version < 9 || _numbers[2] != 0);
        yield return SavedRule.ItemsOf(rule.Aggregator, _version);
        SavedRule.Restore(ref rule, start, isFed, _numbers);
        if (_series.RuleFor(destination) < 0) _store.AddRule(_series, rule, destination);
    }

    private bool TakeLabel(ReadOnlySpan<byte> text)
    {
        int length = text.Length;
        if (length > TimeSeries.MaxLabelBytes - sizeof(int) - _labels.Count) return false;
        _labels.AddRange(MemoryMarshal.AsBytes(new ReadOnlySpan<int>(in length)));
        _labels.AddRange(text);
        return true;
    }

    // The samples of the last chunk so far are pending, since those of the very last one become the tail.
    private bool TakeChunk(ReadOnlySpan<byte> bytes)
    {
        long count = _numbers[1];
        if (count == 0) return true;
        if (count < 0 || bytes.Length > MaxChunkBytes) return false;
        Flush();
        if (_series.Settings.IsPlain)
        {
            if (count > bytes.Length / Sample.Bytes) return false;
            for (int i = 0; i < count; i++)
                if (!TryAdd(MemoryMarshal.Read<Sample>(bytes[(i * Sample.Bytes)..]))) return false;
            return true;
        }

        var first = new Sample(_numbers[4], BitConverter.Int64BitsToDouble(_numbers[3]));
        if (!TryAdd(first)) return false;
        for (var chunk = new GorillaChunk(bytes, first); count > 1; count--)
            if (!TryAdd(chunk.Next()) || chunk.BitsRead > bytes.Length * 8) return false;
        return true;
    }

    private bool TryAdd(Sample sample)
    {
        if (sample.Time <= _lastTime) return false;
        if (_pending.Count == SampleCodec.MaxSamples) Flush();
        _pending.Add(sample);
        _lastTime = sample.Time;
        return true;
    }

    private void Flush()
    {
        _store.Samples.AddChunk(_series, CollectionsMarshal.AsSpan(_pending));
        _pending.Clear();
    }
}
