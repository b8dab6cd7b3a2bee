using System.Linq;
using Hexad.Bench.Background;
using Hexad.Bench.Changes;
using Hexad.Bench.Failover;
using Hexad.Bench.Growth;
using Hexad.Bench.Harness;
using Hexad.Bench.Json;
using Hexad.Bench.Keyspace;
using Hexad.Bench.Limits;
using Hexad.Bench.Lua;
using Hexad.Bench.Pauses;
using Hexad.Bench.Persistence;
using Hexad.Bench.Resharding;
using Hexad.Bench.Series;
using Hexad.Bench.Standby;
using Hexad.Bench.TextSearch;
using Hexad.Bench.Vectors;
using Hexad.Bench.VectorSearch;
using Hexad.Processes;

namespace Hexad.Bench;

/// <summary>Runs the benchmark that the words before the first option name.</summary>
internal static class Program
{
    private static readonly Subcommand[] Subcommands =
    [
        BackgroundBenchmark.Command,
        ChangesBenchmark.Command,
        CompareBenchmark.Command, CompareBenchmark.ReleaseCommand,
        FailoverBenchmark.Command, Scale.Command,
        GrowthBenchmark.Linear, GrowthBenchmark.Large, GrowthBenchmark.Shrunk,
        JsonBenchmark.Command,
        KeyspaceBenchmark.Command, KeyspaceBenchmark.Collections,
        LimitsBenchmark.Command, RowRun.Command,
        LuaBenchmark.Command,
        PausesBenchmark.Command,
        PersistenceBenchmark.Duration, PersistenceBenchmark.Log, PersistenceBenchmark.Durable, LoadCost.Command,
        ReshardingBenchmark.Command,
        SeriesBenchmark.Command,
        StandbyCost.Command,
        StandbyBenchmark.Lag, StandbyBenchmark.Switch, StandbyBenchmark.Stall, CacheBenchmark.Command,
        TextSearchBenchmark.Speed, TextSearchBenchmark.Growth, TextSearchBenchmark.Queries, TextSearchBenchmark.Ranking,
        VectorsBenchmark.Command,
        VectorSearchBenchmark.Command,
    ];

    private static string Usage => $"""
        usage: scripts/bench NAME [--OPTION VALUE]...      "NAME --help" lists the options

        {string.Join('\n', Subcommands.Select(static each => $"  {each.Name,-22} {each.Summary}"))}

        {SourceTree.BinaryVariable} names another program than out/hexad, and {FreePorts.RangeVariable} other ports, such as 24000-24999.
        """;

    private static int Main(string[] arguments) => Supervisor.Run(() =>
    {
        string[] name = [.. arguments.TakeWhile(static word => !word.StartsWith('-'))];
        Subcommand chosen = Subcommands.FirstOrDefault(each => each.Name == string.Join(' ', name)) ?? throw new UsageException(Usage);
        return chosen.Run(new GivenOptions(arguments[name.Length..], chosen.Usage)) ? 0 : 1;
    });
}
