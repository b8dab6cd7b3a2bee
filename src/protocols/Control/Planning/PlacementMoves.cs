using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Control;

/// <summary>
/// Finds the moves after which the loss of a zone or a machine stops fewer shards. It moves nothing only for an even spread, since each
/// move of a replica is a full copy. Each method goes on from the result of those that were called before.
/// </summary>
internal sealed class PlacementMoves(IReadOnlyList<PlacedShard> shards, bool hasZones)
{
    // The primary of each shard comes first.
    private readonly List<List<ObservedNode>> _shards =
        [.. shards.Select(static shard => shard.Copies.OrderBy(node => node != shard.Primary).ToList())];

    private bool[] Levels => hasZones ? [true, false] : [false];

    /// <summary>Replicas with their new primaries. In an exchange, the copy that adds nothing to its shard goes first.</summary>
    public List<(ObservedNode Replica, ObservedNode Primary)> Replicas()
    {
        var moves = new List<(ObservedNode, ObservedNode)>();
        for (int before = -1; before != moves.Count;)
        {
            before = moves.Count;
            for (int i = 0; i < _shards.Count; i++)
                if (_shards[i].Count > 1 && Exposure(_shards[i]) > 0) Mend(_shards[i], moves);
        }

        return moves;
    }

    /// <summary>The replicas that should become primaries, so that no zone or machine has half of those, which vote.</summary>
    public List<ObservedNode> Failovers()
    {
        int most = (_shards.Count - 1) / 2;
        foreach (bool isZone in Levels)
        {
            Dictionary<List<ObservedNode>, ObservedNode> primaries = _shards.ToDictionary(static shard => shard, static shard => shard[0]);
            int Count(FailureDomain domain) => primaries.Values.Count(domain.Has);
            FailureDomain Fullest() => primaries.Values.CountBy(node => FailureDomain.Of(node, isZone)).MaxBy(static d => d.Value).Key;
            while (Fullest() is var fullest && Count(fullest) > most && Chain(fullest, primaries, to => Count(to) < most, []) is { } chain)
                foreach ((List<ObservedNode> shard, ObservedNode successor) in chain) primaries[shard] = successor;
            // Once the zones are safe, so are the machines in them.
            if (Count(Fullest()) <= most) return [.. _shards.Select(shard => primaries[shard]).Except(_shards.Select(static s => s[0]))];
        }

        return [];
    }

    /// <summary>Failovers that take a primary out of a domain, and end in one that has room. Those between keep their numbers.</summary>
    private List<(List<ObservedNode> Shard, ObservedNode Successor)>? Chain(
        FailureDomain from, Dictionary<List<ObservedNode>, ObservedNode> primaries, Func<FailureDomain, bool> hasRoom,
        HashSet<FailureDomain> visited)
    {
        visited.Add(from);
        foreach ((List<ObservedNode> shard, ObservedNode successor, FailureDomain to) in _shards.Where(shard => from.Has(primaries[shard]))
            .SelectMany(shard => shard.Select(node => (shard, node, To: FailureDomain.Of(node, from.IsZone))))
            .OrderByDescending(step => hasRoom(step.To)))
        {
            if (visited.Contains(to)) continue;
            if ((hasRoom(to) ? [] : Chain(to, primaries, hasRoom, visited)) is { } rest) return [.. rest, (shard, successor)];
        }

        return null;
    }

    /// <summary>Takes a replica of a larger shard, or else exchanges one.</summary>
    private void Mend(List<ObservedNode> shard, List<(ObservedNode, ObservedNode)> moves)
    {
        foreach (List<ObservedNode> other in _shards.Where(other => other != shard).OrderByDescending(static other => other.Count))
        {
            ObservedNode[] given = other.Count > shard.Count ? [] : [shard[^1]];
            foreach (ObservedNode taken in other.Skip(1))
            {
                List<ObservedNode> mended = [.. shard.Except(given), taken], rest = [.. other.Where(node => node != taken), .. given];
                if (Exposure(mended) >= Exposure(shard) || Exposure(rest) > Exposure(other)) continue;
                moves.AddRange([.. given.Select(node => (node, other[0])), (taken, shard[0])]);
                (_shards[_shards.IndexOf(shard)], _shards[_shards.IndexOf(other)]) = (mended, rest);
                return;
            }
        }
    }

    /// <summary>1 if a zone has all of these nodes, and 1 more if a machine has.</summary>
    private int Exposure(List<ObservedNode> shard) => Levels.Count(isZone => shard.TrueForAll(FailureDomain.Of(shard[0], isZone).Has));
}
