using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Durability;

namespace Hexad.ChangeRules;

/// <summary>Files of one member have all changes of some slots between two stamps.</summary>
/// <param name="Run">Numbers the files, which follow each other without a gap.</param>
/// <param name="Slots">The slots.</param>
/// <param name="After">The stamp before the first that is covered.</param>
/// <param name="First">Writes below this stamp are no changes: the shard did not have the slots.</param>
/// <param name="Through">The last stamp that is covered.</param>
/// <param name="Until">The last one that may be covered later.</param>
public sealed record Cover(int Run, SlotRanges Slots, long After, long First, long Through, long Until);

/// <summary>What the files of a member cover. It follows from their marks alone, so history is never copied.</summary>
public sealed class Coverage(ChangeRule disabled = ChangeRule.None)
{
    private readonly List<Run> _runs = [];
    private Run? _open;

    /// <summary>The number of the run to which the last mark belongs.</summary>
    public int LastRun => _runs.Count - 1;

    /// <summary>Takes the next mark. Of those without a state, the last one is enough.</summary>
    public void Add(LogMark mark)
    {
        if (mark.State is { } state)
        {
            // The mark that ends an era also says how far that is final.
            _open?.Closed = Math.Max(_open.Closed, mark.Closed);
            if (state.Settings.Era == _open?.State.Settings.Era) Change(_open, state, mark.Stamp);
            else Begin(state, Obeys(ChangeRule.AboveSnapshot) ? mark.Written : mark.Closed);
        }

        _open?.Closed = Math.Max(_open.Closed, Obeys(ChangeRule.NameClosed) ? mark.Closed : mark.Stamp - 1);
    }

    /// <summary>The next file does not continue the last one, or there is none.</summary>
    public void Break() => _open = null;

    /// <summary>What is covered or will be, in an era and from a stamp on.</summary>
    public IEnumerable<Cover> CoversOf(long era, long from)
    {
        List<Run> runs = _runs.FindAll(run => run.State.Settings.Era == era);
        long purged = runs.Max(static run => (long?)run.State.Settings.Purged) ?? 0;
        foreach (Run run in runs)
        {
            foreach (Cover span in run.Spans)
            {
                long after = Math.Max(span.After, purged), through = Math.Min(span.Until, run.Closed);
                long until = run == _open ? span.Until : through;
                if (until > after && until >= from) yield return span with { After = after, Through = through, Until = until };
            }
        }
    }

    /// <summary>Below this stamp, all changes of a run count as those of slot 0, whatever shape this member has.</summary>
    public long DivisionStampOf(int run) => _runs[run].State.IsUndivided ? long.MaxValue : _runs[run].DivisionStamp;

    private bool Obeys(ChangeRule rule) => (disabled & rule) == 0;

    private void Begin(LogState state, long floor)
    {
        _runs.Add(_open = new Run(floor) { State = state });
        Hold(_open, state.Held, floor, floor + 1);
    }

    private void Change(Run run, LogState next, long stamp)
    {
        SlotRanges lost = run.State.Held.Without(next.Held), gained = next.Held.Without(run.State.Held);
        foreach (Cover span in run.Spans.Where(span => span.Until == long.MaxValue && span.Slots.Overlaps(lost)).ToArray())
        {
            run.Spans.Remove(span);
            run.Spans.Add(span with { Slots = span.Slots.Common(lost), Until = stamp });
            Hold(run, span.Slots.Without(lost), span.After, span.First);
        }

        // A source that keeps its slots has deleted their expired keys meanwhile. For a target, nothing has happened to them.
        foreach (OpenMove move in run.State.Moves)
        {
            long after = move.Side == MoveSide.Source ? Math.Max(move.End, run.Floor) : move.End;
            Hold(run, move.Slots.Common(gained), after, move.Side == MoveSide.Target && Obeys(ChangeRule.FreshStart) ? stamp : after + 1);
        }

        if (run.State.IsUndivided && !next.IsUndivided) run.DivisionStamp = stamp;
        run.State = next;
    }

    private void Hold(Run run, SlotRanges slots, long after, long first)
    {
        if (!slots.IsEmpty) run.Spans.Add(new Cover(LastRun, slots, after, first, Through: 0, Until: long.MaxValue));
    }

    // Marks of one era without a gap. Changes up to the floor may precede it.
    private sealed class Run(long floor)
    {
        public long Floor => floor;

        public required LogState State { get; set; }

        public long Closed { get; set; }

        public long DivisionStamp { get; set; }

        public List<Cover> Spans { get; } = [];
    }
}
