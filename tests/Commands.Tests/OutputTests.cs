using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Serving;
using Xunit;

namespace Hexad.Commands.Tests;

/// <summary>
/// Large replies, and replies that the client does not read: how much memory of the node and time of other clients they take.
/// </summary>
public sealed class OutputTests
{
    private const long Megabyte = 1 << 20;

    [Fact]
    public void A_client_that_has_not_authenticated_is_closed_when_it_does_not_read()
    {
        var node = new TestNode(options => options.RequirePass = "secret");
        TestClient stranger = node.Connect();
        byte[] greeting = Encoding.ASCII.GetBytes("HELLO 3\r\n");
        long longest = 0;
        for (int i = 0; i < 10_000 && !stranger.IsClosed; i++)
        {
            stranger.Send(greeting);
            longest = Math.Max(longest, stranger.Link.Output.Length);
        }

        Assert.True(stranger.IsClosed);
        Assert.InRange(longest, 10_000, 20_000);
    }

    [Fact]
    public void A_client_that_has_not_authenticated_may_read_late()
    {
        var node = new TestNode(options => options.RequirePass = "secret");
        TestClient client = node.Connect();
        for (int i = 0; i < 50; i++) client.Send("PING\r\n"u8);
        client.Send("AUTH secret\r\nPING\r\n"u8);
        Assert.EndsWith("+OK\r\n+PONG\r\n", client.Read(), StringComparison.Ordinal);
        Assert.False(client.IsClosed);
    }

    [Fact]
    public void What_is_sent_together_with_the_password_may_be_as_long_as_afterwards()
    {
        var node = new TestNode(options => options.RequirePass = "secret");
        TestClient client = node.Connect();
        string value = new('x', 100_000);
        client.Send(Encoding.ASCII.GetBytes($"AUTH secret\r\n*3\r\n$3\r\nSET\r\n$1\r\nk\r\n${value.Length}\r\n{value}\r\n" +
            $"MGET {string.Join(' ', Enumerable.Repeat("a", 20))}\r\n"));
        Assert.StartsWith("+OK\r\n+OK\r\n*20\r\n", client.Read(), StringComparison.Ordinal);
        Assert.False(client.IsClosed);
    }

    [Theory]
    [InlineData("PING\r\nSRANDMEMBER s -9223372036854775807\r\n")]
    [InlineData("MULTI\r\nSRANDMEMBER s -9223372036854775807\r\nSRANDMEMBER s -9223372036854775807\r\nPING\r\nEXEC\r\n")]
    [InlineData("PING\r\nHRANDFIELD h -4611686018427387903\r\nPING\r\n")]
    [InlineData("PING\r\nZRANDMEMBER z -4611686018427387903\r\nPING\r\n")]
    public void A_reply_that_cannot_be_written_ends_the_connection_and_nothing_else(string calls)
    {
        var node = new TestNode();
        TestClient client = node.Connect(), other = node.Connect();
        other.Call("SADD", "s", "x");
        other.Call("HSET", "h", "f", "v");
        other.Call("ZADD", "z", "1", "m");
        client.Send(Encoding.ASCII.GetBytes(calls));
        Assert.True(client.IsClosed);
        Assert.Equal("+PONG\r\n", other.Run("PING"));
    }

    [Fact]
    public void Strangers_share_a_fixed_amount_of_memory_for_requests_that_they_do_not_finish()
    {
        var node = new TestNode(options => options.RequirePass = "secret");
        string begun = "*9\r\n" + string.Concat(Enumerable.Repeat($"$16000\r\n{new string('x', 16000)}\r\n", 8));
        var strangers = new List<TestClient>();
        for (int i = 0; i < 400; i++)
        {
            strangers.Add(node.Connect());
            strangers[i].Send(Encoding.ASCII.GetBytes(begun));
        }

        node.Pass(200);
        long held = strangers.Where(client => !client.IsClosed).Sum(client => (long)client.Session.PendingBytes);
        Assert.InRange(held, 16 * Megabyte, 32 * Megabyte);
    }

    [Fact]
    public void A_pipeline_of_large_replies_gives_way_to_others()
    {
        var node = new TestNode();
        TestClient greedy = node.Connect(), other = node.Connect();
        greedy.Call("SET", "k", new string('x', (int)Megabyte));
        long before = greedy.Link.Output.Written;
        greedy.Send(Encoding.ASCII.GetBytes(string.Concat(Enumerable.Repeat("GET k\r\n", 100)) + "PING\r\n"));
        Assert.InRange(greedy.Link.Output.Length, Megabyte, 3 * Megabyte);
        Assert.Contains(greedy.Link, node.Host.Paused);
        Assert.Equal("+PONG\r\n", other.Run("PING"));

        // Each iteration adds about a share, and the node asks for the next one at once.
        int iterations = 0;
        for (; node.Node.NextWake <= node.Now.Monotonic; iterations++)
        {
            long written = greedy.Link.Output.Written;
            node.Tick();
            Assert.InRange(greedy.Link.Output.Written - written, 1, 3 * Megabyte);
            greedy.Link.Output.Consume(greedy.Link.Output.Length - 7);
        }

        Assert.InRange(iterations, 40, 110);
        Assert.Equal(100 * (Megabyte + 12) + 7, greedy.Link.Output.Written - before);
        Assert.Equal("+PONG\r\n", greedy.Read());
        Assert.DoesNotContain(greedy.Link, node.Host.Paused);
    }

    [Fact]
    public void A_pipeline_that_takes_long_gives_way_to_others()
    {
        var node = new TestNode();
        TestClient greedy = node.Connect();
        node.Host.TickNs = 500_000;
        greedy.Send(Encoding.ASCII.GetBytes(string.Concat(Enumerable.Range(0, 100).Select(i => $"ECHO {i}\r\n"))));
        Assert.InRange(greedy.Link.Output.Length, 1, 100);
        while (node.Node.NextWake <= node.Now.Monotonic) node.Tick();
        Assert.Equal(string.Concat(Enumerable.Range(0, 100).Select(i => $"${i.ToString().Length}\r\n{i}\r\n")), greedy.Read());
    }

    [Theory]
    [InlineData("SRANDMEMBER s -9223372036854775807")]
    [InlineData("HRANDFIELD h -9223372036854775807")]
    [InlineData("HRANDFIELD h -4611686018427387903 WITHVALUES")]
    [InlineData("ZRANDMEMBER z -9223372036854775807")]
    public void A_reply_that_repeats_elements_without_end_is_not_begun(string call)
    {
        var node = new TestNode();
        TestClient client = node.Connect();
        client.Run("SADD s a");
        client.Run("HSET h a b");
        client.Run("ZADD z 1 a");
        client.Send(TestClient.Encode(call.Split(' ')));
        Assert.True(client.IsClosed);
        Assert.InRange(node.Node.State.Segments.KeptBytes, 0, 100_000);
        Assert.Equal("+PONG\r\n", node.Connect().Run("PING"));
    }

    [Theory]
    [InlineData("SRANDMEMBER s -9999999")]
    [InlineData("HRANDFIELD h -9999999")]
    [InlineData("ZRANDMEMBER z -9999999")]
    [InlineData("MGET {k}")]
    [InlineData("SORT s BY nosort GET {k}")]
    [InlineData("LRANGE l 0 -1")]
    [InlineData("KEYS *")]
    public void An_output_limit_holds_while_a_reply_is_written(string call)
    {
        var node = new TestNode();
        TestClient client = Filled(node);
        client.Call("CONFIG", "SET", "client-output-buffer-limit", "normal 2000000 0 0");
        client.Send(TestClient.Encode(Repeated(call)));
        Assert.True(client.IsClosed);
        Assert.InRange(node.Node.State.Segments.KeptBytes, Megabyte, 5 * Megabyte);
    }

    [Fact]
    public void An_output_limit_holds_within_a_transaction_and_the_writes_after_it_are_done()
    {
        var node = new TestNode();
        TestClient client = Filled(node), other = node.Connect();
        client.Call("CONFIG", "SET", "client-output-buffer-limit", "normal 2000000 0 0");
        client.Run("MULTI");
        for (int i = 0; i < 200; i++) client.Run("GET k");
        client.Run("SET done yes");
        client.Send("EXEC\r\n"u8);
        Assert.True(client.IsClosed);
        Assert.InRange(node.Node.State.Segments.KeptBytes, Megabyte, 5 * Megabyte);
        Assert.Equal("$3\r\nyes\r\n", other.Run("GET done"));
    }

    [Fact]
    public void A_soft_limit_counts_from_the_last_time_that_the_output_was_below_it()
    {
        var node = new TestNode();
        TestClient subscriber = node.Connect(), publisher = node.Connect();
        publisher.Call("CONFIG", "SET", "client-output-buffer-limit", "pubsub 0 100000 3");
        subscriber.Run("SUBSCRIBE c");
        string large = new('x', 120_000);
        publisher.Call("PUBLISH", "c", large);
        node.Jump(2000);
        subscriber.Read();
        publisher.Run("PUBLISH c small");
        publisher.Call("PUBLISH", "c", large);
        node.Jump(2000);
        publisher.Run("PUBLISH c small");
        Assert.False(subscriber.IsClosed);
        node.Jump(2000);
        publisher.Run("PUBLISH c small");
        Assert.True(subscriber.IsClosed);
    }

    [Theory]
    [InlineData(64, 0)]
    [InlineData(8192, 64)]
    public void Without_a_limit_replies_leave_half_of_the_machines_memory(long machineMb, long capMb)
    {
        var node = new TestNode();
        (node.Host.MachineBytes, node.Host.CapBytes) = (machineMb * Megabyte, capMb * Megabyte);
        TestClient client = Filled(node), reader = node.Connect();
        client.Call("CONFIG", "SET", "client-output-buffer-limit", "normal 0 0 0"); // The node reads the size of the memory again.
        client.Send(TestClient.Encode(Repeated("MGET {k}")));
        Assert.True(client.IsClosed);
        Assert.InRange(node.Node.State.Segments.KeptBytes, 8 * Megabyte, 32 * Megabyte);
        reader.Send(TestClient.Encode("MGET", "k", "k", "k", "k"));
        Assert.InRange(reader.Read().Length, 4 * Megabyte, 4 * Megabyte + 100);
        Assert.False(reader.IsClosed);
    }

    [Fact]
    public void Memory_of_replies_and_requests_comes_back()
    {
        var node = new TestNode();
        TestClient client = Filled(node);
        client.Send(TestClient.Encode(Repeated("MGET {k}")));
        client.Send(Encoding.ASCII.GetBytes($"*2\r\n$3\r\nGET\r\n$100000000\r\n{new string('x', 1_000_000)}"));
        Assert.True(client.Link.Output.Capacity > 100 * Megabyte);
        Assert.True(client.Session.PendingCapacity >= 100_000_000);
        Session session = client.Session;
        client.Disconnect();
        client.Link.Output.Clear();
        node.Pass(1000);
        Assert.Equal(0, session.PendingCapacity);
        Assert.Equal(0, node.Node.State.Segments.RentedBytes);
        Assert.InRange(node.Node.State.Segments.KeptBytes, 0, Megabyte);
    }

    [Fact]
    public void LCS_refuses_strings_that_are_too_long_before_it_copies_them()
    {
        var node = new TestNode();
        TestClient client = node.Connect();
        client.Run("SETRANGE a 20000000 x");
        client.Run("SETRANGE b 20000000 x");
        client.Run("LCS a b");
        long before = GC.GetAllocatedBytesForCurrentThread();
        Assert.StartsWith("-ERR Insufficient memory", client.Run("LCS a b"), StringComparison.Ordinal);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, Megabyte);
    }

    [Theory]
    [InlineData("SUBSCRIBE", "")]
    [InlineData("PSUBSCRIBE", "")]
    [InlineData("WATCH", "")]
    [InlineData("BLPOP", "0")]
    public void To_listen_or_wait_at_many_names_makes_no_object_for_each(string command, string last)
    {
        const int Names = 100_000;
        var node = new TestNode();
        TestClient client = node.Connect();
        string[] words = [command, .. Enumerable.Range(0, Names).Select(i => $"name{i}"), .. last.Length == 0 ? Array.Empty<string>()
            : [last]];
        byte[] request = TestClient.Encode(words);
        long before = GC.GetAllocatedBytesForCurrentThread();
        client.Send(request);

        // The parser's list of arguments and the copy of a call that waits, which are a few arrays.
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 64 * Names);
        client.Disconnect();
        Assert.Equal("*0\r\n", node.Connect().Run("PUBSUB CHANNELS"));
    }

    private static TestClient Filled(TestNode node)
    {
        TestClient client = node.Connect();
        client.Call("SET", "k", new string('x', (int)Megabyte));
        client.Call("SET", "w_a", new string('x', (int)Megabyte));
        client.Run("SADD s a b c");
        client.Run("HSET h a b");
        client.Run("ZADD z 1 a");
        string kilobytes = new('y', 10_000);
        for (int i = 0; i < 500; i++)
        {
            client.Call("RPUSH", "l", kilobytes);
            client.Call("SET", kilobytes + i, "");
        }

        return client;
    }

    // "{k}" stands for a key of a megabyte, 200 times.
    private static string[] Repeated(string call)
    {
        string[] words = call.Split(' ');
        if (words[^1] != "{k}") return words;
        string[] repeated = words[0] == "SORT"
            ? [.. Enumerable.Repeat(new[] { "GET", "w_*" }, 200).SelectMany(pair => pair)]
            : [.. Enumerable.Repeat("k", 200)];
        return [.. words[..(words[0] == "SORT" ? 4 : 1)], .. repeated];
    }
}
