using Hexad.Core;
using Hexad.Wire.Bus;

namespace Hexad.Cluster;

/// <summary>
/// The slots that this node's shard has had, and that another shard has now. Files can be older than such a move. nodes.conf remembers the
/// slots, so that their keys are known as leftovers at the next start, and not taken for the dump of another node (decision 053).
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
        for (int slot = own.Next(0, present: true); slot < SlotIndex.Count; slot = own.Next(slot + 1, present: true)) _had.Add(slot);
    }

    /// <summary>The slot comes back key by key: keys that are here from now on are no leftovers.</summary>
    public void Remove(int slot) => _had.Remove(slot);

    public void Clear() => _had.Clear();

    /// <summary>For the variables of nodes.conf.</summary>
    public string Describe()
    {
        var former = new SlotSet();
        for (int slot = _had.Next(0, present: true); slot < SlotIndex.Count; slot = _had.Next(slot + 1, present: true))
            if (Has(slot)) former.Add(slot);
        return former.Count == 0 ? "" : $" formerSlots {former.Describe(',')}";
    }

    public bool TryLoad(string text)
    {
        if (SlotSet.Parse(text, ',') is not { } slots) return false;
        _had.Set(slots.Bits);
        return true;
    }
}
