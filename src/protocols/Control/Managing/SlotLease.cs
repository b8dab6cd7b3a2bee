namespace Hexad.Control;

/// <summary>
/// Keeps slots with their primaries while a command such as a restore runs. The goal stores only the deadline. So that
/// is a whole number of periods plus the id, and both can be read from it again.
/// </summary>
/// <param name="Id">Below <see cref="PeriodMs"/>. It finds the lease also after a renewal with an unknown outcome.</param>
/// <param name="LastPeriod">The period in which it expires, counted from 1970.</param>
public readonly record struct SlotLease(long Id, long LastPeriod)
{
    /// <summary>Its holder renews it this often.</summary>
    public const int PeriodMs = 30_000;

    /// <summary>A lease stores nothing but its id and its deadline, so the highest ids mark a rebalance.</summary>
    public const int FirstRebalanceId = PeriodMs - 300;

    // Slots move again within three minutes after the holder is killed.
    private const int PeriodCount = 5;

    public OperationKind Kind => Id >= FirstRebalanceId ? OperationKind.Rebalance : OperationKind.SlotHold;

    public long UntilUnixMs => (LastPeriod * PeriodMs) + Id;

    public static SlotLease Beginning(long id, long unixMs) => new(id, (unixMs / PeriodMs) + PeriodCount);

    public static SlotLease Until(long unixMs) => new(unixMs % PeriodMs, unixMs / PeriodMs);
}
