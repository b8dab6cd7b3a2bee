using System;
using System.Collections.Generic;
using System.ComponentModel;
using System.Diagnostics;
using System.Threading;

using Hexad.Client;
using Hexad.Core;
using Hexad.Host.Sockets;

namespace Hexad.Benchmark;

/// <summary>A server, and the slots that it serves if it is in a cluster.</summary>
public sealed record LoadTarget(SocketAddress Address, Endpoint Server, ushort[] Slots)
{
    /// <summary>The slots that it serves now.</summary>
    public ushort[] Slots { get; set; } = Slots;
}

/// <summary>The requests that each connection sends first, and the number of their replies.</summary>
public sealed record LoadPreamble(byte[] Bytes, int Replies);

/// <summary>
/// The part of the load that one thread generates: its number of connections and requests, and the seed of its random numbers.
/// </summary>
public sealed record LoadShare(int Clients, long Requests, ulong Seed);

/// <summary>
/// A thread that generates load: connections on one event loop, each of which sends a batch and waits for the replies. It must use less CPU
/// time than the server: epoll is edge-triggered, each batch takes one send and one receive, replies are only counted, and nothing is
/// allocated.
/// </summary>
public sealed class LoadThread
{
    private const int BufferBytes = 256 * 1024;
    private readonly BenchmarkArguments _arguments;
    private readonly Workload _workload;
    private readonly IReadOnlyList<LoadTarget> _targets;
    private readonly LoadPreamble _preamble;
    private readonly ClusterSlots? _cluster;
    private readonly SeededRandom _random;
    private readonly SocketLayer _sockets = SocketLayer.Create();
    private readonly byte[] _buffer = GC.AllocateUninitializedArray<byte>(BufferBytes, pinned: true);
    private readonly ReadySocket[] _ready = new ReadySocket[1024];
    private readonly LoadShare _share;
    private LoadClient?[] _bySocket = new LoadClient?[1024];
    private long _issued;
    private long _completed;
    private long _sumUs;
    private int _live;

    /// <summary>Creates the generator for a share of the load.</summary>
    public LoadThread(
        BenchmarkArguments arguments, Workload workload, IReadOnlyList<LoadTarget> targets, LoadPreamble preamble,
            ClusterSlots? cluster, LoadShare share)
    {
        _arguments = arguments;
        _workload = workload;
        _targets = targets;
        _preamble = preamble;
        _cluster = cluster;
        _share = share;
        _random = new SeededRandom(share.Seed);
    }

    /// <summary>The latencies of all requests. Read it only after the thread has ended.</summary>
    public LatencyHistogram Latencies { get; } = new();

    /// <summary>The number of completed requests. Other threads may read it.</summary>
    public long Completed => Volatile.Read(ref _completed);

    /// <summary>The sum of their latencies in microseconds. Other threads may read it.</summary>
    public long SumUs => Volatile.Read(ref _sumUs);

    /// <summary>Why the thread has failed; else null.</summary>
    public string? Failure { get; private set; }

    /// <summary>Stops the thread early. Other threads may set it.</summary>
    public volatile bool Stop;

    /// <summary>Generates the load.</summary>
    public void Run()
    {
        for (int i = 0; i < _share.Clients && Failure is null; i++)
            Connect(new LoadClient(_targets[i % _targets.Count], _workload, _arguments.Pipeline, _preamble));
        while (_live > 0 && Failure is null && !Stop)
        {
            int count = _sockets.Wait(250, _ready);
            long now = Stopwatch.GetTimestamp();
            for (int i = 0; i < count && Failure is null; i++)
            {
                LoadClient? client = _bySocket[_ready[i].Socket];
                if (client is null) continue;
                if (_ready[i].Output) Writable(client);
                if (_ready[i].Input && client.Socket == _ready[i].Socket && client.IsConnected) Readable(client, _ready[i].What, now);
            }
        }

        Close();
    }

    /// <summary>Keeps idle connections open until <see cref="Stop"/>, or until one of them fails.</summary>
    public void HoldIdle()
    {
        for (int i = 0; i < _share.Clients && Failure is null; i++)
            Connect(new LoadClient(_targets[i % _targets.Count], _workload, 1, _preamble));
        while (!Stop && Failure is null)
        {
            int count = _sockets.Wait(250, _ready);
            for (int i = 0; i < count; i++)
            {
                LoadClient? client = _bySocket[_ready[i].Socket];
                if (client is null) continue;
                if (_ready[i].Output && _sockets.Finish(client.Socket) == 0)
                {
                    _sockets.Watch(client.Socket, input: true, output: false);
                    if (_arguments.Tls is { } options) ShakeIdle(client, client.Cipher = new LoadCipher(options.Connect()));
                }

                if (_ready[i].Input) ReadIdle(client);
            }
        }

        Close();
    }

    private void ReadIdle(LoadClient client)
    {
        int got;
        while ((got = _sockets.Receive(client.Socket, _buffer)) > 0)
        {
            if (client.Cipher is null)
            {
                client.Replies.Feed(_buffer.AsSpan(0, got));
                continue;
            }

            client.Cipher.Feed(_buffer.AsSpan(0, got));
            if (!client.Cipher.IsOpen) ShakeIdle(client, client.Cipher);
            else client.Replies.Feed(client.Cipher.Read());
        }

        if (client.Replies.Errors > 0) Failure = "Error from server: " + client.Replies.LastError;
        else if (got != SocketLayer.WouldBlock) Failure = "Error: Server closed the connection";
    }

    private void ShakeIdle(LoadClient client, LoadCipher cipher)
    {
        cipher.Handshake();
        if (cipher.Failure is { } failure) Failure = "Error: TLS handshake failed: " + failure;
        if (!cipher.Unsent.IsEmpty && _sockets.Send(client.Socket, cipher.Unsent) is var sent and > 0) cipher.Consume(sent);
    }

    private void Close()
    {
        foreach (LoadClient? client in _bySocket)
            if (client is not null) _sockets.Close(client.Socket);
        _sockets.Dispose();
    }

    private void Connect(LoadClient client)
    {
        int socket = _sockets.Connect(client.Target.Address, default);
        if (socket < 0)
        {
            Refused(client, -socket);
            return;
        }

        client.Socket = socket;
        client.IsConnected = false;
        if (socket >= _bySocket.Length) Array.Resize(ref _bySocket, Math.Max(socket + 1, _bySocket.Length * 2));
        _bySocket[socket] = client;
        _live++;
    }

    private void Writable(LoadClient client)
    {
        if (!client.IsConnected)
        {
            int outcome = _sockets.Finish(client.Socket);
            if (outcome == SocketLayer.InProgress) return;
            if (outcome < 0)
            {
                Refused(client, -outcome);
                return;
            }

            client.IsConnected = true;
            _sockets.Tune(client.Socket, 0);
            client.BeginConnection();
            _sockets.Watch(client.Socket, input: true, output: false);
            if (_arguments.Tls is { } options)
            {
                client.Cipher = new LoadCipher(options.Connect());
                Shake(client, client.Cipher);
            }
            else
            {
                Issue(client);
            }

            return;
        }

        Send(client);
    }

    private void Readable(LoadClient client, Readiness what, long now)
    {
        int got = _sockets.Receive(client.Socket, _buffer);
        if (got == SocketLayer.WouldBlock) return;
        if (got <= 0)
        {
            Failure = "Error: " + (got == 0 ? "Server closed the connection" : new Win32Exception(-got).Message);
            return;
        }

        if (got == BufferBytes || (what & Readiness.More) != 0) _sockets.Watch(client.Socket, input: true, client.WatchesOutput);
        if (client.Cipher is null)
        {
            Take(client, _buffer.AsSpan(0, got), now);
            return;
        }

        client.Cipher.Feed(_buffer.AsSpan(0, got));
        if (!client.Cipher.IsOpen) Shake(client, client.Cipher);
        while (client is { Cipher: { IsOpen: true } cipher } && cipher.Read() is { IsEmpty: false } plain) Take(client, plain, now);
        if (client.Cipher?.Failure is { } failure) Failure = "Error: " + failure;
    }

    // The handshakes of all connections run here. They are over before the measurement matters.
    private void Shake(LoadClient client, LoadCipher cipher)
    {
        cipher.Handshake();
        if (cipher.Failure is { } failure) Failure = "Error: TLS handshake failed: " + failure;
        else if (cipher.IsOpen) Issue(client);
        else Send(client);
    }

    private void Take(LoadClient client, ReadOnlySpan<byte> received, long now)
    {
        int replies = client.Replies.Feed(received);
        if (client.Replies.Malformed)
        {
            Failure = TlsRefusal.Matches(received) ? $"Error from server: {TlsRefusal.Prefix}"
                : "Error: The server sent something that is not RESP";
            return;
        }

        if (client.Replies.Errors != client.ErrorsSeen && !CanContinue(client)) return;
        client.Waiting -= replies;
        if (client.Waiting > 0) return;
        long us = (now - client.StartedAt) / (Stopwatch.Frequency / 1_000_000);
        Latencies.Record(us, _arguments.Pipeline);
        Volatile.Write(ref _sumUs, _sumUs + (us * _arguments.Pipeline));
        Volatile.Write(ref _completed, _completed + _arguments.Pipeline);
        if (_arguments.KeepAlive)
        {
            Issue(client);
            return;
        }

        Drop(client);
        if (_issued < _share.Requests) Connect(client);
    }

    private void Issue(LoadClient client)
    {
        if (_issued >= _share.Requests)
        {
            Drop(client);
            return;
        }

        _issued += _arguments.Pipeline;
        client.Prepare(_arguments.RandomRange, _random, _cluster?.Tags);
        client.StartedAt = Stopwatch.GetTimestamp();
        Send(client);
    }

    private void Send(LoadClient client)
    {
        LoadCipher? cipher = client.Cipher;
        if (cipher is { IsOpen: true } && client.Unsent.Length > 0)
        {
            cipher.Write(client.Unsent);
            client.Consume(client.Unsent.Length);
        }

        while ((cipher is null ? client.Unsent : cipher.Unsent) is { IsEmpty: false } unsent)
        {
            int sent = _sockets.Send(client.Socket, unsent);
            if (sent == SocketLayer.WouldBlock)
            {
                if (!client.WatchesOutput) _sockets.Watch(client.Socket, input: true, output: client.WatchesOutput = true);
                return;
            }

            if (sent < 0)
            {
                Failure = "Error: " + new Win32Exception(-sent).Message;
                return;
            }

            if (cipher is null) client.Consume(sent);
            else cipher.Consume(sent);
        }

        if (client.WatchesOutput) _sockets.Watch(client.Socket, input: true, output: client.WatchesOutput = false);
    }

    private void Drop(LoadClient client)
    {
        _bySocket[client.Socket] = null;
        _sockets.Close(client.Socket);
        client.Cipher?.Dispose();
        client.Cipher = null;
        client.Socket = -1;
        _live--;
    }

    /// <summary>
    /// Ends the thread after an error, because the results would be wrong. Only if a node of a cluster no longer serves the slot of a hash
    /// tag, the thread asks for the new slots and continues.
    /// </summary>
    private bool CanContinue(LoadClient client)
    {
        client.ErrorsSeen = client.Replies.Errors;
        string error = client.Replies.LastError;
        bool isRedirection = error.StartsWith("MOVED ", StringComparison.Ordinal) || error.StartsWith("ASK ", StringComparison.Ordinal);
        bool isDown = error.StartsWith("CLUSTERDOWN", StringComparison.Ordinal);
        if (_cluster is not null && _workload.TagPositions.Length > 0 && (isRedirection || isDown))
        {
            // The cluster may recover, so give it a moment.
            if (isDown) Thread.Sleep(1000);
            Failure = _cluster.Refresh(client.Target);
            return Failure is null;
        }

        Failure = _cluster is null ? $"Error from server: {error}" : $"Error from server {client.Target.Server}: {error}";
        if (isRedirection && _cluster is null)
            Failure += "\nThe server is a node of a cluster. To send each request to the right node, add --cluster";
        return false;
    }

    private void Refused(LoadClient client, int error) =>
        Failure = $"Could not connect to Redis at {client.Target.Server}: {new Win32Exception(error).Message}";
}
