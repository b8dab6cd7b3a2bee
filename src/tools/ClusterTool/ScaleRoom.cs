using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>Estimates whether the shards that get slots have memory for their keys. It changes nothing.</summary>
internal sealed class ScaleRoom(ScaleRound round, bool allowsEviction)
{
    private readonly ShardMemory _memory = new(round.Members, allowsEviction);
    private readonly Dictionary<string, long[]> _loads = [];

    /// <summary>False after an error, which is printed. <paramref name="lack"/> describes a node that would be full, or is null.</summary>
    public bool TryCheck(RebalancePlan plan, out string? lack)
    {
        lack = null;
        if (!_memory.TryRead()) return false;
        foreach (IGrouping<string, BalancingMove> moves in plan.Moves.GroupBy(static move => move.TargetId))
        {
            if (_memory.Lack(moves.Key, moves.Sum(move => _memory.DatasetBytes(move.SourceId))) is null) continue;
            if (!moves.All(move => TryReadLoads(move.SourceId))) return false;
            if ((lack = _memory.Lack(moves.Key, moves.Sum(Bytes))) is not null) break;
        }

        return true;
    }

    private bool TryReadLoads(string id) =>
        _loads.ContainsKey(id) || SlotLoads.TryRead(round.To(id), inBytes: true, _loads[id] = new long[Layout.SlotCount]);

    /// <summary>The samples only give the share of the slots: the source knows its total exactly.</summary>
    private double Bytes(BalancingMove move)
    {
        long[] loads = _loads[move.SourceId];
        return (double)move.Slots.Sum(slot => loads[slot]) / Math.Max(1, loads.Sum()) * _memory.DatasetBytes(move.SourceId);
    }
}
