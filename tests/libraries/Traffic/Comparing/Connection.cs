using System;
using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;

namespace Hexad.Traffic.Comparing;

/// <summary>Ends a comparison: the cluster has not behaved as one server.</summary>
internal sealed class DifferenceException(string message) : Exception(message);

/// <summary>A connection that keeps the last reply to each request.</summary>
internal sealed class Connection : IClient
{
    /// <summary>How long a server may be silent although nothing holds a request back. It is below cluster-call-timeout.</summary>
    public const long PatienceUs = 25_000_000;

    /// <summary>Stands for the reply to a request whose connection has ended.</summary>
    public static readonly Reply Closed = new('-', "CLOSED by the server");

    private readonly ITestBed _bed;
    private readonly ITransport _transport;
    private readonly ReplyBuffer _buffer = new();
    private readonly Queue<Request> _open = [];
    private List<Reply> _replies = [];
    private int _partCount;
    private bool _hasEnded;

    public Connection(ITestBed bed, string address) => (_bed, Address, _transport) = (bed, address, bed.Attach(this));

    public string Address { get; }

    public bool IsIdle => _open.Count == 0;

    long IClient.WakeAtUs => long.MaxValue;

    public void Send(params Request[] requests)
    {
        if (_hasEnded) throw new DifferenceException($"{Address} has closed a connection before {requests[0]}");
        foreach (Request request in requests) _open.Enqueue(request);
        _transport.Send(Address, LoadClient.Encode([.. requests.SelectMany(static each => each.Commands).Select(_bed.Renames.Apply)]));
    }

    /// <summary>Waits until at most this number of requests have no reply.</summary>
    public async Task AwaitAllBut(int openCount)
    {
        while (_open.Count is var before && before > openCount)
        {
            if (!await _bed.Until(() => _open.Count < before, PatienceUs))
                throw new DifferenceException($"{Address} does not reply to {_open.Peek()}");
        }
    }

    /// <summary>Waits for all replies, and takes them.</summary>
    public async Task<List<Reply>> Take()
    {
        await AwaitAllBut(0);
        (List<Reply> taken, _replies) = (_replies, []);
        return taken;
    }

    public async Task<Reply> Call(params Request[] requests)
    {
        Send(requests);
        return (await Take())[^1];
    }

    /// <summary>Runs a command that must not fail.</summary>
    public async Task<Reply> Must(string line) => await Call(Request.Of(line)) is var reply && reply.IsError
        ? throw new DifferenceException($"{Address} replies to {line} with {reply}") : reply;

    /// <summary>A number in a section of INFO.</summary>
    public async Task<long> Info(string section, string name) => long.Parse((await Must($"INFO {section}")).Bulk.Split("\r\n")
        .Single(line => line.StartsWith(name + ":", StringComparison.Ordinal))[(name.Length + 1)..]);

    /// <summary>Repeats a command until its reply is the expected one.</summary>
    public async Task Poll(string line, Func<Reply, bool> isExpected)
    {
        long deadlineUs = _bed.NowUs + PatienceUs;
        for (long pauseUs = 1_000; await Call(Request.Of(line)) is var reply && !isExpected(reply); pauseUs += 1_000)
        {
            if (_bed.NowUs > deadlineUs) throw new DifferenceException($"{Address} keeps replying to {line} with {reply}");
            await _bed.Until(() => _hasEnded, pauseUs);
        }
    }

    public void Close()
    {
        _transport.Close(Address);
        End();
    }

    void IClient.Wake(long nowUs)
    {
    }

    void IClient.Received(string address, ReadOnlySpan<byte> bytes, long nowUs, object? mark)
    {
        _buffer.Add(bytes);
        while (_buffer.Take() is { } reply)
        {
            if (IsIdle) throw reply.Unexpected("no further reply");
            if (++_partCount < _open.Peek().Commands.Length) continue;
            _partCount = 0;
            _open.Dequeue();
            _replies.Add(reply);
        }
    }

    void IClient.Disconnected(string address, long nowUs, bool wasOpen) => End();

    private void End()
    {
        _hasEnded = true;
        while (_open.TryDequeue(out _)) _replies.Add(Closed);
    }
}
