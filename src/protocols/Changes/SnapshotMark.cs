using Hexad.Wire.Bus;

namespace Hexad.ChangeRules;

/// <summary>What the last <see cref="LogMark"/> in a dump says about it.</summary>
/// <param name="Stamp">The dump has all changes of <paramref name="Slots"/> up to this stamp, and none above.</param>
/// <param name="Settings">The era and the identity of the cluster.</param>
/// <param name="Lineage">See <see cref="LogState.Lineage"/>.</param>
/// <param name="Slots">During a slot move, the dump can also have some keys of others.</param>
public sealed record SnapshotMark(long Stamp, LogSettings Settings, string Lineage, SlotSet Slots)
{
    /// <summary>Reads the text of a mark; null if that has no state.</summary>
    public static SnapshotMark? Parse(string text) => LogMark.Parse(text) is { State: { } state } mark
        ? new SnapshotMark(mark.Written, state.Settings, state.Lineage, state.Held.ToSet())
        : null;
}
