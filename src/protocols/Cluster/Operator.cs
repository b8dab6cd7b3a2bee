using System;
using System.Collections.Generic;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Wire.Bus;

namespace Hexad.Cluster;

/// <summary>
/// What an operator may ask for: the sub-commands of CLUSTER that change something. Each method checks first and then
/// does; it returns null when done, or the text of the error without its "ERR ".
/// </summary>
public sealed class Operator
{
    /// <summary>What to do about a slot of which a tool has moved only database 0.</summary>
    public const string OtherDatabasesAdvice =
        $"Finish the move with {NodeAdvice.EndOpenMove}, and use a tool that moves all databases, as redis-cli does not";

    private readonly ClusterState _state;
    private readonly SlotClaims _claims;
    private readonly Election _election;
    private readonly Handshake _handshake;
    private readonly Lease _lease;

    internal Operator(ClusterState state, SlotClaims claims, Election election, Handshake handshake, Lease lease) =>
        (_state, _claims, _election, _handshake, _lease) = (state, claims, election, handshake, lease);

    /// <summary>CLUSTER MEET ip port [bus-port].</summary>
    public string? Meet(string address, long port, long? busPort = null)
    {
        bool ok = _handshake.Start(address, port, busPort ?? port + 10_000);
        return ok ? null : $"Invalid node address specified: {address}:{port}";
    }

    /// <summary>CLUSTER FORGET id: take the node out, and do not let gossip bring it back for a minute.</summary>
    public string? Forget(string id)
    {
        if (Find(id) is not { } node)
            return NodeId.TryParse(Bytes(id), out NodeId gone) && _state.Nodes.IsForgotten(gone, _state.Time.Wall) ? null
                : $"Unknown node {id}";
        if (node.IsMyself) return "I tried hard but I can't forget myself...";
        if (_state.Myself.Primary == node) return "Can't forget my master!";
        _state.Nodes.Forget(node.Id, new UnixMs(_state.Time.Wall.Value + _state.Options.ClusterForgetSeconds * 1000L));
        _state.RemoveNode(node);
        _state.SingleShard.FinishIfAllConverted();
        Changed();
        return null;
    }

    /// <summary>CLUSTER ADDSLOTS and ADDSLOTSRANGE: ranges of first and last slot.</summary>
    public string? AddSlots(IReadOnlyList<(int First, int Last)> ranges) => ChangeSlots(ranges, add: true);

    /// <summary>CLUSTER ADDSLOTS with TAKEOVER, on a node that is no member: the slots may be those of a lost durable shard.</summary>
    public string? TakeOverSlots(SlotSet slots)
    {
        if (!_state.Myself.IsPrimary) return "Only a primary can take slots over";
        if (_state.Refusals.WhyNotAdded(slots, takesOver: true) is { } refusal) return refusal;
        if (_state.SingleShard.WhyNotAdded(slots.Count) is { } partial) return partial;
        _state.VoterChange.Lost.GiveUpOwners(slots);
        _state.SingleShard.Founded();
        _state.Myself.ConfigEpoch = ++_state.CurrentEpoch;
        _state.Slots.Take(slots, _state.Myself, _state.CurrentEpoch);
        SlotRanges taken = _state.DurableSlots.WithNextGeneration(slots, takesOver: true);
        _state.DurableSlots.Raise(taken);
        _state.DurableSlots.End(taken);
        Changed();
        _state.Packets.BroadcastPong();
        return null;
    }

    /// <summary>Why gossip cannot hand this primary over to a record now.</summary>
    internal string? WhyNotDurable() => _state.Refusals.WhyNotDurable(_claims, _lease);

    /// <summary>CLUSTER DELSLOTS and DELSLOTSRANGE.</summary>
    public string? RemoveSlots(IReadOnlyList<(int First, int Last)> ranges) => ChangeSlots(ranges, add: false);

    /// <summary>CLUSTER FLUSHSLOTS.</summary>
    public string? FlushSlots()
    {
        if (_state.Refusals.WhyNoRemoval is { } refusal) return refusal;
        if (!_state.Neighbours.HasNoKeys) return "DB must be empty to perform CLUSTER FLUSHSLOTS.";
        _state.Slots.ReleaseAll(_state.Myself);
        Changed();
        return null;
    }

    /// <summary>CLUSTER SETSLOT slot MIGRATING id.</summary>
    public string? SetSlotMigrating(int slot, string id)
    {
        if (_state.Myself.IsReplica) return "Please use SETSLOT only with masters.";
        if (_state.Slots.Owner(slot) != _state.Myself) return $"I'm not the owner of hash slot {slot}";
        string? error = FindPrimary(id, $"I don't know about node {id}", out ClusterNode? target)
            ?? _state.Refusals.WhyNoSetSlot(slot, target!) ?? _state.KeyGroups.WhyNoMove(target!);
        if (error is not null) return error;
        _state.Slots.SetMigrating(slot, target);
        return MovesChanged();
    }

    /// <summary>CLUSTER SETSLOT slot IMPORTING id.</summary>
    public string? SetSlotImporting(int slot, string id)
    {
        if (_state.Myself.IsReplica) return "Please use SETSLOT only with masters.";
        if (_state.Slots.Owner(slot) == _state.Myself) return $"I'm already the owner of hash slot {slot}";
        string? error = FindPrimary(id, $"I don't know about node {id}", out ClusterNode? source)
            ?? _state.Refusals.WhyNoSetSlot(slot, source!) ?? _state.KeyGroups.WhyNoMove(source!);
        if (error is not null) return error;
        _claims.ComesBack(slot);
        _state.Slots.SetImporting(slot, source);
        return MovesChanged();
    }

    /// <summary>CLUSTER SETSLOT slot STABLE.</summary>
    public string? SetSlotStable(int slot)
    {
        if (_state.Myself.IsReplica) return "Please use SETSLOT only with masters.";
        bool isImport = _state.Slots.ImportingFrom(slot) is not null && _state.Slots.Owner(slot) != _state.Myself;
        if (isImport && WhyStaysOpen(slot) is { } reason) return reason;
        _state.Slots.SetMigrating(slot, null);
        _state.Slots.SetImporting(slot, null);
        return MovesChanged();
    }

    private string? WhyStaysOpen(int slot) => _state.Neighbours.KeysInOtherDatabases(new SlotIndex((ushort)slot)) == 0 ? null
        : $"This node still has keys of slot {slot} in other databases than 0. {OtherDatabasesAdvice}";

    private string? MovesChanged()
    {
        _state.MovesVersion = _state.Outbox.Version + 1;
        _state.Save(isUrgent: true);
        _state.Packets.SendPongToReplicas();
        return null;
    }

    /// <summary>CLUSTER SETSLOT slot NODE id.</summary>
    public string? SetSlotNode(int slot, string id)
    {
        ClusterNode me = _state.Myself;
        if (me.IsReplica) return "Please use SETSLOT only with masters.";
        string? error = FindPrimary(id, $"Unknown node {id}", out ClusterNode? owner) ?? _state.Refusals.WhyNoSetSlot(slot, owner!);
        if (error is not null) return error;
        bool imports = owner == me && _state.Slots.ImportingFrom(slot) is not null;
        if (imports && me.ServesSlots && !_lease.Holds)
            return "No majority of the masters has answered for a node timeout: this node may have been replaced, and a new epoch would " +
                "take all its slots back";
        if (_state.Transfer.IsGiving) return "Slots of this node are being handed over to another: try again";
        bool wasMine = _state.Slots.Owner(slot) == me;
        bool hasKeys = _state.Neighbours.KeysIn(new SlotIndex((ushort)slot)) > 0;
        if (wasMine && owner != me && hasKeys)
            return $"Can't assign hashslot {slot} to a different node while I still hold keys for this hash slot.";
        if (_state.Slots.ImportingFrom(slot) == owner && WhyStaysOpen(slot) is { } reason) return reason;
        if (!hasKeys) _state.Slots.SetMigrating(slot, null);
        _state.Slots.Release(slot);
        _state.Slots.Assign(slot, owner!);
        _state.MarkMigrationTarget(owner!);
        if (wasMine && owner != me && me.Slots.Count == 0) _claims.LostLastSlot(owner!, _state.Options.ClusterAllowReplicaMigration);

        if (imports)
        {
            if (BumpEpoch().Bumped) _state.Notice($"configEpoch updated after importing slot {slot}");
            _state.Slots.SetImporting(slot, null);
        }

        // What other nodes own, they tell again after a crash. What is this node's own must be on disk before anybody hears it: the source
        // gives the slot up, and a crash would leave it without an owner.
        _state.HealthDue = true;
        _state.Save(sync: owner == me);
        if (imports) _state.Packets.BroadcastPong();
        return null;
    }

    /// <summary>
    /// Stops to serve slots, so that <paramref name="target"/> can be elected their owner. It may be told so when nodes.conf is on disk.
    /// </summary>
    public string? GiveSlots(NodeId target, SlotSet slots) =>
        _state.Nodes.Find(target) is { } node ? _state.Transfer.Give(node, slots) : $"Unknown node {target}";

    /// <summary>Asks a node for its state now, and not when its next PING is due.</summary>
    public void Ping(ClusterNode node) => _state.Packets.SendGossip(node.Link, PacketType.Ping);

    /// <summary>The node that was to take the slots is gone, or does not want them: ask to keep them.</summary>
    public void KeepSlots() => _state.Transfer.Keep();

    /// <summary>Asks to be elected the owner of slots that their owner, in this config epoch of it, gives to this node.</summary>
    public string? ClaimSlots(NodeId source, ulong sourceEpoch, SlotSet slots) =>
        _state.Nodes.Find(source) is { } node ? _state.Transfer.Claim(node, sourceEpoch, slots) : $"Unknown node {source}";

    /// <summary>
    /// The replication stream says that a node was elected the owner of slots. A replica has to know before it could be elected in its
    /// place.
    /// </summary>
    public void Took(NodeId owner, ulong epoch, SlotSet slots)
    {
        _state.CurrentEpoch = Math.Max(_state.CurrentEpoch, epoch);
        if (_state.Nodes.Find(owner) is not { IsPrimary: true } node || node.ConfigEpoch > epoch) return;
        node.ConfigEpoch = epoch;
        _state.Slots.Take(slots, node, epoch);
        Changed();
    }

    /// <summary>CLUSTER REPLICATE id.</summary>
    public string? Replicate(string id)
    {
        ClusterNode me = _state.Myself;
        if (Find(id) is not { } primary) return $"Unknown node {id}";
        if (WhyNoReplica(primary) is { } refusal) return refusal;
        if (me.Primary != primary) _claims.SetMyPrimary(primary);
        Changed();
        return null;
    }

    /// <summary>CLUSTER REPLICATE NO ONE: a replica becomes the empty primary of a new shard.</summary>
    public string? Detach()
    {
        ClusterNode me = _state.Myself;
        if (me.IsPrimary) return null;
        _state.Notice("Leaving the shard as an empty primary (user request).");
        _state.ManualFailover.Reset();
        _election.Stop();
        _claims.MakePrimary(me);
        // The others know this node by the epoch of its former primary, and can take packets with a smaller one for outdated.
        BumpEpoch();
        _state.Effects.DropAllData();
        me.ShardId = _state.SeededRandom.Id();
        Changed();
        return null;
    }

    /// <summary>Why this node cannot replicate another, or null.</summary>
    public string? WhyNoReplica(ClusterNode primary)
    {
        ClusterNode me = _state.Myself;
        if (primary == me) return "Can't replicate myself";
        if (primary.IsReplica) return "I can only replicate a master, not a replica.";
        if (me.Primary != primary && _state.KeyGroups.WhyNotFollow(primary) is { } frozen) return frozen;
        return me.IsPrimary && (me.Slots.Count > 0 || !_state.Neighbours.HasNoKeys)
            ? "To set a master the node must be empty and without assigned slots." : null;
    }

    /// <summary>CLUSTER FAILOVER [FORCE | TAKEOVER].</summary>
    public string? Failover(bool force, bool takeover)
    {
        ClusterNode me = _state.Myself;
        if (me.IsPrimary) return "You should send CLUSTER FAILOVER to a replica";
        if (me.Primary is not { } primary) return "I'm a replica but my master is unknown to me";
        if (_state.Refusals.WhyNoElection(primary) is { } refusal) return refusal;
        if (!force && !takeover && (primary.IsFailed || primary.Link is not { Up: true }))
            return "Master is down or failed, please use CLUSTER FAILOVER FORCE";
        if (takeover)
        {
            _state.Notice("Taking over the master (user request).", EventKind.Change);
            _state.ManualFailover.Reset();
            _state.VoterChange.Lost.GiveUpShard(me);
            BumpEpoch();
            _election.ReplacePrimary();
        }
        else
        {
            _state.ManualFailover.Request(primary, force);
        }

        return null;
    }

    /// <summary>CLUSTER RESET [HARD | SOFT]: forget the others, the slots, and when hard who this node is.</summary>
    public string? Reset(bool hard)
    {
        ClusterNode me = _state.Myself;
        if (WhyNoReset is { } refusal) return refusal;
        if (me.IsReplica)
        {
            _claims.MakePrimary(me);
            _state.Effects.DropAllData();
        }

        _state.Slots.StopAllMoves();
        _state.ManualFailover.Reset();
        _state.VoterChange.Reset();
        _state.FormerSlots.Clear();
        _state.DurableSlots.Clear();
        _state.SingleShard.Reset();
        _state.Rejoin.Reset();
        _election.Stop();
        _state.Slots.ReleaseAll(me);
        foreach (ClusterNode node in _state.Nodes.Snapshot())
        {
            if (!node.IsMyself) _state.RemoveNode(node);
        }

        for (int slot = 0; slot < SlotIndex.Count; slot++) _state.Slots.Release(slot);
        _state.Nodes.RememberAll();
        _state.KeyGroups.Adopt(GroupStatus.Initial);
        if (hard)
        {
            _state.CurrentEpoch = _state.LastVoteEpoch = me.ConfigEpoch = 0;
            _state.Notice("configEpoch set to 0 via CLUSTER RESET HARD");
            _state.Nodes.Rename(me, new NodeId(_state.SeededRandom.Id()));
            me.ShardId = _state.SeededRandom.Id();
            _state.Notice($"Node hard reset, now I'm {me.Id}");
        }

        _state.Save(sync: true);
        _state.HealthDue = true;
        return null;
    }

    /// <summary>Why CLUSTER RESET is refused, or null.</summary>
    public string? WhyNoReset => _state.Myself.IsPrimary && !_state.Neighbours.HasNoKeys
        ? "CLUSTER RESET can't be called with master nodes containing keys" : null;

    /// <summary>CLUSTER BUMPEPOCH: a new config epoch without asking anyone, unless this node has the greatest already.</summary>
    public (bool Bumped, ulong Epoch) BumpEpoch()
    {
        ClusterNode me = _state.Myself;
        if (_state.Transfer.IsGiving) return (false, me.ConfigEpoch);
        if (me.ConfigEpoch != 0 && me.ConfigEpoch == _state.Nodes.MaxEpoch(_state.CurrentEpoch)) return (false, me.ConfigEpoch);
        _state.CurrentEpoch++;
        me.ConfigEpoch = _state.CurrentEpoch;
        _state.Save(sync: true);
        _state.Notice($"New configEpoch set to {me.ConfigEpoch}");
        return (true, me.ConfigEpoch);
    }

    /// <summary>CLUSTER SET-CONFIG-EPOCH epoch.</summary>
    public string? SetConfigEpoch(long epoch)
    {
        ClusterNode me = _state.Myself;
        if (epoch < 0) return $"Invalid config epoch specified: {epoch}";
        if (_state.Nodes.Count > 1) return "The user can assign a config epoch only when the node does not know any other node.";
        if (me.ConfigEpoch != 0) return "Node config epoch is already non-zero";
        me.ConfigEpoch = (ulong)epoch;
        _state.Notice($"configEpoch set to {epoch} via CLUSTER SET-CONFIG-EPOCH");
        _state.CurrentEpoch = Math.Max(_state.CurrentEpoch, (ulong)epoch);
        _state.Save(sync: true);
        _state.HealthDue = true;
        return null;
    }

    /// <summary>CLUSTER SAVECONFIG: the answer is due when the config with the returned version is saved.</summary>
    public long SaveConfig()
    {
        _state.Save(sync: true);
        return _state.Outbox.Version + 1;
    }

    /// <summary>CLUSTER COUNT-FAILURE-REPORTS id; null and an error if there is no such node.</summary>
    public (int? Count, string? Error) CountFailureReports(string id) =>
        Find(id) is { } node ? (node.Reports.Count(_state).Voters, null) : (null, $"Unknown node {id}");

    /// <summary>The node with this id; null if there is none.</summary>
    public ClusterNode? Find(string id) => NodeId.TryParse(Bytes(id), out NodeId node) ? _state.Nodes.Find(node) : null;

    private static byte[] Bytes(string id) => System.Text.Encoding.Latin1.GetBytes(id);

    private string? FindPrimary(string id, string unknown, out ClusterNode? node)
    {
        node = Find(id);
        if (node is null) return unknown;
        return node.IsReplica ? "Target node is not a master" : null;
    }

    /// <summary>Compares nodes.conf with the options of a single shard. Returns why the node must not start, or null.</summary>
    public string? CheckLayout() => _state.SingleShard.Start();

    /// <summary>CLUSTER SINGLE-SHARD END and CONVERT.</summary>
    public string? EndSingleShard(ShardStage stage)
    {
        if (_state.KeyGroups.WhyFrozen is { } frozen) return frozen;
        _state.SingleShard.Enter(stage);
        _state.Packets.BroadcastPong();
        return null;
    }

    /// <summary>CLUSTER SINGLE-SHARD CANCEL.</summary>
    public string? CancelConversion()
    {
        if (_state.SingleShard.Cancel() is { } reason) return reason;
        _state.Packets.BroadcastPong();
        return null;
    }

    /// <summary>Writes the next status of the key groups to nodes.conf.</summary>
    public string? StoreKeyGroups(GroupStatus status)
    {
        _state.KeyGroups.Store(status);
        return null;
    }

    /// <summary>Closes the keys that a tool is going to move; null opens them.</summary>
    public string? SetKeyMove(GroupMove? move)
    {
        _state.KeyGroups.SetMove(move);
        return null;
    }

    /// <summary>That status is on disk: acts on it, and announces it.</summary>
    public string? ActivateKeyGroups()
    {
        Invariant.That(_state.KeyGroups.IsOnDisk);
        _state.KeyGroups.Activate();
        return null;
    }

    /// <summary>Takes key groups at once, on a node whose keys have no slots yet.</summary>
    public string? AdoptKeyGroups(GroupStatus status)
    {
        _state.KeyGroups.Adopt(status);
        return null;
    }

    /// <summary>Announces the secret with which this node opens connections for calls.</summary>
    public string AnnounceCallToken(string token)
    {
        _state.Myself.CallToken = token;
        _state.Packets.BroadcastPong();
        return token;
    }

    /// <summary>Announces what this node of a single shard offers.</summary>
    public ShardServices Offer(ShardServices services)
    {
        _state.Myself.Services = services;
        _state.Packets.BroadcastPong();
        return services;
    }

    private string? ChangeSlots(IReadOnlyList<(int First, int Last)> ranges, bool add)
    {
        if (_state.Refusals.WhyNoRemoval is { } bound) return bound;
        var named = new bool[SlotIndex.Count];
        foreach ((int first, int last) in ranges)
        {
            if (first > last) return $"start slot number {first} is greater than end slot number {last}";
            for (int slot = first; slot <= last; slot++)
            {
                bool assigned = _state.Slots.Owner(slot) is not null;
                if (!add && !assigned) return $"Slot {slot} is already unassigned";
                if (add && assigned) return $"Slot {slot} is already busy";
                if (_state.Refusals.WhyNotThisSlot(slot, add) is { } refusal) return refusal;
                if (named[slot]) return $"Slot {slot} specified multiple times";
                named[slot] = true;
            }
        }

        if (_state.SingleShard.WhyNotAdded(named.AsSpan().Count(true)) is { } partial) return partial;
        _state.SingleShard.Founded();
        for (int slot = 0; slot < SlotIndex.Count; slot++)
        {
            if (!named[slot]) continue;
            _state.Slots.SetImporting(slot, null);
            if (add) _state.Slots.Assign(slot, _state.Myself);
            else _state.Slots.Release(slot);
        }

        _state.MarkMigrationTarget(_state.Myself);
        Changed();
        return null;
    }

    private void Changed()
    {
        _state.HealthDue = true;
        _state.Save(sync: true);
    }
}
