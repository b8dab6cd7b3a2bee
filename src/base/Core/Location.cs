using System.Collections.Generic;

namespace Hexad.Core;

/// <summary>Where a node runs. Whatever is spread, the members of a shard or its voters, is spread by <see cref="Crowding"/>.</summary>
/// <param name="Zone">Its <c>availability-zone</c>. All nodes without one count as a single zone.</param>
/// <param name="Machine">Its <c>cluster-machine</c>, or its address.</param>
public readonly record struct Location(string Zone, string Machine)
{
    /// <summary>What a neighbour in the zone adds to <see cref="Crowding"/>: more than any sum of neighbours on machines.</summary>
    public const long ZoneWeight = 1L << 32;

    /// <summary>A node that names no zone is also in the zone of the others on its machine.</summary>
    public bool SharesZone(Location other) =>
        Zone == other.Zone || (Machine == other.Machine && (Zone.Length == 0 || other.Zone.Length == 0));

    /// <summary>How many of the others would be lost with this node: those in its zone count first, then those on its machine.</summary>
    public long Crowding(IEnumerable<Location> others)
    {
        long crowding = 0;
        foreach (Location other in others) crowding += (SharesZone(other) ? ZoneWeight : 0) + (Machine == other.Machine ? 1 : 0);
        return crowding;
    }
}
