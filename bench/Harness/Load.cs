using System;
using System.Buffers;
using System.Collections.Generic;
using System.Linq;

using Hexad.Client;

namespace Hexad.Bench.Harness;

/// <summary>A case does not measure what it should.</summary>
public sealed class CaseException(string message) : Exception(message);

/// <summary>Encoded calls, cut into pipelines.</summary>
public sealed class Requests
{
    private readonly ArrayBufferWriter<byte> _bytes = new();

    /// <summary>Where each pipeline starts and ends, how many replies it gets, and the number of its first key.</summary>
    public List<(Range Bytes, int Replies, long Key)> Pipelines { get; } = [];

    /// <summary>All pipelines.</summary>
    public ReadOnlySpan<byte> Bytes => _bytes.WrittenSpan;

    /// <summary>Replaces the contents with a call for each draw.</summary>
    public Requests Encode(CallTemplate calls, IEnumerable<Draw> draws, int depth, byte[]? payload = null)
    {
        _bytes.ResetWrittenCount();
        Pipelines.Clear();
        foreach (Draw[] pipeline in draws.Chunk(depth))
        {
            int start = _bytes.WrittenCount;
            foreach (Draw draw in pipeline) calls.Write(_bytes, draw, payload);
            Pipelines.Add((start.._bytes.WrittenCount, pipeline.Length * calls.Count, pipeline[0].Key));
        }

        return this;
    }
}

/// <summary>A connection that knows how many replies it still expects.</summary>
public sealed class LoadConnection(ServerUnderTest server) : IDisposable
{
    private readonly Connection _connection = server.ConnectForLoad();
    private long _expected;

    /// <summary>What it has received.</summary>
    public ReplyTally Tally { get; } = new();

    /// <summary>Whether its calls may fail.</summary>
    public bool AllowsErrors { get; init; }

    /// <summary>Sends a pipeline.</summary>
    public void Send(Requests requests, int pipeline)
    {
        _connection.Raw(requests.Bytes[requests.Pipelines[pipeline].Bytes]);
        _connection.Flush();
        _expected += requests.Pipelines[pipeline].Replies;
    }

    /// <summary>Reads all replies, and the given number of messages. Throws if one is an error that is not allowed.</summary>
    public void Receive(int messages = 0)
    {
        _expected += messages;
        while (Tally.Replies < _expected) Tally.Feed(_connection.ReadRaw(int.MaxValue));
        if (!AllowsErrors && Tally.Error is { } error) throw new CaseException($"{server.Command.Name} replies {error}");
    }

    /// <summary>Sends one pipeline after the other, and reads their replies.</summary>
    public void Run(Requests requests)
    {
        for (int i = 0; i < requests.Pipelines.Count; i++)
        {
            Send(requests, i);
            Receive();
        }
    }

    /// <summary>Closes it.</summary>
    public void Dispose() => _connection.Dispose();
}

/// <summary>The connections of one case to one server.</summary>
public sealed class Load : IDisposable
{
    private readonly LoadConnection[] _callers, _others;
    private readonly Requests _ofOthers = new();
    private readonly bool _othersWait;

    // For each primary, the caller that sends next. Caller i is connected to primary i modulo their number.
    private readonly int[] _next;

    /// <summary>Connects; listeners subscribe.</summary>
    public Load(BenchCase row, ServerUnderTest server)
    {
        Server = server;
        Helper = new LoadConnection(server);
        ServerUnderTest[] primaries = [.. server.Primaries];
        _next = [.. Enumerable.Range(0, primaries.Length)];
        _callers = [.. Enumerable.Range(0, row.Number("connections", 4))
            .Select(i => new LoadConnection(primaries[i % primaries.Length]) { AllowsErrors = row.Has("fails") })];
        _others = [.. Enumerable.Range(0, row.Number("listeners", row.Number("waiters", 0))).Select(_ => new LoadConnection(server))];
        _othersWait = row.Has("waiters");
        if (row.Others is not null) _ofOthers.Encode(row.Others, [Draw.Numbered(row.Size, 0)], 1);
        foreach (LoadConnection listener in _othersWait ? [] : _others) listener.Run(_ofOthers);
        if (row.Payload is null) return;
        using Connection connection = server.Connect();
        connection.Raw(new Requests().Encode(row.Payload, [Draw.Numbered(row.Size, 0)], 1).Bytes);
        Reply reply = connection.Read();
        Payload = (reply.IsAggregate ? reply.Elements[^1] : reply).Bytes;
    }

    /// <summary>The server.</summary>
    public ServerUnderTest Server { get; }

    /// <summary>The connection for the calls that are not measured.</summary>
    public LoadConnection Helper { get; }

    /// <summary>This server's reply to the payload call of the case.</summary>
    public byte[]? Payload { get; }

    /// <summary>The sum of a figure over the replies to the measured calls.</summary>
    public long Total(Func<ReplyTally, long> figure) => _callers.Concat(_others).Sum(connection => figure(connection.Tally));

    /// <summary>Sends the pipelines. Each connection sends its next one when it has all replies.</summary>
    public void Run(Requests requests)
    {
        for (int i = 0; i < requests.Pipelines.Count; i++)
        {
            int shard = _next.Length == 1 ? 0 : SixNodes.ShardOf(requests.Pipelines[i].Key);
            LoadConnection caller = _callers[_next[shard]];
            if ((_next[shard] += _next.Length) >= _callers.Length) _next[shard] = shard;
            int calls = requests.Pipelines[i].Replies;
            Span<LoadConnection> others = _othersWait ? _others.AsSpan(0, calls) : _others;
            caller.Receive();
            foreach (LoadConnection waiter in _othersWait ? others : []) waiter.Send(_ofOthers, 0);
            caller.Send(requests, i);
            foreach (LoadConnection other in others) other.Receive(_othersWait ? 0 : calls);
        }

        foreach (LoadConnection caller in _callers) caller.Receive();
    }

    /// <summary>Closes the connections.</summary>
    public void Dispose()
    {
        foreach (LoadConnection connection in _callers.Concat(_others).Append(Helper)) connection.Dispose();
    }
}
