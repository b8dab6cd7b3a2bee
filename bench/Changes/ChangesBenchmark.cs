using System.Linq;
using Hexad.Processes;

namespace Hexad.Bench.Changes;

/// <summary>What the log of changes costs a write, and what its stream costs a reader.</summary>
internal static class ChangesBenchmark
{
    public static readonly Subcommand Command = new("changes", "the log of changes: SET, the delay to a reader, reading, and seeks", """
        [--server "out/hexad server"] [--parts set,stream,seek] [--rounds 21] [--requests 300000] [--seek-mb 1000,10000]
        [--release PATH]    an earlier hexad, against which SET with the log off is measured; see scripts/build-release
        [--parts restore] [--keys 10000000] [--replicas 0] [--redis ".servers/redis-8.8/bin/redis-server"]    a restore of a dump
        The part seek needs as much free space in the temporary directory as its largest size.
        """, Run);

    private static bool Run(GivenOptions given)
    {
        string[] server = given.Server("server"), parts = given.Text("parts", "set,stream,seek").Split(',');
        if (parts.Except(["set", "stream", "seek", "restore"]).FirstOrDefault() is { } other)
            throw new UsageException($"there is no part {other}");
        if (parts.Contains("set"))
        {
            string[]? release = given.Find("release") is null ? null : [given.Server("release")[0], "server"];
            WriteCost.Measure(server, release, given.Number("rounds", 21, least: 1), given.Number("requests", 300_000, least: 1));
        }

        if (parts.Contains("stream")) ReadCost.MeasureStream(server);
        if (parts.Contains("seek")) ReadCost.MeasureSeeks(server, given.Numbers("seek-mb", "1000,10000"));
        return !parts.Contains("restore") || RestoreCost.Measure(server, given.Text("redis", ".servers/redis-8.8/bin/redis-server"),
            given.Number("keys", 10_000_000, least: 1), hasReplicas: given.Number("replicas", 0, least: 0) > 0);
    }
}
