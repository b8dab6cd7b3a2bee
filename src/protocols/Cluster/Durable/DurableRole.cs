using System;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Wire.Bus;

namespace Hexad.Cluster;

/// <summary>What the record of its shard makes of a node.</summary>
public enum MemberRole
{
    /// <summary>It is no member of a durable shard: gossip decides.</summary>
    None,

    /// <summary>It knows no primary that serves.</summary>
    Waiting,
    Following,
    Leading,
}

/// <summary>
/// Writes the decisions of a durable shard into this node's routing table (docs/design/durable-shards.md). While the node is a member,
/// gossip changes neither its role nor its data, and takes a slot from a leading node only for a stronger <see cref="DurableClaim"/>.
///
/// Other nodes route by config epochs where they have no two claims to compare, as Redis always does. So a leading node keeps its epoch
/// above those of weaker claims. It needs no vote for that: a wrong table costs a redirection, and the record keeps the data safe.
/// </summary>
internal sealed class DurableRole(ClusterState state, SlotClaims claims)
{
    private const int NewEpochEveryMs = 250;

    // Slots that this primary is giving away; and those that it has given, until their new owner claims them. Requests for both wait.
    private readonly SlotSet _giving = new();
    private readonly SlotSet _given = new();
    private NodeId _followed;
    private ulong? _contestedEpoch;
    private MonotonicMs _nextEpochAt;
    private MonotonicMs _claimedAt;

    public MemberRole Kind { get; private set; }

    public bool IsMember => Kind != MemberRole.None;

    /// <summary>Whether this node is a member, or a primary that is switching its shard on.</summary>
    public bool IsBound => IsMember || state.Shards is { Shard.IsNone: false };

    /// <summary>Whether it is a member with slots that may have been replaced: it counts in no majority of other shards.</summary>
    public bool IsInDoubt => IsMember && state.Myself.ServesSlots && !IsCurrent;

    /// <summary>Whether this replica has seen its shard switched off. Its primary may have died before it announced that.</summary>
    public bool HasLeft { get; set; }

    private bool IsCurrent => Kind == MemberRole.Leading && state.Shards is { IsCurrent: true };

    /// <summary>Whether the record has named this node as the primary. Its packets from before that may still be on their way.</summary>
    public bool Follows(ClusterNode node) => Kind == MemberRole.Following && node.Id == _followed;

    /// <summary>Whether gossip may direct replication to the primary in the table.</summary>
    public bool AllowsReplication => !IsMember || (state.Myself.Primary is { } primary && Follows(primary));

    public void Wait()
    {
        Become(MemberRole.Waiting);
        state.ReplicationTarget = ClusterState.NoTarget;
    }

    public void Follow(NodeId primary)
    {
        Become(MemberRole.Following);
        _followed = primary;
        Look();
    }

    public void Lead(ShardRecord record)
    {
        ClusterNode me = state.Myself;
        bool isNewTerm = me.Claim?.Term != record.Term || me.Claim.Shard != record.Shard;
        if (isNewTerm) ServeWithheld();
        Become(MemberRole.Leading);
        state.ReplicationTarget = default;
        // An offer can still be ended, and a replica be elected by epochs. A claim or an epoch from it would compete with that one's.
        if (record.Mode == ShardMode.Offered) return;
        var claim = new DurableClaim(record.Shard, record.Term, record.Slots);
        if (claim.Text == me.Claim?.Text) return;
        me.Claim = claim;
        if (isNewTerm) _claimedAt = state.Now;
        claims.MakePrimary(me);
        state.DurableSlots.Raise(record.Slots);
        bool hasGained = TakeSlots(record, claim);
        state.DurableSlots.Mark(me, isMember: true);
        state.MarkMigrationTarget(me);
        if (isNewTerm || hasGained) TakeNewEpoch();
        state.Save(sync: true);
        state.Packets.BroadcastPong();
    }

    public void Leave()
    {
        if (!IsMember) return;
        if (state.Myself.Claim is { } claim) state.DurableSlots.End(claim.Slots);
        Become(MemberRole.None);
        HasLeft = true;
        claims.FollowSuccessor();
        state.Packets.BroadcastPong();
    }

    /// <summary>
    /// Whether a majority of the cluster's voters has heard this primary's claim, and so elects nobody by epochs for its slots. Asks those
    /// who have not.
    /// </summary>
    public bool IsClaimKnown()
    {
        if (state.Myself.Claim is not { Slots.IsEmpty: false }) return state.Myself.Claim is not null;
        Electorate.Tally heard = state.Voters.Count();
        foreach (ClusterNode node in state.Nodes.Each)
        {
            if (node.IsMyself || node.AnsweredPingSent > _claimedAt) heard.Add(node);
            else if (state.Voters.Has(node) && node.PingSent.Value == 0) state.Packets.SendGossip(node.Link, PacketType.Ping);
        }

        return heard.IsMajority;
    }

    /// <summary>Stops serving slots that are about to move, or serves them again.</summary>
    public void SetGiving(SlotSet slots, bool isGiving)
    {
        var changed = new SlotSet();
        for (int slot = slots.Next(0, present: true); slot < SlotIndex.Count; slot = slots.Next(slot + 1, present: true))
            if (isGiving ? _giving.Add(slot) : _giving.Remove(slot)) changed.Add(slot);
        state.Slots.Withhold(changed, isGiving);
    }

    /// <summary>A weaker claim to a slot of this primary, or the claim of another primary to other slots, has this config epoch.</summary>
    public void Contest(ulong epoch)
    {
        if (Kind == MemberRole.Leading && epoch >= state.Myself.ConfigEpoch) _contestedEpoch = Math.Max(epoch, _contestedEpoch ?? 0);
    }

    /// <summary>The end of a step.</summary>
    public void Look()
    {
        if (Kind == MemberRole.Following) LookAtPrimary();
        if (_given.Count > 0) LookAtGiven();
        if (_contestedEpoch is not { } epoch) return;
        if (epoch < state.Myself.ConfigEpoch)
        {
            _contestedEpoch = null;
        }
        else if (IsCurrent && state.Now >= _nextEpochAt)
        {
            _nextEpochAt = state.Now + NewEpochEveryMs;
            TakeNewEpoch();
            state.Packets.BroadcastPong();
        }
    }

    private void Become(MemberRole kind)
    {
        if (kind == Kind) return;
        if (Kind == MemberRole.None)
        {
            state.ManualFailover.Reset();
            claims.ForgetDeparted();
            state.Slots.StopAllMoves();
            state.ElectionDue = true;
        }

        ServeWithheld();
        (Kind, state.Myself.Claim, _contestedEpoch) = (kind, null, null);
        state.HealthDue = true;
    }

    // The slots go to the new primary at once, so that clients find it before its claim is on its disk.
    private void LookAtPrimary()
    {
        ClusterNode me = state.Myself;
        if (me.Primary is { IsPrimary: true } known && known.Id == _followed) return;
        if (state.Nodes.Find(_followed) is not { IsMyself: false } primary) return;
        ClusterNode former = me.Primary ?? me;
        claims.MakePrimary(primary);
        for (int slot = 0; slot < SlotIndex.Count && former != primary; slot++)
            if (state.Slots.Owner(slot) == former) Assign(slot, primary);
        state.Notice($"The record of the shard names {ClusterState.Name(primary)} as the primary");
        claims.SetMyPrimary(primary);
        state.Packets.SendGossip(primary.Link, PacketType.Ping);
    }

    /// <summary>Makes this node the owner of the record's slots and of no others. Returns whether it has got any.</summary>
    private bool TakeSlots(ShardRecord record, DurableClaim claim)
    {
        ClusterNode me = state.Myself;
        SlotSet recorded = state.DurableSlots.WithoutOutdated(record.Slots).ToSet();
        bool hasGained = false;
        state.Slots.Withhold(_given, false);
        foreach (Move move in record.Moves)
            if (move.Source == record.Shard) HandOver(move, recorded);
        for (int slot = 0; slot < SlotIndex.Count; slot++)
        {
            ClusterNode? owner = state.Slots.Owner(slot);
            if (!recorded.Has(slot))
            {
                if (owner == me) state.Slots.Release(slot);
                continue;
            }

            _given.Remove(slot);
            if (owner == me || (owner is not null && DurableSlots.ClaimOf(owner)?.Beats(claim, slot) == true)) continue;
            if (owner is not null && state.DurableSlots.HasTakenOver(owner, me, claim, slot)) continue;
            Assign(slot, me);
            hasGained = true;
        }

        state.Slots.Withhold(_given, true);
        state.HealthDue = true;
        return hasGained;
    }

    // The target owns these slots from now on, but serves them only when its record says so. Until then it would send clients back.
    private void HandOver(Move move, SlotSet recorded)
    {
        ClusterNode? target = null;
        foreach (ClusterNode node in state.Nodes.Each)
            if (node.Claim is { } claim && claim.Shard == move.Target && !(target?.Claim!.Term > claim.Term)) target = node;
        SlotSet slots = move.Slots.ToSet();
        for (int slot = slots.Next(0, present: true); slot < SlotIndex.Count; slot = slots.Next(slot + 1, present: true))
        {
            if (recorded.Has(slot)) continue;
            if (_giving.Remove(slot)) _given.Add(slot);
            if (target is null || state.Slots.Owner(slot) != state.Myself) continue;
            Assign(slot, target);
            state.Slots.MarkClaimed(slot, false);
        }
    }

    private void LookAtGiven()
    {
        SlotSet? claimed = null;
        for (int slot = _given.Next(0, present: true); slot < SlotIndex.Count; slot = _given.Next(slot + 1, present: true))
            if (!state.Slots.IsUnclaimed(slot) && _given.Remove(slot)) (claimed ??= new SlotSet()).Add(slot);
        if (claimed is not null) state.Slots.Withhold(claimed, false);
    }

    private void ServeWithheld()
    {
        state.Slots.Withhold(_giving, false);
        state.Slots.Withhold(_given, false);
        _giving.Clear();
        _given.Clear();
    }

    private void Assign(int slot, ClusterNode owner)
    {
        state.Slots.Release(slot);
        state.Slots.Assign(slot, owner);
    }

    private void TakeNewEpoch()
    {
        state.Myself.ConfigEpoch = ++state.CurrentEpoch;
        state.Save(sync: true);
        state.Notice($"configEpoch set to {state.CurrentEpoch} for the slots of the record");
    }
}
