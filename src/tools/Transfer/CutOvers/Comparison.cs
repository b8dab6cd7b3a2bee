// Compares all values, expirations and functions. While the source serves it is ahead of the stream, so a difference only marks its key.
//
//   before the pause    all keys of both sides, and then in rounds the marked keys and those that have changed since the round before
//   in the pause        one more such round, in which a difference is repaired
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Transfer;

internal sealed class Comparison : IDisposable
{
    private const int MaxRounds = 20, ShortRoundMs = 100, MaxRepairs = 50, NamedKeys = 10, ExistsKeys = 2000, MaxUnexplained = 10_000;

    private readonly SourceServer _source;
    private readonly SourceView _view;
    private readonly ImportTarget _target;
    private readonly ClusterLog _log;
    private readonly ImportProgress _progress;
    private readonly ScratchServer _scratch;
    private readonly PrimaryReader _reader;
    private readonly ChangedKeys _changes;
    private readonly ValueSides _sides;
    private readonly ValueComparer _values;
    private readonly Action<SourceView> _awaitOffsets;
    private readonly int _timeoutMs;
    private readonly List<SourceKey> _firstRepaired = [];

    // The keys that have differed in the last two rounds, without a write between them.
    private readonly List<SourceKey> _unexplained = [];
    private KeySet _marked = new();
    private long _repairedCount, _keyCount, _libraryCount;

    /// <summary><paramref name="awaitOffsets"/> returns when the cluster has reached a view.</summary>
    public Comparison(
        SourceServer source, SourceView view, ImportTarget target, Action<SourceView> awaitOffsets, ClusterRequest request, ClusterLog log)
    {
        _awaitOffsets = awaitOffsets;
        (_source, _view, _target, _log, _progress) = (source, view, target, log, request.Import.Progress);
        _timeoutMs = request.TimeoutMs > 0 ? request.TimeoutMs : int.MaxValue;
        _scratch = new ScratchServer(databases: 1, log);
        _reader = new PrimaryReader(view);
        _sides = new ValueSides(_reader, target, _scratch) { Working = NoteChanges };
        _values = new ValueComparer(_sides, request.Import.UnverifiedKeys, () => awaitOffsets(_reader.Describe()));
        _changes = new ChangedKeys(_scratch, _values);
    }

    /// <summary>After <see cref="Narrow"/>: how long the part in the pause will take, by the last round.</summary>
    public long ExpectedPauseMs { get; private set; }

    public static ImportException PauseTooShort(SourceKey[] keys, ImportFault fault) =>
        new($"The pause is too short to compare the keys that have just been written, such as {keys[0]}. "
            + $"Cut over when they have fewer writes, add --no-compare, or leave just these out with {Accepting(keys)}", fault);

    /// <summary>The options with which the comparison leaves keys out.</summary>
    public static string Accepting(SourceKey[] keys) =>
        string.Join(' ', keys.Select(static key => $"--accept-unverified {Invocation.Word(QuotedText.Escape(key.Name))}"));

    public void NoteChanges() => _changes.Receive();

    /// <summary>Compares all keys once.</summary>
    public void Mark() => WithSource(() =>
    {
        _reader.Connect(_source);
        _reader.SetTimeout(_timeoutMs);
        _changes.Begin(_source, _view, _target.Copy);
        SourceView now = _reader.Describe();
        // A login that cannot read them must fail before the pause.
        _libraryCount = _reader.Libraries(now).Count();
        _awaitOffsets(now);
        (long done, long total) = (0, _view.KeyCount);
        var progress = new Progress(_log, "keys", total);
        Advance(0);
        MarkDiffering(_reader.Scan(), Advance);
        _progress.Step = "looking for keys that only the cluster has";
        foreach (SourceKey[] page in _target.Scan().Chunk(ExistsKeys))
        {
            foreach (SourceKey key in _reader.Missing(page)) _marked.Add(key);
            NoteChanges();
        }

        void Advance(int count)
        {
            progress.Advance(count);
            done = Math.Min(total, done + count);
            _progress.Step = $"comparing, {done} of {total} keys";
        }
    });

    /// <summary>The rounds just before the pause, which go on while they get shorter.</summary>
    /// <exception cref="ImportException">The large values that keep changing take longer than <paramref name="pauseMs"/>.</exception>
    public void Narrow(long pauseMs) => WithSource(() =>
    {
        _progress.Step = "comparing the keys that have changed meanwhile";
        for (long round = 0, lastMs = long.MaxValue; round < MaxRounds; round++)
        {
            long beganMs = _sides.WorkedMs;
            MarkAgain();
            long tookMs = _sides.WorkedMs - beganMs, busyMs = TimeOfBusyValues(pauseMs);
            // A key can differ for a moment when it expires, so one round does not prove a difference.
            ExpectedPauseMs = tookMs + busyMs + (round > 0 ? _values.TimeOfRepair([.. _unexplained], pauseMs - busyMs) : 0);
            // The second round shows whether a value that the first has read again is still changing.
            if (round > 0 && (tookMs < ShortRoundMs || tookMs >= lastMs)) break;
            lastMs = round > 0 ? tookMs : lastMs;
        }
    });

    /// <summary>For a dry run: what the pause would repair, leave out or refuse.</summary>
    public void ReportRehearsal() => WithSource(() =>
    {
        if (_unexplained.Count > 0)
        {
            _log.Warn($"*** {(_unexplained.Count < MaxUnexplained ? "" : "At least ")}{_unexplained.Count} keys differ, and would be "
                + $"repaired in the pause. Among them: {string.Join(", ", _unexplained.Take(NamedKeys))}");
        }

        ReportUnverified();
        SourceView now = _reader.Describe();
        _awaitOffsets(now);
        CompareLibraries(now);
    });

    /// <summary>The part in the pause.</summary>
    /// <param name="readClosed">Returns the present offsets, and throws unless the source has been closed all the time.</param>
    /// <param name="endMs">It throws if it cannot compare all keys by this time.</param>
    public void Repair(Func<SourceView> readClosed, long endMs) => WithSource(() =>
    {
        _sides.PauseEndMs = endMs;
        using KeySet keys = _changes.Take(readClosed(), TimeoutUntil(endMs));
        // A marked key that no later write explains needs a repair, and may take all of the pause.
        foreach (SourceKey[] page in _marked.Read().Where(key => !keys.HasRecently(key)).Chunk(ValueComparer.PageKeys))
            RepairPage(page, readClosed, endMs);
        foreach (SourceKey[] page in keys.Read().Chunk(ValueComparer.PageKeys))
        {
            if (Ambient.NowMs >= endMs) throw PauseTooShort([page[0]], ImportFault.Stale);
            RepairPage(page, readClosed, endMs);
        }

        // Keys still expire, so the cluster's count lies between two of the source.
        SourceView before = readClosed();
        _awaitOffsets(before);
        _keyCount = _target.Shards.Sum(static shard => shard.KeyCount);
        long least = readClosed().KeyCount - _reader.StrayKeys;
        if (_keyCount > before.KeyCount || _keyCount < least)
            throw new ImportException($"The source has {least} keys, and the cluster {_keyCount}.", ImportFault.Stale);
        _reader.SetTimeout(TimeoutUntil(endMs));
        CompareLibraries(before);
    });

    public void Report()
    {
        if (_repairedCount > 0)
            _log.Warn($"*** {_repairedCount} keys differed, and were repaired. Among them: {string.Join(", ", _firstRepaired)}");
        ReportUnverified();
        string count = _values.Unverified.Count > 0 ? "other" : $"{_keyCount}";
        _log.Good($"[OK] All {count} keys and {_libraryCount} function libraries are equal.");
    }

    public void Dispose()
    {
        _changes.Dispose();
        _reader.Dispose();
        _marked.Dispose();
        _scratch.Dispose();
    }

    private static void WithSource(Action work)
    {
        try
        {
            work();
        }
        catch (ConnectionException e)
        {
            throw new ImportException($"A primary of the source does not answer: {e.Message}.", ImportFault.Stale);
        }
    }

    private void ReportUnverified()
    {
        if (_values.Unverified.Count > 0) _log.Warn($"*** These keys were not compared: {string.Join(", ", _values.Unverified)}");
    }

    private void MarkDiffering(IEnumerable<SourceKey> keys, Action<int>? compared)
    {
        foreach (SourceKey[] page in keys.Chunk(ValueComparer.PageKeys))
        {
            Array.ForEach(_values.Differing(page), _marked.Add);
            compared?.Invoke(page.Length);
            NoteChanges();
        }
    }

    // The cluster has each write that was taken. So one that it lacks during this round is among the changes of the next.
    private void MarkAgain()
    {
        using KeySet keys = _changes.Take(_reader.Describe(), _timeoutMs);
        _awaitOffsets(_reader.Describe());
        _unexplained.Clear();
        foreach (SourceKey key in _marked.Read())
        {
            if (keys.IsInMemory && !keys.HasRecently(key) && _unexplained.Count < MaxUnexplained) _unexplained.Add(key);
            keys.Add(key);
        }

        _marked.Dispose();
        _marked = new KeySet();
        MarkDiffering(keys.Read(), compared: null);
        HashSet<SourceKey> unread = [.. _values.LeftForPause.Where(static it => it.HasUnreadWrites).Select(static it => it.Key)];
        _unexplained.RemoveAll(key => !_marked.HasRecently(key) || unread.Contains(key));
    }

    // It throws with the slowest ones, without which the others would fit.
    private long TimeOfBusyValues(long pauseMs)
    {
        LargeValue[] busy = [.. _values.LeftForPause];
        long totalMs = busy.Sum(static value => value.FullReadMs), leftMs = totalMs;
        if (totalMs < pauseMs) return totalMs;
        int count = 0;
        while (leftMs >= pauseMs) leftMs -= busy[count++].FullReadMs;
        throw PauseTooShort(Array.ConvertAll(busy[..count], static value => value.Key), ImportFault.Fatal);
    }

    private int TimeoutUntil(long endMs) => (int)Math.Min(_timeoutMs, Math.Max(endMs - Ambient.NowMs, 5 * ShortRoundMs));

    private void RepairPage(SourceKey[] keys, Func<SourceView> readClosed, long endMs)
    {
        HashSet<SourceKey> repaired = [];
        _reader.SetTimeout(TimeoutUntil(endMs));
        for (int attempt = 0; (keys = _values.Differing(keys)).Length > 0; attempt++)
        {
            // Keys and fields still expire, so a difference counts only if it outlasts the stream's next writes.
            bool counts = attempt > 1;
            if (attempt == MaxRepairs) throw new ImportException($"The cluster has another value or expiration for {keys[0]}.");
            if (counts) _values.PrepareRepair(keys);
            if (counts) _reader.HoldStreams();
            _awaitOffsets(readClosed());
            _reader.SetTimeout(TimeoutUntil(endMs));
            if (!counts) continue;
            // A shard takes these values only at the mark that it had before they were read, so they overwrite nothing newer.
            DumpedValue[] values = _reader.Read(keys);
            readClosed();
            _target.Repair([.. values.Zip(keys, static (value, key) => value.WriteTo(key))]);
            _reader.ReleaseStreams();
            repaired.UnionWith(keys);
        }

        _repairedCount += repaired.Count;
        _firstRepaired.AddRange(repaired.Take(NamedKeys - _firstRepaired.Count));
    }

    // Where the primaries of a cluster have different code for a library, any of it will do.
    private void CompareLibraries(SourceView view)
    {
        ILookup<string, string> theirs = _reader.Libraries(view).ToLookup(NameOf, CodeOf);
        _libraryCount = theirs.Count;
        foreach (Reply ours in _target.AskAll(new SourceCommand(0, SourceCommand.Words("FUNCTION LIST WITHCODE"))))
        {
            if (ours.Elements.Count != theirs.Count || !ours.Elements.All(library => theirs[NameOf(library)].Contains(CodeOf(library))))
                throw new ImportException("The functions differ. Load them again on all primaries of the source.");
        }

        static string NameOf(Reply library) => library.Find("library_name")!.Text;

        static string CodeOf(Reply library) => library.Find("library_code")!.Text;
    }
}
