// One term of a primary, in a standby or in a source that hands its role over.
//
//   pull ─▶ whole stamps are stored ─▶ committed ─▶ reported ─▶ the least stamp of all slots ─▶ applied
//
// Commands cannot be undone, so a shard applies only what no promotion can drop.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;
using Hexad.Durability;

namespace Hexad.ChangeRules;

/// <summary>A request to the source: the changes of slots behind a position. Each slot has all up to <paramref name="Stored"/>.</summary>
public sealed record Pull(SlotRanges Slots, ChangeStamp Stored, ChangePosition After);

/// <summary>What a standby's shard passes on with slots.</summary>
public sealed record Handover(StandbySource Source, Placed Slots);

/// <summary>The decisions of a primary. <paramref name="append"/> adds records to the stream as one unit, and applies them.</summary>
public sealed class StandbyShard(StandbyState state, Action<IReadOnlyList<StandbyRecord>> append, StandbyRule disabled = StandbyRule.None)
{
    // The changes of a stamp whose rest the pull will bring.
    private readonly List<StoredChange> _begun = [];
    private Pull? _pull;

    /// <summary>Changes up to this stamp may be applied.</summary>
    public ChangeStamp Limit { get; private set; }

    /// <summary>Whether the first changes of the window may be applied.</summary>
    public bool HasDue => state.FirstStamp <= Limit || (state.WindowBytes > 0 && !Obeys(StandbyRule.ApplyLeast));

    /// <summary>Whether a report has to wait until the stream so far is committed.</summary>
    public bool ReportsCommitted => Obeys(StandbyRule.ReportCommitted);

    /// <summary>Whether a shard neither expires nor evicts: a later change of the source may need the key.</summary>
    public static bool KeepsKeys(StandbyRole role, StandbyRule disabled) => !role.AcceptsWrites() && (disabled & StandbyRule.KeepKeys) == 0;

    public ShardReport Report(SlotRanges slots)
    {
        ChangeStamp stored = state.StoredOf(slots);
        Transition last = state.LastTransition;
        return new ShardReport(
            last.Role, last.Source, last.Stamp, stored, ChangeStamp.Min(stored, state.FirstStamp.Previous), state.Reached);
    }

    /// <summary>Takes the reports of all shards.</summary>
    public void Learn(StandbyView view)
    {
        if (state.Role.IsStandby()) Limit = ChangeStamp.Max(Limit, view.LeastOf(state.Source));
    }

    /// <summary>An empty shard begins its copy; a standby takes another address of its source, and goes on if it has stopped.</summary>
    public void Follow(StandbySource source)
    {
        Invariant.That(!state.Role.IsStandby() || source.HasLogOf(state.Source));
        bool hasCopy = state.Role is StandbyRole.Following or StandbyRole.Stopped;
        Become(new Transition(hasCopy ? StandbyRole.Following : StandbyRole.Copying, source));
    }

    /// <summary>Sets <see cref="StandbySource.IsUndivided"/>. A standby that has stopped stays so.</summary>
    public void NoteSourceShape(bool isUndivided)
    {
        Invariant.That(state.Role.IsStandby());
        if (isUndivided != state.Source!.IsUndivided)
            Become(state.LastTransition with { Source = state.Source with { IsUndivided = isUndivided } });
    }

    /// <summary>Whether a sealed shard has exactly the data with which a cluster was promoted at a stamp.</summary>
    public bool MayFollowAfter(StandbySource source, ChangeStamp stamp, ChangeEra ownEra) => state.Role == StandbyRole.Sealed
        && source.Era == ownEra.AfterPromotionAt(stamp) && (state.Stamp <= stamp || !Obeys(StandbyRule.NoLaterWrites));

    public void FollowAfter(StandbySource source, ChangeStamp stamp, SlotRanges owned)
    {
        Invariant.That(state.Role == StandbyRole.Sealed);
        Become(new Transition(StandbyRole.Following, source), new Placed(new SlotStamps(owned, stamp), stamp));
    }

    /// <summary>The keys have the copy of some slots, with all their changes up to a stamp.</summary>
    public void Copied(SlotRanges slots, ChangeStamp stamp) => append([new Placed(new SlotStamps(slots, stamp), stamp)]);

    /// <summary>Ends the first copy if it has all slots of the shard.</summary>
    public void EndCopy(SlotRanges owned)
    {
        if (state.Role == StandbyRole.Copying && state.StoredOf(owned) > 0) Become(new Transition(StandbyRole.Following, state.Source));
    }

    /// <summary>What to ask the source now, or null.</summary>
    public Pull? NextPull(SlotRanges served, long maxWindowBytes)
    {
        SlotRanges slots = served.Common(state.Stored.Slots);
        if (state.Role != StandbyRole.Following || state.Fault is not null || slots.IsEmpty) return null;
        ChangeStamp stored = state.StoredOf(slots);
        bool holdsBackAll = state.FirstStamp > stored && Obeys(StandbyRule.AdmitOneStamp);
        if (state.WindowBytes >= maxWindowBytes && !holdsBackAll) return null;
        if (_pull?.Stored == stored && _pull.Slots.Ranges.SequenceEqual(slots.Ranges)) return _pull;
        _begun.Clear();
        return _pull = new Pull(slots, stored, ChangePosition.EndOf(stored));
    }

    /// <summary>Takes the answer to a pull: all changes up to <paramref name="end"/>.</summary>
    public void Receive(Pull pull, IEnumerable<StoredChange> changes, ChangePosition end, SlotRanges served)
    {
        if (!ReferenceEquals(pull, _pull) || state.Role != StandbyRole.Following) return;
        var whole = new ChangeStamp(Obeys(StandbyRule.WholeStamps) ? end.NextStamp - 1 : end.Stamp);
        _begun.AddRange(changes);
        _pull = pull with { Stored = ChangeStamp.Max(whole, pull.Stored), After = end };
        if (whole <= pull.Stored) return;
        SlotStamps had = state.Stored.Within(pull.Slots).Within(served);
        bool IsNew(StoredChange change) => change.Stamp <= whole && had[change.Slot] is { IsNone: false } stamp
            && (change.Stamp > stamp || !Obeys(StandbyRule.SkipStored));
        append(StandbyRecord.Chunks(_begun.Where(IsNew), new SlotStamps(had.Slots, whole)));
        _begun.RemoveAll(change => change.Stamp <= whole);
    }

    /// <summary>The writes of <see cref="StandbyState.FirstChanges"/> have run, in the unit that this record joins.</summary>
    public void EndStamp(string? fault = null)
    {
        Invariant.That(HasDue);
        var applied = new Applied(state.FirstStamp);
        append(fault is null || state.Fault is not null ? [applied] : [applied, new Diverged(fault)]);
    }

    /// <summary>Whether slots can leave now. The caller stores nothing for them while it waits for that.</summary>
    public bool MayGive(SlotRanges slots) => state.Role == StandbyRole.Following && state.StoredOf(slots) > 0
        && (!state.HasChangesOf(slots) || !Obeys(StandbyRule.ApplyBeforeMove));

    public Handover Give(SlotRanges slots) =>
        new(state.Source!, new Placed(state.Stored.Within(slots), Obeys(StandbyRule.CarryCopyStamp) ? state.Reached : ChangeStamp.None));

    /// <summary>Whether slots of a standby can come. A shard without slots takes the role with them.</summary>
    public bool MayTake(Handover handover, bool hasSlots) =>
        !hasSlots || (state.Role == StandbyRole.Following && handover.Source.HasLogOf(state.Source));

    /// <summary>This must be committed before the shard can get the slots.</summary>
    public void Take(Handover handover, bool hasSlots)
    {
        if (!hasSlots) Become(new Transition(StandbyRole.None), new Transition(StandbyRole.Following, handover.Source));
        // The slots may have left and come back since the pull began.
        _pull = null;
        append([handover.Slots]);
    }

    /// <summary>Forgets the slots that it neither has nor may get. If force brings one back, it is copied again.</summary>
    public void Keep(SlotRanges slots)
    {
        if (state.Stored.Slots.Without(slots) is not { IsEmpty: false } others) return;
        _pull = null;
        append([new Dropped(others)]);
    }

    public void Stop()
    {
        Invariant.That(state.Role is StandbyRole.Following or StandbyRole.Stopped);
        Become(new Transition(StandbyRole.Stopped, state.Source));
    }

    /// <summary>Whether the keys are those of the source at a stamp, and stay so.</summary>
    public bool MayOpen(ChangeStamp stamp, SlotRanges owned) => state.StoredOf(owned) >= stamp
        && (state.Role == StandbyRole.Stopped || !Obeys(StandbyRule.StopFirst))
        && (state.FirstStamp > stamp || !Obeys(StandbyRule.ApplyRest)) && (state.Reached <= stamp || !Obeys(StandbyRule.AboveCopies));

    /// <summary>Drops the rest of the window, and accepts writes.</summary>
    public void Open(ChangeStamp stamp)
    {
        Invariant.That(state.Role.IsStandby());
        Become(new Transition(StandbyRole.Promoted, state.Source, stamp));
    }

    /// <summary>Pulls no more, and applies what it has up to a stamp, although another shard lacks a part of that.</summary>
    public void StopAt(ChangeStamp stamp)
    {
        if (state.Role is StandbyRole.Following or StandbyRole.Stopped) Stop();
        if (state.Role.IsStandby()) Limit = ChangeStamp.Max(Limit, stamp);
    }

    /// <summary>The era that <see cref="ForceOpen"/> begins.</summary>
    public ChangeEra EraOfForce(ChangeStamp stamp, ChangeEra eraOfSource) =>
        Obeys(StandbyRule.EraOfForce) ? eraOfSource.AfterPromotionAt(stamp).Next : eraOfSource.AfterPromotionAt(stamp);

    /// <summary>Accepts writes with the data that it has, in whatever role.</summary>
    public void ForceOpen(StandbySource source, ChangeStamp stamp)
    {
        Invariant.That(!HasDue);
        Become(new Transition(StandbyRole.Promoted, source, stamp));
    }

    /// <summary>Notes that the former source is to be sealed for this cluster; null ends that.</summary>
    public void SetFence(StandbySource? successor)
    {
        Invariant.That(state.Role == StandbyRole.Promoted);
        Become(state.LastTransition with { Fence = successor });
    }

    /// <summary>Whether a promoted cluster may seal this one. Only a later promotion may, so no two seal each other.</summary>
    public bool YieldsTo(StandbySource successor) =>
        state.Role != StandbyRole.Promoted || state.Source!.Era.AfterPromotionAt(state.Stamp) < successor.Era;

    public void Seal(StandbySource? successor = null)
    {
        Invariant.That(!state.Role.IsStandby());
        if (state.Role.AcceptsWrites()) Become(new Transition(StandbyRole.Sealing, successor));
        else if (successor is not null) Become(state.LastTransition with { Source = successor });
    }

    /// <summary>Names the last stamp of a shard that is being sealed, when nothing can write any more.</summary>
    public void EndSeal(bool hasTransactions, ChangeStamp written)
    {
        if (state.Role == StandbyRole.Sealing && (!hasTransactions || !Obeys(StandbyRule.FinishTransactions)))
            Become(new Transition(StandbyRole.Sealed, state.Successor, written));
    }

    /// <summary>Takes writes only from a run of the tool that follows a server.</summary>
    public void Import(StandbySource server, ImportMark mark)
    {
        Invariant.That(state.Role.AcceptsWrites() || state.Role == StandbyRole.Importing);
        Become(new Transition(StandbyRole.Importing, server), mark);
    }

    /// <summary>The writes up to a mark have run, in the unit that this record joins.</summary>
    public void Imported(ImportMark mark)
    {
        Invariant.That(state.Role == StandbyRole.Importing);
        append([mark]);
    }

    /// <summary>The shard has nothing to do with another cluster any more.</summary>
    public void Leave() => Become(new Transition(StandbyRole.None));

    private bool Obeys(StandbyRule rule) => (disabled & rule) == 0;

    private void Become(Transition next, params StandbyRecord[] then)
    {
        if (next == state.LastTransition && then.Length == 0) return;
        _pull = null;
        if (!next.Role.IsStandby()) Limit = ChangeStamp.None;
        append([next, .. then]);
    }
}
