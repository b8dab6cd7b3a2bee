// No client that was sent to the primary may stay on a replica. Sentinels and load balancers learn of a failover later than the node
// that it demotes, so one disconnection is not enough:
//
//   serves ──▶ does not serve ──▶ is a replica ──▶ no member names it any more ──▶ 1 s later ──▶ 10 s later
//              all clients go     all clients go                                   all clients go
//              └────────────────────── a client that is refused for the node's role goes at once ──────────┘
//
// In a planned handover, all this begins when the sentinels have announced the successor (SuccessorWatch).
using System;
using System.Collections.Generic;
using Hexad.Cluster;
using Hexad.Clustering;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.SingleShard;

/// <summary>Disconnects the clients that may take this node for the primary. As with Sentinel, they then look for it again.</summary>
internal sealed class FormerPrimary
{
    // Clients that have just been given this address need some time to connect.
    private const int ConnectMs = 1000, LateWriteMs = 10_000;

    private readonly NodeState _node;
    private readonly ServingModule _serving;
    private readonly ClusterModule _cluster;
    private readonly SuccessorWatch _successor;
    private readonly List<Session> _refused = [];
    private readonly HashSet<Session> _loggingIn = [];
    private MonotonicMs? _namedAt;
    private bool _isLastDue;
    private bool _wasReplica;

    public FormerPrimary(NodeState node, ServingModule serving, ClusterModule cluster)
    {
        (_node, _serving, _cluster) = (node, serving, cluster);
        _successor = new SuccessorWatch(node, serving.Handover, cluster);
        serving.Refusals.RefusedForRole = session =>
        {
            if (_node.Now.Monotonic - _namedAt < LateWriteMs && (_refused.Count == 0 || _refused[^1] != session)) _refused.Add(session);
        };
    }

    public MonotonicMs NextWake => _successor.NextWake;

    /// <summary>At the end of a batch.</summary>
    public void Look(bool isServing)
    {
        if (_successor.TryRelease(isServing)) Stopped();
        if (_successor.IsHolding) return;
        bool isReplica = _cluster.Machine.Myself.IsReplica;
        if (isServing) (_namedAt, _isLastDue) = (null, false);
        else if (MayBeNamed()) (_namedAt, _isLastDue) = (_node.Now.Monotonic, true);
        bool isLast = _isLastDue && _node.Now.Monotonic - _namedAt >= ConnectMs;
        if (isLast || (_isLastDue && isReplica && !_wasReplica)) DisconnectApplications();
        (_isLastDue, _wasReplica) = (_isLastDue && !isLast, isReplica);
        if (_refused.Count + _loggingIn.Count == 0) return;
        foreach (Session session in _refused)
            if (!isServing) Disconnect(session);
        _refused.Clear();
        foreach (Session session in _loggingIn)
            if (isServing || session.IsClosing || TryDecide(session)) _loggingIn.Remove(session);
    }

    /// <summary>The node has stopped serving.</summary>
    public void Stopped()
    {
        if (_successor.TryHold()) return;
        (_namedAt, _isLastDue, _wasReplica) = (_node.Now.Monotonic, true, _cluster.Machine.Myself.IsReplica);
        DisconnectApplications();
    }

    public void Disconnect(Func<Session, bool> isConcerned)
    {
        foreach (Session session in _serving.Sessions.ToArray())
            if (isConcerned(session)) Disconnect(session);
    }

    // An operator keeps the connection, and sees what the command has done. Applications send CONFIG GET and the like, too.
    private static bool IsOperator(Session session) => session.Link?.Listener is not { LeadsToPrimary: true } && session.Db.Index == 0
        && ((session.Flags & (SessionFlags.SeesCluster | SessionFlags.Monitor)) != 0
            || (session.LastCommand is { } last && (last.Flags & Flags.Admin) != 0
                && (last.Group == Group.Cluster || (session.Flags & SessionFlags.Blocked) != 0)));

    private void DisconnectApplications()
    {
        foreach (Session session in _serving.Sessions.ToArray())
            if (!TryDecide(session)) _loggingIn.Add(session);
    }

    // Disconnects an application. False if only the login will show whether it is one.
    private bool TryDecide(Session session)
    {
        if (_serving.Sessions.MayBeMachineTool(session)) return (session.Flags & SessionFlags.Unauthenticated) == 0;
        Disconnect(session);
        return true;
    }

    private void Disconnect(Session session)
    {
        if (session.IsClient && !IsOperator(session)) _serving.Sessions.Dismiss(session);
    }

    // A member that is cut off names its last primary until it has missed the majority, which takes less than two node timeouts.
    private bool MayBeNamed()
    {
        ClusterMachine machine = _cluster.Machine;
        if (machine.Myself.ServesSlots || machine.IsTakenForMember) return true;
        IReadOnlyList<ClusterNode> members = machine.Myself.Replicas;
        for (int i = 0; i < members.Count; i++)
            if (_node.Now.Monotonic - members[i].HeardAt < 2 * _node.Options.ClusterNodeTimeoutMs) return true;
        return false;
    }
}
