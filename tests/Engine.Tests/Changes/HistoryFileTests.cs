using System;
using System.Linq;
using System.Text;
using Hexad.Engine.Tests.Cluster;
using Hexad.Options;
using Hexad.Serving.Seam;
using Xunit;

namespace Hexad.Engine.Tests.Changes;

/// <summary>The files of the history: their size, damage to them, and purges. Node 0 has the key b.</summary>
public sealed class HistoryFileTests
{
    private const string First = "appendonlydir/appendonly.aof.1.incr.aof";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("length", "long")]
    public void A_rewrite_of_more_than_the_limit_leaves_the_newest_changes(bool writesDuringRewrite)
    {
        var scene = new LoggingCluster();
        scene.SwitchOn(maxBytes: 1 << 20);
        string start = scene.Now(), position = "", value = new('v', 50_000);
        if (writesDuringRewrite)
        {
            scene[0].Hanging = FileVerb.Rename;
            Rewrite(scene);
        }

        for (int i = 0; i < 40; i++)
        {
            if (i == 30) position = scene.Now();
            scene.Ask(0, $"APPEND b {value}");
            scene.Net.Run(10);
        }

        scene[0].EndHanging();
        scene.Net.Run(500);
        Assert.Matches(@"aof_current_size:20\d{5}\r", scene.Ask(0, "INFO persistence"));
        Restart(scene);
        Assert.Equal(":2000000\r\n", scene.Ask(0, "STRLEN b"));
        Assert.Equal(40, scene.Read(start).Count);
        Rewrite(scene);
        scene.Net.Run(31_000);
        Assert.Equal(10, scene.Read(position).Count);
        Assert.StartsWith("-CHANGESLOST", Range(scene, start), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("flipped", "in use")]
    [InlineData("flipped", "replaced")]
    [InlineData("flipped", "restarted")]
    [InlineData("flipped", "restarted with a flipped index")]
    [InlineData("cut", "replaced")]
    [InlineData("cut and flipped", "restarted")]
    [InlineData("deleted", "in use")]
    [InlineData("deleted", "replaced")]
    public void A_damaged_file_is_a_gap_after_which_the_history_goes_on(string damage, string when)
    {
        var scene = new LoggingCluster();
        string start = scene.Now();
        scene.Ask(0, "SET b amount=1000");
        scene.Now();
        if (when != "in use") Rewrite(scene);
        if (damage.EndsWith("flipped", StringComparison.Ordinal)) Flip(scene[0]);
        if (damage.StartsWith("cut", StringComparison.Ordinal)) scene[0].Disk[First] = scene[0].Disk[First][..^20];
        if (damage == "deleted") scene[0].Disk.Remove(First);
        if (when.EndsWith("index", StringComparison.Ordinal)) scene[0].Disk[First + ".index"][20] ^= 1;
        if (when.StartsWith("restarted", StringComparison.Ordinal)) Restart(scene);

        Assert.StartsWith("-CHANGESLOST", Range(scene, start), StringComparison.Ordinal);
        scene.Net.Run(1000);
        scene.Ask(0, "APPEND b 0");
        Assert.Equal("append", Assert.Single(scene.Read()).Call[0]);
        Restart(scene);
        Assert.Contains("amount=10000", scene.Ask(0, "GET b"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(100_000)]
    public void A_bit_that_flips_in_the_file_in_use_is_noticed_after_each_restart(int laterBytes)
    {
        var scene = new LoggingCluster();
        string start = scene.Now();
        scene.Ask(0, "SET b 1");
        Restart(scene);
        scene.Ask(0, $"SET b amount=1000{new string('0', laterBytes)}");
        scene.Net.Run(100);
        Restart(scene);
        Assert.Equal(2, scene.Read(start).Count);
        Flip(scene[0]);
        for (int i = 0; i < 2; i++)
        {
            scene[0].Kill();
            scene[0].Boot();
            scene.Cluster.Until(() => !scene[0].IsUp);
            Assert.Contains(scene[0].Lines.TakeLast(3), static line => line.Contains("has a wrong checksum", StringComparison.Ordinal));
        }
    }

    [Fact]
    public void A_damaged_node_gives_a_reader_none_of_its_changes()
    {
        var scene = new LoggingCluster(replicas: 1);
        string start = scene.Now();
        scene.Ask(0, "SET b amount=1000");
        scene[0].Kill();
        Flip(scene[0]);
        scene[0].Change = static options => options.DamagedFiles = Options.DamagedFiles.Wait;
        scene[0].Boot();
        scene.Net.Run(5000);
        Assert.Contains("damaged_replaceable:1", scene.Ask(0, "INFO persistence"), StringComparison.Ordinal);
        Assert.Equal("amount=1000", Assert.Single(scene.Read(start)).Call[2]);
    }

    [Fact]
    [Trait("length", "long")]
    public void Without_automatic_rewrites_a_large_file_stays_until_later_ones_fill_the_limit()
    {
        var scene = new LoggingCluster();
        scene.SwitchOn(maxBytes: 1 << 20);
        Assert.Equal(ShardedCluster.Ok, scene.Ask(0, "CONFIG SET auto-aof-rewrite-percentage 0"));
        Fill();
        string position = scene.Now();
        scene.Ask(0, "SET b 1");
        Rewrite(scene);
        scene.Net.Run(31_000);
        Assert.Single(scene.Read(position));
        Fill();
        Assert.DoesNotContain(First, scene[0].Disk.Keys);

        void Fill()
        {
            for (int i = 0; i < 22; i++) scene.Ask(0, $"SET b {new string('v', 50_000)}");
            scene.Net.Run(1000);
        }
    }

    [Fact]
    public void A_replica_serves_the_true_change_in_place_of_a_damaged_one()
    {
        var scene = new LoggingCluster(replicas: 1);
        string start = scene.Now();
        scene.Ask(0, "SET b amount=1000");
        Flip(scene[0]);
        Assert.Equal("amount=1000", Assert.Single(scene.Read(start)).Call[2]);
    }

    [Fact]
    [Trait("length", "long")]
    public void A_file_that_stays_unreadable_becomes_a_gap()
    {
        var scene = new LoggingCluster(change: static options => options.ClusterCallTimeoutMs = 2000);
        string start = scene.Now();
        scene.Ask(0, "SET b 1");
        Rewrite(scene);
        scene[0].OnFileWork = static work =>
        {
            if (work is { Verb: FileVerb.Read, Path: First }) (work.Fault, work.Error) = (FileFault.Other, "Input/output error");
        };
        Assert.StartsWith("-TRYAGAIN", Range(scene, start), StringComparison.Ordinal);
        scene.Net.Run(30_000);
        Assert.StartsWith("-CHANGESLOST", Range(scene, start), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("length", "long")]
    public void The_oldest_position_passes_a_deleted_file_that_nobody_reads()
    {
        var scene = new LoggingCluster();
        scene.Net.Run(100);
        scene.Ask(0, "SET b 1");
        long stamp = Assert.Single(scene.Read()).Stamp;
        Rewrite(scene);
        scene[0].Disk.Remove(First);
        scene.Net.Run(13_000);
        Assert.StartsWith($"{stamp}-", scene.Info(2, "oldest_position"), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("length", "long")]
    public void A_purge_replaces_older_dumps_once_also_on_a_replica_that_was_down_and_creates_none()
    {
        var scene = new LoggingCluster(replicas: 1);
        scene.Ask(0, "SET b leaked");
        int[] members = [0, 3];
        foreach (int node in members) Assert.Equal(ShardedCluster.Ok, scene.Ask(node, "SAVE"));
        Assert.All(members, node => Assert.Contains("leaked", DumpOf(node), StringComparison.Ordinal));
        scene.Ask(0, "DEL b");
        scene[3].Kill();
        scene[1].Disk.Remove("dump.rdb");
        scene.Net.Run(100);
        long time = scene.Net.Time.Wall.Value;
        for (int i = 0; i < 3; i++) Assert.Equal(ShardedCluster.Ok, scene.Ask(i, $"CLUSTER CHANGES PURGE {time}"));
        scene[3].Boot();
        scene.Net.Run(7000);
        Assert.All(members, node => Assert.DoesNotContain("leaked", DumpOf(node), StringComparison.Ordinal));
        Assert.DoesNotContain("dump.rdb", scene[1].Disk.Keys);
        scene[3].Kill();
        scene[3].Boot();
        scene.Net.Run(2000);
        Assert.Contains("rdb_saves:0", scene.Ask(3, "INFO persistence"), StringComparison.Ordinal);

        string DumpOf(int node) => Encoding.Latin1.GetString(scene[node].Disk["dump.rdb"]);
    }

    [Theory]
    [InlineData(0, 86_400_000, 3_000)]
    [InlineData(0, -86_400_000, 3_000)]
    [InlineData(0, 86_400_000, 62_000)]
    [InlineData(3, 86_400_000, 62_000)]
    [Trait("length", "long")]
    public void A_jump_of_one_clock_changes_no_stamp_and_deletes_no_history(int node, long jumpMs, int durationMs)
    {
        var scene = new LoggingCluster(replicas: node / 3);
        scene.Ask(0, "INCR b");
        Rewrite(scene);
        foreach (long aheadMs in (long[])[jumpMs, 0])
        {
            scene[node].ClockAheadMs = aheadMs;
            scene.Net.Run(aheadMs == 0 ? 500 : durationMs);
            long time = scene.Net.Time.Wall.Value;
            scene.Ask(0, "INCR b");
            Assert.InRange(scene.Read()[^1].Stamp, time, time + 10);
        }

        Assert.Equal(3, scene.Read().Count);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void A_primary_that_starts_with_its_clock_far_ahead_takes_the_time_of_the_others(int restarted)
    {
        var scene = new LoggingCluster(change: static options => options.AppendFsync = AppendFsync.Always);
        scene.Ask(0, "INCR b");
        for (int i = 0; i < restarted; i++) scene[i].Kill();
        scene[0].ClockAheadMs = 86_400_000;
        for (int i = 0; i < restarted; i++) scene[i].Boot();
        if (restarted == 1) scene.Now();
        scene.Net.Run(3000);
        scene.Cluster.OwnerOf(0);
        long time = scene.Net.Time.Wall.Value;
        Assert.Equal(":2\r\n", scene.Ask(0, "INCR b"));
        Assert.InRange(scene.Read()[^1].Stamp, time - 2000, time + 10);
    }

    [Fact]
    [Trait("length", "long")]
    public void Stamps_follow_clocks_that_were_set_for_good()
    {
        var scene = new LoggingCluster();
        scene.Net.Hosts.ForEach(static host => host.ClockAheadMs = 600_000);
        scene.Net.Run(61_000);
        long time = scene[0].Time.Wall.Value;
        scene.Ask(0, "INCR b");
        Assert.InRange(scene.Read().Single().Stamp, time, time + 10);
    }

    private static string Range(LoggingCluster scene, string after) => scene.Ask(2, $"XRANGE {LoggingCluster.Stream} ({after} +");

    private static void Flip(NetHost host) => host.Disk[First][host.Disk[First].AsSpan().IndexOf("amount="u8) + "amount=".Length] ^= 8;

    private static void Rewrite(LoggingCluster scene)
    {
        scene.Ask(0, "BGREWRITEAOF");
        scene.Net.Run(1000);
    }

    private static void Restart(LoggingCluster scene)
    {
        scene[0].Connect().Run("SHUTDOWN");
        scene.Cluster.Until(() => !scene[0].IsUp);
        scene[0].Boot();
        scene.Net.Run(3000);
        scene.Cluster.OwnerOf(0);
    }
}
