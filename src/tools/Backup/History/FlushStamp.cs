// The stamp of a flush can have writes on both sides of it. Its changes come sorted by slot, so they have an order only within a slot:
//
//   slot 1: SET a, flush     slot 2: SET b, flush             both writes precede the flush
//   slot 1: SET a, flush     slot 2: flush, SET b             the two may be one transaction, which must stay whole
//
// A single shard has one order for all.
using System.Collections.Generic;

namespace Hexad.Backup;

/// <summary>Finds the writes that a restore to before a flush takes from the flush's own stamp.</summary>
public sealed class FlushStamp
{
    private readonly List<SavedChange> _before = [];
    private int? _flushedSlot;
    private bool _mayDivideTransaction;

    /// <summary>The first flush of the stamp; null if it has none.</summary>
    public SavedChange? First { get; private set; }

    /// <summary>The writes to restore.</summary>
    public IReadOnlyList<SavedChange> Writes => First is null || _mayDivideTransaction ? [] : _before;

    /// <summary>The number of writes that precede the flush, and cannot be restored.</summary>
    public int LeftOutCount => _mayDivideTransaction ? _before.Count : 0;

    /// <summary>Takes the next change of the stamp.</summary>
    public void Add(SavedChange change)
    {
        if (_flushedSlot == SavedChange.AllSlots) return;
        if (change.Kind != ChangeKind.Write)
        {
            First ??= change;
            _flushedSlot = change.Slot;
        }
        else if (change.Slot == _flushedSlot)
        {
            _mayDivideTransaction = true;
        }
        else
        {
            _before.Add(change);
        }
    }
}
