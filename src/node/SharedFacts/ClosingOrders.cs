using System.Linq;
using Hexad.Control;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Serving;
using Hexad.Wire.Bus;

namespace Hexad.SharedFacts;

/// <summary>Sets the node's <see cref="ClosedSlots"/> from each <see cref="KeyLoss"/>, and from CLUSTER FACTS CLOSE.</summary>
internal sealed class ClosingOrders(NodeState node, ClosedSlots closed)
{
    private const int LocalMs = 5 * 60_000;

    private SlotSet _recorded = new(), _local = new();
    private MonotonicMs _localUntil;

    public bool HasLocal => _local.Count > 0;

    public void Follow(SharedDocument document)
    {
        string? entry = document[SharedDocument.ToolPrefix + KeyLoss.Entry];
        if (entry is null && _recorded.Count == 0) return;
        KeyLoss[] losses = [.. KeyLoss.AllIn(entry).Where(static loss => loss.IsClosed)];
        _recorded = Layout.SetOf(Enumerable.Range(0, Layout.SlotCount).Where(slot => losses.Any(loss => loss.Slots.Has(slot))));
        Apply();
    }

    /// <summary>For a recovery, which may need the slots to store its record. That takes over, unless the recovery has died.</summary>
    public void CloseLocally(SlotSet slots)
    {
        (_local, _localUntil) = (slots, node.Now.Monotonic + LocalMs);
        Apply();
    }

    public void Upkeep()
    {
        if (HasLocal && _localUntil <= node.Now.Monotonic) CloseLocally(new SlotSet());
    }

    private void Apply()
    {
        var all = Enumerable.Range(0, Layout.SlotCount);
        _local = Layout.SetOf(all.Where(slot => _local.Has(slot) && !_recorded.Has(slot)));
        closed.Set(Layout.SetOf(all.Where(slot => _local.Has(slot) || _recorded.Has(slot))));
    }
}
