using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;

namespace Hexad.ClusterTool;

/// <summary>Estimates whether the shards that get slots have memory for their keys. It changes nothing.</summary>
internal sealed class ScaleRoom(ScaleSurvey survey, bool allowsEviction)
{
    // The rest is for the error of the estimate, and for writes during the move.
    private const int FullestPercent = 95;
    private const double Megabyte = 1 << 20;

    private readonly Dictionary<string, string> _reports = [];
    private readonly Dictionary<string, long[]> _loads = [];

    /// <summary>False after an error, which is printed. <paramref name="lack"/> describes a node that would be full, or is null.</summary>
    public bool TryCheck(RebalancePlan plan, out string? lack)
    {
        lack = null;
        foreach (ClusterNode node in survey.Members)
        {
            if (!node.Ask(out Reply info, "INFO", "memory")) return false;
            _reports[node.Id] = info.Text;
        }

        foreach (IGrouping<string, BalancingMove> moves in plan.Moves.GroupBy(static move => move.TargetId))
        {
            // Each member of the shard may become its primary.
            ClusterNode? smallest = survey.Members.Where(node => (node.View.MasterId ?? node.Id) == moves.Key && HasLimit(node))
                .MinBy(node => Number(node.Id, "maxmemory"));
            if (smallest is null) continue;
            long limit = Number(smallest.Id, "maxmemory");
            double room = limit / 100.0 * FullestPercent;
            double needed = Number(moves.Key, "used_memory") - Number(moves.Key, "mem_not_counted_for_evict");
            if (needed + moves.Sum(move => Number(move.SourceId, "used_memory_dataset")) <= room) continue;
            if (!moves.All(move => TryReadLoads(move.SourceId))) return false;
            needed += moves.Sum(Bytes);
            if (needed <= room) continue;
            lack = $"{smallest.Address} would need about {needed / Megabyte:F1} MB, which is more than {FullestPercent}% of its "
                + $"maxmemory of {limit / Megabyte:F1} MB (maxmemory-policy {Policy(smallest)})";
            break;
        }

        return true;
    }

    private bool HasLimit(ClusterNode node) => Number(node.Id, "maxmemory") > 0 && (!allowsEviction || Policy(node) == "noeviction");

    private string? Policy(ClusterNode node) => InfoText.Field(_reports[node.Id], "maxmemory_policy");

    private long Number(string id, string field) => InfoText.Number(_reports[id], field);

    private bool TryReadLoads(string id) =>
        _loads.ContainsKey(id) || SlotLoads.TryRead(survey.Member(id), inBytes: true, _loads[id] = new long[Layout.SlotCount]);

    /// <summary>The samples only give the share of the slots: the source knows its total exactly.</summary>
    private double Bytes(BalancingMove move)
    {
        long[] loads = _loads[move.SourceId];
        return (double)move.Slots.Sum(slot => loads[slot]) / Math.Max(1, loads.Sum()) * Number(move.SourceId, "used_memory_dataset");
    }
}
