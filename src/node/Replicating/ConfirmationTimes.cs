// On the primary of a durable shard: the time from sending writes to a replica until it confirms them. That is a round trip, the execution
// on the replica, and with appendfsync always its sync. It needs nothing new of the replica, so it works with any release.
//
// Pings are not timed. They need no sync, and would hide a slow disk in a shard that mostly reads.
using System.Collections.Generic;

using Hexad.Core;
using Hexad.Replication;
using Hexad.Serving;

namespace Hexad.Replicating;

/// <summary>A histogram for each replica, from its first confirmation to the end of its connection.</summary>
public sealed class ConfirmationTimes
{
    private readonly NodeState _node;
    private readonly ServingModule _serving;
    private readonly Dictionary<long, TimedReplica> _bySession = [];
    private long _sentChanges;

    internal ConfirmationTimes(NodeState node, ServingModule serving)
    {
        (_node, _serving) = (node, serving);
        serving.Sessions.Ended += session => _bySession.Remove(session.Id);
        serving.StatisticsReset += Reset;
    }

    /// <summary>Lines of INFO latency.</summary>
    public void AddInfo(InfoText text)
    {
        int index = 0;
        foreach (TimedReplica timed in _bySession.Values)
        {
            string replica = $"id={timed.Id},ip={timed.Replica.KnownAddress},port={timed.Replica.Port}";
            text.Line($"latency_confirm{index++}", $"{replica},{timed.Histogram.Describe(_node.Now.Monotonic)}");
        }
    }

    /// <summary>The replicas are sent the stream up to this offset.</summary>
    internal void Sent(ReplicationOffset end)
    {
        if (_sentChanges == _serving.Services.Changes) return;
        _sentChanges = _serving.Services.Changes;
        foreach (TimedReplica timed in _bySession.Values) timed.Timer.Start(end, _serving.Dispatcher.Clock.LatestUs);
    }

    /// <summary>A replica has confirmed the stream up to this offset.</summary>
    internal void Confirmed(Replica replica, NodeId id, ReplicationOffset offset)
    {
        if (_bySession.TryGetValue(replica.Number, out TimedReplica? timed)) timed.Timer.Stop(offset, _node.Now, timed.Histogram);
        else _bySession.Add(replica.Number, new TimedReplica(replica, id));
    }

    private void Reset()
    {
        foreach (TimedReplica timed in _bySession.Values) timed.Histogram = new WaitHistogram();
    }

    private sealed record TimedReplica(Replica Replica, NodeId Id)
    {
        public OffsetTimer Timer { get; } = new();

        public WaitHistogram Histogram { get; set; } = new();
    }
}
