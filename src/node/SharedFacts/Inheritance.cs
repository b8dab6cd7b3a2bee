// A slot move hands the cluster's facts to its target. A primary that has got slots in another way asks the other shards:
//
//   Settled ─ ADDSLOTS on a new shard, a takeover, lost data ─▶ Closed: serves no keys ─ the facts are in its stream ─▶ Settled
//                                                                  └─ only the log is missing ─▶ LacksLog: serves, and tries again
//
// The first shard that answers counts. If none does, what the nodes remember counts, so nothing waits for a lost shard.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Calls;
using Hexad.ChangeLog;
using Hexad.ChangeRules;
using Hexad.Cluster;
using Hexad.Clustering;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Serving;
using Hexad.Standby;

namespace Hexad.SharedFacts;

/// <summary>Gives this node's shard the identity, the role and the log of its cluster before it serves slots.</summary>
internal sealed class Inheritance(
    NodeState node, ClusterModule cluster, CallsModule calls, ChangesModule changes, StandbyModule standby, NodeCopy copy)
{
    private const int RetryLogMs = 1_000;

    private Stage _stage;

    // Stays the same while this node is a primary with slots, and its shard can have lost nothing.
    private (ShardId Shard, long TakeoverTime)? _lineage;
    private ShardRecord? _record;

    // Whether this primary has had no slots, and so may have missed any change of the facts.
    private bool _isNew;

    // The answers of the round that is open, or null.
    private List<Report?>? _answers;
    private MonotonicMs _askAt;

    private enum Stage
    {
        Settled,
        Closed,
        LacksLog,
    }

    /// <summary>What the data of this node says.</summary>
    public ShardFacts Own => new(changes.Settings, standby.Role);

    /// <summary>Whether <see cref="Own"/> holds for the cluster.</summary>
    public FactsOrigin Origin => Primary is not { ServesSlots: true } primary || _stage != Stage.Settled || node.IsLoading
        || (primary.IsMyself ? _lineage is null : !(node.IsDurableMember && cluster.Shards!.IsReady)) ? FactsOrigin.Memory
        : primary.Slots.Has(0) ? FactsOrigin.FirstShard : FactsOrigin.OwnShard;

    private ClusterNode Primary => calls.Myself.Primary ?? calls.Myself;

    /// <summary>Closes the shard if it has to inherit. It changes no data, so it may run in the middle of a command.</summary>
    public void Look()
    {
        if (node.IsLoading) return;
        (ShardRecord? before, _record) = (_record, cluster.Shards?.Leading);
        bool hasSlots = _record is null ? !node.IsDurableMember && calls.Myself.ServesSlots : !_record.Slots.IsEmpty;
        (ShardId, long)? lineage = hasSlots ? (_record?.Shard ?? default, _record?.Term.TakeoverTime ?? 0) : null;
        if (!hasSlots) _isNew = _record is not null || (!node.IsDurableMember && calls.Myself.IsPrimary);
        if (lineage == _lineage) return;
        (_lineage, _answers, _askAt) = (lineage, null, default);
        bool mustInherit = hasSlots && MustInherit(before);
        if (hasSlots && !mustInherit) _isNew = false;
        Become(mustInherit ? Stage.Closed : Stage.Settled);
        if (mustInherit) calls.Soon(Ask);
    }

    public void Ask()
    {
        if (_stage == Stage.Settled || _answers is not null || node.Now.Monotonic < _askAt) return;
        (ClusterNode[] asked, List<Report?> answers, ShardFacts before) = ([.. calls.Living()], _answers = [], Own);
        foreach (ClusterNode peer in asked)
        {
            copy.CompareWith(peer, report =>
            {
                answers.Add(report);
                bool isOfShard = report is { Origin: > FactsOrigin.Memory } && peer.IsPrimary;
                if (_answers != answers || !(isOfShard || answers.Count == asked.Length)) return;
                (_answers, _askAt) = (null, node.Now.Monotonic + (_stage == Stage.LacksLog ? RetryLogMs : 0));
                // An operator's command that has come meanwhile is newer than any answer.
                if (Own.Role != before.Role || Own.MustBeInherited != before.MustBeInherited) Settle();
                else if ((isOfShard ? report!.Facts : Remembered(answers)) is { } facts) Inherit(facts);
            });
        }
    }

    private bool MustInherit(ShardRecord? before)
    {
        if (!copy.Facts.MustBeInherited && !calls.Nodes.Any(static other => other is { IsMyself: false, KeepsFacts: true })) return false;
        if (_isNew) return _record is null || before?.IsReceiving(_record.Slots.Ranges[0].First) != true;
        if (!standby.Role.Role.AcceptsWrites()) return false;
        return _record?.Term.TakeoverTime > 0 || (changes.Settings.Era == 0 && node.Databases.KeyCount == 0);
    }

    // Null while a node that may be the only one to know has neither answered nor failed.
    private ShardFacts? Remembered(List<Report?> answers) => !_isNew && Own.MustBeInherited ? Own
        : answers.OfType<Report>().Where(static it => it.Facts.MustBeInherited).MaxBy(static it => (it.Origin, it.Facts.Log.Era))?.Facts
            ?? (answers.Contains(null) ? null : copy.Facts);

    private void Inherit(ShardFacts facts)
    {
        Invariant.That(_stage != Stage.Settled);
        copy.Remember(facts);
        string? whyNoLog = facts.Role.Role.IsStandby() ? null : InheritLog(facts.Log);
        if (Own.TakesRoleOf(facts) && !standby.TryInherit(facts.Role)) Become(Stage.Closed);
        else if (whyNoLog is null) Settle();
        else if (_stage == Stage.Closed)
        {
            cluster.Warn($"This shard serves without the cluster's log of changes, which stops all its readers: {whyNoLog}");
            Become(Stage.LacksLog);
        }
    }

    // Nobody knows which history the slots have had, so a new era begins. A shard that has the log begins one by itself.
    private string? InheritLog(LogSettings log)
    {
        if (log.Era == 0) return _isNew ? changes.SwitchOff() : null;
        long era = changes.Settings.Era > 0 ? log.Era : Math.Max(log.Era + 1, node.Now.Wall.Value);
        return changes.Inherit(log with { Era = era });
    }

    private void Settle()
    {
        _isNew = false;
        Become(Stage.Settled);
    }

    private void Become(Stage next)
    {
        _stage = next;
        node.Set(NodeConditions.Inheriting, next == Stage.Closed);
    }
}
