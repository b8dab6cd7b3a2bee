using System;
using Hexad.Cluster;
using Hexad.Clustering;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire;

namespace Hexad.Web;

/// <summary>The report of a node that takes no calls, which is asked for on a connection to its client port.</summary>
public sealed class PeerReport : ILinkOwner, IPeerReport
{
    private const int MaxBytes = 256 * 1024;
    private const int PatienceMs = 5_000;
    private const int RetryMs = 5_000;

    // What it asks for, until one is not refused: another server has only INFO, and masteruser may have no more than a node needs.
    private static readonly string[][] Requests = [["CLUSTER", "REPORT"], ["INFO"], ["CLUSTER", "SYNCSLOTS", "REPORT"]];

    private readonly NodeState _node;
    private readonly ServingModule _serving;
    private readonly Link _link;
    private readonly InputBuffer _input = new();
    private bool _isOpen, _isLoggingIn, _isWaiting;
    private int _request;
    private string _refusal = "";
    private MonotonicMs _askedAt;
    private MonotonicMs _retryAt = new(long.MaxValue);

    /// <summary>Connects. What an earlier connection has brought is shown until there is something newer.</summary>
    public PeerReport(NodeState node, ServingModule serving, ClusterNode peer, IPeerReport? before)
    {
        _node = node;
        _serving = serving;
        _askedAt = node.Now.Monotonic;
        if (before is not null) (Json, ReceivedAt, Fault) = (before.Json, before.ReceivedAt, before.Fault);
        At = AddressOf(node, peer);
        _link = new Link(LinkKind.AsClient, node.Segments)
        {
            Remote = At,
            Local = node.Source,
            UsesTls = node.Options.TlsCluster,
            ConnectTimeoutMs = PatienceMs,
            Owner = this,
        };
        node.Host.Connect(_link);
    }

    /// <summary>Where the node was when the connection was opened.</summary>
    public Endpoint At { get; }

    /// <summary>The latest report; null if there is none yet.</summary>
    public string? Json { get; private set; }

    /// <summary>When the latest report has come.</summary>
    public MonotonicMs ReceivedAt { get; private set; }

    /// <summary>Why there is no newer report.</summary>
    public PeerFault Fault { get; private set; } = PeerFault.None;

    /// <summary>Whether the connection is closed.</summary>
    public bool IsClosed { get; private set; }

    /// <summary>Where the client port of a node is.</summary>
    public static Endpoint AddressOf(NodeState node, ClusterNode peer) => new(peer.Address, peer.ClusterPort(node.Options.TlsCluster));

    /// <summary>Asks for another report, if the last one has come.</summary>
    public void Ask()
    {
        if (_isWaiting || !_isOpen)
        {
            if (_node.Now.Monotonic - _askedAt <= PatienceMs) return;
            Fault = PeerFault.Silent("It does not answer.");
            if (!_link.IsInHandshake) Close();
            return;
        }

        if (_node.Now.Monotonic >= _retryAt) (_request, _retryAt) = (0, new MonotonicMs(long.MaxValue));
        _isWaiting = true;
        _askedAt = _node.Now.Monotonic;
        PeerCommand.Send(_serving, _link, Requests[_request]);
    }

    /// <summary>Closes the connection.</summary>
    public void Close()
    {
        if (IsClosed) return;
        IsClosed = true;
        _input.Release();
        _link.Close(_node.Host, CloseMode.Now);
    }

    void ILinkOwner.Opened(Link link)
    {
        _isOpen = true;
        _isLoggingIn = PeerCommand.LogIn(_node, _serving, _link);
        Ask();
    }

    void ILinkOwner.Received(Link link, ReadOnlySpan<byte> bytes)
    {
        if (IsClosed) return;
        _input.Append(bytes);
        if (_input.Length > MaxBytes) Fail(PeerFault.Unreadable("Its reply is too long."));
        while (!IsClosed && _isWaiting && Read(_input.Waiting, out int length)) _input.Consume(length);
        // Replies that nobody has asked for could keep the node busy.
        if (!_isWaiting && _input.Length > 0) Fail(PeerFault.Unreadable("It is not a Redis server."));
    }

    void ILinkOwner.Drained(Link link)
    {
    }

    void ILinkOwner.Closed(Link link, LinkFault fault)
    {
        Fault = PeerFault.Silent("There is no connection to its client port.");
        IsClosed = true;
        _input.Release();
    }

    private bool Read(ReadOnlySpan<byte> waiting, out int length)
    {
        PeerReply reply = PeerReply.Read(waiting, MaxBytes);
        length = reply.Length;
        if (reply.Kind == PeerReplyKind.Incomplete) return false;
        if (reply.Kind == PeerReplyKind.Error) Refused(reply.Text);
        else if (_isLoggingIn && reply.Kind == PeerReplyKind.Status) _isLoggingIn = false;
        else if (reply.Kind == PeerReplyKind.Text) Take(reply.Text);
        else Fail(PeerFault.Unreadable("It is not a Redis server."));
        return !IsClosed;
    }

    private void Refused(string error)
    {
        if (_isLoggingIn) Fail(PeerFault.Refused("It refuses masteruser and masterauth: " + error));
        else if (_request == Requests.Length - 1) Fail(PeerFault.Refused("It refuses CLUSTER REPORT and INFO: " + _refusal));
        else
        {
            // A right may be granted, and a script ends. Only a server that lacks the command stays as it is until it restarts.
            if (_request == 0 && ForeignText.ErrorOf(error) is not (KnownError.UnknownCommand or KnownError.UnknownSubcommand))
                _retryAt = _node.Now.Monotonic + RetryMs;
            (_request, _refusal) = (_request + 1, error);
            _isWaiting = false;
            Ask();
        }
    }

    private void Take(string text)
    {
        _isWaiting = false;
        string? json = Requests[_request] is ["INFO"] ? NodeReport.Of(text) : ReceivedReport.Read(text);
        if (json is null) Fail(ReceivedReport.Unreadable);
        else (Json, ReceivedAt, Fault) = (json, _node.Now.Monotonic, PeerFault.None);
    }

    private void Fail(PeerFault fault)
    {
        Fault = fault;
        Close();
    }
}
