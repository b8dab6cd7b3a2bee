using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text;
using Hexad.Bucket;
using Hexad.ChangeRules;
using Hexad.Client;
using Hexad.Core;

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

    private const int IdBytes = 8;

    private readonly HistoryFolder _folder;
    private Stream? _segment;
    private HistoryIndex _stored;
    private HistoryPlace? _snapshotStart;

    // The start of a span that continues another writer's, until its first snapshot.
    private HistoryPlace? _seam;

    /// <summary>Opens a directory, and deletes what was written after its last commit.</summary>
    public HistoryWriter(HistoryFolder folder)
    {
        _folder = folder;
        folder.RequireId(folder.RequiredId);
        PrivateFiles.CreateFolder(folder.Root);
        _stored = new HistoryIndex([]);
        if (folder.IsUnused) Store(_stored);
        _stored = folder.ReadIndex();
        Sweep();
    }

    /// <summary>What the last commit has stored.</summary>
    public HistoryIndex Index => _stored;

    /// <summary>The span that is being written; null if there is none.</summary>
    public HistorySpan? Span { get; private set; }

    private long LastStoredSegment => _stored.Spans is [.., var last] ? last.End.Segment : 0;

    private HistorySpan Open => Span ?? throw new InvalidOperationException("No span is being written");

    /// <summary>Goes on with the last span of the index. Returns which file it lacks for that, or null.</summary>
    public string? Resume()
    {
        HistorySpan last = _stored.Spans[^1];
        if (_folder.FaultOf(last, last.Snapshots[^1]) is { } fault)
        {
            _stored = _stored.WithLast(last with { Ending = SpanEnding.Damage });
            return fault;
        }

        // Without a buffer, closing it cannot fail on a full disk.
        _segment = Files.Open(
            _folder.SegmentOf(last.End.Segment), FileMode.Open, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0);
        _segment.SetLength(last.End.Length);
        _segment.Position = last.End.Length;
        Span = last;
        return null;
    }

    /// <summary>Begins a span behind a position. The one before has been ended.</summary>
    public HistorySpan BeginSpan(long era, ChangePosition after, IReadOnlyList<ClusterMember>? members = null)
    {
        // After an error of the disk, the last span may have been resumed although its end was decided.
        if (Span is not null) return Span;
        long segment = LastStoredSegment + 1;
        _segment = CreateSegment(segment);
        return Span = new HistorySpan(era, new HistoryPlace(after, segment), []) { Members = members ?? [] };
    }

    /// <summary>Begins a span that also keeps the changes before its first snapshot. See <see cref="SpanSplice"/>.</summary>
    public HistorySpan ContinueSpan(long era, ChangePosition seam, IReadOnlyList<ClusterMember> members)
    {
        Invariant.That(seam.EndsStamp);
        if (Span is null) _seam = BeginSpan(era, seam, members).End;
        return Open;
    }

    /// <summary>Commits the span, and writes no more to it.</summary>
    public void EndSpan(SpanEnding ending)
    {
        Invariant.That(ending != SpanEnding.None);
        Span = Open with { Ending = ending };
        Commit();
        Dispose();
        (Span, _segment, _snapshotStart, _seam) = (null, null, null, null);
        Sweep();
    }

    /// <summary>Adds all changes up to a position, at which the cluster has these members.</summary>
    public void Append(IReadOnlyList<SavedChange> changes, ChangePosition through, IReadOnlyList<ClusterMember>? members = null)
    {
        if (Open.End.Length >= (_folder.Spool?.SegmentBytesOf(Open) ?? SegmentBytes)) BeginSegment();
        long length = ChangeBlock.Write(_segment!, Open.Era, Open.End.Position, through, changes);
        Span = Open with { End = Open.End with { Position = through, Length = Open.End.Length + length }, Members = members ?? [] };
    }

    /// <summary>Adds settings that hold from the end of the span on.</summary>
    public void Append(SettingsRecord record)
    {
        long length = ChangeBlock.WriteSettings(_segment!, Open.Era, Open.End.Position, record);
        Span = Open with { End = Open.End with { Length = Open.End.Length + length } };
    }

    /// <summary>Precedes a snapshot, which will so have all changes that have been appended. False without a span.</summary>
    public bool BeginSnapshot()
    {
        if (Span is null) return false;
        if (Open.End.Length > 0 || (Open.Snapshots is [.., var last] && last.Start.Segment == Open.End.Segment)) BeginSegment();
        _snapshotStart = _seam ?? Open.End;
        Sweep();
        return true;
    }

    /// <summary>Takes the snapshot in <see cref="HistoryFolder.Draft"/> and commits. False if its span has ended meanwhile.</summary>
    public bool TryAddSnapshot(long stamp)
    {
        if (_snapshotStart is not { } start) return false;
        RequireOwnFolder();
        var snapshot = new HistorySnapshot(Math.Max(stamp, start.Position.Stamp), start, HistoryFolder.ChecksumOf(_folder.Draft));
        DeleteUncommitted(_folder.FolderOf(snapshot));
        Files.MoveFolder(_folder.Draft, _folder.FolderOf(snapshot));
        Span = Open with { Snapshots = [.. Open.Snapshots, snapshot], Origin = _folder.OriginOf(snapshot, Open.Era) };
        (_snapshotStart, _seam) = (null, null);
        Commit();
        return true;
    }

    /// <summary>Makes what has been appended count.</summary>
    public void Commit()
    {
        if (Span is not { Snapshots: [var first, ..] } span) return;
        HistorySpan? listed = _stored.Spans is [.., var last] && last.Snapshots[0] == first ? last : null;
        if (listed?.End == span.End && listed.Snapshots.Count == span.Snapshots.Count && listed.Ending == span.Ending) return;
        Files.Sync(_segment!);
        // New names must be on disk before an index that has them.
        if (listed?.End.Segment != span.End.Segment || listed.Snapshots.Count != span.Snapshots.Count) Files.SyncFolder(_folder.Root);
        Store(listed is null ? _stored.WithNext(span) : _stored.WithLast(span));
    }

    /// <summary>Stores the limits for the next run.</summary>
    public void NoteLimits(long ageMs, int minSnapshots)
    {
        HistoryIndex noted = _stored with { MaxAgeMs = ageMs, MinSnapshots = minSnapshots };
        if (noted != _stored) Store(noted);
    }

    /// <summary>Takes the snapshots of <see cref="Retention"/> out of the index, up to one that is held. Returns their number.</summary>
    public int Drop(IReadOnlyList<HistorySnapshot> outdated)
    {
        using var locks = new BackupHold();
        HistorySnapshot[] dropped = [.. outdated.TakeWhile(snapshot => locks.TryExclude(_folder.FolderOf(snapshot)))];
        if (dropped.Length == 0) return 0;
        _stored = _stored.Without(dropped);
        if (Span is not null) Span = Span with { Snapshots = [.. Span.Snapshots.Except(dropped)] };
        try
        {
            Store(_stored);
        }
        catch (IOException)
        {
            // A full disk takes the index only when the files are gone. After a crash here, the next run drops the same snapshots.
            locks.Dispose();
            Array.ForEach(Garbage(), DeleteGarbage);
            Store(_stored);
        }

        return dropped.Length;
    }

    /// <summary>Gives up the end of the open span, for the room of the nodes. Reading goes on from its new end.</summary>
    public void Shorten(HistoryIndex shorter)
    {
        Invariant.That(shorter.Spans[^1].Snapshots[0] == Open.Snapshots[0]);
        Dispose();
        (_stored, Span, _segment, _snapshotStart) = (shorter, null, null, null);
        try
        {
            Store(shorter);
        }
        catch (IOException)
        {
            // A full disk takes the index only when the bytes are gone. After a crash here, the span ends as damaged.
            Truncate();
            Store(shorter);
            return;
        }

        Truncate();

        void Truncate()
        {
            foreach (string part in Unneeded(number => number >= LastStoredSegment)) _folder.Delete(part, DeletionReason.RoomForNodes);
            if (Resume() is { } fault) throw new InvalidDataException(fault);
        }
    }

    /// <summary>The paths of what has been dropped. Their numbers are never used again, so any thread may delete them.</summary>
    public string[] Garbage() => Unneeded(number => number < LastStoredSegment);

    /// <summary>Deletes one of <see cref="Garbage"/>.</summary>
    public static void DeleteGarbage(string part) => Deletion.Delete(new Proof(Ownership.Index, DeletionReason.PastAge), part);

    public void Dispose() => _segment?.Dispose();

    private static void DeleteUncommitted(string part) => Deletion.Delete(new Proof(Ownership.Index, DeletionReason.Uncommitted), part);

    private void BeginSegment()
    {
        Files.Sync(_segment!);
        _segment!.Dispose();
        Span = Open with { End = new HistoryPlace(Open.End.Position, Open.End.Segment + 1) };
        _segment = CreateSegment(Open.End.Segment);
    }

    private Stream CreateSegment(long number)
    {
        RequireOwnFolder();
        return PrivateFiles.Create(_folder.SegmentOf(number));
    }

    // A disk that is mounted meanwhile may have another backup, whose files have the same names.
    private void RequireOwnFolder() => _folder.RequireId(_folder.RequiredId ?? (Files.Exists(_folder.IndexFile) ? _stored.Id : null));

    private void Store(HistoryIndex index)
    {
        RequireOwnFolder();
        if (index.Id is null) index = index with { Id = Convert.ToHexStringLower(Ambient.RandomBytes(IdBytes)) };
        string draft = _folder.IndexFile + ".new";
        using (Stream file = PrivateFiles.Create(draft))
        {
            file.Write(Encoding.UTF8.GetBytes($"{index}"));
            Files.Sync(file);
        }

        Deletion.Replace(new Proof(Ownership.Index, DeletionReason.StoredElsewhere), draft, _folder.IndexFile);
        Files.SyncFolder(_folder.Root);
        _stored = index;
    }

    private void Sweep() => Array.ForEach(Unneeded(number => number >= LastStoredSegment), DeleteUncommitted);

    private string[] Unneeded(Func<long, bool> isMeant)
    {
        RequireOwnFolder();
        HashSet<string> needed = [];
        foreach (HistorySpan span in Span is null ? _stored.Spans : [.. _stored.Spans, Span])
        {
            HistoryPlace start = span.Snapshots is [var first, ..] ? first.Start : _snapshotStart ?? span.End;
            needed.UnionWith(_folder.Segments(start.Segment, span.End.Segment).Select(NameOf));
            needed.UnionWith(span.Snapshots.Select(_folder.FolderOf).Select(NameOf));
        }

        return [.. _folder.Parts.Where(it => isMeant(it.Number) && !needed.Contains(NameOf(it.Path))).Select(static it => it.Path)];

        static string NameOf(string part) => Path.GetFileName(part);
    }
}
