// SENTINEL FAILOVER, which any node accepts. That node names one replica after the other in its packets, the best first, until the
// primary has changed:
//
//   each replica that follows the primary     runs CLUSTER FAILOVER, which loses nothing
//   each replica with fit data, "forced"      runs CLUSTER FAILOVER FORCE, unless the primary answers its PING
using System.Collections.Generic;
using System.Linq;
using Hexad.Cluster;
using Hexad.Clustering;
using Hexad.Core;
using Hexad.Serving;

namespace Hexad.SingleShard;

/// <summary>Both sides of a request: the node that has got the command, and the replica that it names.</summary>
internal sealed class RequestedFailover(NodeState node, ClusterModule cluster, ShardView view)
{
    private const int AskMs = 1000, AnswerMs = 500;

    // The time limit of CLUSTER FAILOVER: the last replica may have to catch up first.
    private const int LastAskMs = 5000;

    private static readonly MonotonicMs Never = new(long.MaxValue);
    private readonly Queue<(ClusterNode Replica, bool IsForced)> _attempts = new();
    private readonly HashSet<(NodeId From, bool IsForced)> _heard = [];
    private ClusterNode? _replaced;
    private MonotonicMs _askedUntil = Never;
    private (ClusterNode Primary, MonotonicMs PingedAt)? _forced;

    /// <summary>The replica that this node asks now, or none.</summary>
    public HexId Successor { get; private set; }

    public bool IsForced { get; private set; }

    /// <summary>The number of requests that this node has accepted.</summary>
    public int Begun { get; private set; }

    /// <summary>The number of those that no replica has followed.</summary>
    public int Aborted { get; private set; }

    public MonotonicMs NextWake => _forced is var (_, at) && at + AnswerMs < _askedUntil ? at + AnswerMs : _askedUntil;

    /// <summary>Begins a failover; returns the error if it cannot.</summary>
    public string? Begin(ClusterNode primary)
    {
        if (_replaced is not null || view.Members.Any(IsAsking)) return "INPROG Failover already in progress";
        ClusterNode[] fit = [.. view.Replicas.Where(CanTakeOver)
            .OrderBy(static replica => replica.Services?.Priority ?? ShardView.DefaultPriority).ThenByDescending(view.OffsetOf)];
        ClusterNode[] linked = [.. fit.Where(replica => view.IsLinked(replica) && !view.IsDown(primary))];
        bool mayForce = !primary.IsMyself && (linked.Length > 0 || node.Now.Monotonic - primary.HeardAt > AskMs || view.IsDown(primary));
        if (fit.Length == 0 || (linked.Length == 0 && !mayForce)) return "NOGOODSLAVE No suitable replica to promote";
        if (view.Usable < view.Quorum) return view.NoQuorum;
        Invariant.That(_attempts.Count == 0);
        foreach (ClusterNode replica in linked) _attempts.Enqueue((replica, false));
        foreach (ClusterNode replica in mayForce ? fit : []) _attempts.Enqueue((replica, true));
        (_replaced, _askedUntil) = (primary, node.Now.Monotonic);
        Begun++;
        return null;
    }

    /// <summary>Goes on with this node's request, and follows those that name it.</summary>
    public void Look()
    {
        if (_replaced is not null && view.Primary != _replaced) End();
        else if (node.Now.Monotonic >= _askedUntil) AskNext();
        Hear(view.Myself.Id, Successor, IsForced);
        IReadOnlyList<ClusterNode> members = cluster.Machine.Nodes.All;
        for (int i = 0; i < members.Count; i++)
        {
            if (members[i] is not { IsMyself: false, Services: { } asking } member) continue;
            Hear(member.Id, asking.Successor, asking.IsForced);
        }

        if (_forced is not var (primary, pingedAt) || node.Now.Monotonic < pingedAt + AnswerMs) return;
        _forced = null;
        if (view.Myself.Primary == primary && primary.HeardAt < pingedAt) TakeOver(force: true);
    }

    private static bool IsAsking(ClusterNode member) => member is { IsMissing: false, Services.Successor.IsNone: false };

    private bool CanTakeOver(ClusterNode replica) => cluster.HasDataToTakeOver(replica)
        && (replica.IsMyself ? replica.MayBeElected : replica is { AcceptsHandOver: true, IsMissing: false, Link.Up: true });

    private void AskNext()
    {
        Invariant.That(_replaced is not null);
        if (_attempts.TryDequeue(out (ClusterNode Replica, bool IsForced) next))
        {
            (Successor, IsForced) = (next.Replica.Id.Value, next.IsForced);
            _askedUntil = node.Now.Monotonic + (_attempts.Count > 0 ? AskMs : LastAskMs);
            return;
        }

        cluster.Warn("SENTINEL FAILOVER has ended without a new primary. The logs of the replicas name the reason.");
        Aborted++;
        End();
    }

    private void End()
    {
        _attempts.Clear();
        (_replaced, Successor, IsForced, _askedUntil) = (null, default, false, Never);
    }

    private void Hear(NodeId from, HexId successor, bool isForced)
    {
        if (successor != view.Myself.Id.Value)
        {
            if (_heard.Count > 0) Forget(from);
        }
        else if (_heard.Add((from, isForced)) && view.Myself.Primary is { } primary)
        {
            if (isForced) Probe(primary);
            else TakeOver(force: false);
        }
    }

    private void Forget(NodeId from)
    {
        _heard.Remove((from, false));
        _heard.Remove((from, true));
    }

    private void Probe(ClusterNode primary) => _forced = cluster.Machine.Operate(node.Now, op =>
    {
        op.Ping(primary);
        return (primary, node.Now.Monotonic);
    });

    private void TakeOver(bool force)
    {
        if (cluster.BeginFailover(force) is { } error)
            cluster.Warn($"SENTINEL FAILOVER has asked this replica to take over, and it cannot: {error}");
    }
}
