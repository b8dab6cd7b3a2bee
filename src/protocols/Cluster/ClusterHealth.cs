using System;
using Hexad.Core;

namespace Hexad.Cluster;

/// <summary>
/// Whether the cluster works in this node's eyes: all slots are served (if full coverage is required), a majority of
/// the primaries can be reached, and has answered of late (<see cref="Lease"/>). A primary that comes back waits a moment before it takes
/// writes again, so that the others can tell it if it was replaced.
/// </summary>
internal sealed class ClusterHealth(ClusterState state, Lease lease)
{
    private const int WritableDelayMs = 2_000;
    private const int MinRejoinMs = 500;
    private const int MaxRejoinMs = 5_000;
    private const int NodesPerMs = 50;
    private const int WithoutLeaseMs = 1_000;

    private MonotonicMs _firstCall;
    private MonotonicMs _lastCall;
    private MonotonicMs _minoritySince;

    /// <summary>
    /// Whether to work it out now. That looks at every node, so a large cluster collects answers for a moment: a millisecond for each
    /// node while they would only extend a lease of which much is left, and less otherwise.
    /// </summary>
    public bool IsDue => state.HealthDue || (state.HasNewAnswer && state.Now - _lastCall >= CollectsMs);

    private long CollectsMs => !state.Healthy || lease.IsRunningOut ? state.Nodes.Count / NodesPerMs
        : state.Myself.ServesSlots ? Math.Min(state.Nodes.Count, state.NodeTimeoutMs / 16) : WithoutLeaseMs;

    /// <summary>Works it out anew.</summary>
    public void Update()
    {
        (state.HealthDue, state.HasNewAnswer, _lastCall) = (false, false, state.Now);
        if (_firstCall.Value == 0) _firstCall = state.Now;
        int size = state.Size = CountPrimaries();
        lease.Renew();
        if (state.Role.IsMember)
        {
            _minoritySince = default;
            Set(state.Role.Kind != MemberRole.Waiting);
            return;
        }

        bool majority = IsMajorityReachable() && !lease.HasLapsed;
        // Where nobody has slots yet there is no minority to have been in: a new cluster serves as soon as it is joined.
        if (!majority && size > 0) _minoritySince = state.Now;
        bool healthy = majority && lease.Holds && (!state.Options.ClusterRequireFullCoverage || IsCovered());
        if (healthy == state.Healthy) return;
        if (healthy && state.Myself.IsPrimary && (IsStarting() || IsRejoining() || state.Comeback.IsOpen)) return;
        Set(healthy);
    }

    /// <summary>What CLUSTER INFO reports. A durable shard serves whatever happens to the others, but clients need all slots.</summary>
    public bool IsClusterOk => state.Healthy && (!state.Role.IsMember || !state.Options.ClusterRequireFullCoverage || IsCovered());

    private void Set(bool healthy)
    {
        if (healthy == state.Healthy) return;
        state.Healthy = healthy;
        if (lease.HasLapsed) state.Log(ClusterLogLevel.Warning, "No majority of the masters has answered for a node timeout.",
            EventKind.Trouble);
        // A member of a durable shard waits in each change of its primary, also in a planned one. A stop has its own event.
        state.Log(healthy ? ClusterLogLevel.Notice : ClusterLogLevel.Warning, $"Cluster state changed: {(healthy ? "ok" : "fail")}",
            state.Role.IsMember ? EventKind.Detail : healthy ? EventKind.Change : EventKind.Trouble);
    }

    private int CountPrimaries()
    {
        int size = 0;
        foreach (ClusterNode node in state.Nodes.Each) size += node.ServesSlots ? 1 : 0;
        return size;
    }

    private bool IsMajorityReachable()
    {
        Electorate.Tally reachable = state.Voters.Count();
        foreach (ClusterNode node in state.Nodes.Each)
            if (!node.IsFailed && !node.IsSuspected) reachable.Add(node);
        return reachable.IsMajority;
    }

    private bool IsCovered()
    {
        if (state.Slots.Assigned < SlotIndex.Count) return false;
        foreach (ClusterNode node in state.Nodes.Each)
        {
            if (node.IsFailed && node.Slots.Count > 0) return false;
        }

        return true;
    }

    /// <summary>
    /// As Redis, two seconds after the start; but less when everyone who could know better has answered: a majority of
    /// the primaries, and all those replicas of ours from which alone a successor could have come.
    /// </summary>
    private bool IsStarting()
    {
        if (state.Now - _firstCall >= WritableDelayMs) return false;
        if (state.Myself.Slots.Count == 0) return true;
        Electorate.Tally heard = state.Voters.Count();
        heard.Add(state.Myself);
        foreach (ClusterNode node in state.Nodes.Each)
        {
            if (node.IsMyself) continue;
            bool answered = node.HadHealthyLink;
            if (node.Primary == state.Myself && !answered) return true;
            if (answered) heard.Add(node);
        }

        return !heard.IsMajority || state.Nodes.Count == 1;
    }

    private bool IsRejoining()
    {
        if (_minoritySince.Value == 0) return false;
        return state.Now - _minoritySince < Math.Clamp(state.NodeTimeoutMs, MinRejoinMs, MaxRejoinMs);
    }
}
