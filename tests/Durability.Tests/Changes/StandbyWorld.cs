// The real rules of a standby, on a model of one to three shards that follow a ChangeWorld with all its faults:
//
//   the link     copies and pages arrive late or never, and a page may end within a stamp
//   surveys      collect the reports of the shards at different times
//   failover     the successor has any prefix of the stream that includes what is committed, perhaps from a snapshot
//   moves        a slot goes to another shard, which may have none, or stays
//   operator     at any time, promotes after a disaster or begins a planned switch. Its calls are interrupted and repeated
//
// Every walk ends with a promotion, after which each key must have the writes of the source up to one stamp, once and in order.
// A walk can also end at any step with the loss of the source and of committed writes. The standby must then open by force.
using System;
using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Linq;
using Hexad.ChangeRules;
using Hexad.Core;

namespace Hexad.Durability.Tests.Changes;

internal sealed class StandbyWorld
{
    private const int Expired = -1;

    private static readonly StandbySource Address = new("source", 1, Identity: 1, Era: new(1), 0, 0);

    private readonly SeededRandom _random;
    private readonly StandbyRule _disabled;
    private readonly StandbyCounts _counts;
    private readonly ChangeWorld _source;
    private readonly ModelReader _reader;
    private readonly ModelStandbyShard[] _shards, _owners, _seals;
    private readonly Dictionary<ModelStandbyShard, Action> _underWay = [];
    private readonly Dictionary<object, Survey> _surveys = [];
    private readonly bool _isPlanned;
    private readonly long _windowBytes;
    private Move? _move;
    private StandbyView? _operatorView;
    private bool _promotes, _mayStop, _hasGap, _hasFaults = true;

    public StandbyWorld(int seed, StandbyRule disabled, StandbyCounts counts)
    {
        (_random, _disabled, _counts, _isPlanned) = (new SeededRandom((ulong)seed), disabled, counts, seed % 2 == 0);
        // These sources are sharded, and neither delete files nor lose committed writes: that only stops a standby.
        _source = new ChangeWorld((ulong)(4 * seed + 3), ChangeRule.None, new WalkCounts());
        (_reader, _windowBytes) = (new ModelReader(_source, maxCount: 1 + _random.Below(6)), _random.Below(2) == 0 ? 1 : 1000);
        _shards = [.. Enumerable.Range(0, seed % 7 == 0 ? 1 : 2 + _random.Below(2)).Select(_ => new ModelStandbyShard(disabled))];
        _owners = [.. Enumerable.Range(0, ChangeWorld.Slots).Select(slot => _shards[slot % _shards.Length])];
        _seals = [.. _source.Shards.Select(_ => new ModelStandbyShard(disabled))];
        foreach (ModelStandbyShard shard in _shards)
        {
            shard.Rules.Follow(Address);
            shard.Commit(1);
        }
    }

    private bool IsOpen => _owners.All(static shard => shard.Committed.Role == StandbyRole.Promoted);

    private StandbyView SourceView => new([.. _seals.Select(static seal => seal.Rules.Report(SlotRanges.Empty))]);

    /// <summary>After some steps the source is lost, and takeovers set shards back to any earlier state.</summary>
    public void WalkIntoDisaster(int steps)
    {
        TakeSteps(_random.Below(steps));
        foreach (ModelStandbyShard shard in _shards.Where(_ => _random.Below(2) == 0)) shard.TakeOver(lostCount: _random.Below(12));
        ModelStandbyShard[] owners = [.. _owners.Distinct()];
        var view = new StandbyView([.. owners.Select(shard => shard.Rules.Report(OwnedBy(shard)))], _disabled);
        if (view.Source is not { } source) return;
        ChangeStamp[] promised = [.. _owners.Select(shard => StandbyView.StampOf(shard.Rules.Report(OwnedBy(shard)), source))];
        (ChangeStamp oldest, ChangeStamp newest) = view.Span;
        foreach (ModelStandbyShard shard in owners.Where(static shard => shard.State.Role != StandbyRole.Promoted))
        {
            for (shard.Rules.StopAt(newest); shard.Rules.HasDue;) ApplyStamp(shard);
            shard.Rules.ForceOpen(source, oldest);
        }

        Require(owners.All(static shard => shard.State.Role.AcceptsWrites()), "a shard stays closed");
        SealSource();
        for (int key = 0; key < 2 * ChangeWorld.Slots; key++)
        {
            int[] writes = [.. WritesOf(key, write => write.Stamp <= Math.Min(promised[key / 2], Math.Max(oldest, newest)))];
            Require(_owners[key / 2].Keys[key].Take(writes.Length).SequenceEqual(writes), "a slot has less than the operator was told");
        }

        StandbySource forced = Address with { Era = owners[0].Rules.EraOfForce(oldest, Address.Era) };
        Require(view.HasCut || !_seals.All(seal => seal.Rules.MayFollowAfter(forced, oldest, Address.Era)),
            "the source follows a standby that lacks keys, without a copy");
        if (!view.HasCut) _counts.ForcedPromotions++;
    }

    public void Walk(int steps)
    {
        TakeSteps(steps);
        (_promotes, _hasFaults) = (true, false);
        for (int round = 0; !IsOpen && !_hasGap; round++)
        {
            // With a tiny window, the shards take turns for each stamp.
            Require(round < 2000, "the promotion never ends");
            _source.Settle();
            for (int i = 0; i < 12; i++) Step(_shards[_random.Below(_shards.Length)], _random.Below(100));
        }

        if (IsOpen) CheckPromotion();
    }

    private static void Require([DoesNotReturnIf(false)] bool holds, string otherwise)
    {
        if (!holds) throw new BrokenPromiseException(otherwise);
    }

    private static int[] KeysOf(int slot) => [2 * slot, 2 * slot + 1];

    private void TakeSteps(int steps)
    {
        for (int i = 0, start = steps / 10 + _random.Below(Math.Max(1, steps)); i < steps && !IsOpen; i++)
        {
            _promotes = i >= start;
            // More faults would end most walks at a gap in the history.
            _source.Step(mayFail: _random.Below(8) == 0);
            for (int j = 0; j < 2; j++) Step(_shards[_random.Below(_shards.Length)], _random.Below(100));
        }
    }

    private void Step(ModelStandbyShard shard, int choice)
    {
        switch (choice)
        {
            case < 24: Ask(shard); break;
            case < 38: shard.Commit(1 + _random.Below(4)); break;
            case < 60: ContinueSurvey(shard, view => shard.Rules.Learn(view)); break;
            case < 70: Apply(shard); break;
            case < 78: ContinueMove(shard); break;
            case < 80 when _hasFaults: FailOver(shard); break;
            case < 82 when shard.State.Role.IsStandby() && !StandbyShard.KeepsKeys(shard.State.Role, _disabled):
                shard.Write(static keys => keys[0].Add(Expired));
                shard.Append([]);
                break;
            case >= 82 when _promotes: Operate(shard); break;
        }
    }

    // One step sends a request, and a later one takes its answer.
    private void Ask(ModelStandbyShard shard)
    {
        SlotRanges served = ServedBy(shard);
        if (_underWay.Remove(shard, out Action? answer))
        {
            if (!_hasFaults || _random.Below(8) > 0) answer();
        }
        else if (shard.State.Role == StandbyRole.Copying)
        {
            shard.Rules.EndCopy(OwnedBy(shard));
            if (served.Without(shard.State.Stored.Slots).Ranges is [{ First: var slot }, ..] && _source.BeginCopy(slot) is { } copy)
                _underWay[shard] = () => TakeCopy(shard, slot, copy);
        }
        else if (shard.Rules.NextPull(served, _windowBytes) is { } pull)
        {
            ChangePage<(Write Write, int[] Keys)>? page = _reader.Pull(pull.Slots, pull.After, out Availability availability);
            _hasGap |= availability == Availability.Gap;
            if (page is null) return;
            StoredChange[] changes = [.. page.Finish().Select(static it =>
                new StoredChange(new(it.Position.Stamp), it.Position.Slot, 0, BitConverter.GetBytes(it.Change.Write.Order)))];
            _underWay[shard] = () => shard.Rules.Receive(pull, changes, page.End, ServedBy(shard));
            if (!page.End.EndsStamp) _counts.PagesWithinStamps++;
        }
    }

    private void TakeCopy(ModelStandbyShard shard, int slot, (long Stamp, Entry Mark, int Order) copy)
    {
        if (copy.Mark.Fate == Fate.Pending) _underWay[shard] = () => TakeCopy(shard, slot, copy);
        if (copy.Mark.Fate != Fate.Committed) return;
        Replace(shard, slot, key => WritesOf(key, write => write.Order < copy.Order));
        shard.Rules.Copied(ChangeWorld.SetOf([slot]), new(copy.Stamp));
    }

    private static void Replace(ModelStandbyShard shard, int slot, Func<int, IEnumerable<int>> writesOf)
    {
        foreach ((int key, int[] writes) in KeysOf(slot).Select(key => (key, writesOf(key).ToArray())))
            shard.Write(keys => keys[key] = [.. writes]);
    }

    private void Apply(ModelStandbyShard shard)
    {
        for (int count = 1 + _random.Below(6); count > 0 && shard.Rules.HasDue; count--)
        {
            long stamp = shard.State.FirstStamp;
            for (int slot = 0; slot < ChangeWorld.Slots; slot++)
            {
                StandbyState safe = _owners[slot].Committed;
                long kept = safe.Role == StandbyRole.Promoted ? safe.Stamp : safe.Stored[slot];
                Require(stamp <= kept, "a shard applies a change that a promotion could drop");
            }

            ApplyStamp(shard);
        }
    }

    private void ApplyStamp(ModelStandbyShard shard)
    {
        foreach (StoredChange change in shard.State.FirstChanges.Where(change => _owners[change.Slot] == shard))
        {
            Write write = _source.Writes[BitConverter.ToInt32(change.Command.Span)];
            foreach (int key in write.Keys.Intersect(KeysOf(change.Slot))) shard.Write(keys => keys[key].Add(write.Order));
            _counts.Applied++;
        }

        shard.Rules.EndStamp();
    }

    // Each step asks one shard about the slots that it serves and that nobody has answered for.
    private void ContinueSurvey(object asker, Action<StandbyView> done)
    {
        if (!_surveys.TryGetValue(asker, out Survey? survey)) _surveys[asker] = survey = new Survey();
        foreach (ModelStandbyShard shard in _shards.Where(_ => _random.Below(3) > 0))
        {
            if (ServedBy(shard).Common(survey.Unasked) is not { IsEmpty: false } slots) continue;
            survey.Unasked = survey.Unasked.Without(slots);
            survey.Answers.Add((shard.Rules.Report(slots), shard.Rules.ReportsCommitted ? shard.Last : null));
        }

        bool isLost = survey.Answers.Exists(static answer => answer.WaitsFor?.Fate == Fate.Lost);
        if (!isLost && (!survey.Unasked.IsEmpty || survey.Answers.Exists(static answer => answer.WaitsFor?.Fate == Fate.Pending))) return;
        _surveys.Remove(asker);
        if (!isLost) done(new StandbyView([.. survey.Answers.Select(static answer => answer.Report)], _disabled));
    }

    private void FailOver(ModelStandbyShard shard)
    {
        shard.FailOver(_random.Below(3), hasFullCopy: _random.Below(2) == 0);
        _underWay.Remove(shard);
        _surveys.Remove(shard);
        if (_move?.Giver == shard || _move?.Taken?.Fate == Fate.Lost) _move = null;
        _counts.Failovers++;
    }

    private void ContinueMove(ModelStandbyShard target)
    {
        if (_move is not { } move)
        {
            if (target.State.Role.IsStandby()) target.Rules.Keep(OwnedBy(target));
            int slot = _random.Below(ChangeWorld.Slots);
            if (_hasFaults && _owners[slot] != target) _move = new Move(slot, _owners[slot], target);
        }
        else if (!_hasFaults || _random.Below(10) == 0) _move = null;
        else if (move.Taken is null) Give(move);
        else if (move.Taken.Fate == Fate.Committed)
        {
            (_owners[move.Slot], _move) = (move.Target, null);
            _counts.Moves++;
        }
    }

    private void Give(Move move)
    {
        SlotRanges slots = ChangeWorld.SetOf([move.Slot]);
        if (!move.Giver.Rules.MayGive(slots)) return;
        (Handover handover, bool hasSlots) = (move.Giver.Rules.Give(slots), !OwnedBy(move.Target).IsEmpty);
        if (!move.Target.Rules.MayTake(handover, hasSlots)) return;
        Replace(move.Target, move.Slot, key => move.Giver.Keys[key]);
        move.Target.Rules.Take(handover, hasSlots);
        move.Taken = move.Target.Last;
    }

    // Several calls may be open at once, so stops, surveys and openings interleave.
    private void Operate(ModelStandbyShard shard)
    {
        if (_isPlanned && SourceView.LastStamp is null)
        {
            ContinueSeal(_random.Below(_seals.Length));
            return;
        }

        // An order may arrive long after the survey from which it follows.
        bool isLate = _hasFaults && _operatorView is { MayOpen: true } && _random.Below(20) > 0;
        if (!isLate) ContinueSurvey(this, view => _operatorView = view);
        _mayStop |= _operatorView?.MayStopFor(SourceView.LastStamp ?? default) == true;
        if (!_mayStop || ServedBy(shard).IsEmpty || shard.State.Role is not (StandbyRole.Following or StandbyRole.Stopped)) return;
        if (isLate && _random.Below(8) > 0) return;
        if (_operatorView is { MayOpen: true, Promotable: var stamp } && shard.Rules.MayOpen(stamp, OwnedBy(shard)))
            shard.Rules.Open(stamp);
        else if (!_hasFaults || _random.Below(4) == 0) shard.Rules.Stop();
    }

    private void ContinueSeal(int index)
    {
        (ModelShard shard, ModelStandbyShard seal) = (_source.Shards[index], _seals[index]);
        if (_source.IsMoving) return;
        seal.Rules.Seal();
        _source.Sealed.Add(shard);
        if (StandbyShard.KeepsKeys(seal.State.Role, _disabled)) _source.KeepingKeys.Add(shard);
        seal.Rules.EndSeal(_source.HasTransactions(shard), new(shard.Stream.Max(static entry => entry.Mark?.Written ?? 0)));
    }

    private void SealSource()
    {
        while (SourceView.LastStamp is null)
        {
            _source.Settle();
            for (int i = 0; i < _seals.Length; i++) ContinueSeal(i);
        }

        for (int round = 0; round < 8; round++) _source.Settle();
    }

    private void CheckPromotion()
    {
        ChangeStamp stamp = _owners[0].Committed.Stamp;
        Require(_owners.All(shard => shard.Committed.Stamp == stamp), "shards have opened at different stamps");
        SealSource();
        for (int key = 0; key < 2 * ChangeWorld.Slots; key++)
            Require(_owners[key / 2].Keys[key].SequenceEqual(WritesOf(key, write => write.Stamp <= stamp)), "the data is no cut");
        bool hasLost = _source.Writes.Exists(write => write.Counts && write.Stamp > stamp);
        StandbySource promoted = Address with { Era = Address.Era.AfterPromotionAt(stamp) };
        bool mayFollow = _seals.All(seal => seal.Rules.MayFollowAfter(promoted, stamp, Address.Era));
        Require(!_isPlanned || !hasLost, "a planned switch has lost a write");
        Require(!_isPlanned || mayFollow, "the source cannot follow after a planned switch");
        Require(!mayFollow || !hasLost, "the source follows, although it has later writes");
        if (_isPlanned) _counts.Switches++;
        else if (hasLost) _counts.Disasters++;
    }

    private IEnumerable<int> WritesOf(int key, Func<Write, bool> isMeant) =>
        _source.Writes.Where(write => write.Counts && write.Keys.Contains(key) && isMeant(write)).Select(static write => write.Order);

    private SlotRanges OwnedBy(ModelStandbyShard shard) =>
        ChangeWorld.SetOf(Enumerable.Range(0, ChangeWorld.Slots).Where(slot => _owners[slot] == shard));

    private SlotRanges ServedBy(ModelStandbyShard shard) =>
        _move is null ? OwnedBy(shard) : OwnedBy(shard).Without(ChangeWorld.SetOf([_move.Slot]));

    private sealed record Move(int Slot, ModelStandbyShard Giver, ModelStandbyShard Target)
    {
        public ModelStandbyShard.Unit? Taken { get; set; }
    }

    private sealed class Survey
    {
        public SlotRanges Unasked { get; set; } = SlotRanges.Between(0, ChangeWorld.Slots - 1);

        public List<(ShardReport Report, ModelStandbyShard.Unit? WaitsFor)> Answers { get; } = [];
    }
}

/// <summary>What has happened in all walks.</summary>
internal sealed record StandbyCounts
{
    public int Failovers { get; set; }

    public int Moves { get; set; }

    public int PagesWithinStamps { get; set; }

    public int Applied { get; set; }

    public int Switches { get; set; }

    public int Disasters { get; set; }

    public int ForcedPromotions { get; set; }
}
