using System.Collections.Generic;

namespace Hexad.Keyspace;

/// <summary>
/// Snapshots of single values (MIGRATE). Such a walk keeps its value readable whatever happens to the key: expiration, eviction,
/// defragmentation or a flush. A value has one capture at a time, so no walk over tables may begin while one of these runs.
/// </summary>
public sealed class ValueWalks
{
    private readonly Databases _all;
    private readonly List<SnapshotWalk> _walks = [];

    internal ValueWalks(Databases all) => _all = all;

    /// <summary>Whether any of them runs.</summary>
    public bool Any => _walks.Count > 0 && _walks.Exists(static walk => !walk.IsFinished);

    /// <summary>
    /// Begins a walk over the value of one key, with rehearsals. Returns null if a snapshot has yet to capture the value: that one takes
    /// it next, and the caller tries again later.
    /// </summary>
    public SnapshotWalk? TryStart(Database database, EntryRef entry)
    {
        database.Set.Preserve(entry.Slot, entry.Entry);
        if (_all.IsBeingCaptured(entry.Entry)) return null;
        _walks.RemoveAll(static walk => walk.IsFinished);
        SnapshotWalk started = _all.NewWalk();
        _walks.Add(started);
        started.Rehearses = true;
        started.Capture(database.Set, entry.Slot, entry.Entry);
        return started;
    }
}
