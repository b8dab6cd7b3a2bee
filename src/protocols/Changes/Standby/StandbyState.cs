// What the members of a shard know about its standby. It is data: the records are in the stream, the files and snapshots.
//
//   stamps ──────────────────────────────────────────────────────────▶
//              in the keys     │       the window       │   at the source
//                           Reached                  Stored, for each slot
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Durability;

namespace Hexad.ChangeRules;

/// <summary>The role of a shard, the stamps of its slots, and the window: changes that are stored and not applied.</summary>
public sealed class StandbyState
{
    private readonly Dictionary<ChangeStamp, List<StoredChange>> _window = [];
    private readonly PriorityQueue<ChangeStamp, long> _stamps = new();
    private Transition _last = new(StandbyRole.None);

    public StandbyRole Role => _last.Role;

    /// <summary>The cluster that it follows, or followed until its promotion.</summary>
    public StandbySource? Source => Role.IsSealed() ? null : _last.Source;

    /// <summary>The cluster for which it is sealed, if the seal names one. That has an era if it accepts writes already.</summary>
    public StandbySource? Successor => Role.IsSealed() ? _last.Source : null;

    public Transition LastTransition => _last;

    /// <summary>The stamp of the promotion, or the last one of a sealed shard.</summary>
    public ChangeStamp Stamp => _last.Stamp;

    /// <summary>The slots that have been copied, each with the stamp up to which the keys and the window have all its changes.</summary>
    public SlotStamps Stored { get; private set; } = SlotStamps.Empty;

    /// <summary>No key has a change above this stamp.</summary>
    public ChangeStamp Reached { get; private set; }

    /// <summary>Why the data differs from that of the source, or null.</summary>
    public string? Fault { get; private set; }

    public ImportMark Import { get; private set; } = ImportMark.None;

    public long WindowBytes { get; private set; }

    /// <summary>The least stamp in the window; <see cref="ChangeStamp.End"/> if that is empty.</summary>
    public ChangeStamp FirstStamp => _stamps.TryPeek(out ChangeStamp stamp, out _) ? stamp : ChangeStamp.End;

    /// <summary>The changes of <see cref="FirstStamp"/>, in order for each slot.</summary>
    public IReadOnlyList<StoredChange> FirstChanges => _window[FirstStamp];

    /// <summary>The least stamp of some slots; 0 if one has not been copied, or there are none.</summary>
    public ChangeStamp StoredOf(SlotRanges slots) => Stored.LeastOf(slots);

    public bool HasChangesOf(SlotRanges slots) => _window.Values.Any(changes => changes.Exists(change => slots.Has(change.Slot)));

    public void Apply(StandbyRecord record)
    {
        switch (record)
        {
            case Transition next:
                if (!Role.IsStandby() || !next.Role.IsStandby()) Clear();
                _last = next;
                break;
            case Placed placed:
                Stored = Stored.Without(placed.Stamps.Slots).RaisedTo(placed.Stamps);
                Reached = ChangeStamp.Max(Reached, placed.Reached);
                break;
            case Received received:
                Stored = Stored.RaisedTo(received.Through);
                foreach (StoredChange change in received.Changes) Add(change);
                break;
            case Applied applied:
                Reached = ChangeStamp.Max(Reached, applied.Stamp);
                while (FirstStamp <= applied.Stamp && _window.Remove(_stamps.Dequeue(), out List<StoredChange>? changes))
                    WindowBytes -= changes.Sum(static change => change.Bytes);
                break;
            case Dropped dropped:
                Drop(dropped.Slots);
                break;
            case ImportMark mark:
                Import = mark;
                break;
            case Diverged diverged:
                Fault ??= diverged.Reason;
                break;
        }
    }

    /// <summary>The records that make a new state equal to this one.</summary>
    public List<StandbyRecord> Snapshot()
    {
        if (Role == StandbyRole.Importing) return [_last, Import];
        if (!Role.IsStandby()) return Role == StandbyRole.None ? [] : [_last];
        List<StandbyRecord> records = [_last, new Placed(Stored, Reached), .. StandbyRecord.Chunks(InOrder(), SlotStamps.Empty)];
        if (Fault is not null) records.Add(new Diverged(Fault));
        return records;
    }

    private IEnumerable<StoredChange> InOrder() => _window.OrderBy(static pair => pair.Key).SelectMany(static pair => pair.Value);

    private void Add(StoredChange change)
    {
        if (!_window.TryGetValue(change.Stamp, out List<StoredChange>? changes))
        {
            _window.Add(change.Stamp, changes = []);
            _stamps.Enqueue(change.Stamp, change.Stamp);
        }

        changes.Add(change);
        WindowBytes += change.Bytes;
    }

    private void Drop(SlotRanges slots)
    {
        Stored = Stored.Without(slots);
        if (!HasChangesOf(slots)) return;
        StoredChange[] kept = [.. InOrder().Where(change => !slots.Has(change.Slot))];
        ClearWindow();
        foreach (StoredChange change in kept) Add(change);
    }

    private void Clear()
    {
        (Stored, Reached, Fault, Import) = (SlotStamps.Empty, ChangeStamp.None, null, ImportMark.None);
        ClearWindow();
    }

    private void ClearWindow()
    {
        _window.Clear();
        _stamps.Clear();
        WindowBytes = 0;
    }
}
