using System.Collections.Generic;
using Hexad.Core;

namespace Hexad.Cluster;

/// <summary>Who says, and since when last, that a node does not answer. A report is good for twice the node timeout.</summary>
internal sealed class FailureReports
{
    private Dictionary<ClusterNode, MonotonicMs>? _reports;

    /// <summary>Adds or renews a report; true if it is new.</summary>
    public bool Add(ClusterNode reporter, MonotonicMs now)
    {
        _reports ??= [];
        int before = _reports.Count;
        _reports[reporter] = now;
        return _reports.Count > before;
    }

    /// <summary>Takes a report back; true if there was one.</summary>
    public bool Remove(ClusterNode reporter) => _reports is not null && _reports.Remove(reporter);

    /// <summary>Whether a voter has a report that is still good.</summary>
    public bool HasVoter(ClusterState state) => _reports is not null && Count(state).Voters > 0;

    /// <summary>The voters among those whose report is still good.</summary>
    public Electorate.Tally Count(ClusterState state)
    {
        Electorate.Tally tally = state.Voters.Count();
        if (_reports is null) return tally;
        foreach ((ClusterNode reporter, MonotonicMs at) in _reports)
        {
            if (state.Now - at > state.NodeTimeoutMs * 2) _reports.Remove(reporter);
            else tally.Add(reporter);
        }

        if (_reports.Count == 0) _reports = null;
        return tally;
    }
}
