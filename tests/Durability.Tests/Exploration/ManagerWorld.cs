using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;

namespace Hexad.Durability.Tests.Exploration;

/// <summary>The checks of a manager's step that a test can switch off.</summary>
public enum StepCheck
{
    None,

    /// <summary>A step is committed only over the entry that its manager has read before it observed the cluster.</summary>
    CompareAndSet,

    /// <summary>The node has the primary of slot 0 confirm the entry.</summary>
    Confirmation,

    /// <summary>The shard still has the record on which the step was planned.</summary>
    SameRecord,

    /// <summary>Only a spare becomes a replica, or is forgotten.</summary>
    OnlySpares,

    /// <summary>No replica is released while slots are on their way to its shard.</summary>
    NoOpenMove,
}

/// <summary>
/// Two managers that both believe to be active, and two shards with the primaries 0 and 1. Shard 1 has no slots yet. A manager takes any
/// step that was safe when it observed the cluster, and any time passes between the stages of a step. Records are decided at once here;
/// <see cref="ShardWorld"/> has releases through elections.
/// </summary>
internal sealed class ManagerWorld : IWorld<ManagerWorld>
{
    private const int Copies = 2, Spare = -1, Forgotten = -2;
    private const string Entry = "step", Paused = "paused";

    private readonly StepCheck _without;
    private Tenure[] _shards;
    private (int Shard, ulong Life)[] _nodes = [(0, 1), (1, 1), (0, 1), (1, 1), (Spare, 1)];
    private Plan?[] _plans = new Plan?[2];
    private SharedDocument _document = SharedDocument.Empty;
    private int _plansLeft;
    private bool _isImporting;

    public ManagerWorld(int plans, StepCheck without = StepCheck.None)
    {
        (_plansLeft, _without) = (plans, without);
        _shards = [.. Enumerable.Range(0, 2).Select(shard => new Tenure(new ShardRecord(Ids.Shard(shard),
            new Stamp(new Term(0, 1, Ids.Node(shard)), 1), ShardMode.On, [MemberOf(shard), MemberOf(shard + 2)], [Ids.Node(shard)],
            shard == 0 ? SomeSlots : SlotRanges.Empty, [])))];
        Check();
        foreach (Tenure shard in _shards) shard.Commit.Begin(End);
        foreach (Tenure shard in _shards) shard.Commit.Observe(End, End, default);
        Confirm(2);
        Confirm(3);
    }

    private enum Stage { Planned, Committed, Confirmed }

    private enum Verb { Replicate, Release, Import, Forget }

    public string? Violation { get; private set; }

    private static ReplicationOffset End => new(1);

    private static SlotRanges SomeSlots => SlotRanges.Between(0, 0);

    public ManagerWorld Copy()
    {
        var copy = (ManagerWorld)MemberwiseClone();
        (copy._shards, copy._nodes, copy._plans) = (Array.ConvertAll(_shards, static shard => shard.Copy()), [.. _nodes], [.. _plans]);
        return copy;
    }

    public void ListSteps(List<Step<ManagerWorld>> steps)
    {
        foreach (int manager in (int[])[0, 1])
        {
            if (_plans[manager] is { } open) steps.Add(new($"goes on from {open.Stage}", manager, 1, w => w.Advance(manager)));
            else if (_plansLeft > 0 && _document[Entry] != Paused)
                steps.AddRange(SafePlans().Select(plan => new Step<ManagerWorld>($"plans {plan.Verb} {plan.Node}", manager, 1,
                    w => (w._plans[manager], w._plansLeft) = (plan, _plansLeft - 1))));
        }

        foreach (int n in Enumerable.Range(2, 3).Where(n => _nodes[n].Shard >= 0))
        {
            Tenure shard = _shards[_nodes[n].Shard];
            if (shard.DecidedReleaseOf(MemberOf(n)) is not null) steps.Add(new("empties itself", n, 1, w => w.Empty(n, Spare)));
            else if (!shard.Names(MemberOf(n))) steps.Add(new("catches up", n, 1, w => w.Confirm(n)));
        }

        if (_isImporting) steps.Add(new("gets the slots", 1, 1, static w => w._isImporting = !w._shards[1].TrySetSlots(SomeSlots, [])));
        // To a manager, a minority is like a pause: it can neither commit a step nor have one confirmed.
        steps.Add(new("an operator pauses", 0, 1, static w => w.Write(Paused)));
    }

    public void Check()
    {
        foreach (Tenure shard in _shards)
        {
            shard.Stored(shard.Term.Node, shard.Proposed.Stamp);
            int copies = shard.Proposed.InSync.Count(member => member == MemberOf(Ids.IndexOf(member.Node)));
            if (copies < CopiesFor(shard.Proposed)) Violation = "a step has taken a shard below its copies";
        }
    }

    public ulong Fingerprint()
    {
        Digest digest = new Digest(0).And(_plansLeft).And(_isImporting).And(_document[Entry] == Paused);
        foreach (Tenure shard in _shards) digest = digest.And(shard, default);
        foreach ((int shard, ulong life) in _nodes) digest = digest.And(shard).And(life);
        foreach (Plan? plan in _plans)
        {
            digest = plan is null ? digest.And(-1) : digest.And((int)plan.Verb).And(plan.Node).And(plan.Record).And((int)plan.Stage)
                .And(plan.Expected == _document[Entry]);
        }

        return digest.Value;
    }

    private static int CopiesFor(ShardRecord record) => record.Slots.IsEmpty ? 1 : Copies;

    private IEnumerable<Plan> SafePlans()
    {
        foreach (ShardRecord record in _shards.Select(static shard => shard.Proposed))
        {
            var plan = new Plan(Verb.Import, 1, record, _document[Entry]);
            if (record.Slots.IsEmpty && record.InSync.Length >= Copies && !_isImporting) yield return plan;
            for (int n = 2; n < _nodes.Length; n++)
            {
                if (_nodes[n].Shard == Spare) yield return plan with { Verb = Verb.Replicate, Node = n };
                if (_nodes[n].Shard == Spare && plan.Shard == 0) yield return plan with { Verb = Verb.Forget, Node = n };
                if (record.IsInSync(MemberOf(n)) && record.InSync.Length > CopiesFor(record) && !_isImporting)
                    yield return plan with { Verb = Verb.Release, Node = n };
            }
        }
    }

    private void Advance(int manager)
    {
        (Plan plan, _plans[manager]) = (_plans[manager]!, null);
        if (plan.Stage == Stage.Confirmed)
        {
            Act(plan, _shards[plan.Shard]);
            return;
        }

        StepCheck check = plan.Stage == Stage.Planned ? StepCheck.CompareAndSet : StepCheck.Confirmation;
        if (!new Amendment { IfValues = { [Entry] = plan.Expected } }.Fits(_document) && _without != check) return;
        if (_document[Entry] == Paused) Violation = "a step begins in a pause";
        if (plan.Stage == Stage.Planned) Write($"{_document.Version}");
        _plans[manager] = plan with { Stage = plan.Stage + 1, Expected = _document[Entry] };
    }

    private void Act(Plan plan, Tenure shard)
    {
        if (plan.Verb is Verb.Replicate or Verb.Forget)
        {
            if (_nodes[plan.Node].Shard == Spare || _without == StepCheck.OnlySpares)
                Empty(plan.Node, plan.Verb == Verb.Forget ? Forgotten : plan.Shard);
        }
        else if (shard.Proposed.Stamp != plan.Record.Stamp && _without != StepCheck.SameRecord) return;
        else if (plan.Verb == Verb.Import) _isImporting = true;
        else if (!(_isImporting && plan.Shard == 1) || _without == StepCheck.NoOpenMove)
            shard.TryRelease(MemberOf(plan.Node), CopiesFor(plan.Record));
    }

    private void Write(string value) => _document = _document.With(new Dictionary<string, string?> { [Entry] = value });

    private void Empty(int n, int shard) => _nodes[n] = (shard, _nodes[n].Life + 1);

    private void Confirm(int n)
    {
        Tenure shard = _shards[_nodes[n].Shard];
        shard.Commit.Confirmed(MemberOf(n), new Position(shard.Term, End));
        shard.TryAdd(MemberOf(n));
    }

    private Member MemberOf(int n) => new(Ids.Node(n), new Life(_nodes[n].Life));

    private sealed record Plan(Verb Verb, int Node, ShardRecord Record, string? Expected, Stage Stage = Stage.Planned)
    {
        public int Shard => Ids.IndexOf(Record.Primary);
    }
}
