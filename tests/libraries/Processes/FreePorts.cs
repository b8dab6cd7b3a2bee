using System;

namespace Hexad.Processes;

/// <summary>
/// The ports of all tests and benchmarks. No two callers get the same one, also in different programs, and no port is the bus port or the
/// sentinel port of another:
///
///     11000 ─ with sentinel ─ 12000 ─ others ─ 21000 ─ bus ports ─ 31000 ─ sentinel ports ─ 32000     32768 ─ outgoing connections
/// </summary>
public static class FreePorts
{
    /// <summary>Names a range in place of "others", such as 24000-24999, for a machine on which only some ports may be used.</summary>
    public const string RangeVariable = "HEXAD_PORTS";

    private const int BusOffset = 10_000, SentinelOffset = 20_000;
    private static readonly PortRange WithSentinel = new(11_000, 12_000, [0, BusOffset, SentinelOffset]);
    private static readonly PortRange Others = Environment.GetEnvironmentVariable(RangeVariable)?.Split('-') is [string first, string last]
        ? new(int.Parse(first), int.Parse(last) + 1, [0, BusOffset]) { Outgoing = (0, 0) }
        : new(12_000, 21_000, [0, BusOffset]);

    /// <summary>The first of <paramref name="count"/> free ports in a row.</summary>
    /// <exception cref="InvalidOperationException">There are none.</exception>
    public static int Take(int count = 1) => Others.Take(count);

    /// <summary>The same for "hexad up --single-shard", whose nodes also have sentinel ports.</summary>
    public static int TakeWithSentinel(int count) => WithSentinel.Take(count);
}
