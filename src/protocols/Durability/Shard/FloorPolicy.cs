// A shard that should have three copies acknowledges no write on one. The record says whether that floor is in force, and CommitRule
// says which writes have met it. This file decides when the floor rises and falls, and what clients get while the primary is alone.
//
//   Met ── the set shrinks to the primary ──▶ Waiting ── no replica enters in time ──▶ Refusing
//    ▲                                           │                                        │
//    └───── a replica enters, or the floor falls ┴────────────────────────────────────────┘
//
// A primary that is alone still commits, so that reads, and the changes that bring copies back, go on.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;

namespace Hexad.Durability;

/// <summary>When a primary proposes to raise or to lower the floor, and how long its clients wait below it.</summary>
internal sealed class FloorPolicy(Tenure tenure, Heartbeats beats, LocalNode local, IShardHost host, IShardRouting routing)
{
    private const int FewestCopiesForFloor = ShardRecord.FloorCopies + 1;

    private MonotonicMs? _belowSince;
    private bool _hasWaited;
    private bool _isWaived;
    private MonotonicMs _lookAt;
    private Stamp _looked;

    public FloorState State => !tenure.Commit.IsBelowFloor ? FloorState.Met : _hasWaited ? FloorState.Refusing : FloorState.Waiting;

    /// <summary>The other members that the operator has not removed, whether or not they run.</summary>
    public IEnumerable<NodeId> OtherMembers =>
        routing.Peers().Where(peer => peer.IsOfThisShard && peer.Id != local.Myself).Select(static peer => peer.Id);

    /// <summary>An operator accepts writes on one copy, until three are in sync again.</summary>
    public void Waive() => _isWaived = true;

    /// <summary>Ends the wait of the clients when it has lasted long enough.</summary>
    public void Watch(IReplyGate gate)
    {
        if (!tenure.Commit.IsBelowFloor)
        {
            if (_hasWaited) host.Notice("The durable shard accepts writes again.", EventKind.Change);
            (_belowSince, _hasWaited, _isWaived) = (null, false, false);
            return;
        }

        _belowSince ??= host.Now;
        if (_hasWaited || host.Now - _belowSince.Value < host.Waits.BelowFloorMs) return;
        // From here on, the gate takes what only this node has for committed. No reply that has waited for it may leave.
        gate.GiveUpWaiting();
        _hasWaited = true;
        host.Warn("The durable shard refuses writes: this node has the only copy in sync. They go on when a replica has caught up. " +
            $"{host.Advice.Recover} can accept one copy instead.", EventKind.Trouble);
    }

    /// <summary>Proposes the change that is due, if any.</summary>
    public void Step()
    {
        ShardRecord record = tenure.Proposed;
        bool mayChange = record.HasFloor || (record.Mode == ShardMode.On && record.InSync.Length >= FewestCopiesForFloor);
        bool isUrgent = _looked != record.Stamp || record.IsBelowFloor;
        if (!mayChange || !tenure.CanChange || (host.Now < _lookAt && !isUrgent)) return;
        // A node that has just restarted may run another release than gossip has last said.
        if (!record.HasFloor && record.Nodes.Any(node => beats.Recent(node, host.Waits.KnownAnswerMs) is null)) return;
        (_lookAt, _looked) = (host.Now + Waits.CheckFloorMs, record.Stamp);
        string? obstacle = Obstacle();
        if (record.HasFloor == (obstacle is null) || !tenure.TrySetFloor(obstacle is null)) return;
        host.Notice(obstacle is null ? "From now on, the durable shard acknowledges no write on one copy."
            : $"The durable shard may acknowledge writes on one copy: {obstacle}.", EventKind.Change);
    }

    private string? Obstacle()
    {
        if (_isWaived) return "an operator has accepted that";
        int wanted = host.WantedCopies ?? Math.Max(tenure.Proposed.InSync.Length, 1 + OtherMembers.Count());
        if (wanted < FewestCopiesForFloor) return $"it is to have fewer than {FewestCopiesForFloor} copies";
        // Any node of the cluster may be needed as a voter or a member, and such a node cannot parse the record.
        return routing.Peers().FirstOrDefault(static peer => peer.LacksFloor) is { Id.IsNone: false } older
            ? $"{local.Name(older.Id)} runs release 0.8.0" : null;
    }
}
