using System;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Wire.Bus;

namespace Hexad.Cluster;

/// <summary>
/// What every node knows about the slots of durable shards: which they are, and the highest generation of each, from the claims that it has
/// heard. And up to which generation their shards have ended: all nodes pass that on, since the primary may die before it does, and since
/// the next shard has to begin above it. All of this is in nodes.conf, so that it outlasts the shard. Generations never fall.
/// </summary>
internal sealed class DurableSlots(ClusterState state)
{
    private readonly SlotSet _durable = new();
    private SlotRanges _ended = SlotRanges.Empty;

    public SlotRanges Generations { get; private set; } = SlotRanges.Empty;

    /// <summary>The generations that have ended, as they travel and are stored.</summary>
    public string EndedText { get; private set; } = "";

    /// <summary>Whether a durable shard was the last to claim this slot, and is not known to have ended.</summary>
    public bool Has(int slot) => _durable.Has(slot);

    /// <summary>The same for any of these slots.</summary>
    public bool HasAny(ReadOnlySpan<byte> slots) => _durable.Count > 0 && _durable.Overlaps(slots);

    /// <summary>Whether a node is a member of a durable shard, or has slots of one.</summary>
    public bool IsDurable(ClusterNode node) => node.IsMyself ? state.Role.IsBound
        : node.Is(HexadFlags.Member) || HasAny(node.Slots.Bits);

    /// <summary>Takes the claim in a PING or PONG, before its slots are compared with the table.</summary>
    public void TakeClaim(ClusterNode sender, in BusPacket packet)
    {
        bool mayClaim = packet.ClaimsPrimary && sender.Is(HexadFlags.Member);
        DurableClaim? claim = null;
        foreach (Extension extension in packet.Extensions)
        {
            if (extension.Type == ExtensionType.EndedGenerations) TakeEnded(extension.Text);
            if (extension.Type != ExtensionType.DurableClaim || !mayClaim) continue;
            string text = extension.Text;
            claim = sender.Claim?.Text == text ? sender.Claim : DurableClaim.Parse(text);
        }

        if (claim is not null && claim != sender.Claim) Raise(claim.Slots);
        (sender.Claim, sender.ClaimEpoch) = (claim, packet.ConfigEpoch);
    }

    /// <summary>Notes of which kind the slots are that the table gives to a primary. A member without a claim changes nothing.</summary>
    public void Mark(ClusterNode owner, bool isMember)
    {
        if (isMember ? owner.Claim is null : !HasAny(owner.Slots.Bits)) return;
        Span<byte> bits = stackalloc byte[SlotSet.Bytes];
        state.Slots.WriteClaimed(owner, bits);
        for (int i = 0; i < bits.Length; i++) bits[i] = (byte)(isMember ? _durable.Bits[i] | bits[i] : _durable.Bits[i] & ~bits[i]);
        if (!_durable.Equals(bits)) Keep(WithoutEnded(bits));
    }

    /// <summary>The shard that had these slots in these generations has ended.</summary>
    public void End(SlotRanges slots)
    {
        SlotRanges ended = _ended.With(slots);
        if (ended.Ranges.AsSpan().SequenceEqual(_ended.Ranges.AsSpan())) return;
        (_ended, EndedText) = (ended, ended.ToString());
        Span<byte> bits = stackalloc byte[SlotSet.Bytes];
        _durable.Bits.CopyTo(bits);
        Keep(WithoutEnded(bits));
        state.Save();
        state.ElectionDue = true;
    }

    /// <summary>Notes the generations of a claim or a record.</summary>
    public void Raise(SlotRanges slots)
    {
        SlotRanges raised = Generations.With(slots);
        if (raised.Ranges.AsSpan().SequenceEqual(Generations.Ranges.AsSpan())) return;
        Generations = raised;
        state.Save();
    }

    /// <summary>
    /// These slots, each with a generation above all that are known for it. A takeover skips one: the lost shard may have got that
    /// in a move, and not have announced it.
    /// </summary>
    public SlotRanges WithNextGeneration(SlotSet slots, bool takesOver) =>
        SlotRanges.Of(slot =>
            slots.Has(slot) ? Math.Max(Generations.GenerationOf(slot), _ended.GenerationOf(slot)) + (takesOver ? 2 : 1) : 0);

    /// <summary>These slots without those for which a higher generation is known.</summary>
    public SlotRanges WithoutOutdated(SlotRanges slots) => slots.NotOlderThan(Generations);

    /// <summary>
    /// Whether the claimant gets a slot from its owner in the table; null if config epochs decide. A claim counts only in the epoch in
    /// which it was heard: news of a later epoch can come through other nodes, without one.
    /// </summary>
    public bool? Yields(int slot, ClusterNode claimant, ulong epoch)
    {
        DurableClaim? claim = claimant.ClaimEpoch == epoch ? claimant.Claim : null;
        ClusterNode? owner = state.Slots.Owner(slot);
        if (owner is not null && HasTakenOver(claimant, owner, owner.Claim, slot)) return true;
        if (!state.Slots.IsUnclaimed(slot) && HasTakenOver(owner!, claimant, claim, slot)) return false;
        if (owner is { IsMyself: true, Claim: { } mine })
        {
            if (claim?.Beats(mine, slot) == true) return true;
            state.Role.Contest(epoch);
            return false;
        }

        return claim is null || state.Slots.IsUnclaimed(slot) || ClaimOf(owner!) is not { } held ? null : claim.Beats(held, slot);
    }

    /// <summary>
    /// Whether an asynchronous shard has a slot that an operator has taken from the shard of this claim. It has no claim to compare, but a
    /// later generation has ended. That alone takes no slot: a node from another cluster could have brought the number.
    /// </summary>
    public bool HasTakenOver(ClusterNode node, ClusterNode from, DurableClaim? claim, int slot) =>
        claim?.Slots.GenerationOf(slot) is > 0 and long generation && generation < _ended.GenerationOf(slot)
        && node.ShardId != from.ShardId && !(node.IsMyself ? state.Role.IsMember : node.Is(HexadFlags.Member));

    /// <summary>The claim of another node, if it still makes it, as far as known.</summary>
    public static DurableClaim? ClaimOf(ClusterNode node) =>
        node is { IsPrimary: true, IsSuspected: false, IsFailed: false } && node.ClaimEpoch == node.ConfigEpoch ? node.Claim : null;

    public void Clear()
    {
        _durable.Clear();
        (Generations, _ended, EndedText) = (SlotRanges.Empty, SlotRanges.Empty, "");
    }

    /// <summary>For the variables of nodes.conf.</summary>
    public string Describe() => (_durable.Count == 0 ? "" : $" durableSlots {_durable.Describe(',')}")
        + (Generations.IsEmpty ? "" : $" generations {Generations}") + (_ended.IsEmpty ? "" : $" endedGenerations {EndedText}");

    public bool TryLoad(string text)
    {
        if (SlotSet.Parse(text, ',') is not { } slots) return false;
        _durable.Set(slots.Bits);
        return true;
    }

    public bool TryLoadGenerations(string text)
    {
        if (DurableClaim.TryParseSlots(text) is not { } slots) return false;
        Generations = slots;
        return true;
    }

    public bool TryLoadEnded(string text)
    {
        if (DurableClaim.TryParseSlots(text) is not { } slots) return false;
        (_ended, EndedText) = (slots, slots.ToString());
        return true;
    }

    private void TakeEnded(string text)
    {
        if (text != EndedText && DurableClaim.TryParseSlots(text) is { } slots) End(slots);
    }

    // A claim can arrive after the news of its end.
    private Span<byte> WithoutEnded(Span<byte> bits)
    {
        foreach (SlotRange range in _ended.Ranges)
            for (int slot = range.First; slot <= range.Last; slot++)
                if (range.Generation >= Generations.GenerationOf(slot)) bits[slot >> 3] &= (byte)~(1 << (slot & 7));
        return bits;
    }

    private void Keep(ReadOnlySpan<byte> durable)
    {
        if (_durable.Equals(durable)) return;
        _durable.Set(durable);
        state.Save();
    }
}
