using System;

using Hexad.Serving.Seam;

namespace Hexad.Host.Threads;

/// <summary>What the node's thread keeps about an I/O thread. That thread never sees this object.</summary>
internal sealed class ThreadPort(int number, IoThread thread)
{
    private readonly Doorbell _bell = thread.Bell;
    private readonly InputBlocks _blocks = thread.Blocks;

    /// <summary>Its number, from 1 on.</summary>
    internal int Number => number;

    internal Ring<Order> Orders { get; } = thread.Orders;

    internal Ring<Notice> Notices { get; } = thread.Notices;

    internal IoThreadCounts Counts { get; } = new();

    /// <summary>The end of the notices of this iteration. The receipts among them have been processed.</summary>
    internal long Seen { get; set; }

    /// <summary>The block whose bytes the node is executing.</summary>
    internal byte[]? BlockInUse { get; set; }

    /// <summary>The orders that the thread must carry out before the node takes more input.</summary>
    internal OutputPace Pace { get; } = new();

    /// <summary>Whether the thread has yet to try much of its output.</summary>
    internal bool IsBehind => Pace.Awaited > 0 && Pace.Awaited > Orders.Released;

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
