using System.Collections.Generic;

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

    /// <summary>The processed sockets that are listeners with new connections. Those are accepted last.</summary>
    internal Queue<LinkState> Listeners { get; } = [];
}
