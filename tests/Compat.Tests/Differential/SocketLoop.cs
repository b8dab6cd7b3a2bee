using System;
using System.Collections.Generic;
using System.Diagnostics;
using System.Linq;
using System.Net;
using System.Net.Sockets;
using Hexad.Traffic;

namespace Hexad.Compat.Tests.Differential;

/// <summary>Runs clients with one connection each on the calling thread. It sends and receives at the same time.</summary>
internal sealed class SocketLoop
{
    private readonly Dictionary<Socket, Transport> _open = [];
    private readonly byte[] _buffer = new byte[64 * 1024];
    private readonly long _began = Stopwatch.GetTimestamp();

    public long NowUs => (long)Stopwatch.GetElapsedTime(_began).TotalMicroseconds;

    public ITransport Attach(IClient client) => new Transport(this, client);

    public bool RunUntil(Func<bool> holds, long withinUs)
    {
        for (long deadlineUs = NowUs + withinUs; !holds();)
        {
            if (deadlineUs - NowUs is not (> 0 and var leftUs)) return false;
            List<Socket> readable = [.. _open.Keys], writable = [.. _open.Keys.Where(socket => _open[socket].HasUnsent)];
            Socket.Select(readable, writable, null, (int)leftUs);
            foreach (Socket socket in writable) _open[socket].Transmit();
            foreach (Socket socket in readable) _open[socket].Receive();
        }

        return true;
    }

    private sealed class Transport(SocketLoop loop, IClient client) : ITransport
    {
        private Socket? _socket;
        private string _address = "";
        private ReadOnlyMemory<byte> _unsent;

        public bool HasUnsent => !_unsent.IsEmpty;

        public void Send(string address, byte[] bytes)
        {
            if (_socket is null)
            {
                _socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
                _socket.Connect(IPEndPoint.Parse(_address = address));
                _socket.Blocking = false;
                loop._open.Add(_socket, this);
            }

            _unsent = HasUnsent ? (byte[])[.. _unsent.Span, .. bytes] : bytes;
            Transmit();
        }

        public void Close(string address)
        {
            if (_socket is null) return;
            loop._open.Remove(_socket);
            _socket.Dispose();
            (_socket, _unsent) = (null, default);
        }

        // After an error the socket is readable, and Receive reports its end.
        public void Transmit() => _unsent = _unsent[_socket!.Send(_unsent.Span, SocketFlags.None, out SocketError _)..];

        public void Receive()
        {
            int count = _socket!.Receive(loop._buffer, SocketFlags.None, out SocketError error);
            if (count > 0) client.Received(_address, loop._buffer.AsSpan(0, count), loop.NowUs);
            if (count > 0 || error == SocketError.WouldBlock) return;
            Close(_address);
            client.Disconnected(_address, loop.NowUs, wasOpen: true);
        }
    }
}
