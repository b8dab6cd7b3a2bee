using System;

using Hexad.Host.Sockets;
using Hexad.Serving.Seam;

namespace Hexad.Host.Loop;

/// <summary>
/// The input of successive clients of a <see cref="ReadyList"/>, read before the node gets the first of it. The node can then fetch their
/// keys together, as it does for a pipeline, and the processor changes less often between the code of the kernel and that of the node.
/// <para>The bytes are in the buffer of the loop, so a group ends before the first socket that is served in another way.</para>
/// </summary>
internal sealed class InputGroup
{
    // Longer pipelines gain nothing from each other.
    private const int EnoughBytes = 4096;

    private readonly Arrival[] _arrivals = new Arrival[Arrival.AtOnce];
    private readonly (int Offset, int Result)[] _reads = new (int, int)[Arrival.AtOnce];
    private int _first;

    /// <summary>The index in the list behind the last socket that has been read.</summary>
    internal int End { get; private set; }

    /// <summary>The list has been replaced.</summary>
    internal void Clear() => End = 0;

    /// <summary>Where the bytes of a socket before <see cref="End"/> begin in the buffer, and what its read has returned.</summary>
    internal (int Offset, int Result) ReadOf(int index) => _reads[index - _first];

    /// <summary>Reads the next sockets of the list, as far as they are plain clients with nothing but input.</summary>
    internal void Read(ReadyList ready, Links links, SocketLayer sockets, INode node)
    {
        byte[] buffer = links.BufferOf(0);
        int last = Math.Min(ready.Count, ready.Next + Arrival.AtOnce), used = 0, arrived = 0;
        for (End = _first = ready.Next; End < last && used < EnoughBytes; End++)
        {
            ReadySocket one = ready.Sockets[End];
            if (one.What != Readiness.Input || links.StateOf(one, ready.WaitNumber) is not
                { Phase: LinkPhase.Open, Reading: true, Tls: null, Unread: null, Link: { Kind: LinkKind.Client, RelaysTo: null } link })
                break;
            int got = sockets.Receive(one.Socket, buffer.AsSpan(used));
            _reads[End - _first] = (used, got);
            if (got <= 0) continue;
            _arrivals[arrived++] = new Arrival(link, buffer.AsMemory(used, got));
            used += got;
        }

        if (arrived > 1) node.Foresee(_arrivals.AsSpan(0, arrived));
    }
}
