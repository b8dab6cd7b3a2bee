using System;
using System.Net;
using System.Net.Sockets;

namespace Hexad.Client;

/// <summary>A socket of the operating system, with or without TLS.</summary>
internal sealed class SocketTransport(Socket socket, TlsTransport? tls) : IByteTransport
{
    private volatile bool _isShutDown;

    public Socket Socket => socket;

    public IPEndPoint? Local => socket.LocalEndPoint as IPEndPoint;

    public int TimeoutMs
    {
        get => socket.ReceiveTimeout;
        set => socket.ReceiveTimeout = socket.SendTimeout = value;
    }

    public void Send(ReadOnlySpan<byte> bytes)
    {
        if (tls is not null) tls.Send(bytes);
        else while (!bytes.IsEmpty) bytes = bytes[socket.Send(bytes)..];
    }

    public int SendSome(ReadOnlySpan<byte> bytes)
    {
        try
        {
            socket.Blocking = false;
            if (tls is not null) return tls.SendSome(bytes);
            int sent = socket.Send(bytes, SocketFlags.None, out SocketError error);
            if (error == SocketError.WouldBlock) return 0;
            if (error != SocketError.Success) throw new SocketException((int)error);
            return sent;
        }
        finally
        {
            if (!_isShutDown) socket.Blocking = true;
        }
    }

    public int Receive(Span<byte> target) => tls?.Receive(target) ?? socket.Receive(target);

    public bool WaitReadable(int timeoutMs) =>
        tls?.WaitReadable(timeoutMs) ?? socket.Poll(timeoutMs < 0 ? -1 : timeoutMs * 1000, SelectMode.SelectRead);

    public void Shutdown()
    {
        _isShutDown = true;
        socket.Shutdown(SocketShutdown.Both);
    }

    public void Dispose()
    {
        tls?.Dispose();
        socket.Dispose();
    }
}
