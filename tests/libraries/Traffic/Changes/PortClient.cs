using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;

namespace Hexad.Traffic.Changes;

/// <summary>Sends one pipeline after the other to any of some servers. It takes another server after a failure, and now and then.</summary>
internal abstract class PortClient(ChangeTraffic traffic, ITransport transport, Func<IReadOnlyList<string>> addresses, long timeoutUs)
    : IClient
{
    private const long BackOffUs = 50_000;
    private const int RequestsPerConnection = 10;
    private readonly ReplyBuffer _buffer = new();
    private readonly List<Reply> _replies = [];
    private int _awaited;
    private Reply? _lastError;

    public long WakeAtUs { get; private set; }

    protected ChangeTraffic Traffic => traffic;

    protected SeededRandom Random => traffic.Random;

    protected string? Server { get; private set; }

    public void Wake(long nowUs)
    {
        if (nowUs < WakeAtUs) return;
        if (_awaited > 0)
        {
            GiveUp(nowUs);
            return;
        }

        IReadOnlyList<string> all = addresses();
        string[][] requests = all.Count > 0 ? Next(nowUs) : [];
        (_awaited, WakeAtUs) = (requests.Length, nowUs + (requests.Length > 0 ? timeoutUs : traffic.DrawPauseUs()));
        if (_awaited == 0) return;
        if (Random.Below(RequestsPerConnection) == 0 || !all.Contains(Server)) Close();
        transport.Send(Server ??= all[Random.Below(all.Count)], LoadClient.Encode([.. requests]));
    }

    public void Received(string address, ReadOnlySpan<byte> bytes, long nowUs, object? mark = null)
    {
        try
        {
            _buffer.Add(bytes);
            while (_buffer.Take() is { } reply) _replies.Add(reply);
            if (_replies.Count > _awaited) throw _replies[^1].Unexpected("no more replies");
            if (_replies.Count < _awaited) return;
            (_awaited, _lastError) = (0, _replies.Find(static reply => reply.IsError) ?? _lastError);
            bool keepsServer = Take(_replies, nowUs);
            _replies.Clear();
            if (keepsServer) WakeAtUs = nowUs + traffic.DrawPauseUs();
            else GiveUp(nowUs);
        }
        catch (BadReplyException bad)
        {
            traffic.Violations.Add($"From {address}: {bad.Message}");
            GiveUp(nowUs);
        }
    }

    public void Disconnected(string address, long nowUs, bool wasOpen) => GiveUp(nowUs);

    public override string ToString() => $"{GetType().Name} at {Server}, last error: {_lastError?.ToString() ?? "none"}";

    /// <summary>The next pipeline, which may be empty.</summary>
    protected abstract string[][] Next(long nowUs);

    /// <summary>Handles all replies to the last pipeline. Returns whether the server has served it.</summary>
    /// <exception cref="BadReplyException">No correct server replies so.</exception>
    protected abstract bool Take(List<Reply> replies, long nowUs);

    private void GiveUp(long nowUs)
    {
        Close();
        (_awaited, WakeAtUs) = (0, nowUs + BackOffUs + Random.Below(BackOffUs));
    }

    private void Close()
    {
        if (Server is not null) transport.Close(Server);
        Server = null;
        _buffer.Clear();
        _replies.Clear();
    }
}
