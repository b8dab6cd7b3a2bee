using System;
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

    public VirtualTransport(VirtualTool tool, Simulator.Virtual.Machine machine, Endpoint endpoint, ConnectOptions options)
    {
        (_tool, _endpoint, Machine, TimeoutMs) = (tool, endpoint, machine, options.ReplyTimeoutMs);
        _socket = new Socket(machine.World, this);
        tool.Resources.Add(this);
        _socket.Dial(new(endpoint.Host, endpoint.Port), options.ConnectTimeoutMs);
        tool.Wait(() => !_socket.IsDialling, -1);
        if (_socket.IsOpen) return;
        Dispose();
        throw _fault switch
        {
            LinkFault.Refused => new ConnectionException(ConnectionFault.Refused, "Connection refused") { IsAbsent = true },
            LinkFault.TimedOut => new ConnectionException(ConnectionFault.TimedOut, "Connection timed out"),
            _ => new ConnectionException(ConnectionFault.Refused, "No route to host"),
        };
    }

    public Simulator.Virtual.Machine Machine { get; }

    public int TimeoutMs { get; set; }

    public void Send(ReadOnlySpan<byte> bytes)
    {
        _tool.BeforeSend?.Invoke(_endpoint, bytes.ToArray());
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
        bytes[..size].CopyTo(target);
        _socket.Consume(size);
        return size;
    }

    public bool WaitReadable(int timeoutMs) => _tool.Wait(IsReadable, timeoutMs);

    public void Shutdown() => _socket.Close();

    public void Dispose()
    {
        _socket.Close();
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
        if (!_tool.Wait(condition, TimeoutMs == 0 ? -1 : TimeoutMs)) throw new SocketException((int)SocketError.TimedOut);
    }
}
