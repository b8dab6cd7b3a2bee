using System.Globalization;

namespace Hexad.ClusterTool;

/// <summary>An id of the stream of changes: a stamp, and the slot times 10⁹ plus the count of its changes within the stamp.</summary>
public readonly record struct StreamPosition(long Stamp, long Number)
{
    private const long PerSlot = 1_000_000_000, EndNumber = Layout.SlotCount * PerSlot;

    /// <summary>The last stamp of which no change lies behind this position.</summary>
    public long WholeStamp => Number >= EndNumber ? Stamp : Stamp - 1;

    /// <summary>The slot of the change that has this position.</summary>
    public int Slot => (int)(Number / PerSlot);

    /// <summary>The position behind all changes of a stamp.</summary>
    public static StreamPosition EndOf(long stamp) => new(stamp, EndNumber);

    /// <summary>Reads what <see cref="ToString"/> returns; null for other text.</summary>
    public static StreamPosition? Parse(string text) => text.Split('-') is [var first, var second]
        && long.TryParse(first, NumberStyles.None, CultureInfo.InvariantCulture, out long stamp)
        && long.TryParse(second, NumberStyles.None, CultureInfo.InvariantCulture, out long number) ? new(stamp, number) : null;

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Stamp}-{Number}");
}
