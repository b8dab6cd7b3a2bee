using System;
using System.Linq;
using Hexad.Traffic;

namespace Hexad.Simulator.Load;

/// <summary>Sends one pipeline after another on one connection. It gives up on a reply after a time, and connects again.</summary>
internal sealed class RepeatingClient(ITransport transport, string address, Func<string[][]> next, long pauseUs, long patienceUs) : IClient
{
    private readonly ReplyReader _reader = new();
    private int _awaited;
    private string? _error;

    public long WakeAtUs { get; private set; }

    /// <summary>The pipeline that waits for its replies; null if there is none.</summary>
    public string[][]? Pending { get; private set; }

    /// <summary>Called at the end of a pipeline, with its first error or null.</summary>
    public Action<string?>? Ended { get; set; }

    public void Wake(long nowUs)
    {
        if (nowUs < WakeAtUs) return;
        if (Pending is not null)
        {
            transport.Close(address);
            End(nowUs, "no reply");
            return;
        }

        Send(nowUs);
    }

    /// <summary>Sends the next pipeline, also before its pause has ended.</summary>
    public void Send(long nowUs)
    {
        _reader.Clear();
        (Pending, _error, WakeAtUs) = (next(), null, nowUs + patienceUs);
        _awaited = Pending.Length;
        transport.Send(address, [.. Pending.SelectMany(Requests.Encode)]);
    }

    public void Received(string address, ReadOnlySpan<byte> bytes, long nowUs, object? mark = null)
    {
        _reader.Add(bytes);
        while (Pending is not null && _reader.TryTake(out Reply reply))
        {
            if (reply.Sign == '-') _error ??= reply.Text;
            if (--_awaited == 0) End(nowUs, _error);
        }
    }

    public void Disconnected(string address, long nowUs, bool wasOpen)
    {
        if (Pending is not null) End(nowUs, "the connection has ended");
    }

    /// <summary>Leaves for good.</summary>
    public void Stop()
    {
        transport.Close(address);
        (Pending, WakeAtUs) = (null, long.MaxValue);
    }

    public override string ToString() => $"a client of {address}";

    private void End(long nowUs, string? error)
    {
        Ended?.Invoke(error);
        (Pending, WakeAtUs) = (null, nowUs + pauseUs);
    }
}
