using System;

namespace Hexad.Host.Threads;

/// <summary>
/// Keeps the node from producing output faster than an I/O thread tries to send it: the node takes input only when each thread has carried
/// out the <see cref="Awaited"/> orders. With one thread, the sending slows publishers down in the same way.
/// <para>Long replies are lent on while the node waits. That must not prolong the wait, or two threads that are behind in turn would keep
/// all input out.</para>
/// </summary>
internal sealed class OutputPace
{
    /// <summary>How far the node may be ahead with output that the thread has not tried to send.</summary>
    internal const int AheadBytes = 4 * 1024 * 1024;

    private long _wanted, _marked, _bytesSinceMark;

    /// <summary>The number of orders that the thread must have carried out.</summary>
    internal long Awaited { get; private set; }

    /// <summary>Counts the bytes of an order. The thread must have tried them when <see cref="AheadBytes"/> more have been lent.</summary>
    internal void CountLent(int bytes, long order)
    {
        if ((_bytesSinceMark += bytes) < AheadBytes) return;
        _wanted = Math.Max(_wanted, _marked);
        (_marked, _bytesSinceMark) = (order, 0);
    }

    /// <summary>Notes how much a connection has to send. If that is much, the thread must try its last loan.</summary>
    internal void CountQueued(long bytes, long lastLoan)
    {
        if (bytes > AheadBytes) _wanted = Math.Max(_wanted, lastLoan);
    }

    /// <summary>The output of an iteration has been lent.</summary>
    internal void EndIteration(bool hasTakenInput)
    {
        if (hasTakenInput) Awaited = _wanted;
    }
}
