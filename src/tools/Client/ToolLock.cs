using System;
using System.Threading;

namespace Hexad.Client;

/// <summary>
/// A lock that may be held while its thread waits for a disk or a server. An ordinary one would stop the simulator, which runs one thread
/// at a time.
/// </summary>
public sealed class ToolLock
{
    private readonly Lock _lock = new();
    private int _depth;

    /// <summary>Waits for the lock, and holds it until the result is disposed. Its holder may enter it again.</summary>
    public IDisposable Enter()
    {
        while (_depth > 0 && !_lock.IsHeldByCurrentThread && Ambient.Host is { } host) host.Wait(() => _depth == 0, Timeout.Infinite);
        _lock.Enter();
        _depth++;
        return new Scope(this);
    }

    private sealed class Scope(ToolLock owner) : IDisposable
    {
        public void Dispose()
        {
            owner._depth--;
            owner._lock.Exit();
        }
    }
}
