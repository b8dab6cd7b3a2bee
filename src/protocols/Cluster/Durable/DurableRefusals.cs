using Hexad.Core;
using Hexad.Wire.Bus;

namespace Hexad.Cluster;

/// <summary>The commands that would bypass the record of a durable shard. Each refusal names the way that works.</summary>
internal sealed class DurableRefusals(ClusterState state)
{
    private string Migrate => $"Move slots with CLUSTER MIGRATION IMPORT or {state.Options.Advice.MoveSlots}";

    /// <summary>For CLUSTER BUMPEPOCH.</summary>
    public string? WhyNoEpoch => state.Role.IsBound
        ? "The record of this durable shard decides who owns its slots, not the epoch. To change the primary, use CLUSTER FAILOVER" : null;

    /// <summary>For CLUSTER DELSLOTS and FLUSHSLOTS on a member.</summary>
    public string? WhyNoRemoval => state.Role.IsBound
        ? Coded($"A durable shard does not drop slots. {Migrate}, or run CLUSTER DURABILITY OFF first") : null;

    /// <summary>For CLUSTER SETSLOT with this other node.</summary>
    public string? WhyNoSetSlot(int slot, ClusterNode peer) =>
        state.Role.IsBound || state.DurableSlots.Has(slot) || state.DurableSlots.IsDurable(peer)
            ? $"Slots of durable shards do not move key by key. {Migrate}" : null;

    /// <summary>For CLUSTER ADDSLOTS and DELSLOTS.</summary>
    public string? WhyNotThisSlot(int slot, bool isAdded) => !state.DurableSlots.Has(slot) ? null
        : isAdded ? Coded($"Slot {slot} belongs to a durable shard, which may still have its keys. Bring a member back, or accept the " +
            $"loss with {state.Options.Advice.AcceptLostSlots}, which adds TAKEOVER to this command")
        : Coded($"Slot {slot} belongs to a durable shard. {Migrate}");

    /// <summary>For CLUSTER FAILOVER on a replica that is no member.</summary>
    public string? WhyNoElection(ClusterNode primary) =>
        state.DurableSlots.HasAny(primary.Slots.Bits) || (primary.Is(HexadFlags.Member) && !state.Role.HasLeft)
        ? "This replica has not joined its durable shard yet. Send CLUSTER FAILOVER to a member. If none is left, " +
            $"{state.Options.Advice.AcceptLostSlots} accepts the loss"
        : null;

    /// <summary>Why gossip cannot hand this primary over to a record now.</summary>
    public string? WhyNotDurable(SlotClaims claims, Lease lease)
    {
        if (!state.Myself.IsPrimary) return "This node is not a primary";
        if (state.Slots.IsMoving)
            return $"Slots are being moved key by key. Finish that first, for example with {NodeAdvice.EndOpenMove}";
        if (state.Transfer.IsRunning || state.Transfer.IsInDoubt || claims.HasDeparted) return "Slots are changing their owner. Try again";
        if (state.ManualFailover.IsRunning || state.Comeback.IsOpen) return "A replica may be taking over. Try again";
        return lease.Holds ? null : "No majority of the primaries answers, so this node may have been replaced";
    }

    /// <summary>Why these slots cannot be added to a shard. <paramref name="takesOver"/>: the operator accepts the loss of keys.</summary>
    public string? WhyNotAdded(SlotSet slots, bool takesOver)
    {
        for (int slot = slots.Next(0, present: true); slot < SlotIndex.Count; slot = slots.Next(slot + 1, present: true))
        {
            bool isLost = takesOver && (state.Slots.IsUnclaimed(slot)
                || state.Slots.Owner(slot) is { IsSuspected: true } or { IsFailed: true } or { Refuses: true });
            if (isLost) continue;
            if (state.Slots.Owner(slot) is not null) return $"Slot {slot} is already busy";
            if (WhyNotThisSlot(slot, isAdded: true) is { } refusal) return refusal;
        }

        return null;
    }

    private static string Coded(string refusal) => FaultCode.Add(refusal, FaultCode.DurableShard);
}
