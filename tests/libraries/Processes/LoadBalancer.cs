using System;
using System.Collections.Generic;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Threading;
using System.Threading.Channels;
using System.Threading.Tasks;

namespace Hexad.Processes;

/// <summary>A TCP proxy on loopback that gives each connection to the next port that accepts it, across a long or broken line.</summary>
public sealed class LoadBalancer : IDisposable
{
    private const int ChunkBytes = 64 * 1024, ChunksInFlight = 256;
    private readonly TcpListener _listener = new(IPAddress.Loopback, FreePorts.Take());
    private readonly CancellationTokenSource _end = new();
    private readonly IReadOnlyList<int> _ports;
    private volatile bool _isCut;
    private long _returnedBytes;
    private int _next;

    /// <summary>Starts to listen.</summary>
    public LoadBalancer(IReadOnlyList<int> ports)
    {
        _ports = ports;
        _listener.Start();
        Port = ((IPEndPoint)_listener.LocalEndpoint).Port;
        _ = AcceptAsync(_end.Token);
    }

    /// <summary>The port at which it listens.</summary>
    public int Port { get; }

    /// <summary>Its host and port.</summary>
    public string Address => $"127.0.0.1:{Port}";

    /// <summary>What it adds to each round trip.</summary>
    public int RoundTripMs { get; set; }

    /// <summary>If set, each piece of a reply waits for one of these.</summary>
    public SemaphoreSlim? ReplyPermits { get; set; }

    /// <summary>Whether it drops all bytes. A connection that has lost some stays open and silent, as behind a firewall.</summary>
    public bool IsCut { get => _isCut; set => _isCut = value; }

    /// <summary>The bytes that servers have sent through it.</summary>
    public long ReturnedBytes => Interlocked.Read(ref _returnedBytes);

    public void Dispose()
    {
        _end.Cancel();
        _listener.Dispose();
        _end.Dispose();
    }

    private static async Task UntilClosedAsync(Func<Task> work)
    {
        try
        {
            await work();
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException or ObjectDisposedException)
        {
            // A peer has gone, or the proxy has ended.
        }
    }

    private Task AcceptAsync(CancellationToken end) => UntilClosedAsync(async () =>
    {
        while (true)
        {
            Socket client = await _listener.AcceptSocketAsync(end);
            _ = UntilClosedAsync(() => ServeAsync(client, end));
        }
    });

    private async Task ServeAsync(Socket accepted, CancellationToken end)
    {
        using Socket client = accepted;
        client.NoDelay = true;
        for (int tries = 0; tries < _ports.Count; tries++)
        {
            using var server = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
            int port = _ports[Interlocked.Increment(ref _next) % _ports.Count];
            await UntilClosedAsync(async () => await server.ConnectAsync(IPAddress.Loopback, port, end));
            if (!server.Connected) continue;
            using var closed = CancellationTokenSource.CreateLinkedTokenSource(end);
            await Task.WhenAny(CarryAsync(client, server, isReply: false, closed.Token), CarryAsync(server, client, true, closed.Token));
            await closed.CancelAsync();
            return;
        }
    }

    private async Task CarryAsync(Socket from, Socket to, bool isReply, CancellationToken closed)
    {
        Channel<(long Received, byte[] Bytes)> line = Channel.CreateBounded<(long, byte[])>(ChunksInFlight);
        _ = UntilClosedAsync(() => ReceiveAsync(from, line.Writer, closed))
            .ContinueWith(_ => line.Writer.Complete(), TaskScheduler.Default);
        await UntilClosedAsync(async () =>
        {
            await foreach ((long received, byte[] bytes) in line.Reader.ReadAllAsync(closed))
            {
                TimeSpan left = TimeSpan.FromMilliseconds(RoundTripMs / 2.0) - Stopwatch.GetElapsedTime(received);
                if (left > TimeSpan.Zero) await Task.Delay(left, closed);
                if (isReply && ReplyPermits is { } permits) await permits.WaitAsync(closed);
                await to.SendAsync(bytes, closed);
                if (isReply) Interlocked.Add(ref _returnedBytes, bytes.Length);
            }
        });
    }

    private async Task ReceiveAsync(Socket from, ChannelWriter<(long, byte[])> line, CancellationToken closed)
    {
        byte[] buffer = new byte[ChunkBytes];
        bool hasLost = false;
        while (await from.ReceiveAsync(buffer, closed) is > 0 and int count)
        {
            if (!(hasLost |= _isCut)) await line.WriteAsync((Stopwatch.GetTimestamp(), buffer[..count]), closed);
        }
    }
}
