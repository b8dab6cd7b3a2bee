using System;
using System.Collections.Generic;
using System.Diagnostics;
using System.Linq;
using System.Net;
using System.Net.Sockets;
using System.Threading;
using Hexad.Traffic;

namespace Hexad.Chaos;

/// <summary>Drives the clients of a workload over real sockets, on one thread of its own.</summary>
internal sealed class SocketLoad : IDisposable
{
    private const long LongestSleepUs = 20_000;
    private static readonly long Origin = Stopwatch.GetTimestamp();
    private readonly Lock _gate = new();
    private readonly Station[] _stations;
    private readonly Thread _thread;
    private volatile bool _isStopped;

    public SocketLoad(IEnumerable<Func<ITransport, IClient>> clients)
    {
        _stations = [.. clients.Select(static makeClient => new Station(makeClient))];
        _thread = new Thread(Loop) { IsBackground = true };
        _thread.Start();
    }

    /// <summary>The clock of the history.</summary>
    public static long NowUs => (long)Stopwatch.GetElapsedTime(Origin).TotalMicroseconds;

    /// <summary>Keeps the clients from running, so that another thread may use the workload and its history.</summary>
    public Lock.Scope Hold() => _gate.EnterScope();

    public void Dispose()
    {
        _isStopped = true;
        _thread.Join();
        foreach (Link link in _stations.SelectMany(static station => station.Links.Values)) link.Socket.Dispose();
    }

    private void Loop()
    {
        byte[] buffer = new byte[1 << 16];
        while (!_isStopped)
        {
            Link[] links = [.. _stations.SelectMany(static station => station.Links.Values)];
            List<Socket> readable = [.. links.Select(static link => link.Socket)];
            List<Socket> writable = [.. links.Where(static link => link.Output.Count > 0).Select(static link => link.Socket)];
            int sleepUs = (int)Math.Clamp(_stations.Min(static station => station.Client.WakeAtUs) - NowUs, 1000, LongestSleepUs);
            if (links.Length > 0) Socket.Select(readable, writable, null, sleepUs);
            else Thread.Sleep(sleepUs / 1000);
            using Lock.Scope held = Hold();
            foreach (Link link in links) link.Owner.Serve(link, readable.Contains(link.Socket), writable.Contains(link.Socket), buffer);
            foreach (Station station in _stations) station.Client.Wake(NowUs);
        }
    }

    private sealed record Link(Station Owner, string Address, Socket Socket)
    {
        public List<byte> Output { get; } = [];

        public bool HasSent { get; set; }
    }

    private sealed class Station : ITransport
    {
        public Station(Func<ITransport, IClient> makeClient) => Client = makeClient(this);

        public IClient Client { get; }

        public Dictionary<string, Link> Links { get; } = [];

        public void Send(string address, byte[] bytes)
        {
            if (!Links.TryGetValue(address, out Link? link)) Links[address] = link = new Link(this, address, Connect(address));
            link.Output.AddRange(bytes);
        }

        public void Close(string address)
        {
            if (Links.Remove(address, out Link? link)) link.Socket.Dispose();
        }

        public void Serve(Link link, bool isReadable, bool isWritable, byte[] buffer)
        {
            if (!ReferenceEquals(Links.GetValueOrDefault(link.Address), link)) return;
            SocketError error = SocketError.Success;
            if (isReadable)
            {
                int count = link.Socket.Receive(buffer, SocketFlags.None, out error);
                if (count > 0) Client.Received(link.Address, buffer.AsSpan(0, count), NowUs);
                else if (error == SocketError.Success) error = SocketError.ConnectionReset;
            }
            else if (isWritable)
            {
                int count = link.Socket.Send([.. link.Output], SocketFlags.None, out error);
                link.Output.RemoveRange(0, Math.Max(count, 0));
                link.HasSent |= count > 0;
            }

            if (error is SocketError.Success or SocketError.WouldBlock) return;
            Close(link.Address);
            Client.Disconnected(link.Address, NowUs, link.HasSent);
        }

        private static Socket Connect(string address)
        {
            var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { Blocking = false, NoDelay = true };
            try
            {
                socket.Connect(IPEndPoint.Parse(address));
            }
            catch (SocketException)
            {
                // The connection is under way, or has failed. Either way the loop learns the outcome from the socket.
            }

            return socket;
        }
    }
}
