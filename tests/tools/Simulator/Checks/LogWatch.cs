using System;
using System.Collections.Generic;
using Hexad.Serving.Seam;
using Hexad.Simulator.Virtual;

namespace Hexad.Simulator.Checks;

/// <summary>
/// Follows the appends and syncs of a node's append-only file, to know which state of its data has to survive a crash. It outlives the
/// node's processes.
/// </summary>
public sealed class LogWatch(Disk disk)
{
    // With appendfsync everysec, a sync begins within a second, and takes up to 150 ms on a disk that is well.
    private const long SyncDueUs = 1_500_000;
    private readonly Dictionary<FileWork, DataState> _appending = [];
    private readonly Queue<(string Path, long Length, DataState State)> _unsynced = [];
    private long _calmSinceUs;
    private DataState _nextDue;

    /// <summary>The state that survives the end of the process.</summary>
    public DataState Written { get; private set; }

    /// <summary>The state that survives a power failure.</summary>
    public DataState Synced { get; private set; }

    /// <summary>The state that the node has had the time to sync.</summary>
    public DataState Due { get; private set; }

    /// <summary>The node appends everything up to this state to a file that it would load.</summary>
    public void Submitted(FileWork append, DataState state) => _appending.Add(append, state);

    public void Finished(FileWork work)
    {
        if (work.Verb == FileVerb.Append && _appending.Remove(work, out DataState state) && work.Fault == FileFault.None)
        {
            Written = state;
            _unsynced.Enqueue((work.Path, work.Size, state));
        }

        if (work.Verb != FileVerb.Sync || !work.Path.EndsWith(".incr.aof", StringComparison.Ordinal)) return;
        if (work.Fault != FileFault.None) _unsynced.Clear();

        // Once a later file is in use, a sync of an earlier one is not worth following.
        while (_unsynced.Count > 0 && _unsynced.Peek().Path != work.Path) _unsynced.Dequeue();
        while (_unsynced.Count > 0 && _unsynced.Peek().Length <= disk.SyncedLength(work.Path)) Synced = _unsynced.Dequeue().State;
    }

    /// <summary>The node has done a step. It is calm if nothing has kept it from syncing.</summary>
    public void Stepped(long nowUs, long troubledAtUs)
    {
        if (troubledAtUs < _calmSinceUs)
        {
            if (nowUs - _calmSinceUs < SyncDueUs) return;
            Due = _nextDue;
        }

        (_calmSinceUs, _nextDue) = (nowUs, Written);
    }

    /// <summary>A process has loaded the files after a power failure.</summary>
    public void LostUnsynced()
    {
        _appending.Clear();
        _unsynced.Clear();
        Written = Due = _nextDue = Synced;
    }
}
