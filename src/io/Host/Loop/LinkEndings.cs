// How a connection ends.
//
//   the node closes it ─▶ its last output is sent ─┬─▶ closed
//                                                  └─ Link.Lingers ─▶ the peer gets the end of the stream ─▶ it closes too, or time is up
//   a client ends its input ─▶ its requests run, and their replies are sent ─▶ closed
//   a client is gone ─▶ the requests that have arrived run, and nothing is sent ─▶ closed
//   anything else ─▶ closed
using System.Collections.Generic;

using Hexad.Host.Sockets;
using Hexad.Host.Threads;
using Hexad.Serving.Seam;

namespace Hexad.Host.Loop;

/// <summary>Ends connections and their output, for <see cref="Links"/>.</summary>
internal sealed class LinkEndings(Links links, SocketLayer sockets)
{
    // An idle client does not close its side, and delays the exit of the node by this much.
    private const int LingerMs = 250;

    // A client that is gone has its requests run only while their replies take little memory.
    private const int MaxUnsendableBytes = 1024 * 1024;

    private readonly List<LinkState> _broken = [];

    internal void Close(Link link, CloseMode mode)
    {
        if (link.HostState is not LinkState state) return;
        state.Forgotten = true;
        if (state.Phase is LinkPhase.Dead or LinkPhase.Ending) return;
        bool canSend = state is { Phase: LinkPhase.Open, Fault: null };
        if (mode == CloseMode.Now || !canSend || !(state.HasOutput || link.Lingers))
        {
            links.Drop(state);
            return;
        }

        state.Phase = LinkPhase.Ending;
        state.Reading = false;
        links.Watch(state);
        links.SetDeadline(state, Links.LastFlushMs);
        links.QueueFlush(link);
    }

    /// <summary>The node has got all input. A client still gets the replies that are held back, and those that are being made.</summary>
    internal void EndInput(LinkState state)
    {
        bool staysOpen = state.Fault is null
            ? state.Link!.Kind is LinkKind.Client or LinkKind.Web or LinkKind.Sentinel && state.ExpectsOutput
            : IsKept(state, hasInput: false);
        if (!staysOpen)
        {
            links.EndNow(state, state.Fault ?? LinkFault.ClosedByPeer);
            return;
        }

        (state.HasInputEnded, state.Reading) = (true, false);
        links.Watch(state);
        links.SetDeadline(state, Links.LastFlushMs);
        links.QueueFlush(state.Link!);
    }

    /// <summary>
    /// Nothing can be sent any more. That is also how a Unix socket shows that its client has closed it, perhaps with requests that the
    /// node has not read yet. So the connection ends at the first <see cref="CloseBroken"/> that finds none left.
    /// </summary>
    internal void Break(LinkState state, LinkFault fault)
    {
        if (state.Phase == LinkPhase.Ending) links.Drop(state);
        if (state is not { Phase: LinkPhase.Open, Fault: null }) return;
        (state.Fault, state.HasInputEnded) = (fault, true);
        links.AwaitRoom(state, false);
        links.SetDeadline(state, Links.LastFlushMs);
        _broken.Add(state);
    }

    /// <summary>Closes the broken connections that have no request left.</summary>
    internal void CloseBroken()
    {
        int keptCount = 0;
        for (int i = 0; i < _broken.Count; i++)
        {
            LinkState state = _broken[i];
            if (state.Phase != LinkPhase.Open) continue;
            if (IsKept(state, hasInput: state.Reading)) _broken[keptCount++] = state;
            else links.Fail(state, state.Fault!.Value);
        }

        _broken.RemoveRange(keptCount, _broken.Count - keptCount);
    }

    /// <summary>The socket of a closed connection has taken all its output.</summary>
    internal void Flushed(LinkState state)
    {
        if (!state.Link!.Lingers || state.HasInputEnded)
        {
            links.Drop(state);
            return;
        }

        if (state.HasOutputEnded) return;
        if (state.Port is null) links.Tls.SendCloseNotify(state);
        EndOutput(state, OrderKind.Linger);
        links.SetDeadline(state, LingerMs);
    }

    /// <summary>Ends the output to a node, which needs no close_notify of TLS.</summary>
    internal void EndOutput(LinkState state) => EndOutput(state, OrderKind.EndOutput);

    private static bool IsKept(LinkState state, bool hasInput) =>
        state is { Fault: LinkFault.Reset, Link: { Output.Length: <= MaxUnsendableBytes } link } && link.HasRequestsLeft(hasInput);

    private void EndOutput(LinkState state, OrderKind order)
    {
        state.HasOutputEnded = true;
        if (state.Port is null) sockets.EndOutput(state.Socket);
        else state.Port.Orders.Add(new Order(order, state.Socket));
    }
}
