using System.Collections.Generic;
using System.Linq;
using Hexad.Core;

namespace Hexad.Control;

/// <summary>
/// Rates how the nodes of each shard are distributed over machines: 10000 for each replica on the machine of its primary, 1 for each
/// replica on the machine of another replica. 0 is perfect. Random swaps of replicas, unless they increase the score, quickly find a good
/// distribution.
/// </summary>
public static class AntiAffinity
{
    private const int TriesPerNode = 500;
    private const int SameAsMaster = 10_000;

    /// <summary>The score of a distribution.</summary>
    public static int Score(IReadOnlyList<PlannedNode> nodes) => Neighbours(nodes).Sum(group => Score(group));

    /// <summary>Whether a score means that a replica is on the machine of its primary.</summary>
    public static bool SharesWithMaster(int score) => score >= SameAsMaster;

    /// <summary>Swaps replicas between primaries until the score is 0, or a limit is reached; returns the score.</summary>
    public static int Optimize(IReadOnlyList<PlannedNode> nodes, SeededRandom random)
    {
        List<PlannedNode> replicas = nodes.Where(n => n.Master is not null).ToList();
        int score = Score(nodes);
        for (int tries = TriesPerNode * nodes.Count; tries > 0 && score > 0 && replicas.Count > 1; tries--)
        {
            List<PlannedNode> offenders = Offenders(nodes);
            PlannedNode first = offenders[random.Below(offenders.Count)];
            PlannedNode second = replicas[random.Below(replicas.Count)];
            if (first == second) continue;
            (first.Master, second.Master) = (second.Master, first.Master);
            int swapped = Score(nodes);

            // Equal scores are accepted, because the best distribution may need several swaps.
            if (swapped > score) (first.Master, second.Master) = (second.Master, first.Master);
            else score = swapped;
        }

        return score;
    }

    /// <summary>Groups of nodes of the same shard on the same machine.</summary>
    private static IEnumerable<List<PlannedNode>> Neighbours(IReadOnlyList<PlannedNode> nodes) =>
        nodes.GroupBy(n => (n.Machine, Shard: (n.Master ?? n).Id)).Select(g => g.ToList()).Where(g => g.Count > 1);

    private static int Score(List<PlannedNode> group) =>
        group.Any(n => n.Master is null) ? SameAsMaster * (group.Count - 1) : group.Count;

    private static List<PlannedNode> Offenders(IReadOnlyList<PlannedNode> nodes) =>
        Neighbours(nodes).Select(group => group.First(n => n.Master is not null)).ToList();
}
