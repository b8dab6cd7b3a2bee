using System;
using System.Globalization;
using System.Linq;
using System.Runtime.CompilerServices;
using System.Text;
using Hexad.Core;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Replication;
using Hexad.Serving;
using Xunit;

namespace Hexad.Engine.Tests.Introspection;

/// <summary>What clients can make a node hold, or write, at little cost to themselves.</summary>
public sealed class MemoryTests
{
    private readonly Family _family = new();

    [Fact]
    public void Names_that_clients_give_themselves_have_a_limit()
    {
        // The slow log would keep those of closed connections, too.
        NetHost node = _family.Add(6379);
        foreach ((string call, string what) in (ReadOnlySpan<(string, string)>)[("CLIENT SETNAME", "Client names"),
            ("CLIENT SETINFO LIB-NAME", "LIB-NAME"), ("CLIENT SETINFO LIB-VER", "LIB-VER"), ("HELLO 2 SETNAME", "Client names")])
        {
            string longest = new('n', 1024);
            Assert.Equal($"-ERR {what} cannot be longer than 1024 bytes.\r\n", _family.Run(node, $"{call} {longest}n"));
            Assert.NotEqual('-', _family.Run(node, $"{call} {longest}")[0]);
            Assert.Contains("=" + longest + " ", _family.Run(node, "CLIENT INFO"), StringComparison.Ordinal);
        }
    }

    [Fact]
    public void INFO_tells_memory_of_clients_from_memory_of_keys()
    {
        NetHost node = _family.Add(6379);
        long Field(string name)
        {
            string line = _family.Run(node, "INFO memory").Split("\r\n")
                .Single(each => each.StartsWith(name + ":", StringComparison.Ordinal));
            return long.Parse(line.AsSpan(name.Length + 1), CultureInfo.InvariantCulture);
        }

        Assert.Equal(0, Field("used_memory_dataset"));
        node.Node.Serving.ClientMemory.Measure();
        Assert.InRange(Field("mem_clients_normal"), 1000, 100_000);
        Assert.Equal(Field("used_memory"), Field("used_memory_startup") + Field("mem_clients_normal"));
        Assert.Equal(Field("used_memory"), Field("used_memory_overhead"));
        _family.Run(node, "SET key value");
        Assert.InRange(Field("used_memory_dataset"), 20, 1000);
        Assert.Equal(Field("used_memory"), Field("used_memory_overhead") + Field("used_memory_dataset"));
    }

    [Fact]
    public void A_limit_below_the_memory_in_use_is_logged()
    {
        NetHost node = _family.Add(6379);
        Assert.Equal("+OK\r\n", _family.Run(node, "SET key " + new string('v', 100_000)));
        Assert.Equal("+OK\r\n", _family.Run(node, "CONFIG SET maxmemory 100mb"));
        Assert.DoesNotContain(node.Lines, line => line.Contains("maxmemory", StringComparison.Ordinal));
        Assert.Equal("+OK\r\n", _family.Run(node, "CONFIG SET maxmemory 50000"));
        Assert.Contains(node.Lines, line => line.Contains("maxmemory (50000 bytes) is less than", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("noeviction", " EX 100", true)]
    [InlineData("volatile-lru", "", true)]
    [InlineData("volatile-lru", " EX 100", false)]
    [InlineData("allkeys-lru", "", false)]
    public void The_doctor_warns_near_the_limit_if_no_key_can_be_evicted(string policy, string expiry, bool warns)
    {
        NetHost node = _family.Add(6379);
        for (int i = 0; i < 100; i++) _family.Run(node, $"SET key{i} {new string('v', 10_000)}{expiry}");
        bool Warns(double limit)
        {
            Assert.Equal("+OK\r\n",
                _family.Run(
                    node, $"CONFIG SET maxmemory-policy {policy} maxmemory {(long)(node.Node.Serving.Eviction.UsedBytes * limit)}"));
            return _family.Run(node, "MEMORY DOCTOR").Contains("writes are refused", StringComparison.Ordinal);
        }

        Assert.False(Warns(limit: 1.3));
        Assert.Equal(warns, Warns(limit: 1.05));
    }

    [Fact]
    public void The_doctor_knows_whether_memory_is_defragmented()
    {
        const int Keys = 32_000;
        NetHost node = _family.Add(6379);
        string value = new('v', 1000);
        for (int i = 0; i < Keys; i++) _family.Run(node, $"SET key{i} {value}");
        for (int i = 0; i < Keys; i++)
            if (i % 4 != 0) _family.Run(node, $"DEL key{i}");
        Assert.Contains("turn on activedefrag", _family.Run(node, "MEMORY DOCTOR"), StringComparison.Ordinal);
        Assert.Equal("+OK\r\n", _family.Run(node, "CONFIG SET activedefrag yes"));
        Assert.Contains("lower that option", _family.Run(node, "MEMORY DOCTOR"), StringComparison.Ordinal);
        Assert.Equal("+OK\r\n", _family.Run(node, "CONFIG SET active-defrag-ignore-bytes 1mb"));
        Assert.Contains("is on and reduces this", _family.Run(node, "MEMORY DOCTOR"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_slow_call_takes_one_small_object()
    {
        const int Calls = 10_000;
        NetHost node = _family.Add(6379, options => options.SlowlogMaxEntries = Calls);
        byte[] call = "*3\r\n$3\r\nSET\r\n$3\r\nkey\r\n$5\r\nvalue\r\n"u8.ToArray();
        long Allocated(string slowerThan)
        {
            Assert.Equal("+OK\r\n", _family.Run(node, "CONFIG SET slowlog-log-slower-than " + slowerThan));
            long before = GC.GetAllocatedBytesForCurrentThread();
            for (int i = 0; i < Calls; i++)
            {
                _family.Client(node).Send(call);
                _family.Client(node).Read();
            }

            return GC.GetAllocatedBytesForCurrentThread() - before;
        }

        Allocated("0");
        long without = Allocated("-1");
        Assert.InRange(Allocated("0") - without, 0, Calls * 150);
        Assert.InRange(Unsafe.SizeOf<LoggedCall>(), 0, 80);
        Assert.Equal($":{Calls}\r\n", _family.Run(node, "SLOWLOG LEN"));
        string latest = _family.Run(node, "SLOWLOG GET 3");
        Assert.Contains("*3\r\n$3\r\nSET\r\n$3\r\nkey\r\n$5\r\nvalue\r\n", latest, StringComparison.Ordinal);
    }

    [Fact]
    public void The_slow_log_keeps_the_latest_calls_when_its_length_changes()
    {
        NetHost node = _family.Add(6379, options => options.SlowlogLogSlowerThanUs = 0);
        _family.Run(node, "CONFIG SET slowlog-max-len 40");
        for (int i = 0; i < 100; i++) _family.Run(node, "GET key" + i);
        foreach (int length in new[] { 20, 60, 3 })
        {
            _family.Run(node, "CONFIG SET slowlog-max-len " + length);
            _family.Run(node, "GET last" + length);
            string[] lines = _family.Run(node, "SLOWLOG GET -1").Split("\r\n");
            string[] keys = [.. lines.Where(line =>
                line.StartsWith("key", StringComparison.Ordinal) || line.StartsWith("last", StringComparison.Ordinal))];
            Assert.Equal("last" + length, keys[0]);
        }

        Assert.Equal(":3\r\n", _family.Run(node, "SLOWLOG LEN"));
    }

    [Fact]
    public void Replicas_that_do_not_read_share_the_pieces_of_their_snapshot()
    {
        NetHost node = _family.Add(6379, options =>
        {
            options.DisklessSyncDelaySeconds = 0;
            options.RdbCompression = false;
        });
        string value = new('v', 512 * 1024);
        for (int i = 0; i < 40; i++) Assert.Equal("+OK\r\n", _family.Run(node, $"SET key{i} {value}"));
        for (int i = 0; i < 10; i++)
        {
            NetClient replica = node.Connect();
            replica.Run("REPLCONF capa eof capa psync2");
            replica.Run("PSYNC ? -1");
        }

        _family.Net.Run(5000);
        Assert.True(node.Node.Storage.Persistence.IsSnapshotting);
        Assert.Equal(10, node.Node.Serving.Sessions.All.Count(session => (session.Flags & SessionFlags.Replica) != 0));
        Assert.All(node.Node.Serving.Sessions.All.Where(session => !session.IsClient), session =>
            Assert.InRange(session.Link!.Output.Length, 1, 600 * 1024));
    }

    [Fact]
    public void A_reply_that_repeats_the_data_again_and_again_ends_its_connection_early()
    {
        NetHost node = _family.Add(6379);
        Assert.Equal("+OK\r\n", _family.Run(node, "SET key " + new string('v', 1 << 20)));
        NetClient greedy = node.Connect();
        greedy.Run("MGET" + string.Concat(Enumerable.Repeat(" key", 2000)));
        Assert.True(greedy.IsClosed);
        Assert.InRange(node.Node.State.Segments.KeptBytes, 0, 700L << 20);
        Assert.Equal("+PONG\r\n", _family.Run(node, "PING"));
        NetClient modest = node.Connect();
        Assert.Equal(20 * ((1 << 20) + 12) + 5, modest.Run("MGET" + string.Concat(Enumerable.Repeat(" key", 20))).Length);
    }
}
