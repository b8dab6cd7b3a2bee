using System;
using System.Net;
using Hexad.Core;
using Hexad.Host.Sockets;
using Hexad.Serving.Seam;
using SocketAddress = Hexad.Host.Sockets.SocketAddress;

namespace Hexad.Host.Loop;

/// <summary>
/// Opens connections to addresses and to names. The resolver may take seconds, so it is asked outside the loop, and the connection is
/// opened in a later iteration, unless the node has closed it by then.
/// </summary>
/// <param name="links">The connections.</param>
/// <param name="post">Adds an input to the next iteration, from any thread.</param>
internal sealed class Connector(Links links, Action<Action<INode, StepTime>> post)
{
    internal void Connect(Link link, long nowMs)
    {
        if (IPAddress.TryParse(link.Remote.Address, out IPAddress? ip))
        {
            links.Connect(link, SocketAddress.Tcp(ip, link.Remote.Port), nowMs);
            return;
        }

        var waiting = new LinkState { Socket = -1, Link = link, Phase = LinkPhase.Dead };
        link.HostState = waiting;
        LookUp(link, waiting);
    }

    private async void LookUp(Link link, LinkState waiting)
    {
        SocketAddress found = await SocketAddress.LookUp(link.Remote.Address, link.Remote.Port).ConfigureAwait(false);
        post((_, now) =>
        {
            if (!waiting.Forgotten) links.Connect(link, found, now.Monotonic.Value);
        });
    }
}
