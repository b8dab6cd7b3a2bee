using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Bucket;
using Hexad.Client;

namespace Hexad.Backup;

/// <summary>
/// Chooses what the bucket gets of a continuous backup. A large snapshot takes many rounds, and enters the bucket's history.txt only when
/// it is whole. Meanwhile the new changes continue the snapshot before it.
/// </summary>
public sealed class HistoryUpload(HistoryFolder folder, Upload upload, ChainLink? link = null)
{
    private HistoryIndex? _published;

    /// <summary>Whether the directory has more than the bucket, apart from the time that passes in an idle cluster.</summary>
    public bool HasNews()
    {
        HistoryIndex index = folder.ReadIndex();
        if (_published?.Spans is not [.., var sent] || !SnapshotsOf(index).SequenceEqual(SnapshotsOf(_published))) return true;
        HistorySpan span = index.Spans[^1];
        if (span.End.Segment != sent.End.Segment || span.Ending != sent.Ending || sent.Last < sent.Snapshots[^1].Stamp) return true;
        using Stream file = folder.Open(folder.SegmentOf(span.End.Segment));
        for (file.Position = sent.End.Length; file.Position < span.End.Length;)
            if (ChangeBlock.Read(file) is not { HasSettings: false } block || block.ReadChanges(file) is not []) return true;
        return false;
    }

    /// <summary>Uploads all changes, and then pieces of snapshots while it may. Returns false if a snapshot is unfinished.</summary>
    public bool Round(Func<bool> mayGoOn)
    {
        HistoryIndex index = folder.ReadIndex();
        // The writer may not have synced this index yet. A bucket that is ahead after a power failure cannot be continued.
        Files.SyncFolder(folder.Root);
        upload.Prepare(index.Spans.Select(static span => span.Last + 1).DefaultIfEmpty().Max());
        LocalFile[] segments = [.. index.Spans.SelectMany(SegmentsOf)];
        foreach (LocalFile segment in segments) upload.Send(segment);

        Dictionary<HistorySnapshot, LocalFile[]> files = SnapshotsOf(index).ToDictionary(static it => it, FilesOf);
        // One that is begun goes before newer ones of its span. Otherwise a slow link would finish none.
        IEnumerable<HistorySnapshot> queue = index.Spans.Reverse().SelectMany(span =>
            span.Snapshots.Reverse().OrderByDescending(it => files[it].Any(file => upload.SentBytesOf(file.Name) > 0)));
        HistorySnapshot[] unfinished = WithDependents(index, [.. queue.Where(it => !files[it].All(file => upload.Send(file, mayGoOn)))]);
        HistoryIndex whole = index.Without(unfinished);
        // Retention may have dropped the snapshot that the bucket needs until its successor has arrived.
        if (SummaryOf(whole) is { } summary && (unfinished.Length == 0 || summary.UntilMs >= (upload.Published?.UntilMs ?? 0)))
        {
            LocalFile[] finished = [.. segments, .. SnapshotsOf(whole).SelectMany(it => files[it])];
            upload.Publish(summary, finished, unfinished.SelectMany(it => files[it]));
            _published = whole;
        }

        return unfinished.Length == 0;
    }

    private static IEnumerable<HistorySnapshot> SnapshotsOf(HistoryIndex index) => index.Spans.SelectMany(static span => span.Snapshots);

    // What follows a loss waits for the span before the loss. Without that span, "latest" would restore the emptied cluster unasked.
    private static HistorySnapshot[] WithDependents(HistoryIndex index, HistorySnapshot[] unfinished)
    {
        HashSet<HistorySpan> ends = [.. index.Ends().Select(static end => end.Span),
            .. index.Spans.Where(static span => span.Ending is SpanEnding.LostShard or SpanEnding.OtherCluster)];
        return [.. index.Spans.SkipWhile(span => !ends.Contains(span) || span.Snapshots.Except(unfinished).Any())
            .SelectMany(static span => span.Snapshots).Union(unfinished)];
    }

    // Null if no time can be restored.
    private BackupSummary? SummaryOf(HistoryIndex index) => (
        from span in index.Spans.Reverse()
        from snapshot in span.Snapshots.Reverse()
        where snapshot.Stamp <= span.Last && folder.FaultOf(span, snapshot) is null
        select new BackupSummary(HistoryFolder.IndexName, $"{index}", index.Covering.First().First + 1, span.Last + 1,
            folder.DumpsOf(snapshot).Sum(static dump => dump.Keys),
            string.Join(' ', index.Spans.Select(it => $"{(object?)it.Origin?.Identity ?? index.Id}").Distinct()), link)).FirstOrDefault();

    private IEnumerable<LocalFile> SegmentsOf(HistorySpan span) =>
        from path in folder.Segments(span.Snapshots[0].Start.Segment, span.End.Segment)
        let isLast = path == folder.SegmentOf(span.End.Segment)
        let name = Path.GetFileName(path)
        let length = LengthOf(name)
        where length is not null
        select new LocalFile(name, Math.Min(length.Value, isLast ? span.End.Length : long.MaxValue), Compression.None,
            Grows: (isLast && span.Ending == SpanEnding.None) || length != folder.Storage.LengthOf(path));

    private LocalFile[] FilesOf(HistorySnapshot snapshot)
    {
        string path = folder.FolderOf(snapshot), start = $"{Path.GetFileName(path)}/";
        return [.. (Files.FolderExists(path) ? Files.ListFiles(path) : []).Select(file => start + Path.GetFileName(file))
            .Union(upload.SentFiles.Where(name => name.StartsWith(start, StringComparison.Ordinal)))
            .Select(name => new LocalFile(name, LengthOf(name) ?? 0, Compression.Brotli))];
    }

    // The bucket keeps what the directory has lost.
    private long? LengthOf(string name) =>
        Enumerable.Max([folder.Storage.LengthOf(Path.Combine(folder.Root, name)), upload.SentBytesOf(name)]);
}
