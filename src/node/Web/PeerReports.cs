using System.Collections.Generic;
using Hexad.Cluster;
using Hexad.Clustering;
using Hexad.Core;
using Hexad.Serving;

namespace Hexad.Web;

/// <summary>The reports of all other nodes. They are asked once a second, as long as somebody looks at the dashboard.</summary>
public sealed class PeerReports(NodeState node, ServingModule serving, ClusterModule? cluster)
{
    private const int AskEveryMs = 1_000;
    private const int WatchedMs = 5_000;
    private static readonly MonotonicMs never = new(long.MaxValue);

    private readonly Dictionary<ClusterNode, IPeerReport> _reports = [];
    private MonotonicMs _watchedUntil;

    /// <summary>When to ask next.</summary>
    public MonotonicMs NextWake { get; private set; } = never;

    /// <summary>Somebody looks at the dashboard.</summary>
    public void Watch()
    {
        _watchedUntil = node.Now.Monotonic + WatchedMs;
        if (NextWake == never) NextWake = node.Now.Monotonic;
    }

    /// <summary>The report of a node; null if it was not asked yet.</summary>
    public IPeerReport? Of(ClusterNode peer) => _reports.GetValueOrDefault(peer);

    /// <summary>Asks all nodes, if it is time.</summary>
    public void Tick(ReportCalls? calls)
    {
        if (node.Now.Monotonic < NextWake) return;
        bool isWatched = node.Now.Monotonic < _watchedUntil;
        NextWake = isWatched ? node.Now.Monotonic + AskEveryMs : never;
        foreach ((ClusterNode peer, IPeerReport report) in _reports)
        {
            bool isCalled = calls!.Reaches(peer);
            bool fits = report is PeerReport direct ? !isCalled && direct.At == PeerReport.AddressOf(node, peer) : isCalled;
            if (isWatched && fits && cluster!.Machine.Nodes.Find(peer.Id) == peer) continue;
            report.Close();
            _reports.Remove(peer);
        }

        if (!isWatched || cluster is not { IsStarted: true }) return;
        foreach (ClusterNode peer in cluster.Machine.Nodes.All)
        {
            if (peer.IsMyself || peer.InHandshake || !peer.IsReachable) continue;
            if (calls!.Reaches(peer) && Of(peer) is null) _reports[peer] = new CalledReport(node, calls, peer);
            if (Of(peer) is { } report and not PeerReport { IsClosed: true }) report.Ask();
            else _reports[peer] = new PeerReport(node, serving, peer, before: Of(peer));
        }
    }
}
