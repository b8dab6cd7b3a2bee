using System;
using System.Linq;

namespace Hexad.Backup;

/// <summary>Decides when a continuous backup takes a snapshot.</summary>
public sealed class SnapshotSchedule(long everyMs, HistoryFolder? folder = null)
{
    private const int FirstRetryMs = 1000, MaxRetryMs = 600_000;

    // A restore replays at most this many times the size of its snapshot, or these segments.
    private const int MaxReplayRatio = 4, MinReplaySegments = 16;

    private (long Era, HistorySnapshot? Last) _failedAfter;
    private long _retryAt, _retryMs;
    private (long First, long End, long Bytes) _measured;

    /// <summary>Whether one begins now.</summary>
    /// <param name="span">The span that is being written.</param>
    /// <param name="lastBytes">The size of its last snapshot.</param>
    /// <param name="isOutdated">Whether the options or settings in that snapshot have changed.</param>
    /// <param name="nowMs">The monotonic clock.</param>
    public bool IsDue(HistorySpan span, long lastBytes, bool isOutdated, long nowMs)
    {
        if (_failedAfter == StateOf(span) && nowMs < _retryAt) return false;
        if (folder?.Spool?.LacksRoomFor(lastBytes) == true) return false;
        if (span.Snapshots is not [.., var last]) return true;
        long maxSegments = Math.Max(MinReplaySegments, MaxReplayRatio * lastBytes / HistoryWriter.SegmentBytes);
        return span.Last >= last.Stamp
            && (isOutdated || span.Last - last.Stamp >= everyMs || FullSegmentsIn(last.Start.Segment, span.End.Segment) > maxSegments);
    }

    /// <summary>Notes a failure, and returns the time until the next attempt. A success or the end of the span starts it anew.</summary>
    public long Fail(HistorySpan span, long nowMs)
    {
        _retryMs = _failedAfter == StateOf(span) ? Math.Min(2 * _retryMs, MaxRetryMs) : FirstRetryMs;
        (_failedAfter, _retryAt) = (StateOf(span), nowMs + _retryMs);
        return _retryMs;
    }

    // Those of a spool are shorter.
    private long FullSegmentsIn(long first, long end)
    {
        if (folder?.Spool is not { } spool) return end - first;
        if ((_measured.First, _measured.End) != (first, end))
            _measured = (first, end, folder.Segments(first, end - 1).Sum(path => spool.LengthOf(path) ?? 0));
        return _measured.Bytes / HistoryWriter.SegmentBytes;
    }

    private static (long, HistorySnapshot?) StateOf(HistorySpan span) => (span.Era, span.Snapshots is [.., var last] ? last : null);
}
