using System;
using System.Collections.Generic;

using Hexad.Core;
using Hexad.Host.Sockets;
using Hexad.Serving.Seam;
using Hexad.Wire;

namespace Hexad.Host.Threads;

/// <summary>
/// An I/O thread: it owns some connections, and has a separate epoll. An iteration:
/// <code>
///   wait ─▶ orders ─▶ send ─▶ publish the receipts ─▶ receive ─▶ publish the input
/// </code>
/// It has no clock and no timeout: it sleeps until a socket changes or the node's thread rings. The node's thread uses only the rings, the
/// bell, the pin of the blocks, and <see cref="Stop"/>.
/// </summary>
internal sealed class IoThread
{
    internal const int RingItems = 1024;

    // After this number of reads the node gets them, and works while the next ones are read.
    private const int ReadsAtOnce = 64;
    private const int KeptBytes = 1024 * 1024;

    private readonly ThreadableSockets _sockets;
    private readonly Doorbell _nodeBell;
    private readonly IBackgroundThread _thread;
    private readonly SegmentPool _pool;
    private readonly ReadySocket[] _ready = new ReadySocket[256];
    private readonly List<ThreadConnection> _toReceive = [];
    private readonly List<ThreadConnection> _toSend = [];
    private ThreadConnection?[] _bySocket = new ThreadConnection?[64];
    private byte[]? _encrypted, _relayed;
    private long _released;
    private bool _hasUrgent, _hasMoreInput, _maySleep;
    private volatile bool _isStopping;

    /// <summary>Starts the thread, which owns <paramref name="sockets"/> from now on.</summary>
    internal IoThread(int number, ThreadableSockets sockets, Doorbell nodeBell, BackgroundThreads threads, bool poisons)
    {
        (_sockets, _nodeBell) = (sockets, nodeBell);
        _pool = new SegmentPool { Buffers = { Poisons = poisons } };
        Bell = new Doorbell(sockets.Ring);
        _thread = threads.Start(new ThreadPlan($"hexad-io-{number}", Step) { Sockets = sockets });
    }

    internal Ring<Order> Orders { get; } = new(RingItems);

    internal Ring<Notice> Notices { get; } = new(RingItems);

    internal Doorbell Bell { get; }

    internal InputBlocks Blocks { get; } = new();

    /// <summary>Where encrypted bytes are received.</summary>
    internal Span<byte> Encrypted => _encrypted ??= GC.AllocateUninitializedArray<byte>(InputBlocks.BlockBytes, pinned: true);

    /// <summary>
    /// Ends the thread. The caller takes its place for the remaining orders, and gets the remaining notices. All connections must have been
    /// closed or recalled.
    /// </summary>
    internal void Stop(Action takeNotices)
    {
        _isStopping = true;
        _sockets.Wake();
        _thread.Join();
        do
        {
            Orders.Publish();
            TakeOrders();
            Orders.Release();
            Notices.Publish();
            takeNotices();
            Notices.Release();
        }
        while (Orders.HasOverflow || Notices.HasOverflow);
        _sockets.Dispose();
        _pool.Dispose();
    }

    /// <summary>Adds a notice; returns how many there have been.</summary>
    internal long Notify(in Notice notice)
    {
        _hasUrgent |= notice.Kind != NoticeKind.Sent;
        Notices.Add(notice);
        return Notices.Added;
    }

    /// <summary>The node's thread waits for a receipt that has been added.</summary>
    internal void Hasten() => _hasUrgent = true;

    internal void ListToReceive(ThreadConnection connection)
    {
        if (connection.IsListedToReceive || !connection.WantsToReceive) return;
        connection.IsListedToReceive = _hasMoreInput = true;
        _toReceive.Add(connection);
    }

    internal void ListToSend(ThreadConnection connection)
    {
        if (connection.IsListedToSend) return;
        connection.IsListedToSend = true;
        _toSend.Add(connection);
    }

    private AfterStep Step()
    {
        RunIteration();
        _maySleep = PrepareSleep();
        return _isStopping ? AfterStep.End : _maySleep ? AfterStep.AwaitSockets : AfterStep.Continue;
    }

    private void RunIteration()
    {
        int readyCount = _sockets.Wait(_maySleep ? -1 : 0, _ready);
        Bell.Awake();
        // Events come before orders, which may close a socket and adopt another with its number.
        foreach (ReadySocket ready in _ready.AsSpan(0, readyCount))
        {
            ThreadConnection connection = _bySocket[ready.Socket]!;
            connection.Ready(ready);
            ListToReceive(connection);
            if (ready.Output && connection.AwaitsRoom) ListToSend(connection);
        }

        // Read before the orders: if the node has stopped reading because of some input, that order is among them.
        _released = Notices.Released;
        TakeOrders();
        foreach (ThreadConnection connection in _toSend)
        {
            connection.IsListedToSend = false;
            connection.Send();
        }

        _toSend.Clear();
        Publish();
        Receive();
        Publish();
        if (_pool.KeptBytes > KeptBytes) _pool.Free(_pool.KeptBytes - KeptBytes);
    }

    // Returns whether there is nothing to do.
    private bool PrepareSleep()
    {
        if (_hasMoreInput || _toSend.Count > 0) return false;
        bool awaitsNode = _toReceive.Count > 0 || Notices.HasOverflow;
        Bell.Announce(awaitsNode);
        return Orders.Published == Orders.Taken && (!awaitsNode || Notices.Released == _released);
    }

    private void TakeOrders()
    {
        for (long end = Orders.Published; Orders.Taken < end;)
        {
            Order order = Orders.Take();
            if (order.Kind == OrderKind.Adopt) Adopt((Handover)order.Payload!);
            else Obey(order, _bySocket[order.Socket]!);
        }
    }

    private ThreadConnection Adopt(Handover handover)
    {
        int socket = handover.Socket;
        if (socket >= _bySocket.Length) Array.Resize(ref _bySocket, Math.Max(socket + 1, _bySocket.Length * 2));
        Invariant.That(_bySocket[socket] is null);
        ThreadConnection connection = _bySocket[socket] = new ThreadConnection(handover, this, _sockets, _pool);
        if (!_sockets.TryAdopt(socket)) connection.Fail(LinkFault.Other);
        if (handover.Partner is not null) (connection.Partner = Adopt(handover.Partner)).Partner = connection;
        return connection;
    }

    private void Obey(in Order order, ThreadConnection connection)
    {
        switch (order.Kind)
        {
            case OrderKind.Send:
                connection.Lend(order);
                if (!connection.AwaitsRoom) ListToSend(connection);
                break;
            case OrderKind.WakeAtReceipt:
                connection.WakeAtReceipt();
                break;
            case OrderKind.EndOutput:
                connection.EndsOutput = true;
                ListToSend(connection);
                break;
            case OrderKind.Linger:
                connection.Linger();
                break;
            case OrderKind.StopReading or OrderKind.ResumeReading:
                connection.IsReading = order.Kind == OrderKind.ResumeReading;
                ListToReceive(connection);
                break;
            default:
                _bySocket[order.Socket] = null;
                if (order.Kind == OrderKind.Recall) connection.Return();
                else connection.Close(isWhole: order.Kind == OrderKind.Close);
                break;
        }
    }

    // Each connection is read once. Those that must wait for the node come first the next time: a few busy ones can fill all blocks.
    private void Receive()
    {
        _hasMoreInput = false;
        int listed = _toReceive.Count, waiting = 0;
        for (int i = 0, reads = 0; i < listed; i++)
        {
            ThreadConnection connection = _toReceive[i];
            bool isWanted = connection.WantsToReceive, isRelay = connection.Partner is not null;
            if (isWanted && !isRelay && (connection.IsAhead(_released) || !Blocks.TryMakeRoom(_released)))
            {
                _toReceive[waiting++] = connection;
                continue;
            }

            connection.IsListedToReceive = false;
            if (!isWanted) continue;
            if (isRelay) connection.Relay(_relayed ??= GC.AllocateUninitializedArray<byte>(InputBlocks.BlockBytes, pinned: true));
            else connection.Receive(Blocks);
            ListToReceive(connection);
            if (++reads % ReadsAtOnce == 0) Publish();
        }

        _toReceive.RemoveRange(waiting, listed - waiting);
    }

    // A ring can be full of receipts, for which the node has not been woken.
    private void Publish()
    {
        if (!(Notices.Publish() | Orders.Release() | Notices.HasOverflow)) return;
        _nodeBell.Ring(_hasUrgent || Notices.HasOverflow);
        _hasUrgent &= Notices.HasOverflow;
    }
}
