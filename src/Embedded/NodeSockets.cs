using System;
using System.Collections.Generic;
using System.Net;

using Hexad.Host.Sockets;
using Hexad.Wire;

using SocketAddress = Hexad.Host.Sockets.SocketAddress;

namespace Hexad.Embedded;

/// <summary>
/// The sockets of an embedded node. They add two things to those of the system:
/// <list type="bullet">
/// <item>Ports that the system chooses before the node starts. Their listeners stay open until the node takes them, so nobody else can get
/// the ports, and the other nodes can connect at once.</item>
/// <item>Partitions of the network. While a node is unreachable, nothing that its connections bring is reported, and nothing is sent on
/// them: not even that they were closed. Afterwards they continue with what the kernel has kept, as TCP does.</item>
/// </list>
/// </summary>
internal sealed class NodeSockets(SocketLayer system, Switchboard switchboard, int node) : SocketLayer
{
    private const int Backlog = 511;

    private readonly Dictionary<int, int> _reserved = [];
    private readonly Dictionary<int, Peer> _peers = [];
    private IReadOnlySet<int> _unreachable = new HashSet<int>();

    /// <summary>The node at the other end of a connection, and what the loop watches the connection for.</summary>
    private sealed class Peer(int node)
    {
        internal int Node { get; } = node;
        internal (SocketAddress From, SocketAddress To)? Call { get; init; }
        internal bool IsCut { get; set; }
        internal bool Input { get; set; }
        internal bool Output { get; set; }
    }

    public override long WaitedNs => system.WaitedNs;

    /// <summary>Opens a listener on a free port, which the node will get when it listens there. Returns the port.</summary>
    internal int Reserve(IPAddress address)
    {
        int socket = system.Listen(SocketAddress.Tcp(address, 0), Backlog, static () => { });
        if (socket < 0)
        {
            Dispose();
            throw new HexadException($"No port is free on {address} (error {-socket} of the system).");
        }

        system.Watch(socket, input: false, output: false);
        int port = system.Local(socket).Port;
        _reserved.Add(port, socket);
        switchboard.Add(SocketAddress.Tcp(address, port), node);
        return port;
    }

    /// <summary>Sets which nodes cannot be reached from now on. Called on the thread of the node.</summary>
    internal void Cut(IReadOnlySet<int> unreachable)
    {
        _unreachable = unreachable;
        foreach ((int socket, Peer peer) in _peers)
        {
            bool isCut = unreachable.Contains(peer.Node);
            if (isCut == peer.IsCut) continue;
            peer.IsCut = isCut;
            Watch(socket, peer);
        }
    }

    public override int Listen(in SocketAddress address, int backlog, Action prepare)
    {
        if (address.Ip is null || !_reserved.Remove(address.Port, out int socket)) return system.Listen(address, backlog, prepare);
        prepare();
        system.Watch(socket, input: true, output: false);
        return socket;
    }

    public override int Accept(int listener, out SocketAddress peer)
    {
        while (true)
        {
            int socket = system.Accept(listener, out peer);
            if (socket < 0 || switchboard.CallerOf(peer, system.Local(socket)) is not { } caller) return socket;
            if (!_unreachable.Contains(caller))
            {
                _peers[socket] = new Peer(caller) { Input = true };
                return socket;
            }

            system.Close(socket);
        }
    }

    public override int Connect(in SocketAddress target, in SocketAddress source)
    {
        if (switchboard.ListenerAt(target) is not { } called) return system.Connect(target, source);
        int socket = switchboard.Connect(node, system, target, source, out SocketAddress from);
        if (socket < 0) return socket;
        var peer = new Peer(called) { Call = (from, target), Output = true, IsCut = _unreachable.Contains(called) };
        _peers[socket] = peer;
        if (peer.IsCut) Watch(socket, peer);
        return socket;
    }

    public override int Finish(int socket) => IsCut(socket) ? InProgress : system.Finish(socket);

    public override int Receive(int socket, Span<byte> buffer) => IsCut(socket) ? WouldBlock : system.Receive(socket, buffer);

    public override int Peek(int socket, Span<byte> buffer) => IsCut(socket) ? WouldBlock : system.Peek(socket, buffer);

    public override bool HasPeerEnded(ReadySocket ready) => !IsCut(ready.Socket) && system.HasPeerEnded(ready);

    public override int Send(int socket, ReadOnlySpan<byte> bytes) => IsCut(socket) ? WouldBlock : system.Send(socket, bytes);

    public override int Send(int socket, ReadOnlySpan<OutputPart> parts) => IsCut(socket) ? WouldBlock : system.Send(socket, parts);

    public override void Watch(int socket, bool input, bool output)
    {
        if (!_peers.TryGetValue(socket, out Peer? peer))
        {
            system.Watch(socket, input, output);
            return;
        }

        (peer.Input, peer.Output) = (input, output);
        Watch(socket, peer);
    }

    public override void Tune(int socket, int keepAliveSeconds) => system.Tune(socket, keepAliveSeconds);

    public override void SetAckTimeout(int socket, int timeoutMs) => system.SetAckTimeout(socket, timeoutMs);

    public override SocketAddress Local(int socket) => system.Local(socket);

    public override void EndOutput(int socket) => system.EndOutput(socket);

    public override void Close(int socket)
    {
        if (_peers.Remove(socket, out Peer? peer) && peer.Call is var (from, to)) switchboard.Remove(from, to);
        system.Close(socket);
    }

    public override int Wait(int timeoutMs, Span<ReadySocket> ready)
    {
        int count = system.Wait(timeoutMs, ready), kept = 0;
        WasWoken = system.WasWoken;
        if (_unreachable.Count == 0) return count;
        for (int i = 0; i < count; i++)
            if (!IsCut(ready[i].Socket)) ready[kept++] = ready[i];
        return kept;
    }

    public override void Wake() => system.Wake();

    public override void Dispose()
    {
        foreach (int socket in _reserved.Values) system.Close(socket);
        _reserved.Clear();
        system.Dispose();
    }

    private bool IsCut(int socket) => _unreachable.Count > 0 && _peers.TryGetValue(socket, out Peer? peer) && peer.IsCut;

    // With epoll, input is reported once for each arrival. Anything else would be reported again and again while nobody deals with it.
    private void Watch(int socket, Peer peer) =>
        system.Watch(socket, peer.IsCut ? system.ReportsInputOnce : peer.Input, !peer.IsCut && peer.Output);
}
