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

    // The address of the copy that this has begun, until that has its first index.
    private string? _begunCopy;
    private HistorySnapshot[] _absent = [];

    /// <summary>The last index that this has written to the bucket; null before the first.</summary>
    public HistoryIndex? Published => _published;

    /// <summary>Whether the last round has published the newest changes. Otherwise they wait for a snapshot.</summary>
    public bool HasPublishedEnd { get; private set; }

    /// <summary>Whether the directory has more than the bucket, apart from the time that passes in an idle cluster.</summary>
    public bool HasNews()
    {
        HistoryIndex index = folder.ReadIndex().Without(_absent);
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
        index = Prepare(index);
        LocalFile[] segments = [.. index.Spans.SelectMany(SegmentsOf)];
        foreach (LocalFile segment in segments) upload.Send(segment);

        ILookup<string, string> sent = upload.SentFiles.ToLookup(static name => name.Split('/')[0]);
        Dictionary<HistorySnapshot, LocalFile[]> files = SnapshotsOf(index).ToDictionary(static it => it, it => FilesOf(it, sent));
        // One that is begun goes before newer ones of its span. Otherwise a slow link would finish none.
        IEnumerable<HistorySnapshot> queue = index.Spans.Reverse().SelectMany(span =>
            span.Snapshots.Reverse().OrderByDescending(it => files[it].Any(file => upload.SentBytesOf(file.Name) > 0)));
        HistorySnapshot[] unfinished = WithDependents(index, [.. queue.Where(it => !files[it].All(file => upload.Send(file, mayGoOn)))]);
        HistoryIndex whole = index.Without(unfinished);
        // Retention may have dropped the snapshot that the bucket needs until its successor has arrived.
        if (SummaryOf(whole) is { } summary && (unfinished.Length == 0 || summary.UntilMs >= (upload.Indexed?.UntilMs ?? 0)))
        {
            LocalFile[] finished = [.. segments, .. SnapshotsOf(whole).SelectMany(it => files[it])];
            var flushes = new FlushIndex(upload.Indexed?.Flushes, whole);
            flushes.Update(folder, index, whole.Spans[^1].End.Segment);
            upload.Publish(summary with { Flushes = $"{flushes}" }, finished, unfinished.SelectMany(it => files[it]));
            (_published, _begunCopy) = (whole, null);
            folder.Spool?.NoteBucket(upload.IndexedLengths());
            folder.Spool?.Trim(folder, whole);
        }

        HasPublishedEnd = _published?.Spans is [.., var last] && index.Spans is [.., var local] && last.End == local.End;
        return unfinished.Length == 0;
    }

    /// <summary>
    /// After a failed round: deletes the newest segments of a spool while the nodes lack room. Returns the last stamp that is left; null if
    /// nothing was deleted.
    /// </summary>
    public long? MakeRoom(HistoryWriter writer)
    {
        long? last = null;
        while (folder.Spool?.Measure().IsExhausted == true && writer.Span is { Snapshots: [_, ..] }
            && HistoryEnds.Shortened(folder, writer.Index, IndexInBucket()) is { } shorter)
        {
            // The same names will have other bytes than those that have been sent.
            upload.ListAgain();
            writer.Shorten(shorter);
            last = shorter.Spans[^1].Last;
        }

        return last;
    }

    private HistoryIndex? IndexInBucket() => upload.Indexed is { } summary ? HistoryIndex.Parse(summary.Manifest) : null;

    // Chooses the copy, and returns the part of the index that it can get. A directory never writes over history that it does not continue.
    private HistoryIndex Prepare(HistoryIndex index)
    {
        upload.Prepare(index.Spans.Select(static span => span.Last + 1).DefaultIfEmpty().Max());
        HistoryIndex? stored = IndexInBucket();
        if (stored is not null && !HistoryEnds.Continues(folder, index, stored)) return BeginNewCopy($"is not continued by {folder.Root}");
        if (folder.Spool is not { } spool) return index;
        spool.NoteBucket(upload.IndexedLengths());
        // Their files are in an earlier copy. If this one named them too, a restore would look for them here.
        HashSet<HistorySnapshot> known = stored is null ? [] : [.. SnapshotsOf(stored)];
        _absent = [.. index.Spans.SelectMany(span => span.Snapshots
            .Where(it => !known.Contains(it) && folder.FaultOf(span with { End = it.Start, Ending = SpanEnding.Gap }, it) is not null))];
        if (_absent.Length > 0 && stored is null && _begunCopy != upload.Address && upload.HasObjects) return BeginNewCopy("has no index");
        if (stored is null) _begunCopy = upload.Address;
        return (index with { Spans = [.. index.Spans.Select(span => HistoryEnds.WithoutLostEnd(folder, span, stored))] }).Without(_absent);

        HistoryIndex BeginNewCopy(string reason)
        {
            upload.BeginNewCopy(reason);
            return Prepare(index);
        }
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
        let localLength = BackupFiles.OnDisk.LengthOf(path)
        let length = Enumerable.Max([localLength, upload.SentBytesOf(name)])
        where length is not null
        select new LocalFile(name, Math.Min(length.Value, isLast ? span.End.Length : long.MaxValue), Compression.None,
            Grows: (isLast && span.Ending == SpanEnding.None) || length != localLength);

    private LocalFile[] FilesOf(HistorySnapshot snapshot, ILookup<string, string> sent)
    {
        string path = folder.FolderOf(snapshot), start = $"{Path.GetFileName(path)}/";
        return [.. (Files.FolderExists(path) ? Files.ListFiles(path) : []).Select(file => start + Path.GetFileName(file))
            .Union(sent[Path.GetFileName(path)])
            .Select(name => new LocalFile(name, LengthOf(name) ?? 0, Compression.Brotli))];
    }

    // The bucket keeps what the directory has lost.
    private long? LengthOf(string name) =>
        Enumerable.Max([BackupFiles.OnDisk.LengthOf(Path.Combine(folder.Root, name)), upload.SentBytesOf(name)]);
}
