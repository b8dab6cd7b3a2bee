using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using Hexad.Core;

namespace Hexad.Durability;

/// <summary>
/// The moves of one term: a two-phase commit in which the record of the source decides.
///
///   source   stops serving ─ copy ─┐                           ┌─▶ records "gave" ─┐                  ┌─▶ forgets the move
///   target                         └─▶ commits the staged keys │                   │                  │
///                                      records "receiving" ────┘                   └─▶ records slots ─┘
///
/// Every method may be called again with the same move. Where another change of the record is in the way, it does nothing.
/// </summary>
internal sealed class MoveRule(Tenure tenure, Rule without = Rule.None)
{
    private Tenure _tenure = tenure;

    /// <summary>The moves that no record has yet, each with the offset that must be committed first.</summary>
    public ImmutableArray<(Move Move, ReplicationOffset End)> Begun { get; private set; } = [];

    public long Attempts { get; private set; }

    /// <summary>The moves that are begun, proposed or recorded.</summary>
    public IEnumerable<Move> Open => Begun.Select(static begun => begun.Move).Concat(Proposed.Moves).Concat(_tenure.Decided?.Moves ?? []);

    public bool HasOpen => !Begun.IsEmpty || !Proposed.Moves.IsEmpty || _tenure.Decided is { Moves.IsEmpty: false };

    private ShardRecord Proposed => _tenure.Proposed;

    private bool IsOn => _tenure.Commit.HasBegun && _tenure.Decided!.Mode == ShardMode.On && Proposed.Mode == ShardMode.On;

    /// <summary>At the source, which has stopped serving the slots; its last write to them is before <paramref name="end"/>.</summary>
    public Move? BeginGiving(SlotRanges slots, ShardId target, ReplicationOffset end)
    {
        if (!IsOn || target.IsNone || target == Proposed.Shard || slots.IsEmpty || !slots.Without(_tenure.Decided!.Slots).IsEmpty
            || Open.Any(open => open.Slots.Overlaps(slots))) return null;
        var move = new Move(Proposed.Shard, new Stamp(_tenure.Term, ++Attempts), target, Proposed.Slots.Raise(slots));
        Begun = Begun.Add((move, end));
        return move;
    }

    /// <summary>At the source: true if it may serve the slots again.</summary>
    public bool TryGiveUp(Move move)
    {
        if (TryTake(move)) return true;
        bool isKept = move.Id.Term == _tenure.Term && Proposed.Find(move) is null && move.Slots.Without(Proposed.Slots).IsEmpty;
        return isKept || (without & Rule.NoReturn) != 0;
    }

    /// <summary>At the target, whose stream has all staged keys before <paramref name="end"/>. Once for each move.</summary>
    public bool BeginReceiving(Move move, ReplicationOffset end)
    {
        if (!IsOn || move.Target != Proposed.Shard || Proposed.Slots.Overlaps(move.Slots)
            || Open.Any(open => open.Slots.Overlaps(move.Slots))) return false;
        Begun = Begun.Add((move, end));
        return true;
    }

    /// <summary>At the target: proposes "receiving" for a move whose keys are as safe as an acknowledged write.</summary>
    public bool TryRecordReceiving()
    {
        foreach ((Move move, ReplicationOffset end) in Begun)
        {
            if (move.Target != Proposed.Shard || (_tenure.Commit.Acknowledgeable < end && (without & Rule.StagedFirst) == 0)) continue;
            return _tenure.TrySetSlots(Proposed.Slots, Proposed.Moves.Add(move)) && TryTake(move);
        }

        return false;
    }

    /// <summary>At the target: the moves about which it may ask their sources.</summary>
    public IEnumerable<Move> Questions() =>
        _tenure.Decided is not { } decided ? []
        : decided.Moves.Where(move => move.Target == decided.Shard).Select(move => move with { Received = decided.Stamp });

    /// <summary>Takes a message of the other shard about a move. Returns the answer, if there is one yet.</summary>
    public (MessageKind Kind, Move Move)? Receive(MessageKind kind, Move move)
    {
        bool isForSource = kind is MessageKind.Receiving or MessageKind.Settled;
        if (!_tenure.Commit.HasBegun || (isForSource ? move.Source : move.Target) != Proposed.Shard) return null;
        if (kind == MessageKind.Receiving) return Decide(move);
        if (kind == MessageKind.Gave && HasSettled(move)) return (MessageKind.Settled, move);
        if (Proposed.Find(move) is { } open)
            _tenure.TrySetSlots(kind == MessageKind.Gave ? Proposed.Slots.With(open.Slots) : Proposed.Slots, Proposed.Moves.Remove(open));
        return null;
    }

    public MoveRule Copy(Tenure copied)
    {
        var copy = (MoveRule)MemberwiseClone();
        copy._tenure = copied;
        return copy;
    }

    // A move that is neither begun nor recorded here was given up, is of an earlier term, or is over at the target too.
    private (MessageKind, Move)? Decide(Move move)
    {
        if (move.Id.Term > _tenure.Term) return null;
        if (_tenure.Decided!.Find(move) is { } given) return (MessageKind.Gave, given);
        if (Proposed.Find(move) is { } proposed) return (without & Rule.DecidedAnswer) != 0 ? (MessageKind.Gave, proposed) : null;
        (Move? begun, ReplicationOffset end) = Begun.FirstOrDefault(entry => entry.Move.Is(move));
        if ((without & Rule.StillStopped) != 0 && Proposed.Slots.Overlaps(move.Slots)) begun ??= move;
        if (begun is null) return (MessageKind.Never, move);
        if (_tenure.Commit.Committed >= end
            && _tenure.TrySetSlots(Proposed.Slots.Without(begun.Slots), Proposed.Moves.Add(begun with { Received = move.Received })))
            TryTake(move);
        return null;
    }

    // A replaced primary of the target may not have seen the move begin.
    private bool HasSettled(Move move) =>
        _tenure.Decided!.Find(move) is null && (_tenure.Decided.Stamp > move.Received || (without & Rule.SettledFirst) != 0);

    private bool TryTake(Move move)
    {
        int before = Begun.Length;
        Begun = Begun.RemoveAll(begun => begun.Move.Is(move));
        return Begun.Length < before;
    }
}
