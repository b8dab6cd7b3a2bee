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
/// a key is removed   ─▶ leaves its indexes at once, so that eviction sees the memory
/// a key changes      ─▶ is indexed when its command has ended, which may change it again or be in the middle of reading it
/// </code>
///
/// A command, with all that it calls, has one <see cref="Allowance"/>. A client that exceeds it while an index is far behind is slowed down
/// to the pace of that index.
/// </summary>
internal sealed class KeyFeed(LiveIndexes all, ServingModule serving, IndexesByPrefix indexes)
    : KeyObserver(ObjectType.Hash, ObjectType.Json)
{
    private readonly Database _db = serving.Services.Databases[0];
    private readonly List<LiveIndex> _changedIndexes = [];
    private readonly KeyBuffer _changedKeys = new();
    private Action? _refresh;
    private Allowance _ofCommand;
    private Allowance _ofScan;
    private bool _isScanning;

    /// <summary>False when the database has got other contents, by a load or SWAPDB.</summary>
    public bool IsFollowing => IsOn(_db);

    /// <summary>Indexes keys that have not been reported yet.</summary>
    public void Scan(ref SliceBudget budget)
    {
        (_isScanning, _ofScan) = (true, new Allowance(isScan: true));
        CatchUp(ref budget);
        _isScanning = false;
    }

    /// <summary>Indexes the keys that have changed.</summary>
    public void Refresh()
    {
        if (serving.Services.AfterCall is null) return;
        for (int i = 0; i < _changedIndexes.Count && TakesChange(); i++)
            if (!_changedIndexes[i].IsDropped) Update(_changedIndexes[i], _changedKeys[i]);
        _changedIndexes.Clear();
        _changedKeys.Shrink();
        if (serving.Dispatcher.Depth <= 1) (serving.Services.AfterCall, _ofCommand) = (null, default);
    }

    protected override void Changed(EntryRef entry)
    {
        // Also the indexes of the other type: in a slot that has left and come back, a hash can have replaced a JSON document.
        foreach (LiveIndex live in indexes.Of(entry.Key))
        {
            live.WasUsed |= live.Type == entry.Type;
            if (_isScanning) live.Index.Update(entry.Key, ref _ofScan);
            else Note(live, entry.Key);
        }
    }

    protected override void Removed(EntryRef entry)
    {
        foreach (LiveIndex live in indexes.Of(entry.Key))
        {
            if (!TakesChange()) return;
            // Outside a command, expiration and eviction have slices of their own.
            Allowance ofKey = default;
            live.Index.Remove(entry.Key, ref serving.Dispatcher.Depth == 0 ? ref ofKey : ref _ofCommand);
            if (serving.Dispatcher.Depth > 0) serving.Services.AfterCall = _refresh ??= Refresh;
            all.NoteBacklog(live);
        }
    }

    // An index lives as long as its definition.
    protected override bool FreeSlice(ref SliceBudget budget) => true;

    private void Note(LiveIndex live, ReadOnlySpan<byte> key)
    {
        if (_changedIndexes is [.., var last] && last == live && _changedKeys[^1].SequenceEqual(key)) return;
        _changedIndexes.Add(live);
        _changedKeys.Add(key);
        serving.Services.AfterCall = _refresh ??= Refresh;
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
}
