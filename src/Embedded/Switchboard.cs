using System.Collections.Generic;
using System.Net;
using System.Threading;
using Hexad.Host.Sockets;
using SocketAddress = Hexad.Host.Sockets.SocketAddress;

namespace Hexad.Embedded;

/// <summary>
/// Knows which node of a group is at the other end of a connection, so that a partition can cut it. Addresses do not show that: on the
/// portable host, all nodes and clients have 127.0.0.1. Nodes are known by their numbers. Thread-safe.
/// </summary>
internal sealed class Switchboard
{
    private readonly Lock _gate = new();
    private readonly Dictionary<SocketAddress, int> _listeners = [];
    private readonly Dictionary<(SocketAddress From, SocketAddress To), int> _callers = [];

    /// <summary>A node has this port from now on.</summary>
    internal void Add(SocketAddress listener, int node)
    {
        lock (_gate) _listeners[listener] = node;
    }

    /// <summary>The node that listens at an address; null if none does.</summary>
    internal int? ListenerAt(SocketAddress address)
    {
        lock (_gate) return _listeners.TryGetValue(address, out int node) ? node : null;
    }

    /// <summary>The node that has opened a connection; null for a client.</summary>
    internal int? CallerOf(SocketAddress from, SocketAddress to)
    {
        lock (_gate) return _callers.TryGetValue((from, to), out int node) ? node : null;
    }

    /// <summary>Connects one node to another, which cannot ask for the caller before it is known. Returns a socket or an error.</summary>
    internal int Connect(int node, SocketLayer sockets, SocketAddress target, SocketAddress source, out SocketAddress from)
    {
        lock (_gate)
        {
            // .NET knows the port of an unfinished connection only if it has bound the socket.
            int socket = sockets.Connect(target, source.IsNone ? SocketAddress.Tcp(IPAddress.Loopback, 0) : source);
            from = socket < 0 ? default : sockets.Local(socket);
            if (socket >= 0) _callers[(from, target)] = node;
            return socket;
        }
    }

    /// <summary>A connection of <see cref="Connect"/> is about to be closed.</summary>
    internal void Remove(SocketAddress from, SocketAddress to)
    {
        lock (_gate) _callers.Remove((from, to));
    }
}
