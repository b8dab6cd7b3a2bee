using System;
using System.Collections.Generic;
using System.Threading;
using System.Threading.Tasks;
using Hexad.Client;

namespace Hexad.Life;

/// <summary>What has happened in an episode that changes what the checks may expect.</summary>
[Flags]
internal enum Events
{
    None = 0,

    /// <summary>All copies of some writes may be gone. Only then can the operator confirm a loss.</summary>
    CopiesLost = 1,

    /// <summary>History was damaged or knowingly ended, so the backup may have a gap, and the standby may need a new copy.</summary>
    HistoryEnded = 2,

    /// <summary>Keys were deleted and restored, so an earlier time need not have all writes before it.</summary>
    KeysDeleted = 4,

    /// <summary>A node or a side has left with its history. That waits only for backups and standbys, not for other readers.</summary>
    ReadersLeftBehind = 8,
}

/// <summary>One operation, and the faults that strike while it runs.</summary>
internal sealed class Episode(int number, string name, params Fault[] faults)
{
    private readonly List<Task<bool>> _faults = [];
    private int _events;

    public int Number => number;

    public long BeganMs { get; } = Ambient.UnixMs;

    /// <summary>When data was lost or deleted.</summary>
    public long AccidentMs { get; set; }

    /// <summary>The faults that were drawn for it.</summary>
    public Fault[] Faults => faults;

    public bool HasFaults => _faults.Count > 0;

    public bool MayEndHistory => Has(Events.CopiesLost | Events.HistoryEnded);

    public void Note(Events events) => Interlocked.Or(ref _events, (int)events);

    public bool Has(Events events) => (_events & (int)events) != 0;

    public void StartFault(Action fault) => _faults.Add(Ambient.Start(() =>
    {
        fault();
        return true;
    }));

    public void AwaitFaults() => _faults.ForEach(static fault => Ambient.ResultOf(fault));

    public override string ToString() => name;
}
