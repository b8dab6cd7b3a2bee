using System;
using System.Threading;

using Hexad.Core;
using Hexad.Host.Busy;
using Hexad.Serving.Seam;

namespace Hexad.Host.Loop;

/// <summary>
/// The loop's way to its node, which gives each input its time. During the inputs that can run commands, the sockets are lent to the
/// <see cref="BusyWatch"/>.
/// <para>Bytes get a reading of the clocks that is taken after they were read. But the node checks its leases and timeouts once for each
/// iteration, so its monotonic clock must not jump within one. After a slow command or a pause, the iteration is therefore late: it
/// takes no more bytes, and other inputs keep the last monotonic reading.</para>
/// </summary>
internal sealed class NodeInputs(INode node, LoopClock clock, BusyWatch? watch)
{
    /// <summary>The time after its beginning from which an iteration is late.</summary>
    internal const int LateMs = 100;

    private readonly Lock? _socketLock = watch?.SocketLock;
    private StepTime _last;
    private bool _hasReading;

    internal MonotonicMs BeganAt { get; private set; }

    /// <summary>Whether an input has found the iteration late, so that bytes may have been refused.</summary>
    internal bool IsLate { get; private set; }

    /// <summary>Reads the clocks. If the node was busy in the last iteration, it learns that before anything else.</summary>
    internal StepTime BeginIteration()
    {
        _last = clock.Read();
        (BeganAt, IsLate, _hasReading) = (_last.Monotonic, false, false);
        if (watch?.BeginIteration(_last) is { } busyMs) node.WasBusy(Read(), busyMs);
        return _last;
    }

    /// <summary>Reads the clocks for bytes that have been read. False if they must wait for the next iteration.</summary>
    internal bool TryAdmitBytes()
    {
        Read();
        return !IsLate;
    }

    /// <summary>Delivers the bytes that <see cref="TryAdmitBytes"/> has admitted.</summary>
    internal void Received(Link link, ReadOnlySpan<byte> bytes)
    {
        Invariant.That(!IsLate);
        using var loan = new Loan(_socketLock);
        node.Received(_last, link, bytes);
    }

    internal void Drained(Link link)
    {
        using var loan = new Loan(_socketLock);
        node.Drained(Read(), link);
    }

    internal void LinkClosed(Link link, LinkFault fault)
    {
        using var loan = new Loan(_socketLock);
        node.LinkClosed(Read(), link, fault);
    }

    internal void WorkDone(Work work)
    {
        using var loan = new Loan(_socketLock);
        node.WorkDone(Read(), work);
    }

    internal void Tick()
    {
        using var loan = new Loan(_socketLock);
        node.Tick(Read());
    }

    /// <summary>This brings nothing new, and keeps the last reading.</summary>
    internal void EndBatch()
    {
        using var loan = new Loan(_socketLock);
        node.EndBatch(_last);
    }

    internal void ListenerOpened(Listener listener, string? error)
    {
        watch?.Probes.Opened(listener);
        node.ListenerOpened(Read(), listener, error);
    }

    internal void LinkOpened(Link link)
    {
        watch?.Opened(link);
        node.LinkOpened(Read(), link);
    }

    internal void Posted(Action<INode, StepTime> input) => input(node, Read());

    internal void Foresee(ReadOnlySpan<Arrival> arrivals) => node.Foresee(arrivals);

    internal void HandshakeFailed() => node.HandshakeFailed();

    private StepTime Read()
    {
        StepTime now = clock.Read();
        // For the node, the iteration begins with its first input, which is therefore never late.
        if (!_hasReading) (BeganAt, _hasReading) = (now.Monotonic, true);
        IsLate = now.Monotonic - BeganAt > LateMs;
        return _last = IsLate ? now with { MonotonicUs = _last.MonotonicUs } : now;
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
