using System;
using System.Collections.Generic;
using Hexad.Core;

namespace Hexad.Serving;

/// <summary>
/// Room that all clients share for waiting requests beyond their own limits. A node sees the end of a connection only after it has read
/// the rest, and a reset discards what is unread. So a burst is read whole, and only a longer stream is slowed down.
/// The writes of a client that leaves in a pause must not run, and its end does not even arrive while TCP holds it back. So paused clients
/// have much more room, which evicts no key.
/// </summary>
internal sealed class ReadAheadBudget
{
    private const int MaxBytes = 4 << 20, MaxMemoryDivisor = 64;
    private readonly Dictionary<Session, int> _bytesOf = [];
    private readonly Dictionary<Session, int> _pausedCapacityOf = [];
    private long _usedBytes;

    /// <summary>The memory of the input buffers that have grown in a pause.</summary>
    public long PausedBytes { get; private set; }

    /// <summary>Whether the clients have taken all of it, under this value of <c>maxmemory</c>.</summary>
    public bool IsSpent(ulong maxMemoryBytes) =>
        _usedBytes >= (maxMemoryBytes > 0 ? (long)Math.Min(MaxBytes, maxMemoryBytes / MaxMemoryDivisor) : MaxBytes);

    /// <summary>The same for a paused client: a 16th of the machine's memory, and never so much that it would be disconnected.</summary>
    public bool IsSpentInPause(Session session) => _usedBytes >= session.Serving.Services.Propagation.AssuredBytes / 2
        || session.PendingBytes >= session.Serving.State.Options.ClientQueryBufferLimitBytes / 2;

    /// <summary>Records how much a client takes now.</summary>
    public void Set(Session session, int bytes, bool growsInPause = false)
    {
        if (_usedBytes > 0 && _bytesOf.Remove(session, out int before)) _usedBytes -= before;
        Invariant.That(bytes >= 0 && _usedBytes >= 0);
        if (bytes > 0) _bytesOf.Add(session, bytes);
        _usedBytes += bytes;

        // A buffer that has grown in a pause counts until it is small again.
        int capacity = 0;
        if (!(PausedBytes > 0 && _pausedCapacityOf.Remove(session, out capacity)) && !growsInPause) return;
        PausedBytes -= capacity;
        if (session.IsClosing || session.PendingCapacity <= Backpressure.MaxWaitingBytes) return;
        PausedBytes += _pausedCapacityOf[session] = session.PendingCapacity;
    }
}
