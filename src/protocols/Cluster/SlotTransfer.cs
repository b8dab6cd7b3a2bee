using System.Collections.Generic;
using System.Globalization;
using Hexad.Core;
using Hexad.Wire.Bus;

namespace Hexad.Cluster;

/// <summary>
/// How slots pass from one living primary to another (docs/design/slot-moves.md). A majority of the primaries decides, as in an
/// election, so that neither two nodes serve a slot nor an election gives it back to who had it before.
///
///     source                          target                              voters, the two among them
///     serves ─▶ GIVES, on disk ─────▶ has all data: ASKS in a new epoch ─▶ still the source's, in the epoch named?
///                 │                     │ majority                          promise it, on disk (<see cref="Pledges"/>)
///                 │                   OWNS, on disk ◀──────────────────────── vote
///                 │ ◀── claims them ────┼───────────────────────────────────▶ note the claim, on disk
///               lets go ◀──────────── SERVES, when a majority has it ◀─────── yes, they are yours
///                 │
///                 └─ no claim in three seconds, or the target is gone: ASKS for itself ─▶ promise them to the source
///               OWNS in a new epoch, and so on ◀────────────────────────────────────────── vote
///
/// Nobody serves what only a minority knows to be its own: after a crash it could not keep it.
///
/// Who does not get a majority gives up, which it says in every packet from then on: that frees the promises. The target gives up after
/// two seconds, the source never: it asks less and less often, so that elections find an epoch between.
/// </summary>
internal sealed class SlotTransfer(ClusterState state, Ballot ballot, Lease lease)
{
    /// <summary>What to do where slots cannot pass in one step.</summary>
    public const string Classic = "Use CLUSTER SETSLOT and MIGRATE, as redis-cli --cluster reshard does";

    private const string BecameDurable = "This shard has become durable meanwhile";
    private const int RetryMs = 250;
    private const int MostRetryMs = 4_000;
    private const int GiveUpMs = 2_000;
    private const int DecideMs = 3_000;

    // It may have closed its connection because it has what it wanted: its claim comes on another.
    private const int KeepMs = 200;

    private readonly HashSet<NodeId> _votes = [];
    private ClusterNode? _receiver;
    private SlotSet _given = new();
    private MonotonicMs _keepAt;
    private ClusterNode? _source;
    private ulong _sourceEpoch;
    private SlotSet _wanted = new();
    private ulong _epoch;
    private MonotonicMs _beganAt;
    private MonotonicMs _askedAt;
    private int _retryMs;
    private Settling _settling;
    private long _savedWith;
    private Taking? _taken;
    private int _sourceHad;

    /// <summary>How often it has got slots of another node.</summary>
    public long Taken { get; private set; }

    /// <summary>Whether this node gives slots away, and does not know yet who owns them.</summary>
    public bool IsGiving => _receiver is not null;

    /// <summary>Whether it asks to be the owner of slots: another's, or those that it was giving away.</summary>
    public bool IsAsking => _source is not null;

    /// <summary>Whether it has got slots that it does not serve yet.</summary>
    public bool IsUnconfirmed => _settling != Settling.Done;

    /// <summary>Whether it asks for slots, or has got some that it does not serve yet.</summary>
    public bool IsClaiming => IsAsking || IsUnconfirmed;

    /// <summary>Whether it has started, and does not know yet whether it still owns what it had taken before.</summary>
    public bool IsInDoubt { get; private set; }

    /// <summary>Whether this is one of those slots.</summary>
    public bool Doubts(int slot) => IsInDoubt && _taken!.Slots.Has(slot);

    /// <summary>Whether it had taken a slot in a later epoch than this one, before it started again.</summary>
    public bool IsNewerFor(int slot, ulong epoch) => Doubts(slot) && epoch < _taken!.Epoch;

    /// <summary>Whether time matters.</summary>
    public bool IsRunning => IsGiving || IsClaiming;

    /// <summary>Source: from now on these slots are not served here.</summary>
    public string? Give(ClusterNode target, SlotSet slots)
    {
        if (IsRunning) return "Slots of this node are being handed over already";
        if (!state.Myself.IsPrimary || !lease.Holds) return "This node may have been replaced";
        if (state.Role.IsBound) return BecameDurable;
        if (!target.IsPrimary || target.IsMyself) return "The target is not another master";
        if (WhyNoMajority(state.Myself, target, slots) is { } reason) return reason;
        for (int slot = slots.Next(0, present: true); slot < SlotIndex.Count; slot = slots.Next(slot + 1, present: true))
        {
            if (state.Slots.Owner(slot) != state.Myself) return $"I'm not the owner of hash slot {slot}";
            if (state.Slots.MigratingTo(slot) is not null) return $"Hash slot {slot} is being moved by CLUSTER SETSLOT";
        }

        (_receiver, _given, _keepAt) = (target, slots, state.Now + DecideMs);
        state.Slots.Withhold(slots, true);
        state.Save(sync: true);
        return null;
    }

    /// <summary>Source: the target does not want them any more.</summary>
    public void Keep()
    {
        if (IsGiving && state.Now + KeepMs < _keepAt) _keepAt = state.Now + KeepMs;
    }

    /// <summary>Target: all data is here, and the source gives the slots in this config epoch of it.</summary>
    public string? Claim(ClusterNode source, ulong sourceEpoch, SlotSet slots)
    {
        if (IsRunning || IsInDoubt) return "Slots are being handed over already";
        if (!state.Myself.IsPrimary || lease.HasLapsed) return "This node may have been replaced";
        if (state.Role.IsBound) return BecameDurable;
        if (WhyNoMajority(source, state.Myself, slots) is { } reason) return reason;
        Begin(source, sourceEpoch, slots);
        return null;
    }

    /// <summary>This node wants slots back that it has given away, and that have no owner any more.</summary>
    public void AskBack(SlotSet slots)
    {
        if (!IsRunning && !IsInDoubt && state.Myself.IsPrimary && lease.Holds && WhyNotHere() is null)
            Begin(state.Myself, state.Myself.ConfigEpoch, slots);
    }

    /// <summary>Why slots cannot pass between this node and another in one step; null if they can.</summary>
    public string? WhyNot(ClusterNode source, ClusterNode target, SlotSet slots)
    {
        ClusterNode other = source.IsMyself ? target : source;
        if (state.KeyGroups.WhyNoMove(other) is { } refusal) return refusal;
        bool isDurable = state.DurableSlots.IsDurable(source);
        if (isDurable != state.DurableSlots.IsDurable(target))
            return "Slots move only between shards of the same mode. " +
                $"Run CLUSTER DURABILITY ON on {ClusterState.Name(isDurable ? target : source)}";
        if (isDurable) return null;
        if (other.Badge is null) return $"{ClusterState.Name(other)} cannot take part in an atomic migration. {Classic}";
        List<string> foreign = state.Myself.ReplicaList.FindAll(static replica => replica.Badge is null).ConvertAll(ClusterState.Name);
        return foreign.Count == 0 ? WhyNoMajority(source, target, slots)
            : $"These replicas cannot take part in an atomic migration: {string.Join(", ", foreign)}. {Classic}";
    }

    /// <summary>
    /// Why no majority would decide about a migration, or null. A source that gives all its slots away stops voting halfway: the voters
    /// that are left have to confirm the new owner.
    /// </summary>
    private string? WhyNoMajority(ClusterNode source, ClusterNode target, SlotSet slots)
    {
        if (WhyNotHere() is { } reason) return reason;
        if (slots.Count < source.Slots.Count || !state.Voters.List.FollowsSlots) return null;
        int voters = 0, able = 0;
        foreach (ClusterNode node in state.Nodes.Each)
        {
            if (node == source || (node != target && !node.ServesSlots)) continue;
            voters++;
            able += node.IsMyself || (node.Badge is not null && !node.IsFailed) ? 1 : 0;
        }

        return able > voters / 2 ? null
            : "Without the source, which would have no slots left, no majority of the masters can take part in an atomic migration. "
                + Classic;
    }

    private string? WhyNotHere()
    {
        Electorate.Tally able = state.Voters.Count();
        foreach (ClusterNode node in state.Nodes.Each)
            if (node.IsMyself || node.Badge is not null) able.Add(node);
        return able.IsMajority ? null
            : $"No majority of the masters can take part in an atomic migration. {Classic}";
    }

    /// <summary>Voter: a primary asks to be the owner of slots.</summary>
    public void Asked(ClusterNode claimant, in BusPacket request)
    {
        if (!state.Voters.Has(state.Myself) || state.Nodes.Find(request.UpdateNode) is not { } source) return;
        if (claimant == source && ((request.Badge?.HexadFlags ?? 0) & HexadFlags.Claiming) == 0)
        {
            // It has been elected, and wants to know whether this node has noted that. The answer waits for the disk, as all packets do.
            state.Packets.SendUpdate(claimant.Link, claimant);
            state.Packets.SendUpdate(claimant.InboundLink, claimant);
            return;
        }

        if (state.Pledges.Has(claimant, request.CurrentEpoch)) return;
        string? refusal = ballot.WhyNotNow(request) ?? ballot.WhyNotItsVoters(claimant) ?? ballot.WhyNotThisMajority(claimant)
            ?? WhyNot(claimant, source, request);
        if (refusal is not null)
        {
            state.Notice($"Slots denied to {ClusterState.Name(claimant)}: {refusal}");
            return;
        }

        var slots = new SlotSet();
        slots.Set(request.UpdateSlots);
        state.LastVoteEpoch = state.CurrentEpoch;
        state.Pledges.Add(claimant, state.CurrentEpoch, slots);
        state.Save(sync: true);
        state.Packets.SendVote(claimant, again: true);
        state.Notice($"{slots.Count} slots of {ClusterState.Name(source)} promised to {ClusterState.Name(claimant)} for epoch " +
            $"{state.CurrentEpoch}");
    }

    /// <summary>A vote came.</summary>
    public void Voted(ClusterNode voter, ulong epoch)
    {
        if (IsAsking && epoch == _epoch) _votes.Add(voter.Id);
    }

    /// <summary>A voter says what it has noted about this node.</summary>
    public void Noted(ClusterNode voter, in BusPacket update)
    {
        if (_settling != Settling.Telling || update.UpdateEpoch < _epoch) return;
        SlotSet mine = MineOf(_wanted);
        for (int slot = mine.Next(0, present: true); slot < SlotIndex.Count; slot = mine.Next(slot + 1, present: true))
            if (!SlotSet.Has(update.UpdateSlots, slot)) return;
        _votes.Add(voter.Id);
    }

    /// <summary>Time passes.</summary>
    public void Tick()
    {
        if (IsGiving && !IsClaiming && state.Now >= _keepAt) Begin(state.Myself, state.Myself.ConfigEpoch, _given);
        else if (IsAsking && state.Now - _askedAt >= _retryMs) Retry();
        else if (_settling == Settling.Telling && state.Now - _askedAt >= RetryMs) Tell();
        if (IsInDoubt) LookAtDoubted(_taken!);
    }

    /// <summary>The end of a step: votes are counted, and what others own now ends what went on about it.</summary>
    public void Look()
    {
        if (IsGiving) LookAtGiven();
        if (_settling == Settling.Telling) LookAtTold();
        if (!IsAsking) return;
        if (!IsStillWanted()) GiveUp();
        else if (state.Voters.Count(_votes).IsMajority && IsInTime) Win();
    }

    /// <summary>nodes.conf of this version is on disk.</summary>
    public void Saved(long version)
    {
        if (version < _savedWith) return;
        if (_settling == Settling.Noted)
        {
            Serve();
        }
        else if (_settling == Settling.Won)
        {
            _settling = Settling.Telling;
            _votes.Clear();
            Tell();
            if (_taken is null || IsInDoubt) return;
            // Not before: replicas would spread what a crash could take back.
            Taken++;
            state.Effects.SlotsTaken(MineOf(_wanted), _epoch);
        }
    }

    /// <summary>
    /// For nodes.conf: a source that starts again must not serve what it was giving away. And a target that starts again may have told
    /// nobody that it was elected: then the source still has everything, and the target perhaps nothing.
    /// </summary>
    public string Describe() => (IsGiving ? $" giving {_receiver!.Id}:{_given.Describe(',')}" : "")
        + (_taken is null ? "" : $" taken {_taken.Source.Id}:{_taken.Epoch}:{_taken.Slots.Describe(',')}");

    /// <summary>Reads "taken": it is in doubt whether the slots are this node's or the source's again.</summary>
    public bool TryLoadTaken(string text)
    {
        string[] parts = text.Split(':');
        if (parts.Length != 3 || !HexId.TryParse(parts[0], out HexId id) || SlotSet.Parse(parts[2], ',') is not { } slots) return false;
        if (!ulong.TryParse(parts[1], NumberStyles.None, CultureInfo.InvariantCulture, out ulong epoch)) return false;
        // Who has become a replica, or was forgotten, has let everything go.
        if (state.Nodes.Find(new NodeId(id)) is not { IsMyself: false, IsPrimary: true } source) return true;
        var doubted = new SlotSet();
        for (int slot = slots.Next(0, present: true); slot < SlotIndex.Count; slot = slots.Next(slot + 1, present: true))
            if (state.Slots.Owner(slot) is { } owner && (owner.IsMyself || owner == source)) doubted.Add(slot);
        (_taken, IsInDoubt) = (new Taking(source, epoch, doubted), true);
        Assign(doubted, source);
        _sourceHad = source.Slots.Count;
        return true;
    }

    /// <summary>Reads "giving".</summary>
    public bool TryLoad(string text)
    {
        string[] parts = text.Split(':');
        if (parts.Length != 2 || !HexId.TryParse(parts[0], out HexId id) || SlotSet.Parse(parts[1], ',') is not { } slots) return false;
        (_receiver, _given, _keepAt) = (state.Nodes.Find(new NodeId(id)) ?? state.Myself, slots, state.Now);
        state.Slots.Withhold(slots, true);
        return true;
    }

    // Whoever asked for votes that came this late may have been replaced meanwhile: a paused process finds them in its sockets.
    private bool IsInTime => state.Now - _askedAt < state.NodeTimeoutMs && !lease.HasLapsed;

    private void Begin(ClusterNode source, ulong sourceEpoch, SlotSet slots)
    {
        (_source, _sourceEpoch, _wanted, _beganAt, _retryMs) = (source, sourceEpoch, slots, state.Now, RetryMs);
        Ask();
    }

    private void Retry()
    {
        bool isMine = _source == state.Myself;
        if (isMine) _retryMs = System.Math.Min(_retryMs * 2, MostRetryMs);
        if (!isMine && state.Now - _beganAt >= GiveUpMs) GiveUp();
        else if (!isMine || lease.Holds) Ask();
    }

    private void Ask()
    {
        ClusterNode me = state.Myself;
        _votes.Clear();
        _askedAt = state.Now;
        state.CurrentEpoch = state.Rules.NextEpoch(System.Math.Max(state.CurrentEpoch, _sourceEpoch));
        _epoch = state.CurrentEpoch;
        if (state.Voters.Has(me) && !state.Voters.IsInDoubt(me))
        {
            state.LastVoteEpoch = _epoch;
            state.Pledges.Add(me, _epoch, _wanted);
            _votes.Add(me.Id);
        }

        state.Save(sync: true);
        state.Notice($"Asking for {_wanted.Count} slots of {ClusterState.Name(_source!)} in epoch {_epoch}");
        foreach (ClusterNode voter in state.Nodes.Each)
        {
            if (state.Voters.Has(voter) && !voter.IsMyself && voter.Badge is not null)
                state.Packets.SendSlotRequest(voter, _source!, _sourceEpoch, _wanted);
        }
    }

    private string? WhyNot(ClusterNode claimant, ClusterNode source, in BusPacket request)
    {
        if (!claimant.IsPrimary) return "it is a replica";
        if (source.ConfigEpoch != request.UpdateEpoch) return $"{ClusterState.Name(source)} has another epoch now, {source.ConfigEpoch}";
        if (Succession.MayBeReplaced(state, source)) return $"{ClusterState.Name(source)} may have been replaced";
        if (Succession.MayBeReplaced(state, claimant)) return "it may have been replaced";
        for (int slot = 0; slot < SlotIndex.Count; slot++)
        {
            if (!SlotSet.Has(request.UpdateSlots, slot) || IsStillOf(source, claimant, slot)) continue;
            if (state.Slots.Owner(slot) is { } owner) state.Packets.SendUpdate(claimant.Link, owner);
            return $"slot {slot} is not of {ClusterState.Name(source)}";
        }

        // The source itself votes for the one that it gives them to, and not while it wants to keep them.
        if (source.IsMyself && claimant != _receiver) return "I do not give them away";
        return state.Pledges.WhyNot(claimant, request.UpdateSlots);
    }

    private bool IsStillWanted()
    {
        if (!state.Myself.IsPrimary || _source!.ConfigEpoch != _sourceEpoch) return false;
        for (int slot = _wanted.Next(0, present: true); slot < SlotIndex.Count; slot = _wanted.Next(slot + 1, present: true))
            if (!IsStillOf(_source, state.Myself, slot)) return false;
        return true;
    }

    // A node that asks for itself may have given the slot away to one that was lost.
    private bool IsStillOf(ClusterNode source, ClusterNode claimant, int slot) =>
        state.Slots.Owner(slot) is { } owner ? owner == source : claimant == source;

    private void LookAtGiven()
    {
        SlotSet mine = MineOf(_given);
        if (state.Myself.IsPrimary && mine.Count == _given.Count) return;
        state.Slots.Withhold(_given, false);
        state.Slots.Withhold(mine, true);
        _given = mine;
        if (mine.Count == 0) _receiver = null;
        state.Save(sync: true);
    }

    // The slots are the source's if it got them back in a later epoch, and this node's if it does not claim them any more. While it still
    // claims them in the old one, it may hear of this node's claim yet, and let them go. Only an answer counts: another word of it may be
    // an old one. If its replica has replaced it without these slots, it had let them go. If it is only dead, it may have the keys.
    private void LookAtDoubted(Taking taken)
    {
        ClusterNode source = taken.Source;
        bool isReplaced = source.IsFailed && source.Slots.Count < _sourceHad;
        bool isGone = state.Nodes.Find(source.Id) != source;
        if (!source.HadHealthyLink && !isReplaced && !isGone) return;
        var mine = new SlotSet();
        var others = new List<SlotIndex>();
        for (int slot = taken.Slots.Next(0, present: true); slot < SlotIndex.Count; slot = taken.Slots.Next(slot + 1, present: true))
        {
            bool isSources = state.Slots.Owner(slot) == source;
            bool isFree = state.Slots.IsUnclaimed(slot) || (isSources && isReplaced);
            if (isFree && state.Myself.IsPrimary) mine.Add(slot);
            else if (isSources && source.ConfigEpoch < taken.Epoch && state.Myself.IsPrimary) return;
            else others.Add(new SlotIndex((ushort)slot));
        }

        (_taken, IsInDoubt) = (null, false);
        if (others.Count > 0 && state.Myself.IsPrimary) state.Effects.DropSlots(others);
        Assign(mine, state.Myself);
        if (state.Myself.IsPrimary) state.Effects.SlotsCertain();
        state.Notice($"{mine.Count} of {taken.Slots.Count} slots that I had taken before the restart are mine");
        state.HealthDue = true;
        state.Save(sync: true);
    }

    private void Assign(SlotSet slots, ClusterNode owner)
    {
        for (int slot = slots.Next(0, present: true); slot < SlotIndex.Count; slot = slots.Next(slot + 1, present: true))
        {
            state.Slots.Release(slot);
            state.Slots.Assign(slot, owner);
        }
    }

    private SlotSet MineOf(SlotSet slots)
    {
        var mine = new SlotSet();
        for (int slot = slots.Next(0, present: true); slot < SlotIndex.Count; slot = slots.Next(slot + 1, present: true))
            if (state.Slots.Owner(slot) == state.Myself) mine.Add(slot);
        return mine;
    }

    private void GiveUp()
    {
        _source = null;
        state.Pledges.Release(state.Myself);
        state.Notice($"Did not get {_wanted.Count} slots");
        state.Packets.BroadcastPong();
    }

    private void Win()
    {
        ClusterNode me = state.Myself;
        bool isTaking = _source != me;
        // What it took before it was a replica is over.
        if (!IsInDoubt) _taken = isTaking ? new Taking(_source!, _epoch, _wanted) : null;
        (_settling, _savedWith) = (Settling.Won, state.Outbox.Version + 1);
        _source = null;
        state.Pledges.Release(me);
        if (!isTaking) _receiver = null;
        me.ConfigEpoch = state.ElectedEpoch = _epoch;
        state.Slots.Take(_wanted, me, _epoch);
        state.Slots.Withhold(_wanted, true);
        lease.Begin(_askedAt);
        state.MarkMigrationTarget(me);
        state.HealthDue = true;
        state.Save(sync: true);
        state.Notice($"{_wanted.Count} slots are mine {(isTaking ? "now" : "still")}, in epoch {_epoch}", EventKind.Takeover);
        state.Packets.BroadcastPong();
    }

    /// <summary>Asks the voters whether they have noted its claim; they answer when that is on disk.</summary>
    private void Tell()
    {
        _askedAt = state.Now;
        foreach (ClusterNode voter in state.Nodes.Each)
        {
            if (state.Voters.Has(voter) && !voter.IsMyself && voter.Badge is not null && !_votes.Contains(voter.Id))
                state.Packets.SendSlotRequest(voter, state.Myself, _epoch, _wanted);
        }
    }

    /// <summary>A claim that a majority has on disk cannot be lost: now this node can note that too, and serve the slots.</summary>
    private void LookAtTold()
    {
        if (!state.Myself.IsPrimary || MineOf(_wanted).Count == 0)
        {
            Serve();
            return;
        }

        Electorate.Tally noted = state.Voters.Count(_votes);
        noted.Add(state.Myself);
        if (!noted.IsMajority) return;
        if (!IsInDoubt) _taken = null;
        (_settling, _savedWith) = (Settling.Noted, state.Outbox.Version + 1);
        state.Save(sync: true);
    }

    private void Serve()
    {
        _settling = Settling.Done;
        state.Slots.Withhold(_wanted, false);
        // The source waits for this to drop the keys.
        state.Packets.BroadcastPong();
    }

    /// <summary>How far slots are that this node was elected to own.</summary>
    private enum Settling
    {
        Done,

        /// <summary>Not on disk yet.</summary>
        Won,

        /// <summary>Others have to note it.</summary>
        Telling,

        /// <summary>A majority has; the last word goes to the disk.</summary>
        Noted,
    }

    /// <summary>Slots that this node was elected to own in an epoch, and who had them.</summary>
    private sealed record Taking(ClusterNode Source, ulong Epoch, SlotSet Slots);
}
