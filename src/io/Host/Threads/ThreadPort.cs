using System;

using Hexad.Serving.Seam;

namespace Hexad.Host.Threads;

/// <summary>What the node's thread keeps about an I/O thread. That thread never sees this object.</summary>
internal sealed class ThreadPort(int number, IoThread thread)
{
    /// <summary>How far the node may be ahead with output that the thread has not tried to send.</summary>
    internal const int AheadBytes = 4 * 1024 * 1024;

    private readonly Doorbell _bell = thread.Bell;
    private readonly InputBlocks _blocks = thread.Blocks;
    private long _awaitedOrder, _markedOrder, _bytesSinceMark;

    /// <summary>Its number, from 1 on.</summary>
    internal int Number => number;

    internal Ring<Order> Orders { get; } = thread.Orders;

    internal Ring<Notice> Notices { get; } = thread.Notices;

    internal IoThreadCounts Counts { get; } = new();

    /// <summary>The end of the notices of this iteration. The receipts among them have been processed.</summary>
    internal long Seen { get; set; }

    /// <summary>The block whose bytes the node is executing.</summary>
    internal byte[]? BlockInUse { get; set; }

    /// <summary>Whether the thread has yet to try much of its output.</summary>
    internal bool IsBehind => _awaitedOrder > 0 && _awaitedOrder > Orders.Released;

    /// <summary>Counts lent bytes. The thread must have tried them when as many more have been lent as the node may be ahead.</summary>
    internal void CountLent(int bytes)
    {
        if ((_bytesSinceMark += bytes) < AheadBytes) return;
        Await(_markedOrder);
        (_markedOrder, _bytesSinceMark) = (Orders.Added, 0);
    }

    /// <summary>The thread is behind until it has carried out this number of orders.</summary>
    internal void Await(long orders) => _awaitedOrder = Math.Max(_awaitedOrder, orders);

    /// <summary>Shows the thread its orders, and which notices have been taken.</summary>
    internal void Publish()
    {
        bool hasOrders = Orders.Publish();
        _blocks.Pin(BlockInUse);
        if (Notices.Release() || hasOrders) _bell.Ring(isUrgent: hasOrders);
    }

    /// <inheritdoc cref="IoThread.Stop"/>
    internal void Stop(Action takeNotices) => thread.Stop(takeNotices);
}
