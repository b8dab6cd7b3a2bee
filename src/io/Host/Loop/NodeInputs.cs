using System;
using System.Threading;

using Hexad.Core;
using Hexad.Host.Busy;
using Hexad.Serving.Seam;

namespace Hexad.Host.Loop;

/// <summary>
/// The loop's way to its node. Each input gets a new reading of the clocks, so its time is later than the arrival of its bytes, however
/// long the inputs before it have taken. During the inputs that can run commands, the sockets are lent to the <see cref="BusyWatch"/>.
/// </summary>
internal sealed class NodeInputs(INode node, LoopClock clock, BusyWatch? watch)
{
    private readonly Lock? _socketLock = watch?.SocketLock;

    internal void Received(Link link, ReadOnlySpan<byte> bytes)
    {
        StepTime now = Begin();
        using var loan = new Loan(_socketLock);
        node.Received(now, link, bytes);
    }

    internal void Drained(Link link)
    {
        StepTime now = Begin();
        using var loan = new Loan(_socketLock);
        node.Drained(now, link);
    }

    internal void LinkClosed(Link link, LinkFault fault)
    {
        StepTime now = Begin();
        using var loan = new Loan(_socketLock);
        node.LinkClosed(now, link, fault);
    }

    internal void WorkDone(Work work)
    {
        StepTime now = Begin();
        using var loan = new Loan(_socketLock);
        node.WorkDone(now, work);
    }

    internal void Tick()
    {
        StepTime now = Begin();
        using var loan = new Loan(_socketLock);
        node.Tick(now);
    }

    /// <summary>This brings nothing new, and keeps the last reading.</summary>
    internal void EndBatch()
    {
        using var loan = new Loan(_socketLock);
        node.EndBatch(clock.Now);
    }

    internal void ListenerOpened(Listener listener, string? error)
    {
        watch?.Probes.Opened(listener);
        node.ListenerOpened(Begin(), listener, error);
    }

    internal void LinkOpened(Link link)
    {
        watch?.Opened(link);
        node.LinkOpened(Begin(), link);
    }

    internal void Posted(Action<INode, StepTime> input) => input(node, Begin());

    internal void Foresee(ReadOnlySpan<Arrival> arrivals) => node.Foresee(arrivals);

    internal void HandshakeFailed() => node.HandshakeFailed();

    /// <summary>Reads the clocks. If they show time in which the node was busy, it learns that before anything else.</summary>
    internal StepTime Begin()
    {
        StepTime now = clock.Read();
        if (watch?.TakeBusyMs(now) is { } busyMs) node.WasBusy(now, busyMs);
        return now;
    }

    private readonly ref struct Loan
    {
        private readonly Lock? _lent;

        public Loan(Lock? held)
        {
            _lent = held;
            held?.Exit();
        }

        public void Dispose() => _lent?.Enter();
    }
}
