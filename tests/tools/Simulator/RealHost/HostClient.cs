using System;
using System.Collections.Generic;
using Hexad.Simulator.Load;

namespace Hexad.Simulator.RealHost;

/// <summary>A request, and the rule for its reply.</summary>
/// <param name="Arguments">The request.</param>
/// <param name="Expect">Is called when the request is written. Returns what decides whether a reply is the right one.</param>
internal sealed record Exchange(string[] Arguments, Func<Predicate<Reply>> Expect)
{
    /// <summary>The request is not written before this holds.</summary>
    public Func<bool>? After { get; init; }

    /// <summary>Whether the next request waits for this reply.</summary>
    public bool IsAwaited { get; init; }
}

/// <summary>How a client ends its connection.</summary>
internal enum Farewell
{
    /// <summary>It closes the connection when it has all replies.</summary>
    Orderly,

    /// <summary>It ends its output behind the last request, and still gets all replies.</summary>
    HalfClose,

    /// <summary>It reads only the replies that it awaits, and closes the connection behind the last request.</summary>
    Leaves,

    /// <summary>It closes or resets the connection at any point, even in the handshake.</summary>
    GivesUp,

    /// <summary>It sends the first bytes of a handshake, and waits until the node drops it.</summary>
    Stalls,
}

/// <summary>A client that sends its requests in random pipelines and pieces, with random pauses, and checks each reply.</summary>
internal sealed class HostClient(HostWorld world, string name, Func<PeerConnection> connect, IEnumerator<Exchange> requests) : IActor
{
    private readonly Queue<(Exchange Exchange, Predicate<Reply> IsRight)> _open = [];
    private PeerConnection? _connection;
    private Exchange? _next;
    private long _pausedUntilNs = world.NowNs + world.Dice.Below(300 * HostWorld.Millisecond), _givesUpAtNs = long.MaxValue;
    private bool _awaitsReply, _hasWrittenEnd, _hasEndedOutput;

    public Farewell Farewell { get; init; }

    /// <summary>It does not connect before this holds.</summary>
    public required Func<bool> After { get; init; }

    public bool IsDone { get; private set; }

    public long DueNs => IsDone ? long.MaxValue : Math.Min(_givesUpAtNs, HasWork ? _pausedUntilNs : long.MaxValue);

    private bool HasWork => _connection is null ? After() : CanReceive || CanWrite || CanSend || CanEnd;

    private bool CanReceive => _connection!.CanReceive && (Farewell != Farewell.Leaves || _awaitsReply);

    private bool CanWrite => _next is not null && !_awaitsReply && _next.After?.Invoke() != false;

    private bool CanSend => _connection!.CanSend && Farewell != Farewell.Stalls;

    private bool CanEnd => _next is null && _connection!.HasSentAll && Farewell switch
    {
        Farewell.Orderly => _open.Count == 0,
        Farewell.HalfClose => !_hasEndedOutput,
        _ => Farewell == Farewell.Leaves,
    };

    public override string ToString() => $"{name} ({Farewell}) "
        + (_open.TryPeek(out var oldest) ? $"waits for the reply to {TextOf(oldest.Exchange)}" : "has no request open");

    public void Step()
    {
        if (world.NowNs >= _givesUpAtNs) Close(aborts: world.OneIn(2));
        else if (_connection is null) Connect();
        else if (CanWrite && (world.OneIn(2) || !(CanSend || CanReceive))) Write();
        else if (CanSend && (world.OneIn(2) || !CanReceive)) _connection.Send(PieceBytes());
        else if (CanReceive) Receive();
        else if (CanEnd) End();
        if (world.OneIn(12)) _pausedUntilNs = world.NowNs + world.Dice.Below(world.OneOf(5, 5, 200) * HostWorld.Millisecond);
    }

    private static string Cut(string text) => text.Length <= 60 ? text : $"{text[..60]}… ({text.Length} bytes)";

    private static string TextOf(Exchange exchange) => Cut(string.Join(' ', exchange.Arguments));

    private int PieceBytes() => 1 + world.Dice.Below(world.OneOf(40, 20_000, 300_000, 300_000));

    private void Connect()
    {
        _connection = connect();
        _next = requests.MoveNext() ? requests.Current : null;
        if (Farewell == Farewell.Stalls) _connection.Send(1 + world.Dice.Below(40));
        if (Farewell == Farewell.GivesUp) _givesUpAtNs = world.NowNs + world.Dice.Below(world.OneOf(1, 30, 1000) * HostWorld.Millisecond);
    }

    private void Write()
    {
        Exchange exchange = _next!;
        _open.Enqueue((exchange, exchange.Expect()));
        _connection!.Write(Requests.Encode(exchange.Arguments));
        _awaitsReply = exchange.IsAwaited;
        if (!_awaitsReply) _next = requests.MoveNext() ? requests.Current : null;
    }

    private void Receive()
    {
        _connection!.Receive(PieceBytes());
        while (_connection.Replies.TryTake(out Reply reply))
        {
            bool isRight = _open.TryPeek(out var oldest) && oldest.IsRight(reply);
            world.Require(isRight, () => $"{this}, and gets {reply.Sign}{Cut(reply.Text)}");
            world.Count(reply.IsError("BUSY") ? HostEvent.BusyReply : HostEvent.Reply);
            if (_open.Dequeue().Exchange.IsAwaited) (_awaitsReply, _next) = (false, requests.MoveNext() ? requests.Current : null);
        }

        if (!_connection.HasEnded) return;
        bool isExpected = Farewell == Farewell.Stalls || (_hasWrittenEnd && _open.Count == 0);
        world.Require(isExpected, () => $"{this}, and the node ends the connection");
        world.Count(Farewell == Farewell.Stalls ? HostEvent.DroppedHandshake : HostEvent.HalfClose);
        Close(aborts: false);
    }

    private void End()
    {
        if (Farewell != Farewell.HalfClose) Close(aborts: false);
        else if (!_hasWrittenEnd && world.OneIn(2)) _connection!.WriteEnd();
        else EndOutput();
        _hasWrittenEnd = true;
    }

    private void EndOutput()
    {
        _connection!.EndOutput();
        _hasEndedOutput = true;
    }

    private void Close(bool aborts)
    {
        _connection!.Close(aborts);
        IsDone = true;
    }
}
