using System;
using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using Hexad.Core;

namespace Hexad.Durability.Tests.Exploration;

/// <summary>
/// One slot moves from shard 0 to shard 1. What <see cref="ShardWorld"/> checks is taken for granted: the voters of a shard act as one,
/// only its latest term serves, and a new term has all committed data. Replaced primaries go on answering and proposing, and every message
/// that was ever sent can arrive at any of them, at any time. The data of the slot is the number of writes to it.
/// </summary>
internal sealed class MoveWorld : IWorld<MoveWorld>
{
    private const int NoKeys = -1;
    private static readonly SlotRanges Slot = SlotRanges.Of(static slot => slot == 0 ? 1 : 0);

    private readonly Rule _without;
    private Voter[] _voters = new Voter[2];
    private Primary[] _primaries = [];
    private ImmutableArray<(MessageKind Kind, Move Move)> _messages = [];
    private (Move Move, int Keys)? _copy;
    private int _termsLeft;
    private int _attemptsLeft;
    private int _writesLeft;
    private int _written;
    private int _staged = NoKeys;
    private int _committed = NoKeys;

    public MoveWorld(int terms, int attempts, int writes, Rule without = Rule.None)
    {
        (_termsLeft, _attemptsLeft, _writesLeft, _without) = (terms, attempts, writes, without);
        for (int shard = 0; shard < 2; shard++)
        {
            var term = new Term(0, 1, Ids.Node(shard));
            _voters[shard] = new Voter(new Register(term, new ShardRecord(Ids.Shard(shard), new Stamp(term, 1), ShardMode.On,
                [new Member(term.Node, new Life(1))], [term.Node], shard == 0 ? Slot : SlotRanges.Empty, [])));
            Elect(shard);
        }
    }

    public string? Violation { get; private set; }

    public MoveWorld Copy()
    {
        var copy = (MoveWorld)MemberwiseClone();
        copy._voters = Array.ConvertAll(_voters, static voter => voter.Copy());
        copy._primaries = Array.ConvertAll(_primaries, static primary =>
            primary.Tenure.Copy() is var tenure ? primary with { Tenure = tenure, Moves = primary.Moves.Copy(tenure) } : default);
        return copy;
    }

    public void ListSteps(List<Step<MoveWorld>> steps)
    {
        for (int i = 0; i < _primaries.Length; i++) ListAt(steps, i);
        int source = Latest(0), target = Latest(1);
        if (Serves(source) && _writesLeft > 0) steps.Add(new("writes", 0, 0.3, w => w.Write(source)));
        if (Serves(source) && _attemptsLeft > 0) steps.Add(new("stops serving and copies", 0, 1, w => w.BeginGiving(source)));
        if (_copy is not null) steps.Add(new("stages the copy", 1, 1, w => w.Stage(target)));
        if (_termsLeft == 0) return;
        steps.Add(new("fails over", 0, 0.1, static w => w.FailOver(0)));
        steps.Add(new("fails over", 1, 0.1, static w => w.FailOver(1)));
    }

    public void Check()
    {
        Primary target = _primaries[Latest(1)];
        if (target.Tenure.Decided!.Slots.IsEmpty && !target.Moves.HasOpen) (_staged, _committed) = (NoKeys, NoKeys);
        if (Serves(Latest(1)) && Serves(Latest(0))) Violation = "two shards serve the slot";
        else if (Serves(Latest(1)) && _staged != _written) Violation = "an acknowledged write is lost";
        else if (Array.TrueForAll(_voters, static voter => voter.Memory.Record!.Slots.IsEmpty) && !_voters[1].Memory.Record!.IsReceiving(0))
            Violation = "no shard will serve the slot";
    }

    public ulong Fingerprint()
    {
        ulong sum = 0;
        foreach ((MessageKind kind, Move move) in _messages) sum += new Digest(1).And((int)kind).And(move).Value;
        foreach (Primary primary in _primaries)
        {
            Digest one = new Digest(2).And(primary.Tenure, default).And(primary.End).And(primary.Stopped?.Id ?? default)
                .And(primary.Moves.Attempts);
            foreach ((Move move, ReplicationOffset end) in primary.Moves.Begun) one = one.And(move).And(end.Value);
            sum += one.Value;
        }

        return new Digest(sum).And(_voters[0].Memory.Record).And(_voters[1].Memory.Record).And(_copy?.Move.Id ?? default)
            .And(_copy?.Keys ?? NoKeys).And(_termsLeft).And(_attemptsLeft).And(_written).And(_staged).And(_committed).Value;
    }

    private void ListAt(List<Step<MoveWorld>> steps, int i)
    {
        Primary primary = _primaries[i];
        (Tenure tenure, int shard) = (primary.Tenure, primary.Shard);
        if (!tenure.IsSettled && _voters[shard].Memory.Stamp != tenure.Proposed.Stamp)
            steps.Add(new("stores", shard, 2, w => w._voters[shard].Store(tenure.Proposed)));
        else if (!tenure.IsSettled)
            steps.Add(new("learns the decision", shard, 2, w => w._primaries[i].Tenure.Stored(Ids.Node(shard), tenure.Proposed.Stamp)));
        if (i == Latest(shard) && tenure.Commit.Committed.Value < primary.End) steps.Add(new("commits", shard, 1, w => w.Commit(i)));
        if (primary.Stopped is not null) steps.Add(new("tries to give up", shard, 0.2, w => w.GiveUp(i)));
        if (!primary.Moves.Begun.IsEmpty) steps.Add(new("records", shard, 2, w => w._primaries[i].Moves.TryRecordReceiving()));
        foreach (Move move in primary.Moves.Questions()) steps.Add(new("asks", shard, 1, w => w.Send(MessageKind.Receiving, move)));
        foreach (Move move in tenure.Decided!.Moves.Where(_ => shard == 0))
            steps.Add(new("reports", 0, 1, w => w.Send(MessageKind.Gave, move)));
        foreach ((MessageKind kind, Move move) in _messages)
            if (kind is MessageKind.Receiving or MessageKind.Settled == (shard == 0))
                steps.Add(new(kind.ToString(), shard, 1, w => w.Receive(i, kind, move)));
    }

    private void Receive(int i, MessageKind kind, Move move)
    {
        if (_primaries[i].Moves.Receive(kind, move) is var (answer, named)) Send(answer, named);
    }

    private void Send(MessageKind kind, Move move)
    {
        if (!_messages.Any(sent => sent.Kind == kind && sent.Move.Is(move) && sent.Move.Received == move.Received))
            _messages = _messages.Add((kind, move));
    }

    private void Write(int source)
    {
        (_written, _writesLeft) = (_written + 1, _writesLeft - 1);
        _primaries[source].End++;
    }

    private void BeginGiving(int source)
    {
        ref Primary primary = ref _primaries[source];
        if (primary.Moves.BeginGiving(Slot, Ids.Shard(1), new ReplicationOffset(primary.End)) is not { } move) return;
        (primary.Stopped, _copy, _attemptsLeft) = (move, (move, _written), _attemptsLeft - 1);
    }

    private void GiveUp(int source)
    {
        if (_primaries[source].Moves.TryGiveUp(_primaries[source].Stopped!)) _primaries[source].Stopped = null;
    }

    private void Stage(int target)
    {
        ref Primary primary = ref _primaries[target];
        if (!primary.Moves.BeginReceiving(_copy!.Value.Move, new ReplicationOffset(primary.End + 1))) return;
        (_staged, _copy) = (_copy.Value.Keys, null);
        primary.End++;
    }

    private void Commit(int i)
    {
        var end = new ReplicationOffset(_primaries[i].End);
        _primaries[i].Tenure.Commit.Observe(end, end, default);
        if (_primaries[i].Shard == 1) _committed = _staged;
    }

    private void FailOver(int shard)
    {
        _termsLeft--;
        if (shard == 1) _staged = _committed;
        Elect(shard);
    }

    private void Elect(int shard)
    {
        Voter voter = _voters[shard];
        var own = new DataReport(new Member(Ids.Node(shard), new Life(1)), default, HasCutEnd: false);
        var election = new Election(voter.NextTerm(Ids.Node(shard), default), own, _without);
        election.Answered(Ids.Node(shard), voter.Memory);
        Tenure tenure = election.Claim(static _ => true);
        voter.Store(tenure.Proposed);
        tenure.Stored(Ids.Node(shard), voter.Memory.Stamp);
        tenure.Commit.Begin(new ReplicationOffset(1));
        _primaries = [.. _primaries, new Primary(shard, tenure, new MoveRule(tenure, _without), End: 1, Stopped: null)];
        Commit(_primaries.Length - 1);
    }

    private int Latest(int shard) => Array.FindLastIndex(_primaries, primary => primary.Shard == shard);

    private bool Serves(int i) => _primaries[i].Stopped is null && !_primaries[i].Tenure.Decided!.Slots.IsEmpty;

    /// <summary><paramref name="Stopped"/> is the move for which it has stopped serving the slot.</summary>
    private record struct Primary(int Shard, Tenure Tenure, MoveRule Moves, long End, Move? Stopped);
}
