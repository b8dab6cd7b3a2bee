using System;
using System.Text;

using Hexad.Host.Sockets;
using Hexad.Serving.Seam;

namespace Hexad.Host.Loop;

/// <summary>Converts between the endpoints of a node and the addresses of sockets.</summary>
internal static class LinkAddresses
{
    private const int MaxUnixPathLength = 107;

    internal static bool TryResolve(Listener listener, Func<string, string> absolutePath, out SocketAddress address)
    {
        if (!listener.IsUnix) return SocketAddress.TryResolve(listener.At.Address, listener.At.Port, out address);
        string path = absolutePath(listener.At.Address);
        address = SocketAddress.Unix(path);
        if (Encoding.UTF8.GetByteCount(path) > MaxUnixPathLength) return false;
        // As Redis: a socket that an earlier server left behind is taken over.
        UnixSocketFile.Delete(path);
        return true;
    }

    internal static Endpoint EndpointOf(in SocketAddress address) =>
        address.Ip is null ? new Endpoint(address.Path ?? "", 0) : new Endpoint(address.Ip.ToString(), address.Port);
}
