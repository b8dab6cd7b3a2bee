using System.IO;
using Hexad.Processes;

namespace Hexad.Bench.Series;

/// <summary>Time series in Hexad and in Redis with RedisTimeSeries.</summary>
internal static class SeriesBenchmark
{
    public static readonly Subcommand Command = new("series", "memory, CPU time or replies of time series, beside RedisTimeSeries", """
        --peer REDIS-SERVER [--module REDISTIMESERIES.SO] [--server "out/hexad server"] [--rounds 5] [--episodes N [--seed 1]]
        A peer that has time series of its own, such as an earlier Hexad, needs no module.
        With --episodes, it compares the replies to random calls. Ends with 1 if Hexad misses a goal, or if replies differ.
        """, Run);

    private static bool Run(GivenOptions given)
    {
        string[] module = given.Find("module") is { } path ? ["--loadmodule", Path.GetFullPath(path)] : [];
        using var ours = new MeasuredServer(given.Server("server"), "--repl-diskless-sync-delay", "0", "--repl-assumed-version", "8.8");
        using var peer = new MeasuredServer(given.Required("peer").Split(' '), ["--repl-diskless-sync-delay", "0", .. module]);
        return given.Number("episodes", 0) is > 0 and var episodes
            ? new Comparison(ours, peer).Run(given.Number("seed", 1), episodes)
            : new Costs(ours, peer, given.Number("rounds", 5, least: 1)).Run();
    }
}
