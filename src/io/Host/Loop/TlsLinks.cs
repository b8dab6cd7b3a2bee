// The encrypted connections of a node, between the sockets and the rest of the event loop.
//
//   accepted, or connected ─▶ Handshake ─┬─ needs the peer ─▶ waits for input ─▶ worker ─┐
//                                        └─◀──────────────────────────────────────────────┘
//                             done ─▶ LinkOpened ─▶ Open: records are decrypted and encrypted by the loop, or an I/O thread
//
// A client costs nothing but its socket until its first bytes have come. The number of unfinished handshakes is limited, for clients and
// for nodes of the cluster separately: when there are too many, the oldest whose peer is slow is dropped, and if all are busy, new ones
// wait in the backlog of the kernel. Each listener has a few places beyond that limit. HandshakeQueue decides whose turn it is.
//
// Each read is decrypted whole, so OpenSSL keeps at most the beginning of a record.
using System;
using System.Collections.Generic;
using System.Net;

using Hexad.Core;
using Hexad.Host.Encryption;
using Hexad.Host.Native;
using Hexad.Host.Sockets;
using Hexad.Serving.Seam;
using Hexad.Tls;
using Hexad.Wire;

namespace Hexad.Host.Loop;

/// <summary>Handshakes, decryption and encryption for <see cref="Links"/>.</summary>
internal sealed class TlsLinks(
    Links links, SocketLayer sockets, NodeInputs node, LoopClock clock, SegmentPool pool, IHost host, HandshakeWorkers workers)
    : IDisposable
{
    /// <summary>The time for a handshake, on both sides.</summary>
    internal const int HandshakeMs = 30_000;

    // For how long a peer may be waited for, in all, while others need its place. A client sends its hello as soon as it is connected,
    // and strangers who do not would fill the backlog of the kernel while nothing is accepted.
    private const int HelloMs = 100, SlowMs = 2000;

    // The places that each listener has although others have used up the limit: nodes and tools get in beside a crowd of applications.
    private const int ReservedHandshakes = 64;

    // How much is encrypted before it is sent: long enough for few system calls, short enough to remain in the cache.
    internal const int EncryptedBytesAtOnce = 64 * 1024;

    // Alerts and other messages that OpenSSL sends by itself, to a peer that asks for them and does not read.
    internal const int MaxUnreadBytes = 64 * 1024;

    /// <summary>The most that one read takes, so that its plain text is no longer than a read without TLS.</summary>
    internal const int ReadBytes = BufferPool.ReadBytes - TlsConnection.DecryptionRoomBytes;

    private const byte HandshakeRecord = 22;
    private const string GoneText = "the peer has closed the connection";

    private readonly Links _links = links;
    private readonly SocketLayer _sockets = sockets;
    private readonly NodeInputs _node = node;
    private readonly LoopClock _clock = clock;
    private readonly SegmentPool _pool = pool;
    private readonly IHost _host = host;
    private readonly HandshakeWorkers _workers = workers;

    // Accepted connections with an unfinished handshake, in the order of their deadlines.
    private readonly LinkedList<LinkState> _clients = new();
    private readonly LinkedList<LinkState> _nodes = new();
    private readonly LinkedList<LinkState> _viewers = new();
    private TlsContexts? _contexts;
    private readonly RareWarnings _failures = new();

    // Enough for all clients of a default configuration to connect at once, but strangers must not take all descriptors.
    private int MaxHandshakes => field > 0 ? field : field = Math.Clamp(_host.Facts().MaxClients / 4, 1000, 10_000);

    /// <summary>The certificates that new connections use; null before they are loaded.</summary>
    internal TlsContexts? Contexts
    {
        get => _contexts;
        set
        {
            _contexts?.Dispose();
            _contexts = value;
        }
    }

    /// <summary>When <see cref="Expire"/> must be called.</summary>
    internal long NextDeadlineMs => Math.Min(Math.Min(DeadlineOf(_clients), DeadlineOf(_nodes)), DeadlineOf(_viewers));

    /// <summary>A node with certificates speaks both HTTPS and HTTP at its metrics port. The first byte of a connection decides.</summary>
    internal bool IsOfferedAt(Listener listener) => listener.UsesTls || (listener.Kind == LinkKind.Web && _contexts is not null);

    /// <summary>Whether a listener can accept no further connection at the moment.</summary>
    internal bool IsFull(LinkState listening)
    {
        LinkedList<LinkState> unfinished = Unfinished(listening.Listener!.Kind);
        return listening.HandshakeCount >= ReservedHandshakes && unfinished.Count >= MaxHandshakes
            && OldestSlow(unfinished, _clock.NowMs) is null;
    }

    /// <summary>A connection has been accepted: it takes a free place, or that of a slow peer, and waits for its hello.</summary>
    internal void Expect(LinkState state)
    {
        LinkedList<LinkState> unfinished = Unfinished(state.Link!.Kind);
        if (unfinished.Count >= MaxHandshakes && OldestSlow(unfinished, _clock.NowMs) is { } slow)
            Fail(slow, $"the peer is slow, and {MaxHandshakes} handshakes are unfinished");
        state.DeadlineMs = _clock.Read().Monotonic.Value + HandshakeMs;
        state.Handshake = unfinished.AddLast(state);
        state.AcceptedBy!.HandshakeCount++;
    }

    /// <summary>An outgoing connection is open: the handshake begins now.</summary>
    internal void Begin(LinkState state)
    {
        if (_contexts is null)
        {
            Fail(state, "no certificate has been loaded");
            return;
        }

        string address = state.Link!.Remote.Address;
        state.Tls = new TlsLink(TlsConnection.Connect(_contexts.Client, IPAddress.TryParse(address, out _) ? null : address), _pool);
        if (state.Link.ChecksHostName) state.Tls.Connection.RequireName(address);
        _workers.Continue(state, _clock.NowMs);
    }

    /// <summary>The socket of an unfinished handshake is ready.</summary>
    internal void Continue(LinkState state, ReadySocket ready)
    {
        if (state.Tls is { IsWithWorker: true })
        {
            WatchForEnd(state, ready);
            return;
        }

        if (ready.Output && state.Tls is { } sending && !SendHandshake(state, sending)) return;
        if (!ready.Input) return;
        using LeasedBuffer leased = _pool.Buffers.Lease();
        Span<byte> buffer = leased.Bytes.AsSpan(0, ReadBytes);
        int got = _sockets.Receive(state.Socket, buffer);
        if (got == SocketLayer.WouldBlock) return;
        if (got > 0 && !state.Link!.UsesTls)
        {
            if (buffer[0] != HandshakeRecord)
            {
                OpenPlain(state, buffer[..got]);
                return;
            }

            state.Link.UsesTls = true;
        }

        if (got > 0 && state is { Tls: null, IsRefused: false } && PlainTextClients.BeginsRequest(state.Link!.Kind, buffer[0]))
            RefusePlainText(state);
        if (state.IsRefused)
        {
            if (got <= 0) _links.Drop(state);
            else _sockets.Watch(state.Socket, input: true, output: false);
            return;
        }

        if (got <= 0 || (state.Tls is null && HasGivenUp(state, ready, buffer, ref got)))
        {
            Fail(state, GoneText);
            return;
        }

        if (state.Tls is null)
        {
            PeerCheck check = state.Link!.Kind switch
            {
                LinkKind.Client or LinkKind.Sentinel => _contexts!.ClientCheck,
                LinkKind.Web => PeerCheck.None,
                _ => PeerCheck.Required,
            };
            state.Tls = new TlsLink(TlsConnection.Accept(_contexts!.Server, check), _pool)
            {
                WaitsSinceMs = state.DeadlineMs - HandshakeMs,
            };
            if (state.Link.Kind == LinkKind.BusInbound) state.Tls.Connection.OmitTickets();
        }

        state.Tls.Connection.Feed(buffer[..got]);
        state.Tls.GivenToWorkerMs = _clock.NowMs;
        _workers.Continue(state, _clock.NowMs);
    }

    /// <summary>Delivers the results of the workers.</summary>
    internal void TakeResults()
    {
        while (_workers.TryTake(out LinkState? state))
        {
            if (state!.Phase != LinkPhase.Handshake) continue;
            TlsLink tls = state.Tls!;
            tls.WaitsSinceMs += _clock.NowMs - tls.GivenToWorkerMs;
            if (!SendHandshake(state, tls)) continue;
            if (tls.State == HandshakeState.Failed) Fail(state, tls.Connection.Fault);
            else if (tls.State == HandshakeState.Done) Open(state, tls);
            else _sockets.Watch(state.Socket, input: true, state.AwaitsRoom);
        }
    }

    /// <summary>Drops clients that have not finished their handshake in time.</summary>
    internal void Expire(long nowMs)
    {
        while (DeadlineOf(_clients) <= nowMs) _links.Drop(_clients.First!.Value);
        while (DeadlineOf(_nodes) <= nowMs) _links.Drop(_nodes.First!.Value);
        while (DeadlineOf(_viewers) <= nowMs) _links.Drop(_viewers.First!.Value);
    }

    /// <summary>Decrypts received bytes and delivers them to the node.</summary>
    internal void Receive(LinkState state, ReadOnlySpan<byte> received)
    {
        TlsLink tls = state.Tls!;
        using LeasedBuffer plain = _pool.Buffers.Lease();
        int length = tls.Connection.Decrypt(received, plain.Bytes, out int last);
        if (last == TlsConnection.NeedsInput) CollectAll(tls.Connection, tls.Encrypted);
        bool hasFailed = last == TlsConnection.Failed || tls.Encrypted.Length > MaxUnreadBytes + EncryptedBytesAtOnce;
        if (last == TlsConnection.Failed) _host.Log(LogLevel.Verbose, $"TLS error of {state.Link!.Remote}: {tls.Connection.Fault}");
        bool hasEnded = hasFailed || last == TlsConnection.Closed;
        if (last == TlsConnection.NeedsInput && !tls.Encrypted.IsEmpty) _links.QueueFlush(state.Link!);

        // A script that these bytes start must not let a read behind the end in.
        state.HasFoundEnd = hasEnded;
        _links.Input.Deliver(state, plain.Bytes.AsSpan(0, length));
        if (hasEnded) _links.Input.End(state, hasFailed ? LinkFault.Tls : LinkFault.ClosedByPeer);
    }

    /// <summary>Encrypts and sends output. Returns the same as <see cref="Links.Transmit"/>.</summary>
    internal int Send(LinkState state, OutputQueue output)
    {
        long limit = output.Sent + Math.Max(Links.SendBytesAtOnce, state.Link!.FeedBytes);
        while (true)
        {
            if (!Encrypt(state)) return -(int)SystemError.BrokenPipe;
            int left = _links.Transmit(state, state.Tls!.Encrypted);
            if (left != 0 || output.Sendable == 0) return left;
            if (output.Sent >= limit) return _links.AwaitRoom(state, true);
        }
    }

    /// <summary>
    /// Encrypts the next part of the output. Returns false after an error. Held bytes stay where they are: what has been encrypted must be
    /// sent.
    /// </summary>
    private bool Encrypt(LinkState state)
    {
        TlsLink tls = state.Tls!;
        OutputQueue output = state.Link!.Output;
        while (output.Sendable > 0 && tls.Encrypted.Length < EncryptedBytesAtOnce)
        {
            ReadOnlySpan<byte> part = output.FirstPart;
            if (part.Length > TlsConnection.RecordBytes) part = part[..TlsConnection.RecordBytes];
            if (!tls.Connection.Write(part)) return false;
            Collect(tls.Connection, tls.Encrypted, part.Length + TlsConnection.OverheadBytes);
            output.Consume(part.Length);
        }

        return true;
    }

    /// <summary>
    /// A connection is about to be closed, encrypted or not. Its peer gets the message that it ends here and was not cut off. The peer
    /// may be gone, so it does not matter whether that can be sent.
    /// </summary>
    internal void Ended(LinkState state)
    {
        EndHandshake(state);
        if (state.Tls is not { } tls) return;
        if (state.Phase is LinkPhase.Open or LinkPhase.Ending && !state.HasOutput && !state.HasOutputEnded) SendCloseNotify(state);
        _workers.Cancel(state);
        tls.Release();
    }

    /// <summary>Ends the stream of a connection whose output has been sent, if it is encrypted.</summary>
    internal void SendCloseNotify(LinkState state)
    {
        if (state.Tls is not { } tls) return;
        tls.Connection.End();
        Span<byte> last = stackalloc byte[TlsConnection.OverheadBytes];
        int length = tls.Connection.Take(last);
        if (length > 0) _sockets.Send(state.Socket, last[..length]);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _workers.Dispose();
        Contexts = null;
    }

    // A peer that ends its input before it has got a hello can never finish. At a later step, requests may precede the end, and must run.
    // Other input stays in the socket, which is asked again when the worker has returned.
    private void WatchForEnd(LinkState state, ReadySocket ready)
    {
        if ((ready.What & Readiness.Failed) != 0 || (state.OwesHello && _sockets.HasPeerEnded(ready))) Fail(state, GoneText);
        else if (!state.OwesHello || !_sockets.ReportsInputOnce) _sockets.Watch(state.Socket, input: false, output: false);
    }

    // Reads what follows a hello. After a stall, the backlog is full of hellos with the end of their connection behind them.
    private bool HasGivenUp(LinkState state, ReadySocket ready, Span<byte> buffer, ref int length)
    {
        if ((ready.What & Readiness.More) == 0 || length == buffer.Length) return false;
        int got = _sockets.Receive(state.Socket, buffer[length..]);
        length += Math.Max(0, got);
        return got <= 0 && got != SocketLayer.WouldBlock;
    }

    private static LinkState? OldestSlow(LinkedList<LinkState> unfinished, long nowMs)
    {
        foreach (LinkState state in unfinished)
        {
            long acceptedAtMs = state.DeadlineMs - HandshakeMs;
            if (nowMs - acceptedAtMs < HelloMs) break;
            if (state.Tls is not { } tls) return state;
            if (!tls.IsWithWorker && nowMs - tls.WaitsSinceMs >= (tls.Encrypted.Written == 0 ? HelloMs : SlowMs)) return state;
        }

        return null;
    }

    private LinkedList<LinkState> Unfinished(LinkKind kind) => kind switch
    {
        LinkKind.BusInbound => _nodes,
        LinkKind.Web => _viewers,
        _ => _clients,
    };

    private static long DeadlineOf(LinkedList<LinkState> unfinished) => unfinished.First?.Value.DeadlineMs ?? long.MaxValue;

    private void Open(LinkState state, TlsLink tls)
    {
        if (tls.Connection.Peer is { } peer) state.Link!.PeerNames = new PeerNames(peer.CommonName, peer.Uris);
        EndHandshake(state);
        _links.Opened(state);
        // The first requests may have come with the end of the handshake.
        if (state.Phase == LinkPhase.Open) Receive(state, []);
        if (state.Phase == LinkPhase.Open) _links.Watch(state);
    }

    private void OpenPlain(LinkState state, Span<byte> received)
    {
        EndHandshake(state);
        _links.Opened(state);
        _links.Input.Deliver(state, received);
        if (state.Phase == LinkPhase.Open) _links.Watch(state);
    }

    // Closing a socket with unread input resets it, which can destroy the error. So it stays an unfinished handshake, within their limits,
    // until the client closes it. The buffer of a new socket takes the whole error.
    private void RefusePlainText(LinkState state)
    {
        state.IsRefused = true;
        _sockets.Send(state.Socket, PlainTextClients.ErrorAt(state.Link!.Listener!));
        _sockets.EndOutput(state.Socket);
        ReportFailure(state.Link, "the client has sent plain text");
    }

    private void Fail(LinkState state, string reason)
    {
        Link link = state.Link!;
        if (link.UsesTls && !state.IsRefused) ReportFailure(link, reason);
        if (link.Listener is null) _links.EndNow(state, LinkFault.Tls);
        else _links.Drop(state);
    }

    private void ReportFailure(Link link, string reason)
    {
        string what = link.Listener is null ? $"Error connecting to {link.Remote}"
            : link.Kind is LinkKind.Client or LinkKind.Sentinel or LinkKind.Web ? $"Error accepting a client connection from {link.Remote}"
            : $"Error accepting cluster node {link.Remote}";
        string text = $"{what}: TLS handshake failed: {reason}";
        if (_failures.Take(_clock.Now.Monotonic, text) is { } warning) _host.Log(LogLevel.Warning, warning);
        else _host.Log(LogLevel.Verbose, text);
        _node.HandshakeFailed();
    }

    // Returns false if the connection is closed.
    private bool SendHandshake(LinkState state, TlsLink tls)
    {
        CollectAll(tls.Connection, tls.Encrypted);
        if (_links.Transmit(state, tls.Encrypted) >= 0) return true;
        Fail(state, GoneText);
        return false;
    }

    /// <summary>Moves what OpenSSL has to send to a queue; returns its length.</summary>
    internal static int CollectAll(TlsConnection connection, OutputQueue encrypted)
    {
        int length = connection.OutputLength;
        if (length > 0) Collect(connection, encrypted, length);
        return length;
    }

    /// <summary>The same if about <paramref name="room"/> bytes are expected.</summary>
    internal static void Collect(TlsConnection connection, OutputQueue encrypted, int room)
    {
        while (true)
        {
            Span<byte> target = encrypted.Reserve(room);
            int length = connection.Take(target);
            encrypted.Advance(length);
            if (length < target.Length) return;
        }
    }

    private void EndHandshake(LinkState state)
    {
        if (state.Handshake is not { } place) return;
        place.List!.Remove(place);
        state.Handshake = null;
        state.AcceptedBy!.HandshakeCount--;
    }
}
