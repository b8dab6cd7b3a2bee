// How a connection ends that the node has closed.
//
//   open ─▶ its last output is sent ─┬─▶ closed
//                                    └─ Link.Lingers ─▶ the peer gets the end of the stream ─▶ it closes too, or time is up ─▶ closed
using Hexad.Host.Sockets;
using Hexad.Host.Threads;
using Hexad.Serving.Seam;

namespace Hexad.Host.Loop;

/// <summary>Ends connections and their output, for <see cref="Links"/>.</summary>
internal sealed class LinkEndings(Links links, SocketLayer sockets)
{
    // An idle client does not close its side, and delays the exit of the node by this much.
    private const int LingerMs = 250;

    /// <summary>The time of the present iteration.</summary>
    internal long NowMs { get; set; }

    internal void Close(Link link, CloseMode mode, long nowMs)
    {
        if (link.HostState is not LinkState state) return;
        state.Forgotten = true;
        if (state.Phase is LinkPhase.Dead or LinkPhase.Ending) return;
        if (mode == CloseMode.Now || state.Phase is LinkPhase.Connecting or LinkPhase.Handshake || !(state.HasOutput || link.Lingers))
        {
            links.Drop(state);
            return;
        }

        state.Phase = LinkPhase.Ending;
        state.Reading = false;
        links.Watch(state);
        links.SetDeadline(state, nowMs + Links.LastFlushMs);
        links.QueueFlush(link);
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
        links.SetDeadline(state, NowMs + LingerMs);
    }

    /// <summary>Ends the output to a node, which needs no close_notify of TLS.</summary>
    internal void EndOutput(LinkState state) => EndOutput(state, OrderKind.EndOutput);

    private void EndOutput(LinkState state, OrderKind order)
    {
        state.HasOutputEnded = true;
        if (state.Port is null) sockets.EndOutput(state.Socket);
        else state.Port.Orders.Add(new Order(order, state.Socket));
    }
}
