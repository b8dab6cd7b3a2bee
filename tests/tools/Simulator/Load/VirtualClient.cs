using System;
using System.Collections.Generic;
using Hexad.Serving.Seam;
using Hexad.Simulator.Virtual;
using Hexad.Traffic;

namespace Hexad.Simulator.Load;

/// <summary>Connects a client of the load to the virtual network and to virtual time.</summary>
internal sealed class VirtualClient : IStation, IScheduled, ITransport
{
    private readonly World _world;
    private readonly VirtualLoad _load;
    private readonly IClient _client;
    private readonly Dictionary<string, Connection> _connections = [];
    private long _clientWakeAtUs = -1;
    private long _dueAtUs;
    private long _eventAtUs = long.MaxValue;

    public VirtualClient(Machine machine, VirtualLoad load, Func<ITransport, IClient> makeClient)
    {
        (Machine, _world, _load) = (machine, machine.World, load);
        _client = makeClient(this);
        Schedule();
    }

    public Machine Machine { get; }

    /// <summary>The pace of the load has changed.</summary>
    public void Reschedule()
    {
        _clientWakeAtUs = -1;
        Schedule();
    }

    public override string ToString() => $"{_client}";

    void IScheduled.Fire(int kind, long argument)
    {
        if (argument != _eventAtUs) return;
        _eventAtUs = long.MaxValue;
        if (_world.NowUs >= _dueAtUs) _client.Wake(_world.NowUs);
        Schedule();
    }

    void ITransport.Send(string address, byte[] bytes)
    {
        if (!_connections.TryGetValue(address, out Connection? connection))
        {
            var socket = new Socket(_world, this);
            socket.Tag = _connections[address] = connection = new Connection(socket, address);
            int colon = address.LastIndexOf(':');
            socket.Dial(new Endpoint(address[..colon], int.Parse(address[(colon + 1)..])), (int)(_load.Workload.Options.TimeoutUs / 2000));
        }

        if (!_load.Renames.IsEmpty) bytes = Renamed(bytes);
        connection.Unsent = connection.Unsent.IsEmpty ? bytes : (byte[])[.. connection.Unsent.Span, .. bytes];
        Transmit(connection);
    }

    public void Close(string address)
    {
        if (_connections.Remove(address, out Connection? connection)) connection.Socket.Close();
    }

    void IStation.Opened(Socket socket)
    {
        var connection = (Connection)socket.Tag!;
        connection.WasOpen = true;
        Transmit(connection);
    }

    void IStation.Readable(Socket socket)
    {
        var connection = (Connection)socket.Tag!;
        while (socket.IsOpen && socket.TryPeek(out ReadOnlySpan<byte> bytes, out object? mark))
        {
            // Nothing is sent, and so the array is not used again, before the client has read it.
            socket.Consume(bytes.Length);
            _client.Received(connection.Address, bytes, _world.NowUs, mark);
        }

        if (socket.IsAtEnd) Lose(connection);
        Schedule();
    }

    void IStation.Writable(Socket socket) => Transmit((Connection)socket.Tag!);

    void IStation.Failed(Socket socket, LinkFault fault)
    {
        Lose((Connection)socket.Tag!);
        Schedule();
    }

    private byte[] Renamed(byte[] bytes)
    {
        var renamed = new List<byte>();
        foreach (string[] request in Requests.Decode(bytes)) renamed.AddRange(Requests.Encode(_load.Renames.Apply(request)));
        return [.. renamed];
    }

    private void Lose(Connection connection)
    {
        if (_connections.GetValueOrDefault(connection.Address) != connection) return;
        Close(connection.Address);
        _client.Disconnected(connection.Address, _world.NowUs, connection.WasOpen);
    }

    private static void Transmit(Connection connection)
    {
        int size = Math.Min(connection.Unsent.Length, connection.Socket.Room);
        if (size > 0) connection.Socket.Send(connection.Unsent.Span[..size]);
        connection.Unsent = connection.Unsent[size..];
        if (!connection.Unsent.IsEmpty && connection.Socket.IsOpen) connection.Socket.Outgoing!.WaitForRoom();
    }

    private void Schedule()
    {
        if (_client.WakeAtUs != _clientWakeAtUs) (_clientWakeAtUs, _dueAtUs) = (_client.WakeAtUs, _load.Stretch(_client.WakeAtUs));
        if (_dueAtUs >= _eventAtUs) return;
        _eventAtUs = _dueAtUs;
        _world.At(_eventAtUs, this, 0, _eventAtUs);
    }

    private sealed class Connection(Socket socket, string address)
    {
        public readonly Socket Socket = socket;
        public readonly string Address = address;
        public ReadOnlyMemory<byte> Unsent;
        public bool WasOpen;
    }
}
