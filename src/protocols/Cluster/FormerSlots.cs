using Hexad.Core;
using Hexad.Wire.Bus;

namespace Hexad.Cluster;

/// <summary>
/// The slots that this node's shard has had, and that another shard has now. Files can be older than such a move. nodes.conf remembers the
/// slots, so that their keys are known as leftovers at the next start, and not taken for the dump of another node
/// (docs/design/persistence.md).
/// </summary>
internal sealed class FormerSlots(ClusterState state)
{
    private readonly SlotSet _had = new();

    /// <summary>Whether keys of this slot are leftovers.</summary>
    public bool Has(int slot) => _had.Has(slot) && state.Slots.Owner(slot) is { } owner && owner.ShardId != state.Myself.ShardId;

    /// <summary>Notes the slots that the shard has now.</summary>
    public void NoteOwn()
    {
        SlotSet own = state.Myself.Root.Slots;
        for (int slot = NextOnlyIn(own, _had, 0); slot < SlotIndex.Count; slot = NextOnlyIn(own, _had, slot + 1)) _had.Add(slot);
    }

    /// <summary>The slot comes back key by key: keys that are here from now on are no leftovers.</summary>
    public void Remove(int slot) => _had.Remove(slot);

    public void Clear() => _had.Clear();

    /// <summary>For the variables of nodes.conf.</summary>
    public string Describe()
    {
        var former = new SlotSet();
        SlotSet own = (state.Myself.Root.ShardId == state.Myself.ShardId ? state.Myself.Root : state.Myself).Slots;
        for (int slot = NextOnlyIn(_had, own, 0); slot < SlotIndex.Count; slot = NextOnlyIn(_had, own, slot + 1))
            if (Has(slot)) former.Add(slot);
        return former.Count == 0 ? "" : $" formerSlots {former.Describe(',')}";
    }

    public bool TryLoad(string text)
    {
        if (SlotSet.Parse(text, ',') is not { } slots) return false;
        _had.Set(slots.Bits);
        return true;
    }

    // Each write of nodes.conf asks this, and the two sets are mostly equal. So it skips whole ranges.
    private static int NextOnlyIn(SlotSet set, SlotSet other, int from)
    {
        int slot = set.Next(from, present: true);
        while (slot < SlotIndex.Count && other.Has(slot)) slot = set.Next(other.Next(slot, present: false), present: true);
        return slot;
    }
}
