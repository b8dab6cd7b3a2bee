using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;

namespace Hexad.Reconciling;

[Flags]
public enum SurveyDepth
{
    /// <summary>Finds the keys that only the target has.</summary>
    Names = 1,

    /// <summary>Compares the values of the source's keys.</summary>
    Values = 2,
}

/// <summary>What a <see cref="KeyReconciler"/> would change. It is the plan, and the result of a dry run.</summary>
public sealed class Survey
{
    private readonly Reconciliation _work;
    private readonly SurveyDepth _depth;
    private readonly KeyList _changed, _kept;
    private readonly long[] _addedBytes, _largestBytes, _changeCounts;
    private KeyDifference? _unsaved;

    internal Survey(Reconciliation work, SurveyDepth depth)
    {
        (_work, _depth) = (work, depth);
        (_changed, _kept, Surplus) = (new(work.Budget), new(work.Budget), new(work.Budget));
        (_addedBytes, _largestBytes) = (new long[work.Target.ShardCount], new long[work.Target.ShardCount]);
        _changeCounts = new long[work.Source.DumpCount];
    }

    public Tally Missing { get; } = new();

    /// <summary>The existing keys that the policy overwrites, or keeps in both versions.</summary>
    public Tally Different { get; } = new();

    public long KeptCount => _kept.Count;

    public long ExpiredCount { get; private set; }

    /// <summary>The keys that only the target has. If the policy deletes them, only those that the plan has shown.</summary>
    public KeyList Surplus { get; }

    /// <summary>The number of keys that would be written, or deleted, if the plan had shown them.</summary>
    public (long Writes, long Deletions) UnplannedCounts { get; private set; }

    /// <summary>For each shard. The order of the writes is unknown, so a value that shrinks makes no room for another.</summary>
    public IReadOnlyList<long> AddedBytes => _addedBytes;

    /// <summary>The number of missing and different keys in each dump.</summary>
    public IReadOnlyList<long> ChangeCounts => _changeCounts;

    /// <summary>Set if the policy forbids evictions, and a shard would evict keys for its part.</summary>
    public Failure? LackOfRoom { get; private set; }

    /// <summary>Its changes, as the limit for later attempts. The shorter list is the more likely to fit in a record.</summary>
    public PlannedChanges ToPlan() => new(
        _kept.Count < _changed.Count ? PlannedKeys.AllBut(_kept) : PlannedKeys.Of(_changed),
        _work.Policy.OnlyInTarget == Act.Delete ? PlannedKeys.Of(Surplus) : PlannedKeys.None);

    internal void Run()
    {
        if (_depth.HasFlag(SurveyDepth.Names))
        {
            _unsaved = new KeyDifference(_work.Target.CountKeys(), _work.Budget);
            foreach (SourceKey key in _work.Target.Scan(_work.Scope)) _unsaved.Include(key);
        }

        foreach (int dump in Enumerable.Range(0, _work.Source.DumpCount))
        {
            _work.Source.Read(dump, firstPart: 0, Pass.Survey, (_, databases) =>
            {
                foreach (ISourceDatabase database in databases.Where(it => _work.Scope.HasDatabase(it.Number))) Read(dump, database);
            });
        }

        foreach (SourceKey key in _unsaved?.Read() ?? [])
        {
            if (_work.Policy.OnlyInTarget != Act.Delete || _work.Planned?.Deletions.Contains(key) != false) Surplus.Add(key);
            else UnplannedCounts = UnplannedCounts with { Deletions = UnplannedCounts.Deletions + 1 };
        }

        // A write needs room for its request and its value, also if that replaces another.
        LackOfRoom = Room.LackFor(_work, _addedBytes.Zip(_largestBytes, static (added, largest) => added + (2 * largest)));
    }

    private void Read(int dump, ISourceDatabase source)
    {
        var comparer = new Comparer(_work, source, Pass.Survey);
        foreach (List<Entry> page in source.Pages(_work.Budget.PageBytes))
        {
            long nowMs = _work.Target.UnixMs;
            List<Entry> keys = page.FindAll(key => _work.Scope.HasKey(key.Name.Span));
            foreach (Entry key in keys.Where(key => _work.Policy.ExpiredInSource != Act.Delete || !key.HasExpiredAt(nowMs)))
                _unsaved?.Exclude(key.In(source.Number));
            ExpiredCount += keys.RemoveAll(key => key.HasExpiredAt(nowMs));
            if (!_depth.HasFlag(SurveyDepth.Values)) continue;
            foreach (List<Comparison> results in comparer.Compare(keys)) Note(dump, source.Number, results);
        }
    }

    private void Note(int dump, int database, List<Comparison> results)
    {
        List<Comparison> changes = [];
        foreach (Comparison result in results)
        {
            SourceKey key = result.Key.In(database);
            bool stays = result.Verdict == Verdict.Equal || (result.Verdict == Verdict.Different && _work.Policy.Different == Act.Leave);
            if (stays) _kept.Add(key);
            else if (_work.Planned?.Writes.Contains(key) != false) changes.Add(result);
            else UnplannedCounts = UnplannedCounts with { Writes = UnplannedCounts.Writes + 1 };
        }

        _changeCounts[dump] += changes.Count;
        foreach ((Entry key, Verdict verdict, long presentBytes) in changes)
        {
            (verdict == Verdict.Missing ? Missing : Different).Add(database, key);
            _changed.Add(key.In(database));
            long freedBytes = _work.Policy.Different == Act.Write ? presentBytes : 0;
            int shard = _work.Target.ShardOf(key.Name.Span);
            _addedBytes[shard] += Math.Max(0, key.MemoryBytes - freedBytes);
            _largestBytes[shard] = Math.Max(_largestBytes[shard], key.MemoryBytes);
        }
    }
}
