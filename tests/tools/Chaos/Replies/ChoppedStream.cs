using System;
using System.Net.Sockets;
using System.Threading;
using Hexad.Core;

namespace Hexad.Chaos.Replies;

/// <summary>A socket below TLS that sends some writes in two parts, so that the server also gets incomplete records.</summary>
internal sealed class ChoppedStream(Socket socket, SeededRandom random) : NetworkStream(socket, ownsSocket: false)
{
    public override void Write(ReadOnlySpan<byte> buffer) => Write(buffer.ToArray(), 0, buffer.Length);

    public override void Write(byte[] buffer, int offset, int count)
    {
        int first = count > 1 && random.Below(16) == 0 ? 1 + random.Below(count - 1) : count;
        base.Write(buffer, offset, first);
        if (first == count) return;
        Thread.Sleep(random.Below(2));
        base.Write(buffer, offset + first, count - first);
    }
}
