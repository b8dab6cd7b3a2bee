using System;
using System.Collections.Generic;
using System.Linq;
using System.Net.Sockets;
using System.Threading;
using Hexad.Core;
using Hexad.Tls;

namespace Hexad.Client;

/// <summary>
/// A RESP server for a few short requests, with a thread for each connection. A bad or idle connection costs only itself: when all places
/// are taken, a new one replaces the oldest of the address that has most. An answer may take any time, and its connection stays meanwhile.
/// </summary>
public sealed class RequestListener : IDisposable
{
    public const int MaxConnections = 64, MaxConnectionBytes = 1 << 20, MaxIdleMs = 20_000;

    private const int AcceptPauseMs = 100, ReadBytes = 4096;

    private readonly IListener _listener;
    private readonly Func<string[], string, Reply> _answer;
    private readonly Lock _lock = new();

    // The oldest first.
    private readonly List<Peer> _peers = [];
    private volatile bool _isClosed;

    /// <param name="place">An IP address and a port.</param>
    /// <param name="tls">The certificate and its key; null for connections without TLS.</param>
    /// <param name="answer">Returns an error, or an array of strings.</param>
    /// <exception cref="SocketException">It cannot listen there.</exception>
    /// <exception cref="TlsException">The certificate cannot be used.</exception>
    public RequestListener(Endpoint place, TlsFiles? tls, Func<string[], Reply> answer)
        : this(place, tls, (request, _) => answer(request))
    {
    }

    /// <summary>The same for an answer that also gets the IP address of the caller.</summary>
    public RequestListener(Endpoint place, TlsFiles? tls, Func<string[], string, Reply> answer)
    {
        (_listener, _answer) = (Ambient.Listen(place, tls), answer);
        Ambient.Spawn(Accept);
    }

    private enum PeerState
    {
        /// <summary>Its thread waits for the peer to send or to read.</summary>
        Waiting,

        Answering,
        Dropped,
    }

    /// <summary>Gets the exception of a bug that has ended a connection. Without it, that ends the process.</summary>
    public Action<Exception>? ReportBug { get; init; }

    /// <summary>Stops listening, and closes all connections.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            _isClosed = true;
            while (_peers is [var peer, ..]) Drop(peer);
        }

        _listener.Dispose();
    }

    private static bool IsOfConnection(Exception e) =>
        e is SocketException or ObjectDisposedException or ConnectionException or ProtocolException or TlsException;

    private static byte[] Encode(Reply reply) => LosslessUtf8.GetBytes(reply.IsError ? $"-{reply.Text.ReplaceLineEndings(" ")}\r\n"
        : $"*{reply.Elements.Count}\r\n" + string.Concat(reply.Elements.Select(static e => $"${e.Bytes.Length}\r\n{e.Text}\r\n")));

    private void Accept()
    {
        while (!_isClosed)
        {
            try
            {
                (IByteTransport transport, string address) = _listener.Accept();
                var peer = new Peer(transport, address);
                if (TryAdmit(peer)) Ambient.Spawn(() => Serve(peer));
                else transport.Dispose();
            }
            catch (Exception e) when (IsOfConnection(e))
            {
                // The listener is closed, or the process lacks descriptors for now.
                Ambient.Sleep(AcceptPauseMs);
            }
        }
    }

    private bool TryAdmit(Peer peer)
    {
        lock (_lock)
        {
            if (_isClosed) return false;
            if (_peers.Count == MaxConnections)
            {
                IEnumerable<Peer>? largest = _peers.Where(static other => other.State == PeerState.Waiting)
                    .GroupBy(static other => other.Address).MaxBy(static group => group.Count());
                if (largest is null) return false;
                Drop(largest.First());
            }

            _peers.Add(peer);
            return true;
        }
    }

    private void Drop(Peer peer)
    {
        Invariant.That(peer.State != PeerState.Dropped);
        _peers.Remove(peer);
        peer.State = PeerState.Dropped;
        try
        {
            peer.Transport.Shutdown();
        }
        catch (SocketException)
        {
            // The peer has reset the connection, which ends its thread too.
        }
    }

    private void Serve(Peer peer)
    {
        try
        {
            peer.Transport.TimeoutMs = MaxIdleMs;
            Converse(peer);
        }
        catch (Exception e) when (IsOfConnection(e))
        {
            // The client has left, is idle or speaks another protocol, so it cannot get a reply.
        }
        catch (Exception e) when (ReportBug is not null)
        {
            ReportBug(e);
        }
        finally
        {
            lock (_lock) _peers.Remove(peer);
            peer.Transport.Dispose();
        }
    }

    private void Converse(Peer peer)
    {
        var reader = new ReplyReader();
        for (int leftBytes = MaxConnectionBytes; peer.Transport.Receive(reader.Free(ReadBytes).Span) is > 0 and int count;)
        {
            leftBytes -= count;
            if (leftBytes < 0) return;
            reader.Filled(count);
            while (reader.TryRead(out Reply request))
            {
                if (!TryEnter(peer, PeerState.Answering)) return;
                Reply reply = _answer([.. request.Elements.Select(static argument => argument.Text)], peer.Address);
                if (!TryEnter(peer, PeerState.Waiting)) return;
                peer.Transport.Send(Encode(reply));
            }
        }
    }

    private bool TryEnter(Peer peer, PeerState next)
    {
        lock (_lock)
        {
            if (peer.State == PeerState.Dropped) return false;
            Invariant.That(peer.State != next);
            peer.State = next;
            return true;
        }
    }

    private sealed class Peer(IByteTransport transport, string address)
    {
        public IByteTransport Transport => transport;

        public string Address => address;

        public PeerState State { get; set; }
    }
}
