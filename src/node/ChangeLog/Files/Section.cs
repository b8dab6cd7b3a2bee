namespace Hexad.ChangeLog;

/// <summary>
/// What a scan has learned about the stamps in a part of a file, so that later scans can skip it. While a transaction is open, the mark
/// that closes a stamp can lie gigabytes behind its writes. A section begins at the start of the file, or at the first mark behind a
/// multiple of <see cref="Bytes"/>.
/// </summary>
/// <param name="Stamp">That of its first mark. Only the writes of earlier transactions, the late ones, have a lower stamp.</param>
internal readonly record struct Section(long Stamp)
{
    public const int Bytes = 64 << 10;

    public const long EndOfFile = long.MaxValue;

    /// <summary>Where the next section begins, or <see cref="EndOfFile"/>.</summary>
    public long End { get; init; }

    /// <summary>The last stamp that it names as closed.</summary>
    public long Closed { get; init; }

    public long LeastLateStamp { get; init; } = long.MaxValue;

    public long GreatestLateStamp { get; init; }

    public bool MayHave(long firstStamp, long lastStamp) =>
        Stamp <= lastStamp || (LeastLateStamp <= lastStamp && GreatestLateStamp >= firstStamp);
}
