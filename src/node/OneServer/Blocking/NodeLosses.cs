using System.Collections.Generic;
using Hexad.Cluster;
using Hexad.Core;

namespace Hexad.OneServer;

/// <summary>Notices that another node has failed, restarted or been replaced: clients anywhere may have got errors from that.</summary>
internal sealed class NodeLosses
{
    private const int PollEveryMs = 50;
    private Dictionary<ClusterNode, (string? Token, bool ServesSlots)> _living = [], _before = [];
    private MonotonicMs _nextPoll;

    /// <summary>Whether one has been lost since the last time.</summary>
    public bool Poll(IReadOnlyList<ClusterNode> nodes, MonotonicMs now)
    {
        if (now < _nextPoll) return false;
        (_nextPoll, _before, _living) = (now + PollEveryMs, _living, _before);
        _living.Clear();
        for (int i = 0; i < nodes.Count; i++)
            if (nodes[i] is { IsMyself: false, IsMissing: false } node) _living[node] = (node.CallToken, node.ServesSlots);
        foreach ((ClusterNode node, (string? token, bool servedSlots)) in _before)
            if (node.IsMissing || (token is not null && node.CallToken != token) || (servedSlots && !node.ServesSlots)) return true;
        return false;
    }
}
