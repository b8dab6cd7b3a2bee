using System;
using System.Collections.Generic;
using System.Net;
using System.Net.Sockets;

using Hexad.Host.Native;
using Hexad.Host.Process;
using Hexad.Wire;

namespace Hexad.Host.Sockets;

/// <summary>
/// Sockets on <see cref="System.Net.Sockets"/> and its select, for systems without epoll (and for <c>--loop portable</c>).
/// A socket's number is its place in a table. Every wait looks at every socket, so it costs time in proportion to the
/// connections: right for a workstation with a few hundred of them, not for a server with ten thousand.
/// </summary>
public sealed class PortableSockets : SocketLayer
{
    private readonly List<Entry?> _entries = [];
    private readonly Stack<int> _free = [];
    private readonly List<Socket> _readers = [];
    private readonly List<Socket> _writers = [];
    private readonly Dictionary<Socket, int> _numbers = [];
    private readonly HashSet<int> _ready = [];
    private readonly Socket _wakeEnd;
    private readonly Socket _wakeStart;
    private bool _isDisposed;
    private long _waitedNs;

    /// <summary>Opens the pair of datagram sockets that <see cref="Wake"/> uses.</summary>
    public PortableSockets()
    {
        _wakeEnd = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp) { Blocking = false };
        _wakeEnd.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        _wakeStart = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp) { Blocking = false };
        _wakeStart.Connect(_wakeEnd.LocalEndPoint!);
    }

    /// <inheritdoc/>
    public override long WaitedNs => _waitedNs;

    /// <inheritdoc/>
    public override int Listen(in SocketAddress address, int backlog, Action prepare)
    {
        Socket? socket = null;
        try
        {
            socket = Open(address);
            if (address.Ip?.AddressFamily == AddressFamily.InterNetworkV6) socket.DualMode = false;
            socket.Bind(EndPointOf(address));
            prepare();
            socket.Listen(backlog);
            return Add(socket, input: true, output: false);
        }
        catch (SocketException e)
        {
            socket?.Dispose();
            return -(int)ErrorOf(e.SocketErrorCode);
        }
        catch (ArgumentOutOfRangeException)
        {
            // The path of a Unix socket is shorter on macOS than on Linux.
            socket?.Dispose();
            return -(int)SystemError.NameTooLong;
        }
    }

    /// <inheritdoc/>
    public override int Accept(int listener, out SocketAddress peer)
    {
        peer = default;
        Socket socket = SocketOf(listener);
        Socket? accepted = null;
        try
        {
            if (!socket.Poll(0, SelectMode.SelectRead)) return WouldBlock;
            accepted = TakeConnection(socket);
            accepted.Blocking = false;
            peer = AddressOf(accepted.RemoteEndPoint);
            return Add(accepted, input: true, output: false);
        }
        catch (ArgumentException)
        {
            // macOS returns no address for an IPv6 connection that has been reset, and the runtime cannot read that.
            accepted?.Dispose();
            return WouldBlock;
        }
        catch (SocketException e)
        {
            accepted?.Dispose();
            bool isGone = e.SocketErrorCode
                is SocketError.ConnectionAborted or SocketError.ConnectionReset or SocketError.NotConnected or SocketError.InvalidArgument;
            return isGone ? WouldBlock : -(int)ErrorOf(e.SocketErrorCode);
        }
    }

    /// <summary>Accepts at a listener. Tests replace it with what other systems do.</summary>
    internal Func<Socket, Socket> TakeConnection { get; set; } = static listener => listener.Accept();

    /// <inheritdoc/>
    public override int Connect(in SocketAddress target, in SocketAddress source)
    {
        Socket? socket = null;
        try
        {
            socket = Open(target);
            if (OperatingSystem.IsWindows() && target.Ip is { } ip && IPAddress.IsLoopback(ip)) BelieveRefusal(socket);
            if (!source.IsNone) BindAddress(socket, source);
            socket.Connect(EndPointOf(target));
        }
        catch (SocketException e) when (e.SocketErrorCode is SocketError.WouldBlock or SocketError.InProgress)
        {
            return Add(socket!, input: false, output: true);
        }
        catch (SocketException e)
        {
            socket?.Dispose();
            return -(int)ErrorOf(e.SocketErrorCode);
        }

        return Add(socket, input: false, output: true);
    }

    /// <inheritdoc/>
    public override int Finish(int socket)
    {
        try
        {
            Socket connecting = SocketOf(socket);
            var error = (SocketError)(int)connecting.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.Error)!;
            if (error != SocketError.Success) return -(int)ErrorOf(error);
            return connecting.Connected ? 0 : InProgress;
        }
        catch (SocketException e)
        {
            return -(int)ErrorOf(e.SocketErrorCode);
        }
    }

    /// <inheritdoc/>
    public override int Receive(int socket, Span<byte> buffer)
    {
        int got = SocketOf(socket).Receive(buffer, SocketFlags.None, out SocketError error);
        return error == SocketError.Success ? got : -(int)ErrorOf(error);
    }

    /// <inheritdoc/>
    public override int Peek(int socket, Span<byte> buffer)
    {
        int got = SocketOf(socket).Receive(buffer, SocketFlags.Peek, out SocketError error);
        return error == SocketError.Success ? got : -(int)ErrorOf(error);
    }

    /// <inheritdoc/>
    public override bool HasPeerEnded(ReadySocket ready) =>
        SocketOf(ready.Socket).Receive(stackalloc byte[1], SocketFlags.Peek, out SocketError error) == 0 && error != SocketError.WouldBlock;

    /// <inheritdoc/>
    public override int Send(int socket, ReadOnlySpan<byte> bytes)
    {
        int sent = SocketOf(socket).Send(bytes, SocketFlags.None, out SocketError error);
        return sent > 0 || error == SocketError.Success ? sent : -(int)ErrorOf(error);
    }

    /// <inheritdoc/>
    public override int Send(int socket, ReadOnlySpan<OutputPart> parts)
    {
        int total = 0;
        foreach (OutputPart part in parts)
        {
            int sent = Send(socket, part.Bytes);
            if (sent < 0) return total > 0 ? total : sent;
            total += sent;
            if (sent < part.Bytes.Length) break;
        }

        return total;
    }

    /// <inheritdoc/>
    public override void Watch(int socket, bool input, bool output)
    {
        Entry entry = _entries[socket]!;
        if (entry.Input != input) Change(_readers, entry.Socket, input);
        if (entry.Output != output) Change(_writers, entry.Socket, output);
        (entry.Input, entry.Output) = (input, output);
    }

    /// <inheritdoc/>
    public override void Tune(int socket, int keepAliveSeconds)
    {
        try
        {
            Socket tuned = SocketOf(socket);
            tuned.NoDelay = true;
            tuned.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, keepAliveSeconds > 0);
            if (keepAliveSeconds <= 0) return;
            tuned.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, keepAliveSeconds);
            tuned.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, Math.Max(1, keepAliveSeconds / 3));
            tuned.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, 3);
        }
        catch (SocketException)
        {
            // The peer is gone already: the next read says so. Tuning is an advice, not a promise.
        }
    }

    /// <inheritdoc/>
    public override void SetAckTimeout(int socket, int timeoutMs)
    {
        // Only Linux has TCP_USER_TIMEOUT. Elsewhere repl-timeout ends a dead replication link.
        if (!OperatingSystem.IsLinux()) return;
        try
        {
            SocketOf(socket).SetRawSocketOption(LibC.LevelTcp, LibC.TcpUserTimeout, BitConverter.GetBytes(timeoutMs));
        }
        catch (SocketException)
        {
            // The connection has broken already: the next read reports it.
        }
    }

    /// <inheritdoc/>
    public override int ReadTcpInfo(int socket, Span<byte> info)
    {
        if (!OperatingSystem.IsLinux()) return 0;
        try
        {
            return SocketOf(socket).GetRawSocketOption(LibC.LevelTcp, TcpProgress.InfoOption, info);
        }
        catch (SocketException)
        {
            // An emulator may lack the option.
            return 0;
        }
    }

    /// <inheritdoc/>
    public override SocketAddress Local(int socket)
    {
        try
        {
            return AddressOf(SocketOf(socket).LocalEndPoint);
        }
        catch (SocketException)
        {
            // macOS forgets the address of a connection that has been reset. The next read reports that.
            return default;
        }
    }

    /// <inheritdoc/>
    public override void EndOutput(int socket)
    {
        try
        {
            SocketOf(socket).Shutdown(SocketShutdown.Send);
        }
        catch (SocketException)
        {
            // The connection has been reset. The next read reports that.
        }
    }

    /// <inheritdoc/>
    public override void Close(int socket)
    {
        Entry entry = _entries[socket]!;
        Watch(socket, input: false, output: false);
        _numbers.Remove(entry.Socket);
        entry.Socket.Dispose();
        _entries[socket] = null;
        _free.Push(socket);
    }

    /// <inheritdoc/>
    public override int Wait(int timeoutMs, Span<ReadySocket> ready)
    {
        var readers = new List<Socket>(_readers) { _wakeEnd };
        var writers = new List<Socket>(_writers);
        // Windows reports a connect that has failed only as an error.
        var failed = new List<Socket>(_writers);
        long began = HostClock.Monotonic.GetTimestamp();
        Socket.Select(readers, writers, failed, timeoutMs < 0 ? -1 : (int)Math.Min(timeoutMs * 1000L, int.MaxValue));
        _waitedNs += HostClock.Monotonic.GetTimestamp() - began;
        _ready.Clear();
        WasWoken = false;
        writers.AddRange(failed);
        foreach (Socket writer in writers) _ready.Add(_numbers[writer]);

        int filled = 0;
        foreach (Socket reader in readers)
        {
            if (ReferenceEquals(reader, _wakeEnd)) Drain();
            else if (filled < ready.Length) ready[filled++] =
                new ReadySocket(_numbers[reader], _ready.Remove(_numbers[reader]) ? Readiness.Input | Readiness.Output : Readiness.Input);
        }

        foreach (int number in _ready)
            if (filled < ready.Length) ready[filled++] = new ReadySocket(number, Readiness.Output);
        return filled;
    }

    /// <inheritdoc/>
    public override void Wake()
    {
        // Another thread may still ring when the loop has ended.
        lock (_wakeStart)
        {
            if (!_isDisposed) _wakeStart.Send([1], SocketFlags.None, out _);
        }
    }

    /// <inheritdoc/>
    public override void Dispose()
    {
        lock (_wakeStart)
        {
            _isDisposed = true;
            _wakeStart.Dispose();
        }

        _wakeEnd.Dispose();
        foreach (Entry? entry in _entries) entry?.Socket.Dispose();
    }

    private void Drain()
    {
        Span<byte> rung = stackalloc byte[16];
        SocketError error;
        do _wakeEnd.Receive(rung, SocketFlags.None, out error);
        while (error == SocketError.Success);
        WasWoken = true;
    }

    private int Add(Socket socket, bool input, bool output)
    {
        if (!_free.TryPop(out int number))
        {
            number = _entries.Count;
            _entries.Add(null);
        }

        _entries[number] = new Entry(socket);
        _numbers[socket] = number;
        Watch(number, input, output);
        return number;
    }

    private Socket SocketOf(int socket) => _entries[socket]!.Socket;

    private static void Change(List<Socket> list, Socket socket, bool present)
    {
        if (present) list.Add(socket);
        else list.Remove(socket);
    }

    private static Socket Open(in SocketAddress address)
    {
        Socket socket = address.Ip is null
            ? new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified)
            : new Socket(address.Ip.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        socket.Blocking = false;
        return socket;
    }

    // The port is left to Connect, which can use one for many targets.
    private static void BindAddress(Socket socket, in SocketAddress source)
    {
        if (OperatingSystem.IsLinux()) socket.SetRawSocketOption(LibC.LevelIP, LibC.IPBindAddressNoPort, BitConverter.GetBytes(1));
        socket.Bind(EndPointOf(source));
    }

    // Windows asks a port that has refused again for two seconds, which would delay a failover.
    private static void BelieveRefusal(Socket socket)
    {
        const int InitialTimeout = unchecked((int)0x98000011); // SIO_TCP_INITIAL_RTO: the usual timeout, no retransmission
        try
        {
            socket.IOControl(InitialTimeout, [0xFF, 0xFF, 0xFE, 0], null);
        }
        catch (SocketException)
        {
            // Older versions lack the option, and report the refusal later.
        }
    }

    private static EndPoint EndPointOf(in SocketAddress address) => address.Ip is null
        ? new UnixDomainSocketEndPoint(address.Path!)
        : new IPEndPoint(address.Ip, address.Port);

    private static SocketAddress AddressOf(EndPoint? end) => end switch
    {
        IPEndPoint ip => SocketAddress.Tcp(ip.Address.IsIPv4MappedToIPv6 ? ip.Address.MapToIPv4() : ip.Address, ip.Port),
        UnixDomainSocketEndPoint unix => SocketAddress.Unix(unix.ToString()),
        _ => default,
    };

    private static SystemError ErrorOf(SocketError error) => error switch
    {
        SocketError.Success => SystemError.None,
        SocketError.WouldBlock or SocketError.IOPending => SystemError.WouldBlock,
        SocketError.Interrupted => SystemError.WouldBlock,
        SocketError.InProgress or SocketError.AlreadyInProgress => SystemError.InProgress,
        SocketError.AccessDenied => SystemError.AccessDenied,
        SocketError.AddressAlreadyInUse => SystemError.AddressInUse,
        SocketError.AddressNotAvailable => SystemError.AddressNotAvailable,
        SocketError.AddressFamilyNotSupported or SocketError.ProtocolNotSupported => SystemError.FamilyNotSupported,
        SocketError.ConnectionRefused => SystemError.ConnectionRefused,
        SocketError.ConnectionReset => SystemError.ConnectionReset,
        SocketError.ConnectionAborted => SystemError.ConnectionAborted,
        SocketError.HostUnreachable => SystemError.HostUnreachable,
        SocketError.NetworkUnreachable or SocketError.NetworkDown => SystemError.NetworkUnreachable,
        SocketError.NotConnected => SystemError.NotConnected,
        SocketError.Shutdown => SystemError.BrokenPipe,
        SocketError.TimedOut => SystemError.TimedOut,
        SocketError.TooManyOpenSockets => SystemError.ProcessFileLimit,
        _ => SystemError.Invalid,
    };

    private sealed class Entry(Socket socket)
    {
        internal Socket Socket { get; } = socket;
        internal bool Input { get; set; }
        internal bool Output { get; set; }
    }
}
