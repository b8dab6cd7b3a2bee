using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text;
using Hexad.ChangeRules;
using Hexad.Client;

namespace Hexad.Backup;

/// <summary>
/// Writes a <see cref="HistoryFolder"/>, of which the caller has the lock. Only <see cref="Commit"/> makes anything count. After an
/// exception it is of no more use: a new one goes on from the last commit, as after a crash.
/// </summary>
/// <remarks>A span enters the index with its first snapshot.</remarks>
public sealed class HistoryWriter : IDisposable
{
    /// <summary>A segment ends with the block that reaches this length.</summary>
    public const long SegmentBytes = 64 << 20;

    private readonly HistoryFolder _folder;
    private FileStream? _segment;
    private HistoryIndex _stored;
    private HistoryPlace? _snapshotStart;

    /// <summary>Opens a directory, and deletes what its index does not name.</summary>
    public HistoryWriter(HistoryFolder folder)
    {
        _folder = folder;
        if (folder.IsUnused) Store(_stored = new HistoryIndex([]));
        else _stored = folder.ReadIndex();
        Sweep();
    }

    /// <summary>What the last commit has stored.</summary>
    public HistoryIndex Index => _stored;

    /// <summary>The span that is being written; null if there is none.</summary>
    public HistorySpan? Span { get; private set; }

    private HistorySpan Open => Span ?? throw new InvalidOperationException("No span is being written");

    /// <summary>Goes on with the last span of the index.</summary>
    /// <exception cref="InvalidDataException">It lacks a file that a restore to later times would need.</exception>
    public void Resume()
    {
        HistorySpan last = _stored.Spans[^1];
        HistorySnapshot snapshot = last.Snapshots[^1];
        IEnumerable<string> segments = Range(snapshot.Start.Segment, last.End.Segment);
        if (_folder.DumpsOf(snapshot).Select(static dump => dump.File).Concat(segments).FirstOrDefault(static it => !File.Exists(it))
            is { } missing) throw new InvalidDataException($"{missing} is missing.");
        string name = _folder.SegmentOf(last.End.Segment);
        if (new FileInfo(name).Length < last.End.Length) throw new InvalidDataException($"{name} ends early.");
        _segment = OpenSegment(last.End.Segment, FileMode.Open);
        _segment.SetLength(last.End.Length);
        _segment.Position = last.End.Length;
        Span = last;
    }

    /// <summary>Begins a span behind a position. The one before has been ended.</summary>
    public void BeginSpan(long era, ChangePosition after)
    {
        long segment = _stored.Spans is [.., var last] ? last.End.Segment + 1 : 1;
        _segment = OpenSegment(segment, FileMode.Create);
        Span = new HistorySpan(era, new HistoryPlace(after, segment), []);
    }

    /// <summary>Commits the span, and writes no more to it.</summary>
    public void EndSpan()
    {
        Commit();
        Dispose();
        (Span, _segment, _snapshotStart) = (null, null, null);
        Sweep();
    }

    /// <summary>Adds all changes up to a position.</summary>
    public void Append(IReadOnlyList<SavedChange> changes, ChangePosition through)
    {
        if (Open.End.Length >= SegmentBytes) BeginSegment();
        long length = ChangeBlock.Write(_segment!, Open.Era, Open.End.Position, through, changes);
        Span = Open with { End = Open.End with { Position = through, Length = Open.End.Length + length } };
    }

    /// <summary>Precedes a snapshot, which will so have all changes that have been appended.</summary>
    public void BeginSnapshot()
    {
        if (Open.End.Length > 0 || (Open.Snapshots is [.., var last] && last.Start.Segment == Open.End.Segment)) BeginSegment();
        _snapshotStart = Open.End;
        Sweep();
    }

    /// <summary>Takes the snapshot in <see cref="HistoryFolder.Draft"/> and commits. False if its span has ended meanwhile.</summary>
    public bool TryAddSnapshot(long stamp)
    {
        if (_snapshotStart is not { } start) return false;
        var snapshot = new HistorySnapshot(Math.Max(stamp, start.Position.Stamp), start, HistoryFolder.ChecksumOf(_folder.Draft));
        Directory.Move(_folder.Draft, _folder.FolderOf(snapshot));
        (Span, _snapshotStart) = (Open with { Snapshots = [.. Open.Snapshots, snapshot] }, null);
        Commit();
        return true;
    }

    /// <summary>Makes what has been appended count.</summary>
    public void Commit()
    {
        if (Span is not { Snapshots: [var first, ..] } span) return;
        HistorySpan? listed = _stored.Spans is [.., var last] && last.Snapshots[0] == first ? last : null;
        if (listed?.End == span.End && listed.Snapshots.Count == span.Snapshots.Count) return;
        PosixSync.Flush(_segment!);
        // New names must be on disk before an index that has them.
        if (listed?.End.Segment != span.End.Segment || listed.Snapshots.Count != span.Snapshots.Count) PosixSync.FlushFolder(_folder.Root);
        Store(_stored with { Spans = [.. _stored.Spans.SkipLast(listed is null ? 0 : 1), span] });
    }

    /// <summary>Commits, notes the age, and deletes what <see cref="HistoryIndex.Keeping"/> drops. True if there was any.</summary>
    public bool Keep(long ageMs, long nowMs)
    {
        Commit();
        HistoryIndex kept = _stored.Keeping(ageMs, nowMs);
        bool drops = kept.Spans.Sum(static span => span.Snapshots.Count) < _stored.Spans.Sum(static span => span.Snapshots.Count);
        if (drops || ageMs != _stored.MaxAgeMs) Store(kept);
        if (!drops) return false;
        if (Span is { Snapshots.Count: > 0 }) Span = kept.Spans[^1];
        Sweep();
        return true;
    }

    public void Dispose() => _segment?.Dispose();

    // Without a buffer, closing it cannot fail on a full disk.
    private FileStream OpenSegment(long number, FileMode mode) =>
        new(_folder.SegmentOf(number), mode, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0);

    private void BeginSegment()
    {
        PosixSync.Flush(_segment!);
        _segment!.Dispose();
        Span = Open with { End = new HistoryPlace(Open.End.Position, Open.End.Segment + 1) };
        _segment = OpenSegment(Open.End.Segment, FileMode.Create);
    }

    private void Store(HistoryIndex index)
    {
        string draft = _folder.IndexFile + ".new";
        using (var file = new FileStream(draft, FileMode.Create, FileAccess.Write, FileShare.None, bufferSize: 0))
        {
            file.Write(Encoding.UTF8.GetBytes($"{index}"));
            PosixSync.Flush(file);
        }

        File.Move(draft, _folder.IndexFile, overwrite: true);
        PosixSync.FlushFolder(_folder.Root);
        _stored = index;
    }

    private IEnumerable<string> Range(long first, long last)
    {
        for (long segment = first; segment <= last; segment++) yield return _folder.SegmentOf(segment);
    }

    private void Sweep()
    {
        HashSet<string> needed = [];
        foreach (HistorySpan span in Span is null ? _stored.Spans : [.. _stored.Spans, Span])
        {
            HistoryPlace start = span.Snapshots is [var first, ..] ? first.Start : _snapshotStart ?? span.End;
            needed.UnionWith(Range(start.Segment, span.End.Segment).Concat(span.Snapshots.Select(_folder.FolderOf)).Select(NameOf));
        }

        foreach (string part in _folder.Parts.Where(part => !needed.Contains(NameOf(part))).ToArray())
        {
            if (Directory.Exists(part)) Directory.Delete(part, recursive: true);
            else File.Delete(part);
        }

        static string NameOf(string part) => Path.GetFileName(part);
    }
}
