using System;
using System.Collections.Generic;
using Hexad.Core;

namespace Hexad.Serving;

/// <summary>
/// Room that all clients share for waiting requests beyond their own limits. A node sees the end of a connection only after it has read
/// the rest, and a reset discards what is unread. So a burst is read whole, and only a longer stream is slowed down.
/// </summary>
internal sealed class ReadAheadBudget
{
    private const int MaxBytes = 4 << 20, MaxMemoryDivisor = 64;
    private readonly Dictionary<Session, int> _bytesOf = [];
    private long _usedBytes;

    /// <summary>Whether the clients have taken all of it, under this value of <c>maxmemory</c>.</summary>
    public bool IsSpent(ulong maxMemoryBytes) =>
        _usedBytes >= (maxMemoryBytes > 0 ? (long)Math.Min(MaxBytes, maxMemoryBytes / MaxMemoryDivisor) : MaxBytes);

    /// <summary>Records how much a client takes now.</summary>
    public void Set(Session session, int bytes)
    {
        if (_usedBytes > 0 && _bytesOf.Remove(session, out int before)) _usedBytes -= before;
        Invariant.That(bytes >= 0 && _usedBytes >= 0);
        if (bytes > 0) _bytesOf.Add(session, bytes);
        _usedBytes += bytes;
    }
}
