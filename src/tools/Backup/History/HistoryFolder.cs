// The directory of a continuous backup:
//
//   history.txt            the HistoryIndex, replaced in one step after the bytes that it names are on disk
//   changes-00000007.bin   a segment: ChangeBlocks
//   snapshot-00000007/     an ordinary backup, whose changes begin with that segment
//   snapshot.new/          the one that is being taken
//   flushes.txt            the FlushIndex
//   upload.txt             the UploadRecord, if it has a copy in a bucket
//   prune-7                a request of PruneCommand
using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text;
using System.Text.RegularExpressions;
using Hexad.ChangeRules;
using Hexad.Client;
using Hexad.Core;

namespace Hexad.Backup;

/// <summary>Reads it. A missing or damaged file is an <see cref="InvalidDataException"/> with a sentence that names the file.</summary>
public sealed partial class HistoryFolder(string path, BackupFiles? files = null)
{
    internal const string IndexName = "history.txt";

    /// <summary>The directory.</summary>
    public string Root => path;

    /// <summary>The id without which it is neither read nor written; null for any. See <see cref="HistoryIdentity"/>.</summary>
    public string? RequiredId { get; init; }

    /// <summary>Whether this is such a directory, whole or not. Others may have a history.txt or a snapshot-20260301, too.</summary>
    public bool Exists => Parts.Any() || BeginsAsIndex();

    /// <summary>Whether it has data, or may have lost some. The folder of a standby that was never promoted has only an id.</summary>
    public bool HasHistory => Parts.Any() || Named.Any(part => Storage.Has(new BackupFolder(part.Path, Storage).Manifest))
        || (BeginsAsIndex() && MayNameSpans());

    /// <summary>Whether it has no name that a writer would replace or delete.</summary>
    public bool IsUnused => !Storage.Has(IndexFile) && !Named.Any();

    /// <summary>Whether a later release has written the index, and so perhaps other files in forms that this one does not know.</summary>
    internal bool HasNewerFormat => Storage.Has(IndexFile)
        && Files.ReadLines(Storage.Fetch(IndexFile)).FirstOrDefault("").Split(' ') is [HistoryIndex.Format, var version]
        && CNumber.Integer(version) > CNumber.Integer(HistoryIndex.Version);

    internal string IndexFile { get; } = Path.Combine(path, IndexName);

    internal BackupFiles Storage { get; } = files ?? BackupFiles.OnDisk;

    /// <summary>Null unless the directory keeps only what its bucket lacks.</summary>
    internal UploadSpool? Spool => Storage as UploadSpool;

    internal string FlushFile { get; } = Path.Combine(path, "flushes.txt");

    internal string Draft { get; } = Path.Combine(path, "snapshot.new");

    /// <summary>The paths of its segments and snapshots. No snapshot has a greater number than the last segment.</summary>
    internal IEnumerable<(string Path, long Number)> Parts
    {
        get
        {
            (string Path, long Number)[] named = [.. Named];
            long? last = named.Where(static it => Path.HasExtension(it.Path)).Max(static it => (long?)it.Number);
            return named.Where(it => it.Number <= last);
        }
    }

    private IEnumerable<(string Path, long Number)> Named =>
        Files.ListVisible(path)
            .Select(static part => (Path: part, Name: PartName().Match(Path.GetFileName(part))))
            .Where(static it => it.Name.Success).Select(static it => (it.Path, CNumber.Integer(it.Name.Groups["number"].Value)));

    /// <summary>Whether an exception is about files, and no bug.</summary>
    internal static bool IsFault(Exception e) => e is IOException or InvalidDataException or UnauthorizedAccessException;

    /// <summary>The number in the name of a segment or a snapshot.</summary>
    internal static long NumberOf(string name) => CNumber.Integer(PartName().Match(name).Groups["number"].Value);

    /// <summary>The checksum of the nodes.json in a directory.</summary>
    internal static string ChecksumOf(string backup) => ChecksumOfManifest(Files.ReadAllText(new BackupFolder(backup).Manifest));

    private static string ChecksumOfManifest(string text) =>
        $"{Crc64.Of(Encoding.UTF8.GetBytes(text.ReplaceLineEndings("\n").Trim())):x16}";

    /// <summary>Keeps all snapshots and changes from retention. An index that is read afterwards names only files that stay.</summary>
    public BackupHold Hold() => new(Parts.Select(static part => part.Path).Where(Files.FolderExists));

    /// <summary>The paths of a run of segments.</summary>
    internal IEnumerable<string> Segments(long first, long last)
    {
        for (long segment = first; segment <= last; segment++) yield return SegmentOf(segment);
    }

    /// <summary>The path of a segment.</summary>
    public string SegmentOf(long number) => Path.Combine(path, $"changes-{number:d8}.bin");

    internal string FolderOf(HistorySnapshot snapshot) => Path.Combine(path, $"snapshot-{snapshot.Start.Segment:d8}");

    /// <summary>Reads history.txt.</summary>
    public HistoryIndex ReadIndex()
    {
        this.RequireId(RequiredId);
        if (!Storage.Has(IndexFile)) throw new InvalidDataException($"{IndexFile} is missing.");
        try
        {
            HistoryIndex index = HistoryIndex.Parse(Files.ReadAllText(Storage.Fetch(IndexFile)));
            return index.Id is null ? WithOrigins(index) : index;
        }
        catch (InvalidDataException e)
        {
            throw new InvalidDataException($"{IndexFile} {e.Message}", e);
        }
    }

    /// <summary>Finds the flushes of a segment without reading it, as <see cref="FlushIndex.PartsIn"/> does.</summary>
    internal Func<long, List<Flush>?> ListedFlushes()
    {
        if (Storage is BucketFiles bucket) return segment => bucket.FlushesIn(SegmentOf(segment));
        try
        {
            return new FlushIndex(Files.ReadAllText(FlushFile), ReadIndex()).PartsIn;
        }
        catch (Exception e) when (IsFault(e))
        {
            // The segments have the same.
            return static _ => null;
        }
    }

    /// <summary>The dumps of a snapshot that have slots. Their own checksums are left to the caller.</summary>
    internal List<BackupDump> DumpsOf(HistorySnapshot snapshot)
    {
        var backup = new BackupFolder(FolderOf(snapshot), Storage);
        if (!Storage.Has(backup.Manifest)) throw new InvalidDataException($"{backup.Manifest} is missing.");
        if (ChecksumOfManifest(Storage.ReadAllText(backup.Manifest)) != snapshot.Checksum)
            throw new InvalidDataException($"{backup.Manifest} is damaged, or belongs to another snapshot.");
        return backup.Read(out string fault)?.FindAll(static dump => dump.Slots.Count > 0) ?? throw new InvalidDataException(fault);
    }

    internal long BytesOf(HistorySnapshot snapshot) => DumpsOf(snapshot).Sum(dump => LengthOf(dump.File, dump.Bytes));

    internal long LengthOf(string file) => Storage.LengthOf(file) ?? throw new InvalidDataException($"{file} is missing.");

    internal Stream Open(string file) => Storage.Has(file) ? Storage.OpenRead(file) : throw new InvalidDataException($"{file} is missing.");

    /// <summary>Which file a restore from a snapshot to the end of its span would miss, by names and lengths; null if none.</summary>
    internal string? FaultOf(HistorySpan span, HistorySnapshot snapshot)
    {
        try
        {
            // The writer appends to this one, so the bucket's copy does not do.
            if (span.Ending == SpanEnding.None) Spool?.Fetch(SegmentOf(span.End.Segment));
            return DumpsOf(snapshot).Select(static dump => (dump.File, dump.Bytes))
                .Concat(Segments(snapshot.Start.Segment, span.End.Segment - 1).Select(static file => (File: file, Bytes: 0L)))
                .Append((File: SegmentOf(span.End.Segment), Bytes: span.End.Length))
                .Select(it => LengthOf(it.File, it.Bytes) < it.Bytes ? $"{it.File} ends early." : null)
                .FirstOrDefault(static fault => fault is not null);
        }
        catch (InvalidDataException e)
        {
            return e.Message;
        }
    }

    /// <summary>The last span of the last cluster that has all files for a restore to its end; null if there is none.</summary>
    public HistorySpan? LatestPresent(HistoryIndex index) => index.Spans.Reverse()
        .TakeWhile(static span => span.Ending != SpanEnding.OtherCluster)
        .FirstOrDefault(span => span.Snapshots.Reverse().Any(it => it.Stamp <= span.Last && FaultOf(span, it) is null));

    /// <summary>Adds what an index of format 1 lacks, from the heads of the dumps.</summary>
    internal HistoryIndex WithOrigins(HistoryIndex index) => index.Spans.Aggregate(index with { Spans = [] }, (known, span) =>
        known.WithNext(span with
        {
            Origin = span.Snapshots.Reverse().Select(it => OriginOf(it, span.Era)).FirstOrDefault(static it => it is not null),
        }));

    /// <summary>Whose data a snapshot is; null if it cannot be read.</summary>
    internal SpanOrigin? OriginOf(HistorySnapshot snapshot, long era)
    {
        try
        {
            SnapshotMark[] marks = [.. DumpsOf(snapshot).Select(dump => StampedSnapshot.MarkOf(dump.Fetch(), era))];
            return Array.Find(marks, static mark => mark.Slots.Has(0)) is not { } first ? null
                : new SpanOrigin(first.Settings.Identity, [.. marks.Select(static mark => mark.Lineage)]);
        }
        catch (Exception e) when (IsFault(e))
        {
            // A check or a restore names the file.
            return null;
        }
    }

    /// <summary>The last stamp up to which the changes after a snapshot are whole.</summary>
    internal long WholeUntil(HistorySpan span, HistorySnapshot snapshot)
    {
        foreach ((HistoryPlace start, long through) in RunsOf(span, snapshot.Start, span.Last))
        {
            long whole = WholeUntil(span, start, through);
            if (whole < through) return whole;
        }

        return span.Last;
    }

    /// <summary>The changes of a span from the start of a segment up to a stamp, in the order of their positions.</summary>
    /// <remarks>With <paramref name="wantsOnlyFlushes"/>, only the heads of blocks without a flush are read and checked.</remarks>
    public IEnumerable<SavedChange> Read(HistorySpan span, HistoryPlace start, long through, bool wantsOnlyFlushes = false) =>
        RunsOf(span, start, through).SelectMany(run => ReadRun(span, run.Start, run.Through, wantsOnlyFlushes));

    // The start of a snapshot may be the seam of a SpanSplice. What the segments before it have of later stamps does not count.
    private static IEnumerable<(HistoryPlace Start, long Through)> RunsOf(HistorySpan span, HistoryPlace start, long through)
    {
        foreach (HistoryPlace seam in span.Snapshots.Select(static it => it.Start).Where(static it => it.Position.EndsStamp))
        {
            if (seam.Segment <= start.Segment || seam.Segment > span.End.Segment || seam.Position.Stamp >= through) continue;
            yield return (start, seam.Position.Stamp);
            start = seam;
        }

        yield return (start, through);
    }

    private long WholeUntil(HistorySpan span, HistoryPlace start, long through)
    {
        ChangePosition position = start.Position;
        foreach (string name in Segments(start.Segment, span.End.Segment).TakeWhile(Storage.Has))
        {
            if (position.WholeStamp >= through) break;
            using Stream file = Open(name);
            while (ChangeBlock.Read(file) is { } block && block.Era == span.Era && block.After == position
                && block.ReadChanges(file) is not null) position = block.Through;
        }

        return position.WholeStamp;
    }

    private IEnumerable<SavedChange> ReadRun(HistorySpan span, HistoryPlace start, long through, bool wantsOnlyFlushes)
    {
        ChangePosition position = start.Position;
        for (long segment = start.Segment; segment <= span.End.Segment && position.WholeStamp < through; segment++)
        {
            string name = SegmentOf(segment);
            using Stream file = Open(name);
            long length = segment == span.End.Segment ? span.End.Length : file.Length;
            for (long offset = 0; offset < length && position.WholeStamp < through; file.Position = offset)
            {
                ChangeBlock block = ChangeBlock.Read(file) ?? throw Damage(name, offset);
                if (block.Era != span.Era || block.After != position) throw Break(offset == 0 ? segment - 1 : segment, segment);
                List<SavedChange> changes = wantsOnlyFlushes && !block.HasFlush ? []
                    : block.ReadChanges(file) ?? throw Damage(name, offset);
                foreach (SavedChange change in changes.TakeWhile(change => change.Stamp <= through)) yield return change;
                (position, offset) = (block.Through, offset + ChangeBlock.HeadBytes + block.BodyBytes);
            }
        }

        if (position.WholeStamp < through && position != span.End.Position) throw Break(span.End.Segment - 1, span.End.Segment);

        InvalidDataException Damage(string name, long offset) =>
            new($"{name} is damaged or ends early, at byte {offset}. It is whole until {TimeText.Of(position.WholeStamp + 1)}.");

        InvalidDataException Break(long earlier, long later) =>
            new($"The changes from {TimeText.Of(position.WholeStamp + 1)} on are missing: "
            + (earlier < later && earlier >= start.Segment ? $"{SegmentOf(earlier)} ends early, or " : "")
            + $"{SegmentOf(later)} is not the file that was written.");
    }

    private long LengthOf(string file, long presumedBytes) => Spool?.IsPresumedInBucket(file) == true ? presumedBytes : LengthOf(file);

    private bool MayNameSpans()
    {
        try
        {
            return ReadIndex().Spans.Count > 0;
        }
        catch (Exception e) when (IsFault(e))
        {
            // A restore names the reason.
            return true;
        }
    }

    private bool BeginsAsIndex()
    {
        try
        {
            return Storage.Has(IndexFile)
                && Files.ReadLines(Storage.Fetch(IndexFile)).FirstOrDefault("").StartsWith(HistoryIndex.Format, StringComparison.Ordinal);
        }
        catch (Exception e) when (IsFault(e))
        {
            // ReadIndex names the reason.
            return true;
        }
    }

    [GeneratedRegex(@"^(changes-(?<number>[0-9]{8,18})\.bin|snapshot-(?<number>[0-9]{8,18}))$")]
    private static partial Regex PartName();
}
