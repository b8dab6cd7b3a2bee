using System.IO;
using System.Linq;
using Hexad.ChangeRules;
using Hexad.Client;

namespace Hexad.Backup;

/// <summary>Compares the end of the history in a directory with that in its bucket.</summary>
internal static class HistoryEnds
{
    /// <summary>False if the directory has been emptied or set back, so that its next index would delete or garble the bucket's.</summary>
    public static bool Continues(HistoryFolder folder, HistoryIndex local, HistoryIndex stored)
    {
        HistoryPlace end = stored.Spans[^1].End;
        if ((stored.Id is not null && local.Id != stored.Id) || local.Spans.All(span => span.End.Segment < end.Segment)) return false;
        // Retention may have dropped that segment.
        if (local.Spans.FirstOrDefault(span => span.HasSegment(end.Segment)) is not { } same) return true;
        if (same.Snapshots[0].Start.Position > end.Position || same.End.Position < end.Position) return false;
        string path = folder.SegmentOf(end.Segment);
        long? length = same.End.Segment == end.Segment ? same.End.Length : Files.StatusOf(path)?.Length;
        return length == end.Length || !Files.Exists(path) || PositionAt(folder, end) == end.Position;
    }

    /// <summary>A span whose last segment was lost before all of it was uploaded ends where the bucket has it.</summary>
    public static HistorySpan WithoutLostEnd(HistoryFolder folder, HistorySpan span, HistoryIndex? stored) =>
        stored?.Spans.FirstOrDefault(it => it.End.Segment == span.End.Segment) is { } sent
        && !Files.Exists(folder.SegmentOf(span.End.Segment)) ? span with { End = sent.End } : span;

    /// <summary>The index without the newest segment of its open span; null unless that is wholly behind the bucket's end.</summary>
    /// <param name="folder">A spool. The bucket ends in its oldest segment, unless <paramref name="stored"/> knows better.</param>
    /// <param name="local">Its index.</param>
    /// <param name="stored">The bucket's, if it is known.</param>
    public static HistoryIndex? Shortened(HistoryFolder folder, HistoryIndex local, HistoryIndex? stored)
    {
        if (local.Spans is not [.., { Ending: SpanEnding.None } span]) return null;
        long segment = span.End.Length > 0 ? span.End.Segment : span.End.Segment - 1;
        while (Files.StatusOf(folder.SegmentOf(segment))?.Length == 0) segment--;
        if (segment <= stored?.Spans[^1].End.Segment || !span.HasSegment(segment - 1) || !Files.Exists(folder.SegmentOf(segment - 1)))
            return null;
        var start = new HistoryPlace(default, segment);
        return PositionAt(folder, start) is not { } position ? null : local.WithLast(span with
        {
            End = start with { Position = position },
            Snapshots = [.. span.Snapshots.Where(snapshot => snapshot.Start.Segment < segment)],
        });
    }

    private static ChangePosition? PositionAt(HistoryFolder folder, HistoryPlace place)
    {
        using Stream file = folder.Open(folder.SegmentOf(place.Segment));
        file.Position = place.Length;
        return ChangeBlock.Read(file)?.After;
    }
}
