// The kernel counts encrypted bytes, and the node plain ones. A mark pairs the two counts: once the peer has acknowledged what the kernel
// had at the mark, it has the plain bytes of that mark. So the result also advances on a connection that is never idle.
using Hexad.Host.Sockets;
using Hexad.Serving.Seam;

namespace Hexad.Host.Loop;

/// <summary>Finds <see cref="IHost.DeliveredBytes"/> of one connection.</summary>
internal sealed class OutputDelivery
{
    private (long Plain, long Written) _mark;
    private long _delivered;

    internal static long Of(Link link, SocketLayer sockets) => link.HostState is LinkState { Phase: LinkPhase.Open } state
        ? (state.Delivery ??= new OutputDelivery()).Measure(state, sockets)
        : 0;

    private long Measure(LinkState state, SocketLayer sockets)
    {
        // This is read before the kernel's count, since an I/O thread may be sending.
        long plain = state.Tls is { Encrypted.IsEmpty: false } ? _mark.Plain : state.Link!.Output.Sent + (state.Relayed?.Sent ?? 0);
        if (state.Link!.Listener is { IsUnix: true }) return plain;
        if (TcpProgress.Of(sockets, state.Socket) is not { } progress) return _delivered;
        if (progress.Acknowledged >= _mark.Written) (_delivered, _mark) = (_mark.Plain, (plain, progress.Written));
        if (progress.Acknowledged >= progress.Written) _delivered = plain;
        return _delivered;
    }
}
