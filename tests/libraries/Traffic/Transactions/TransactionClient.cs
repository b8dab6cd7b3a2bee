using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Histories;

namespace Hexad.Traffic.Transactions;

/// <summary>A client of a standalone server: it has one connection, knows no slots, and never repeats a write.</summary>
/// <param name="load">The keys that it shares with other clients.</param>
/// <param name="transport">Its connection.</param>
/// <param name="addresses">The primary-port of each node. It takes any of them when it connects.</param>
/// <param name="timeoutUs">How long it waits for a reply.</param>
public sealed class TransactionClient(TransactionLoad load, ITransport transport, Func<IReadOnlyList<string>> addresses, long timeoutUs)
    : IClient
{
    private const long BackOffUs = 50_000, BurstEveryUs = 100_000, BurstsPerNode = 20;
    private const int RequestsPerConnection = 40;
    private readonly Queue<Attempt> _sent = [];
    private readonly ReplyBuffer _buffer = new();
    private readonly List<Reply> _replies = [];
    private string? _server;
    private Attempt? _afterWatch, _last;
    private Reply? _lastError;
    private long? _nextBurst;

    /// <summary>Such clients send runs of the same kind to the same node at the same times, so that it may combine them.</summary>
    public bool SendsBursts { get; init; }

    public long WakeAtUs { get; private set; }

    public void Wake(long nowUs)
    {
        if (nowUs < WakeAtUs) return;
        if (_sent.Count > 0)
        {
            GiveUp(nowUs, Outcome.Unknown);
            return;
        }

        if (SendsBursts && _nextBurst is null)
        {
            _nextBurst = (nowUs / BurstEveryUs) + 1;
            WakeAtUs = _nextBurst.Value * BurstEveryUs;
            return;
        }

        (long? burst, _nextBurst) = (_nextBurst, null);
        List<Attempt> attempts = _afterWatch is null ? load.Next(nowUs, burst) : [_afterWatch];
        if (attempts.Count > 0) Send(attempts, nowUs, burst);
        else WakeAtUs = nowUs + 1 + load.Random.Below(load.Options.PauseUs);
    }

    public void Received(string address, ReadOnlySpan<byte> bytes, long nowUs, object? mark = null)
    {
        try
        {
            _buffer.Add(bytes);
            while (_buffer.Take() is { } reply) Handle(reply, nowUs);
        }
        catch (BadReplyException bad)
        {
            (_sent.Count > 0 ? _sent.Peek() : _last!).Transaction.BadReply = bad.Message;
            GiveUp(nowUs, Outcome.Unknown);
        }
    }

    public void Disconnected(string address, long nowUs, bool wasOpen) => GiveUp(nowUs, wasOpen ? Outcome.Unknown : Outcome.Refused);

    public override string ToString() => $"{_last?.Transaction}, last error: {_lastError?.ToString() ?? "none"}";

    private void Send(List<Attempt> attempts, long nowUs, long? burst)
    {
        IReadOnlyList<string> all = addresses();
        string? common = burst is null ? null : all[(int)(burst / BurstsPerNode % all.Count)];
        if (common is null ? _afterWatch is null && load.Random.Below(RequestsPerConnection) == 0 : common != _server) Close();
        _server ??= common ?? all[load.Random.Below(all.Count)];
        foreach (Attempt attempt in attempts)
        {
            IEnumerable<string> requests = attempt.Requests
                .Select(request => attempt.Transaction.Steps.Count > 0 ? request[0] : string.Join(' ', request));
            attempt.Transaction.Origin += $"{(attempt.IsWatched ? "" : $"to {_server}")}, {string.Join(", ", requests)}";
            _sent.Enqueue(attempt);
        }

        (_afterWatch, _last, WakeAtUs) = (null, attempts[^1], nowUs + timeoutUs);
        transport.Send(_server, LoadClient.Encode([.. attempts.SelectMany(static attempt => attempt.Requests)]));
    }

    private void Handle(Reply reply, long nowUs)
    {
        if (!_sent.TryPeek(out Attempt? attempt)) throw reply.Unexpected("no more replies");
        if (reply.IsError) _lastError = reply;
        if (reply is { IsError: true, Code: "MOVED" or "ASK" or "READONLY" }) throw reply.Unexpected("the reply of a standalone primary");
        _replies.Add(reply);
        if (_replies.Count < attempt.Requests.Length) return;

        Outcome outcome = attempt.Interpret(_replies);
        bool hasFailed = _replies.Exists(static each => each.IsError);
        _replies.Clear();
        _sent.Dequeue();
        if (attempt.Then is null) load.End(attempt.Transaction, outcome, nowUs);
        else if (outcome == Outcome.Acknowledged) _afterWatch = attempt.Then();
        else load.End(attempt.Transaction, Outcome.Refused, nowUs);

        // The next invocation is strictly later than this reply, so that the history orders the two.
        WakeAtUs = nowUs + (_sent.Count > 0 ? timeoutUs : load.IsAuditing ? 1 : 1 + load.Random.Below(load.Options.PauseUs));

        // A watch that is left would abort a later transaction.
        if (hasFailed && _sent.Count == 0) GiveUp(nowUs, Outcome.Unknown);
    }

    private void GiveUp(long nowUs, Outcome outcome)
    {
        Close();
        if (_afterWatch is not null) load.End(_afterWatch.Transaction, Outcome.Refused, nowUs);
        while (_sent.TryDequeue(out Attempt? attempt))
            load.End(attempt.Transaction, attempt.Then is null ? outcome : Outcome.Refused, nowUs);
        (_afterWatch, WakeAtUs) = (null, nowUs + BackOffUs + load.Random.Below(BackOffUs));
    }

    private void Close()
    {
        if (_server is not null) transport.Close(_server);
        _server = null;
        _buffer.Clear();
        _replies.Clear();
    }
}
