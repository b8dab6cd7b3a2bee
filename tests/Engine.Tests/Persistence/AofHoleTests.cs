using System;
using System.Linq;
using System.Text;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Replication;
using Hexad.Options;
using Xunit;
using static Hexad.Engine.Tests.Persistence.AofTests;

namespace Hexad.Engine.Tests.Persistence;

/// <summary>A sector of the append-only file reads as zeros, and later ones do not.</summary>
public sealed class AofHoleTests
{
    private const int SectorBytes = 512, Writes = 60;
    private readonly Family _family = new();

    [Theory]
    [InlineData(100, false)]
    [InlineData(100, true)]
    [InlineData(1_500, false)]
    [InlineData(1_500, true)]
    public void The_file_is_cut_off_at_any_hole_in_what_was_not_synced(int valueBytes, bool inTransactions)
    {
        (NetHost node, byte[] whole) = Written(AppendFsync.No, valueBytes, inTransactions);
        for (int start = 0; start < 12 * SectorBytes; start += SectorBytes)
        {
            Boot(node, whole, start, SectorBytes);
            Assert.Null(node.ExitCode);
            NetClient client = node.Connect();
            int kept = int.Parse(client.Run("DBSIZE")[1..^2]);
            Assert.InRange(kept, start / (valueBytes + 150) - 1, start / valueBytes);
            for (int i = 0; i < kept; i++) Assert.Equal($"${valueBytes}\r\n{new string('v', valueBytes)}\r\n", client.Run($"GET k{i}"));
            Assert.InRange(node.Disk[Increment].Length, 0, start);
            node.Kill();
        }
    }

    [Fact]
    public void A_hole_may_begin_where_the_last_sync_ended()
    {
        (NetHost node, byte[] whole) = Written(AppendFsync.No, 100, inTransactions: false);
        int start = whole.AsSpan().IndexOf("*3\r\n$3\r\nSET\r\n$3\r\nk50"u8);
        Boot(node, whole, start, SectorBytes - start % SectorBytes);
        Assert.Equal(":50\r\n", node.Connect().Run("DBSIZE"));
    }

    [Theory]
    [InlineData(100)]
    [InlineData(1_500)]
    public void A_hole_in_what_was_synced_stops_the_start(int valueBytes)
    {
        (NetHost node, byte[] whole) = Written(AppendFsync.Always, valueBytes, inTransactions: false);
        Boot(node, whole, SectorBytes, SectorBytes);
        AssertRefused(node, whole);
    }

    [Fact]
    public void A_hole_in_a_long_file_of_another_server_stops_the_start()
    {
        (NetHost node, _) = Written(AppendFsync.No, 100, inTransactions: false);
        byte[] foreign = Encoding.ASCII.GetBytes(string.Concat(Enumerable.Repeat("*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$1\r\nv\r\n", 1_000)));
        Boot(node, foreign, 20 * SectorBytes, SectorBytes);
        AssertRefused(node, foreign);
    }

    [Fact]
    public void Without_aof_load_truncated_a_hole_stops_the_start()
    {
        (NetHost node, byte[] whole) = Written(AppendFsync.No, 100, inTransactions: false);
        node.Change = static options => options.AppendLoadTruncated = false;
        Boot(node, whole, SectorBytes, SectorBytes);
        AssertRefused(node, whole);
    }

    [Fact]
    public void A_value_of_zeros_is_no_hole()
    {
        NetHost node = Logging(_family);
        _family.Run(node, "EVAL return(redis.call('SET','zeros',string.rep(string.char(0),5000))) 0");
        _family.Run(node, "SET after 1");
        node.Kill();
        Boot(node, node.Disk[Increment], 0, 0);
        NetClient client = node.Connect();
        Assert.Equal((":5000\r\n", "$1\r\n1\r\n"), (client.Run("STRLEN zeros"), client.Run("GET after")));
    }

    private static void AssertRefused(NetHost node, byte[] whole)
    {
        Assert.Equal((1, whole.Length), (node.ExitCode, node.Disk[Increment].Length));
        Assert.Contains(node.Lines, static line => line.Contains("Bad file format reading the append only file", StringComparison.Ordinal));
    }

    private (NetHost Node, byte[] File) Written(AppendFsync policy, int valueBytes, bool inTransactions)
    {
        NetHost node = Logging(_family);
        _family.Run(node, $"CONFIG SET appendfsync {(policy == AppendFsync.No ? "no" : "always")}");
        string value = new('v', valueBytes);
        for (int i = 0; i < Writes; i++)
            _family.Run(node, inTransactions ? $"EVAL redis.call('SET','k{i}',0)redis.call('SET','k{i}','{value}') 0"
                : $"SET k{i} {value}");
        node.Kill();
        return (node, node.Disk[Increment]);
    }

    private void Boot(NetHost node, byte[] whole, int holeStart, int holeBytes)
    {
        byte[] file = [.. whole];
        file.AsSpan(holeStart, holeBytes).Clear();
        node.Disk[Increment] = file;
        node.Boot();
        _family.Net.Run(50);
    }
}
