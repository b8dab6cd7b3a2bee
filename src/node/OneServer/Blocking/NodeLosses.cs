using System.Collections.Generic;
using System.Linq;
using Hexad.Calls;
using Hexad.Cluster;
using Hexad.Core;
using Hexad.SingleShard;

namespace Hexad.OneServer;

/// <summary>Notices that another node has failed, restarted or been replaced without notice: any client may have got errors.</summary>
internal sealed class NodeLosses(Redelivery taken)
{
    private const int PollEveryMs = 50, HandOverMs = 10_000, RejoinMs = 10_000;
    private readonly Dictionary<NodeId, string?> _stoppedRuns = [];
    private readonly Dictionary<NodeId, MonotonicMs> _handsOverUntil = [], _rejoinsUntil = [];
    private Dictionary<ClusterNode, (string? Token, int? FirstSlot)> _living = [], _before = [];
    private MonotonicMs _nextPoll;

    /// <summary>The present process of a node has announced its exit.</summary>
    public void ExpectExit(ClusterNode node)
    {
        _stoppedRuns[node.Id] = node.CallToken;
        _rejoinsUntil.Remove(node.Id);
    }

    /// <summary>A primary has announced a hand-over.</summary>
    public void ExpectHandOver(ClusterNode node, MonotonicMs now) => _handsOverUntil[node.Id] = now + HandOverMs;

    /// <summary>Whether one has been lost since the last time.</summary>
    public bool Poll(CallsModule calls, MonotonicMs now, long nodeTimeoutMs)
    {
        if (now < _nextPoll) return false;
        (_nextPoll, _before, _living) = (now + PollEveryMs, _living, _before);
        _living.Clear();
        for (int i = 0; i < calls.Nodes.Count; i++)
        {
            ClusterNode node = calls.Nodes[i];
            if (node.CallToken is not null && _stoppedRuns.TryGetValue(node.Id, out string? stopped) && node.CallToken != stopped)
                _rejoinsUntil.TryAdd(node.Id, now + RejoinMs);
            if (!node.IsMissing || (IsRejoining(node, now) && now - node.HeardAt < nodeTimeoutMs))
                _living[node] = (node.CallToken, node.ServesSlots ? node.Slots.Next(0, present: true) : null);
        }

        foreach ((ClusterNode node, (string? token, int? firstSlot)) in _before)
        {
            // Calls for slots that nobody has taken over fail, whether or not the exit was announced.
            if (node is { IsMissing: true, ServesSlots: true }) return true;
            if (node.IsMyself || (token is not null && _stoppedRuns.GetValueOrDefault(node.Id) == token)) continue;
            if ((node.IsMissing && !_living.ContainsKey(node)) || (token is not null && node.CallToken != token)) return true;
            if (firstSlot is not { } slot || node.ServesSlots || now < _handsOverUntil.GetValueOrDefault(node.Id)) continue;
            // A successor had no slots, unlike the target of the last move out of a shard.
            if (calls.OwnerOf(slot) is not { } owner || _before.GetValueOrDefault(owner).FirstSlot is null) return true;
        }

        return false;
    }

    // A node that has yet to reconnect to a restarted one still reports it as failed, with the votes from the time of its stop.
    // The report can also be true, so it counts if a worker has entered there.
    private bool IsRejoining(ClusterNode node, MonotonicMs now) =>
        node is { ServesSlots: false, Link.Up: true } && now < _rejoinsUntil.GetValueOrDefault(node.Id)
        && !taken.HandedOut.Any(element => element.Origin == node);
}
