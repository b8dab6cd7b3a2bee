// The directory of a backup whose store is a bucket. Its history.txt names the whole history, but a file is deleted as soon as the
// bucket's index has all of it. These stay: the last segment, and the nodes.json of the snapshot that is being continued.
//
// Nothing on the disk records what has been deleted, so that works on a full disk. After a start, a missing file is presumed to be in
// the bucket until its index has been read.
using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Bucket;
using Hexad.Client;

namespace Hexad.Backup;

/// <summary>The free space on the disk of a spool, and how much of it is reserved for the nodes.</summary>
public sealed record SpoolRoom(long FreeBytes, long ReservedBytes)
{
    public static SpoolRoom Unlimited { get; } = new(long.MaxValue, 0);

    /// <summary>Whether the nodes have used half of the reserve, so that the spool must shrink.</summary>
    public bool IsExhausted => FreeBytes < ReservedBytes / 2;
}

/// <summary>The files of such a directory, as its writer sees them. All duties share it.</summary>
public sealed class UploadSpool(string root, Func<SpoolRoom> measure) : BackupFiles
{
    private const long FirstSegmentBytes = 256 << 10;
    private const int SegmentsOfOneSize = 32, MaxDoublings = 8, SegmentsInFreeSpace = 8, PatienceMs = 30_000;

    private volatile IReadOnlyDictionary<string, long>? _inBucket;
    private volatile SpoolRoom _room = SpoolRoom.Unlimited;
    private long _lateAt = Ambient.NowMs + PatienceMs;

    public override long? LengthOf(string path) => base.LengthOf(path) ?? LengthInBucket(path);

    public override string Fetch(string path) => Files.Exists(path) ? path : throw new InvalidDataException($"{path} is missing.");

    /// <summary>Measures the room anew.</summary>
    internal SpoolRoom Measure() => _room = measure();

    /// <summary>Whether more bytes have to wait. While the upload keeps up they never do, since they leave the disk again.</summary>
    internal bool LacksRoomFor(long bytes) => Ambient.NowMs >= _lateAt && _room is var room && room.FreeBytes - bytes < room.ReservedBytes;

    internal void NoteUpload(bool hasSucceeded) => _lateAt = Ambient.NowMs + (hasSucceeded ? PatienceMs : 0);

    /// <summary>Takes the lengths of the whole files in the bucket's index.</summary>
    internal void NoteBucket(IReadOnlyDictionary<string, long> lengths) => _inBucket = lengths;

    internal bool IsPresumedInBucket(string path) => _inBucket is null && !Files.Exists(path);

    /// <summary>
    /// The length at which the last segment of a span ends. Short ones leave the disk soon, and long ones keep the index small, so they
    /// grow with the changes since the last snapshot: to at most a sixteenth of these.
    /// </summary>
    internal long SegmentBytesOf(HistorySpan span)
    {
        long count = span.Snapshots is [.., var last] ? span.End.Segment - last.Start.Segment : 0;
        long bytes = FirstSegmentBytes << (int)Math.Min(count / SegmentsOfOneSize, MaxDoublings);
        return Math.Clamp(_room.FreeBytes / SegmentsInFreeSpace, FirstSegmentBytes, bytes);
    }

    /// <summary>Deletes what the bucket has, the oldest first. <paramref name="published"/> is its history.txt.</summary>
    internal void Trim(HistoryFolder folder, HistoryIndex published)
    {
        HistorySpan latest = published.Covering.Last();
        long continued = latest.Snapshots.Last(snapshot => snapshot.Stamp <= latest.Last).Start.Segment;
        foreach ((string part, long number) in folder.Parts.OrderBy(static it => it.Number))
        {
            string[] unneeded;
            if (!Files.FolderExists(part)) unneeded = number < published.Spans[^1].End.Segment && IsInBucket(part) ? [part] : [];
            else if (Files.ListFiles(part) is var files && !files.All(IsInBucket)) unneeded = [];
            else unneeded = number < continued ? [part] : [.. files.Except([new BackupFolder(part).Manifest])];
            foreach (string path in unneeded) folder.Delete(path, DeletionReason.StoredElsewhere);
        }
    }

    private bool IsInBucket(string path) => LengthInBucket(path) >= base.LengthOf(path);

    private long? LengthInBucket(string path) =>
        _inBucket is { } lengths && lengths.TryGetValue(Path.GetRelativePath(root, path).Replace('\\', '/'), out long bytes) ? bytes : null;
}
