using System;

namespace Hexad.Host.Sockets;

/// <summary>The number of bytes that the kernel has taken for a connection, and that the peer's machine has acknowledged.</summary>
internal readonly record struct TcpProgress(long Written, long Acknowledged)
{
    /// <summary>TCP_INFO of Linux.</summary>
    internal const int InfoOption = 11;

    // Offsets in struct tcp_info, which has all these fields since Linux 4.19.
    private const int StateAt = 0, UnackedAt = 24, BytesAckedAt = 120, NotSentAt = 144, BytesSentAt = 200, BytesRetransmittedAt = 208;
    private const int InfoBytes = 216;
    private const byte Established = 1, CloseWait = 8;

    /// <summary>Null if the system does not report that, or the connection has broken, which empties its queue too.</summary>
    internal static TcpProgress? Of(SocketLayer sockets, int socket)
    {
        Span<byte> info = stackalloc byte[InfoBytes];
        if (sockets.ReadTcpInfo(socket, info) < InfoBytes || info[StateAt] is not (Established or CloseWait)) return null;
        long acknowledged = BitConverter.ToInt64(info[BytesAckedAt..]);
        long unsent = BitConverter.ToUInt32(info[NotSentAt..]);
        if (unsent == 0 && BitConverter.ToUInt32(info[UnackedAt..]) == 0) return new TcpProgress(acknowledged, acknowledged);
        long sent = BitConverter.ToInt64(info[BytesSentAt..]) - BitConverter.ToInt64(info[BytesRetransmittedAt..]);
        return new TcpProgress(Math.Max(sent + unsent, acknowledged + 1), acknowledged);
    }
}
