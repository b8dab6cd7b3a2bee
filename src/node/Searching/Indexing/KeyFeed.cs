using System;
using System.Collections.Generic;
using Hexad.Keyspace;
using Hexad.Search;
using Hexad.Serving;
using Hexad.Structures;

namespace Hexad.Searching;

/// <summary>
/// Passes the changes of database 0 to the indexes that they concern. All indexes share it, and so one scan after a load or a slot move.
///
/// <code>
/// a key changes          ─▶ is indexed when its command has ended, which may change it again or be in the middle of reading it
/// a command removes it   ─▶ leaves its indexes when the whole transaction or script has ended, unless that has written it again
/// eviction removes it    ─▶ leaves them at once, so that eviction sees the memory
/// </code>
///
/// So a key that DEL and HSET replace keeps its document, and no query misses it while the new value waits to be indexed.
///
/// A command, with all that it calls, has one <see cref="Allowance"/>. A client that exceeds it while an index is far behind is slowed down
/// to the pace of that index.
/// </summary>
internal sealed class KeyFeed(LiveIndexes all, ServingModule serving, IndexesByPrefix indexes)
    : KeyObserver(ObjectType.Hash, ObjectType.Json)
{
    private const int MaxNotedRemovals = 65_536;

    private readonly Database _db = serving.Services.Databases[0];
    private readonly NotedKeys _changed = new();
    private readonly NotedKeys _removed = new();
    private Action? _afterCall;
    private Allowance _ofCommand;
    private bool _isScanning;

    /// <summary>False when the database has got other contents, by a load or SWAPDB.</summary>
    public bool IsFollowing => IsOn(_db);

    /// <summary>Indexes keys that have not been reported yet.</summary>
    public void Scan(ref SliceBudget budget)
    {
        _isScanning = true;
        CatchUp(ref budget);
        _isScanning = false;
    }

    /// <summary>Indexes the keys that have changed or gone.</summary>
    public void Refresh()
    {
        if (serving.Services.AfterCall is null) return;
        FinishRemovals();
        FinishChanges();
        if (serving.Dispatcher.Depth <= 1) (serving.Services.AfterCall, _ofCommand) = (null, default);
    }

    /// <summary>Takes the keys that the running command has removed out of their indexes.</summary>
    public void FinishRemovals()
    {
        for (int i = 0; i < _removed.Count && TakesChange(); i++)
        {
            LiveIndex live = _removed.Indexes[i];
            if (!live.IsDropped && !live.HasKey(_removed.Keys[i])) Remove(live, _removed.Keys[i], ref _ofCommand);
        }

        _removed.Clear();
    }

    protected override void Changed(EntryRef entry)
    {
        // Also the indexes of the other type: in a slot that has left and come back, a hash can have replaced a JSON document.
        foreach (LiveIndex live in indexes.Of(entry.Key))
        {
            live.WasUsed |= live.Type == entry.Type;
            if (_isScanning) live.IndexScanned(entry.Key);
            else Note(_changed, live, entry.Key);
        }
    }

    protected override void Removed(EntryRef entry)
    {
        foreach (LiveIndex live in indexes.Of(entry.Key))
        {
            if (!TakesChange()) return;
            // Outside a command, expiration and eviction have slices of their own.
            Allowance ofKey = default;
            if (serving.Dispatcher.Depth == 0) Remove(live, entry.Key, ref ofKey);
            else Note(_removed, live, entry.Key);
        }
    }

    // An index lives as long as its definition.
    protected override bool FreeSlice(ref SliceBudget budget) => true;

    private void Note(NotedKeys noted, LiveIndex live, ReadOnlySpan<byte> key)
    {
        noted.Add(live, key);
        serving.Services.AfterCall = _afterCall ??= AfterCall;
    }

    private void AfterCall()
    {
        if (serving.Dispatcher.Depth <= 1 || _removed.Count > MaxNotedRemovals) Refresh();
        else FinishChanges();
    }

    private void FinishChanges()
    {
        for (int i = 0; i < _changed.Count && TakesChange(); i++)
            if (!_changed.Indexes[i].IsDropped) Update(_changed.Indexes[i], _changed.Keys[i]);
        _changed.Clear();
    }

    private void Remove(LiveIndex live, ReadOnlySpan<byte> key, ref Allowance allowance)
    {
        live.Index.Remove(key, ref allowance);
        all.NoteBacklog(live);
    }

    private void Update(LiveIndex live, ReadOnlySpan<byte> key)
    {
        _ofCommand.HasPostponed = false;
        live.Index.Update(key, ref _ofCommand);
        all.NoteBacklog(live);
        if (_ofCommand.HasPostponed && live.Index.IsFarBehind) serving.Dispatcher.Outermost?.WaitsWhile = live.HoldsWriters;
    }

    // After SWAPDB it observes another database. Once it has missed a change there, a second SWAPDB must not make it valid again.
    private bool TakesChange()
    {
        if (!IsFollowing) Stop();
        return IsFollowing;
    }

    /// <summary>Copies of keys, each with the index that it concerns.</summary>
    private sealed class NotedKeys
    {
        public List<LiveIndex> Indexes { get; } = [];

        public KeyBuffer Keys { get; } = new();

        public int Count => Indexes.Count;

        public void Add(LiveIndex live, ReadOnlySpan<byte> key)
        {
            if (Indexes is [.., var last] && last == live && Keys[^1].SequenceEqual(key)) return;
            Indexes.Add(live);
            Keys.Add(key);
        }

        public void Clear()
        {
            Indexes.Clear();
            Keys.Shrink();
        }
    }
}
