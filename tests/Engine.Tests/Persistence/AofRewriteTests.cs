using System;
using System.Linq;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Replication;
using Hexad.Serving.Seam;
using Xunit;
using static Hexad.Engine.Tests.Persistence.AofTests;

namespace Hexad.Engine.Tests.Persistence;

/// <summary>Rewriting the append-only file.</summary>
public sealed class AofRewriteTests
{
    private readonly Family _family = new();

    /// <summary>A rewrite of little data ends before the manifest that it began with is on disk.</summary>
    [Fact]
    public void The_files_that_the_manifest_names_are_there_at_any_time_of_a_rewrite()
    {
        NetHost node = Logging();
        _family.Run(node, "SET a 1");
        node.ReplaceMs = 50;
        _family.Run(node, "BGREWRITEAOF");
        for (int ms = 0; ms < 300; ms++)
        {
            _family.Net.Run(1);
            foreach (string line in Text(node, Manifest).Split('\n', StringSplitOptions.RemoveEmptyEntries))
                if (!line.EndsWith('h')) Assert.Contains(Folder + line.Split(' ')[1], node.Disk.Keys);
        }

        Assert.StartsWith("file appendonly.aof.2.base.rdb", Text(node, Manifest), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1, 30)]
    [InlineData(30, 1)]
    public void The_directory_does_not_change_after_INFO_has_shown_the_end_of_a_rewrite(int deleteMs, int replaceMs)
    {
        NetHost node = Logging();
        _family.Run(node, "SET a 1");
        (node.DeleteMs, node.ReplaceMs) = (deleteMs, replaceMs);
        NetClient client = _family.Client(node);
        client.Run("BGREWRITEAOF");
        bool IsOver() => client.Run("INFO persistence").Contains("aof_rewrite_in_progress:0", StringComparison.Ordinal);
        Assert.True(_family.Net.RunUntil(IsOver, 1000) >= 0);
        Assert.Equal("file appendonly.aof.2.base.rdb seq 2 type b\nfile appendonly.aof.2.incr.aof seq 2 type i\n", Text(node, Manifest));
        string[] files = [.. node.Disk.Keys.Order()];
        _family.Net.Run(200);
        Assert.Equal(files, node.Disk.Keys.Order());
    }

    [Fact]
    public void A_first_base_is_over_when_WAITAOF_counts_it_although_files_of_an_earlier_log_remain()
    {
        NetHost node = Logging();
        _family.Run(node, "CONFIG SET appendonly no");
        node.DeleteMs = 300;
        _family.Run(node, "CONFIG SET appendonly yes");
        NetClient client = _family.Client(node);
        client.Run("SET a 1");
        string reply = client.Run("WAITAOF 1 0 0");
        Assert.True(_family.Net.RunUntil(() => (reply += client.Read()).Length > 0, 3000) >= 0);
        Assert.Equal("*2\r\n:1\r\n:0\r\n", reply);
        Assert.Contains("aof_rewrite_in_progress:0", client.Run("INFO persistence"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_rewrite_makes_the_files_short_and_keeps_what_is_written_meanwhile()
    {
        NetHost node = Logging();
        for (int i = 0; i < 100; i++) _family.Run(node, "INCR n");
        Assert.Equal("+Background append only file rewriting started\r\n", _family.Run(node, "BGREWRITEAOF"));
        Assert.Equal(":101\r\n", _family.Run(node, "INCR n"));
        _family.Net.Run(500);
        Assert.Equal("file appendonly.aof.2.base.rdb seq 2 type b\nfile appendonly.aof.2.incr.aof seq 2 type i\n", Text(node, Manifest));
        Assert.DoesNotContain(Increment, node.Disk.Keys);
        _family.Reboot(node, orderly: false);
        Assert.Equal("$3\r\n101\r\n", _family.Run(node, "GET n"));
    }

    [Fact]
    public void Files_that_a_rewrite_has_replaced_are_kept_if_wanted_and_removed_later()
    {
        NetHost node = Logging();
        _family.Run(node, "CONFIG SET aof-disable-auto-gc yes");
        for (int i = 0; i < 2; i++)
        {
            _family.Run(node, "INCR n");
            _family.Run(node, "BGREWRITEAOF");
            _family.Net.Run(500);
        }

        const string Rest = "file appendonly.aof.3.base.rdb seq 3 type b\n{0}file appendonly.aof.3.incr.aof seq 3 type i\n";
        Assert.Equal(
            Rest.Replace("{0}", "file appendonly.aof.2.incr.aof seq 2 type h\nfile appendonly.aof.2.base.rdb seq 2 type h\n" +
                "file appendonly.aof.1.incr.aof seq 1 type h\nfile appendonly.aof.1.base.rdb seq 1 type h\n", StringComparison.Ordinal),
            Text(node, Manifest));
        Assert.Contains(Increment, node.Disk.Keys);
        _family.Run(node, "CONFIG SET aof-disable-auto-gc no");
        _family.Net.Run(50);
        Assert.Equal(Rest.Replace("{0}", "", StringComparison.Ordinal), Text(node, Manifest));
        Assert.DoesNotContain(Increment, node.Disk.Keys);
        _family.Reboot(node, orderly: false);
        Assert.Equal("$1\r\n2\r\n", _family.Run(node, "GET n"));
    }

    [Fact]
    public void Deleting_the_old_files_after_a_rewrite_holds_up_no_reply()
    {
        NetHost node = Logging();
        node.Hanging = FileVerb.Delete;
        _family.Run(node, "BGREWRITEAOF");
        _family.Net.Run(1000);
        Assert.Contains("aof_rewrites:2\r\n", _family.Run(node, "INFO persistence"));
        Assert.Equal("+OK\r\n", _family.Run(node, "SET a 1"));
    }

    [Fact]
    public void A_file_that_is_still_to_be_deleted_gives_no_other_its_name()
    {
        NetHost node = Logging();
        _family.Run(node, "SET a 1");
        node.DeleteMs = 50;
        _family.Run(node, "CONFIG SET appendonly no");
        _family.Run(node, "BGREWRITEAOF");
        _family.Net.Run(30);
        _family.Run(node, "CONFIG SET appendonly yes");
        _family.Net.Run(30);
        _family.Run(node, "SET b 2");
        _family.Net.Run(500);
        _family.Reboot(node, orderly: false);
        Assert.Equal("*2\r\n$1\r\n1\r\n$1\r\n2\r\n", _family.Run(node, "MGET a b"));
    }

    [Fact]
    public void Old_files_that_a_killed_node_has_left_are_deleted_after_its_next_start()
    {
        NetHost node = Logging();
        node.DeleteMs = 1000;
        _family.Run(node, "BGREWRITEAOF");
        _family.Net.Run(100);
        Assert.Contains(Increment, node.Disk.Keys);
        node.DeleteMs = 1;
        _family.Reboot(node, orderly: false);
        _family.Net.Run(100);
        Assert.DoesNotContain(Increment, node.Disk.Keys);
        Assert.Equal("file appendonly.aof.2.base.rdb seq 2 type b\nfile appendonly.aof.2.incr.aof seq 2 type i\n", Text(node, Manifest));
    }

    /// <summary>The base of the old data is complete, and the manifest with it is on its way.</summary>
    [Fact]
    public void A_rewrite_that_ends_while_the_data_is_replaced_lets_no_write_pass_before_the_next_base()
    {
        NetHost node = Logging();
        _family.Run(node, "SAVE");
        for (int ms = 1; ms < 40; ms++)
        {
            _family.Run(node, "CONFIG SET appendfsync always");
            node.ReplaceMs = 20;
            _family.Run(node, "BGREWRITEAOF");
            _family.Net.Run(ms);
            Assert.Equal("+OK\r\n", _family.Run(node, "DEBUG RELOAD NOSAVE"));
            Assert.Equal("+OK\r\n", _family.Run(node, $"SET a {ms}"));
            node.ReplaceMs = 1;
            _family.Reboot(node, orderly: false);
            Assert.Equal($"{ms}\r\n", _family.Run(node, "GET a")[^(ms < 10 ? 3 : 4)..]);
        }
    }

    [Fact]
    public void A_rewrite_that_cannot_create_its_file_fails_and_the_present_one_goes_on()
    {
        NetHost node = Logging();
        node.WriteFault = "Permission denied";
        _family.Run(node, "BGREWRITEAOF");
        _family.Net.Run(5);
        node.WriteFault = null;
        Assert.Equal("+OK\r\n", _family.Run(node, "SET a 1"));
        Assert.Contains("aof_last_bgrewrite_status:err\r\n", _family.Run(node, "INFO persistence"));
        _family.Reboot(node, orderly: false);
        Assert.Equal("$1\r\n1\r\n", _family.Run(node, "GET a"));
    }

    [Fact]
    public void What_was_written_before_the_second_attempt_is_not_repeated_after_it()
    {
        NetHost node = Logging();
        _family.Run(node, "CONFIG SET appendonly no");
        (node.WriteFault, node.Failing) = ("Input/output error", FileVerb.Rename);
        NetClient client = node.Connect();
        client.Run("CONFIG SET appendonly yes");
        int acknowledged = 0;
        for (int i = 0; i < 3000; i++)
        {
            if (i == 500) node.WriteFault = null;
            string replies = client.Run("INCR n");
            _family.Net.Run(1);
            acknowledged += (replies + client.Read()).Split("\r\n").Count(static reply => reply.StartsWith(':'));
        }

        _family.Net.Run(10);
        acknowledged += client.Read().AsSpan().Count(':');
        Assert.InRange(acknowledged, 1, 2999);
        Assert.Contains("aof_last_bgrewrite_status:ok\r\n", _family.Run(node, "INFO persistence"));
        _family.Reboot(node, orderly: false);
        Assert.EndsWith($"\n{acknowledged}\r\n", _family.Run(node, "GET n"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_node_that_refuses_writes_tries_again_within_seconds_however_often_it_has_failed()
    {
        NetHost node = Logging();
        _family.Run(node, "CONFIG SET appendonly no");
        (node.WriteFault, node.Failing) = ("Input/output error", FileVerb.Rename);
        _family.Run(node, "CONFIG SET appendonly yes");
        _family.Net.Run(35_000);
        node.WriteFault = null;
        _family.Net.Run(6000);
        Assert.Equal("+OK\r\n", _family.Run(node, "SET a 1"));
    }

    [Fact]
    public void The_rewrite_that_would_mend_the_log_follows_a_snapshot_that_has_overtaken_it()
    {
        NetHost node = Logging();
        node.ReplaceFault = FileFault.Other;
        _family.Run(node, "BGREWRITEAOF");
        _family.Net.Run(100);
        (node.ReplaceFault, node.SyncMs) = (FileFault.None, 20);
        Assert.StartsWith("-MISCONF", _family.Run(node, "SET a 1"), StringComparison.Ordinal);
        Assert.True(_family.Net.RunUntil(() => node.Node.Storage.Aof.IsRewriting, 5000) >= 0);
        node.Connect().Run("SAVE");
        _family.Net.Run(3000);
        Assert.Equal("+OK\r\n", _family.Run(node, "SET a 1"));
    }

    [Fact]
    public void A_rewrite_waits_until_DEBUG_RELOAD_has_loaded_all_data()
    {
        NetHost node = Logging();
        for (int i = 0; i < 20; i++) _family.Run(node, $"SET {i} 1");
        _family.Run(node, "CONFIG SET key-load-delay 10000");
        NetClient client = node.Connect();
        client.Run("DEBUG RELOAD");
        Assert.Equal("+Background append only file rewriting scheduled\r\n", _family.Run(node, "BGREWRITEAOF"));
        _family.Net.Run(2000);
        Assert.Equal("+OK\r\n", client.Read());
        Assert.Contains("aof_rewrites:2\r\n", _family.Run(node, "INFO persistence"));
        _family.Reboot(node, orderly: false);
        Assert.Equal(":20\r\n", _family.Run(node, "DBSIZE"));
    }

    [Fact]
    public void DEBUG_LOADAOF_waits_for_a_rewrite()
    {
        NetHost node = Logging();
        _family.Run(node, "SET a 1");
        _family.Run(node, "CONFIG SET rdb-key-save-delay 1000000");
        _family.Run(node, "BGREWRITEAOF");
        NetClient client = node.Connect();
        client.Run("DEBUG LOADAOF");
        _family.Net.Run(500);
        Assert.Equal("", client.Read());
        _family.Run(node, "CONFIG SET rdb-key-save-delay 0");
        _family.Net.Run(2000);
        Assert.Equal("+OK\r\n", client.Read());
        Assert.Equal("$1\r\n1\r\n", _family.Run(node, "GET a"));
    }

    private NetHost Logging() => AofTests.Logging(_family);
}
