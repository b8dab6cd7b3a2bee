using System.Collections.Generic;
using Hexad.Core;
using Hexad.Wire.Bus;

namespace Hexad.Clustering;

/// <summary>Moves the keys of slots between nodes, as the cluster decides about their owners.</summary>
public interface ISlotMoves
{
    /// <summary>Why CLUSTER SETSLOT may not change a slot now, or null.</summary>
    string? WhyNoSetSlot(int slot);

    /// <summary>nodes.conf of this version is on disk.</summary>
    void ConfigSaved(long version);

    /// <summary>This node has become the owner of slots that it imports.</summary>
    void Taken(SlotSet slots, ulong epoch);

    /// <summary>The role of the node or the fate of its slots is certain: imported keys are kept or dropped.</summary>
    void Settle();

    /// <summary>Removes the keys of slots, here and on the replicas.</summary>
    void Drop(IReadOnlyList<SlotIndex> slots);
}
