using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Simulator.Load;

namespace Hexad.Simulator.RealHost;

/// <summary>The requests of one client, with their right replies. Its key and each of its values have its name.</summary>
/// <param name="world">Draws them.</param>
/// <param name="name">Of the client.</param>
/// <param name="mayGetBusy">Whether the schedule has an endless script, which refuses pushes too.</param>
internal sealed class HostRequests(HostWorld world, string name, bool mayGetBusy)
{
    public const string EndlessScript = "while true do end";
    private const int TimeoutMs = 50;

    private int _valueCount;

    /// <summary>The number of elements that its list has when all requests so far have run.</summary>
    public int PushCount { get; private set; }

    public static Exchange Exact(string reply, params string[] arguments) => new(arguments, () => each => each.Text == reply);

    /// <summary>Any mix. A client that ends its input gives a blocking call up, so that needs <paramref name="mayBlock"/>.</summary>
    public IEnumerable<Exchange> Mixed(bool mayBlock)
    {
        for (int left = 1 + world.Dice.Below(25); left > 0; left--)
        {
            Exchange exchange = world.Dice.Below(20) switch
            {
                < 3 => Script(),
                < 4 => Exact("OK", "DEBUG", "SLEEP", world.OneOf("0.003", "0.05", "0.7")),
                < 7 => Time(),
                < 8 when mayBlock => Timeout(),
                < 13 when !mayGetBusy => Push(),
                _ => Echo(world.OneOf(10, 10, 10, 3000, 40_000, 300_000)),
            };
            yield return exchange with { Expect = () => OrBusy(exchange.Expect()), IsAwaited = world.OneIn(4) };
        }
    }

    /// <summary>Writes whose replies nobody reads. The first is read, since a handshake with one who has left need not end.</summary>
    public IEnumerable<Exchange> Unread()
    {
        yield return Exact("PONG", "PING") with { IsAwaited = true };
        if (world.OneIn(2)) yield return Exact("", "CLIENT", "REPLY", "OFF");
        for (int left = 1 + world.Dice.Below(30); left > 0; left--) yield return world.OneIn(10) ? Script() : Push();
    }

    /// <summary>Asks for the length of the list until all pushes have run.</summary>
    public IEnumerable<Exchange> UntilAllArePushed()
    {
        for (bool isComplete = false; !isComplete;)
        {
            yield return new Exchange(["LLEN", name], () => reply => (isComplete = reply.Text == $"{PushCount}") || reply.Sign == ':')
            {
                IsAwaited = true,
            };
        }

        world.Count(HostEvent.LeftWithRequests);
    }

    public Exchange Echo(int maxBytes)
    {
        string value = NextValue(maxBytes);
        return Exact(value, "ECHO", value);
    }

    private Predicate<Reply> OrBusy(Predicate<Reply> isRight)
    {
        long writtenNs = world.NowNs;
        return reply => isRight(reply) || (reply.IsError("BUSY") && world.LastBusyNs >= writtenNs);
    }

    private string NextValue(int maxBytes)
    {
        string unit = $"{name}.{++_valueCount} ";
        return string.Concat(Enumerable.Repeat(unit, 1 + (world.Dice.Below(maxBytes) / unit.Length)));
    }

    private Exchange Push() => Exact($"{++PushCount}", "RPUSH", name, NextValue(world.OneOf(10, 3000)));

    private Exchange Script()
    {
        string value = NextValue(100);
        return Exact(value, "EVAL", "for i = 1, tonumber(ARGV[2]) do end return ARGV[1]", "0", value, $"{world.Dice.Below(60_000)}");
    }

    // Expirations count from this time, so it must not be older than the request.
    private Exchange Time() => new(["TIME"], () =>
    {
        (long writtenUs, long offsetUs) = (world.WallUs, world.WallOffsetUs);
        return reply => reply is { Sign: '*' } && reply.Text.Split(' ') is [var seconds, var microseconds]
            && (world.WallOffsetUs != offsetUs || (long.Parse(seconds) * 1_000_000) + long.Parse(microseconds) >= writtenUs);
    });

    private Exchange Timeout() => new(["BLPOP", "nothing", $"{TimeoutMs / 1000.0}"], () =>
    {
        long endsNs = world.NowNs + (TimeoutMs * HostWorld.Millisecond);
        return reply => reply.Sign == '_' && world.NowNs >= endsNs;
    });
}
