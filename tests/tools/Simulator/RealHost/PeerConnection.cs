using System;
using System.Collections.Generic;
using System.Runtime.InteropServices;
using Hexad.Host.Sockets;
using Hexad.Simulator.Load;
using Hexad.Tls;

namespace Hexad.Simulator.RealHost;

/// <summary>
/// A client's end of a connection, with real TLS if it has a context. Requests that are written during the handshake leave together with
/// its last message.
/// </summary>
internal sealed class PeerConnection : IDisposable
{
    private readonly KernelSocket _socket;
    private readonly TlsConnection? _tls;
    private readonly List<byte> _early = [], _unsent = [];
    private bool _isInHandshake;

    public PeerConnection(KernelSocket socket, TlsContext? context)
    {
        _socket = socket;
        if (context is null) return;
        (_tls, _isInHandshake) = (TlsConnection.Connect(context, serverName: null), true);
        ContinueHandshake();
    }

    public ReplyReader Replies { get; } = new();

    /// <summary>Whether the node has ended or broken the connection.</summary>
    public bool HasEnded { get; private set; }

    public bool HasSentAll => _unsent.Count == 0 && !_isInHandshake;

    public bool CanSend => _unsent.Count > 0 && _socket.CanWrite;

    public bool CanReceive => !HasEnded && _socket.CanRead;

    public void Write(ReadOnlySpan<byte> plain)
    {
        if (_tls is null || _isInHandshake) (_isInHandshake ? _early : _unsent).AddRange(plain);
        else if (!plain.IsEmpty) HasEnded |= !_tls.Write(plain);
        Collect();
    }

    /// <summary>Adds the close_notify of TLS to the output.</summary>
    public void WriteEnd()
    {
        _tls?.End();
        Collect();
    }

    public void Send(int maxBytes)
    {
        int sent = _socket.Send(CollectionsMarshal.AsSpan(_unsent)[..Math.Min(maxBytes, _unsent.Count)]);
        _unsent.RemoveRange(0, sent > 0 ? sent : _unsent.Count);
    }

    public void Receive(int maxBytes)
    {
        Span<byte> received = GC.AllocateUninitializedArray<byte>(maxBytes);
        int got = _socket.Receive(received);
        HasEnded = got <= 0 && got != SocketLayer.WouldBlock;
        if (got <= 0) return;
        if (_tls is null)
        {
            Replies.Add(received[..got]);
            return;
        }

        _tls.Feed(received[..got]);
        if (_isInHandshake) ContinueHandshake();
        if (_isInHandshake) return;
        Span<byte> plain = GC.AllocateUninitializedArray<byte>(got + TlsConnection.DecryptionRoomBytes);
        Replies.Add(plain[.._tls.Decrypt([], plain, out int last)]);
        HasEnded = last < 0;
    }

    public void EndOutput() => _socket.EndOutput();

    public void Close(bool aborts)
    {
        _socket.Close(aborts);
        Dispose();
    }

    public void Dispose() => _tls?.Dispose();

    private void ContinueHandshake()
    {
        HandshakeState state = _tls!.Handshake();
        (_isInHandshake, HasEnded) = (state != HandshakeState.Done, state == HandshakeState.Failed);
        Write(_isInHandshake ? [] : CollectionsMarshal.AsSpan(_early));
    }

    private void Collect()
    {
        if (_tls is not { OutputLength: > 0 }) return;
        byte[] encrypted = new byte[_tls.OutputLength];
        _unsent.AddRange(encrypted.AsSpan(0, _tls.Take(encrypted)));
    }
}
