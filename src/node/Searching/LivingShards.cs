using System;
using System.Linq;
using Hexad.Calls;
using Hexad.Cluster;
using Hexad.Wire.Bus;

namespace Hexad.Searching;

/// <summary>Questions that do not wait for a shard that has failed.</summary>
internal static class LivingShards
{
    /// <summary>Asks about the slots whose owners do not count as failed; about all if there is none.</summary>
    public static PendingRpc RequestFromLiving(this CallsModule calls, RpcRequest question, Action<RpcResponses> done)
    {
        Span<byte> bits = stackalloc byte[SlotSet.Bytes];
        bits.Clear();
        foreach (ClusterNode owner in calls.Nodes.Where(static node => node.ServesSlots && !node.IsFailed))
            for (int i = 0; i < bits.Length; i++) bits[i] |= owner.Slots.Bits[i];
        var slots = new SlotSet();
        slots.Set(bits);
        return slots.Count > 0 ? calls.RequestFromSlots(slots, question, done) : calls.RequestFromAllSlots(question, done);
    }
}
