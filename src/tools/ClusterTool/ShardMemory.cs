using System.Collections.Generic;
using System.Linq;
using Hexad.Client;

namespace Hexad.ClusterTool;

/// <summary>The memory of the nodes of a cluster, and whether a shard has room for more keys.</summary>
public sealed class ShardMemory(IEnumerable<ClusterNode> nodes, bool allowsEviction)
{
    // The rest is for the error of the estimate, and for writes in the meantime.
    private const int FullestPercent = 95;
    private const double Megabyte = 1 << 20;

    private readonly Dictionary<string, string> _reports = [];

    /// <summary>Asks the nodes; false after an error, which is printed.</summary>
    public bool TryRead()
    {
        foreach (ClusterNode node in nodes)
        {
            if (!node.Ask(out Reply info, "INFO", "memory")) return false;
            _reports[node.Id] = info.Text;
        }

        return true;
    }

    public long DatasetBytes(string id) => Number(id, "used_memory_dataset");

    /// <summary>Describes the member of a shard that would be full with these further bytes; null if there is none.</summary>
    public string? Lack(string primaryId, double addedBytes)
    {
        // Each member of the shard may become its primary.
        ClusterNode? smallest = nodes.Where(node => (node.View.MasterId ?? node.Id) == primaryId && HasLimit(node))
            .MinBy(node => Number(node.Id, "maxmemory"));
        if (smallest is null) return null;
        long limit = Number(smallest.Id, "maxmemory");
        double needed = Number(primaryId, "used_memory") - Number(primaryId, "mem_not_counted_for_evict") + addedBytes;
        return needed <= limit / 100.0 * FullestPercent ? null
            : $"{smallest.Address} would need about {needed / Megabyte:F1} MB, which is more than {FullestPercent}% of its "
                + $"maxmemory of {limit / Megabyte:F1} MB (maxmemory-policy {Policy(smallest)})";
    }

    private bool HasLimit(ClusterNode node) => Number(node.Id, "maxmemory") > 0 && (!allowsEviction || Policy(node) == "noeviction");

    private string? Policy(ClusterNode node) => InfoText.Field(_reports[node.Id], "maxmemory_policy");

    private long Number(string id, string field) => InfoText.Number(_reports[id], field);
}
