// A thread that speaks for a node while one iteration takes long, so that other nodes can tell slow from dead (decision 223).
//
//   loop    ── sockets ──┤ in the node: a slow command ├── sockets ──▶ next iteration: INode.WasBusy
//   watch        look        look      sign      sign
//
// The sockets and their TLS state belong to the thread that holds the lock. That is the loop, except while WatchedNode has passed an input
// on. The node goes on running during a look, so the watch touches nothing of it: no output queue, no pool, and no log.
using System;
using System.Collections.Generic;
using System.Threading;

using Hexad.Core;
using Hexad.Host.Loop;
using Hexad.Host.Sockets;
using Hexad.Serving.Seam;

namespace Hexad.Host.Busy;

/// <summary>Carries out the <see cref="BusyPlan"/> of a node. Its members are for the thread of the loop, with the lock held.</summary>
internal sealed class BusyWatch : IDisposable
{
    private readonly INode _node;
    private readonly SocketLayer _sockets;
    private readonly Lock _socketLock;
    private readonly TimeProvider _clock;
    private readonly ThreadActivity _activity = new();
    private readonly List<LinkState> _busLinks = [];
    private readonly ManualResetEventSlim _ended = new(initialState: false, spinCount: 0);
    private readonly Thread _thread;
    private volatile BusyPlan _plan;
    private MonotonicMs _plannedAt;
    private long _iterationBeganMs;
    private bool _isBusy;

    internal BusyWatch(INode node, SocketLayer sockets, Lock socketLock, TimeProvider clock, Action<Exception> crashed)
    {
        (_node, _sockets, _socketLock, _clock, _plan) = (node, sockets, socketLock, clock, node.BusyPlan!);
        _iterationBeganMs = NowMs;
        Probes = new BusyProbes(sockets);
        _thread = new Thread(() => Run(crashed)) { IsBackground = true, Name = "hexad-busy" };
        _thread.Start();
    }

    internal INode Node => _node;

    internal BusyProbes Probes { get; }

    private long NowMs => _clock.GetTimestamp() / (_clock.TimestampFrequency / 1000);

    public void Dispose()
    {
        _ended.Set();
        _thread.Join();
        _ended.Dispose();
        Probes.CloseAll();
    }

    internal void Opened(Link link)
    {
        if (link.Kind is LinkKind.BusInbound or LinkKind.BusOutbound) _busLinks.Add((LinkState)link.HostState!);
    }

    /// <summary>The loop has read its clocks, and delivers inputs next. A long script does that every few milliseconds.</summary>
    internal void BeginIteration(StepTime now, LinkListeners listeners)
    {
        long durationMs = now.Monotonic.Value - _iterationBeganMs;
        Volatile.Write(ref _iterationBeganMs, now.Monotonic.Value);
        if (_isBusy)
        {
            _isBusy = false;
            _node.WasBusy(now, durationMs);
            Probes.HandOver(listeners, now);
        }

        if (now.Monotonic - _plannedAt < _plan.IntervalMs) return;
        (_plan, _plannedAt) = (_node.BusyPlan!, now.Monotonic);
        _busLinks.RemoveAll(static link => link.Phase == LinkPhase.Dead);
    }

    private void Run(Action<Exception> crashed)
    {
        try
        {
            long seenMs = long.MinValue;
            while (!_ended.Wait(_plan.IntervalMs))
            {
                long beganMs = Volatile.Read(ref _iterationBeganMs);
                if (_activity.HasWorked(_plan.IntervalMs) && beganMs == seenMs) SpeakFor(beganMs);
                seenMs = beganMs;
            }
        }
        catch (Exception e)
        {
            crashed(e);
        }
    }

    private void SpeakFor(long beganMs)
    {
        if (!_socketLock.TryEnter(_plan.IntervalMs)) return;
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
            _socketLock.Exit();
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
