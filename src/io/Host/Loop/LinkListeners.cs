using System;

using Hexad.Core;
using Hexad.Host.Native;
using Hexad.Host.Sockets;
using Hexad.Serving.Seam;
using Hexad.Wire;

namespace Hexad.Host.Loop;

/// <summary>Opens listeners and accepts their connections, for <see cref="Links"/>.</summary>
internal sealed class LinkListeners(
    Links links, SocketLayer sockets, LoopClock clock, SegmentPool pool, Func<string, string> absolutePath, IHost host)
{
    private const int AcceptsAtOnce = 1000;
    private const int AcceptPauseMs = 100;

    private readonly RareWarnings _refusals = new();

    internal void Listen(Listener listener)
    {
        string? refused = null;
        int socket = LinkAddresses.TryResolve(listener, absolutePath, out SocketAddress address)
            ? sockets.Listen(address with { IsShared = listener.IsShared }, listener.Backlog,
                () => refused = UnixSocketFile.Dress(address.Path, listener))
            : -(int)(listener.IsUnix ? SystemError.NameTooLong : SystemError.AddressNotAvailable);
        if (socket < 0)
        {
            links.Queue(new Report(ReportKind.ListenerOpened, null, listener, null, default, ((SystemError)(-socket)).Text()));
            return;
        }

        if (refused is not null)
        {
            sockets.Close(socket);
            UnixSocketFile.Delete(address.Path!);
            links.Queue(new Report(ReportKind.ListenerOpened, null, listener, null, default, refused));
            return;
        }

        var state = new LinkState { Socket = socket, Listener = listener, OpenedAtWait = links.Waits, Phase = LinkPhase.Listening };
        listener.HostState = state;
        links.Place(state);
        links.Queue(new Report(ReportKind.ListenerOpened, state, listener, null, default, null));
    }

    internal void StopListening(Listener listener)
    {
        if (listener.HostState is not LinkState { Phase: LinkPhase.Listening } state) return;
        if (listener.IsShared) links.Queue(new Report(ReportKind.ListenerLeaves, state, listener, null, default, null));
        else links.Drop(state);
        if (listener.IsUnix) UnixSocketFile.Delete(absolutePath(listener.At.Address));
    }

    /// <summary>Closes a shared listener. The kernel would reset its waiting connections, although the port stays open.</summary>
    internal void Leave(LinkState listening)
    {
        for (int left = listening.Listener!.Backlog; left >= 0; left -= AcceptsAtOnce) Accept(listening);
        links.Drop(listening);
    }

    internal void Accept(LinkState listening)
    {
        Listener listener = listening.Listener!;
        for (int i = 0; i < AcceptsAtOnce && listening.Phase == LinkPhase.Listening; i++)
        {
            if (links.Tls.IsOfferedAt(listener) && links.Tls.IsFull(listening))
            {
                PauseAccepting(listening);
                return;
            }

            int socket = sockets.Accept(listening.Socket, out SocketAddress peer);
            if (socket == SocketLayer.WouldBlock)
            {
                // No connection is left from before the last change of the listener.
                listening.InheritedKeepAlive = listening.OwnKeepAlive;
                return;
            }

            if (socket < 0)
            {
                // There are no free file descriptors. The kernel would report the listener again and again, so it pauses for a short time.
                PauseAccepting(listening);
                WarnOfRefusal(listener, -socket);
                return;
            }

            Adopt(listening, socket, peer);
        }

        // After a pause, the listener is reported only for connections that are new.
        if (listening.Phase == LinkPhase.Listening) sockets.Watch(listening.Socket, input: true, output: false);
    }

    /// <summary>Makes a connection of a socket that a listener has accepted.</summary>
    internal void Adopt(LinkState listening, int socket, SocketAddress peer)
    {
        Listener listener = listening.Listener!;
        var link = new Link(listener.Kind, pool)
        {
            Number = links.NextNumber(),
            Listener = listener,
            Remote = listener.IsUnix ? listener.At : LinkAddresses.EndpointOf(peer),
            Local = listener.IsUnix ? listener.At : LinkAddresses.EndpointOf(sockets.Local(socket)),
            Descriptor = socket,
            UsesTls = listener.UsesTls,
        };
        var state = new LinkState { Socket = socket, Link = link, OpenedAtWait = links.Waits, Phase = LinkPhase.Handshake };
        link.HostState = state;
        state.AcceptedBy = listening;
        state.InheritedKeepAlive = listening.InheritedKeepAlive;
        links.Place(state);
        if (links.Tls.IsOfferedAt(listener)) links.Tls.Expect(state);
        else links.Opened(state);
    }

    /// <summary>
    /// Sets the TCP options of an accepted connection. Linux copies those of a listener, so the listener gets them too, which saves its
    /// later connections four system calls.
    /// </summary>
    internal void Tune(LinkState accepted)
    {
        int seconds = accepted.Link!.KeepAliveSeconds;
        if (Platform.IsNative && accepted.InheritedKeepAlive == seconds)
        {
            EpollSockets.SetNoDelay(accepted.Socket);
            return;
        }

        sockets.Tune(accepted.Socket, seconds);
        if (sockets is not EpollSockets || accepted.Link.Listener!.HostState is not LinkState { Phase: LinkPhase.Listening } listening
            || listening.OwnKeepAlive == seconds) return;
        sockets.Tune(listening.Socket, seconds);
        (listening.OwnKeepAlive, listening.InheritedKeepAlive) = (seconds, null);
    }

    private void PauseAccepting(LinkState listening)
    {
        sockets.Watch(listening.Socket, input: false, output: false);
        links.SetDeadline(listening, AcceptPauseMs);
    }

    private void WarnOfRefusal(Listener listener, int error)
    {
        string text = $"Error accepting a connection on {listener.At}: {((SystemError)error).Text()}";
        if (_refusals.Take(clock.Now.Monotonic, text) is { } warning) host.Log(LogLevel.Warning, warning);
    }
}
