using System;
using System.Net;
using System.Threading.Tasks;
using Hexad.Core;
using Hexad.Host.Native;
using Hexad.Host.Sockets;
using Hexad.Serving.Seam;
using SocketAddress = Hexad.Host.Sockets.SocketAddress;

namespace Hexad.Host.Loop;

internal delegate Task<SocketAddress[]> Resolver(string host, int port);

/// <summary>
/// Opens connections to addresses and to names. The resolver may take seconds, so it is asked outside the loop, and the connection is
/// opened in a later iteration, unless the node has closed it by then.
/// </summary>
/// <param name="links">The connections.</param>
/// <param name="resolve">Finds the addresses of a name.</param>
/// <param name="post">Adds an input to the next iteration, from any thread.</param>
internal sealed class Connector(Links links, Resolver resolve, Action<Action<INode, StepTime>> post)
{
    private const int AttemptMs = 1_500;

    /// <summary>Begins to connect to the first address that the system does not refuse at once. A negative socket is its error.</summary>
    internal static (int Socket, SocketAddress[] Others) Dial(SocketLayer sockets, Link link, SocketAddress[] targets)
    {
        (int socket, int tried) = (-(int)SystemError.AddressNotAvailable, 0);
        for (; socket < 0 && tried < targets.Length; tried++)
        {
            SocketAddress source = default;
            if (!link.Local.IsNone && SocketAddress.TryResolve(link.Local.Address, link.Local.Port, out SocketAddress wanted)
                && wanted.Ip!.AddressFamily == targets[tried].Ip!.AddressFamily) source = wanted;
            socket = sockets.Connect(targets[tried], source);
        }

        return (socket, targets[tried..]);
    }

    /// <summary>The time for one address, which leaves some for the others; 0 is no limit.</summary>
    internal static int TimeoutOf(Link link, int otherCount) => otherCount == 0 ? link.ConnectTimeoutMs
        : link.ConnectTimeoutMs == 0 ? AttemptMs : Math.Clamp(link.ConnectTimeoutMs / 2, 1, AttemptMs);

    internal void Connect(Link link)
    {
        if (IPAddress.TryParse(link.Remote.Address, out IPAddress? ip))
        {
            links.Connect(link, [SocketAddress.Tcp(ip, link.Remote.Port)]);
            return;
        }

        var waiting = new LinkState { Socket = -1, Link = link, Phase = LinkPhase.Dead };
        link.HostState = waiting;
        LookUp(link, waiting);
    }

    private async void LookUp(Link link, LinkState waiting)
    {
        SocketAddress[] found = await resolve(link.Remote.Address, link.Remote.Port).ConfigureAwait(false);
        int first = link.FirstAddress % Math.Max(1, found.Length);
        post((_, _) =>
        {
            if (!waiting.Forgotten) links.Connect(link, [.. found[first..], .. found[..first]]);
        });
    }
}
