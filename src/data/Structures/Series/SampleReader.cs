using System;

namespace Hexad.Structures;

/// <summary>Which samples a reader shows.</summary>
/// <param name="Values">The least and the greatest value; null for any, also NaN.</param>
/// <param name="Times">Timestamps in order; null for any.</param>
public readonly record struct SampleFilter((double Min, double Max)? Values, long[]? Times);

/// <summary>
/// Reads a series piece by piece: a piece is a chunk or the tail. It is decoded only if its samples are asked for, and its header does not
/// rule them out. The reader shows the samples that the series had at <see cref="Open"/>, as long as its revision is the same.
/// </summary>
public sealed unsafe class SampleReader(CollectionMemory memory)
{
    private const int SeekWork = 16, LeastSearchWork = 4 * SampleCodec.MaxSamples;

    private readonly Sample[] _decoded = new Sample[SampleCodec.MaxSamples];
    private TimeSeries _series;
    private SampleFilter _filter;
    private Sample? _extra;
    private long _floor, _newest;
    private IdPosition _at;
    private int _start, _count;

    // The last search in each direction: from where (-1: none yet), and its result. A gap is searched once, not for each of its buckets.
    private (long Until, Sample? Number) _before, _after;

    // The search in each direction that was interrupted: from where (-1: none), and where it goes on.
    private (long From, long At) _pausedBefore, _pausedAfter;
    private long _searchEnd;

    /// <summary>Whether a search for a number has given up since <see cref="Resume"/>. The same search then goes on where it was.</summary>
    public bool IsInterrupted { get; private set; }

    /// <summary>The timestamps that the piece spans, whatever the filter leaves of it.</summary>
    public long FirstTime { get; private set; }

    /// <inheritdoc cref="FirstTime"/>
    public long LastTime { get; private set; }

    /// <summary>The samples of the piece, until the reader moves.</summary>
    public ReadOnlySpan<Sample> Samples
    {
        get
        {
            if (_count < 0) Decode();
            return _decoded.AsSpan(_start, _count);
        }
    }

    /// <summary>Begins to read. <paramref name="extra"/> counts as one more sample, if it is the newest.</summary>
    public SampleReader Open(TimeSeries series, SampleFilter filter = default, Sample? extra = null)
    {
        (_filter, _floor, _newest) = (filter, series.Floor, series.LastTime);
        _extra = extra?.Time > _newest ? extra : null;
        _before = _after = (-1, null);
        _pausedBefore = _pausedAfter = (-1, 0);
        Resume(series);
        return this;
    }

    /// <summary>Goes on after other calls have run: the series may have moved and grown.</summary>
    /// <param name="series">The series.</param>
    /// <param name="searchEnd">The <see cref="CollectionMemory.Steps"/> at which a long search for a number is interrupted.</param>
    public void Resume(TimeSeries series, long searchEnd = long.MaxValue) =>
        (_series, _at, FirstTime, LastTime, _searchEnd, IsInterrupted) = (series, default, 0, -1, searchEnd, false);

    /// <summary>Moves to the first piece that ends at or after a timestamp. False if there is none.</summary>
    public bool SeekForward(long time)
    {
        time = Math.Max(time, _floor);
        if (time >= FirstTime && time <= LastTime) return true;
        if (time > _newest) return time <= _extra?.Time && MoveToExtra();
        return MoveTo(_at.Found && time == LastTime + 1 ? _at.Next : _series.ChunkFrom(time));
    }

    /// <summary>Moves to the last piece that begins at or before a timestamp. False if there is none.</summary>
    public bool SeekBackward(long time)
    {
        if (time >= _extra?.Time) return MoveToExtra();
        time = Math.Min(time, _newest);
        if (time < _floor || !SeekForward(time)) return false;
        if (FirstTime <= time) return true;
        IdPosition earlier = _at.Found ? _at.Previous : IdTrees.Last(_series.Root->Chunks);
        return earlier.Found && MoveTo(earlier);
    }

    /// <summary>The totals of the piece, if they are known without its samples.</summary>
    public bool TryTotals(out Totals totals)
    {
        totals = default;
        if (!_at.Found || _filter.Times is not null || FirstTime < _floor || LastTime < SampleChunk.LastTimeAt(_at)) return false;
        SampleChunk* chunk = SampleChunk.At(_at);
        if (_filter.Values is var (min, max) && !(chunk->NaNs == 0 && chunk->Min >= min && chunk->Max <= max)) return false;
        totals = chunk->TotalsUntil(LastTime);
        return chunk->HasTotals;
    }

    /// <summary>The totals of the samples from one timestamp to another, both included.</summary>
    public Totals TotalsOf(long from, long to)
    {
        Totals totals = default;
        for (long time = from; SeekForward(time) && FirstTime <= to; time = LastTime + 1)
        {
            if (FirstTime >= from && LastTime <= to && TryTotals(out Totals whole)) totals.Append(whole);
            else totals.Append(Sample.Between(Samples, from, to));
            if (LastTime >= to) break;
        }

        return totals;
    }

    /// <summary>The number of samples within the retention. The reader has no filter.</summary>
    public long CountRetained()
    {
        if (_floor == 0) return _series.StoredCount;
        long floor = _floor;
        _floor = 0;
        Resume(_series);
        Moments hidden = TotalsOf(0, floor - 1).Values;
        Open(_series);
        return _series.StoredCount - hidden.Count - hidden.NaNs;
    }

    /// <summary>The first sample at or after a timestamp. The reader has no filter.</summary>
    public Sample? SampleFrom(long time) => SeekForward(time) ? Samples[Sample.CountUpTo(Samples, time - 1)] : null;

    /// <summary>The last sample before a timestamp that is not NaN.</summary>
    public Sample? NumberBefore(long time)
    {
        Sample? found = null;
        long start = _pausedBefore.From == time ? _pausedBefore.At : time - 1, began = memory.Steps;
        for (long at = start; found is null && at >= 0; at = FirstTime - 1)
        {
            if (at < _before.Until && !(at < _before.Number?.Time))
                return (_before = (Math.Max(time, _before.Until), _before.Number)).Number;
            if (Pauses(began, (time, at), ref _pausedBefore)) return null;
            if (!SeekBackward(at)) break;
            ReadOnlySpan<Sample> samples = HasOnlyNaN ? default : Samples;
            for (int i = Sample.CountUpTo(samples, at) - 1; i >= 0 && found is null; i--)
                if (!double.IsNaN(samples[i].Value)) found = samples[i];
        }

        return (_before = (time, found)).Number;
    }

    /// <summary>The first sample after a timestamp that is not NaN.</summary>
    public Sample? NumberAfter(long time)
    {
        Sample? found = null;
        long start = _pausedAfter.From == time ? _pausedAfter.At : time, began = memory.Steps;
        for (long at = start; found is null && at < long.MaxValue; at = LastTime)
        {
            if (_after.Until >= 0 && at >= _after.Until && !(at >= _after.Number?.Time))
                return (_after = (Math.Min(time, _after.Until), _after.Number)).Number;
            if (Pauses(began, (time, at), ref _pausedAfter)) return null;
            if (!SeekForward(at + 1)) break;
            ReadOnlySpan<Sample> samples = HasOnlyNaN ? default : Samples;
            for (int i = Sample.CountUpTo(samples, at); i < samples.Length && found is null; i++)
                if (!double.IsNaN(samples[i].Value)) found = samples[i];
        }

        return (_after = (time, found)).Number;
    }

    /// <summary>The mean height of the line through all numbers, from start to end, given the totals of the samples there.</summary>
    public double WeightedAverage(Totals totals, long start, long end)
    {
        Sample? before = NumberBefore(start), after = NumberAfter(totals.Values.Count > 0 ? totals.Last.Time : start);
        if (totals.Values.Count == 0)
            return before is { } a && after is { } b ? (a.Towards(b, start).Value + a.Towards(b, end).Value) / 2 : Sample.NaN;
        if (before is { } earlier) totals.ExtendBack(earlier, start);
        if (after is { } later) totals.ExtendOn(later, end);
        return totals.ValueOf(Aggregator.Twa);
    }

    private bool HasOnlyNaN => _at.Found && SampleChunk.At(_at)->NaNs == SampleChunk.At(_at)->Count;

    // Each search passes some pieces first, so a short one is never interrupted, and a long one advances.
    private bool Pauses(long began, (long From, long At) search, ref (long From, long At) paused)
    {
        if (memory.Steps < _searchEnd || memory.Steps - began < LeastSearchWork) return false;
        (paused, IsInterrupted) = (search, true);
        return true;
    }

    // No position stands for the tail.
    private bool MoveTo(IdPosition at)
    {
        (_at, _count) = (at, -1);
        FirstTime = at.Found ? SampleChunk.At(at)->First.Time : _series.Tail[0].Time;
        LastTime = at.Found ? Math.Min(_newest, SampleChunk.LastTimeAt(at)) : _newest;
        memory.Steps += SeekWork;
        return true;
    }

    private bool MoveToExtra()
    {
        _decoded[0] = _extra!.Value;
        (_at, _start, _count, FirstTime, LastTime) = (default, 0, 1, _decoded[0].Time, _decoded[0].Time);
        Filter();
        return true;
    }

    private void Decode()
    {
        (_start, _count) = (0, 0);
        if (IsRuledOut()) return;
        Span<Sample> all = _at.Found ? SampleChunk.Decode(SampleChunk.BlockOf(SampleChunk.At(_at)), _decoded) : _series.Tail;
        if (!_at.Found) all.CopyTo(_decoded);
        memory.Steps += all.Length;
        _start = Sample.CountUpTo(all, _floor - 1);
        _count = Sample.CountUpTo(all, _newest) - _start;
        Filter();
    }

    private bool IsRuledOut()
    {
        if (_filter.Times is { } times && Array.BinarySearch(times, FirstTime) is < 0 and var missing
            && (~missing == times.Length || times[~missing] > LastTime)) return true;
        return _at.Found && _filter.Values is var (min, max) && (SampleChunk.At(_at)->Max < min || SampleChunk.At(_at)->Min > max);
    }

    private void Filter()
    {
        if (_filter is { Values: null, Times: null }) return;
        int kept = 0;
        foreach (Sample sample in _decoded.AsSpan(_start, _count))
        {
            if (_filter.Values is var (min, max) && !(sample.Value >= min && sample.Value <= max)) continue;
            if (_filter.Times is null || Array.BinarySearch(_filter.Times, sample.Time) >= 0) _decoded[kept++] = sample;
        }

        (_start, _count) = (0, kept);
    }
}
