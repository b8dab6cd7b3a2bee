// Decides for each acknowledged operation whether a fault may have discarded it. The checker asks only about keys that are not
// linearizable as they are.
//
//   the reply's position ─▶ was the node replaced by then? ─ yes ─▶ excused during a takeover, or within the lease after FORCE
//           │ no
//           ├─▶ does the present owner hold it? ─ yes ─▶ not excused, unless a read has missed it until a hand-over brought it back
//           ├─▶ did a migration take it along? ─ yes ─▶ no failover may lose it, nor a restart of a node that had to store it
//           └─▶ the first later owner without it ─▶ excused if that fault may lose it; else the next one is asked
//
// Positions are compared by the tree of replication histories, never by time or by a window around a fault.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Histories;
using Hexad.Simulator.Virtual;

namespace Hexad.Simulator.Checks;

/// <summary>Decides which operations a fault may have discarded.</summary>
public interface IExcuses
{
    /// <summary>Judges the history of a cluster that is at rest, given the data of the owner of each slot.</summary>
    Judgment Judge(Func<int, DataState> ownerOf);

    /// <summary>The row of an excuse in the table of losses.</summary>
    string NameOf(Excuse excuse);

    /// <summary>Says where an operation was executed, and why it is excused or not.</summary>
    string Explain(Operation operation);

    /// <summary>The time of the first event since a rest that may have lost any write; <see cref="long.MaxValue"/> if none.</summary>
    long FirstLapseUs(long sinceUs);
}

/// <summary>The losses that the promise of a mode allows, computed from what each node had when.</summary>
public sealed class Excuses(World world, Checker checker, Promise promise, Lineage lineage) : IExcuses
{
    private const long OpenEnd = long.MaxValue;
    private readonly List<OwnerChange> _changes = [];
    private readonly Dictionary<OwnerChange, Excuse> _excuses = new(ReferenceEqualityComparer.Instance);
    private readonly List<OwnerChange> _departures = [];
    private readonly List<Overruling> _overrulings = [];
    private readonly Dictionary<OwnerChange, Excuse> _unstored = new(ReferenceEqualityComparer.Instance);
    private readonly Dictionary<Operation, Ruling> _rulings = [];
    private readonly List<long> _lapsesUs = [];
    private readonly List<(int Slot, Position Mark)> _replies = [];
    private Func<int, DataState> _ownerOf = static _ => default;

    /// <summary>For how long a primary may serve without an answer of the voters.</summary>
    public required long LeaseUs { get; init; }

    /// <summary>All changes in their order.</summary>
    public IReadOnlyList<OwnerChange> Changes => _changes;

    public void Add(OwnerChange change)
    {
        _changes.Add(change);
        if (change.Cause is not (Fault.Migration or Fault.PlannedFailover)) _lapsesUs.Add(world.NowUs);
        _excuses.Add(change, NewExcuse(change.Cause, change.ToString()));
        if (change.IsRestart) _unstored.Add(change, NewExcuse(Fault.Failover, $"{change}, which had not stored all that it had received"));
        if (change.Cause == Fault.Operator) _overrulings.Add(new Overruling(null, world.NowUs, _excuses[change]));
    }

    /// <summary>An operation has ended.</summary>
    public void Completed(Operation operation)
    {
        if (operation is { Outcome: Outcome.Acknowledged, Mark: Position mark }) _replies.Add((operation.Slot, mark));
    }

    /// <summary>A primary has stopped serving some of its slots, to give them away with this data.</summary>
    /// <param name="source">The primary.</param>
    /// <param name="stored">What the target must have in its files: all of it in a log, and what was copied in a snapshot.</param>
    /// <param name="slots">Its slots.</param>
    public void Departs(Position source, DataState stored, byte[] slots) =>
        _departures.Add(new OwnerChange(Fault.Migration, source, slots) { Stored = [stored] });

    /// <summary>An operator gives a slot to another node without its keys.</summary>
    public void SlotIsSet(int slot)
    {
        _lapsesUs.Add(world.NowUs);
        _overrulings.Add(new Overruling(slot, 0, NewExcuse(Fault.Operator, $"SETSLOT {slot} at {world.NowUs / 1000} ms")));
    }

    /// <summary>All nodes agree about the owners again.</summary>
    public void Settled()
    {
        foreach (Overruling overruling in _overrulings) overruling.ToUs = Math.Min(overruling.ToUs, world.NowUs);
    }

    public Judgment Judge(Func<int, DataState> ownerOf)
    {
        _ownerOf = ownerOf;
        _rulings.Clear();
        return checker.Judge();
    }

    public long FirstLapseUs(long sinceUs) => _lapsesUs.FirstOrDefault(atUs => atUs >= sinceUs, long.MaxValue);

    public string NameOf(Excuse excuse) => _unstored.ContainsValue(excuse) ? "Failover, then restart" : $"{excuse.Fault}";

    public string Explain(Operation operation) => operation.Mark is not Position mark ? "no reply"
        : $"by {mark}: {(RulingOf(operation) is { Excuse: { } excuse } ? $"excused by {excuse}" : RulingOf(operation).Reason)}";

    private Excuse NewExcuse(Fault fault, string story)
    {
        Excuse excuse = null!;
        excuse = new Excuse(fault, story, operation => ReferenceEquals(RulingOf(operation).Excuse, excuse));
        checker.Add(excuse);
        return excuse;
    }

    private Ruling RulingOf(Operation operation)
    {
        if (_rulings.TryGetValue(operation, out Ruling known)) return known;
        return _rulings[operation] = operation.Mark is Position mark ? Rule(operation, mark) : new Ruling(null, "it has no position");
    }

    private Ruling Rule(Operation operation, Position mark)
    {
        int slot = operation.Slot;
        if (_overrulings.Find(each => each.Slot == slot && each.Contains(mark.AtUs)) is { } set) return new Ruling(set.Excuse);

        // A takeover in a minority can make a majority there, so any shard may elect a second primary until all agree again.
        Overruling? takeover = _overrulings.Find(each => each.Slot is null && each.Contains(mark.AtUs) && ReplacesOwner(each, slot));
        if (SuccessorBefore(mark, slot) is { } successor)
        {
            if (takeover is not null) return new Ruling(takeover.Excuse);
            bool hasLease = successor.IsForced && mark.AtUs <= successor.Owner.AtUs + LeaseUs;
            if (hasLease) return new Ruling(_excuses[successor]);
            // What a read has seen may be lost later, like any other data. If it was stale, the present owner holds it: no excuse.
            bool isHandedOver = successor.Cause == Fault.PlannedFailover && !operation.IsWrite
                && lineage.Holds(successor.Owner.State, mark.State);

            // A script that only reads takes effect at its start.
            bool hasBegun = !operation.IsWrite && operation.Commands.Contains("Script", StringComparison.Ordinal)
                && operation.InvokedUs < successor.Owner.AtUs;
            if (!isHandedOver && !hasBegun) return new Ruling(null, $"it had been replaced ({successor})");
        }

        Ruling ruling = Follow(operation, mark, _ownerOf(slot), OpenEnd);
        if (ruling.IsKept && ReplyBeforeReturn(mark, slot) is { } reply
            && Follow(operation, mark, reply.State, reply.AtUs) is { Excuse: not null } meanwhile) return meanwhile;
        return ruling is { Excuse: null, IsKept: false } && takeover is not null ? new Ruling(takeover.Excuse) : ruling;
    }

    /// <summary>
    /// The change that had replaced a node when it replied. A winner that died before it told anybody has replaced nobody: the present
    /// owner holds what the old primary wrote afterwards.
    /// </summary>
    private OwnerChange? SuccessorBefore(Position mark, int slot) => _changes.Find(change =>
        !change.IsRestart && change.Owner.AtUs <= mark.AtUs && change.Owner.Name != mark.Name && change.Owner.Epoch >= mark.Epoch
        && change.Has(slot) && (change.Cause != Fault.Failover || change.IsForced || HasServed(change, slot)));

    private bool ReplacesOwner(Overruling takeover, int slot) => _changes.Exists(change =>
        !change.IsRestart && change.Cause != Fault.Migration && change.Has(slot)
        && (ReferenceEquals(_excuses[change], takeover.Excuse) || takeover.Contains(change.Owner.AtUs)));

    private bool HasServed(OwnerChange change, int slot) => lineage.Holds(_ownerOf(slot), change.Owner.State);

    /// <summary>
    /// A later reply of an owner that lacked a position, if that owner then restarted and handed over to a node that had kept it.
    /// </summary>
    private Position? ReplyBeforeReturn(Position mark, int slot)
    {
        foreach (OwnerChange back in _changes)
        {
            if (back.Cause != Fault.PlannedFailover || !back.Has(slot) || !lineage.Holds(back.Owner.State, mark.State)) continue;
            OwnerChange? restart = _changes.FindLast(change =>
                change.Has(slot) && change.Owner.AtUs < back.Owner.AtUs && change.Owner.Name != back.Owner.Name);
            if (restart is not { IsRestart: true }) continue;
            Position? reply = _replies.Find(each => each.Slot == slot && each.Mark.Name == restart.Owner.Name && each.Mark.AtUs > mark.AtUs
                && each.Mark.AtUs < restart.Owner.AtUs && !lineage.Holds(each.Mark.State, mark.State)).Mark;
            if (reply is not null) return reply;
        }

        return null;
    }

    /// <summary>Follows an operation through the changes up to a time, at which the owner of its slot has the data in a state.</summary>
    private Ruling Follow(Operation operation, Position mark, DataState last, long untilUs)
    {
        int slot = operation.Slot;
        bool isLogged = mark.IsLogged || (operation.IsWrite && promise == Promise.Always);
        (Position position, Position holder) = (mark, mark with { IsLogged = isLogged });
        OwnerChange? arrival = null;
        string? refusal = null;
        foreach (OwnerChange change in _changes)
        {
            if (change.Owner.AtUs < position.AtUs || !change.Has(slot)) continue;
            if (change.Owner.AtUs > untilUs || lineage.Holds(last, position.State)) break;
            if (Migration(position, slot) is { } next)
            {
                (arrival, position, holder) = (next, next.Owner, next.Owner);
                continue;
            }

            if (change.Owner.Shard != position.Shard || lineage.Holds(change.Owner.State, position.State)) continue;
            Ruling ruling = arrival is not null && change.Cause != Fault.Operator
                && (!change.IsRestart || arrival.Receivers.Contains(change.Owner.Name))
                ? new Ruling(null, $"{change} lacks it, and may not")
                : MayLose(change, holder, position.State);
            if (ruling.Excuse is not null) return ruling;
            refusal ??= ruling.Reason;
            position = change.Owner;
        }

        bool isKept = refusal is null && lineage.Holds(last, position.State);
        string reason = refusal ?? (isKept ? "the present owner holds it" : "no fault explains its loss");
        return new Ruling(null, arrival is null ? reason : $"a migration took it along ({arrival}); {reason}", isKept);
    }

    /// <summary>
    /// The next owner in another shard, if the primary held this position when it last gave slots away. Its receivers are the nodes that
    /// had to store the position.
    /// </summary>
    private OwnerChange? Migration(Position position, int slot)
    {
        foreach (OwnerChange arrival in _changes)
        {
            if (arrival.Owner.AtUs < position.AtUs || arrival.Owner.Shard == position.Shard || !arrival.Has(slot)) continue;
            OwnerChange? departure = _departures.FindLast(each => each.Owner.AtUs <= arrival.Owner.AtUs && each.Has(slot));
            if (departure?.Owner is not { } source || source.AtUs < position.AtUs || source.Epoch >= arrival.Owner.Epoch) continue;
            if (!lineage.Holds(source.State, position.State)) return null;
            bool isStored = promise != Promise.NoPersistence && lineage.Holds(departure.Stored[0], position.State);
            return isStored ? arrival : arrival with { Receivers = [] };
        }

        return null;
    }

    /// <param name="change">A change to an owner that lacks the operation.</param>
    /// <param name="holder">The node that has executed or imported it.</param>
    /// <param name="state">The least state that has it.</param>
    private Ruling MayLose(OwnerChange change, Position holder, DataState state)
    {
        if (change.Cause == Fault.Operator) return new Ruling(_excuses[change]);
        if (change.Rivals.FirstOrDefault(rival => lineage.Holds(rival.State, state)) is { } rival)
            return new Ruling(null, $"{change} lacks it, but the replica {rival} had it and could be elected");
        if (change.Stored.Any(stored => lineage.Holds(stored, state)))
            return new Ruling(null, $"{change} lacks it, but its files had to hold {string.Join(" and ", change.Stored)}");

        // What a node has acknowledged or imported itself is in its file. What it has only received, or had without a file, need not be.
        bool isInLog = holder.Name == change.Owner.Name && holder.IsLogged;
        bool isAllowed = promise.LossIn(change.Cause) != Loss.Nothing;
        bool isCrash = change.Cause is Fault.ProcessRestart or Fault.PowerFailure;
        Excuse? excuse = isAllowed ? _excuses[change] : isCrash && !isInLog ? _unstored[change] : null;
        return new Ruling(excuse, $"{change} lacks it, and may not");
    }

    /// <summary>The excuse of an operation, or the reason why it has none, and whether the data should have it for sure.</summary>
    private readonly record struct Ruling(Excuse? Excuse, string Reason = "", bool IsKept = false);

    /// <summary>The time from an operator's decision about a slot, or about the primary of a shard, until all nodes agree.</summary>
    private sealed record Overruling(int? Slot, long FromUs, Excuse Excuse)
    {
        public long ToUs { get; set; } = OpenEnd;

        public bool Contains(long atUs) => atUs >= FromUs && atUs <= ToUs;
    }
}
