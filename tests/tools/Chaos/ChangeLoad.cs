using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Traffic;
using Hexad.Traffic.Changes;

namespace Hexad.Chaos;

internal sealed record ChangeCounts(int Writes, long Changes, int Eras);

/// <summary>
/// Writers and a reader of the stream of changes. No fault of a run deletes a file, and each meets a cluster at rest, so none excuses a
/// gap. Only a takeover may begin a new era.
/// </summary>
internal sealed class ChangeLoad
{
    private static readonly long[] TimeoutsUs = [500_000, 500_000, 500_000, 2_000_000, 2_000_000, ChangeTraffic.AuditTimeoutUs];
    private readonly Cluster _cluster;
    private readonly ChangeTraffic _traffic;
    private int _auditedTakeovers, _eras = 1;
    private long _earlierChanges;

    public ChangeLoad(Cluster cluster, Workload beside, int seed)
    {
        (_cluster, _traffic) = (cluster, new ChangeTraffic(beside, (ulong)seed + 1, IsExcused));
        string[] primaryPorts = [.. cluster.Servers.Select(static server => $"{server.Endpoint.Host}:{server.PrimaryPort}")];
        string[] allPorts = [.. primaryPorts, .. cluster.Servers.Select(static server => server.Address)];
        foreach (long timeoutUs in TimeoutsUs) Clients.Add(transport => _traffic.NewWriter(transport, () => primaryPorts, timeoutUs));
        Clients.Add(transport => _traffic.NewReader(transport, () => allPorts));
    }

    public List<Func<ITransport, IClient>> Clients { get; } = [];

    public List<string> Violations => _traffic.Violations;

    public ChangeCounts Counts => new(_traffic.Writes.Count(static write => write.Outcome == Histories.Outcome.Acknowledged),
        _earlierChanges + (_traffic.Reading?.Changes.Count ?? 0), _eras);

    /// <summary>Checks a cluster at rest: the reader has each acknowledged write once and in order, and nothing else.</summary>
    public void Audit(SocketLoad clients)
    {
        using (clients.Hold()) _traffic.BeginAudit();
        _cluster.Await(() =>
        {
            using (clients.Hold()) return _traffic.TryEndAudit() ? null : $"the reader of changes stays at {_traffic.Reading?.Position}";
        });
        using (clients.Hold()) _auditedTakeovers = _cluster.Takeovers;
    }

    private bool IsExcused(Break found)
    {
        if (found.IsGap) return false;
        (_eras, _earlierChanges) = (_eras + 1, _earlierChanges + _traffic.Reading!.Changes.Count);
        return _cluster.Takeovers > _auditedTakeovers;
    }
}
