using System;
using System.Collections.Generic;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>
/// The time since a run last made progress. Only what is new counts: a node that crashes again and again, or a copy of the data that
/// begins again and again, must not keep the run waiting.
/// </summary>
internal sealed class ScaleProgress
{
    private static readonly string[] Counters = ["master_sync_read_bytes", "loading_loaded_bytes"];

    private readonly HashSet<string> _reasons = [];
    private readonly Dictionary<(string Id, string Field), long> _highest = [];
    private long _timestamp = Ambient.Timestamp;

    public TimeSpan Waited => Ambient.Elapsed(_timestamp);

    public void Restart() => _timestamp = Ambient.Timestamp;

    public bool IsNew(string reason) => _reasons.Add(reason);

    /// <summary>Whether a node has received or loaded more of its data than at any earlier call.</summary>
    public bool HasMoreData(IEnumerable<ObservedNode> nodes)
    {
        bool hasMore = false;
        foreach (ObservedNode node in nodes)
        {
            foreach (string field in Counters)
            {
                long bytes = node.Info.Number(field) ?? 0;
                if (bytes <= _highest.GetValueOrDefault((node.Id, field))) continue;
                _highest[(node.Id, field)] = bytes;
                hasMore = true;
            }
        }

        return hasMore;
    }
}
