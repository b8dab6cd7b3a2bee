// A thread that speaks for a node while one iteration takes long, so that other nodes can tell slow from dead (docs/design/cluster.md).
//
//   loop    ── sockets ──┤ in the node: a slow command ├── sockets ──▶ next iteration: INode.WasBusy
//   watch        look        look      sign      sign
//
// The sockets and their TLS state belong to the thread that holds the lock. That is the loop, except while NodeInputs has passed an input
// on. The node goes on running during a look, so the watch touches nothing of it: no output queue, no pool, and no log.
using System;
using System.Collections.Generic;
using System.Threading;

using Hexad.Core;
using Hexad.Host.Loop;
using Hexad.Host.Sockets;
using Hexad.Host.Threads;
using Hexad.Serving.Seam;

namespace Hexad.Host.Busy;

/// <summary>Carries out the <see cref="BusyPlan"/> of a node. Its members are for the thread of the loop, with the lock held.</summary>
internal sealed class BusyWatch : IDisposable
{
    private readonly INode _node;
    private readonly SocketLayer _sockets;
    private readonly TimeProvider _clock;
    private readonly Func<int, bool> _hasLoopWorked;
    private readonly List<LinkState> _busLinks = [];
    private readonly IBackgroundThread _thread;
    private volatile BusyPlan _plan;
    private volatile bool _isEnding;
    private MonotonicMs _plannedAt;
    private long _iterationBeganMs;
    private bool _isBusy;

    // The iteration that the last look has found. Only for the thread of the watch.
    private long _seenMs = long.MinValue;

    internal BusyWatch(INode node, SocketLayer sockets, Lock socketLock, TimeProvider clock, BackgroundThreads threads)
    {
        (_node, _sockets, SocketLock, _clock, _plan) = (node, sockets, socketLock, clock, node.BusyPlan!);
        _iterationBeganMs = NowMs;
        _hasLoopWorked = threads.WatchCaller();
        Probes = new BusyProbes(sockets);
        _thread = threads.Start(new ThreadPlan("hexad-busy", Look) { PeriodMs = () => _plan.IntervalMs });
    }

    internal Lock SocketLock { get; }

    internal BusyProbes Probes { get; }

    private long NowMs => _clock.GetTimestamp() / (_clock.TimestampFrequency / 1000);

    public void Dispose()
    {
        _isEnding = true;
        _thread.Wake();
        _thread.Join();
        Probes.CloseAll();
    }

    internal void Opened(Link link)
    {
        if (link.Kind is LinkKind.BusInbound or LinkKind.BusOutbound) _busLinks.Add((LinkState)link.HostState!);
    }

    /// <summary>
    /// The loop has read its clocks, and delivers inputs next. A long script does that every few milliseconds. Returns the duration of the
    /// last iteration if the node was busy in it.
    /// </summary>
    internal long? BeginIteration(StepTime now)
    {
        long? busyMs = _isBusy ? now.Monotonic.Value - _iterationBeganMs : null;
        _isBusy = false;
        Volatile.Write(ref _iterationBeganMs, now.Monotonic.Value);
        if (now.Monotonic - _plannedAt < _plan.IntervalMs) return busyMs;
        (_plan, _plannedAt) = (_node.BusyPlan!, now.Monotonic);
        _busLinks.RemoveAll(static link => link.Phase == LinkPhase.Dead);
        return busyMs;
    }

    private AfterStep Look()
    {
        if (_isEnding) return AfterStep.End;
        long beganMs = Volatile.Read(ref _iterationBeganMs);
        if (_hasLoopWorked(_plan.IntervalMs) && beganMs == _seenMs) SpeakFor(beganMs);
        _seenMs = beganMs;
        return AfterStep.Sleep;
    }

    private void SpeakFor(long beganMs)
    {
        if (!SocketLock.TryEnter(_plan.IntervalMs)) return;
        try
        {
            if (beganMs != _iterationBeganMs) return;
            _isBusy = true;
            if (NowMs - beganMs > _plan.LimitMs) return;
            foreach (LinkState link in _busLinks) SendSign(link);
            Probes.Answer(_plan.PassedProbes);
        }
        finally
        {
            SocketLock.Exit();
        }
    }

    private void SendSign(LinkState state)
    {
        // A connection with unsent bytes may be in the middle of a packet. Two nodes have a second one.
        if (state is not { Phase: LinkPhase.Open, AwaitsRoom: false, Tls: null or { Encrypted.IsEmpty: true } }) return;
        if (state.Link!.SignOfLife is not { } next) return;
        // Nothing may follow a sign that was numbered and not sent whole. The peer closes the connection, and opens another.
        if (!TrySend(state, next())) _sockets.EndOutput(state.Socket);
    }

    private bool TrySend(LinkState state, byte[] bytes)
    {
        if (state.Tls is { Connection: var tls })
        {
            if (!tls.Write(bytes)) return false;
            bytes = new byte[tls.OutputLength];
            if (tls.Take(bytes) < bytes.Length) return false;
        }

        return _sockets.Send(state.Socket, bytes) == bytes.Length;
    }
}
