using Hexad.Host.Sockets;

namespace Hexad.Host.Loop;

/// <summary>The sockets that a wait has returned as ready, and how many of them have been processed.</summary>
internal sealed class ReadyList
{
    private const int MaxSockets = 1024;

    internal ReadySocket[] Sockets { get; } = new ReadySocket[MaxSockets];
    internal int Count { get; set; }

    /// <summary>The index of the next socket to process.</summary>
    internal int Next { get; set; }

    /// <summary>The sockets that have been read ahead of <see cref="Next"/>.</summary>
    internal InputGroup Group { get; } = new();

    /// <summary>Whether one of the processed sockets is a listener with new connections.</summary>
    internal bool HasListener { get; set; }

    /// <summary>The number of the wait. A socket that was opened later may have reused a number in this list.</summary>
    internal long WaitNumber { get; set; }
}
