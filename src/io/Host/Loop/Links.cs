using System;
using System.Collections.Generic;

using Hexad.Core;
using Hexad.Host.Encryption;
using Hexad.Host.Native;
using Hexad.Host.Sockets;
using Hexad.Host.Threads;
using Hexad.Serving.Seam;
using Hexad.Wire;

namespace Hexad.Host.Loop;

/// <summary>
/// The sockets of a node: listeners and connections.
/// <para>The effects of the node are carried out at once, but their results are queued as a <see cref="Report"/> for a later step. Output
/// is sent at the end of the iteration, with one system call for each connection. An iteration with n ready clients costs one wait, n
/// receives and n sends, and allocates nothing.</para>
/// <para>The loop waits for a socket to become writable only after its buffer was full.</para>
/// <para>With <c>io-threads</c>, the sockets of clients are read and written elsewhere: see <see cref="ThreadedLinks"/>.</para>
/// </summary>
internal sealed class Links : IDisposable
{
    private const int PartsAtOnce = 64;
    internal const int SendBytesAtOnce = 1024 * 1024;
    internal const int LastFlushMs = 30_000;

    private readonly SocketLayer _sockets;
    private readonly NodeInputs _node;
    private readonly LoopClock _clock;
    private readonly SegmentPool _pool;
    private readonly Func<string, string> _absolutePath;
    private readonly List<LinkState> _toFlushFirst = [];
    private readonly List<LinkState> _toFlush = [];
    private readonly List<LinkState> _timed = [];
    private readonly Queue<Report> _reports = [];
    private readonly ReadyList _ready = new();
    private readonly InputGroup _group;
    private readonly OutputPart[] _parts = new OutputPart[PartsAtOnce];
    private LinkState?[] _bySocket = new LinkState?[64];
    private ThreadedLinks? _threads;
    private long _lastNumber;
    private int _open;

    internal Links(SocketLayer sockets, NodeInputs node, LoopClock clock, SegmentPool pool, Func<string, string> absolutePath, IHost host,
        HandshakeWorkers handshakes)
    {
        (_sockets, _node, _clock, _pool, _absolutePath) = (sockets, node, clock, pool, absolutePath);
        Listeners = new LinkListeners(this, sockets, clock, pool, absolutePath, host);
        Tls = new TlsLinks(this, sockets, node, clock, pool, host, handshakes);
        Input = new LinkInput(this, sockets, node, pool);
        Endings = new LinkEndings(this, sockets);
        _group = new InputGroup(this, sockets, node, pool.Buffers);
    }

    /// <summary>Delivers the bytes of open connections.</summary>
    internal LinkInput Input { get; }

    /// <summary>Ends the connections that the node or the peer closes.</summary>
    internal LinkEndings Endings { get; }

    /// <summary>The encrypted ones.</summary>
    internal TlsLinks Tls { get; }

    /// <summary>The listening sockets.</summary>
    internal LinkListeners Listeners { get; }

    /// <summary>The number of waits so far.</summary>
    internal long Waits { get; private set; }

    /// <summary>Whether the loop ends when all output has been sent.</summary>
    internal bool IsExiting { get; set; }

    /// <summary>The figures of each I/O thread.</summary>
    internal IReadOnlyList<IoThreadCounts> ThreadCounts => _threads is null ? Array.Empty<IoThreadCounts>() : _threads.Counts;

    /// <summary>Whether there are reports for the node.</summary>
    internal bool HasReports => _reports.Count > 0;

    /// <summary>Whether there is unsent output, or a connection that lingers.</summary>
    internal bool HasOutput
    {
        get
        {
            foreach (LinkState? state in _bySocket)
                if (state is { Phase: LinkPhase.Open or LinkPhase.Ending, HasOutput: true, Fault: null } or { IsLingering: true })
                    return true;
            return false;
        }
    }

    /// <summary>The number of connections that are open or being opened.</summary>
    internal int Count => _open;

    /// <summary>A new id for a connection.</summary>
    internal long NextNumber() => ++_lastNumber;

    /// <summary>Starts I/O threads beside the loop. False if its sockets cannot be given to other threads.</summary>
    internal bool TryStartThreads(int count, IHost host, BackgroundThreads threads)
    {
        if (_sockets is not ThreadableSockets sockets) return false;
        (_threads = new ThreadedLinks(this, sockets, _node, host, _pool)).Start(count, threads);
        return true;
    }

    /// <summary>Adds an input for a later step.</summary>
    internal void Queue(in Report report) => _reports.Enqueue(report);

    /// <summary>Opens a connection to the first address that accepts it. Without an address, it fails.</summary>
    internal void Connect(Link link, SocketAddress[] targets)
    {
        (int socket, SocketAddress[] rest) = Connector.Dial(_sockets, link, targets);
        if (socket < 0)
        {
            var failed = new LinkState { Socket = -1, Link = link, Phase = LinkPhase.Dead };
            link.HostState = failed;
            _reports.Enqueue(new Report(ReportKind.LinkClosed, failed, null, link, ((SystemError)(-socket)).Fault(), null));
            return;
        }

        var state = new LinkState { Socket = socket, Link = link, OpenedAtWait = Waits, Phase = LinkPhase.Connecting, Untried = rest };
        link.HostState = state;
        link.Descriptor = socket;
        Place(state);
        if (Connector.TimeoutOf(link, rest.Length) is > 0 and var timeoutMs) SetDeadline(state, timeoutMs);
    }

    // The node learns nothing of this, and its output stays queued.
    private bool TryNextAddress(LinkState state)
    {
        if (state is not { Phase: LinkPhase.Connecting, Untried.Length: > 0 }) return false;
        (_bySocket[state.Socket], state.Phase, state.Link!.Descriptor, _open) = (null, LinkPhase.Dead, -1, _open - 1);
        _sockets.Close(state.Socket);
        Connect(state.Link, state.Untried);
        return true;
    }

    internal void QueueFlush(Link link)
    {
        if (link.HostState is not LinkState { IsFlushQueued: false, Phase: LinkPhase.Open or LinkPhase.Ending } state) return;
        state.IsFlushQueued = true;
        (link.SendsFirst ? _toFlushFirst : _toFlush).Add(state);
    }

    // The next flush finds a failure again.
    internal int SendNow(Link link, ReadOnlySpan<byte> head, ReadOnlySpan<byte> body, ReadOnlySpan<byte> tail) =>
        link.HostState is LinkState { Phase: LinkPhase.Open, Tls: null, Port: null, AwaitsRoom: false } state
            ? Math.Max(0, _sockets.Send(state.Socket, head, body, tail))
            : 0;

    internal void SetReading(Link link, bool reading)
    {
        if (link.HostState is not LinkState { Phase: LinkPhase.Open } state || state.Reading == reading) return;
        state.Reading = reading;
        Watch(state);
        if (reading) Input.Resume(state);
    }

    internal void SetAckTimeout(Link link, int timeoutMs)
    {
        if (link.HostState is LinkState { Phase: LinkPhase.Open } state) _sockets.SetAckTimeout(state.Socket, timeoutMs);
    }

    /// <summary>Waits until sockets are ready, or until the timeout. <see cref="Serve"/> must have finished the last list.</summary>
    internal void Wait(int timeoutMs)
    {
        Invariant.That(_ready.Next == _ready.Count);
        _ready.Count = _threads?.Wait(timeoutMs, _ready.Sockets, IsExiting) ?? _sockets.Wait(timeoutMs, _ready.Sockets);
        _ready.Next = 0;
        Waits++;
    }

    /// <summary>
    /// Delivers what the last wait has found to the node: input, closed connections, and then new ones. A call in the middle of a script
    /// continues the call around it.
    /// </summary>
    internal void Serve()
    {
        _group.DeliverRest();
        while (_ready.Next < _ready.Count)
            if (_threads is not null || !_group.TryServe(_ready)) Serve(_ready.Sockets[_ready.Next++]);
        _threads?.Serve();
        while (_ready.Listeners.TryDequeue(out LinkState? listening)) Listeners.Accept(listening);
    }

    /// <summary>Delivers the reports that were queued before this call.</summary>
    internal void DeliverReports()
    {
        // A report can start a long script, in whose middle the others are delivered.
        for (int count = _reports.Count; count > 0 && _reports.TryDequeue(out Report report); count--)
        {
            if (report.State is { Forgotten: true }) continue;
            switch (report.Kind)
            {
                case ReportKind.ListenerOpened:
                    _node.ListenerOpened(report.Listener!, report.Error);
                    break;
                case ReportKind.ListenerLeaves:
                    Listeners.Leave(report.State!);
                    break;
                case ReportKind.LinkClosed:
                    _node.LinkClosed(report.Link!, report.Fault);
                    break;
                case ReportKind.Received:
                    Input.DeliverHeld(report.State!);
                    break;
                default:
                    if (report.Link!.WantsDrained && report.Link.Output.IsEmpty && report.State!.Phase == LinkPhase.Open)
                    {
                        report.Link.WantsDrained = false;
                        _node.Drained(report.Link);
                    }

                    break;
            }
        }
    }

    /// <summary>Sends the output of all connections with a queued flush. Only between iterations may they go to an I/O thread.</summary>
    internal void Flush(bool isIterationOver, Workers workers)
    {
        Flush(_toFlushFirst, mayOffer: false);
        workers.StartSync();
        if (_threads is not { IsRecalling: true }) Flush(_toFlush, mayOffer: isIterationOver && _threads is not null);
        Endings.CloseBroken();
        _threads?.Publish();
    }

    /// <summary>Closes connections whose deadline has passed, and resumes paused listeners.</summary>
    internal void Expire(long nowMs)
    {
        for (int i = _timed.Count - 1; i >= 0; i--)
        {
            LinkState state = _timed[i];
            bool over = state.DeadlineMs <= nowMs;
            switch (state.Phase)
            {
                case LinkPhase.Connecting or LinkPhase.Handshake when over:
                case LinkPhase.Open when over && state.HasInputEnded:
                    if (!TryNextAddress(state)) Fail(state, state.Fault ?? LinkFault.TimedOut);
                    break;
                case LinkPhase.Ending when over:
                    Drop(state);
                    break;
                case LinkPhase.Listening when over:
                    _sockets.Watch(state.Socket, input: true, output: false);
                    break;
                case LinkPhase.Connecting or LinkPhase.Handshake or LinkPhase.Ending or LinkPhase.Listening:
                case LinkPhase.Open when state.HasInputEnded:
                    continue;
                default:
                    break;
            }

            _timed.RemoveAt(i);
        }

        Tls.Expire(nowMs);
    }

    /// <summary>The next time at which <see cref="Expire"/> must be called; long.MaxValue if there is none.</summary>
    internal long NextDeadlineMs
    {
        get
        {
            long first = Tls.NextDeadlineMs;
            foreach (LinkState state in _timed) first = Math.Min(first, state.DeadlineMs);
            return first;
        }
    }

    /// <summary>Closes all sockets, and deletes the files of Unix sockets.</summary>
    public void Dispose()
    {
        foreach (LinkState? state in _bySocket)
        {
            if (state is null) continue;
            if (state.Listener is { IsUnix: true } unix) UnixSocketFile.Delete(_absolutePath(unix.At.Address));
            Drop(state);
        }

        _threads?.Stop();
        Tls.Dispose();
    }

    private void FinishConnect(LinkState state)
    {
        Link link = state.Link!;
        int result = _sockets.Finish(state.Socket);
        if (result == SocketLayer.InProgress || (result < 0 && TryNextAddress(state))) return;
        if (result < 0)
        {
            Unplace(state);
            _node.LinkClosed(link, ((SystemError)(-result)).Fault());
            return;
        }

        _sockets.Tune(state.Socket, link.KeepAliveSeconds);
        _sockets.Watch(state.Socket, input: true, output: false);
        link.Local = LinkAddresses.EndpointOf(_sockets.Local(state.Socket));
        if (link.UsesTls)
        {
            // On a busy machine, beginning a slow handshake anew adds to the work, so that none might ever end.
            SetDeadline(state, Math.Max(link.ConnectTimeoutMs, TlsLinks.HandshakeMs));
            (state.Phase, link.IsInHandshake) = (LinkPhase.Handshake, true);
            Tls.Begin(state);
            return;
        }

        Opened(state);
    }

    /// <summary>Reports a connection to the node: it can be used now.</summary>
    internal void Opened(LinkState state)
    {
        Link link = state.Link!;
        (state.Phase, link.IsInHandshake) = (LinkPhase.Open, false);
        _node.LinkOpened(link);
        if (state.Phase != LinkPhase.Open) return;
        if (link.Listener is { IsUnix: false }) Listeners.Tune(state);
        if (!link.Output.IsEmpty || _threads is not null) QueueFlush(link);
    }

    /// <summary>The state of a listed socket; null if it was closed since, even if a new socket has got its number.</summary>
    internal LinkState? StateOf(ReadySocket one) =>
        (uint)one.Socket < (uint)_bySocket.Length && _bySocket[one.Socket] is { } state && state.OpenedAtWait < Waits ? state : null;

    private void Serve(ReadySocket one)
    {
        if (StateOf(one) is not { } state) return;
        switch (state.Phase)
        {
            case LinkPhase.Listening:
                _ready.Listeners.Enqueue(state);
                break;
            case LinkPhase.Connecting:
                FinishConnect(state);
                break;
            case LinkPhase.Handshake:
                Tls.Continue(state, one);
                break;
            default:
                if (one.Output && state.AwaitsRoom && !state.IsFlushQueued) QueueFlush(state.Link!);
                Input.Ready(state, one);
                break;
        }
    }

    internal void Watch(LinkState state)
    {
        if (state.Port is null) _sockets.Watch(state.Socket, state.ReadsSocket, state.AwaitsRoom);
        else _threads!.Watch(state);
    }

    private void Flush(List<LinkState> links, bool mayOffer)
    {
        for (int i = 0; i < links.Count; i++)
        {
            LinkState state = links[i];
            state.IsFlushQueued = false;
            if (state.Phase is LinkPhase.Open or LinkPhase.Ending) Send(state);
            if (mayOffer && state.Port is null) _threads!.Offer(state);
        }

        links.Clear();
    }

    private void Send(LinkState state)
    {
        Link link = state.Link!;
        OutputQueue output = link.Output;
        if (output.IsCut)
        {
            // Output has been lost, so the rest must not be sent.
            Fail(state, LinkFault.Other);
            return;
        }

        if (state.Fault is not null) return;
        int left = state.Port is not null ? _threads!.Send(state)
            : state.Tls is null ? Transmit(state, output) : Tls.Send(state, output);
        if (left < 0)
        {
            Endings.Break(state, ((SystemError)(-left)).Fault());
            return;
        }

        if (state.HasInputEnded && link.PassesEndTo?.HostState is LinkState { EndsOutput: false } next)
        {
            next.EndsOutput = true;
            QueueFlush(link.PassesEndTo);
        }

        if (left > 0 || !output.IsEmpty) return;
        if (state is { EndsOutput: true, HasOutputEnded: false }) Endings.EndOutput(state);
        if (state.Phase == LinkPhase.Ending) Endings.Flushed(state);
        else if (state is { HasInputEnded: true, ExpectsOutput: false }) Fail(state, LinkFault.ClosedByPeer);
        else if (link.WantsDrained) _reports.Enqueue(new Report(ReportKind.Drained, state, null, link, default, null));
    }

    /// <summary>
    /// Sends what may be sent of a queue. Returns 0 if that was all, 1 if the rest waits until the socket is writable, or a negative error.
    /// </summary>
    internal int Transmit(LinkState state, OutputQueue output)
    {
        long limit = output.Sent + Math.Max(SendBytesAtOnce, state.Link!.FeedBytes);
        while (output.Sendable > 0)
        {
            // A fast reader with much output must not delay the other connections.
            if (output.Sent >= limit) return AwaitRoom(state, true);
            int sent, offered;
            ReadOnlySpan<byte> first = output.FirstPart;
            if (first.Length == output.Sendable)
            {
                offered = first.Length;
                sent = _sockets.Send(state.Socket, first);
            }
            else
            {
                int listed = output.Parts(_parts), count = 0;
                for (offered = 0; count < listed && offered < SendBytesAtOnce; count++) offered += _parts[count].Bytes.Length;
                sent = _sockets.Send(state.Socket, _parts.AsSpan(0, count));
            }

            if (sent < 0 && sent != SocketLayer.WouldBlock) return sent;
            if (sent > 0) output.Consume(sent);
            if (sent < offered) return AwaitRoom(state, true);
        }

        return AwaitRoom(state, false);
    }

    /// <summary>Sets whether the loop waits until the socket is writable; returns 1 or 0.</summary>
    internal int AwaitRoom(LinkState state, bool room)
    {
        if (state.AwaitsRoom != room)
        {
            state.AwaitsRoom = room;
            Watch(state);
        }

        return room ? 1 : 0;
    }

    /// <summary>Closes a connection after an error or by the peer, and reports that to the node at once.</summary>
    internal void EndNow(LinkState state, LinkFault fault)
    {
        Link link = state.Link!;
        Unplace(state);
        _node.LinkClosed(link, fault);
    }

    /// <summary>Closes a connection, and reports that to the node in a later step.</summary>
    internal void Fail(LinkState state, LinkFault fault)
    {
        Unplace(state);
        _reports.Enqueue(new Report(ReportKind.LinkClosed, state, null, state.Link, fault, null));
    }

    /// <summary>Closes a connection or listener; nothing about it is reported any more.</summary>
    internal void Drop(LinkState state)
    {
        state.Forgotten = true;
        Unplace(state);
    }

    internal void Place(LinkState state)
    {
        if (state.Socket >= _bySocket.Length) Array.Resize(ref _bySocket, Math.Max(state.Socket + 1, _bySocket.Length * 2));
        Invariant.That(_bySocket[state.Socket] is null);
        _bySocket[state.Socket] = state;
        if (state.Link is not null) _open++;
    }

    private void Unplace(LinkState state)
    {
        if (state.Phase == LinkPhase.Dead) return;
        Invariant.That(ReferenceEquals(_bySocket[state.Socket], state));
        if (state.Link is not null)
        {
            _open--;
            if (state.Port is null) Tls.Ended(state);
            else _threads!.Close(state);
            if (state is { Port: null, IsLingering: true }) _sockets.DiscardInput(state.Socket);
            state.Link.Output.Close();
            state.Link.HeldInput?.Clear();
            (state.Link.Descriptor, state.Link.IsInHandshake) = (-1, false);
        }

        _bySocket[state.Socket] = null;
        if (state.Port is null) _sockets.Close(state.Socket);
        state.Phase = LinkPhase.Dead;
    }

    // The last reading of the clock may be from before a slow command.
    internal void SetDeadline(LinkState state, int afterMs)
    {
        state.DeadlineMs = _clock.Read().Monotonic.Value + afterMs;
        _timed.Remove(state);
        _timed.Add(state);
    }
}
