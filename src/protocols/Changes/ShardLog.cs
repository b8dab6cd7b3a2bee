// The marks of one term of a primary.
//
//   mark 20   SET a   mark 21   SET b   mark 22                 mark 30, closed 21
//                                          └─ is committed ─────────┘
//
// Mark 22 closes the stamps below it once it is committed, except those that intents keep open. A later mark names the result, so each
// file says how far it is final, also that of a former primary with an uncommitted end.
using System;
using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using Hexad.Core;
using Hexad.Durability;
using Hexad.TransactionRules;

namespace Hexad.ChangeRules;

/// <summary>Gives the writes of a shard their stamps, and closes stamps.</summary>
public sealed class ShardLog
{
    /// <summary>The least time between a mark and the next one that precedes no write.</summary>
    public const int FollowUpMs = 5;

    private readonly StampClock _clock;
    private readonly Action<LogMark> _append;
    private readonly ChangeRule _disabled;

    // Offsets of the stream, each with the stamp that is closed when it is committed.
    private readonly Queue<(long Offset, long Closes)> _closing = new();
    private LogMark _last;
    private long _closes, _closed, _wanted;
    private MonotonicMs _markedAt;

    /// <summary>Continues from the last mark of the stream, which has the state. <paramref name="append"/> adds one to it.</summary>
    public ShardLog(StampClock clock, LogMark last, StepTime now, Action<LogMark> append, ChangeRule disabled = ChangeRule.None)
    {
        (_clock, _append, _disabled, State) = (clock, append, disabled, last.State ?? LogState.Off);
        _last = Obeys(ChangeRule.ContinueStamps) ? last : default;
        _closes = _closed = _last.Closed;
        // The last mark may have ended its stamp.
        clock.RaiseTo(_last.Stamp + 1, now);
    }

    public LogState State { get; private set; }

    /// <summary>Whether a write or a reader waits for its stamp to be named as closed.</summary>
    public bool OwesMarks => Owed > _last.Closed;

    /// <summary>No mark that is owed is appended before this time.</summary>
    public MonotonicMs FollowUpAt => _markedAt + FollowUpMs;

    private long Owed => Obeys(ChangeRule.FollowUp) ? Math.Max(_last.Written, _wanted) : 0;

    /// <summary>Whether a write needs no new mark.</summary>
    public bool IsMarked(StepTime now) => _clock.Read(now) <= _last.Written;

    /// <summary>Precedes each unit of writes. Returns their stamp.</summary>
    public long BeforeWrite(StepTime now)
    {
        if (!IsMarked(now) && Obeys(ChangeRule.MarkWrites)) Mark(now, written: _clock.Last);
        return AssertOpen(_last.Stamp);
    }

    /// <summary>The stamp for the writes of a part. Its intent or its decision has 0 if the log was off there, or if it has none.</summary>
    public long StampOfPart(long ofIntent, long ofDecision, StepTime now)
    {
        long stamp = Obeys(ChangeRule.StampOfDecision) ? Math.Max(OpenStampOf(ofIntent), ofDecision) : _clock.Read(now);
        _clock.RaiseTo(stamp, now);
        return AssertOpen(stamp);
    }

    /// <summary>
    /// The stamp for the expiration or eviction of a key; 0 if it is that of other writes. A part may write the key afterwards, under a
    /// stamp that is not known yet.
    /// </summary>
    public long StampOfRemoval(Resource key, IEnumerable<Intent> intents)
    {
        foreach (Intent intent in intents)
        {
            LockSet locks = intent.Part.Locks;
            bool isLocked = Obeys(ChangeRule.OnlyLockedKeys) ? locks.Covers(key, writes: true) : locks.HasSlot(key.Slot);
            if (isLocked && Obeys(ChangeRule.StampOfRemoval)) return AssertOpen(OpenStampOf(intent.Stamp));
        }

        return 0;
    }

    /// <summary>The stream ends at an offset, and has all writes that have run. These intents are stored in it.</summary>
    public void Seal(long offset, IEnumerable<Intent> intents)
    {
        long closes = _last.Stamp - 1;
        if (closes <= _closes) return;
        foreach (Intent intent in intents)
            if (Obeys(ChangeRule.KeepOpen)) closes = Math.Min(closes, OpenStampOf(intent.Stamp) - 1);
        if (closes > _closes) _closing.Enqueue((Obeys(ChangeRule.CloseOnCommit) ? offset : 0, _closes = closes));
    }

    /// <summary>The stream is committed up to an offset.</summary>
    public void Commit(long offset)
    {
        while (_closing.TryPeek(out (long Offset, long Closes) next) && next.Offset <= offset) _closed = _closing.Dequeue().Closes;
    }

    /// <summary>A reader waits for a stamp that another shard has reached.</summary>
    public void Want(long stamp, StepTime now)
    {
        _clock.RaiseTo(stamp, now);
        _wanted = Math.Max(_wanted, stamp);
    }

    /// <summary>Appends the next of the marks that are owed, if it would say something new.</summary>
    public void FollowUp(StepTime now)
    {
        if (!OwesMarks || now.Monotonic < FollowUpAt) return;
        bool closesMore = _last.Stamp <= Owed && _clock.Advance(now) > _last.Stamp;
        if (closesMore || _closed > _last.Closed) Mark(now, _last.Written);
    }

    /// <summary>Switches the log on for the slots that the shard serves, or changes its settings. The era never goes back.</summary>
    public void Configure(LogSettings settings, string lineage, SlotRanges served, StepTime now)
    {
        LogSettings old = State.Settings;
        settings = settings with { Era = Math.Max(settings.Era, old.Era), Purged = Math.Max(settings.Purged, old.Purged) };
        if (settings.Identity == 0) settings = settings with { Identity = old.Identity };
        Invariant.That(settings.Era > 0);
        if (settings == old) return;
        Change(State.IsOn ? State with { Settings = settings } : new LogState(settings, 0, lineage, served, []), now);
    }

    /// <summary>
    /// Switches the log on for a shard whose data is that of another cluster at a stamp. All shards cover what lies above that stamp,
    /// whenever they begin, so the other cluster can follow from there.
    /// </summary>
    public void BeginAbove(long stamp, LogSettings settings, string lineage, SlotRanges served, StepTime now)
    {
        Invariant.That(!State.IsOn);
        _clock.RaiseTo(Math.Max(stamp + 1, _clock.Read(now)), now);
        Mark(now, written: stamp, State = new LogState(settings, Since: stamp, lineage, served, []));
    }

    public void SwitchOff(StepTime now) => Change(LogState.Off, now);

    /// <summary>
    /// Follows what the shard serves, before it writes to a slot that it has got. <paramref name="undecided"/> are the slots of its moves
    /// that have no outcome yet. Without the stamp of a source, nobody knows which history a slot has had.
    /// </summary>
    public void Align(string lineage, SlotRanges served, SlotRanges undecided, StepTime now)
    {
        SlotRanges gained = served.Without(State.Held), moving = undecided.Without(served);
        bool hasSameSlots = gained.IsEmpty && State.Held.Without(served).IsEmpty;
        if (hasSameSlots && lineage == State.Lineage && State.Moves.All(move => move.Slots.Without(moving).IsEmpty)) return;
        foreach (OpenMove move in State.Moves) gained = gained.Without(move.Slots);
        LogSettings settings = State.Settings;
        if ((lineage != State.Lineage || !gained.IsEmpty) && Obeys(ChangeRule.NewEra))
            settings = settings with { Era = Math.Max(settings.Era + 1, _clock.Read(now)) };
        // Expired keys of slots that have left may have been deleted under the last stamp.
        _clock.RaiseTo(_last.Written + 1, now);
        Change(new LogState(settings, State.Since, lineage, served, MovesOf(slots => slots.Common(moving))), now);
    }

    /// <summary>From a new stamp on, the changes of a former single shard have their own slots. The era goes on.</summary>
    public void Divide(StepTime now)
    {
        Invariant.That(State.IsUndivided);
        _clock.RaiseTo(_last.Stamp + 1, now);
        Change(State with { Lineage = LogState.Divided(State.Lineage) }, now);
    }

    /// <summary>Ends the history of slots that the shard stops serving, and returns its last stamp. No intent names them.</summary>
    public long Give(SlotRanges slots, StepTime now)
    {
        long end = _clock.Read(now);
        ImmutableArray<OpenMove> moves = MovesOf(other => other.Without(slots)).Add(new OpenMove(MoveSide.Source, end, slots));
        Change(State with { Held = State.Held.Without(slots), Moves = moves }, now);
        if (Obeys(ChangeRule.EndAtMove)) _clock.RaiseTo(end + 1, now);
        return end;
    }

    /// <summary>Notes where a source has ended the history of slots. This must be committed before the shard can get them.</summary>
    public void Expect(SlotRanges slots, long end, StepTime now)
    {
        if (Obeys(ChangeRule.ContinueAbove)) _clock.RaiseTo(end + 1, now);
        Change(State with { Moves = MovesOf(other => other.Without(slots)).Add(new OpenMove(MoveSide.Target, end, slots)) }, now);
    }

    /// <summary>Whether a slot can be copied now.</summary>
    public bool MayCopy(int slot, IEnumerable<Intent> intents) =>
        !Obeys(ChangeRule.CopyWithoutIntent) || !intents.Any(intent => intent.Part.Locks.HasSlot(slot));

    /// <summary>
    /// For a copy of a slot that is made now: the stamp up to which it has all changes, and above which it has none, once the stream so
    /// far is committed. Null if the slot cannot be copied now. The stamp also holds for all other slots that can.
    /// </summary>
    public long? BeginCopy(int slot, IEnumerable<Intent> intents, StepTime now)
    {
        if (!MayCopy(slot, intents)) return null;
        long stamp = _clock.Read(now);
        if (Obeys(ChangeRule.CopyEndsStamp)) _clock.RaiseTo(stamp + 1, now);
        Mark(now, _last.Written);
        return stamp;
    }

    /// <summary>
    /// For a snapshot that begins now and has the last mark: later writes get a stamp above its <see cref="LogMark.Written"/>, except the
    /// parts of intents that the snapshot has, too.
    /// </summary>
    public static void EndStamp(StampClock clock, LogMark last, StepTime now) => clock.RaiseTo(last.Written + 1, now);

    private bool Obeys(ChangeRule rule) => (_disabled & rule) == 0;

    // The main promise of the log: no change gets a stamp that is closed, or that a mark in the stream is about to close.
    private long AssertOpen(long stamp)
    {
        Invariant.That(stamp > _closes || _disabled != ChangeRule.None);
        return stamp;
    }

    // An intent from before the era must not write below it.
    private long OpenStampOf(long ofIntent) => Math.Max(ofIntent, State.Since + 1);

    private ImmutableArray<OpenMove> MovesOf(Func<SlotRanges, SlotRanges> kept) =>
        [.. State.Moves.Select(move => move with { Slots = kept(move.Slots) }).Where(static move => !move.Slots.IsEmpty)];

    // It counts as a write, so that files that begin later leave its stamp to those that have the mark.
    private void Change(LogState next, StepTime now)
    {
        long stamp = _clock.Read(now);
        bool beginsEra = next.Settings.Era > State.Settings.Era;
        State = beginsEra ? next with { Since = stamp } : next;
        Mark(now, written: stamp, State);
        if (beginsEra) _clock.RaiseTo(stamp + 1, now);
    }

    private void Mark(StepTime now, long written, LogState? state = null)
    {
        (_last, _markedAt) = (new LogMark(_clock.Last, written, _closed, state), now.Monotonic);
        _append(_last);
    }
}
