using System;
using System.Threading;

using Hexad.Core;
using Hexad.Serving.Seam;

namespace Hexad.Host.Busy;

/// <summary>Passes inputs to a node. During those that can run commands, it lends the sockets to the <see cref="BusyWatch"/>.</summary>
internal sealed class WatchedNode(INode node, BusyWatch watch, Lock socketLock) : INode
{
    public BusyPlan? BusyPlan => node.BusyPlan;

    public MonotonicMs NextWake => node.NextWake;

    public NodePhase Phase => node.Phase;

    public bool IsReplica => node.IsReplica;

    public void Received(StepTime now, Link link, ReadOnlySpan<byte> bytes)
    {
        using var loan = new Loan(socketLock);
        node.Received(now, link, bytes);
    }

    public void Drained(StepTime now, Link link)
    {
        using var loan = new Loan(socketLock);
        node.Drained(now, link);
    }

    public void LinkClosed(StepTime now, Link link, LinkFault fault)
    {
        using var loan = new Loan(socketLock);
        node.LinkClosed(now, link, fault);
    }

    public void WorkDone(StepTime now, Work work)
    {
        using var loan = new Loan(socketLock);
        node.WorkDone(now, work);
    }

    public void Tick(StepTime now)
    {
        using var loan = new Loan(socketLock);
        node.Tick(now);
    }

    public void EndBatch(StepTime now)
    {
        using var loan = new Loan(socketLock);
        node.EndBatch(now);
    }

    public void ListenerOpened(StepTime now, Listener listener, string? error)
    {
        watch.Probes.Opened(listener);
        node.ListenerOpened(now, listener, error);
    }

    public void LinkOpened(StepTime now, Link link)
    {
        watch.Opened(link);
        node.LinkOpened(now, link);
    }

    public void Start(StepTime now) => node.Start(now);

    public void Foresee(ReadOnlySpan<Arrival> arrivals) => node.Foresee(arrivals);

    public void StopRequested(StepTime now, StopReason reason) => node.StopRequested(now, reason);

    public void ReloadRequested(StepTime now) => node.ReloadRequested(now);

    public void HandshakeFailed() => node.HandshakeFailed();

    public void WasBusy(StepTime now, long durationMs) => node.WasBusy(now, durationMs);

    public string CrashNotes() => node.CrashNotes();

    private readonly ref struct Loan
    {
        private readonly Lock _lent;

        public Loan(Lock held)
        {
            _lent = held;
            held.Exit();
        }

        public void Dispose() => _lent.Enter();
    }
}
