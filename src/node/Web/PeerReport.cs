using System;
using System.Text;
using System.Text.Json;
using Hexad.Cluster;
using Hexad.Clustering;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire;

namespace Hexad.Web;

/// <summary>The report of another node, which is asked for on a connection to its client port.</summary>
public sealed class PeerReport : ILinkOwner
{
    private const int MaxBytes = 256 * 1024;
    private const int PatienceMs = 5_000;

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

    /// <summary>Connects. What an earlier connection has brought is shown until there is something newer.</summary>
    public PeerReport(NodeState node, ServingModule serving, ClusterNode peer, PeerReport? before)
    {
        _node = node;
        _serving = serving;
        _askedAt = node.Now.Monotonic;
        if (before is not null) (Json, Fault, _request, _refusal) = (before.Json, before.Fault, before._request, before._refusal);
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

    /// <summary>Why there is no newer report; empty if there is one.</summary>
    public string Fault { get; private set; } = "";

    /// <summary>Whether the connection is closed.</summary>
    public bool IsClosed { get; private set; }

    /// <summary>Where the client port of a node is.</summary>
    public static Endpoint AddressOf(NodeState node, ClusterNode peer) => new(peer.Address, peer.ClusterPort(node.Options.TlsCluster));

    /// <summary>Asks for another report, if the last one has come.</summary>
    public void Ask()
    {
        if (_isWaiting || !_isOpen)
        {
            if (_node.Now.Monotonic - _askedAt > PatienceMs) Fail("It does not answer.");
            return;
        }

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
        _node.Host.Close(_link, CloseMode.Now);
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
        if (_input.Length > MaxBytes) Fail("Its reply is too long.");
        while (!IsClosed && _isWaiting && Read(_input.Waiting, out int length)) _input.Consume(length);
        // Replies that nobody has asked for could keep the node busy.
        if (!_isWaiting && _input.Length > 0) Fail("It is not a Redis server.");
    }

    void ILinkOwner.Drained(Link link)
    {
    }

    void ILinkOwner.Closed(Link link, LinkFault fault)
    {
        Fault = "There is no connection to its client port.";
        IsClosed = true;
        _input.Release();
    }

    // A reply: +OK, -ERR …, or $length and the text.
    private bool Read(ReadOnlySpan<byte> waiting, out int length)
    {
        int end = waiting.IndexOf((byte)'\n');
        length = end + 1;
        if (end < 1) return false;
        string line = Encoding.UTF8.GetString(waiting[..(end - 1)]);
        if (line.StartsWith('-')) Refused(line[1..]);
        else if (_isLoggingIn && line.StartsWith('+')) _isLoggingIn = false;
        else if (!line.StartsWith('$') || !int.TryParse(line.AsSpan(1), out int size) || size is < 0 or > MaxBytes)
            Fail("It is not a Redis server.");
        else
        {
            length += size + 2;
            if (waiting.Length < length) return false;
            Take(Encoding.UTF8.GetString(waiting.Slice(end + 1, size)));
        }

        return true;
    }

    private void Refused(string error)
    {
        if (_isLoggingIn) Fail("It refuses masteruser and masterauth: " + error);
        else if (_request == Requests.Length - 1)
        {
            // The next connection begins again: the cause may be gone then.
            _request = 0;
            Fail("It refuses CLUSTER REPORT and INFO: " + _refusal);
        }
        else
        {
            (_request, _refusal) = (_request + 1, error);
            _isWaiting = false;
            Ask();
        }
    }

    private void Take(string text)
    {
        _isWaiting = false;
        try
        {
            bool isInfo = Requests[_request] is ["INFO"];
            if (!isInfo) JsonDocument.Parse(text).Dispose();
            Json = isInfo ? NodeReport.Of(text) : text;
            Fault = "";
        }
        catch (JsonException)
        {
            Fail("Its report cannot be read.");
        }
    }

    private void Fail(string fault)
    {
        Fault = fault;
        Close();
    }
}
