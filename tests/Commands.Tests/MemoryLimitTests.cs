using System;
using System.Linq;
using System.Text;
using Xunit;

namespace Hexad.Commands.Tests;

/// <summary>The memory limit also holds for large values, which are never freed by the command that deletes them.</summary>
public sealed class MemoryLimitTests
{
    private const int Rounds = 40;
    private readonly TestNode _node = new();
    private readonly TestClient _client;

    public MemoryLimitTests() => _client = _node.Connect();

    private long AllocatedBytes => _node.Node.State.Databases.Collections.Memory.Slabs.UsedBytes;

    [Fact]
    public void Sets_that_are_removed_as_fast_as_they_are_made_keep_to_the_limit()
    {
        string[] add = ["SADD", "s", .. Enumerable.Range(0, 20_000).Select(i => "member" + i)];
        long setBytes = SizeOf(add);
        long limit = AllocatedBytes + 4 * setBytes;
        _client.Run($"CONFIG SET maxmemory {limit}");
        for (int i = 0; i < Rounds; i++)
        {
            Assert.Equal(":20000\r\n", _client.Call(add));
            Assert.Equal(":1\r\n", _client.Run("UNLINK s"));
            Assert.InRange(AllocatedBytes, 0, limit + 2 * setBytes);
        }
    }

    [Fact]
    public void Evicted_hashes_keep_to_the_limit()
    {
        string[] set = ["HSET", "h", .. Enumerable.Range(0, 20_000).SelectMany(i => (string[])["field" + i, "value" + i])];
        long hashBytes = SizeOf(set);
        long limit = AllocatedBytes + 6 * hashBytes;
        _client.Run($"CONFIG SET maxmemory {limit} maxmemory-policy allkeys-lru");
        for (int i = 0; i < Rounds; i++)
        {
            set[1] = "h" + i;
            Assert.Equal(":20000\r\n", _client.Call(set));
            Assert.InRange(AllocatedBytes, 0, limit + 3 * hashBytes);
        }

        // Memory that waited to be freed was freed first, so no more keys were evicted than necessary.
        _node.Pass(1000);
        Assert.InRange(_node.Node.State.Databases.KeyCount, 4, 8);
    }

    /// <summary>What a write adds at the limit is evicted before the next one. Only an eviction that lags behind has exceeded it.</summary>
    [Fact]
    public void A_full_node_that_evicts_in_time_does_not_exceed_its_limit()
    {
        string value = new('v', 100);
        for (int i = 0; i < 3_000; i++)
        {
            if (i == 1_000) _client.Run($"CONFIG SET maxmemory {_node.Node.Serving.Eviction.UsedBytes} maxmemory-policy allkeys-lru");
            _client.Call("SET", $"k{i}", value);
            if (i % 10 == 0) _node.Pass(100);
        }

        string info = _client.Run("INFO stats");
        Assert.DoesNotContain("\r\nevicted_keys:0\r\n", info, StringComparison.Ordinal);
        Assert.Contains("\r\ntotal_eviction_exceeded_time:0\r\n", info, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("SETRANGE k 99999 x")]
    [InlineData("SETBIT k 799999 1")]
    public void A_string_that_a_write_at_an_offset_creates_has_no_spare_room(string call)
    {
        long before = AllocatedBytes;
        _client.Run(call);
        Assert.InRange(AllocatedBytes - before, 100_000, 120_000);
    }

    [Fact]
    public void Evicted_keys_are_no_transaction_with_the_command_that_needed_memory()
    {
        _client.Run("SET a 1");
        _client.Run("SET b 2");
        _node.Sink.Take();
        _client.Run("CONFIG SET maxmemory 1 maxmemory-policy allkeys-lru");
        _client.Run("DBSIZE");
        Assert.Equal(["DEL a", "DEL b"], _node.Sink.Take().Split(" | ").Order());
    }

    [Fact]
    public void Clients_over_their_limit_go_before_keys()
    {
        for (int i = 0; i < 20; i++) _client.Call("SET", $"k{i}", new string('v', 100_000));
        long used = _node.Node.Serving.Eviction.UsedBytes;
        _client.Run($"CONFIG SET maxmemory {used + 1_000_000} maxmemory-policy allkeys-lru maxmemory-clients 500000");
        TestClient[] slow = [.. Enumerable.Range(0, 5).Select(_ => _node.Connect())];
        // All of it arrives in one iteration.
        foreach (TestClient client in slow)
            _node.Node.Received(_node.Now, client.Link, TestClient.Encode("MGET", "k1", "k2", "k3", "k4", "k5"));
        _node.Node.EndBatch(_node.Now);
        Assert.Equal(":20\r\n", _client.Run("DBSIZE"));
        Assert.Contains(slow, static client => client.IsClosed);
    }

    [Fact]
    public void Keys_leave_room_for_clients()
    {
        _client.Run("CONFIG SET maxmemory 40000000 maxmemory-clients 5%");
        int keys = 0;
        while (_client.Call("SET", $"k{keys}", new string('v', 100_000)) == "+OK\r\n") keys++;
        Assert.InRange(_node.Node.Serving.Eviction.AllBytes, 37_500_000, 38_500_000);
        TestClient other = _node.Connect();
        other.Send(Encoding.ASCII.GetBytes($"*2\r\n$3\r\nGET\r\n$1500000\r\n{new string('x', 1_400_000)}"));
        Assert.InRange(_node.Node.Serving.Eviction.AllBytes, 39_000_000, 40_000_000);
        _client.Run("DEL k0 k1");
        Assert.Equal("+OK\r\n", _client.Call("SET", "k0", new string('v', 100_000)));
    }

    [Theory]
    [InlineData(200, "0", 19_000_000, 22_000_000)]
    [InlineData(600, "0", 25_000_000, 36_000_000)]
    [InlineData(200, "10mb", 0, 3_000_000)]
    public void Memory_of_deleted_values_is_kept_for_some_seconds_within_limits(int keys, string limit, long least, long most)
    {
        string value = new('v', 100_000);
        for (int i = 0; i < keys; i++) _client.Call("SET", $"k{i}", value);
        for (int i = 0; i < keys; i++) _client.Call("DEL", $"k{i}");
        _client.Run($"CONFIG SET maxmemory {limit}");
        _node.Pass(2_000);
        Assert.InRange(_node.Node.State.Databases.ReservedBytes, least, most);
        _node.Pass(9_000);
        Assert.InRange(_node.Node.State.Databases.ReservedBytes, 0, 3_000_000);
    }

    [Fact]
    public void Unused_places_in_pages_are_returned_when_they_exceed_the_limit()
    {
        const int Keys = 60_000;
        string value = new('v', 1_000);
        for (int i = 0; i < Keys; i++) _client.Call("SET", $"k{i}", value);
        for (int i = 0; i < Keys; i += 2) _client.Call("DEL", $"k{i}");
        long used = _node.Node.State.Databases.UsedBytes;
        _node.Pass(2_000);
        Assert.InRange(_node.Node.State.Databases.ReservedBytes, used * 3 / 2, used * 5 / 2);
        _client.Run($"CONFIG SET maxmemory {used + 10_000_000}");
        _node.Pass(10_000);
        Assert.InRange(_node.Node.State.Databases.ReservedBytes, used, used + 20_000_000);
        Assert.Equal($":{Keys / 2}\r\n", _client.Run("DBSIZE"));
    }

    [Fact]
    public void Free_buffers_are_returned_at_once_when_they_exceed_the_limit()
    {
        _client.Call("SET", "large", new string('v', 1_000_000));
        TestClient[] slow = [.. Enumerable.Range(0, 20).Select(_ => _node.Connect())];
        foreach (TestClient client in slow) _node.Node.Received(_node.Now, client.Link, TestClient.Encode("GET", "large"));
        _node.Node.EndBatch(_node.Now);
        long limit = _node.Node.Serving.Eviction.UsedBytes;
        _client.Run($"CONFIG SET maxmemory {limit}");
        foreach (TestClient client in slow) client.Read();
        _node.Pass(1);
        Assert.InRange(_node.Node.State.Segments.KeptBytes, limit / 2, limit);
        for (int i = 0; i < 20; i++) _client.Call("SET", $"more{i}", new string('v', 900_000));
        for (int i = 0; i < 20; i++) _node.Pass(1);
        Assert.InRange(_node.Node.State.Segments.KeptBytes, 0, limit / 4);
    }

    [Fact]
    public void Scripts_and_functions_count_against_the_limit()
    {
        _client.Run($"CONFIG SET maxmemory {AllocatedBytes + 1_000_000}");
        string text = new('x', 600_000);
        Assert.Equal("$5\r\nfirst\r\n", LoadLibrary("first", text));
        Assert.StartsWith("$40\r\n", _client.Call("SCRIPT", "LOAD", $"return '{text}'"), StringComparison.Ordinal);
        Assert.StartsWith("-OOM ", LoadLibrary("second", text), StringComparison.Ordinal);
        Assert.StartsWith("-OOM ", _client.Run("SET k v"), StringComparison.Ordinal);
        _client.Run("SCRIPT FLUSH");
        Assert.Equal("+OK\r\n", _client.Run("SET k v"));
    }

    [Fact]
    public void Freeing_makes_up_for_the_time_that_commands_take()
    {
        string[] add = ["SADD", "s", .. Enumerable.Range(0, 50_000).Select(i => "member" + i)];
        long before = AllocatedBytes, setBytes = SizeOf(add);
        Assert.Equal(":50000\r\n", _client.Call(add));
        _client.Run("UNLINK s");
        _node.Host.TickNs = 50_000;
        _node.Pass(100);
        int ticks = 0;
        for (; _node.Node.State.Databases.PendingFreeCount > 0; ticks++)
        {
            _node.Host.Spend(25_000_000);
            _node.Pass(1);
        }

        Assert.InRange(AllocatedBytes, 0, before + setBytes / 10);
        Assert.InRange(ticks, 1, 100);
    }

    [Fact]
    public void Calls_queued_in_a_transaction_count_as_they_come()
    {
        TestClient other = _node.Connect();
        string value = new('v', 100_000);
        _client.Run($"CONFIG SET maxmemory {_node.Node.Serving.Eviction.UsedBytes + 1_000_000}");
        _client.Run("MULTI");
        int queued = 0;
        while (queued < 100 && _client.Call("SET", "k", value) == "+QUEUED\r\n") queued++;
        Assert.InRange(queued, 8, 11);
        Assert.StartsWith("-OOM", other.Run("SET k v"), StringComparison.Ordinal);
        Assert.StartsWith("-EXECABORT", _client.Run("EXEC"), StringComparison.Ordinal);
        Assert.Equal("+OK\r\n", other.Run("SET k v"));
    }

    [Theory]
    [InlineData("MULTI", "EXEC")]
    [InlineData("MULTI", "DISCARD")]
    [InlineData("MULTI", "RESET")]
    [InlineData("MULTI", null)]
    [InlineData("WATCH w", "UNWATCH")]
    [InlineData("WATCH w", null)]
    [InlineData("SUBSCRIBE w", "UNSUBSCRIBE")]
    [InlineData("SUBSCRIBE w", null)]
    [InlineData("PING", "CLIENT UNBLOCK")]
    [InlineData("PING", null)]
    public void What_is_kept_for_a_client_counts_until_it_is_released(string begin, string? end)
    {
        long before = _node.Node.Serving.ClientMemory.Bytes;
        TestClient keeper = _node.Connect();
        string key = new('k', 100_000);
        keeper.Run(begin);
        if (begin == "MULTI") keeper.Call("GET", key);
        else if (begin == "PING") keeper.Call("BLPOP", key, "0");
        else keeper.Call(begin.Split(' ')[0], key);
        Assert.InRange(_node.Node.Serving.ClientMemory.Bytes - before, 100_000, 250_000);
        if (end is null) keeper.Disconnect();
        else if (end == "CLIENT UNBLOCK") _client.Run($"{end} {keeper.Session.Id}");
        else keeper.Run(end);
        keeper.Read();
        Assert.InRange(_node.Node.Serving.ClientMemory.Bytes - before, 0, 2_500);
    }

    [Theory]
    [InlineData(100)]
    [InlineData(600)]
    [InlineData(2_000)]
    public void Nothing_of_a_client_counts_when_it_has_left(int arguments)
    {
        long before = _node.Node.Serving.ClientMemory.Bytes;
        TestClient client = _node.Connect();
        client.Call(["MGET", .. Enumerable.Range(0, arguments).Select(static i => $"k{i}")]);
        client.Disconnect();
        Assert.Equal(before, _node.Node.Serving.ClientMemory.Bytes);
    }

    [Fact]
    public void Scripts_may_write_while_keys_are_evicted()
    {
        for (int i = 0; i < 2_000; i++) _client.Call("SET", $"k{i}", new string('v', 1_000));
        _client.Run($"CONFIG SET maxmemory-eviction-tenacity 0 maxmemory-policy allkeys-lru maxmemory {AllocatedBytes / 2}");
        Assert.Equal("+OK\r\n", _client.Call("EVAL", "return redis.call('SET', 'a', 'b')", "0"));
        Assert.True(_node.Node.Serving.Eviction.IsOverLimit);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_positions_of_many_arguments_count_until_the_request_is_over(bool isCompleted)
    {
        const int Arguments = 100_000, PositionBytes = 8;
        long before = _node.Node.Serving.ClientMemory.Bytes;
        TestClient greedy = _node.Connect();
        byte[] argument = Encoding.ASCII.GetBytes("$1\r\na\r\n");
        greedy.Send(Encoding.ASCII.GetBytes($"*{Arguments}\r\n"));
        for (int i = 1; i < Arguments; i++) greedy.Send(argument);
        long taken = _node.Node.Serving.ClientMemory.Bytes - before;
        Assert.InRange(taken, Arguments * (argument.Length + PositionBytes), 3 * Arguments * (argument.Length + PositionBytes));
        if (isCompleted) greedy.Send(argument);
        else greedy.Disconnect();
        greedy.Read();
        Assert.InRange(_node.Node.Serving.ClientMemory.Bytes - before, 0, 2_500);
    }

    [Fact]
    public void A_client_with_too_many_arguments_is_disconnected()
    {
        _client.Run("CONFIG SET maxmemory-clients 1000000");
        TestClient greedy = _node.Connect();
        greedy.Send("*1000000\r\n"u8);
        // 700 KB, and 800 KB for their positions.
        for (int i = 0; i < 100_000; i++) greedy.Send("$1\r\na\r\n"u8);
        _client.Run("PING");
        Assert.True(greedy.IsClosed);
    }

    [Theory]
    [InlineData("WATCH")]
    [InlineData("SUBSCRIBE")]
    [InlineData("PSUBSCRIBE")]
    [InlineData("CLIENT TRACKING ON BCAST PREFIX")]
    [InlineData("BLPOP")]
    public void Long_names_count_for_the_client_that_has_asked_for_them(string call)
    {
        _client.Run("CONFIG SET maxmemory-clients 1000000");
        TestClient greedy = _node.Connect(), modest = _node.Connect();
        string[] names = [.. Enumerable.Range(10, 20).Select(static i => i + new string('x', 100_000))];
        if (call == "BLPOP") greedy.Call([call, .. names, "0"]);
        else foreach (string name in names) greedy.Call([.. call.Split(' '), name]);
        modest.Run("PING");
        Assert.Equal((true, false), (greedy.IsClosed, modest.IsClosed));
    }

    private string LoadLibrary(string name, string text) =>
        _client.Call("FUNCTION", "LOAD", $"#!lua name={name}\nredis.register_function('{name}', function() return '{text}' end)");

    private long SizeOf(string[] command)
    {
        long before = AllocatedBytes;
        _client.Call(command);
        long bytes = AllocatedBytes - before;
        _client.Run("FLUSHALL SYNC");
        return bytes;
    }
}
