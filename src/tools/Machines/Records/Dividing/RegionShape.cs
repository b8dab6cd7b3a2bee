using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>What a <see cref="Division"/> has to know of a region.</summary>
/// <param name="Id">See <see cref="KnownRegion.Id"/>.</param>
/// <param name="Goal">Its committed goal.</param>
/// <param name="IsSharded">Whether it is neither a single shard, nor being converted.</param>
internal sealed record RegionShape(string Id, ClusterGoal Goal, bool IsSharded)
{
    /// <summary>Null if the region is not managed.</summary>
    public static RegionShape? Read(string id, NodeSession node) =>
        ClusterGoal.Parse(node.Facts.Get(ClusterGoal.Entry)) is { } goal
            ? new RegionShape(id, goal, IsShardedBy(node.Call("INFO", "cluster").Text))
            : null;

    private static bool IsShardedBy(string info) =>
        InfoText.Number(info, "cluster_single_shard") == 0 && InfoText.Number(info, "cluster_converting") == 0;

    /// <summary>This region's division, with what the others have done. Each region writes only its own goal.</summary>
    /// <param name="knownIds">All other regions.</param>
    /// <param name="heard">Those that have answered.</param>
    /// <param name="isStandby">Whether this one follows a source.</param>
    public Division? Follow(IReadOnlyCollection<string> knownIds, List<RegionShape> heard, bool isStandby)
    {
        if (Goal.Division is not { HasEnded: false } own)
            return heard.Where(_ => isStandby).Select(Adopt).OfType<Division>().FirstOrDefault() ?? Goal.Division;
        if (own.Leads)
        {
            DivisionStage?[] stages = [.. heard.Select(other => other.IsSharded ? DivisionStage.Done : other.StageOf(own.Id))];
            if (stages.Any(Division.IsCalledOff)) return own with { Elsewhere = DivisionStage.Undone };
            if (heard.Count < knownIds.Count) return own;
            return own with { Elsewhere = stages.Contains(null) ? DivisionStage.Grouping : stages.Min() };
        }

        if (heard.Find(other => other.Id == own.Leader) is { } leader)
            return own with { Elsewhere = leader.StageOf(own.Id) ?? DivisionStage.Undone };

        // A promoted region does not wait for its lost source.
        return isStandby && knownIds.Contains(own.Leader) ? own : own with { Elsewhere = DivisionStage.Undone };
    }

    private DivisionStage? StageOf(long id) => Goal.Division?.Id == id ? Goal.Division.Stage : null;

    // This region may have given up just when the leader passed its point of no return. It then begins again.
    private Division? Adopt(RegionShape other)
    {
        if (IsSharded || other.Goal.Division is not { Leads: true, WantsShardedNodes: true } leading) return null;
        if (StageOf(leading.Id) is not null && !Division.IsFinal(leading.Stage)) return null;
        return new Division(leading.Id, Shards: 1, Goal.Replicas, leading.Groups)
        {
            FormerNodeBytes = leading.FormerNodeBytes,
            Leader = other.Id,
            Elsewhere = leading.Stage,
        };
    }
}
