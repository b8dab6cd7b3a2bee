using System;
using System.Globalization;
using Hexad.Core;

namespace Hexad.ChangeRules;

/// <summary>
/// The place of a change in the log, as text <c>stamp-number</c>. The number is the slot times 10⁹, plus the count of the slot's changes
/// within the stamp, from 1. It names no node or offset, so it survives failovers and slot moves.
/// </summary>
public readonly record struct ChangePosition(long Stamp, long Number) : IComparable<ChangePosition>
{
    private const long PerSlot = 1_000_000_000, EndNumber = SlotIndex.Count * PerSlot;

    /// <summary>Whether no change of its stamp lies behind it.</summary>
    public bool EndsStamp => Number >= EndNumber;

    /// <summary>The slot of a change.</summary>
    public int Slot => (int)(Number / PerSlot);

    /// <summary>The count of a change among those of its slot and stamp, from 1.</summary>
    public int Count => (int)(Number % PerSlot);

    /// <summary>The first stamp that can have a change behind it.</summary>
    public long NextStamp => EndsStamp ? Stamp + 1 : Stamp;

    /// <summary>The last stamp of which no change lies behind it.</summary>
    public long WholeStamp => EndsStamp ? Stamp : Stamp - 1;

    public static bool operator <(ChangePosition a, ChangePosition b) => a.CompareTo(b) < 0;
    public static bool operator >(ChangePosition a, ChangePosition b) => a.CompareTo(b) > 0;
    public static bool operator <=(ChangePosition a, ChangePosition b) => a.CompareTo(b) <= 0;
    public static bool operator >=(ChangePosition a, ChangePosition b) => a.CompareTo(b) >= 0;

    public static ChangePosition Of(long stamp, int slot, int count) => new(stamp, slot * PerSlot + count);

    /// <summary>The position behind all changes of a stamp.</summary>
    public static ChangePosition EndOf(long stamp) => new(stamp, EndNumber);

    /// <summary>Reads what <see cref="ToString"/> returns; null for other text.</summary>
    public static ChangePosition? Parse(string text) => text.Split('-') is [var first, var second]
        && long.TryParse(first, NumberStyles.None, CultureInfo.InvariantCulture, out long stamp)
        && long.TryParse(second, NumberStyles.None, CultureInfo.InvariantCulture, out long number) ? new(stamp, number) : null;

    public int CompareTo(ChangePosition other) => Stamp != other.Stamp ? Stamp.CompareTo(other.Stamp) : Number.CompareTo(other.Number);

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Stamp}-{Number}");
}
