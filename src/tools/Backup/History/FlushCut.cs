// A flush reaches each shard under a stamp of that shard's clock. No single stamp lies behind all earlier writes and before all of its
// parts, so each slot ends at its own part:
//
//   stamp    100              150      300
//   slot 1   SET a, flush     SET b                      takes a
//   slot 2   SET c            SET d    SET e, flush      takes c, d and e
//   slot 3                    SET f    SET g             takes f and g: a slot that the flush misses ends with its last stamp
//
// That is exactly what the flush has deleted. All parts of a transaction have one stamp, so one that precedes the flush on all its shards
// is whole. If b and d are one transaction, the flush itself has divided it. The changes do not say whether they are, and d may just as
// well have been acknowledged before the flush was sent, so it is taken.
using System.Collections.Generic;
using Hexad.ChangeRules;
using Hexad.Control;
using Hexad.Wire.Bus;

namespace Hexad.Backup;

/// <summary>Chooses the changes that precede the flush at the <paramref name="end"/> of a replay.</summary>
public sealed class FlushCut(ReplayEnd end)
{
    private readonly SlotSet _flushed = new();
    private readonly HashSet<int?> _databasesOfFirstStamp = [];
    private long _takenStamp, _droppedStamp;
    private bool _isSingleShard;

    /// <summary>The flush, with the slots that it has reached so far; null before its first part.</summary>
    public Flush? Found { get; private set; }

    /// <summary>Whether a stamp has writes on both sides of the flush, which may be parts of one transaction across shards.</summary>
    public bool MayDivideTransaction { get; private set; }

    /// <summary>Whether the replay has a change. It gets all changes up to the end's last stamp, in the order of their positions.</summary>
    public bool Takes(SavedChange change)
    {
        if (change.Stamp <= end.Stamp) return true;
        if (change.Kind != ChangeKind.Write) return TakesFlush(change);
        // The keys from before the flush are those of the old groups, and no key of the new ones is written before the flush begins.
        if (GroupBarrier.GroupsIn(change.Command) is not null) return false;

        bool precedesFlush = !_flushed.Has(change.Slot);
        if (precedesFlush) _takenStamp = change.Stamp;
        else _droppedStamp = change.Stamp;
        if (_takenStamp == _droppedStamp && !_isSingleShard) MayDivideTransaction = true;
        return precedesFlush;
    }

    // That of another database is an ordinary change.
    private bool TakesFlush(SavedChange change)
    {
        int? database = Flush.DatabaseOf(change);
        if (Found is null && change.Stamp == end.Stamp + 1)
        {
            _databasesOfFirstStamp.Add(database);
            if (_databasesOfFirstStamp.Count > end.Turn)
                Found = new Flush(change.Stamp, database, _flushed) { LastStamp = end.LastStamp, Turn = end.Turn };
        }

        _isSingleShard = change.Slot == SavedChange.AllSlots;
        if (Found is null || Found.Database != database) return !_flushed.Has(_isSingleShard ? 0 : change.Slot);
        if (_isSingleShard) _flushed.AddRange(0, Layout.SlotCount - 1);
        else _flushed.Add(change.Slot);
        return false;
    }
}
