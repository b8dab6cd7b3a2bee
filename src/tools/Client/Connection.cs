using System;
using System.Buffers.Text;
using System.Collections.Generic;
using System.Net;
using System.Net.Sockets;
using Hexad.Core;

namespace Hexad.Client;

/// <summary>How a connection failed.</summary>
public enum ConnectionFault
{
    /// <summary>It could not be established.</summary>
    Refused,

    /// <summary>The server closed it.</summary>
    Closed,

    /// <summary>The system reported an error.</summary>
    Broken,

    /// <summary>A timeout expired.</summary>
    TimedOut,

    /// <summary>The server sent data that is not RESP.</summary>
    Protocol,
}

/// <summary>A connection failed. The message is the reason, as redis-cli prints it.</summary>
public sealed class ConnectionException(ConnectionFault fault, string message) : Exception(message)
{
    /// <summary>How it failed.</summary>
    public ConnectionFault Fault { get; } = fault;

    /// <summary>Whether it is known that no server runs there: the name does not exist, or nothing listens at the port.</summary>
    public bool IsAbsent { get; init; }
}

/// <summary>Options for a new connection.</summary>
public sealed record ConnectOptions
{
    /// <summary>The local address; null lets the system choose.</summary>
    public IPAddress? Source { get; init; }

    /// <summary>Whether IPv6 addresses of a name come before those of IPv4.</summary>
    public bool PrefersIpv6 { get; init; }

    /// <summary>The timeout for connecting, in milliseconds. 0 means that of the system.</summary>
    public int ConnectTimeoutMs { get; init; }

    /// <summary>The timeout for each reply, in milliseconds. 0 means none.</summary>
    public int ReplyTimeoutMs { get; init; }

    /// <summary>The TLS options; null: without TLS.</summary>
    public ClientTls? Tls { get; init; }
}

/// <summary>
/// A synchronous connection to a server, over TCP, TLS or a Unix socket. Commands are buffered until a reply is read. To send a pipeline,
/// call <see cref="Write(byte[][])"/> several times, then <see cref="Read"/> as often. Pushes go to <see cref="OnPush"/> if there is a
/// handler; otherwise <see cref="Read"/> returns them like replies. Only one thread may use it; others may call <see cref="Abort"/>.
/// </summary>
public sealed class Connection : IDisposable
{
    private const int PartBytes = 64 * 1024;
    private const int MaxArrivingDepth = 8;
    private const int AskEveryMs = 2000;
    private readonly IByteTransport _transport;
    private readonly ReplyReader _reader = new();
    private byte[] _output = new byte[4096];
    private int _outputLength;
    private volatile bool _aborted;

    private Connection(IByteTransport transport, Endpoint endpoint)
    {
        _transport = transport;
        Endpoint = endpoint;
    }

    /// <summary>The address of the server.</summary>
    public Endpoint Endpoint { get; }

    /// <summary>Handles RESP3 pushes. Null: <see cref="Read"/> returns them.</summary>
    public Action<Reply>? OnPush { get; set; }

    /// <summary>Is asked at intervals while the server is silent. True ends the wait for a reply before its timeout.</summary>
    public Func<bool>? IsServerGone { get; set; }

    /// <summary>Whether <see cref="Abort"/> was called.</summary>
    public bool IsAborted => _aborted;

    /// <summary>The descriptor of the socket, to wait for it together with others.</summary>
    internal int Descriptor => (int)((SocketTransport)_transport).Socket.SafeHandle.DangerousGetHandle();

    /// <summary>The local address of a TCP connection; else null.</summary>
    public IPEndPoint? Local => _transport.Local;

    /// <summary>The timeout for each reply, in milliseconds. 0 means none.</summary>
    public int ReplyTimeoutMs
    {
        get => _transport.TimeoutMs;
        set => _transport.TimeoutMs = value;
    }

    /// <summary>Connects to a server.</summary>
    /// <exception cref="ConnectionException">That failed; the message is the reason.</exception>
    public static Connection Open(Endpoint endpoint, ConnectOptions? options = null)
    {
        options ??= new ConnectOptions();
        if (Ambient.Host is { } host) return new Connection(host.Connect(endpoint, options), endpoint);
        EndPoint[] addresses;
        try
        {
            addresses = endpoint.Resolve(options.PrefersIpv6 ? AddressFamily.InterNetworkV6 : AddressFamily.InterNetwork);
        }
        catch (Exception e) when (e is SocketException or ArgumentException)
        {
            throw new ConnectionException(ConnectionFault.Refused, e.Message)
            {
                IsAbsent = e is SocketException { SocketErrorCode: SocketError.HostNotFound or SocketError.NoData },
            };
        }

        ConnectionException? last = null;
        foreach (EndPoint address in addresses)
        {
            try
            {
                Socket socket = OpenSocket(address, options);
                TlsTransport? tls = options.Tls is null ? null : Secure(socket, options.Tls, endpoint.Host);
                return new Connection(new SocketTransport(socket, tls), endpoint);
            }
            catch (SocketException e)
            {
                last = new ConnectionException(
                    e.SocketErrorCode == SocketError.TimedOut ? ConnectionFault.TimedOut : ConnectionFault.Refused,
                    endpoint.SocketPath is { } path && !Files.Exists(path) ? "No such file or directory" : Reason(e))
                {
                    IsAbsent = e.SocketErrorCode == SocketError.ConnectionRefused && last?.IsAbsent != false,
                };
            }
        }

        throw last ?? new ConnectionException(ConnectionFault.Refused, "No address for this name");
    }

    /// <summary>Adds a command to the output buffer, or sends it at once if it is long.</summary>
    /// <exception cref="ConnectionException">The connection failed.</exception>
    public void Write(params byte[][] arguments)
    {
        Header((byte)'*', arguments.Length);
        foreach (byte[] argument in arguments)
        {
            Header((byte)'$', argument.Length);
            if (argument.Length <= PartBytes)
            {
                Raw(argument);
            }
            else
            {
                // A long argument is not copied.
                Flush();
                Send(argument);
            }

            Raw("\r\n"u8);
        }
    }

    /// <summary>Adds a command to the output buffer.</summary>
    public void Write(params string[] arguments) => Write(Array.ConvertAll(arguments, LosslessUtf8.GetBytes));

    /// <summary>Adds bytes to the output buffer as they are.</summary>
    public void Raw(ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(Room(bytes.Length));
        _outputLength += bytes.Length;
    }

    /// <summary>Sends the output buffer.</summary>
    /// <exception cref="ConnectionException">The connection failed.</exception>
    public void Flush()
    {
        if (_outputLength == 0) return;
        int length = _outputLength;
        _outputLength = 0;
        Send(_output.AsSpan(0, length));
    }

    private void Send(ReadOnlySpan<byte> rest)
    {
        try
        {
            _transport.Send(rest);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            throw Broken(e);
        }
    }

    /// <summary>Sends the output buffer and waits for the next reply.</summary>
    /// <exception cref="ConnectionException">The connection failed, or the timeout expired.</exception>
    public Reply Read()
    {
        Flush();
        while (true)
        {
            if (TryReadBuffered(out Reply reply)) return reply;
            Fill();
        }
    }

    /// <summary>
    /// Like <see cref="Read"/>, but the elements of a long aggregate and the parts of a long string are only received when they are used.
    /// Use all of them, in order, before the next call.
    /// </summary>
    /// <exception cref="ConnectionException">The connection failed, or the timeout expired.</exception>
    public Reply ReadArriving() => ReadArriving(depth: 0);

    private Reply ReadArriving(int depth)
    {
        // Below this depth, the reader limits the nesting.
        if (depth == MaxArrivingDepth) return Read();
        Flush();
        while (true)
        {
            if (TryTakeHeader(out ReplyKind kind, out int length))
            {
                return kind == ReplyKind.Bulk
                    ? Reply.Arriving(ReceiveParts(length))
                    : Reply.Aggregate(kind, new ArrivingElements(length, () => ReadArriving(depth + 1)));
            }

            if (TryReadBuffered(out Reply reply)) return reply;
            Fill();
        }
    }

    /// <summary>Returns the next reply if it has already been received, without a system call.</summary>
    /// <exception cref="ConnectionException">The server sent data that is not RESP.</exception>
    public bool TryReadBuffered(out Reply reply)
    {
        try
        {
            while (_reader.TryRead(out reply))
            {
                if (reply.Kind != ReplyKind.Push || OnPush is null) return true;
                OnPush(reply);
            }

            return false;
        }
        catch (ProtocolException e)
        {
            throw new ConnectionException(ConnectionFault.Protocol, e.Message);
        }
    }

    private bool TryTakeHeader(out ReplyKind kind, out int length)
    {
        try
        {
            return _reader.TryTakeHeader(out kind, out length);
        }
        catch (ProtocolException e)
        {
            throw new ConnectionException(ConnectionFault.Protocol, e.Message);
        }
    }

    private IEnumerable<ReadOnlyMemory<byte>> ReceiveParts(int length)
    {
        var part = new byte[Math.Min(length, PartBytes)];
        while (length > 0)
        {
            int count = Take(part.AsSpan(0, Math.Min(length, part.Length)));
            length -= count;
            yield return part.AsMemory(0, count);
        }

        for (int end = 0; end < 2;) end += Take(part.AsSpan(0, 2 - end));
    }

    private int Take(Span<byte> target)
    {
        ReadOnlySpan<byte> taken = ReadRaw(target.Length);
        taken.CopyTo(target);
        return taken.Length;
    }

    /// <summary>Waits for data from the server; true if there is some, or if the connection was closed.</summary>
    public bool WaitReadable(int timeoutMs)
    {
        if (_aborted) return true;
        try
        {
            return _transport.WaitReadable(timeoutMs);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            return true;
        }
    }

    /// <summary>Waits for data and buffers it for <see cref="TryReadBuffered"/> or <see cref="ReadRaw"/>.</summary>
    /// <exception cref="ConnectionException">The connection failed, or the timeout expired.</exception>
    public void Fill()
    {
        int count;
        try
        {
            if (IsServerGone is { } isGone) AwaitData(isGone);
            Span<byte> target = _reader.Free(16 * 1024).Span;
            count = _transport.Receive(target);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            throw Broken(e);
        }

        if (count == 0) throw new ConnectionException(ConnectionFault.Closed, "Server closed the connection");
        _reader.Filled(count);
    }

    /// <summary>Returns up to <paramref name="limit"/> bytes that are not a reply; waits until there is at least one.</summary>
    /// <exception cref="ConnectionException">The connection failed, or the timeout expired.</exception>
    public ReadOnlySpan<byte> ReadRaw(int limit)
    {
        Flush();
        if (_reader.PendingBytes == 0) Fill();
        return _reader.TakeRaw(limit);
    }

    /// <summary>Sends as much as possible without blocking; returns the number of bytes.</summary>
    /// <exception cref="ConnectionException">The connection failed.</exception>
    public int SendSome(ReadOnlySpan<byte> bytes)
    {
        try
        {
            return _transport.SendSome(bytes);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            throw Broken(e);
        }
    }

    /// <summary>Sends a command and waits for its reply.</summary>
    /// <exception cref="ConnectionException">The connection failed, or the timeout expired.</exception>
    public Reply Call(params string[] arguments)
    {
        Write(arguments);
        return Read();
    }

    /// <summary>Sends a command and waits for its reply.</summary>
    /// <exception cref="ConnectionException">The connection failed, or the timeout expired.</exception>
    public Reply Call(params byte[][] arguments)
    {
        Write(arguments);
        return Read();
    }

    /// <summary>Makes a blocked read fail with <see cref="ConnectionFault.Closed"/>. Any thread may call this.</summary>
    public void Abort()
    {
        _aborted = true;
        try
        {
            _transport.Shutdown();
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The connection is closed already.
        }
    }

    /// <summary>Closes the connection.</summary>
    public void Dispose() => _transport.Dispose();

    private static TlsTransport Secure(Socket socket, ClientTls options, string host)
    {
        try
        {
            Tls.TlsConnection connection = options.Connect();
            var transport = TlsTransport.OfClient(socket, connection);
            if (options.HostNameCheck?.Refusal(host, connection.ServerHasName) is not { } refusal) return transport;
            transport.Dispose();
            throw new ConnectionException(ConnectionFault.Refused, refusal);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private static Socket OpenSocket(EndPoint address, ConnectOptions options)
    {
        bool tcp = address is IPEndPoint;
        var socket = new Socket(address.AddressFamily, SocketType.Stream, tcp ? ProtocolType.Tcp : ProtocolType.Unspecified);
        try
        {
            if (tcp)
            {
                socket.NoDelay = true;
                socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
                if (options.Source is { } source && source.AddressFamily == address.AddressFamily) socket.Bind(new IPEndPoint(source, 0));
            }

            if (options.ConnectTimeoutMs > 0) ConnectWithin(socket, address, options.ConnectTimeoutMs);
            else socket.Connect(address);
            if (options.ReplyTimeoutMs > 0) socket.ReceiveTimeout = socket.SendTimeout = options.ReplyTimeoutMs;
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private static void ConnectWithin(Socket socket, EndPoint address, int timeoutMs)
    {
        socket.Blocking = false;
        try
        {
            socket.Connect(address);
        }
        catch (SocketException e) when (e.SocketErrorCode is SocketError.WouldBlock or SocketError.InProgress)
        {
            if (!socket.Poll(timeoutMs * 1000, SelectMode.SelectWrite)) throw new SocketException((int)SocketError.TimedOut);
            object? pending = socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.Error);
            if (pending is int code and not 0) throw new SocketException(code);
        }

        socket.Blocking = true;
    }

    private void AwaitData(Func<bool> isServerGone)
    {
        long startMs = Ambient.NowMs;
        while (!WaitReadable(AskEveryMs))
        {
            if ((ReplyTimeoutMs > 0 && Ambient.NowMs - startMs >= ReplyTimeoutMs) || isServerGone())
                throw new ConnectionException(ConnectionFault.TimedOut, "Connection timed out");
        }
    }

    private ConnectionException Broken(Exception e)
    {
        if (_aborted || e is not SocketException failure)
            return new ConnectionException(ConnectionFault.Closed, "Server closed the connection");
        return failure.SocketErrorCode is SocketError.TimedOut or SocketError.WouldBlock
            ? new ConnectionException(ConnectionFault.TimedOut, "Resource temporarily unavailable")
            : new ConnectionException(ConnectionFault.Broken, Reason(failure));
    }

    /// <summary>The message of the C library for an error; those of .NET contain the address.</summary>
    private static string Reason(SocketException e) => e.SocketErrorCode switch
    {
        SocketError.ConnectionRefused => "Connection refused",
        SocketError.ConnectionReset => "Connection reset by peer",
        SocketError.TimedOut => "Connection timed out",
        SocketError.HostUnreachable => "No route to host",
        SocketError.NetworkUnreachable => "Network is unreachable",
        SocketError.AddressNotAvailable => "Cannot assign requested address",
        _ => e.Message,
    };

    private void Header(byte prefix, int count)
    {
        Span<byte> room = Room(16);
        room[0] = prefix;
        Utf8Formatter.TryFormat(count, room[1..], out int digits);
        room[digits + 1] = (byte)'\r';
        room[digits + 2] = (byte)'\n';
        _outputLength += digits + 3;
    }

    private Span<byte> Room(int count)
    {
        if (_output.Length - _outputLength < count) Array.Resize(ref _output, Math.Max(_output.Length * 2, _outputLength + count));
        return _output.AsSpan(_outputLength);
    }
}
