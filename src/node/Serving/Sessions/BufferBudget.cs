using System;
using Hexad.Core;

namespace Hexad.Serving;

/// <summary>
/// Keeps the buffers of a machine's node within the memory that the machine has left, which its other processes take from too. Each kind of
/// buffer may hold as much as is spare beside it, so that it gets half of the room at most. A node without a service has only its options.
/// </summary>
public sealed class BufferBudget(NodeState node)
{
    private const long AssuredBytes = 16 << 20;
    private const int MeasureEveryMs = 100;

    private MonotonicMs? _measuredAt;
    private long _spareBytes;

    /// <summary>What buffers that hold some bytes may hold now, whatever their own limit is. Only large ones cause a measurement.</summary>
    public long AllowedBytes(long heldBytes)
    {
        if (!node.Options.ClientPortsManaged) return long.MaxValue;
        if (heldBytes <= AssuredBytes) return AssuredBytes;
        if (_measuredAt is not { } at || node.Now.Monotonic - at >= MeasureEveryMs)
            (_spareBytes, _measuredAt) = (node.Host.SpareBytes(), node.Now.Monotonic);
        return Math.Max(AssuredBytes, _spareBytes);
    }

    /// <summary>Whether buffers of this size must give way.</summary>
    public bool IsExceededBy(long heldBytes) => heldBytes > AllowedBytes(heldBytes);
}
