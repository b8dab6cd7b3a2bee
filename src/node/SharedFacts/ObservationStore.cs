// Only the primary of a single shard writes the entry, by compare-and-set. Its first line is the time watched.
//
//   the entry differs from the one last seen ─▶ merge it ─▶ write all ─▶ it had changed meanwhile? ─▶ again
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Clustering;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Serving;

namespace Hexad.SharedFacts;

/// <summary>Keeps the calls that a single shard has observed in the shared document.</summary>
internal sealed class ObservationStore(NodeState node, ClusterModule cluster, NodeCopy copy, Amendments amendments, ObservedCalls calls)
    : IObservationStore
{
    private const string Entry = SharedDocument.ToolPrefix + "observed-calls";

    // Each version of the document travels whole, to all nodes and their disks.
    private const long ShortestPauseMs = 5_000, LongestPauseMs = 10 * TimeSpan.MillisecondsPerMinute;

    private readonly List<Action<string?>> _waiting = [];
    private string? _merged;
    private long _storedMs, _unstoredMs, _storedChangeCount;
    private MonotonicMs _countedAt, _writeAt;
    private Stage _stage;

    private enum Stage
    {
        NotPrimary,
        Watching,
        Writing,
    }

    public bool IsDurable => node.IsDurableMember && !copy.Document.Entries.IsEmpty;

    public long WatchedMs => _storedMs + _unstoredMs;

    public bool HasWaiting => _waiting.Count > 0;

    private bool IsTimeDue => _unstoredMs >= LongestPauseMs;

    public void BeginAnew() => (_storedMs, _unstoredMs) = (0, 0);

    public void Synchronize(Action<string?> done) => _waiting.Add(done);

    public void Upkeep()
    {
        MonotonicMs now = node.Now.Monotonic;
        bool isPrimary = cluster.IsServingPrimary;
        if (isPrimary && _stage != Stage.NotPrimary && !node.IsStandby) _unstoredMs += now - _countedAt;
        _countedAt = now;
        if (_stage == Stage.Writing) return;
        if (isPrimary) _stage = Stage.Watching;
        else if (_stage == Stage.Watching && cluster.Machine.Myself.IsReplica) StepDown();

        if (!isPrimary) Answer(_waiting.Count, "TRYAGAIN This node is no longer the primary");
        else if (!IsDurable) Answer(_waiting.Count, error: null);
        else if (_waiting.Count > 0 || (now >= _writeAt && (calls.ChangeCount != _storedChangeCount || IsTimeDue))) Write();
    }

    // Its successor may forget calls, which must not come back with this node.
    private void StepDown()
    {
        Invariant.That(_stage == Stage.Watching);
        _stage = Stage.NotPrimary;
        if (!IsDurable) return;
        calls.Forget(null);
        (_merged, _storedChangeCount) = (null, calls.ChangeCount);
    }

    private void Merge()
    {
        if (copy.Document[Entry] == _merged) return;
        _merged = copy.Document[Entry];
        string[] lines = (_merged ?? "").Split('\n');
        _storedMs = long.TryParse(lines[0], out long ms) ? ms : 0;
        calls.Merge(lines.Skip(1));
    }

    private void Write()
    {
        Invariant.That(_stage == Stage.Watching);
        Merge();
        string list = string.Join('\n', calls.Encode());
        (long changeCount, int waitingCount) = (calls.ChangeCount, _waiting.Count);
        _writeAt = node.Now.Monotonic + ShortestPauseMs;
        if (waitingCount == 0 && !IsTimeDue && _merged == $"{_storedMs}\n{list}")
        {
            _storedChangeCount = changeCount;
            return;
        }

        (_stage, _storedMs, _unstoredMs) = (Stage.Writing, WatchedMs, 0);
        string text = $"{_storedMs}\n{list}";
        amendments.SendForTool(new Amendment { Values = { [Entry] = text }, IfValues = { [Entry] = _merged } }, amended =>
        {
            _stage = Stage.Watching;
            if (!amended.HasFitted) return;
            (_merged, _storedChangeCount) = (text, changeCount);
            Answer(waitingCount, error: null);
        }, error =>
        {
            _stage = Stage.Watching;
            Answer(waitingCount, error);
        });
    }

    private void Answer(int count, string? error)
    {
        if (count == 0) return;
        List<Action<string?>> answered = _waiting[..count];
        _waiting.RemoveRange(0, count);
        foreach (Action<string?> done in answered) done(error);
    }
}
