using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Cluster;
using Hexad.Clustering;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire.Resp;

namespace Hexad.Calls;

/// <summary>What has an id on a connection of this node: the channel of a client, or an RPC.</summary>
internal interface IExchange
{
    /// <summary>Handles a frame; false if it breaks the protocol.</summary>
    bool Take(Frame frame, ReadOnlySpan<byte> payload);

    /// <summary>The connection has ended.</summary>
    void Lost(bool mayHaveRun, string error);
}

/// <summary>The caller's end of a connection. It begins with CLUSTER CALLS on the client port; frames follow its reply.</summary>
internal sealed class Outbound(NodeState node, ServingModule serving, CallsModule calls, ClusterNode peer, Link? link)
    : Connection(node, serving, calls.Peers, peer, link)
{
    private const int MaxGreetingBytes = 1024;

    private readonly Dictionary<int, IExchange> _open = [];
    private readonly uint _peerIncarnation = peer.Incarnation;
    private readonly MonotonicMs _dialedAt = node.Now.Monotonic;
    private string? _provenSecret;
    private string _greeting = "";
    private int _lastId;
    private bool _hasGoneAway;

    public bool IsReady { get; private set; } = link is null;

    /// <summary>Whether the peer has not heard the token of this node yet.</summary>
    public bool WasEarly { get; private set; }

    /// <summary>Whether it begins with the password. Only a peer that has asked for that gets it.</summary>
    public bool LogsIn { get; init; }

    /// <summary>Whether the next connection to the peer has to begin with the password.</summary>
    public bool NeedsLogin { get; private set; }

    /// <summary>Whether the peer has refused the login, or wants one that this node lacks.</summary>
    public bool IsDenied { get; private set; }

    /// <summary>Whether the peer has had slots while this connection was open.</summary>
    public bool HadSlots { get; set; }

    /// <summary>The error for calls that cannot use it.</summary>
    public string Error { get; private set; } = CallErrors.Unreachable(peer, "it does not answer");

    public MonotonicMs EndedAt { get; private set; }

    /// <summary>The least pause before the next connection, while the peer has not admitted this one.</summary>
    public long RetryPauseMs { get; private set; }

    public override bool IsInUse => _open.Count > 0 || (!IsReady && !IsClosed);

    /// <summary>
    /// Whether it carries no call, and its peer has restarted. After a power failure it still looks open: its next call would be lost,
    /// or wait for a greeting that never comes.
    /// </summary>
    public bool IsStale => _peerIncarnation != Peer.Incarnation && !IsClosed && _open.Count == 0;

    public int Add(IExchange exchange)
    {
        do _lastId = unchecked(_lastId + 1);
        while (!_open.TryAdd(_lastId, exchange));
        HadSlots |= Peer.ServesSlots;
        if (Link is not null) calls.Peers.StartSilenceChecks();
        return _lastId;
    }

    public void Remove(int id) => _open.Remove(id);

    public void WriteRequest(Frame frame, in RpcMessage message, params ReadOnlySpan<ReadOnlyMemory<byte>> body) =>
        WriteMessage(frame, message.WriteHeader(NewPayload(), LengthOf(body)).Written, body);

    /// <summary>Proves a new cluster-bus-secret while the peer still accepts the old one, so that no deadline has to be met.</summary>
    public void ProveCurrentSecret()
    {
        if (IsReady && _provenSecret != Node.Options.ClusterBusSecret) WriteLogin(withLogin: false);
    }

    /// <summary>
    /// Nothing watches the last frames of an idle connection. In a partition, TCP repeats them ever more rarely, and the first call after
    /// it would wait behind them.
    /// </summary>
    public void CloseIfCutOff()
    {
        if (IsReady && !IsInUse && (Peer.IsSuspected || Peer.IsFailed)) Close("it does not answer");
    }

    public override void Opened(Link link)
    {
        if (IsClosed) return;
        RetryPauseMs = RetryPace.PauseMs(link, _dialedAt, Node.Now.Monotonic);
        _provenSecret = Node.Options.ClusterBusSecret;
        PeerCommand.Send(Serving, link, ["CLUSTER", "CALLS", $"{calls.Myself.Id}", $"{Peer.Id}", .. Proofs(LogsIn)]);
    }

    public override void Received(Link link, ReadOnlySpan<byte> bytes)
    {
        if (IsReady) base.Received(link, bytes);
        else if (!IsClosed) ReadGreeting(bytes);
    }

    protected override bool Take(Frame frame, ReadOnlySpan<byte> payload)
    {
        if (frame.Kind == FrameKind.GoAway)
        {
            _hasGoneAway = true;
            Close("it shuts down");
            return true;
        }

        if (frame.Kind is not (FrameKind.Ping or FrameKind.Login))
            return !_open.TryGetValue(frame.Id, out IExchange? exchange) || exchange.Take(frame, payload);
        if (frame.Kind == FrameKind.Login) WriteLogin(withLogin: true);
        return true;
    }

    protected override void Ended(string reason)
    {
        (IsReady, EndedAt, Error) = (false, Node.Now.Monotonic, IsDenied ? reason : CallErrors.Unreachable(Peer, reason));
        foreach (int id in (int[])[.. _open.Keys])
            if (_open.Remove(id, out IExchange? exchange)) exchange.Lost(mayHaveRun: !_hasGoneAway, Error);
        calls.Scheduler.RetryNow();
    }

    private void ReadGreeting(ReadOnlySpan<byte> bytes)
    {
        _greeting += Encoding.Latin1.GetString(bytes[..Math.Min(bytes.Length, MaxGreetingBytes)]);
        if (_greeting == "+OK\r\n")
        {
            (IsReady, SilentMs, RetryPauseMs) = (true, 0, 0);
            calls.Scheduler.RetryNow();
        }
        else if (_greeting.Contains('\n', StringComparison.Ordinal) || _greeting.Length >= MaxGreetingBytes)
        {
            Refused(_greeting.Split('\r', '\n')[0].TrimStart('-'));
        }
    }

    private void Refused(string error)
    {
        RefusalKind kind = RefusalDecoder.KindOf(error);
        WasEarly = kind == RefusalKind.Temporary;
        NeedsLogin = kind == RefusalKind.NeedsLogin && !LogsIn && calls.Access.Login.Length > 0;
        IsDenied = kind is RefusalKind.NeedsLogin or RefusalKind.BadLogin && !NeedsLogin;
        string reason = IsDenied ? CallErrors.Denied(Peer, RefusalDecoder.SentenceOf(error)) : "it replies " + error;
        if (IsDenied) calls.Peers.Warn(RefusalDecoder.SentenceOf(reason));
        Close(reason);
    }

    private void WriteLogin(bool withLogin)
    {
        _provenSecret = Node.Options.ClusterBusSecret;
        var arguments = new CommandEncoder();
        foreach (string argument in Proofs(withLogin)) arguments.Add(LosslessUtf8.GetBytes(argument));
        Write(new Frame(FrameKind.Login, 0), arguments.Bytes[..Math.Min(arguments.Bytes.Length, Frame.MaxPayloadBytes)]);
    }

    private string[] Proofs(bool withLogin) =>
        [CallAccess.ProofOf(calls.Myself, Peer, Node.Options.ClusterBusSecret), .. withLogin ? calls.Access.Login : []];
}
