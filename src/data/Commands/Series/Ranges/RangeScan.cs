using System;
using System.Runtime.InteropServices;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>
/// Adds the rows of one series to <see cref="SeriesWork.Rows"/>, piece by piece in the direction of the query.
///
/// The rows show the series as it was at one time. Samples that are appended between two slices are left out. After any other change
/// the scan starts again, and the third attempt takes one slice, however long.
/// </summary>
internal sealed class RangeScan(SeriesWork work)
{
    private const int SlicedAttempts = 2;

    // Finds the numbers around buckets, so that the other reader keeps its piece.
    private readonly SampleReader _around = new(work.Db.Collections.Memory);
    private int _list, _rowsStart, _attempts;
    private long _revision, _emptyBefore, _rowsLeft;

    // What has not been read, and the first timestamp in the direction of the query that no bucket has covered.
    private (long From, long To) _unread;
    private long? _uncovered;
    private TimeBucket? _bucket;
    private Totals _totals;
    private bool _hasBegun;

    private RangeQuery Query => work.Query;

    private bool MustPause => _attempts <= SlicedAttempts ? work.IsSpent : work.Error is not null;

    /// <summary>Prepares for a series, with one of the query's lists of aggregators.</summary>
    public void Begin(int list = 0) => (_list, _rowsStart, _emptyBefore, _attempts) = (list, work.Rows.Length, work.EmptyValues, 0);

    /// <summary>Goes on with what the key holds now. Returns true when all rows are there, false when the slice is spent.</summary>
    public bool Step(ReadOnlySpan<byte> key, TimeSeries series)
    {
        if (_attempts == 0 || series.Revision != _revision) Start(key, series);
        work.Reader.Resume(series);
        _around.Resume(series, _attempts <= SlicedAttempts ? work.SliceEndSteps : long.MaxValue);
        do ReadPiece(work.Reader); while (_rowsLeft > 0 && !MustPause);
        return _rowsLeft == 0 && work.Error is null;
    }

    private void Start(ReadOnlySpan<byte> key, TimeSeries series)
    {
        work.Rows.Truncate(_rowsStart);
        Sample? latest = Query.WantsLatest ? new SeriesLinks(work.Services, work.Db).LatestOf(key, series) : null;
        work.Reader.Open(series, Query.Filter, latest);
        _around.Open(series, Query.Filter, latest);
        (_revision, work.EmptyValues, _rowsLeft, _unread) = (series.Revision, _emptyBefore, Query.Count, (Query.From, Query.To));
        (_bucket, _hasBegun) = (null, false);
        _uncovered = Query.From > Query.To ? null : Query.IsReverse ? Query.To : Query.From;
        _attempts++;
    }

    private void ReadPiece(SampleReader reader)
    {
        (long from, long to) = _unread;
        bool hasPiece = from <= to && (Query.IsReverse ? reader.SeekBackward(to) : reader.SeekForward(from));
        if (!hasPiece || reader.FirstTime > to || reader.LastTime < from)
        {
            if (TryReach(null)) _rowsLeft = 0;
            return;
        }

        if (Query.AggregatorsOf(_list).IsEmpty) Copy(Sample.Between(reader.Samples, from, to));
        else if (reader.FirstTime >= from && reader.LastTime <= Math.Min(to, BucketOf(reader.FirstTime).Last)
            && reader.TryTotals(out Totals whole))
        {
            if (!TryReach(reader.FirstTime)) return;
            Add(whole);
        }
        else if (!TryAggregate(Sample.Between(reader.Samples, from, to))) return;

        Pass(reader.FirstTime, reader.LastTime);
    }

    private void Copy(ReadOnlySpan<Sample> samples)
    {
        int count = (int)Math.Min(samples.Length, _rowsLeft), start = work.Rows.Length;
        work.Append(MemoryMarshal.AsBytes(Query.IsReverse ? samples[^count..] : samples[..count]));
        if (Query.IsReverse) MemoryMarshal.Cast<byte, Sample>(work.Rows.Written[start..]).Reverse();
        _rowsLeft -= count;
    }

    private bool TryAggregate(ReadOnlySpan<Sample> samples)
    {
        while (!samples.IsEmpty)
        {
            if (!TryReach(Query.IsReverse ? samples[^1].Time : samples[0].Time)) return false;
            ReadOnlySpan<Sample> inside = Sample.Between(samples, _bucket!.Value.Start, _bucket.Value.Last);
            if (Query.IsReverse) Add(Totals.Of(inside));
            else _totals.Append(inside);
            Pass(inside[0].Time, inside[^1].Time);
            samples = Query.IsReverse ? samples[..^inside.Length] : samples[inside.Length..];
        }

        return true;
    }

    private void Add(Totals next)
    {
        if (Query.IsReverse) (next, _totals) = (_totals, next);
        _totals.Append(next);
    }

    private void Pass(long first, long last) =>
        _unread = Query.IsReverse ? (_unread.From, first - 1) : last < _unread.To ? (last + 1, _unread.To) : (0, -1);

    private TimeBucket BucketOf(long time) =>
        _bucket is { } open && time >= open.Start && time <= open.Last ? open : Query.Buckets.Around(time);

    // Adds the rows before the bucket of a timestamp, and opens that bucket; with null, adds all that are left. False if it has to stop.
    private bool TryReach(long? time)
    {
        if (_bucket is { } open)
        {
            if (time >= open.Start && time <= open.Last) return true;
            if (!TryAddRow(open, _totals)) return false;
            _bucket = null;
        }

        if ((Query.ReportsEmpty && !TryFillGap(time)) || _rowsLeft == 0) return false;
        if (time is { } next) (_bucket, _totals, _hasBegun) = (Query.Buckets.Around(next), default, true);
        return true;
    }

    // As Redis: there are no empty buckets before the first number of the series, or after its last.
    private bool TryFillGap(long? until)
    {
        if (_uncovered is not { } start) return true;
        if ((!_hasBegun || until is null) && (_around.NumberBefore(start) is null || _around.NumberAfter(start) is null))
            return !_around.IsInterrupted;
        long distance = Math.Abs((until ?? (Query.IsReverse ? Query.From : Query.To)) - start);
        int width = Query.WidthOf(_list);
        if (Math.Min(_rowsLeft, distance / Query.Buckets.Duration) > (SeriesWork.MaxEmptyValues - work.EmptyValues) / width)
        {
            work.Error = SeriesErrors.ManyEmpty;
            return false;
        }

        while (_rowsLeft > 0 && _uncovered is { } time && Query.Buckets.Around(time) is var gap
            && !(until >= gap.Start && until <= gap.Last))
        {
            if (!TryAddRow(gap, default)) return false;
            work.EmptyValues += width;
            if (MustPause) return false;
        }

        return true;
    }

    // False if the slice has ended in the search for a number. Nothing is added then.
    private bool TryAddRow(TimeBucket bucket, in Totals totals)
    {
        AddRow(bucket, totals);
        if (_around.IsInterrupted) return false;
        _uncovered = Query.IsReverse ? (bucket.Start > Query.From ? bucket.Start - 1 : null) : bucket.Last < Query.To ? bucket.End : null;
        return true;
    }

    private void AddRow(TimeBucket bucket, in Totals totals)
    {
        ReadOnlySpan<Aggregator> aggregators = Query.AggregatorsOf(_list);
        bool isReported = Query.ReportsEmpty;
        foreach (Aggregator aggregator in aggregators) isReported |= totals.Values.Feeds(aggregator);
        int bytes = SeriesWork.RowBytes(aggregators.Length);
        if (!isReported || !work.HasRoom(bytes)) return;
        Span<byte> row = work.Rows.Reserve(bytes);
        MemoryMarshal.Write(row, Buckets.Sum(bucket.Start, Query.RowOffset));
        long start = Math.Max(bucket.Start, Query.From);
        for (int i = 0; i < aggregators.Length; i++)
        {
            MemoryMarshal.Write(row[SeriesWork.RowBytes(i)..], aggregators[i] switch
            {
                Aggregator.Twa => _around.WeightedAverage(totals, start, Math.Min(bucket.End, Query.To)),
                Aggregator.Last when totals.Values.Count == 0 => _around.NumberBefore(start)?.Value ?? Sample.NaN,
                var other => totals.ValueOf(other),
            });
        }

        if (_around.IsInterrupted) return;
        work.Rows.Advance(bytes);
        work.Spend(aggregators.Length * SeriesWork.ValueWork);
        _rowsLeft--;
    }
}
