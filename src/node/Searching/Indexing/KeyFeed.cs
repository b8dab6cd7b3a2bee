using System;
using System.Collections.Generic;
using Hexad.Keyspace;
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
/// </summary>
internal sealed class KeyFeed(EngineServices services, IndexesByPrefix indexes) : KeyObserver(ObjectType.Hash, ObjectType.Json)
{
    private readonly Database _db = services.Databases[0];
    private readonly List<LiveIndex> _changedIndexes = [];
    private readonly KeyBuffer _changedKeys = new();
    private Action? _refresh;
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

    /// <summary>Indexes the keys that have changed.</summary>
    public void Refresh()
    {
        if (_changedIndexes.Count == 0) return;
        services.AfterCall = null;
        for (int i = 0; i < _changedIndexes.Count && TakesChange(); i++)
            if (!_changedIndexes[i].IsDropped) _changedIndexes[i].Index.Update(_changedKeys[i]);
        _changedIndexes.Clear();
        _changedKeys.Shrink();
    }

    protected override void Changed(EntryRef entry)
    {
        // Also the indexes of the other type: in a slot that has left and come back, a hash can have replaced a JSON document.
        foreach (LiveIndex live in indexes.Of(entry.Key))
        {
            live.WasUsed |= live.Type == entry.Type;
            if (_isScanning) live.Index.Update(entry.Key);
            else Note(live, entry.Key);
        }
    }

    protected override void Removed(EntryRef entry)
    {
        foreach (LiveIndex live in indexes.Of(entry.Key))
            if (TakesChange()) live.Index.Remove(entry.Key);
    }

    // An index lives as long as its definition.
    protected override bool FreeSlice(ref SliceBudget budget) => true;

    private void Note(LiveIndex live, ReadOnlySpan<byte> key)
    {
        if (_changedIndexes is [.., var last] && last == live && _changedKeys[^1].SequenceEqual(key)) return;
        _changedIndexes.Add(live);
        _changedKeys.Add(key);
        services.AfterCall = _refresh ??= Refresh;
    }

    // After SWAPDB it observes another database. Once it has missed a change there, a second SWAPDB must not make it valid again.
    private bool TakesChange()
    {
        if (!IsFollowing) Stop();
        return IsFollowing;
    }
}
