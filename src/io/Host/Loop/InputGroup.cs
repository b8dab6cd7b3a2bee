using System;

using Hexad.Host.Sockets;
using Hexad.Serving.Seam;
using Hexad.Wire;

namespace Hexad.Host.Loop;

/// <summary>
/// The input of successive clients of a <see cref="ReadyList"/>, read before the node gets the first of it. The node can then fetch their
/// keys together, as it does for a pipeline, and the processor changes less often between the code of the kernel and that of the node.
/// </summary>
internal sealed class InputGroup(Links links, SocketLayer sockets, NodeInputs node, BufferPool buffers)
{
    // Longer pipelines gain nothing from each other.
    private const int EnoughBytes = 4096;

    private readonly Arrival[] _arrivals = new Arrival[Arrival.AtOnce];
    private readonly (LinkState State, int Offset, int Result)[] _reads = new (LinkState, int, int)[Arrival.AtOnce];
    private LeasedBuffer? _buffer;
    private int _next, _count;

    /// <summary>Serves the next sockets of the list, as far as they are plain clients with nothing but input. False if none is.</summary>
    internal bool TryServe(ReadyList ready)
    {
        if (ready.Next + 1 >= ready.Count || NextClient(ready) is null) return false;
        using LeasedBuffer buffer = buffers.Lease();
        Read(ready, buffer);
        DeliverRest();
        return true;
    }

    /// <summary>Delivers what has been read. A call in the middle of a script continues the call that has the lease.</summary>
    internal void DeliverRest()
    {
        while (_next < _count)
        {
            (LinkState state, int offset, int result) = _reads[_next];
            _reads[_next++] = default;
            if (state.Phase == LinkPhase.Open) links.Input.Take(state, RoomAt(offset), result, Readiness.Input);
        }
    }

    private void Read(ReadyList ready, LeasedBuffer buffer)
    {
        (_buffer, _next, _count) = (buffer, 0, 0);
        int used = 0, arrived = 0;
        for (; _count < _reads.Length && used < EnoughBytes && NextClient(ready) is { } state; ready.Next++)
        {
            int got = sockets.Receive(state.Socket, RoomAt(used));
            _reads[_count++] = (state, used, got);
            if (got <= 0) continue;
            _arrivals[arrived++] = new Arrival(state.Link!, buffer.Bytes.AsMemory(used, got));
            used += got;
        }

        if (arrived > 1) node.Foresee(_arrivals.AsSpan(0, arrived));
    }

    private Span<byte> RoomAt(int offset) => _buffer!.Bytes.AsSpan(offset, BufferPool.ReadBytes - offset);

    private LinkState? NextClient(ReadyList ready)
    {
        if (ready.Next == ready.Count || ready.Sockets[ready.Next].What != Readiness.Input) return null;
        LinkState? state = links.StateOf(ready.Sockets[ready.Next]);
        return state is { Phase: LinkPhase.Open, ReadsSocket: true, Tls: null, Link: { Kind: LinkKind.Client, RelaysTo: null } }
            ? state
            : null;
    }
}
