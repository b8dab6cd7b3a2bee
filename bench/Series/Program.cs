// Time series in Hexad and in Redis with RedisTimeSeries: memory and CPU time, or with --episodes, the replies to random calls.
// Ends with 1 if Hexad misses a goal, or if replies differ.
using System;
using System.IO;
using Hexad.Processes;
using Hexad.SeriesBench;

const string Usage = "series --peer REDIS-SERVER --module REDISTIMESERIES.SO [--server \"out/hexad server\"] [--rounds 5] "
    + "[--episodes N [--seed 1]]";
try
{
    var given = new GivenOptions(args, Usage);
    if (given.Find("module") is not { } module || given.Find("peer") is null) throw new UsageException(Usage);
    using var ours = new SeriesServer(given.Server("server"), "--repl-assumed-version", "8.8");
    using var peer = new SeriesServer(given.Server("peer"), "--loadmodule", Path.GetFullPath(module));
    bool isGood = given.Number("episodes", 0) is > 0 and var episodes
        ? new Comparison(ours, peer).Run(given.Number("seed", 1), episodes)
        : new Costs(ours, peer, given.Number("rounds", 5, least: 1)).Run();
    return isGood ? 0 : 1;
}
catch (UsageException wrong)
{
    Console.Error.WriteLine(wrong.Message);
    return 2;
}
