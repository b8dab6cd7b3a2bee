using System;
using System.Net.Sockets;

using Hexad.Processes;
using Hexad.Serving;
using Hexad.Serving.Seam;

using Xunit;

namespace Hexad.Host.Tests;

/// <summary>The times of inputs that follow a slow one in the same iteration.</summary>
public sealed class InputTimeTests
{
    private const int SlowMs = 3000;

    private readonly int _port = FreePorts.Take(1);
    private readonly ManualClock _clock = new();

    public static TheoryData<string> Grounds => ScriptedNode.GroundsOfClients;

    public static TheoryData<string> GroundsOfLoop => ScriptedNode.Grounds;

    [Theory]
    [MemberData(nameof(Grounds))]
    public void Bytes_behind_a_slow_input_get_a_later_time_and_a_batch_of_their_own(string ground)
    {
        using ScriptedNode node = Start(ground);
        using Socket first = Connect(node), second = Connect(node);
        node.OnReceived = (self, _, _) =>
        {
            self.Note($"{self.ReceivedAt.Monotonic.Value}");
            _clock.Advance(SlowMs);
            self.OnEndBatch = static ended =>
            {
                ended.OnEndBatch = null;
                ended.Note("end of batch");
            };
        };
        node.InOneWake(() => Assert.Equal(2, first.Send([1]) + second.Send([2])));
        long firstMs = long.Parse(node.Next());
        Assert.Equal(["end of batch", $"{firstMs + SlowMs}"], [node.Next(), node.Next()]);
    }

    [Theory]
    [MemberData(nameof(GroundsOfLoop))]
    public void Timers_run_between_slow_requests_and_only_when_the_heartbeats_of_that_time_have_been_delivered(string ground)
    {
        using ScriptedNode node = Start(ground);
        using Socket client = Connect(node);
        node.OnOpened = static (self, link) =>
        {
            link.SendsFirst = true;
            self.Note("opened");
        };
        using Socket replica = Connect(node);
        int unheardCount = 0;
        node.OnTick = self => self.Note($"tick with {unheardCount} unheard");
        node.OnReceived = (self, link, bytes) =>
        {
            unheardCount += link.SendsFirst ? -bytes.Length : replica.Send([0]);
            if (link.SendsFirst) return;
            self.Note($"got {bytes[0]}");
            _clock.Advance(SlowMs);
            self.Wake = self.ReceivedAt.Monotonic + 1;
            if (bytes[0] < 3) client.Send([(byte)(bytes[0] + 1)]);
        };
        client.Send([1]);
        string[] expected = ["got 1", "tick with 0 unheard", "got 2", "tick with 0 unheard", "got 3", "tick with 0 unheard"];
        Assert.Equal(expected, Array.ConvertAll(expected, _ => node.Next()));
    }

    [Theory]
    [MemberData(nameof(Grounds))]
    public void Requests_run_although_every_tick_is_slow(string ground)
    {
        using ScriptedNode node = Start(ground);
        using Socket client = Connect(node);
        int tickCount = 0;
        node.Do(self => (self.Wake, self.OnTick) = (default, SlowTick));
        Assert.Equal("ticking", node.Next());
        client.Send([1]);
        Assert.Equal([1], ScriptedNode.Read(client, 1));

        void SlowTick(ScriptedNode self)
        {
            if (++tickCount == 1) self.Note("ticking");
            _clock.Advance(SlowMs);
            self.Wake = default;
        }
    }

    [Theory]
    [MemberData(nameof(GroundsOfLoop))]
    public void A_read_that_has_waited_for_a_slow_input_is_delivered_whole(string ground)
    {
        const int Length = 40_000;
        using ScriptedNode node = Start(ground);
        using Socket client = Connect(node);
        node.OnReceived = static (self, _, bytes) => self.Note($"got {bytes.Length}");
        node.Do(_ =>
        {
            client.Send(new byte[Length]);
            _clock.Advance(SlowMs);
        });
        Assert.Equal($"got {Length}", node.Next());
    }

    [Theory]
    [MemberData(nameof(GroundsOfLoop))]
    public void The_first_bytes_of_a_client_without_a_session_do_not_wait_for_the_timers(string ground)
    {
        using ScriptedNode node = Start(ground);
        node.OnOpened = static (self, link) =>
        {
            link.Owner = new Undecided();
            self.Note("opened");
        };
        using Socket client = Connect(node);
        node.OnReceived = static (self, _, _) => self.Note("received");
        node.Do(self =>
        {
            client.Send([1]);
            _clock.Advance(SlowMs);
            (self.Wake, self.OnTick) = (default, static ticked => ticked.Note("tick"));
        });
        Assert.Equal(["received", "tick"], [node.Next(), node.Next()]);
    }

    private ScriptedNode Start(string ground) => new ScriptedNode(ground, _clock, maxClients: 0, ScriptedNode.Tcp("127.0.0.1", _port))
    {
        OnOpened = static (self, _) => self.Note("opened"),
    }.Start();

    private Socket Connect(ScriptedNode node)
    {
        Socket client = ScriptedNode.Client("127.0.0.1", _port);
        Assert.Equal("opened", node.Next());
        return client;
    }

    /// <summary>Like the owner of a connection that may be relayed. The scripted node calls none of this.</summary>
    private sealed class Undecided : ILinkOwner
    {
        public void Opened(Link link) => Assert.Fail();

        public void Received(Link link, ReadOnlySpan<byte> bytes) => Assert.Fail();

        public void Drained(Link link) => Assert.Fail();

        public void Closed(Link link, LinkFault fault) => Assert.Fail();
    }
}
