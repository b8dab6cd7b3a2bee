using System;
using System.Collections.Concurrent;

using Hexad.Host.Loop;

namespace Hexad.Host.Encryption;

/// <summary>
/// The threads that run TLS handshakes, since a signature takes up to a millisecond: one for clients, and one for nodes, so that a thousand
/// clients who connect at once do not delay the cluster bus. They start with their first handshake.
/// </summary>
internal sealed class HandshakeWorkers(Action wake, Action<Exception> crashed, Action? starts) : IDisposable
{
    private readonly ConcurrentQueue<LinkState> _done = [];
    private WorkerThread<LinkState>? _forClients;
    private WorkerThread<LinkState>? _forNodes;
    private volatile bool _isStopping;

    /// <summary>Continues the handshake of a connection. The worker owns its TLS object until <see cref="TryTake"/> returns it.</summary>
    internal void Continue(LinkState link, bool isClient)
    {
        link.Tls!.IsWithWorker = true;
        if (isClient) (_forClients ??= Start("hexad-tls-clients")).Add(link);
        else (_forNodes ??= Start("hexad-tls-nodes")).Add(link);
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
        foreach (WorkerThread<LinkState>? thread in (WorkerThread<LinkState>?[])[_forClients, _forNodes])
        {
            thread?.Complete();
            thread?.Join();
        }

        while (TryTake(out _))
        {
        }
    }

    private WorkerThread<LinkState> Start(string name) => new(name, starts, Handshake, crashed);

    private void Handshake(LinkState link)
    {
        if (!_isStopping && !link.Tls!.IsReleased) link.Tls.State = link.Tls.Connection.Handshake();
        _done.Enqueue(link);
        wake();
    }
}
