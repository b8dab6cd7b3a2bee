using System;
using System.Linq;
using Hexad.Client;

namespace Hexad.ClusterTool;

/// <summary>With one or two asynchronous shards, a list of nodes votes. A node that has left stays in it for half a minute.</summary>
internal static class SmallCluster
{
    private const int PatienceMs = 60_000;

    /// <summary>The voters in a reply to CLUSTER INFO; none if the primaries vote.</summary>
    public static string[] Voters(Reply info) => ListIn(info, "cluster_voters");

    /// <summary>Waits until a majority of the voters would be left without a node; false after an error, which is printed.</summary>
    public static bool AwaitSpareVote(ClusterMap map, ClusterNode leaving, ClusterLog log)
    {
        ClusterNode[] primaries = [.. map.Masters.Where(static master => master.Slots.Count > 0 && !DurableShards.Has(master))];
        bool IsNeededIn(string[] voters) =>
            voters.Contains(leaving.Id) && voters.Count(id => id != leaving.Id && map.Find(id) is not null) <= voters.Length / 2;

        // Until a new list is settled, the former one needs a majority too.
        bool IsNeededBy(ClusterNode primary) => primary.TryRequest(out Reply info, out _, "CLUSTER", "INFO")
            && (IsNeededIn(Voters(info)) || IsNeededIn(ListIn(info, "cluster_former_voters")));
        if (!primaries.Any(IsNeededBy)) return true;
        log.Step(">>> Waiting until the cluster has replaced the voters that are gone...");
        if (Polling.Until(() => !primaries.Any(IsNeededBy), PatienceMs)) return true;
        log.Bad($"[ERR] Without {leaving.Address}, no majority of the voters is left, and the cluster would stop. Bring the others back.");
        return false;
    }

    private static string[] ListIn(Reply info, string field) =>
        (InfoText.Field(info.Text, field) ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries);
}
