// A successor reads the nodes' logs from the last stamp in the bucket, the seam, and takes its first snapshot meanwhile:
//
//   predecessor   snapshot ─────────────┼╌╌╌╌      it may have written on
//   successor                           ├──────────── snapshot ──────────▶
//   spliced       snapshot ─────────────┼──────────── snapshot ──────────▶
//
// So the successor's copy can be restored by itself from its snapshot on, and with the predecessor's also for the times between.
using System.Linq;
using Hexad.ChangeRules;

namespace Hexad.Backup;

/// <summary>Makes one span of two that different writers have read from the same stream.</summary>
internal static class SpanSplice
{
    /// <summary>The position behind which another writer continues a span.</summary>
    public static ChangePosition SeamOf(HistorySpan span) => ChangePosition.EndOf(span.Last);

    /// <summary>A span with all times of both, and those between; null if the later one does not continue the earlier.</summary>
    public static HistorySpan? Of(HistorySpan earlier, HistorySpan later)
    {
        // Any other ending means another stream, or a missing file.
        if (SpanEndings.Between(earlier, later) != SpanEnding.Gap) return null;
        ChangePosition seam = later.Snapshots[0].Start.Position;
        if (!seam.EndsStamp || seam.Stamp > earlier.Last || later.Last < earlier.Last) return null;
        HistorySnapshot[] before = [.. earlier.Snapshots.TakeWhile(it => it.Start.Position <= seam && it.Stamp <= later.First)];
        return before.Length == 0 ? null : later with { Snapshots = [.. before, .. later.Snapshots] };
    }
}
