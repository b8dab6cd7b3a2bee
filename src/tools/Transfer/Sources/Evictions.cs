using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Transfer;

/// <summary>The keys that the primaries of a cluster have evicted since this was created.</summary>
internal sealed class Evictions(ClusterMap map)
{
    private readonly Dictionary<ClusterNode, long> _before = map.Masters.ToDictionary(static master => master, TotalOf);
    private readonly HashSet<ClusterNode> _limited = [.. map.Masters.Where(static master => Number(master, "memory", "maxmemory") > 0)];

    /// <summary>Asks all primaries.</summary>
    public long Count() => _before.Keys.Sum(CountOn);

    /// <summary>Asks one primary, if it had a <c>maxmemory</c>.</summary>
    public bool HaveBegunOn(ClusterNode master) => _limited.Contains(master) && CountOn(master) > 0;

    private static long TotalOf(ClusterNode master) => Number(master, "stats", "evicted_keys");

    private static long Number(ClusterNode master, string section, string field) =>
        master.TryRequest(out Reply info, out _, "INFO", section) ? InfoText.Number(info.Text, field) : 0;

    private long CountOn(ClusterNode master) => Math.Max(0, TotalOf(master) - _before[master]);
}
