using System.Collections.Generic;
using System.Linq;

namespace Hexad.ClusterTool;

/// <summary>
/// The moves of a <c>reshard</c> or <c>rebalance</c> in its <see cref="StateFile"/>: a line <c>slot source target</c> for each. The file
/// does not change while the moves are carried out, because the cluster itself shows which are done.
/// </summary>
public sealed class MoveRecord(ClusterRequest request, ClusterMap map, ClusterLog log)
{
    private readonly StateFile _file = new(request, log, [map.Identity, request.From, request.To, request.Slots.ToString(), request.By,
        request.ThresholdPercent.ToString(), request.UseEmptyMasters.ToString(), .. request.Weights]);

    /// <summary>See <see cref="StateFile.FilePath"/>.</summary>
    public string? FilePath => _file.FilePath;

    /// <summary>
    /// The moves that an interrupted run has left; null if there was none, or if its moves no longer fit the cluster.
    /// </summary>
    public List<SlotMove>? Load()
    {
        if (!_file.Exists) return null;
        var moves = new List<SlotMove>();
        foreach (string line in _file.Read())
        {
            if (line.Split(' ') is not [var slotText, var sourceId, var targetId] || !int.TryParse(slotText, out int slot)) return null;
            if (map.Find(sourceId) is not { } source || map.Find(targetId) is not { IsReplica: false } target) return null;
            if (!source.Slots.Has(slot) && !target.Slots.Has(slot)) return null;
            if (source.Slots.Has(slot)) moves.Add(new SlotMove(slot, source, target));
        }

        return moves;
    }

    /// <summary>Records the moves before the first one starts.</summary>
    public void Save(IEnumerable<SlotMove> moves) =>
        _file.Write(moves.Select(static move => $"{move.Slot} {move.Source.Id} {move.Target.Id}"));

    /// <summary>Deletes the record when all moves are done.</summary>
    public void Delete() => _file.Delete();
}
