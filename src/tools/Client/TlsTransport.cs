using System;
using System.Diagnostics;
using System.Net.Sockets;
using Hexad.Tls;

namespace Hexad.Client;

/// <summary>
/// The encryption of a connection of the tools. A server sends messages of its own, such as session tickets: a readable socket does not
/// mean that there is data. Throws the exceptions of the socket, and <see cref="ConnectionException"/> for errors of TLS.
/// </summary>
internal sealed class TlsTransport(Socket socket, TlsConnection connection) : IDisposable
{
    private readonly byte[] _received = new byte[TlsConnection.RecordBytes + TlsConnection.OverheadBytes];
    private readonly byte[] _plain = new byte[TlsConnection.RecordBytes];
    private byte[] _unsent = new byte[TlsConnection.RecordBytes + TlsConnection.OverheadBytes];
    private int _plainStart;
    private int _plainEnd;
    private int _unsentStart;
    private int _unsentEnd;
    private bool _isOpen;
    private bool _isAtEnd;
    private bool _isDisposed;

    /// <summary>Runs the handshake. If that fails, it frees the connection, whose memory no garbage collection would.</summary>
    internal static TlsTransport OfClient(Socket socket, TlsConnection connection)
    {
        try
        {
            var transport = new TlsTransport(socket, connection);
            transport.Open();
            return transport;
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }

    /// <summary>Runs a server's handshake, unless the client has left. After a stall, the backlog is full of such clients.</summary>
    private bool TryAccept()
    {
        if (!Fill() || (socket.Poll(0, SelectMode.SelectRead) && !Fill())) return false;
        Open();
        return true;
    }

    /// <summary>Runs the handshake.</summary>
    private void Open()
    {
        HandshakeState state = connection.Handshake();
        while (true)
        {
            Collect();
            SendRest();
            _isOpen = state == HandshakeState.Done;
            if (_isOpen) return;
            if (state == HandshakeState.Failed) throw Failed("SSL_connect failed", connection.Fault);
            if (!Fill()) throw new ConnectionException(ConnectionFault.Refused, "SSL_connect failed: Server closed the connection");
            state = connection.Handshake();
        }
    }

    /// <summary>Sends all bytes.</summary>
    internal void Send(ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            SendRest();
            bytes = bytes[Encrypt(bytes)..];
        }

        SendRest();
    }

    /// <summary>Sends as much as possible without blocking; returns the number of bytes that need not be passed again.</summary>
    internal int SendSome(ReadOnlySpan<byte> bytes)
    {
        if (!TrySendRest()) return 0;
        int taken = Encrypt(bytes);
        TrySendRest();
        return taken;
    }

    /// <summary>Waits for data and copies it; returns 0 at the end. A server runs its handshake here.</summary>
    internal int Receive(Span<byte> target)
    {
        if (!_isOpen && !TryAccept()) return 0;
        while (!HasData())
            if (_isAtEnd || !Fill()) return 0;
        int length = Math.Min(target.Length, _plainEnd - _plainStart);
        _plain.AsSpan(_plainStart, length).CopyTo(target);
        _plainStart += length;
        return length;
    }

    /// <summary>Waits for data or the end; false after the timeout.</summary>
    internal bool WaitReadable(int timeoutMs)
    {
        long start = Stopwatch.GetTimestamp();
        while (!HasData() && !_isAtEnd)
        {
            int leftMs = timeoutMs < 0 ? -1 : Math.Max(0, timeoutMs - (int)Stopwatch.GetElapsedTime(start).TotalMilliseconds);
            if (!socket.Poll(leftMs < 0 ? -1 : leftMs * 1000, SelectMode.SelectRead)) return false;
            _isAtEnd = !Fill();
        }

        return true;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        if (_isDisposed) return;
        _isDisposed = true;
        connection.End();
        try
        {
            Collect();
            TrySendRest();
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The server is gone, so it need not know that this is the end.
        }

        connection.Dispose();
    }

    private bool HasData()
    {
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        if (_plainStart < _plainEnd) return true;
        int length = connection.Read(_plain);
        (_plainStart, _plainEnd) = (0, Math.Max(0, length));
        if (length == TlsConnection.Failed) throw Failed("SSL_read failed", connection.Fault);
        _isAtEnd |= length == TlsConnection.Closed;
        return length > 0;
    }

    private bool Fill()
    {
        int got = socket.Receive(_received);
        connection.Feed(_received.AsSpan(0, got));
        return got > 0;
    }

    private int Encrypt(ReadOnlySpan<byte> bytes)
    {
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        ReadOnlySpan<byte> part = bytes[..Math.Min(bytes.Length, TlsConnection.RecordBytes)];
        if (part.IsEmpty) return 0;
        if (!connection.Write(part)) throw Failed("SSL_write failed", connection.Fault);
        Collect();
        return part.Length;
    }

    private void Collect()
    {
        int length = connection.OutputLength;
        if (length == 0) return;
        if (_unsent.Length - _unsentEnd < length) Array.Resize(ref _unsent, _unsentEnd + length);
        _unsentEnd += connection.Take(_unsent.AsSpan(_unsentEnd));
    }

    private void SendRest()
    {
        while (_unsentStart < _unsentEnd) _unsentStart += socket.Send(_unsent.AsSpan(_unsentStart, _unsentEnd - _unsentStart));
        _unsentStart = _unsentEnd = 0;
    }

    private bool TrySendRest()
    {
        while (_unsentStart < _unsentEnd)
        {
            int sent = socket.Send(_unsent.AsSpan(_unsentStart, _unsentEnd - _unsentStart), SocketFlags.None, out SocketError error);
            if (error == SocketError.WouldBlock) return false;
            if (error != SocketError.Success) throw new SocketException((int)error);
            _unsentStart += sent;
        }

        _unsentStart = _unsentEnd = 0;
        return true;
    }

    private static ConnectionException Failed(string what, string reason) => new(ConnectionFault.Refused, $"{what}: {reason}");
}
