using System.Collections.Generic;
using Hexad.Search;
using Hexad.Serving;
using Hexad.Structures;

namespace Hexad.Searching;

/// <summary>
/// The indexes of a node: makes, builds and frees them. While data is loaded they observe nothing, and catch up afterwards.
/// </summary>
internal sealed class LiveIndexes(NodeState node, ServingModule serving, JobQueue jobs, NodeSettings settings)
{
    private readonly Dictionary<string, LiveIndex> _byName = [];
    private readonly List<SearchIndex> _freeing = [];
    private readonly HashSet<LiveIndex> _shrinking = [];
    private readonly IndexesByPrefix _byPrefix = new();
    private KeyFeed? _feed;

    /// <summary>Null until <see cref="Follow"/> has been called for the present contents of the database.</summary>
    public KeyFeed? Feed => _feed is { IsFollowing: true } ? _feed : null;

    public Dictionary<string, LiveIndex>.ValueCollection All => _byName.Values;

    public bool IsLoading => (node.Conditions & (uint)NodeConditions.Loading) != 0;

    public LiveIndex this[string name] => _byName[name];

    public LiveIndex? Find(string name) => _byName.GetValueOrDefault(name);

    public SearchIndex NewIndex(IndexDefinition definition) => new(definition, serving.Services, settings.Current);

    public void Define(CatalogEntry entry, bool skipsScan)
    {
        if (!IsLoading) Follow();
        if (!_byName.TryGetValue(entry.Name, out LiveIndex? live) || !live.TryExtend(entry, skipsScan))
        {
            Drop(entry.Name);
            if (!IsLoading) Follow();
            live = AddLoaded(entry, null);
            // The option of a later change says nothing about the first build.
            if (!IsLoading && !(skipsScan && entry.Definition!.Options.HasFlag(IndexOptions.SkipInitialScan))) live.BeginScan();
        }

        Build(live);
    }

    /// <summary>Adds an index whose keys may not be in the database yet.</summary>
    public LiveIndex AddLoaded(CatalogEntry entry, SearchIndex? saved)
    {
        var live = new LiveIndex(this, node.Databases[0], entry, saved ?? NewIndex(entry.Definition!));
        _byName.Add(entry.Name, live);
        _byPrefix.Add(live);
        return live;
    }

    public void Drop(string name)
    {
        if (!_byName.Remove(name, out LiveIndex? live)) return;
        live.Drop();
        _byPrefix.Remove(live);
        _shrinking.Remove(live);
        Free(live.Index);
        if (_byName.Count == 0) StopFeed();
    }

    public void DropAll()
    {
        foreach (string name in (string[])[.. _byName.Keys]) Drop(name);
    }

    /// <summary>Frees an index in slices.</summary>
    public void Free(SearchIndex index)
    {
        _freeing.Add(index);
        if (_freeing.Count == 1) jobs.Run(FreeSlice);
    }

    public JobState FreeSlice(ref SliceBudget budget)
    {
        while (_freeing.Count > 0 && !budget.IsSpent && _freeing[^1].FreeSlice(ref budget)) _freeing.RemoveAt(_freeing.Count - 1);
        return _freeing.Count == 0 ? JobState.Done : JobState.HasMore;
    }

    /// <summary>Frees dropped indexes and the entries of removed documents. Returns whether none are left.</summary>
    public bool FreeRemoved(ref SliceBudget budget)
    {
        _feed?.FinishRemovals();
        foreach (LiveIndex live in _shrinking)
        {
            if (live.Index.HasRemovals && !live.Index.FinishChanges(ref budget)) return false;
            _shrinking.Remove(live);
        }

        return FreeSlice(ref budget) == JobState.Done;
    }

    /// <summary>Follows a change of an index, and sees to the work that it has left.</summary>
    public void NoteBacklog(LiveIndex live)
    {
        if (live.Index.HasRemovals) _shrinking.Add(live);
        if (live.Index.HasBacklog) Build(live);
    }

    /// <summary>Observes the present contents of the database, if it does not yet.</summary>
    public KeyFeed Follow()
    {
        if (Feed is { } current) return current;
        StopFeed();
        node.Databases[0].Observe(_feed = new KeyFeed(this, serving, _byPrefix), reportsExisting: _byName.Count > 0);
        foreach (LiveIndex live in All) live.BeginSweep();
        return _feed;
    }

    /// <summary>Indexes the keys that have changed outside a command.</summary>
    public void Refresh() => _feed?.Refresh();

    /// <summary>Sees that an index which lacks keys gets them in the background.</summary>
    public void Build(LiveIndex live)
    {
        if (!live.HasBuilder && (!live.IsComplete || live.Index.Documents.HasUnneededKeys)) AddBuilder(live);
    }

    /// <summary>One slice of a build. It waits while memory is over the limit and nothing can be evicted.</summary>
    public JobState Advance(LiveIndex live, ref SliceBudget budget)
    {
        Eviction eviction = serving.Eviction;
        do
        {
            // The backlog can have the removals that make room.
            if (!live.Index.CatchUp(live.BuildTicket, ref budget)) return JobState.HasMore;
            live.LacksMemory =
                live.IsNewBuild && eviction.IsOverLimit && (serving.Dispatcher.Depth > 0 ? eviction.HasFailed : !eviction.EnsureCapacity());
            if (!live.LacksMemory) live.CatchUp(ref budget);
        }
        while (live.IsNewBuild && !live.LacksMemory && !budget.IsSpent);

        if (!live.Index.WorkOff(ref budget)) return JobState.HasMore;
        return live.LacksMemory ? JobState.Waits : live.IsComplete ? JobState.Done : JobState.HasMore;
    }

    private void AddBuilder(LiveIndex live)
    {
        live.HasBuilder = true;
        jobs.Add((ref budget) =>
        {
            JobState state = live.IsDropped ? JobState.Done : IsLoading ? JobState.Waits : Advance(live, ref budget);
            live.HasBuilder = state != JobState.Done;
            return state;
        });
    }

    private void StopFeed()
    {
        _feed?.Stop();
        (_feed, serving.Services.AfterCall) = (null, null);
    }
}
