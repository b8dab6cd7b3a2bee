using System;
using System.Collections.Generic;
using System.Text;

using Hexad.Host.Loop;
using Hexad.Host.Sockets;
using Hexad.Serving.Seam;
using Hexad.Wire.Http;

namespace Hexad.Host.Busy;

/// <summary>
/// Answers health probes for a busy node, so that no load balancer drops its clients. It accepts new connections of the metrics port, and
/// looks at their first bytes without taking them. Those with another request, or with TLS, go to the loop when the node is back.
/// </summary>
internal sealed class BusyProbes(SocketLayer sockets)
{
    // Further connections wait in the backlog of the kernel.
    private const int MaxWaiting = 256;

    private readonly List<LinkState> _listeners = [];
    private readonly List<(LinkState Listening, int Socket, SocketAddress Peer)> _waiting = [];
    private readonly byte[] _request = new byte[HttpRequest.MaxBytes];

    internal void Opened(Listener listener)
    {
        _listeners.RemoveAll(static each => each.Phase == LinkPhase.Dead);
        if (listener is { Kind: LinkKind.Web, UsesTls: false, HostState: LinkState state }) _listeners.Add(state);
    }

    internal void Answer(IReadOnlyDictionary<string, string> passed)
    {
        foreach (LinkState listening in _listeners)
        {
            while (listening.Phase == LinkPhase.Listening && _waiting.Count < MaxWaiting)
            {
                int socket = sockets.Accept(listening.Socket, out SocketAddress peer);
                if (socket < 0) break;
                _waiting.Add((listening, socket, peer));
            }
        }

        for (int i = _waiting.Count - 1; i >= 0; i--)
        {
            if (!TryFinish(_waiting[i].Socket, passed)) continue;
            sockets.Close(_waiting[i].Socket);
            _waiting.RemoveAt(i);
        }
    }

    internal void HandOver(LinkListeners listeners)
    {
        if (_waiting.Count == 0) return;
        (LinkState, int, SocketAddress)[] unanswered = [.. _waiting];
        _waiting.Clear();
        foreach ((LinkState listening, int socket, SocketAddress peer) in unanswered)
        {
            // A wait may have reported its input when the loop did not know the socket.
            sockets.Watch(socket, input: true, output: false);
            listeners.Adopt(listening, socket, peer);
        }
    }

    internal void CloseAll()
    {
        foreach ((_, int socket, _) in _waiting) sockets.Close(socket);
        _waiting.Clear();
    }

    // True if the client has got its response, or has left.
    private bool TryFinish(int socket, IReadOnlyDictionary<string, string> passed)
    {
        int length = sockets.Peek(socket, _request);
        if (length <= 0) return length != SocketLayer.WouldBlock;
        if (HttpRequest.Read(_request.AsSpan(0, length), out HttpRequest? request, out _) != HttpOutcome.Complete) return false;
        if (request is not { Method: "GET" or "HEAD", HasContent: false }) return false;
        if (!passed.TryGetValue(request.Query.Length == 0 ? request.Path : $"{request.Path}?{request.Query}", out string? body))
            return false;

        // Closing a socket with unread input would reset it. The buffer of a new socket takes the whole response.
        sockets.Receive(socket, _request);
        sockets.Send(socket, Encoding.ASCII.GetBytes(
            $"HTTP/1.1 200 OK\r\nContent-Type: text/plain; charset=utf-8\r\nContent-Length: {body.Length}\r\n"
            + $"Cache-Control: no-store\r\nConnection: close\r\n\r\n{(request.Method == "HEAD" ? "" : body)}"));
        return true;
    }
}
