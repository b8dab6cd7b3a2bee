using System;
using System.Collections.Generic;
using Hexad.Core;
using Hexad.Wire.Bus;

namespace Hexad.Cluster;

/// <summary>
/// Who owns what, and who is whose replica: what packets claim about it, and what follows. A claim wins when the slot is
/// free or the claimant's config epoch is greater than the owner's; two primaries with the same epoch settle it by id.
/// </summary>
internal sealed class SlotClaims(ClusterState state)
{
    /// <summary>Four pings between primaries at the full pace, each answered with an UPDATE if what we claim is another's.</summary>
    private const int ConfirmMs = 1_000;

    // A ping between primaries.
    private const int FreeMs = 250;

    private const HexadFlags NotServingYet = HexadFlags.Claiming | HexadFlags.Unconfirmed | HexadFlags.InDoubt;

    // Slots that this shard has lost, while their keys are still here. The primary drops them when its nodes.conf says whose they are, and
    // tells its replicas. If a node of this shard took some, this primary was replaced, and perhaps has not heard yet that its other slots
    // are gone, too. Then it will be the successor's replica, and its keys can be the last copy.
    private readonly SlotSet _departed = new();
    private readonly OverlookedKeys _overlooked = new(state);
    private long _departedBy;
    private MonotonicMs _replacedAt;

    // Whether keys were dropped that another node of this shard has now. As its replica, this node does not have them before it has synced.
    private bool _lacksKeysOfShard;
    private MonotonicMs _freeSince;
    private SlotSet _free = new();
    private MonotonicMs _lookAtFreeAt;
    private ulong _collisionEpoch;
    private MonotonicMs _collisionSince;

    /// <summary>How many packets were too old to change roles or slots, and how many equal epochs were settled.</summary>
    public long StalePackets { get; private set; }
    public long EpochCollisions { get; private set; }

    /// <summary>The role and the slots in a PING or PONG of a known node.</summary>
    public void Heard(ClusterNode sender, ClusterLink link, in BusPacket packet)
    {
        if (state.Rules.IsStale(PacketStamp.Of(packet), sender, link) || (!packet.ClaimsPrimary && state.Role.Follows(sender)))
        {
            StalePackets++;
            return;
        }

        TakeRole(sender, packet);
        state.DurableSlots.TakeClaim(sender, packet);
        ClusterNode? claimant = sender.IsPrimary ? sender : sender.Primary;
        // A replica names the slots and the epoch of its primary. This may be the only way to hear of an election: without it, a node that
        // reaches only the replicas of the others would believe that nobody but itself has slots, and be a majority of one.
        if (sender.IsReplica && claimant is { IsMyself: false } && claimant.Id == packet.Primary)
            Learn(claimant, packet.ConfigEpoch, packet.Slots);
        bool differs = claimant is not null && !state.Slots.HasClaimed(claimant, packet.Slots);
        if (sender.IsPrimary && differs) Claim(sender, packet.ConfigEpoch, packet.Slots, sender.Is(HexadFlags.InDoubt));
        if (sender.IsPrimary) state.DurableSlots.Mark(sender, isMember: sender.Is(HexadFlags.Member));
        if (differs) CorrectOldView(sender, packet);
        LeaveReplica();
        ResolveCollision(sender, packet);
        state.Pledges.Heard(sender, packet);
    }

    /// <summary>UPDATE: someone noticed that this node's view of an owner is old.</summary>
    public void Updated(in BusPacket packet)
    {
        if (state.Nodes.Find(packet.UpdateNode) is { } owner && packet.UpdateEpoch <= packet.CurrentEpoch)
            Learn(owner, packet.UpdateEpoch, packet.UpdateSlots);
    }

    /// <summary>Time passes.</summary>
    public void Tick()
    {
        if (state.Myself.IsReplica)
        {
            LookAtDeparted();
            return;
        }

        TakeFreeImports();
        _overlooked.Decide();
        LetGo();
        AskBack();
    }

    /// <summary>A node is a primary from now on.</summary>
    public void MakePrimary(ClusterNode node)
    {
        if (node.IsPrimary) return;
        if (node.Primary is { } primary)
        {
            primary.RemoveReplica(node);
            if (!node.IsMyself) node.Set(NodeFlags.MigrateTo);
            // It has won: nobody needs to wonder any more what became of a vote for it.
            if (primary.VotedFor == node.Id) primary.VotedFor = default;
        }

        // Nor what became of one for a successor of this node, which was replaced, knew it, and has its place back.
        node.VotedFor = default;
        node.Clear(NodeFlags.Replica);
        node.Set(NodeFlags.Primary);
        node.Primary = null;
        if (node.IsMyself) state.Slots.Reroute();
        state.Save();
        state.HealthDue = true;
    }

    /// <summary>This node replicates that one from now on. It must have no slots.</summary>
    public void SetMyPrimary(ClusterNode primary)
    {
        ClusterNode me = state.Myself;
        bool leavesPrimary = me.Primary is { IsPrimary: true, Slots.Count: > 0 };
        Invariant.That(primary != me);
        Invariant.That(me.Slots.Count == 0);
        if (me.IsPrimary)
        {
            me.Clear(NodeFlags.Primary | NodeFlags.MigrateTo);
            me.Set(NodeFlags.Replica);
            state.Slots.StopAllMoves();
        }
        else
        {
            me.Primary?.RemoveReplica(me);
        }

        ForgetDeparted();
        me.Primary = primary;
        state.Role.HasLeft = false;
        state.Records.HavePeersChanged = true;
        // Two primaries can be of one shard for a while: when one was replaced, but for some slots.
        state.HasForeignData |= me.ShardId != primary.ShardId || leavesPrimary || _lacksKeysOfShard;
        _lacksKeysOfShard = false;
        me.ShardId = primary.ShardId;
        primary.AddReplica(me);
        state.ManualFailover.Reset();
        state.Slots.Reroute();
        state.HealthDue = true;
        state.Save(sync: true);
    }

    /// <summary>
    /// Takes the slots that this node imports and that their source has given up, unless another node claims them within a ping interval.
    /// So a reshard that is interrupted at this point leaves no slot without an owner.
    /// </summary>
    private void TakeFreeImports()
    {
        if (!state.Slots.IsMoving || state.Now < _lookAtFreeAt) return;
        _lookAtFreeAt = state.Now + FreeMs;
        var free = new SlotSet();
        int taken = 0;
        for (int slot = 0; slot < SlotIndex.Count; slot++)
        {
            if (state.Slots.ImportingFrom(slot) is not { } source || state.Slots.Owner(slot) != source || !state.Slots.IsUnclaimed(slot))
                continue;
            if (!_free.Has(slot))
            {
                free.Add(slot);
                continue;
            }

            state.Slots.SetImporting(slot, null);
            state.Slots.Release(slot);
            state.Slots.Assign(slot, state.Myself);
            taken++;
        }

        _free = free;
        if (taken == 0) return;
        state.Notice($"{taken} slots that were imported are mine: their source has given them up");
        state.HealthDue = true;
        state.Save(sync: true);
        state.Packets.BroadcastPong();
    }

    /// <summary>A replica looks whether the keys of slots that have gone are gone too.</summary>
    private void LookAtDeparted()
    {
        for (int slot = _departed.Next(0, present: true); slot < SlotIndex.Count; slot = _departed.Next(slot + 1, present: true))
            if (!MayHaveKeys(slot)) _departed.Remove(slot);
    }

    /// <summary>
    /// Time has passed, or nodes.conf is on disk: a primary drops the keys of slots that have gone, as soon as their new owners serve them.
    /// Before that, a majority may know nothing of it, and elect a replica of this node with these slots. A slot without an owner has no
    /// other copy of its keys. A replica that has become the primary does the same: perhaps it was not told to drop them.
    /// </summary>
    public void LetGo()
    {
        if (_departed.Count == 0 || !state.Myself.IsPrimary || state.Outbox.SavedVersion < _departedBy) return;
        if (_replacedAt.Value != 0 && !IsConfirmedSince(_replacedAt)) return;
        var lost = new List<SlotIndex>();
        for (int slot = _departed.Next(0, present: true); slot < SlotIndex.Count; slot = _departed.Next(slot + 1, present: true))
        {
            if (state.Slots.Owner(slot) is not { } owner || owner.Is(NotServingYet) || _overlooked.IsUndecided(slot)) continue;
            // After a start, the owner is only what nodes.conf says.
            if (!owner.IsMyself && (!owner.HadHealthyLink || state.Slots.IsUnclaimed(slot))) continue;
            _departed.Remove(slot);
            // On a replica, keys that have been moved back meanwhile look like old ones.
            if (owner.IsMyself || state.Slots.ImportingFrom(slot) is not null || !MayHaveKeys(slot)) continue;
            lost.Add(new SlotIndex((ushort)slot));
            _lacksKeysOfShard |= owner.ShardId == state.Myself.ShardId;
        }

        if (_departed.Count == 0) ForgetDeparted();
        if (lost.Count > 0) state.Effects.DropSlots(lost);
    }

    /// <summary>
    /// Asks for slots back whose new owner was lost before it served them, or has become a replica since. Nobody else would claim them.
    /// </summary>
    private void AskBack()
    {
        var free = new SlotSet();
        for (int slot = _departed.Next(0, present: true); slot < SlotIndex.Count; slot = _departed.Next(slot + 1, present: true))
            if (state.Slots.Owner(slot) is null) free.Add(slot);
        if (free.Count == 0) _freeSince = default;
        else if (_freeSince.Value == 0) _freeSince = state.Now;
        else if (IsConfirmedSince(_freeSince)) state.Transfer.AskBack(free);
    }

    // Until the data has been loaded, nobody knows which keys there are.
    private bool MayHaveKeys(int slot) =>
        state.Replication.IsLoading || state.Neighbours.KeysIn(new SlotIndex((ushort)slot)) > 0;

    /// <summary>Whether this node still has the keys of a slot that it has lost, and will drop them.</summary>
    public bool WillDrop(int slot) => _departed.Has(slot) && !_overlooked.IsUndecided(slot);

    /// <summary>The loaded files have keys of another node's slot. False if this shard has never had it: then they stay.</summary>
    public bool DropLeftovers(int slot)
    {
        if (state.FormerSlots.Has(slot)) _departed.Add(slot);
        return _departed.Has(slot);
    }

    /// <summary>A slot comes back key by key: what is left of its old ones goes first.</summary>
    public void ComesBack(int slot)
    {
        state.FormerSlots.Remove(slot);
        // The keys of a slot that is still open are no leftovers.
        bool isOpen = _overlooked.IsUndecided(slot) || state.Slots.ImportingFrom(slot) is not null;
        if (_departed.Remove(slot) && !isOpen) state.Effects.DropSlots([new SlotIndex((ushort)slot)]);
    }

    /// <summary>Whether keys of slots that have gone are still to be dropped.</summary>
    public bool HasDeparted => _departed.Count > 0;

    public void ForgetDeparted()
    {
        _departed.Clear();
        _replacedAt = default;
    }

    /// <summary>
    /// The shard of a node, as it says. This node follows its primary, but not into another shard, whose data it does not have yet.
    /// </summary>
    public void SetShard(ClusterNode node, HexId shard)
    {
        if (shard.IsNone) return;
        if (node.ShardId != shard)
        {
            node.ShardId = shard;
            foreach (ClusterNode replica in node.ReplicaList)
                if (!replica.IsMyself) replica.ShardId = shard;
            state.Save();
        }

        if (state.Myself.Primary == node && node.IsPrimary && state.Myself.ShardId != shard)
        {
            state.Myself.ShardId = shard;
            state.Save(sync: true);
        }
    }

    /// <summary>Another node says what a primary owns, and since which epoch.</summary>
    private void Learn(ClusterNode owner, ulong epoch, ReadOnlySpan<byte> slots)
    {
        // Its epoch can be known from a packet that said nothing about its role and slots.
        if (owner.ConfigEpoch > epoch || (owner.ConfigEpoch == epoch && owner.IsPrimary)) return;
        if (owner.IsReplica) MakePrimary(owner);
        owner.ConfigEpoch = epoch;
        state.Save(sync: true);
        Claim(owner, epoch, slots);
    }

    private void TakeRole(ClusterNode sender, in BusPacket packet)
    {
        if (packet.ClaimsPrimary)
        {
            MakePrimary(sender);
            return;
        }

        if (sender.IsPrimary)
        {
            state.Slots.ReleaseAll(sender);
            sender.Clear(NodeFlags.Primary | NodeFlags.MigrateTo);
            sender.Set(NodeFlags.Replica);
            state.HealthDue = true;
            state.Save();
        }

        ClusterNode? primary = state.Nodes.Find(packet.Primary);
        if (primary is null || sender.Primary == primary || primary == sender) return;
        sender.Primary?.RemoveReplica(sender);
        primary.AddReplica(sender);
        sender.Primary = primary;
        SetShard(sender, primary.ShardId);
        state.Save();
    }

    /// <summary>
    /// What a primary says it owns, against what this node believes. What it does not name is free for others, unless it is in doubt.
    /// </summary>
    private void Claim(ClusterNode claimant, ulong epoch, ReadOnlySpan<byte> slots, bool isInDoubt = false)
    {
        ClusterNode me = state.Myself;
        if (claimant == me) return;
        // The record of a durable shard decides about the role and the keys of its members.
        ClusterNode? mine = state.Role.IsMember ? null : me.IsPrimary ? me : me.Primary;
        int taken = 0, claimed = 0, takenFromMine = 0;
        ClusterNode? replaced = null;
        SlotMap map = state.Slots;
        for (int slot = 0; slot < SlotIndex.Count; slot++)
        {
            if ((slot & 7) == 0 && (slots[slot >> 3] | claimant.Slots.Bits[slot >> 3]) == 0)
            {
                slot += 7;
                continue;
            }

            ClusterNode? owner = map.Owner(slot);
            if (!SlotSet.Has(slots, slot))
            {
                if (owner == claimant && !isInDoubt) map.MarkClaimed(slot, false);
                continue;
            }

            claimed++;
            if (owner == claimant) map.MarkClaimed(slot, true);
            else if (state.DurableSlots.Yields(slot, claimant, epoch)
                ?? ((map.IsUnclaimed(slot) || owner!.ConfigEpoch < epoch) && !state.Transfer.IsNewerFor(slot, epoch)))
            {
                taken++;
                if (owner is not null && owner == mine)
                {
                    takenFromMine++;
                    _departed.Add(slot);
                    if (claimant.ShardId == mine!.ShardId) _replacedAt = state.Now;
                    else if (!_overlooked.MayExistIn(slot)) map.SetMigrating(slot, null);
                }

                replaced = owner;
                map.Release(slot);
                map.Assign(slot, claimant);
                // Whoever imports it from its owner goes on with the new one.
                if (map.ImportingFrom(slot) is not null) map.SetImporting(slot, claimant);
            }
        }

        if (taken > 0)
        {
            if (replaced is { Slots.Count: 0 } && replaced.ShardId == claimant.ShardId) map.FollowMoves(replaced, claimant);
            state.MarkMigrationTarget(claimant);
            state.HealthDue = true;
            state.Save(sync: true);
        }

        if (takenFromMine == 0) return;
        _departedBy = state.Outbox.Version + 1;
        _overlooked.Decide();
        if (mine!.Slots.Count == 0) LostLastSlot(claimant, follows: state.Options.ClusterAllowReplicaMigration || takenFromMine == claimed);
    }

    /// <summary>
    /// This node, or its primary, has lost its last slot: it <paramref name="follows"/> the new owner, or stays what it is. Whoever was
    /// replaced follows the successor, even if the last slot has moved to another shard: the successor would be without a replica. There
    /// can be two primaries of this shard: the successor is the one that has just taken the slots.
    /// </summary>
    public void LostLastSlot(ClusterNode owner, bool follows)
    {
        ClusterNode? successor = owner.ShardId == state.Myself.ShardId ? owner : Successor();
        if (successor is not null) owner = successor;
        if (successor is not null || (follows && !_overlooked.MayExist))
        {
            state.Notice($"Configuration change detected. Reconfiguring myself as a replica of {ClusterState.Name(owner)}");
            SetMyPrimary(owner);
        }
        else if (state.Myself.IsPrimary)
        {
            state.Notice($"My last slot was migrated to node {ClusterState.Name(owner)}. I am now an empty primary.", EventKind.Change);
        }
    }

    /// <summary>Gossip decides again. While the record did, this node or its primary may have been replaced without any effect.</summary>
    public void FollowSuccessor()
    {
        if (state.Myself.Root.Slots.Count == 0 && Successor() is { } successor) LostLastSlot(successor, follows: true);
    }

    private ClusterNode? Successor()
    {
        ClusterNode me = state.Myself;
        foreach (ClusterNode node in state.Nodes.Each)
            if (node.IsPrimary && node != me && node != me.Primary && node.ShardId == me.ShardId && node.Slots.Count > 0) return node;
        return null;
    }

    // The primary of this node has become a replica itself: it has lost its last slot, or was replaced.
    private void LeaveReplica()
    {
        if (state.Role.IsMember || state.Myself.Primary?.Primary is not { IsPrimary: true, IsMyself: false } grand) return;
        state.Notice($"I'm a sub-replica! Reconfiguring myself as a replica of grandmaster {ClusterState.Name(grand)}");
        SetMyPrimary(grand);
    }

    /// <summary>A node that claims what a greater epoch owns gets an UPDATE about the owner.</summary>
    private void CorrectOldView(ClusterNode sender, in BusPacket packet)
    {
        ReadOnlySpan<byte> slots = packet.Slots;
        for (int slot = SlotSet.Next(slots, 0, present: true); slot < SlotIndex.Count; slot = SlotSet.Next(slots, slot + 1, present: true))
        {
            ClusterNode? owner = state.Slots.Owner(slot);
            if (owner == sender || state.Slots.IsUnclaimed(slot) || owner!.ConfigEpoch <= packet.ConfigEpoch) continue;
            state.Log(ClusterLogLevel.Verbose, $"Node {sender.Id} has old slots configuration, sending an UPDATE message about {owner.Id}");
            state.Packets.SendUpdate(sender.Link, owner);
            return;
        }
    }

    /// <summary>
    /// Two primaries with one epoch: the one with the smaller id takes a new one. If it has slots, not at once
    /// (docs/design/cluster.md): it may have been replaced without having heard of it, and a new epoch would take the slots
    /// back from whoever was elected. If both claim a slot, who was elected comes before who took its epoch itself.
    /// </summary>
    private void ResolveCollision(ClusterNode sender, in BusPacket packet)
    {
        ClusterNode me = state.Myself;
        ulong epoch = packet.ConfigEpoch;
        // A new epoch would take back what it is giving away.
        if (state.Transfer.IsGiving) return;
        if (!me.IsPrimary || !sender.IsPrimary || epoch != me.ConfigEpoch || sender.ConfigEpoch != me.ConfigEpoch) return;
        bool overlaps = me.Slots.Overlaps(packet.Slots);
        if (!IsMineToSettle(sender, overlaps)) return;
        if (state.Role.IsMember)
        {
            state.Role.Contest(epoch);
            return;
        }

        if (me.Slots.Count > 0 && !overlaps && !IsConfirmed(epoch)) return;
        EpochCollisions++;
        state.CurrentEpoch++;
        me.ConfigEpoch = state.CurrentEpoch;
        state.Save(sync: true);
        state.Log(ClusterLogLevel.Verbose,
            $"WARNING: configEpoch collision with node {ClusterState.Name(sender)}. configEpoch set to {me.ConfigEpoch}");
    }

    /// <summary>Which of the two takes the new epoch; both must come to the same answer.</summary>
    private bool IsMineToSettle(ClusterNode sender, bool overlaps)
    {
        bool isElected = sender.Is(HexadFlags.Elected);
        if (overlaps && sender.Badge is not null && isElected != state.IsElected) return state.IsElected;
        return sender.Id.CompareTo(state.Myself.Id) > 0;
    }

    /// <summary>Whether a majority has had time to tell this node, since it saw the collision, that its slots are another's.</summary>
    private bool IsConfirmed(ulong epoch)
    {
        if (_collisionEpoch != epoch)
            (_collisionEpoch, _collisionSince) = (epoch, state.Now);
        return IsConfirmedSince(_collisionSince);
    }

    private bool IsConfirmedSince(MonotonicMs since)
    {
        state.Pace.Hurry();
        if (state.Now - since < ConfirmMs) return false;
        Electorate.Tally heard = state.Voters.Count();
        foreach (ClusterNode node in state.Nodes.Each)
            if (node.IsMyself || node.DataReceived > since) heard.Add(node);
        return heard.IsMajority;
    }
}
