using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Cluster;
using Hexad.Clustering;
using Hexad.Core;
using Hexad.Options;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.Calls;

/// <summary>Why there is no connection to a node.</summary>
internal enum Obstacle
{
    None,
    Connecting,
    Down,

    /// <summary>It is another server, or it refuses the login of this node.</summary>
    TakesNoCalls,
}

/// <summary>The connections for calls: one to each node that this one has called, and one from each that has called it.</summary>
internal sealed class Peers(NodeState node, ServingModule serving, ClusterModule cluster, CallsModule calls)
{
    private const int CheckEveryMs = 250, ReconnectMs = 50, TokenBytes = 16, RunIdLength = 8;

    // The least silence after which a connection is given up, and that for a node which the cluster has given up.
    private const int MinSilenceLimitMs = 3_000, ReplacedSilenceLimitMs = 3 * CheckEveryMs;

    private readonly Dictionary<ClusterNode, Outbound> _outbound = [];
    private readonly Dictionary<ClusterNode, Inbound> _inbound = [];
    private readonly List<Connection> _unflushed = [];
    private readonly RareWarnings _warnings = new();
    private (Outbound Out, Inbound In)? _loop;
    private MonotonicMs _nextLoginCheck;

    public MonotonicMs NextCheck { get; private set; } = Scheduler.Never;

    public bool HasOutput => _unflushed.Count > 0 || (_loop is { } loop && (loop.Out.HasOutput || loop.In.HasOutput));

    public int InboundCount => _inbound.Count - (_loop is null ? 0 : 1);

    public int OtherSecretCount =>
        _inbound.Values.Count(it => it.Shown is { Secret: { Length: > 0 } secret } && secret != node.Options.ClusterBusSecret);

    public bool IsHandingBack { get; private set; }

    private long SilenceLimitMs => Math.Max(node.Options.ClusterNodeTimeoutMs, MinSilenceLimitMs);

    /// <summary>The connection to a node, if it is ready. Otherwise one is opened, and the scheduler is notified of the result.</summary>
    public Outbound? To(ClusterNode peer, out Obstacle obstacle, out string error)
    {
        (obstacle, error) = (Obstacle.None, "");
        if (peer.IsMyself) return (_loop ??= OpenLoop(peer)).Out;
        Outbound? connection = _outbound.GetValueOrDefault(peer);
        if (connection is { IsStale: true })
        {
            connection.Close("it has restarted");
            connection = null;
        }

        if (connection is { IsReady: true }) return connection;
        if (peer.RefusesCalls)
        {
            // One that is down may be replaced, or return in a newer version.
            (obstacle, error) = (peer.IsMissing ? Obstacle.Down : Obstacle.TakesNoCalls, CallErrors.TakesNoCalls(peer));
        }
        else if (!peer.IsReachable || !peer.TakesCalls || !IsMember(peer))
        {
            bool isNew = IsMember(peer) && peer is { IsFailed: false, IsSuspected: false };
            (obstacle, error) = (isNew ? Obstacle.Connecting : Obstacle.Down, CallErrors.Unreachable(peer, "it is not on the bus"));
        }
        else
        {
            string? earlier = connection?.Error;
            bool mayReconnect = connection is { IsClosed: true }
                && node.Now.Monotonic - connection.EndedAt >= Math.Max(ReconnectMs, connection.RetryPauseMs);
            if (connection is null || connection.NeedsLogin || mayReconnect)
                connection = Connect(peer, logsIn: connection is { NeedsLogin: true });
            bool isDown = connection is { IsClosed: true, WasEarly: false };
            obstacle = connection.IsDenied ? Obstacle.TakesNoCalls : isDown ? Obstacle.Down : Obstacle.Connecting;
            error = earlier ?? connection.Error;
        }

        return null;
    }

    public Inbound? From(ClusterNode peer) => _inbound.GetValueOrDefault(peer);

    public bool IsDeniedBy(ClusterNode peer) => _outbound.GetValueOrDefault(peer) is { IsDenied: true };

    /// <summary>A node has proved who it is. It has given up its earlier connection, so nothing of that may run any more.</summary>
    public void Accept(ClusterNode peer, Link link, Credentials shown)
    {
        From(peer)?.Close("it has connected again");
        link.CarriesCalls = true;
        link.Owner = _inbound[peer] = new Inbound(node, serving, calls, peer, link) { Shown = shown };
        serving.Commit.SendIndependent(link);
    }

    public void Remove(Inbound connection) => _inbound.Remove(connection.Peer);

    public void CheckRpcs()
    {
        foreach (Inbound connection in _inbound.Values) connection.CheckRpcs();
    }

    public void FlushLater(Connection connection) => _unflushed.Add(connection);

    /// <summary>The calls of this node's own clients end with their connections.</summary>
    public void HandBack()
    {
        IsHandingBack = true;
        foreach (Inbound connection in _inbound.Values)
            if (!connection.Peer.IsMyself) connection.HandBack();
    }

    public void Flush()
    {
        if (IsHandingBack)
            foreach (Inbound connection in _inbound.Values) connection.GoAwayIfSettled();
        for (int i = 0; i < _unflushed.Count; i++) _unflushed[i].Flush();
        _unflushed.Clear();
    }

    /// <summary>Delivers the frames that this node has sent to itself.</summary>
    public void DeliverOwn()
    {
        if (_loop is not { } loop) return;
        loop.In.DeliverTo(loop.Out);
        loop.Out.DeliverTo(loop.In);
    }

    /// <summary>A connection is in use: its peer has to show that it lives.</summary>
    public void StartSilenceChecks()
    {
        if (NextCheck == Scheduler.Never) NextCheck = node.Now.Monotonic + CheckEveryMs;
    }

    public void Tick()
    {
        if (node.Now.Monotonic >= _nextLoginCheck)
        {
            _nextLoginCheck = node.Now.Monotonic + CheckEveryMs;
            foreach (Inbound connection in _inbound.Values) connection.CheckLogin();
            foreach (Outbound connection in _outbound.Values) connection.ProveCurrentSecret();
            foreach (Outbound connection in _outbound.Values) connection.CloseIfCutOff();
        }

        if (node.Now.Monotonic < NextCheck) return;
        NextCheck = Scheduler.Never;
        foreach (Outbound connection in (Outbound[])[.. _outbound.Values]) CheckSilence(connection);
        foreach (Inbound connection in _inbound.Values)
        {
            if (connection.Peer.IsMyself) continue;
            CountSilence(connection);
            if (!IsMember(connection.Peer) || connection.SilentMs > SilenceLimitMs) connection.Close("it is silent");
        }
    }

    public void AnnounceToken()
    {
        if (calls.Myself.CallToken is not null) return;
        var secret = new byte[TokenBytes];
        node.Host.FillSecret(secret);
        string token = Convert.ToHexStringLower(secret) + node.RunId.ToString()[..RunIdLength];
        cluster.Machine.Operate(node.Now, op => op.AnnounceCallToken(token));
    }

    public void Warn(string text)
    {
        if (_warnings.Take(node.Now.Monotonic, text) is { } warning) node.Host.Log(LogLevel.Warning, warning);
    }

    public bool IsMember(ClusterNode peer) => cluster.Machine.Nodes.Find(peer.Id) == peer;

    private void CheckSilence(Outbound connection)
    {
        ClusterNode peer = connection.Peer;
        CountSilence(connection);
        if (connection is { IsInUse: true, IsReady: true }) connection.Write(new Frame(FrameKind.Ping, 0));
        // In the middle of a script, what the peer sends is not read.
        if (serving.LongScripts.IsActive)
        {
            connection.SilentMs = 0;
            return;
        }

        if (connection.IsInTlsHandshake && !peer.IsMissing) connection.SilentMs = 0;
        bool isReplaced = peer.IsFailed || (connection.HadSlots && !peer.ServesSlots);
        if (connection.SilentMs <= CheckEveryMs) connection.HadSlots |= peer.ServesSlots;
        // A node that is heard on the bus may be running a script, and then greets only when its clients get BUSY.
        long scriptMs = connection.IsReady || peer.IsMissing ? 0 : Math.Min(node.Options.BusyReplyThresholdMs, calls.TimeoutMs);
        long limitMs = isReplaced ? ReplacedSilenceLimitMs : SilenceLimitMs + scriptMs;
        if (connection.SilentMs >= limitMs) connection.Close("it does not answer");
        if (IsMember(peer)) return;
        _outbound.Remove(peer);
        connection.Close("it has left the cluster");
    }

    private void CountSilence(Connection connection)
    {
        bool isReplaced = connection is Outbound { HadSlots: true, Peer.ServesSlots: false };
        if (!connection.IsInUse) connection.SilentMs = 0;
        else if (isReplaced || !connection.Peer.IsBusy(node.Now.Monotonic)) connection.SilentMs += CheckEveryMs;
        if (connection.IsInUse) StartSilenceChecks();
    }

    private (Outbound, Inbound) OpenLoop(ClusterNode myself) =>
        (new Outbound(node, serving, calls, myself, null), _inbound[myself] = new Inbound(node, serving, calls, myself, null));

    private Outbound Connect(ClusterNode peer, bool logsIn)
    {
        AnnounceToken();
        NodeOptions options = node.Options;
        bool usesTls = options.TlsPort != 0 && (options.TlsCluster || options.TlsReplication || options.Port == 0);
        var link = new Link(LinkKind.AsClient, node.Segments)
        {
            Remote = new Endpoint(peer.Address, peer.ClusterPort(usesTls)),
            Local = node.Source,
            UsesTls = usesTls,
            ConnectTimeoutMs = MinSilenceLimitMs,
            KeepAliveSeconds = options.TcpKeepaliveSeconds,
        };
        var connection = new Outbound(node, serving, calls, peer, link) { LogsIn = logsIn };
        link.Owner = _outbound[peer] = connection;
        node.Host.Connect(link);
        StartSilenceChecks();
        return connection;
    }
}
