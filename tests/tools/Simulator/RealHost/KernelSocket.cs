using System;
using System.Collections.Generic;
using Hexad.Host.Native;
using Hexad.Host.Sockets;

namespace Hexad.Simulator.RealHost;

/// <summary>
/// A listener, or one end of a connection, with the behaviour of Linux. Bytes arrive at once, as far as the receiver has room. Those that
/// have arrived can be read after a reset. Closing a Unix socket hangs the other end up; with TCP, only the next send does.
/// </summary>
internal sealed class KernelSocket(SocketAddress address, int capacity)
{
    private readonly byte[] _inbox = new byte[capacity];
    private int _start, _length;
    private SystemError _error;
    private bool _hasPeerEnded, _hasEnded, _isReset, _isClosed;

    public SocketAddress Address => address;

    /// <summary>The other end; null for a listener.</summary>
    public KernelSocket? Peer { get; private set; }

    /// <summary>The connections that wait at a listener.</summary>
    public Queue<KernelSocket> Backlog { get; } = [];

    /// <summary>The events that have happened since an edge-triggered watch has last looked.</summary>
    public Readiness Edges { get; set; }

    /// <summary>When the host has last read bytes from it.</summary>
    public long ReadAtNs { get; set; }

    public bool CanRead => _length > 0 || Backlog.Count > 0 || _hasPeerEnded || _isReset;

    public bool CanWrite => Peer is { } peer && (_isReset || peer._isClosed || peer._length < peer._inbox.Length);

    public bool HasPeerEnded => _hasPeerEnded || _isReset;

    public bool IsHungUp => _isReset || (_hasPeerEnded && _hasEnded);

    /// <summary>Connects to this listener, and returns the end of the caller.</summary>
    public KernelSocket Connect(SocketAddress from, int roomBytes)
    {
        KernelSocket near = new(from, roomBytes), far = new(address, roomBytes);
        (near.Peer, far.Peer) = (far, near);
        Backlog.Enqueue(far);
        Edges |= Readiness.Input;
        return near;
    }

    public int Receive(Span<byte> buffer, bool keeps = false)
    {
        if (_length == 0) return TakeError() is { } error ? error : HasPeerEnded ? 0 : SocketLayer.WouldBlock;
        int length = Math.Min(_length, buffer.Length);
        _inbox.AsSpan(_start, length).CopyTo(buffer);
        if (keeps) return length;
        (_start, _length) = (_start + length, _length - length);
        Peer!.Edges |= Readiness.Output;
        return length;
    }

    public int Send(ReadOnlySpan<byte> bytes)
    {
        if (_isReset || _hasEnded) return TakeError() ?? -(int)SystemError.BrokenPipe;
        KernelSocket peer = Peer!;
        if (peer._isClosed)
        {
            Reset(SystemError.BrokenPipe);
            return bytes.Length;
        }

        int length = Math.Min(bytes.Length, peer._inbox.Length - peer._length);
        if (length == 0) return SocketLayer.WouldBlock;
        peer.Append(bytes[..length]);
        return length;
    }

    public void EndOutput()
    {
        _hasEnded = Peer!._hasPeerEnded = true;
        Peer.Edges |= Peer.IsHungUp ? Readiness.Failed : Readiness.Input;
        if (IsHungUp) Edges |= Readiness.Failed;
    }

    /// <summary>Closes it. That resets the connection if it has unread bytes, or if <paramref name="aborts"/> is set.</summary>
    public void Close(bool aborts = false)
    {
        _isClosed = true;
        while (Backlog.TryDequeue(out KernelSocket? waiting)) waiting.Close(aborts: true);
        if (Peer is null) return;
        if (aborts || _length > 0) Peer.Reset(SystemError.ConnectionReset);
        else if (address.Ip is null) Peer.Reset(SystemError.None);
        else EndOutput();
    }

    private void Append(ReadOnlySpan<byte> bytes)
    {
        if (_start + _length + bytes.Length > _inbox.Length)
        {
            _inbox.AsSpan(_start, _length).CopyTo(_inbox);
            _start = 0;
        }

        bytes.CopyTo(_inbox.AsSpan(_start + _length));
        _length += bytes.Length;
        Edges |= Readiness.Input;
    }

    private void Reset(SystemError error) => (_isReset, _error, Edges) = (true, error, Edges | Readiness.Failed);

    // An error is reported once.
    private int? TakeError()
    {
        (SystemError error, _error) = (_error, SystemError.None);
        return error == SystemError.None ? null : -(int)error;
    }
}
