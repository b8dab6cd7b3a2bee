using System;
using System.Collections.Generic;
using Hexad.Keyspace;
using Hexad.Search;
using Hexad.Serving;
using Hexad.Structures;

namespace Hexad.Searching;

/// <summary>
/// The indexes of a node: makes, builds and frees them. While data is loaded they observe nothing, and catch up afterwards.
/// </summary>
internal sealed class LiveIndexes(NodeState node, ServingModule serving, SlicedJobs jobs, NodeSettings settings)
{
    private readonly Dictionary<string, LiveIndex> _byName = [];
    private readonly List<SearchIndex> _freeing = [];
    private readonly List<LiveIndex> _changedIndexes = [];
    private KeyBuffer? _changedKeys;
    private Action? _refresh;

    public Dictionary<string, LiveIndex>.ValueCollection All => _byName.Values;

    public bool IsLoading => (node.Conditions & (uint)NodeConditions.Loading) != 0;

    public LiveIndex this[string name] => _byName[name];

    public SearchIndex NewIndex(IndexDefinition definition) => new(definition, serving.Services, settings.Current);

    public void Define(CatalogEntry entry, bool skipsScan)
    {
        if (!_byName.TryGetValue(entry.Name, out LiveIndex? live) || !live.TryExtend(entry, skipsScan))
        {
            Drop(entry.Name);
            live = AddLoaded(entry, null);
            if (!IsLoading) live.Begin(skipsScan);
        }

        Build(live);
    }

    /// <summary>Adds an index whose keys may not be in the database yet.</summary>
    public LiveIndex AddLoaded(CatalogEntry entry, SearchIndex? saved) =>
        _byName[entry.Name] = new LiveIndex(this, node.Databases[0], entry, saved ?? NewIndex(entry.Definition!));

    public void Drop(string name)
    {
        if (!_byName.Remove(name, out LiveIndex? live)) return;
        live.Drop();
        Free(live.Index);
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

    /// <summary>Indexes a key when the running command has ended: it may change the key again, or be in the middle of reading it.</summary>
    public void NoteChange(LiveIndex live, ReadOnlySpan<byte> key)
    {
        _changedKeys ??= new KeyBuffer();
        if (_changedIndexes is [.., var last] && last == live && _changedKeys[^1].SequenceEqual(key)) return;
        _changedIndexes.Add(live);
        _changedKeys.Add(key);
        serving.Services.AfterCall = _refresh ??= Refresh;
    }

    /// <summary>Indexes the keys that have changed.</summary>
    public void Refresh()
    {
        if (_changedIndexes.Count == 0) return;
        serving.Services.AfterCall = null;
        for (int i = 0; i < _changedIndexes.Count; i++) _changedIndexes[i].Update(_changedKeys![i]);
        _changedIndexes.Clear();
        _changedKeys!.Shrink();
    }

    /// <summary>Sees that an index which lacks keys gets them in the background.</summary>
    public void Build(LiveIndex live)
    {
        if (live.HasBuilder || live.IsComplete) return;
        live.HasBuilder = true;
        jobs.Add((ref budget) =>
        {
            JobState state = live.IsDropped ? JobState.Done : IsLoading ? JobState.Waits : Advance(live, ref budget);
            live.HasBuilder = state != JobState.Done;
            return state;
        });
    }

    /// <summary>One slice of a build. It waits while memory is over the limit and nothing can be evicted.</summary>
    public JobState Advance(LiveIndex live, ref SliceBudget budget)
    {
        Eviction eviction = serving.Eviction;
        if (live.IsNewBuild && eviction.IsOverLimit && (serving.Dispatcher.Depth > 0 ? eviction.HasFailed : !eviction.EnsureCapacity()))
            return JobState.Waits;
        return live.CatchUp(ref budget) ? JobState.Done : JobState.HasMore;
    }
}
