// A planned switch has three steps, each of which the nodes store:
//
//   the source is sealed ─▶ the standby is promoted, at or above the source's last stamp ─▶ the old source follows from there
//
// The standby opens only after all shards of the source are sealed, and no step opens the source. So at most one side accepts writes,
// wherever the tool is killed. A later run reads from the two states where the earlier one has ended.
namespace Hexad.Control;

/// <summary>Where a switch goes on.</summary>
public enum SwitchStage
{
    /// <summary>Nothing has happened, so the switch can still be refused at no cost.</summary>
    Begin,

    /// <summary>The source refuses writes, on all shards or on some.</summary>
    Seal,

    /// <summary>The new source is open.</summary>
    Follow,
    Done,
    Refused,
}

/// <summary>A side of a switch.</summary>
/// <param name="Address">As the operator has named it.</param>
/// <param name="Status">Its state.</param>
/// <param name="Stream">The name of its own stream of changes; null if its log is off.</param>
public sealed record SwitchSide(string Address, StandbyStatus Status, string? Stream)
{
    /// <summary>Whether this side follows, or has followed, the present stream of another.</summary>
    public bool Reads(SwitchSide other) => Status.SourceStream == other.Stream;
}

/// <summary>What is left of a switch, or why it is refused.</summary>
public sealed record SwitchPlan(SwitchStage Stage, string Refusal = "")
{
    public static SwitchPlan Of(SwitchSide from, SwitchSide to, CommandText commands)
    {
        if (to.Status.State == StandbyState.Promoted && !from.Status.IsWritable)
        {
            if (from.Status.IsStandby && from.Reads(to)) return new(SwitchStage.Done);
            if (from.Status.IsSealed && to.Reads(from) && MayDiffer(from, to))
            {
                return Refuse($"{from.Address} may have data that {to.Address} lacks, so it can follow only after a new copy. List its "
                    + $"writes: {commands.Tool($"lost {to.Address} {from.Address}")}. Then delete its keys and make it the standby: "
                    + commands.Tool($"standby {from.Address} {to.Address} {commands.Option("replace")}"));
            }

            // Shards that follow already have no log. The nodes refuse to follow any other cluster without a copy.
            if (to.Reads(from) || from.Status.State == StandbyState.Mixed) return new(SwitchStage.Follow);
        }

        if (from.Reads(to) && to.Status.IsSealed)
            return Refuse($"First finish the switch in the other direction: {commands.Tool($"switch {to.Address} {from.Address}")}");
        if (!to.Reads(from))
        {
            return Refuse(!to.Status.IsStandby ? $"{to.Address} is not the standby of {from.Address}."
                : $"{to.Address} does not read the present stream of {from.Address}: it has stopped, or follows another cluster. "
                    + $"To see which: {commands.Tool($"lag {to.Address}")}");
        }

        if (to.Status.IsWritable && from.Status.IsWritable)
        {
            return Refuse($"Both sides accept writes, since {to.Address} was promoted. To see what only the old side has: "
                + commands.Tool($"lost {to.Address} {from.Address}"));
        }

        if (from.Status is { SuccessorId: > 0, Successor: var successor } && to.Status.Id > 0 && from.Status.SuccessorId != to.Status.Id)
        {
            return Refuse($"{from.Address} is sealed for {successor}, which may accept writes already. To finish that switch: "
                + $"{commands.Tool($"switch {from.Address} {commands.Word(successor)}")}. If that side is lost, open the old one first: "
                + commands.Reopening(from.Address, successor));
        }

        return new(from.Status.State is StandbyState.None or StandbyState.Promoted ? SwitchStage.Begin : SwitchStage.Seal);
    }

    private static bool MayDiffer(SwitchSide old, SwitchSide promoted) => old.Status.Stamp > promoted.Status.Stamp
        || promoted.Status.OriginOf(promoted.Stream) is StreamOrigin.ForcedPromotion or StreamOrigin.LaterEvent;

    private static SwitchPlan Refuse(string text) => new(SwitchStage.Refused, text);
}
