using System;
using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;
using Hexad.Core;
using Hexad.Simulator.Schedules;

namespace Hexad.Simulator.Load;

/// <summary>A load with its own check, which runs beside the usual one. Its constructor starts its clients.</summary>
public interface ISideLoad
{
    /// <summary>Checks a cluster that has come to rest, and reports to its verdict.</summary>
    Task Audit();
}

/// <summary>The side loads, by the names that <c>--load</c> takes.</summary>
public static class SideLoads
{
    private const int Odds = 5;

    public static IReadOnlyDictionary<string, Func<VirtualCluster, ISideLoad>> All { get; } =
        new Dictionary<string, Func<VirtualCluster, ISideLoad>>
        {
            ["search"] = static cluster => new SearchLoad(cluster),
            ["series"] = static cluster => new SeriesLoad(cluster),
            [GroupLoad.Name] = static cluster => new GroupLoad(cluster),
            [GroupChanges.Name] = static cluster => new GroupChanges(cluster),
            [ChangeLoad.Name] = static cluster => new ChangeLoad(cluster),
            [PortTransactions.Name] = static cluster => new PortTransactions(cluster),
        };

    /// <summary>Draws each by itself, so that a new one changes only the schedules that get it.</summary>
    /// <remarks>Changes of the key groups are not drawn: they keep some faults from happening.</remarks>
    public static string[] Draw(ulong seed) => [.. All.Keys.Where(name => name != GroupChanges.Name
        && new SeededRandom(name.Aggregate(seed, static (hash, letter) => (hash * 31) + letter)).Below(Odds) == 0)];
}
