using System.Collections.Generic;
using System.Linq;

using Hexad.Host.Encryption;
using Hexad.Serving.Seam;

using Xunit;

namespace Hexad.Host.Tests;

/// <summary>Each client is named by the millisecond at which its hello arrives.</summary>
public sealed class HandshakeQueueTests
{
    private readonly HandshakeQueue<int> _queue = new();
    private readonly Listener _port = ScriptedNode.Tcp("127.0.0.1", 6379);

    [Fact]
    public void A_short_queue_keeps_the_order_of_arrival()
    {
        Arrive(50);
        Assert.Equal(Enumerable.Range(0, 50), TakeAll());
    }

    [Fact]
    public void A_long_queue_prefers_the_newest_and_starves_nobody()
    {
        Arrive(1000);
        List<int> order = TakeAll();
        Assert.Equal([999, 998, 997, 996, 995, 994, 993, 0, 992], order[..9]);
        Assert.Equal(Enumerable.Range(0, 1000), order.Order());
    }

    [Fact]
    public void Begun_handshakes_and_other_ports_do_not_wait_for_a_crowd()
    {
        const int Tool = -1, Begun = -2;
        Arrive(1000);
        _queue.AddHello(Tool, ScriptedNode.Tcp("127.0.0.1", 6380), nowMs: 500);
        _queue.AddUrgent(Begun);
        Assert.Equal([Begun, 999, Tool], TakeAll()[..3]);
    }

    [Fact]
    public void A_client_can_leave_until_it_is_taken()
    {
        Arrive(3);
        Assert.True(_queue.TryRemove(1));
        Assert.Equal([0, 2], TakeAll());
        Assert.False(_queue.TryRemove(2));
        Assert.True(_queue.AddHello(3, _port, nowMs: 3));
        Assert.Equal([3], TakeAll());
    }

    private void Arrive(int count)
    {
        for (int ms = 0; ms < count; ms++) Assert.Equal(ms == 0, _queue.AddHello(ms, _port, ms));
    }

    private List<int> TakeAll()
    {
        List<int> taken = [];
        while (_queue.TryTake(out int client)) taken.Add(client);
        return taken;
    }
}
