using System.Linq;
using Hexad.Calls;
using Hexad.Control;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Serving;
using Hexad.Wire.Bus;

namespace Hexad.SharedFacts;

/// <summary>Sets the node's <see cref="ClosedSlots"/> from each <see cref="KeyLoss"/>: the recorded ones, and announced ones.</summary>
internal sealed class ClosingOrders(NodeState node, ClosedSlots closed, CallsModule calls, Amendments amendments)
{
    private const int AnnouncedMs = 5 * 60_000;
    private const string Entry = SharedDocument.ToolPrefix + KeyLoss.Entry;

    private string? _entry;
    private KeyLoss[] _announced = [];
    private MonotonicMs _announcedUntil;
    private bool _isRecording;

    public bool HasAnnounced => _announced.Length > 0;

    public void Follow(SharedDocument document)
    {
        if (document[Entry] == _entry) return;
        _entry = document[Entry];
        Apply();
    }

    /// <summary>For a recovery that is about to give slots away. It may need them to store its record, and may die before.</summary>
    public void Announce(KeyLoss[] losses)
    {
        (_announced, _announcedUntil) = (losses, node.Now.Monotonic + AnnouncedMs);
        Apply();
    }

    public void Upkeep()
    {
        if (!HasAnnounced) return;
        if (_announcedUntil <= node.Now.Monotonic) Announce([]);
        else if (!_isRecording && calls.Serves(0)) Record();
    }

    private void Record()
    {
        _isRecording = true;
        var amendment = new Amendment { Values = { [Entry] = KeyLoss.With(_entry, _announced) }, IfValues = { [Entry] = _entry } };
        // The next upkeep repeats it, unless the record has arrived.
        amendments.SendForTool(amendment, _ => _isRecording = false, _ => _isRecording = false);
    }

    private void Apply()
    {
        KeyLoss[] recorded = [.. KeyLoss.AllIn(_entry)];
        _announced = [.. _announced.Where(loss => !recorded.Any(it => it.UnixMs == loss.UnixMs && it.Slots.Overlaps(loss.Slots.Bits)))];
        SlotSet[] sets = [.. recorded.Concat(_announced).Where(static loss => loss.IsClosed).Select(static loss => loss.Slots)];
        closed.Set(Layout.SetOf(Enumerable.Range(0, Layout.SlotCount).Where(slot => sets.Any(set => set.Has(slot)))));
    }
}
