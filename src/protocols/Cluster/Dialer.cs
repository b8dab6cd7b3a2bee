// A TLS handshake costs both machines as much as hundreds of pings. Where processor time is short, handshakes delay each other and all
// answers. If late links were simply opened again, that work would feed itself, and none might ever finish. So with tls-cluster:
//
//   no link ─▶ queued ─▶ connecting ─▶ accepted: TLS, greeting, first PING ─▶ answered
//      ▲                 └─── only a few at a time ───────────────┬───────┘
//      └── a pause, which doubles ◀── closed by the peer, or after half a minute
//
// An answered link gets more time for its next answer if the last ones were slow. None of this changes when a silent node is suspected.
using System;
using System.Collections.Generic;
using Hexad.Core;

namespace Hexad.Cluster;

/// <summary>Decides when a link to another node is opened, and how much time a slow one gets.</summary>
internal sealed class Dialer(ClusterState state)
{
    private const int FirstPauseMs = 100, MaxPauseDoublings = 4;
    private const int MaxPatienceMs = 30_000;

    // A link's timeout is at least this multiple of a recent answer's time.
    private const int PatienceFactor = 8;

    // The limit grows with the cluster, so that the round trips to hundreds of nodes do not add up.
    private const int MinOpeningLimit = 4, NodesPerOpening = 8;

    // For how long a link counts towards that limit. Unreachable machines and stopped processes cost nothing, and must not block others.
    private const int ConnectingCountsMs = 100, AcceptedCountsMs = 5_000;

    private readonly Queue<ClusterNode> _queue = new();
    private readonly HashSet<ClusterNode> _queued = [];
    private readonly List<ClusterLink> _opening = [];

    private bool UsesTls => state.Options.TlsCluster;

    private int OpeningLimit => Math.Max(MinOpeningLimit, state.Nodes.Count / NodesPerOpening);

    /// <summary>Opens a link to a node that has none, if it is time, or queues the node.</summary>
    public void Connect(ClusterNode node)
    {
        if (!NeedsLink(node)) return;
        if (!UsesTls || IsUrgent(node))
        {
            Open(node);
        }
        else if (_queued.Add(node))
        {
            _queue.Enqueue(node);
            OpenQueued();
        }
    }

    /// <summary>Opens links to queued nodes, up to the limit.</summary>
    public void OpenQueued()
    {
        if (_opening.Count > 0) _opening.RemoveAll(link => !CountsAsOpening(link));
        while (_opening.Count < OpeningLimit && _queue.TryDequeue(out ClusterNode? node))
        {
            _queued.Remove(node);
            if (state.Nodes.Find(node.Id) == node && NeedsLink(node)) Open(node);
        }
    }

    public bool IsQueued(ClusterNode node) => _queued.Contains(node);

    /// <summary>Whether the peer has accepted a TLS connection, and still has time for its first answer. A detour gets none.</summary>
    public bool AwaitsFirstAnswer(ClusterLink? link) => link is { IsAnswered: false, IsDetour: false }
        && state.Now - link.CreatedAt <= MaxPatienceMs && state.Effects.HasBegunTls(link.Id);

    /// <summary>A PONG has come on a link that this node has opened.</summary>
    public void Answered(ClusterNode node, ClusterLink link)
    {
        MonotonicMs askedAt = link.IsAnswered ? link.PingSent : link.CreatedAt;
        link.IsAnswered = true;
        node.WastedHandshakeCount = 0;
        if (!UsesTls || askedAt.Value == 0) return;
        long fadedMs = link.PatienceMs * 3 / 4;
        link.PatienceMs = Math.Clamp((state.Now - askedAt) * PatienceFactor, fadedMs, MaxPatienceMs);
        OpenQueued();
    }

    /// <summary>A link that this node has opened broke, or did not come about.</summary>
    public void Lost(ClusterNode node, ClusterLink link, LinkRefusal? refusal)
    {
        bool isWasted = UsesTls && refusal is null && !link.IsAnswered;
        node.WastedHandshakeCount = isWasted ? node.WastedHandshakeCount + 1 : 0;
        // A process that is being killed still accepts a connection, so one such failure means nothing.
        if (node.WastedHandshakeCount > 1) BackOff(node);
        else node.NextConnectAt = link.Up ? state.Now : state.Now + FirstPauseMs;
        OpenQueued();
    }

    /// <summary>This node has closed a link that led nowhere, or to another node.</summary>
    public void GaveUp(ClusterNode node, ClusterLink link)
    {
        node.WastedHandshakeCount = UsesTls && link.Up ? node.WastedHandshakeCount + 1 : 0;
        BackOff(node);
    }

    private void BackOff(ClusterNode node) =>
        node.NextConnectAt = state.Now + (FirstPauseMs << Math.Clamp(node.WastedHandshakeCount - 1, 0, MaxPauseDoublings));

    private bool NeedsLink(ClusterNode node) =>
        node is { IsMyself: false, Link: null, HasAddress: true, Address.Length: > 0, BusPort: not 0 } && state.Now >= node.NextConnectAt;

    // A fast failover needs the refusal of a node that was healthy until now. A node that has connected to this one is alive, and its own
    // limit has let it. A meeting has a deadline.
    private static bool IsUrgent(ClusterNode node) =>
        node is { HadHealthyLink: true, IsSuspected: false, IsFailed: false } or { InboundLink: not null } or { InHandshake: true };

    private bool CountsAsOpening(ClusterLink link) => !link.IsAnswered && state.Links.Find(link.Id) is not null
        && state.Now - link.CreatedAt < (state.Effects.HasBegunTls(link.Id) ? AcceptedCountsMs : ConnectingCountsMs);

    private void Open(ClusterNode node)
    {
        ClusterLink link = state.Links.Open(node, state.Time);
        if (UsesTls) _opening.Add(link);
        (string host, int port) = node.Detour ?? (node.Address, node.BusPort);
        node.Detour = null;
        state.Effects.Connect(link.Id, host, port);
    }
}
