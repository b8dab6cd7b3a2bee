using System;
using System.Collections.Generic;
using Hexad.Calls;
using Hexad.ChangeRules;
using Hexad.Cluster;
using Hexad.Clustering;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Serving;

namespace Hexad.Standby;

/// <summary>The records of this node's shard, and the rules that add to them while it is the primary.</summary>
internal sealed class ShardStore(NodeState node, ServingModule serving, ClusterModule cluster, CallsModule calls)
{
    // A move asks again well within this time, unless it has ended.
    private const int HoldMs = 300;

    private StandbyShard? _rules;
    private long _term;
    private (ShardRecord? Record, long MapVersion, SlotRanges Owned, SlotRanges Served) _slots =
        (null, 0, SlotRanges.Empty, SlotRanges.Empty);
    private (SlotRanges Slots, MonotonicMs Until) _held = (SlotRanges.Empty, default);

    /// <summary>The shard of this running node begins to hand its role over.</summary>
    public event Action? Sealing;

    public StandbyState State { get; private set; } = new();

    public StandbyRule Disabled { get; set; }

    /// <summary>The rules of the present term; null unless this node leads a durable shard.</summary>
    public StandbyShard? Rules
    {
        get
        {
            bool isReplica = (node.Conditions & (uint)NodeConditions.Replica) != 0;
            if (isReplica || node.IsLoading || cluster.Shards?.Leading is null || !serving.Commit.Gate.IsOn) return _rules = null;
            if (_rules is null || _term != serving.Commit.Gate.EndedTerms)
                (_rules, _term) = (new StandbyShard(State, Append, Disabled), serving.Commit.Gate.EndedTerms);
            return _rules;
        }
    }

    /// <summary>Whether the stream may grow now. In a pause, it must stand still.</summary>
    public bool MayWrite => calls.IsServing && serving.MayWriteDespite(WriteObstacles.Standby);

    /// <summary>Whether this single shard is on its way to a sharded cluster.</summary>
    public bool IsConverting => cluster.Machine.Layout?.Stage >= ShardStage.Converting;

    public bool IsPaused => serving.Pause.Scope != PauseScope.None;

    public bool HasDiskFailed => (node.Conditions & (uint)(NodeConditions.DiskFailed | NodeConditions.AofFailed)) != 0;

    /// <summary>The slots of the shard's record.</summary>
    public SlotRanges Owned => Slots().Owned;

    /// <summary>Those of them that are not being handed over, nor about to be.</summary>
    public SlotRanges Served => node.Now.Monotonic < _held.Until ? Slots().Served.Without(_held.Slots) : Slots().Served;

    public void Hold(SlotRanges slots) => _held = (slots, node.Now.Monotonic + HoldMs);

    /// <summary>Takes a record of the primary's stream, or of a file.</summary>
    public void Follow(StandbyRecord record)
    {
        _rules = null;
        Apply(record);
    }

    public void Replace(IEnumerable<StandbyRecord> records)
    {
        (State, _rules) = (new StandbyState(), null);
        foreach (StandbyRecord record in records) State.Apply(record);
        ShowRole();
    }

    public void Propagate(StandbyRecord record)
    {
        Propagation propagation = serving.Services.Propagation;
        propagation.Also(0, 3);
        propagation.Add("CLUSTER"u8);
        propagation.Add("SYNCSTANDBY"u8);
        propagation.Add(record.Encode().ToPieces());
        serving.Services.Changes++;
    }

    /// <summary>The session of <see cref="InUnit"/>.</summary>
    public Session Session => field is null or { IsClosing: true } ? field = serving.Sessions.AddInternal() : field;

    /// <summary>Runs an action whose writes and records are one unit of the stream, as in EXEC.</summary>
    public void InUnit(Action action)
    {
        bool isOutermost = serving.Part.Session is null;
        if (isOutermost) serving.Part.Begin(Session, mayRunLong: false);
        action();
        if (isOutermost) serving.Part.End();
    }

    private void Append(IReadOnlyList<StandbyRecord> records) => InUnit(() =>
    {
        foreach (StandbyRecord record in records)
        {
            Propagate(record);
            Apply(record);
        }
    });

    private void Apply(StandbyRecord record)
    {
        State.Apply(record);
        if (record is not Transition { Role: var role }) return;
        ShowRole();
        if (role == StandbyRole.Sealing && !node.IsLoading) Sealing?.Invoke();
        // The other side finishes the jobs that workers have taken here.
        if (role == StandbyRole.Sealed || role.IsStandby()) serving.Redelivery?.DatabaseChanged(null);
    }

    private void ShowRole()
    {
        node.Set(NodeConditions.Standby, !State.Role.AcceptsWrites());
        node.Set(NodeConditions.KeepsKeys, StandbyShard.KeepsKeys(State.Role, Disabled));
        node.FencingPromotion = State.LastTransition is { Fence: not null } promotion ? promotion.Encode().ToArray() : null;
    }

    private (SlotRanges Owned, SlotRanges Served) Slots()
    {
        (ShardRecord? record, SlotMap map) = (cluster.Shards?.Leading, cluster.Machine.Slots);
        if (!ReferenceEquals(record, _slots.Record) || map.Version != _slots.MapVersion)
        {
            SlotRanges owned = record?.Slots.WithGeneration(1) ?? SlotRanges.Empty;
            _slots = (record, map.Version, owned, owned.Common(SlotRanges.Of(slot => map.IsMine(new SlotIndex((ushort)slot)) ? 1 : 0)));
        }

        return (_slots.Owned, _slots.Served);
    }
}
