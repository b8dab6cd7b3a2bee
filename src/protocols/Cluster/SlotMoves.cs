using System.Collections.Generic;
using System.Text;
using Hexad.Core;
using Hexad.Wire.Bus;

namespace Hexad.Cluster;

/// <summary>
/// The slots that a shard moves key by key (CLUSTER SETSLOT MIGRATING and IMPORTING), as text. A primary sends it to its replicas, so that
/// one that replaces it continues, and redirects clients to the keys that have already been moved.
/// </summary>
internal static class SlotMoves
{
    /// <summary>All moves: <c>&gt;TARGET:SLOTS</c> and <c>&lt;SOURCE:SLOTS</c>, with semicolons between them.</summary>
    public static string Describe(SlotMap map)
    {
        if (!map.IsMoving) return "";
        var moves = new SortedDictionary<string, SlotSet>(System.StringComparer.Ordinal);
        foreach ((int slot, ClusterNode target) in map.Migrating) Add($">{target.Id}", slot);
        foreach ((int slot, ClusterNode source) in map.Importing) Add($"<{source.Id}", slot);
        var text = new StringBuilder();
        foreach ((string peer, SlotSet slots) in moves)
            text.Append(text.Length > 0 ? ";" : "").Append(peer).Append(':').Append(slots.Describe(','));
        return text.ToString();

        void Add(string peer, int slot)
        {
            if (!moves.TryGetValue(peer, out SlotSet? slots)) moves.Add(peer, slots = new SlotSet());
            slots.Add(slot);
        }
    }

    /// <summary>Replaces the moves by those that <see cref="Describe"/> has written; what cannot be read is left out.</summary>
    public static void Take(SlotMap map, NodeTable nodes, string text)
    {
        map.StopAllMoves();
        if (text.Length == 0) return;
        foreach (string move in text.Split(';'))
        {
            int colon = move.IndexOf(':', System.StringComparison.Ordinal);
            if (colon < 1 || !HexId.TryParse(move[1..colon], out HexId id) || nodes.Find(new NodeId(id)) is not { } peer) continue;
            if (SlotSet.Parse(move[(colon + 1)..], ',') is not { } slots) continue;
            for (int slot = slots.Next(0, present: true); slot < SlotIndex.Count; slot = slots.Next(slot + 1, present: true))
            {
                if (move[0] == '>') map.SetMigrating(slot, peer);
                else map.SetImporting(slot, peer);
            }
        }
    }
}
