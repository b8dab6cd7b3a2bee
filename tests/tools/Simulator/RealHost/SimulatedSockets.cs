using System;
using System.Collections.Generic;
using Hexad.Host.Native;
using Hexad.Host.Sockets;
using Hexad.Wire;

namespace Hexad.Simulator.RealHost;

/// <summary>
/// A socket layer on the simulated kernel. It watches sockets as <see cref="EpollSockets"/> does, or with <paramref name="isSelect"/> as
/// <see cref="PortableSockets"/> does. A wait returns the ready ones in any order, and sometimes only a few of them.
/// </summary>
internal sealed class SimulatedSockets(HostWorld world, Kernel kernel, bool isSelect, bool isOfThread = false) : ThreadableSockets
{
    private const Readiness Everything = Readiness.Input | Readiness.Output | Readiness.Failed;

    // A schedule needs a few thousand.
    private const int MaxWaits = 30_000;

    private readonly Interest?[] _watched = new Interest?[Kernel.MaxDescriptors];
    private readonly List<ReadySocket> _found = [];
    private bool _isWoken, _isRung;
    private int _waitCount;

    public override bool ReportsInputOnce => !isSelect;

    /// <summary>Whether a wait would return now.</summary>
    public bool HasEvents
    {
        get
        {
            for (int socket = 0; socket < _watched.Length; socket++)
                if (ReadinessOf(socket) != Readiness.None) return true;
            return _isWoken || _isRung;
        }
    }

    public override int Listen(in SocketAddress address, int backlog, Action prepare) =>
        Open(new KernelSocket(address, capacity: 0), new Interest(Readiness.Input, IsEdge: false));

    public override int Accept(int listener, out SocketAddress peer)
    {
        peer = default;
        if (!Use(listener).Backlog.TryPeek(out KernelSocket? waiting)) return WouldBlock;
        int socket = Open(waiting, new Interest(Readiness.Input, IsEdge: true));
        if (socket >= 0) peer = kernel[listener].Backlog.Dequeue().Peer!.Address;
        return socket;
    }

    public override int Connect(in SocketAddress target, in SocketAddress source) => kernel.Connect(target) is { } connected
        ? Open(connected, new Interest(Readiness.Output, IsEdge: false))
        : -(int)SystemError.ConnectionRefused;

    public override int Finish(int socket) => 0;

    public override int Receive(int socket, Span<byte> buffer)
    {
        int got = Traced(socket, Use(socket).Receive(buffer));
        if (got > 0) kernel[socket].ReadAtNs = world.NowNs;
        return got;
    }

    public override int Peek(int socket, Span<byte> buffer) => Use(socket).Receive(buffer, keeps: true);

    public override bool HasPeerEnded(ReadySocket ready) =>
        isSelect ? Peek(ready.Socket, stackalloc byte[1]) is <= 0 and not WouldBlock : (ready.What & Readiness.More) != 0;

    public override int Send(int socket, ReadOnlySpan<byte> bytes)
    {
        int sent = Traced(socket, Use(socket).Send(bytes));
        if (sent == WouldBlock || (sent > 0 && sent < bytes.Length)) world.Count(HostEvent.FullSocket);
        return sent;
    }

    public override int Send(int socket, ReadOnlySpan<OutputPart> parts)
    {
        List<byte> all = [];
        foreach (OutputPart part in parts) all.AddRange(part.Bytes);
        return Send(socket, all.ToArray());
    }

    public override int Send(int socket, ReadOnlySpan<byte> head, ReadOnlySpan<byte> body, ReadOnlySpan<byte> tail) =>
        isSelect ? WouldBlock : Send(socket, (byte[])[.. head, .. body, .. tail]);

    public override void Watch(int socket, bool input, bool output)
    {
        world.Require(_watched[socket] is not null, () => $"the host watches the descriptor {socket}, which another thread has");
        Arm(socket, new Interest((input ? Readiness.Input : 0) | (output ? Readiness.Output : 0), IsEdge: !output));
    }

    public override void Tune(int socket, int keepAliveSeconds) => Use(socket);

    public override void SetAckTimeout(int socket, int timeoutMs) => Use(socket);

    public override SocketAddress Local(int socket) => Use(socket).Address;

    public override void EndOutput(int socket) => Use(socket).EndOutput();

    public override void Close(int socket)
    {
        _watched[socket] = null;
        kernel.Close(socket);
    }

    // The world runs a thread only when its wait would return.
    public override int Wait(int timeoutMs, Span<ReadySocket> ready)
    {
        world.Require(++_waitCount < MaxWaits, () => $"the host spins, or the schedule does not end: {world.Unfinished()}");
        world.Interleave(oneIn: 1);
        if (!isOfThread) world.Run(timeoutMs * HostWorld.Millisecond, () => HasEvents);
        if (world.OneIn(4))
            for (int i = world.Dice.Below(20); i > 0; i--) world.Interleave(oneIn: 1);
        (WasWoken, _isWoken, _isRung) = (_isWoken, false, false);
        _found.Clear();
        for (int socket = 0; socket < _watched.Length; socket++)
            if (ReadinessOf(socket) is not Readiness.None and var what)
                _found.Insert(world.Dice.Below(_found.Count + 1), new ReadySocket(socket, what));
        int count = Math.Min(_found.Count, world.OneIn(8) ? 2 : ready.Length);
        for (int i = 0; i < count; i++) kernel[(ready[i] = _found[i]).Socket].Edges = Readiness.None;
        return count;
    }

    public override void Wake() => _isWoken = true;

    public override void Dispose() =>
        world.Require(Array.TrueForAll(_watched, static each => each is null), static () => "the host ends with an open socket");

    internal override ThreadableSockets CreateSibling() => new SimulatedSockets(world, kernel, isSelect, isOfThread: true);

    internal override bool TryAdopt(int socket)
    {
        Arm(socket, new Interest(Readiness.Input, IsEdge: true));
        return true;
    }

    internal override void Forget(int socket) => _watched[socket] = null;

    internal override void WatchChanges(int socket, bool output) =>
        Arm(socket, new Interest(Readiness.Input | (output ? Readiness.Output : 0), IsEdge: true));

    internal override int Send(int socket, ReadOnlySpan<NativeBytes> parts)
    {
        List<byte> all = [];
        foreach (NativeBytes part in parts) all.AddRange(part.Span);
        return Send(socket, all.ToArray());
    }

    internal override void OpenBell() => _isRung = false;

    internal override void Ring() => _isRung = true;

    private int Open(KernelSocket opened, Interest interest)
    {
        int socket = kernel.Open(opened);
        if (socket < 0) return -(int)SystemError.ProcessFileLimit;
        Arm(socket, interest);
        return socket;
    }

    private void Arm(int socket, Interest interest) => (_watched[socket], kernel[socket].Edges) = (interest, Everything);

    private KernelSocket Use(int socket)
    {
        world.Interleave(oneIn: 4);
        return kernel[socket];
    }

    private int Traced(int socket, int result)
    {
        world.Trace.Add(((long)result << 8) | (uint)socket);
        return result;
    }

    private Readiness ReadinessOf(int descriptor)
    {
        if (_watched[descriptor] is not { } interest) return Readiness.None;
        KernelSocket socket = kernel[descriptor];
        Readiness ready = interest.Events & ((socket.CanRead ? Readiness.Input : 0) | (socket.CanWrite ? Readiness.Output : 0));
        if (isSelect) return ready;
        if (interest.IsEdge && (socket.Edges & (interest.Events | Readiness.Failed)) == 0) return Readiness.None;
        if (socket.IsHungUp) return Everything | Readiness.More;
        return interest.IsEdge && socket.HasPeerEnded && (ready & Readiness.Input) != 0 ? ready | Readiness.More : ready;
    }

    private readonly record struct Interest(Readiness Events, bool IsEdge);
}
