using System;
using System.Linq;
using System.Net;
using SocketAddress = Hexad.Host.Sockets.SocketAddress;

namespace Hexad.Simulator.RealHost;

/// <summary>The few descriptors of the node's process. The lowest free one is given out, so numbers are reused often.</summary>
internal sealed class Kernel(HostWorld world)
{
    public const int MaxDescriptors = 48;

    private readonly KernelSocket?[] _open = new KernelSocket?[MaxDescriptors];
    private int _lastPort = 30_000;

    public int ConnectionCount => _open.Count(static socket => socket?.Peer is not null);

    public KernelSocket this[int descriptor]
    {
        get
        {
            world.Require(_open[descriptor] is not null, () => $"the host uses the descriptor {descriptor}, which it has closed");
            return _open[descriptor]!;
        }
    }

    /// <summary>Returns the descriptor, or -1 if none is free.</summary>
    public int Open(KernelSocket socket)
    {
        int descriptor = Array.IndexOf(_open, null);
        if (descriptor >= 0) _open[descriptor] = socket;
        else world.Count(HostEvent.NoDescriptor);
        return descriptor;
    }

    public void Close(int descriptor)
    {
        this[descriptor].Close();
        _open[descriptor] = null;
    }

    /// <summary>Returns the caller's end of a new connection; null if nothing listens there.</summary>
    public KernelSocket? Connect(SocketAddress target)
    {
        SocketAddress from = target.Ip is null ? SocketAddress.Unix("") : SocketAddress.Tcp(IPAddress.Loopback, ++_lastPort);
        KernelSocket? listener = Array.Find(_open, each => each is { Peer: null } && each.Address == target);
        return listener?.Connect(from, world.OneOf(4096, 70_000, 300_000));
    }
}
