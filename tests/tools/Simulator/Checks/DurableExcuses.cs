// What a durable cluster may lose. No election, restart or move excuses anything. Only these do:
//
//   a takeover               what its node did not hold, and what earlier terms of the shard served afterwards. If "recover"
//                            has chosen the node, no write that another member in reach held
//   switching on             what the primary did not hold then: the shard was not durable before
//   outside the promise      reads, and the writes that the present owner does not hold
//
// An operation is outside the promise if its client has opted out, if the record of its primary was not on, or if an operator had sent
// that primary CLUSTER DURABILITY OFF.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Durability;
using Hexad.Histories;
using Hexad.Simulator.Virtual;

namespace Hexad.Simulator.Checks;

/// <summary>The losses that the promise of durable shards allows.</summary>
public sealed class DurableExcuses : IExcuses
{
    private readonly World _world;
    private readonly Checker _checker;
    private readonly Lineage _lineage;
    private readonly List<Excuse> _excuses = [];
    private readonly List<(string Name, Period When)> _switchings = [];
    private readonly List<(int First, int Last, Period When)> _migrations = [];
    private readonly List<long> _beginningsUs = [];
    private Func<int, DataState> _ownerOf = static _ => default;

    public DurableExcuses(World world, Checker checker, Lineage lineage)
    {
        (_world, _checker, _lineage) = (world, checker, lineage);
        Add(Fault.OptOut, "outside the promise", (operation, mark) =>
            !IsPromised(operation) && !(operation.IsWrite && Holds(_ownerOf(operation.Slot), world.NowUs, operation, mark)));
    }

    /// <summary>Whether an operator has asked a shard to switch off since the cluster was last at rest.</summary>
    public bool IsSwitching => _switchings is [.., { When.ToUs: long.MaxValue }];

    /// <summary>An operator sends CLUSTER DURABILITY OFF to a node.</summary>
    public void SwitchesOff(string name) => _switchings.Add((name, new Period(_world.NowUs)));

    /// <summary>An operator asks for the migration of these slots.</summary>
    public void Migrates(int first, int last) => _migrations.Add((first, last, new Period(_world.NowUs)));

    /// <summary>The promise of a shard begins, or begins anew, with the data of this primary.</summary>
    /// <param name="cause">Why.</param>
    /// <param name="primary">The primary.</param>
    /// <param name="reachable">Other data that could have been chosen. Its writes are not excused.</param>
    public void Begins(Fault cause, Position primary, DataState[] reachable)
    {
        ShardRecord record = primary.Record!;
        _beginningsUs.Add(primary.AtUs);
        bool Has(int slot) => record.Slots.Has(slot) || record.IsReceiving(slot);
        Add(cause, $"the promise began with {primary}", (operation, mark) => mark.AtUs <= primary.AtUs
            ? Has(operation.Slot) && !Holds(primary.State, primary.AtUs, operation, mark)
                && !(operation.IsWrite && Array.Exists(reachable, state => Holds(state, primary.AtUs, operation, mark)))
            : mark.Record?.Shard == record.Shard && mark.Record.Term < record.Term && cause == Fault.Operator);
    }

    /// <summary>The cluster is at rest, and all shards are on.</summary>
    public void Settled()
    {
        foreach ((_, Period when) in _switchings) when.End(_world.NowUs);
        foreach ((_, _, Period when) in _migrations) when.End(_world.NowUs);
    }

    public bool IsPromised(Operation operation) => !operation.OptsOut && operation.Mark is Position { Record.Mode: ShardMode.On } mark
        && !_switchings.Exists(each => each.Name == mark.Name && each.When.Overlaps(mark.AtUs, mark.AtUs));

    public Judgment Judge(Func<int, DataState> ownerOf)
    {
        _ownerOf = ownerOf;
        return _checker.Judge();
    }

    public long FirstLapseUs(long sinceUs) =>
        _switchings.Select(static each => each.When.FromUs).Concat(_beginningsUs).Where(atUs => atUs >= sinceUs)
            .Append(long.MaxValue).Min();

    public string NameOf(Excuse excuse) => $"{excuse.Fault}";

    public string Explain(Operation operation) => operation.Mark is not Position mark ? "no reply"
        : $"by {mark}: {(_excuses.Find(excuse => excuse.Covers(operation)) is { } found ? $"excused by {found}" : "promised")}";

    private void Add(Fault cause, string story, Func<Operation, Position, bool> covers)
    {
        _excuses.Add(new Excuse(cause, story, operation => operation.Mark is Position mark && covers(operation, mark)));
        _checker.Add(_excuses[^1]);
    }

    // The history of a shard that has given a slot away and got it back goes on from the operation, but may lack its key.
    private bool Holds(DataState state, long atUs, Operation operation, Position mark) => _lineage.Holds(state, mark.State)
        && !_migrations.Exists(each => operation.Slot >= each.First && operation.Slot <= each.Last && each.When.Overlaps(mark.AtUs, atUs));

    /// <summary>The time from an operator's command until the cluster is at rest.</summary>
    private sealed class Period(long fromUs)
    {
        public long FromUs => fromUs;

        public long ToUs { get; private set; } = long.MaxValue;

        public void End(long nowUs) => ToUs = Math.Min(ToUs, nowUs);

        public bool Overlaps(long firstUs, long lastUs) => fromUs <= lastUs && firstUs <= ToUs;
    }
}
