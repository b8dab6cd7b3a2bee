using System;
using System.Net;
using System.Net.Sockets;
using Hexad.Client;
using Hexad.Simulator.Virtual;
using LinkFault = Hexad.Serving.Seam.LinkFault;
using Socket = Hexad.Simulator.Virtual.Socket;

namespace Hexad.Life;

/// <summary>A blocking socket of the simulator.</summary>
internal sealed class VirtualTransport : IByteTransport, IStation
{
    private readonly VirtualTool _tool;
    private readonly Socket _socket;
    private readonly Endpoint _endpoint;
    private LinkFault? _fault;
    private int _waitingCount;

    /// <summary>Takes a connection that a listener has accepted.</summary>
    public VirtualTransport(VirtualTool tool, Socket accepted)
    {
        (_tool, _socket, _endpoint) = (tool, accepted, new Endpoint(accepted.Remote.Address, accepted.Remote.Port));
        tool.Resources.Add(this);
    }

    public VirtualTransport(VirtualTool tool, Endpoint endpoint, ConnectOptions options, TlsRequest? tls)
    {
        (_tool, _endpoint, TimeoutMs) = (tool, endpoint, options.ReplyTimeoutMs);
        _socket = new Socket(Machine.World, this) { Tls = tls };
        tool.Resources.Add(this);
        _socket.Dial(new(endpoint.Host, endpoint.Port), options.ConnectTimeoutMs);
        tool.Wait(() => !_socket.IsDialling, -1);
        string? refusal = !_socket.IsOpen ? null
            : options.Tls?.HostNameCheck?.Refusal(endpoint.Host, name => tls!.Presented?.Names.Contains(name) == true);
        if (_socket.IsOpen && refusal is null) return;
        Dispose();
        if (refusal is not null) throw new ConnectionException(ConnectionFault.Refused, refusal);
        throw _fault switch
        {
            LinkFault.Refused => new ConnectionException(ConnectionFault.Refused, "Connection refused") { IsAbsent = true },
            LinkFault.TimedOut => new ConnectionException(ConnectionFault.TimedOut, "Connection timed out"),
            LinkFault.Tls => new ConnectionException(ConnectionFault.Refused, "SSL_connect failed"),
            _ => new ConnectionException(ConnectionFault.Refused, "No route to host"),
        };
    }

    public Simulator.Virtual.Machine Machine => _tool.Machine;

    public IPEndPoint Local => new(IPAddress.Parse(Machine.Address), _socket.Local.Port);

    public int TimeoutMs { get; set; }

    public void Send(ReadOnlySpan<byte> bytes)
    {
        _tool.BeforeSend?.Invoke(_endpoint, bytes.ToArray());
        if (_tool.AlterSent is { } alter) bytes = alter(bytes.ToArray());
        while (!bytes.IsEmpty)
        {
            Await(() => _socket.Room > 0 || !_socket.IsOpen);
            bytes = bytes[SendSome(bytes)..];
        }
    }

    public int SendSome(ReadOnlySpan<byte> bytes)
    {
        if (!_socket.IsOpen) throw new SocketException((int)SocketError.ConnectionReset);
        int size = Math.Min(bytes.Length, _socket.Room);
        if (size > 0) _socket.Send(bytes[..size]);
        return size;
    }

    public int Receive(Span<byte> target)
    {
        Await(IsReadable);
        if (!_socket.IsOpen) throw new SocketException((int)SocketError.ConnectionReset);
        if (!_socket.TryPeek(out ReadOnlySpan<byte> bytes, out _)) return 0;
        int size = Math.Min(bytes.Length, target.Length);
        if (_tool.AlterReceived is { } alter) bytes = alter(_endpoint, bytes.ToArray());
        bytes[..size].CopyTo(target);
        _socket.Consume(size);
        return size;
    }

    public bool WaitReadable(int timeoutMs) => Wait(IsReadable, timeoutMs);

    public void Shutdown() => _socket.Close();

    public void Dispose()
    {
        // With TLS, that frees native memory which the other thread uses.
        if (_waitingCount > 0 && !_tool.HasEnded) throw new InvalidOperationException($"The connection to {_endpoint} is freed in use.");
        if (Machine.IsOn) _socket.Close();
        else _socket.Vanish();
        _tool.Resources.Remove(this);
    }

    void IStation.Opened(Socket socket) => _tool.Scheduler.Notify();

    void IStation.Readable(Socket socket) => _tool.Scheduler.Notify();

    void IStation.Writable(Socket socket) => _tool.Scheduler.Notify();

    void IStation.Failed(Socket socket, LinkFault fault)
    {
        _fault = fault;
        _tool.Scheduler.Notify();
    }

    private bool IsReadable() => !_socket.IsOpen || _socket.IsAtEnd || _socket.TryPeek(out _, out _);

    private void Await(Func<bool> condition)
    {
        if (!Wait(condition, TimeoutMs == 0 ? -1 : TimeoutMs)) throw new SocketException((int)SocketError.TimedOut);
    }

    private bool Wait(Func<bool> condition, int timeoutMs)
    {
        _waitingCount++;
        bool holds = _tool.Wait(condition, timeoutMs);
        _waitingCount--;
        return holds;
    }
}
