// The real rules of the log of changes, on a model of a durable cluster with four slots of two keys:
//
//   clocks         each member has its own skew, and a message carries the sender's stamp
//   failover       the successor has any prefix of the stream that includes what is committed; a former primary with more gets a full copy
//   files          members rewrite them, and delete the oldest
//   transactions   two-phase commit between two shards, with shared and exclusive locks on keys or on slots
//   expiration     deletes any key at any time: also under a lock, and in a slot that is leaving
//   moves          the source gives a slot up, or takes it back
//   takeover       a shard loses committed writes
//
// A walk takes random steps, and then lets everything come to rest. ModelReader checks the promises.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.ChangeRules;
using Hexad.Core;
using Hexad.TransactionRules;

namespace Hexad.Durability.Tests.Changes;

/// <summary>A promise that does not hold.</summary>
internal sealed class BrokenPromiseException(string message) : Exception(message);

internal sealed class ChangeWorld
{
    public const int Slots = 4;

    private const int MaxSkewMs = 60;

    private readonly SeededRandom _random;
    private readonly List<Transaction> _open = [];
    private readonly List<(int Slot, long Stamp, Entry Mark, int Order)> _copies = [];
    private readonly ModelShard[] _owners;
    private readonly StampClock _client;
    private readonly ModelReader[] _readers;
    private readonly bool _deletesFiles, _takesOver;
    private Write? _lastOfClient;
    private Move? _move;
    private long _nowMs = 1_000_000;

    public ChangeWorld(ulong seed, ChangeRule disabled, WalkCounts counts)
    {
        (_random, Disabled, Counts, _client) = (new SeededRandom(seed), disabled, counts, new StampClock(disabled));
        IsSingleShard = seed % 8 == 0;
        (_deletesFiles, _takesOver) = (seed % 4 == 1, seed % 4 == 2);
        Shards = [.. Enumerable.Range(0, IsSingleShard ? 1 : 2 + _random.Below(2)).Select(_ => NewShard())];
        _owners = [.. Enumerable.Range(0, Slots).Select(slot => Shards[slot % Shards.Length])];
        foreach (ModelShard shard in Shards)
        {
            shard.Log.Configure(new LogSettings(Era: 1, 0, 0), shard.Lineage, ServedBy(shard), shard.Now);
            shard.Replicate(int.MaxValue);
            shard.Commit();
        }

        _readers = [new ModelReader(this, maxCount: 2), new ModelReader(this, maxCount: 50)];
    }

    public ChangeRule Disabled { get; }

    public WalkCounts Counts { get; }

    public bool IsSingleShard { get; }

    public ModelShard[] Shards { get; }

    public List<Write> Writes { get; } = [];

    /// <summary>The writes of each transaction that has been decided.</summary>
    public List<List<Write>> Wholes { get; } = [];

    /// <summary>Whether history may have been lost: a file was deleted, or a member has got a full copy.</summary>
    public bool MayHaveGap { get; private set; }

    /// <summary>The shards that refuse new writes, for a switch to a standby.</summary>
    public HashSet<ModelShard> Sealed { get; } = [];

    /// <summary>Those that expire no keys.</summary>
    public HashSet<ModelShard> KeepingKeys { get; } = [];

    public bool IsMoving => _move is not null;

    public static SlotRanges SetOf(IEnumerable<int> slots) =>
        slots.Aggregate(SlotRanges.Empty, static (all, slot) => all.With(SlotRanges.Between(slot, slot)));

    public void Walk(int steps)
    {
        for (int i = 0; i < steps; i++) Step(mayFail: true);
        for (int round = 0; round < 12; round++) Settle();
        foreach (ModelShard shard in Shards)
            if (shard.Log.OwesMarks) throw new BrokenPromiseException("marks never end");
        foreach (ModelReader reader in _readers) reader.Finish(Settle);
        foreach ((int slot, long stamp, Entry mark, int order) in _copies.Where(static copy => copy.Mark.Fate == Fate.Committed))
        {
            IEnumerable<Write> ofSlot = Writes.Where(write => write.Counts && write.Keys.Any(key => key / 2 == slot));
            if (!_takesOver && ofSlot.Any(write => (write.Order < order) != (write.Stamp <= stamp)))
                throw new BrokenPromiseException("a copy is not the slot at its stamp");
            Counts.Copies++;
        }
    }

    public bool HasTransactions(ModelShard shard) => _open.Exists(open => open.Home == shard || open.Other == shard);

    /// <summary>A copy of a slot: its stamp, the mark whose commit it waits for, and the number of the writes before it.</summary>
    public (long Stamp, Entry Mark, int Order)? BeginCopy(int slot)
    {
        ModelShard shard = _owners[slot];
        return _move?.Slot != slot && shard.Log.BeginCopy(slot, IntentsOf(shard), shard.Now) is { } stamp
            ? (stamp, shard.Stream[^1], Writes.Count)
            : null;
    }

    public void Step(bool mayFail)
    {
        ModelShard shard = Pick(Shards);
        switch (_random.Below(mayFail ? 100 : 93))
        {
            case < 12: _nowMs += _random.Below(3) == 0 ? _random.Below(15) : 1; break;
            case < 23: WriteKey(); break;
            case < 28: Expire(); break;
            case < 40: shard.Tick(IntentsOf(shard)); break;
            case < 52: shard.Replicate(1 + _random.Below(8)); break;
            case < 62: shard.Commit(); break;
            case < 66: BeginTransaction(); break;
            case < 81 when _open.Count > 0: Continue(Pick(_open)); break;
            case < 81: break;
            case < 87: ContinueMove(); break;
            case < 93: Pick(_readers).Read(); break;
            case < 95: FailOver(shard); break;
            case < 97: Copy(); break;
            default: RareStep(shard, _random.Below(2) == 0 ? shard.Primary : shard.Replica); break;
        }
    }

    private void RareStep(ModelShard shard, Member member)
    {
        bool isQuiet = _open.Count == 0 && _move is null;
        switch (_random.Below(5))
        {
            case 0:
                shard.Rewrite(member);
                break;
            case 1:
                shard.CopyToReplica();
                (MayHaveGap, Counts.FullCopies) = (true, Counts.FullCopies + 1);
                break;
            case 2 when _deletesFiles && member.Files.Count > 1:
                member.Files.RemoveAt(0);
                MayHaveGap = true;
                break;
            case 3 when isQuiet && !Sealed.Contains(shard) && KeysOf(shard) is { Length: > 0 } keys:
                shard.Append(new Entry { Writes = [Add(new Write(Writes.Count, keys) { IsFlush = true })], IsPlain = true });
                break;
            case 4 when _takesOver && _move is null && !_open.Any(open => open.Home == shard || open.Other == shard):
                shard.TakeOver(1 + _random.Below(12));
                Align(shard);
                (MayHaveGap, _lastOfClient, Counts.Takeovers) = (true, null, Counts.Takeovers + 1);
                break;
        }
    }

    public void Settle()
    {
        _nowMs += StampClock.StandStillMs;
        foreach (Transaction transaction in _open.ToArray()) Continue(transaction);
        if (_move is not null) ContinueMove();
        foreach (ModelShard shard in Shards)
        {
            shard.Tick(IntentsOf(shard));
            shard.Replicate(int.MaxValue);
            shard.Commit();
        }
    }

    // One client of primary-port waits for each reply. All others use ordinary ports, and carry no stamp.
    private void WriteKey()
    {
        int key = _random.Below(2 * Slots);
        int[] keys = _random.Below(3) > 0 ? [key] : [key, IsSingleShard ? (key + 2) % (2 * Slots) : key ^ 1];
        ModelShard shard = _owners[key / 2];
        if (_move?.Slot == key / 2 || Sealed.Contains(shard) || keys.Any(each => IsLocked(LockOf(each, isExclusive: true)))) return;
        bool isOnPort = _lastOfClient is not { Entry.Fate: Fate.Pending };
        Write? cause = isOnPort && _lastOfClient is { Counts: true } ? _lastOfClient : null;
        if (isOnPort) shard.Hear(_client.Last);
        Write write = Add(new Write(Writes.Count, keys) { Cause = cause });
        shard.Append(new Entry { Writes = [write], IsPlain = true });
        if (!isOnPort) return;
        _client.Hear(shard.Stamp, shard.Now);
        _lastOfClient = write;
    }

    private void Expire()
    {
        int key = _random.Below(2 * Slots);
        ModelShard shard = _owners[key / 2];
        if (KeepingKeys.Contains(shard)) return;
        long label = shard.Log.StampOfRemoval(ResourceOf(key), IntentsOf(shard));
        Write removal = Add(new Write(Writes.Count, [key]));
        shard.Append(new Entry { Writes = [removal], Label = label, IsPlain = true });
        if (_move?.Slot == key / 2) _move.Removals.Add(removal);
        if (label > 0) Counts.RemovalsUnderLocks++;
    }

    private void BeginTransaction()
    {
        (int first, int second) = (_random.Below(2 * Slots), _random.Below(2 * Slots));
        if (_owners[first / 2] == _owners[second / 2] || _move?.Slot == first / 2 || _move?.Slot == second / 2) return;
        var transaction = new Transaction(_owners[first / 2], _owners[second / 2], PartOf(first), PartOf(second));
        if (!IsLocked(transaction.HomePart.Locks) && !Sealed.Contains(transaction.Home)) _open.Add(transaction);
    }

    // A part writes its key, or any key of a slot that it has locked. It may also read the other key.
    private (LockSet Locks, int Key) PartOf(int key)
    {
        var locks = new LockSet.Builder();
        int kind = _random.Below(4);
        locks.Add(kind == 0 ? Resource.OfSlot(key / 2) : ResourceOf(key), isExclusive: true);
        if (kind == 1) locks.Add(ResourceOf(key ^ 1), isExclusive: false);
        return (locks.Build(), key);
    }

    private void Continue(Transaction it)
    {
        (ModelShard home, ModelShard other) = (it.Home, it.Other);
        it.IsAborted |= it.Intent?.Fate == Fate.Lost || it.Decision?.Fate == Fate.Lost;
        if (it.End?.Fate == Fate.Committed || (it.IsAborted && it.Intent is null or { Fate: Fate.Lost })) _open.Remove(it);
        else if (it.End?.Fate == Fate.Pending) return;
        else if (it.IsAborted) it.End = other.Append(new Entry());
        else if (it.Intent is null) Prepare(it);
        else if (it.Decision is null && it.Intent.Fate == Fate.Committed)
        {
            home.Hear(it.StampOfYes);
            var decision = new Decision(default, default, []) { Stamp = home.Stamp };
            long label = home.Log.StampOfPart(0, decision.Stamp, home.Now);
            it.Decision = home.Append(new Entry { Record = decision, Writes = [WriteOf(it, it.HomePart.Key)], Label = label });
            Wholes.Add(it.Writes);
        }
        else if (it.Decision?.Fate == Fate.Committed)
        {
            other.Hear(home.Stamp);
            long label = other.Log.StampOfPart(it.Intent.Record!.Stamp, it.Decision.Record!.Stamp, other.Now);
            it.End = other.Append(new Entry { Writes = [WriteOf(it, it.OtherPart.Key)], Label = label });
            Counts.Transactions++;
        }
    }

    private void Prepare(Transaction it)
    {
        it.IsAborted = IsLocked(it.OtherPart.Locks) || _move?.Slot == it.OtherPart.Key / 2 || Sealed.Contains(it.Other);
        if (it.IsAborted) return;
        it.Other.Hear(it.Home.Stamp);
        var part = new Part(it.OtherPart.Locks, new Work(default), Writes: true);
        it.Intent = it.Other.Append(new Entry { Record = new Intent(default, default, 0, part) { Stamp = it.Other.Stamp } });
        it.StampOfYes = it.Other.Stamp;
    }

    private Write WriteOf(Transaction transaction, int key)
    {
        transaction.Writes.Add(Add(new Write(Writes.Count, [key])));
        return transaction.Writes[^1];
    }

    private void ContinueMove()
    {
        if (_move is not { } move)
        {
            (int slot, ModelShard target) = (_random.Below(Slots), Pick(Shards));
            ModelShard source = _owners[slot];
            if (Sealed.Count > 0) return;
            if (target == source || _open.Any(open => open.HomePart.Key / 2 == slot || open.OtherPart.Key / 2 == slot)) return;
            _move = new Move(slot, source, target, source.Log.Give(SetOf([slot]), source.Now), source.Stream[^1]);
        }
        else if (move.Given.Fate == Fate.Lost || move.Expected?.Fate == Fate.Lost || _random.Below(8) == 0) EndMove(move.Source);
        else if (move.Expected is null)
        {
            move.Target.Log.Expect(SetOf([move.Slot]), move.End, move.Target.Now);
            move.Expected = move.Target.Stream[^1];
        }
        else if (move.Given.Fate == Fate.Committed && move.Expected.Fate == Fate.Committed) EndMove(move.Target);
    }

    private void EndMove(ModelShard owner)
    {
        Move move = _move!;
        (_owners[move.Slot], _move) = (owner, null);
        foreach (Write removal in move.Removals) removal.IsVoid = owner == move.Target;
        Align(move.Source);
        Align(move.Target);
        if (owner == move.Target) Counts.Moves++;
    }

    // Only the primary that has begun a move can complete it at the source.
    private void FailOver(ModelShard shard)
    {
        MayHaveGap |= shard.Replica.Length < shard.Stream.Count;
        shard.FailOver();
        foreach (Transaction transaction in _open)
            transaction.IsAborted |= transaction.Home == shard && transaction.Decision is null or { Fate: Fate.Lost };
        if (_move?.Source == shard) EndMove(shard);
        else Align(shard);
        Counts.Failovers++;
    }

    private void Copy()
    {
        int slot = _random.Below(Slots);
        if (BeginCopy(slot) is var (stamp, mark, order)) _copies.Add((slot, stamp, mark, order));
    }

    private void Align(ModelShard shard) =>
        shard.Log.Align(shard.Lineage, ServedBy(shard), _move is null ? SlotRanges.Empty : SetOf([_move.Slot]), shard.Now);

    private SlotRanges ServedBy(ModelShard shard) =>
        SetOf(Enumerable.Range(0, Slots).Where(slot => _owners[slot] == shard && _move?.Slot != slot));

    private int[] KeysOf(ModelShard shard) => [.. Enumerable.Range(0, 2 * Slots).Where(key => _owners[key / 2] == shard)];

    private IEnumerable<Intent> IntentsOf(ModelShard shard) =>
        _open.Where(open => open.Other == shard && open.HasIntent).Select(static open => (Intent)open.Intent!.Record!);

    private bool IsLocked(LockSet wanted)
    {
        bool Conflicts(LockSet held) => Enumerable.Range(0, 2 * Slots).Select(ResourceOf).Any(key =>
            (held.Covers(key, writes: true) && wanted.Covers(key, writes: false))
            || (held.Covers(key, writes: false) && wanted.Covers(key, writes: true)));
        return _open.Any(open => (open.HasIntent && Conflicts(open.OtherPart.Locks))
            || (open is { Decision: null, IsAborted: false } && Conflicts(open.HomePart.Locks)));
    }

    private static LockSet LockOf(int key, bool isExclusive)
    {
        var locks = new LockSet.Builder();
        locks.Add(ResourceOf(key), isExclusive);
        return locks.Build();
    }

    private static Resource ResourceOf(int key) => Resource.OfKey(key / 2, [(byte)key]);

    private Write Add(Write write)
    {
        Writes.Add(write);
        return write;
    }

    private T Pick<T>(IReadOnlyList<T> all) => all[_random.Below(all.Count)];

    private ModelShard NewShard() => new(NewMember(), NewMember(), () => _nowMs, Disabled);

    private Member NewMember() => new(_random.Below(2) == 0 ? 0 : _random.Below(2 * MaxSkewMs) - MaxSkewMs, Disabled);

    private sealed record Move(int Slot, ModelShard Source, ModelShard Target, long End, Entry Given)
    {
        public Entry? Expected { get; set; }

        public List<Write> Removals { get; } = [];
    }

    private sealed class Transaction(ModelShard home, ModelShard other, (LockSet, int) homePart, (LockSet, int) otherPart)
    {
        public ModelShard Home => home;

        public ModelShard Other => other;

        public (LockSet Locks, int Key) HomePart => homePart;

        public (LockSet Locks, int Key) OtherPart => otherPart;

        public List<Write> Writes { get; } = [];

        public Entry? Intent { get; set; }

        public long StampOfYes { get; set; }

        public Entry? Decision { get; set; }

        /// <summary>Deletes the intent, and has the writes of its part unless it is aborted.</summary>
        public Entry? End { get; set; }

        public bool IsAborted { get; set; }

        public bool HasIntent => Intent is { Fate: not Fate.Lost } && End is null or { Fate: Fate.Lost };
    }
}

/// <summary>What has happened in all walks.</summary>
internal sealed record WalkCounts
{
    public int Failovers { get; set; }

    public int FullCopies { get; set; }

    public int Takeovers { get; set; }

    public int Moves { get; set; }

    public int Transactions { get; set; }

    public int RemovalsUnderLocks { get; set; }

    public int Copies { get; set; }

    public int Delivered { get; set; }

    public int Cuts { get; set; }

    public int Gaps { get; set; }

    public int NewEras { get; set; }
}
