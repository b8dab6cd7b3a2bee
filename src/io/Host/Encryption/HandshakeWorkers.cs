using System;
using System.Collections.Concurrent;

using Hexad.Host.Loop;
using Hexad.Host.Threads;
using Hexad.Serving.Seam;

namespace Hexad.Host.Encryption;

/// <summary>
/// The threads that run TLS handshakes, since a signature takes up to a millisecond: one for clients, and one for nodes, so that a thousand
/// clients who connect at once do not delay the cluster bus. They start with their first handshake.
/// </summary>
internal sealed class HandshakeWorkers(Action wake, BackgroundThreads threads, Action? starts) : IDisposable
{
    internal const string ClientsThreadName = "hexad-tls-clients", NodesThreadName = "hexad-tls-nodes";

    private readonly ConcurrentQueue<LinkState> _done = [];
    private readonly HandshakeQueue<LinkState> _clients = new();
    private WorkerThread<HandshakeQueue<LinkState>>? _forClients;
    private WorkerThread<LinkState>? _forNodes;
    private volatile bool _isStopping;

    /// <summary>Continues the handshake of a connection. The worker owns its TLS object until <see cref="TryTake"/> returns it.</summary>
    internal void Continue(LinkState link, long nowMs)
    {
        link.Tls!.IsWithWorker = true;
        if (link.Link is not ({ Kind: LinkKind.Client or LinkKind.Sentinel or LinkKind.Web } or { IsForRelayedClient: true }))
        {
            (_forNodes ??= new(threads, NodesThreadName, starts, Handshake)).Add(link);
            return;
        }

        bool wasEmpty = link.OwesHello ? _clients.AddHello(link, link.Link.Listener, nowMs) : _clients.AddUrgent(link);
        if (wasEmpty) (_forClients ??= new(threads, ClientsThreadName, starts, Drain)).Add(_clients);
    }

    /// <summary>Takes back the connection of a client, unless the worker has begun with it.</summary>
    internal void Cancel(LinkState link)
    {
        if (link.Tls!.IsWithWorker && _clients.TryRemove(link)) link.Tls.IsWithWorker = false;
    }

    /// <summary>Returns the next connection whose handshake has got on; false if there is none.</summary>
    internal bool TryTake(out LinkState? link)
    {
        if (!_done.TryDequeue(out link)) return false;
        link.Tls!.IsWithWorker = false;
        if (link.Tls.IsReleased) link.Tls.Connection.Dispose();
        return true;
    }

    /// <summary>Ends the threads, and frees what they have.</summary>
    public void Dispose()
    {
        _isStopping = true;
        _forClients?.Complete();
        _forNodes?.Complete();
        _forClients?.Join();
        _forNodes?.Join();
        while (TryTake(out _))
        {
        }
    }

    private void Drain(HandshakeQueue<LinkState> queue)
    {
        while (queue.TryTake(out LinkState? link)) Handshake(link);
    }

    private void Handshake(LinkState link)
    {
        if (!_isStopping && !link.Tls!.IsReleased) link.Tls.State = link.Tls.Connection.Handshake();
        _done.Enqueue(link);
        wake();
    }
}
