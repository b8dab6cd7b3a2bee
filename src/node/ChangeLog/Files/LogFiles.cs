// The log is the append-only file. An increment that a rewrite has replaced stays in the manifest as history, up to an age and a size:
//
//   appendonly.aof.7.incr.aof   type h   with appendonly.aof.7.incr.aof.index
//   appendonly.aof.8.incr.aof   type h   the same
//   appendonly.aof.9.incr.aof   type i   its index is in memory, and follows the writer
//
// So a node without the log, and any other server, deletes them as it does all history. An index also has the checksums. A file that
// has none, or has grown since, is scanned. The writer begins another file at a sixteenth of the size, so history goes in small parts.
// The file in use has no index on disk, so it notes its checksums in annotations, with which a scan compares it.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.ChangeRules;
using Hexad.Core;
using Hexad.Persistence.Aof;
using Hexad.Persistence.Checksums;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Storage;
using Hexad.Wire.Resp;

namespace Hexad.ChangeLog;

/// <summary>The files of this node that have changes: what they cover, and for how long they stay.</summary>
internal sealed class LogFiles(NodeState node, StorageModule storage, StampClock clock)
{
    private const string IncrementSuffix = ".incr.aof", IndexSuffix = ".index";

    // Readers that are up to date have a position of the last ten seconds.
    private const int LeastAgeMs = 30_000;
    private const int RewriteEveryMs = 10_000, ListEveryMs = 10_000;
    private const int FilesPerLimit = 16, MinFileBytes = 256 << 10;

    // The oldest first.
    private readonly List<LogFile> _files = [];
    private readonly HashSet<string> _dropped = [];
    private HashSet<string> _history = [];
    private AofManifest? _manifest;
    private Coverage? _coverage;
    private LogFile? _written;
    private string _writtenPath = "";
    private MonotonicMs _rewriteAt, _listAt;

    /// <summary>Whether the node has loaded its data, so that files may be deleted.</summary>
    public bool IsUsable => storage.Persistence.IsReady && !node.IsLoading;

    /// <summary>Whether it is known what all files cover.</summary>
    public bool IsIndexed => (_manifest is not null || !node.Options.AppendOnly)
        && _files.TrueForAll(static file => file.Stage >= IndexStage.Following);

    /// <summary>The files that only the log needs.</summary>
    public IEnumerable<LogFile> Kept => _files.Where(file => file.Stage == IndexStage.Complete && _history.Contains(file.Name));

    /// <summary>The last stamp that the present file names as closed; null without such a file.</summary>
    public long? Closed => Writer.IsOpen ? _written?.Last.Closed : null;

    private UnixMs Now => clock.TimeAt(node.Now);

    private AofWriter Writer => storage.Aof.Writer;

    private AofFiles Directory => storage.Aof.Files;

    /// <summary>Whether the node has yet to load its data for the first time, and so to learn whether the log is on.</summary>
    public bool IsStarting => node.IsLoading && !storage.Persistence.IsReady;

    public bool Keeps(AofFile file) => IsIncrement(file) && !_dropped.Contains(file.Name);

    public string PathOf(LogFile file) => Directory.PathOf(file.Name);

    /// <summary>The writer has opened a file. Returns whether that is empty.</summary>
    public bool BeginFile(bool continues)
    {
        // What a file that was given up has not got by now may never reach it.
        if (!continues) _files.ForEach(static file => file.Unwritten.Clear());
        Attach();
        return Writer.FileBytes == 0;
    }

    /// <summary>Drops the index of a file.</summary>
    public void Forget(string name)
    {
        _files.RemoveAll(file => file.Name == name);
        if (_written?.Name == name) _written = null;
        _coverage = null;
    }

    /// <summary>Appends an annotation. The index gets it when the system has taken it.</summary>
    public void Write(byte[] line, LogMark? mark = null)
    {
        if (!Writer.IsOpen || Writer.IsGivenUp) return;
        if (_written is null || _writtenPath != Writer.Path) Attach();
        if (mark is { } next) NoteSums(_written!, mayBeLast: next.Closed >= next.Written);
        Writer.NoteStart(line);
        _written!.Unwritten.Enqueue((Writer.End, mark, line));
    }

    /// <summary>Adds the checksums of an append, which may be the last of the previous file.</summary>
    public void Appended(string path, long offset, ReadOnlySpan<byte> bytes)
    {
        for (int i = _files.Count - 1; i >= 0; i--)
        {
            if (!path.EndsWith(_files[i].Name, StringComparison.Ordinal)) continue;
            // A scan to the end of the file may come to these bytes itself.
            if (!_files[i].IsWrittenHere) return;
            if (offset < _files[i].Sums.End) Lose(_files[i], $"{path} has been cut");
            else _files[i].Sums.Add(offset, bytes);
            return;
        }
    }

    /// <summary>A file is gone or damaged. Readers get its changes from another member, or an error.</summary>
    public void Lose(LogFile file, string reason)
    {
        if (file.IsLost || !_files.Contains(file)) return;
        node.Host.Log(LogLevel.Warning, $"The log of changes has lost a file: {reason}");
        (file.IsLost, _coverage) = (true, null);
    }

    /// <summary>Lets the indexes have what the writer has appended.</summary>
    public void FollowWriter(long maxBytes)
    {
        if (Writer.HasFailed) return;
        storage.Aof.RotateAt(Math.Max(MinFileBytes, maxBytes / FilesPerLimit));
        for (int i = _files.Count - 1; i >= 0 && (_files[i] == _written || _files[i].Stage != IndexStage.Complete); i--)
        {
            LogFile file = _files[i];
            if (file.Stage != IndexStage.Following) continue;
            while (file.Unwritten.TryPeek(out (long End, LogMark? Mark, byte[] Line) next) && next.End <= Writer.Written)
            {
                file.Unwritten.Dequeue();
                if (next.Mark is { } mark) file.Add(mark);
                else file.Add(next.Line);
                if (next.Mark is not { State: null } || file != _written) _coverage = null;
            }

            if (file == _written && Writer.IsOpen) file.Reach(Writer.FileBytes);
        }
    }

    /// <summary>What the files cover, or will.</summary>
    public IEnumerable<Cover> CoversOf(long era, long from)
    {
        if (!IsIndexed) return [];
        _coverage ??= NewCoverage();
        if (_files is [.., var last] && last.HasHistory) _coverage.Add(last.Last with { State = null });
        return _coverage.CoversOf(era, from);
    }

    /// <summary>See <see cref="Coverage.DivisionStampOf"/>, for a run that <see cref="CoversOf"/> has just named.</summary>
    public long DivisionStampOf(int run) => _coverage!.DivisionStampOf(run);

    /// <summary>The files of a run from the one in which a read of a stamp begins, and its offset there.</summary>
    public (Queue<LogFile> Files, long Offset) Seek(int run, long stamp)
    {
        List<LogFile> files = _files.FindAll(file => file.HasHistory && file.Runs.First <= run && run <= file.Runs.Last);
        int first = files.FindLastIndex(file => file.StartFor(stamp) is not null);
        return (new Queue<LogFile>(files.Skip(first)), first < 0 ? 0 : files[first].StartFor(stamp)!.Value);
    }

    /// <summary>Follows the manifest, completes indexes, and deletes what is too old, too much or purged.</summary>
    public void Upkeep(LogSettings settings)
    {
        if (!Directory.IsTaken) return;
        if (!ReferenceEquals(_manifest, Directory.Manifest)) FollowManifest();
        // In their order, since FollowWriter looks at no file before a complete one.
        foreach (LogFile file in _files.TakeWhile(file => file.Unwritten.Count == 0 && file != _written))
            if (file.Stage == IndexStage.Following) End(file);
        LookForDeleted();
        LogFile[] kept = [.. Kept];
        long bytes = kept.Sum(static file => file.Bytes);
        foreach (LogFile file in kept)
        {
            long ageMs = Now.Value - file.EndedAt.Value;
            bool isDue = ageMs > settings.MaxAgeMs || ExceedsSize(file, bytes, settings) || HasPurged(file, settings);
            if (file.States.Count > 0 && (!isDue || ageMs is >= 0 and < LeastAgeMs)) break;
            bytes -= file.Bytes;
            Drop(file);
        }

        if (!IsIndexed || node.Now.Monotonic < _rewriteAt || storage.Aof.IsRewriting) return;
        // The next start would load these files.
        if (!_files.Any(file => (file.IsLost || HasPurged(file, settings)) && !_history.Contains(file.Name))) return;
        _rewriteAt = node.Now.Monotonic + RewriteEveryMs;
        storage.Aof.Rewrite(atOnce: false);
    }

    /// <summary>The last stamp that this node deletes soon: what three quarters of the limits would not keep after a rewrite.</summary>
    public long EndingStamp(LogSettings settings)
    {
        long bytes = 0, now = Now.Value;
        foreach (LogFile file in Enumerable.Reverse(_files))
        {
            bool isOld = file.Stage == IndexStage.Complete && now - file.EndedAt.Value > settings.MaxAgeMs / 4 * 3;
            if ((bytes += file.Bytes) <= settings.MaxBytes / 4 * 3 && !isOld) continue;
            // Any file stays long enough for a reader that is up to date.
            return Math.Clamp(now - LeastAgeMs / 2, 0, file.Last.Written);
        }

        return 0;
    }

    /// <summary>Makes room on the disk, unless a deletion has yet to show its effect.</summary>
    public void DropOldest()
    {
        if (Directory.IsRemovingHistory || !Directory.IsSaved || Kept.FirstOrDefault() is not { } oldest) return;
        node.Host.Log(LogLevel.Warning, $"The disk is short of space, so the log of changes loses its oldest file, {oldest.Name}.");
        Drop(oldest);
    }

    /// <summary>The log is off. A rewrite leaves files that any release can load.</summary>
    public void DropAll()
    {
        _files.Clear();
        (_manifest, _coverage, _written) = (null, null, null);
        if (!Directory.IsTaken) return;
        foreach (AofFile file in Directory.Manifest.Files.Where(IsIncrement)) DeleteIndex(file.Name);
        Directory.RemoveHistory();
        storage.Aof.Rewrite(atOnce: false);
    }

    private static bool IsIncrement(AofFile file) => file.Name.EndsWith(IncrementSuffix, StringComparison.Ordinal);

    // A file from before the log may have anything.
    private static bool HasPurged(LogFile file, LogSettings settings) =>
        settings.Purged > 0 && file.States.Count > 0 && (file.Token.Length == 0 || file.States[0].Stamp <= settings.Purged);

    // Without automatic rewrites a file has any length, and the latest changes would go with it.
    private bool ExceedsSize(LogFile oldest, long keptBytes, LogSettings settings) => keptBytes > settings.MaxBytes
        && (node.Options.AutoRewritePercent > 0 || _files.Sum(static file => file.Bytes) - oldest.Bytes >= settings.MaxBytes);

    // They go with a mark, and so cause no append of their own. An incomplete block is noted when the file may come to rest.
    private void NoteSums(LogFile file, bool mayBeLast)
    {
        if (file.Stage != IndexStage.Following || file.IsLost) return;
        if (!mayBeLast && file.Sums.End / BlockSums.BlockBytes <= file.SumsNotedTo / BlockSums.BlockBytes) return;
        for (; file.Sums.At(file.SumsNotedTo) is { } block; file.SumsNotedTo = block.End) Writer.Note(block.ToLine());
    }

    private Coverage NewCoverage()
    {
        var coverage = new Coverage();
        LogFile? before = null;
        // A file that has just begun has yet to get its first mark.
        foreach (LogFile file in _files.Where(static file => file.HasHistory))
        {
            if (file.Token.Length == 0 || file.Token != before?.NextToken) coverage.Break();
            coverage.Add(file.States[0]);
            int first = coverage.LastRun;
            foreach (LogMark mark in file.States.Skip(1)) coverage.Add(mark);
            coverage.Add(file.Last with { State = null });
            (file.Runs, before) = ((first, coverage.LastRun), file);
        }

        if (before != _written && before?.NextToken is "" or null) coverage.Break();
        return coverage;
    }

    private void Attach()
    {
        _writtenPath = Writer.Path;
        string name = _writtenPath[(_writtenPath.LastIndexOf('/') + 1)..];
        Forget(name);
        // An earlier process may have ended this file, and been killed before the next one came into use.
        DeleteIndex(name);
        _files.Add(_written = new LogFile(name) { Stage = IndexStage.Following, IsWrittenHere = true, SumsNotedTo = Writer.FileBytes });
        if (Writer.FileBytes > 0) Scan(_written, Writer.FileBytes);
    }

    private void FollowManifest()
    {
        _manifest = Directory.Manifest;
        string[] names = [.. _manifest.Files.Where(IsIncrement).OrderBy(static file => file.Sequence).Select(static file => file.Name)];
        _history = [.. _manifest.History.Select(static file => file.Name)];
        _dropped.IntersectWith(names);
        foreach (LogFile gone in _files.Where(file => file != _written && !names.Contains(file.Name))) DeleteIndex(gone.Name);
        LogFile[] named = [.. names.Where(name => !_dropped.Contains(name) && name != _written?.Name)
            .Select(name => _files.Find(file => file.Name == name) ?? new LogFile(name))];
        _files.Clear();
        _files.AddRange(_written is null ? named : [.. named, _written]);
        _coverage = null;
        foreach (LogFile file in named.Where(static file => file.Stage == IndexStage.Unread)) Load(file);
    }

    private void Load(LogFile file)
    {
        file.Stage = IndexStage.Reading;
        Read(PathOf(file) + IndexSuffix, int.MaxValue, index => Read(PathOf(file), 1, start =>
        {
            int at = _files.IndexOf(file);
            if (at < 0) return;
            // What a start or a repair cuts off belongs to files that are still loaded.
            LogFile? known = LogFile.Decode(file.Name, index.Result);
            bool isCut = start.Fault == FileFault.None && start.Size < known?.Sums.End && _history.Contains(file.Name);
            if (known is not null && (known.Bytes == start.Size || isCut)) (_files[at], _coverage) = (known, null);
            else Scan(file, long.MaxValue);
        }));
    }

    private void Scan(LogFile file, long end)
    {
        file.Stage = IndexStage.Reading;
        new FileScan(node, file, PathOf(file), 0, end, new Indexer(this, file)).Begin();
    }

    private void End(LogFile file)
    {
        (file.Stage, file.EndedAt) = (IndexStage.Ending, Now);
        Read(PathOf(file), 1, start =>
        {
            if (!_files.Contains(file)) return;
            // The writer's worker may have yet to cut off the zeros.
            (file.Bytes, file.Stage) = (file.IsWrittenHere ? Math.Min(start.Size, file.Sums.End) : start.Size, IndexStage.Complete);
            if (file.IsWrittenHere) node.Host.Submit(new FileWork { Worker = Worker.Log, Verb = FileVerb.Close, Path = PathOf(file) });
            // Without the index, the next start scans the file.
            if (file.HasFalseSums) return;
            node.Host.Submit(new FileWork
            {
                Worker = Worker.Changes,
                Verb = FileVerb.Replace,
                Path = PathOf(file) + IndexSuffix,
                Bytes = file.Encode(),
            });
        });
    }

    // So INFO names no history that somebody has deleted, also without a reader.
    private void LookForDeleted()
    {
        if (node.Now.Monotonic < _listAt) return;
        _listAt = node.Now.Monotonic + ListEveryMs;
        LogFile[] expected = [.. _files.Where(static file => file.HasHistory)];
        node.Host.Submit(new FileWork
        {
            Worker = Worker.Changes,
            Verb = FileVerb.List,
            Path = Directory.Folder,
            WhenDone = work =>
            {
                if (work is not FileWork { Fault: FileFault.None or FileFault.NotFound } listing) return;
                foreach (LogFile file in expected.ExceptBy(listing.Names, static file => file.Name)) Lose(file, $"{PathOf(file)} is gone");
            },
        });
    }

    private void Drop(LogFile file)
    {
        _files.Remove(file);
        _dropped.Add(file.Name);
        _coverage = null;
        DeleteIndex(file.Name);
        Directory.RemoveHistory();
    }

    private void DeleteIndex(string name) =>
        node.Host.Submit(new FileWork { Worker = Worker.Changes, Verb = FileVerb.Delete, Path = Directory.PathOf(name) + IndexSuffix });

    private void Read(string path, int maxBytes, Action<FileWork> then, long offset = 0) => node.Host.Submit(new FileWork
    {
        Worker = Worker.Changes,
        Verb = FileVerb.Read,
        Path = path,
        Offset = offset,
        MaxBytes = maxBytes,
        WhenDone = work => then((FileWork)work),
    });

    // Reads the noted blocks again that the scan has not confirmed: those at the end of each process's appends, and damaged ones.
    private void Verify(LogFile file, Queue<Block> noted, ScanFault? fault)
    {
        if (!noted.TryDequeue(out Block block)) Scanned(file, fault);
        else Read(PathOf(file), block.Length, Compare, block.Offset);

        void Compare(FileWork read)
        {
            if (read.Fault != FileFault.None || Crc64.Of(read.Result) != block.Crc)
            {
                noted.Clear();
                file.HasFalseSums = true;
                Lose(file, read.Fault != FileFault.None ? $"{read.Path}: {read.Error}"
                    : $"{read.Path} has a wrong checksum between bytes {block.Offset} and {block.End}. Data loaded from it may be wrong.");
            }

            Verify(file, noted, fault);
        }
    }

    // An older file covers what precedes the fault. The present one would go on behind it.
    private void Scanned(LogFile file, ScanFault? fault)
    {
        if (!_files.Contains(file)) return;
        if (fault is not null && (file.IsWrittenHere || file.HasFalseSums)) Lose(file, fault.Text);
        else if (fault is not null) node.Host.Log(LogLevel.Warning, $"The log of changes lacks a part of a file: {fault.Text}");
        (file.Stage, _coverage) = (IndexStage.Following, null);
    }

    private sealed class Indexer(LogFiles files, LogFile file) : IScanTarget
    {
        private readonly Dictionary<long, Block> _noted = [];

        public bool WantsMore { get; private set; } = true;

        public void TakeLine(ReadOnlySpan<byte> line, long offset)
        {
            if (Block.OfLine(line) is { } block) _noted[block.Offset] = block;
            else file.Add(line);
        }

        public void TakeCommand(in Arguments call, ReadOnlySpan<byte> encoded, long offset)
        {
        }

        public void Reach(long offset)
        {
            file.Reach(offset);
            WantsMore = files._files.Contains(file);
        }

        public void End(ScanFault? fault) =>
            files.Verify(file, new Queue<Block>(_noted.Values.Where(block => file.Sums.At(block.Offset) != block)), fault);
    }
}
