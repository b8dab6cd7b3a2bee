// The connections that I/O threads serve, as the node's thread sees them. The node notices no difference (docs/design/host.md).
//
//   open on the loop ─▶ quiet at the end of an iteration ─▶ with a thread ─┬─▶ closed
//                                                                          └─▶ a replica ─▶ recalled ─▶ on the loop
//
// Output is lent: it stays in the queue of the link, and counts there, until the thread's receipt. A receipt wakes the loop only if
// something waits for it; otherwise it is taken in the next iteration, before any input.
//
// No input is taken while a thread is far behind with output (OutputPace), so that subscribers that read promptly never reach their limit.
using System;
using System.Collections.Generic;

using Hexad.Core;
using Hexad.Host.Encryption;
using Hexad.Host.Loop;
using Hexad.Host.Sockets;
using Hexad.Serving.Seam;
using Hexad.Wire;

namespace Hexad.Host.Threads;

/// <summary>Gives connections to I/O threads, lends them output, and delivers their notices, for <see cref="Links"/>.</summary>
internal sealed class ThreadedLinks
{
    /// <summary>How many parts of its output a connection lends at a time.</summary>
    internal const int MaxLoans = 16;

    private const int LoanBytes = 128 * 1024;

    private readonly Links _links;
    private readonly ThreadableSockets _sockets;
    private readonly NodeInputs _node;
    private readonly IHost _host;
    private readonly SegmentPool _pool;
    private readonly Doorbell _bell;
    private readonly List<ThreadPort> _ports = [];
    private readonly Arrival[] _arrivals = new Arrival[Arrival.AtOnce];
    private int _recalls;
    private bool _hasTakenInput;

    internal ThreadedLinks(Links links, ThreadableSockets sockets, NodeInputs node, IHost host, SegmentPool pool)
    {
        (_links, _sockets, _node, _host, _pool) = (links, sockets, node, host, pool);
        _bell = new Doorbell(sockets.Ring);
    }

    /// <summary>The figures of each thread.</summary>
    internal List<IoThreadCounts> Counts { get; } = [];

    /// <summary>Whether a replica is on its way back. No reply may leave before its part of the stream.</summary>
    internal bool IsRecalling => _recalls > 0;

    private bool IsAnyBehind => _ports.Exists(static port => port.IsBehind);

    /// <summary>Starts threads, or as many as the system allows.</summary>
    internal void Start(int count, BackgroundThreads threads)
    {
        ThreadableSockets? sockets = null;
        try
        {
            _sockets.OpenBell();
            for (int number = 1; number <= count; number++, sockets = null)
            {
                (sockets = _sockets.CreateSibling()).OpenBell();
                _ports.Add(new ThreadPort(number, new IoThread(number, sockets, _bell, threads, _pool.Buffers.Poisons)));
                Counts.Add(_ports[^1].Counts);
            }
        }
        catch (Exception e) when (e is InvalidOperationException or OutOfMemoryException)
        {
            sockets?.Dispose();
            _host.Log(LogLevel.Warning, $"io-threads is {count + 1}, but the system allows only {_ports.Count + 1}: {e.Message}");
        }
    }

    /// <summary>Waits for the sockets of the loop and for the threads, and takes the receipts.</summary>
    internal int Wait(int timeoutMs, Span<ReadySocket> ready, bool isExiting)
    {
        if (timeoutMs != 0)
        {
            bool isHeldUp = IsAnyBehind;
            _bell.Announce(isHeldUp || isExiting || _ports.Exists(static port => port.Orders.HasOverflow));
            if (HasWork(isHeldUp, isExiting)) timeoutMs = 0;
        }

        int count = _sockets.Wait(timeoutMs, ready);
        _bell.Awake();
        foreach (ThreadPort port in _ports) TakeReceipts(port);
        return count;
    }

    /// <summary>Delivers the input that the last wait has found. A call in the middle of a step continues the call around it.</summary>
    internal void Serve()
    {
        _hasTakenInput = !IsAnyBehind;
        if (!_hasTakenInput) return;
        foreach (ThreadPort port in _ports)
        {
            Ring<Notice> notices = port.Notices;
            for (long end = port.Seen, foreseen = 0; notices.Taken < end;)
            {
                if (notices.Taken >= foreseen) foreseen = Foresee(notices, end);
                Notice notice = notices.Take();
                if (notice.Kind == NoticeKind.Received) Received(port, notice);
                else if (notice.Kind == NoticeKind.Returned) TakeBack(notice);
                else if (notice.Kind != NoticeKind.Sent) Ended(notice);
            }
        }
    }

    /// <summary>Gives a connection to a thread, if it is a client's or part of a relay, and nothing of it is under way.</summary>
    internal void Offer(LinkState state)
    {
        Link link = state.Link!;
        var partner = (LinkState?)link.RelaysTo?.HostState;
        bool isWanted = partner is null ? link is { Kind: LinkKind.Client, SendsFirst: false, StaysOnLoop: false }
            : IsQuiet(partner) && !partner.HasOutput && !state.HasOutput;
        if (!isWanted || !IsQuiet(state) || _ports.Count == 0) return;
        ThreadPort port = _ports[0];
        foreach (ThreadPort other in _ports)
            if (other.Counts.Clients < port.Counts.Clients) port = other;
        Handover handover = HandOver(state, port);
        if (partner is not null) handover = handover with { Partner = HandOver(partner, port) };
        port.Orders.Add(new Order(OrderKind.Adopt, state.Socket, handover));
    }

    /// <summary>Lends what may be sent. Returns the same as <see cref="Links.Transmit"/>.</summary>
    internal int Send(LinkState state)
    {
        (Link link, ThreadPort port) = (state.Link!, state.Port!);
        if (link.SendsFirst)
        {
            Recall(state);
            return 1;
        }

        OutputQueue output = link.Output;
        while (output.LoanCount < MaxLoans && output.TryLend(LoanBytes, out Segment? segment, out ReadOnlySpan<byte> bytes))
        {
            port.Orders.Add(new Order(OrderKind.Send, state.Socket, segment, NativeBytes.AddressOf(bytes), bytes.Length));
            state.LastLoan = port.Orders.Added;
            port.Pace.CountLent(bytes.Length, state.LastLoan);
        }

        if (output.LoanCount == 0) return 0;
        long sendable = output.Sendable;
        port.Pace.CountQueued(sendable, state.LastLoan);
        // With much output, the node may ask for Drained later, without another flush.
        bool awaits = sendable > output.LentBytes || link.WantsDrained || output.Length >= Link.LongOutputBytes
            || state.Phase == LinkPhase.Ending || state.HasInputEnded || state.EndsOutput;
        if (awaits && !state.AwaitsReceipt) port.Orders.Add(new Order(OrderKind.WakeAtReceipt, state.Socket));
        state.AwaitsReceipt = awaits;
        return 1;
    }

    /// <summary><see cref="LinkState.ReadsSocket"/> may have changed.</summary>
    internal void Watch(LinkState state)
    {
        bool reads = state.ReadsSocket;
        if (state.IsRecalled || reads == state.ThreadReads) return;
        state.ThreadReads = reads;
        state.Port!.Orders.Add(new Order(reads ? OrderKind.ResumeReading : OrderKind.StopReading, state.Socket));
    }

    /// <summary>Has the socket closed. What has been lent is still offered to it once.</summary>
    internal void Close(LinkState state)
    {
        Link link = state.Link!;
        state.AwaitsReceipt = false;
        state.Port!.Counts.Clients--;
        // A recalled socket is closed when it has arrived.
        if (state.IsRecalled) return;
        bool isWhole = link.Output.Length == link.Output.LentBytes;
        state.Port.Orders.Add(new Order(isWhole ? OrderKind.Close : OrderKind.CutOff, state.Socket));
    }

    /// <summary>Shows all threads their orders.</summary>
    internal void Publish()
    {
        foreach (ThreadPort port in _ports)
        {
            port.Pace.EndIteration(_hasTakenInput);
            port.Publish();
        }
    }

    /// <summary>Ends the threads, after all connections have been closed.</summary>
    internal void Stop()
    {
        foreach (ThreadPort port in _ports) port.Stop(() => Discard(port));
        _ports.Clear();
    }

    private static bool IsQuiet(LinkState state) =>
        state is { Phase: LinkPhase.Open, Port: null, ReadsSocket: true, AwaitsRoom: false, Fault: null }
        && state.Tls is null or { Encrypted.IsEmpty: true, Connection.HasInput: false };

    // Whether the loop has a reason not to sleep. A thread that was behind may have caught up since the loop looked.
    private bool HasWork(bool wasHeldUp, bool isExiting)
    {
        if (wasHeldUp && !IsAnyBehind) return true;
        foreach (ThreadPort port in _ports)
        {
            Ring<Notice> notices = port.Notices;
            if (port.Orders.MayPublishMore || (!wasHeldUp && notices.IsFull)) return true;
            for (long next = wasHeldUp ? port.Seen : notices.Taken, end = notices.Published; next < end; next++)
            {
                if (isExiting || notices[next] is not { Kind: NoticeKind.Sent, State.AwaitsReceipt: false }) return true;
            }
        }

        return false;
    }

    private void TakeReceipts(ThreadPort port)
    {
        for (long end = port.Notices.Published; port.Seen < end; port.Seen++)
        {
            ref readonly Notice notice = ref port.Notices[port.Seen];
            if (notice.Kind != NoticeKind.Sent) continue;
            (LinkState state, Link link) = (notice.State, notice.State.Link!);
            link.Output.EndLoan((Segment)notice.Payload!, notice.Length, notice.Number);
            port.Counts.Writes++;
            if (!state.AwaitsReceipt && !link.WantsDrained) continue;
            state.AwaitsReceipt = false;
            _links.QueueFlush(link);
        }
    }

    // Shows the node the next inputs together; returns where they end.
    private long Foresee(Ring<Notice> notices, long end)
    {
        int count = 0;
        long next = notices.Taken;
        for (; next < end && count < _arrivals.Length; next++)
        {
            ref readonly Notice notice = ref notices[next];
            if (notice.Kind != NoticeKind.Received) continue;
            _arrivals[count++] = new Arrival(notice.State.Link!, new((byte[])notice.Payload!, notice.Number, notice.Length));
        }

        if (count > 1) _node.Foresee(_arrivals.AsSpan(0, count));
        return next;
    }

    private void Received(ThreadPort port, in Notice notice)
    {
        LinkState state = notice.State;
        if (state.Phase != LinkPhase.Open) return;
        port.Counts.Reads++;
        var block = (byte[])notice.Payload!;
        // The outermost delivery keeps its block: only that one can be interrupted by others.
        byte[]? outer = port.BlockInUse;
        port.BlockInUse ??= block;
        _links.Input.Deliver(state, block.AsSpan(notice.Number, notice.Length));
        port.BlockInUse = outer;
    }

    private void Ended(in Notice notice)
    {
        (LinkState state, var fault) = (notice.State, (LinkFault)notice.Number);
        if (notice.Payload is string reason) _host.Log(LogLevel.Verbose, $"TLS error of {state.Link!.Remote}: {reason}");
        if (notice.Kind == NoticeKind.InputEnded) _links.Input.End(state, fault);
        else _links.Endings.Break(state, fault);
    }

    private Handover HandOver(LinkState state, ThreadPort port)
    {
        if (state.Link!.RelaysTo is not null) state.Relayed = new RelayedBytes();
        var handover = new Handover(state.Socket, state, state.Tls?.Connection) { Relayed = state.Relayed };
        _sockets.Forget(state.Socket);
        (state.Port, state.Tls, state.ThreadReads, state.Link!.IoThread) = (port, null, true, port.Number);
        port.Counts.Clients++;
        return handover;
    }

    private void Recall(LinkState state)
    {
        if (state.IsRecalled) return;
        state.IsRecalled = true;
        _recalls++;
        state.Port!.Orders.Add(new Order(OrderKind.Recall, state.Socket));
    }

    private void TakeBack(in Notice notice)
    {
        (LinkState state, Link link, var back) = (notice.State, notice.State.Link!, (Handover)notice.Payload!);
        _recalls--;
        if (state.Phase == LinkPhase.Dead)
        {
            Close(back);
            return;
        }

        state.Port!.Counts.Clients--;
        (state.Port, state.IsRecalled, link.IoThread) = (null, false, 0);
        if (back.Tls is not null) (state.Tls = new TlsLink(back.Tls, _pool)).Encrypted.Write(back.Unsent);
        if (_sockets.TryAdopt(state.Socket)) _links.Watch(state);
        else _links.Fail(state, LinkFault.Other);
        _links.QueueFlush(link);
    }

    private void Discard(ThreadPort port)
    {
        TakeReceipts(port);
        while (port.Notices.Taken < port.Seen)
        {
            if (port.Notices.Take() is { Kind: NoticeKind.Returned, Payload: Handover back }) Close(back);
        }
    }

    private void Close(Handover returned)
    {
        returned.Tls?.Dispose();
        _sockets.Close(returned.Socket);
    }
}
