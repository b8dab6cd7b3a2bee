using System;
using System.Linq;
using System.Text;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Replication;
using Hexad.Options;
using Hexad.Scripting;
using Hexad.Serving.Seam;
using Xunit;

namespace Hexad.Engine.Tests.Persistence;

public sealed class AofTests
{
    internal const string Folder = "appendonlydir/";
    internal const string Manifest = Folder + "appendonly.aof.manifest";
    internal const string Increment = Folder + "appendonly.aof.1.incr.aof";
    private readonly Family _family = new();

    [Fact]
    public void A_killed_node_finds_every_acknowledged_write()
    {
        NetHost node = Logging();
        Assert.Equal("file appendonly.aof.1.base.rdb seq 1 type b\nfile appendonly.aof.1.incr.aof seq 1 type i\n", Text(node, Manifest));
        Write(node);
        string data = Digest(node);
        _family.Reboot(node, orderly: false);
        Assert.Equal(data, Digest(node));
        Assert.Equal(":3\r\n", _family.Run(node, "INCRBY n 1"));
        _family.Reboot(node, orderly: true);
        Assert.Equal("$1\r\n3\r\n", _family.Run(node, "GET n"));
    }

    [Fact]
    public void A_write_that_waited_while_data_was_loaded_is_in_the_file()
    {
        NetHost node = Logging();
        _family.Run(node, "SET a 1");
        node.Kill();
        node.Boot();
        Assert.NotEqual(-1, _family.Net.RunUntil(() => node.Listens, 100));
        NetClient client = node.Connect();
        Assert.Equal("", client.Run("SET b 2"));
        _family.Net.Run(50);
        Assert.Equal("+OK\r\n", client.Read());
        _family.Reboot(node, orderly: false);
        Assert.Equal("$1\r\n2\r\n", _family.Run(node, "GET b"));
    }

    [Fact]
    public void Several_changes_of_one_call_are_a_transaction_and_databases_are_selected()
    {
        NetHost node = Logging();
        _family.Run(node, "MSET a 1 b 2");
        _family.Run(node, "EVAL redis.call('set','x','1')redis.call('set','y','2') 0");
        _family.Run(node, "SELECT 3");
        _family.Run(node, "LPUSH l 1");
        string commands = Text(node, Increment);
        Assert.Contains("$5\r\nMULTI\r\n*3\r\n$3\r\nset\r\n$1\r\nx\r\n", commands, StringComparison.Ordinal);
        Assert.EndsWith("$4\r\nEXEC\r\n*2\r\n$6\r\nSELECT\r\n$1\r\n3\r\n*3\r\n$5\r\nLPUSH\r\n$1\r\nl\r\n$1\r\n1\r\n", commands,
            StringComparison.Ordinal);
        _family.Run(node, "SELECT 4");
        _family.Run(node, "EVAL redis.call('set','x','1')redis.call('set','y','2') 0");
        Assert.Contains("$5\r\nMULTI\r\n*2\r\n$6\r\nSELECT\r\n$1\r\n4\r\n*3\r\n$3\r\nset\r\n$1\r\nx\r\n", Text(node, Increment),
            StringComparison.Ordinal);
        string data = Digest(node);
        _family.Reboot(node, orderly: false);
        Assert.Equal(data, Digest(node));
    }

    [Fact]
    public void Info_has_the_time_that_the_loop_spends_on_the_file()
    {
        NetHost node = Logging();
        node.TickNs = 3_000;
        _family.Run(node, "CONFIG RESETSTAT");
        Assert.Contains("\r\neventloop_duration_aof_sum:0\r\n", _family.Run(node, "INFO debug"), StringComparison.Ordinal);
        _family.Run(node, "SET a 1");
        Assert.Matches(@"\neventloop_duration_aof_sum:[1-9]\d*\r\n", _family.Run(node, "INFO debug"));
    }

    [Fact]
    public void A_base_of_commands_has_values_of_all_types_and_encodings()
    {
        NetHost node = Logging();
        _family.Run(node, "CONFIG SET aof-use-rdb-preamble no aof-timestamp-enabled yes");
        Write(node);
        for (int i = 0; i < 600; i++)
        {
            string text = i + new string('x', 70);
            foreach (string start in (string[])["RPUSH list", "SADD set", $"ZADD sorted {i}.5", $"HSET hash {i}"])
                _family.Run(node, $"{start} {text}");
        }

        foreach (string call in (string[])["SADD integers 1 -2 70000", "SADD members a 1", "ZADD scores 1.5 a -inf b 3 7",
            "HSET fields a 1 2 b", "HSET expiring a 1 b 2", "HPEXPIREAT expiring 1900000000000 FIELDS 1 a",
            "HPEXPIREAT hash 1900000000000 FIELDS 1 7",
            "PEXPIREAT list 1900000000000", "PEXPIREAT scores 1900000000000", "XGROUP CREATE s g 0", "SELECT 3", "SET other 1", "SELECT 0"])
            _family.Run(node, call);
        _family.Client(node).Call("FUNCTION", "LOAD", "#!lua name=lib\nredis.register_function('f', function() return 1 end)");
        _family.Run(node, "BGREWRITEAOF");
        _family.Net.Run(1000);
        Assert.Equal("file appendonly.aof.2.base.aof seq 2 type b\nfile appendonly.aof.2.incr.aof seq 2 type i\n", Text(node, Manifest));
        string commands = Text(node, Folder + "appendonly.aof.2.base.aof");
        Assert.StartsWith("#TS:", commands, StringComparison.Ordinal);
        Assert.Contains("*3\r\n$3\r\nSET\r\n$1\r\nn\r\n$1\r\n2\r\n", commands, StringComparison.Ordinal);
        string data = Digest(node);
        _family.Reboot(node, orderly: false);
        Assert.Equal(data, Digest(node));
        Assert.Equal(":1\r\n", _family.Run(node, "FCALL f 0"));
        Assert.Equal("*2\r\n:1900000000000\r\n:-1\r\n", _family.Run(node, "HPEXPIRETIME expiring FIELDS 2 a b"));
        Assert.Equal("*2\r\n:1900000000000\r\n:-1\r\n", _family.Run(node, "HPEXPIRETIME hash FIELDS 2 7 8"));
        Assert.Equal(":1900000000000\r\n", _family.Run(node, "PEXPIRETIME scores"));
        Assert.Equal("$6\r\nintset\r\n", _family.Run(node, "OBJECT ENCODING integers"));
    }

    [Fact]
    public void BGREWRITEAOF_says_whether_it_has_begun_also_without_an_append_only_file()
    {
        NetHost node = _family.Add(6379);
        _family.Run(node, "SET k v");
        Assert.Equal("+Background append only file rewriting started\r\n", _family.Client(node).Run("BGREWRITEAOF"));
        Assert.Equal("-ERR Background append only file rewriting already in progress\r\n", _family.Client(node).Run("BGREWRITEAOF"));
        _family.Net.Run(500);
        Assert.Contains("aof_rewrite_in_progress:0", _family.Run(node, "INFO persistence"), StringComparison.Ordinal);
        _family.Run(node, "CONFIG SET rdb-key-save-delay 100000");
        _family.Run(node, "BGSAVE");
        Assert.Equal("+Background append only file rewriting scheduled\r\n", _family.Client(node).Run("BGREWRITEAOF"));
        Assert.Contains("aof_rewrite_scheduled:1", _family.Run(node, "INFO persistence"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("BGREWRITEAOF", "+Background append only file rewriting scheduled\r\n")]
    [InlineData("CONFIG SET appendonly yes", "+OK\r\n")]
    public void A_rewrite_within_a_transaction_begins_after_it(string command, string reply)
    {
        NetHost node = _family.Add(6379, options =>
        {
            Options(options);
            options.AppendOnly = command == "BGREWRITEAOF";
        });
        _family.Net.Run(100);
        foreach (string call in (string[])["MULTI", "INCR n", command, "INCR n"]) _family.Run(node, call);
        string replies = _family.Run(node, "EXEC");
        _family.Net.Run(5);
        Assert.Equal($"*3\r\n:1\r\n{reply}:2\r\n", replies + _family.Client(node).Read());
        _family.Net.Run(500);
        Assert.Equal("+OK\r\n", _family.Run(node, "DEBUG LOADAOF"));
        Assert.Equal("$1\r\n2\r\n", _family.Run(node, "GET n"));
    }

    [Fact]
    public void It_is_enabled_and_disabled_while_the_node_runs()
    {
        NetHost node = _family.Add(6379, options =>
        {
            Options(options);
            options.AppendOnly = false;
        });
        Write(node);
        Assert.Equal("+OK\r\n", _family.Run(node, "CONFIG SET appendonly yes"));
        _family.Net.Run(500);
        _family.Run(node, "SET later 1");
        string data = Digest(node);
        Assert.Equal("+OK\r\n", _family.Run(node, "DEBUG LOADAOF"));
        Assert.Equal(data, Digest(node));
        Assert.Equal("+OK\r\n", _family.Run(node, "CONFIG SET appendonly no"));
        int length = node.Disk[Increment].Length;
        _family.Run(node, "SET last 1");
        Assert.Equal(length, node.Disk[Increment].Length);
    }

    [Fact]
    public void A_client_that_quits_after_a_write_gets_its_replies_when_the_write_is_in_the_file()
    {
        NetHost node = Logging();
        NetClient client = node.Connect();
        client.Send("SET a 1\r\nQUIT\r\n"u8.ToArray());
        Assert.Equal("", client.Read());
        _family.Net.Run(50);
        Assert.Equal("+OK\r\n+OK\r\n", client.Read());
    }

    [Fact]
    public void No_reply_is_ahead_of_a_slow_disk()
    {
        NetHost node = Logging();
        node.Node.State.Options.EnableDebugCommand = ProtectedAction.Yes;
        _family.Run(node, "DEBUG AOF-FLUSH-SLEEP 500000");
        NetClient client = node.Connect();
        Assert.Equal("", client.Run("SET a 1"));
        _family.Net.Run(400);
        Assert.Equal("", client.Read());
        _family.Net.Run(200);
        Assert.Equal("+OK\r\n", client.Read());
    }

    [Fact]
    public void The_sync_of_each_second_holds_up_no_reply()
    {
        NetHost node = Logging();
        node.Hanging = FileVerb.Sync;
        for (int i = 0; i < 30; i++)
        {
            Assert.Equal("+OK\r\n", _family.Run(node, "SET a 1"));
            _family.Net.Run(100);
        }

        Assert.Contains("aof_pending_bio_fsync:1", _family.Run(node, "INFO persistence"));
    }

    [Theory]
    [InlineData(AppendFsync.Always)]
    [InlineData(AppendFsync.EverySecond)]
    public void A_disk_that_fills_up_refuses_writes_with_an_error_and_disconnects_nobody(AppendFsync policy)
    {
        NetHost node = Logging();
        _family.Run(node, policy == AppendFsync.Always ? "CONFIG SET appendfsync always" : "CONFIG SET appendfsync everysec");
        node.DiskBytes = 500_000;
        string value = new('x', 10_000);
        string reply = "+OK\r\n";
        int written = 0;
        for (; reply == "+OK\r\n" && written < 1000; written++) reply = _family.Run(node, $"SET k{written} {value}");
        const string Refusal = "-MISCONF Errors writing to the AOF file: No space left on device\r\n";
        Assert.Equal(Refusal, reply);
        // As Redis: health checks fail, too.
        Assert.Equal(Refusal, _family.Run(node, "PING"));
        Assert.Equal($"$10000\r\n{value}\r\n", _family.Run(node, "GET k0"));
        _family.Net.Run(3000);
        Assert.Equal(Refusal, _family.Run(node, "DEL k0"));
        const string Script = "return redis.call('set', KEYS[1], 1)";
        Assert.StartsWith("-MISCONF", node.Connect().Call("EVAL", Script, "1", "new"), StringComparison.Ordinal);
        node.DiskBytes = long.MaxValue;
        _family.Net.Run(1100);
        Assert.Equal("+PONG\r\n", _family.Run(node, "PING"));
        Assert.Equal("+OK\r\n", _family.Run(node, "SET later 1"));
        _family.Reboot(node, orderly: false);
        Assert.Equal($":{written}\r\n", _family.Run(node, "DBSIZE"));
    }

    [Fact]
    public void A_write_that_finds_the_disk_full_is_not_acknowledged()
    {
        NetHost node = Logging();
        _family.Run(node, "SET a 1");
        node.WriteFault = "No space left on device";
        NetClient writer = node.Connect();
        Assert.Equal("", writer.Run("SET lost 1"));
        _family.Net.Run(50);
        Assert.Equal("", writer.Read());
        Assert.StartsWith("-MISCONF Errors writing to the AOF file", node.Connect().Run("SET b 1"), StringComparison.Ordinal);
        Assert.Equal("$1\r\n1\r\n", node.Connect().Run("GET a"));
        node.WriteFault = null;
        _family.Net.Run(3000);
        NetClient again = node.Connect();
        Assert.Equal("", again.Run("SET b 1"));
        _family.Net.Run(50);
        Assert.Equal("+OK\r\n", again.Read());
        string data = Digest(node);
        _family.Reboot(node, orderly: false);
        Assert.Equal(data, Digest(node));
    }

    [Fact]
    public void A_node_sleeps_while_a_full_disk_keeps_it_from_the_sync_of_each_second()
    {
        NetHost node = Logging();
        _family.Run(node, "CONFIG SET appendfsync everysec");
        _family.Net.Run(3000);
        _family.Run(node, "SET synced 1");
        _family.Run(node, "SET unsynced 1");
        node.WriteFault = "No space left on device";
        node.Connect().Run("SET refused 1");
        _family.Net.Run(3000);
        Assert.True(node.Node.NextWake >= _family.Net.Time.Monotonic);

        node.WriteFault = null;
        _family.Net.Run(3000);
        Assert.Equal("+OK\r\n", _family.Run(node, "SET later 1"));
        _family.Net.Run(3000);
        _family.Reboot(node, orderly: false);
        Assert.Equal(":3\r\n", _family.Run(node, "EXISTS synced unsynced later"));
    }

    [Fact]
    public void A_replica_writes_a_file_too_and_waits_tell_who_has_what()
    {
        NetHost primary = Logging();
        NetHost replica = _family.Add(6380, Options);
        _family.Follow(replica, primary);
        Write(primary);
        _family.Net.Run(3000);
        Assert.Equal("+OK\r\n", _family.Run(primary, "SET last 1"));
        Assert.Equal("*2\r\n:1\r\n:1\r\n", _family.Run(primary, "WAITAOF 1 1 0"));
        string data = Digest(primary);
        Assert.Equal(data, Digest(replica));
        _family.Reboot(replica, orderly: false);
        Assert.Equal(data, Digest(replica));
    }

    // The next rewrite waited for two seconds, as after an error of the disk. Until then, the file had nothing of the new data.
    [Fact]
    public void A_rewrite_that_a_full_synchronization_has_cancelled_is_followed_by_the_next_at_once()
    {
        NetHost primary = Logging();
        Write(primary);
        NetHost replica = _family.Add(6380, Options);
        _family.Run(replica, "SET old 1");
        _family.Run(replica, "CONFIG SET rdb-key-save-delay 10000000");
        _family.Run(replica, "BGREWRITEAOF");
        _family.Follow(replica, primary);
        AwaitSame(replica, primary);
        _family.Run(replica, "CONFIG SET rdb-key-save-delay 0");
        _family.Net.Run(500);
        Assert.Contains(replica.Lines, static line => line.Contains("Cancelling the AOF rewrite", StringComparison.Ordinal));
        _family.Reboot(replica, orderly: false);
        Assert.Equal(Digest(primary), Digest(replica));
    }

    [Fact]
    public void WAITAOF_waits_for_the_first_base()
    {
        NetHost node = _family.Add(6379, static options => options.RdbKeySaveDelayUs = 10_000_000);
        Write(node);
        Assert.Equal("+OK\r\n", _family.Run(node, "CONFIG SET appendonly yes"));
        NetClient client = node.Connect();
        client.Run("SET a 1");
        _family.Net.Run(50);
        client.Read();
        Assert.Equal("", client.Run("WAITAOF 1 0 0"));
        _family.Net.Run(3000);
        Assert.Equal("", client.Read());
        _family.Run(node, "CONFIG SET rdb-key-save-delay 0");
        _family.Net.Run(3000);
        Assert.Equal("*2\r\n:1\r\n:0\r\n", client.Read());
    }

    [Fact]
    public void What_was_written_before_appendfsync_always_is_synced_too()
    {
        (NetHost node, NetClient client) = WaitingForSync();
        _family.Run(node, "CONFIG SET appendfsync always");
        _family.Net.Run(50);
        Assert.Equal("*2\r\n:1\r\n:0\r\n", client.Read());
    }

    [Fact]
    public void WAITAOF_fails_when_the_file_is_disabled()
    {
        (NetHost node, NetClient client) = WaitingForSync();
        _family.Run(node, "CONFIG SET appendonly no");
        Assert.Equal("-ERR WAITAOF cannot be used when numlocal is set but appendonly is disabled.\r\n", client.Read());
    }

    [Theory]
    [InlineData(false, "", 1, 1)]
    [InlineData(true, "", 1, 1)]
    [InlineData(false, "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$5\r\nother\r\n", 2, 0)]
    public void A_killed_replica_continues_where_its_file_ends_unless_another_server_wrote_to_it(
        bool isRewritten, string appended, int fullSyncs, int partialSyncs)
    {
        NetHost primary = Logging();
        NetHost replica = _family.Add(6380, Options);
        _family.Follow(replica, primary);
        Write(primary);
        AwaitSame(replica, primary);
        if (isRewritten) _family.Run(replica, "BGREWRITEAOF");
        _family.Net.Run(1000);
        replica.Kill();
        string last = replica.Disk.Keys.Where(static path => path.EndsWith(".incr.aof", StringComparison.Ordinal)).Max()!;
        replica.Disk[last] = [.. replica.Disk[last], .. Encoding.ASCII.GetBytes(appended)];
        _family.Reboot(replica, orderly: false);
        _family.Run(primary, "SET meanwhile 1");
        _family.Follow(replica, primary);
        AwaitSame(replica, primary);
        Assert.Equal((fullSyncs, partialSyncs), (primary.Node.State.Statistics.FullSyncs, primary.Node.State.Statistics.PartialSyncs));
    }

    [Fact]
    public void Replicas_continue_after_a_restart_of_their_primary()
    {
        NetHost primary = Logging();
        NetHost replica = _family.Add(6380, Options);
        _family.Follow(replica, primary);
        Write(primary);
        _family.Net.Run(15_000);
        _family.Reboot(primary, orderly: true);
        _family.AwaitUp(replica);
        _family.Run(primary, "SET later 1");
        AwaitSame(replica, primary);
        Assert.Equal((0, 1), (primary.Node.State.Statistics.FullSyncs, primary.Node.State.Statistics.PartialSyncs));
    }

    [Fact]
    public void After_an_older_dump_has_been_loaded_the_files_have_its_data()
    {
        NetHost node = Logging();
        _family.Run(node, "SET k old");
        _family.Run(node, "SAVE");
        _family.Run(node, "SET k new");
        Assert.Equal("+OK\r\n", _family.Run(node, "DEBUG RELOAD NOSAVE"));
        _family.Net.Run(500);
        _family.Reboot(node, orderly: false);
        Assert.Equal("$3\r\nold\r\n", _family.Run(node, "GET k"));
    }

    internal static void Options(NodeOptions options)
    {
        options.AppendOnly = true;
        options.Save = Nothing;
        options.EnableDebugCommand = ProtectedAction.Yes;
    }

    private static SaveRules Nothing
    {
        get
        {
            Assert.Null(SaveRules.TryParse([""], null, OptionSource.FileFirst, out SaveRules rules));
            return rules;
        }
    }

    private void AwaitSame(NetHost replica, NetHost primary)
    {
        Assert.NotEqual(-1, _family.Net.RunUntil(() => replica.Node.Replication.Offset == primary.Node.Replication.Offset, 20_000));
        Assert.Equal(Digest(primary), Digest(replica));
    }

    private string Digest(NetHost node) => _family.Run(node, "DEBUG DIGEST");

    internal static string Text(NetHost node, string path) => Encoding.Latin1.GetString(node.Disk[path]);

    // A client that waits for a sync which appendfsync no does not bring.
    private (NetHost Node, NetClient Client) WaitingForSync()
    {
        NetHost node = Logging();
        _family.Run(node, "CONFIG SET appendfsync no");
        NetClient client = node.Connect();
        client.Run("SET a 1");
        _family.Net.Run(50);
        client.Read();
        Assert.Equal("", client.Run("WAITAOF 1 0 0"));
        return (node, client);
    }

    private NetHost Logging() => Logging(_family);

    internal static NetHost Logging(Family family)
    {
        NetHost node = family.Add(6379, Options);
        family.Net.Run(100);
        return node;
    }

    private void Write(NetHost node)
    {
        _family.Run(node, "SET k v EX 1000");
        _family.Run(node, "RPUSH l a b c");
        _family.Run(node, "SPOP l");
        _family.Run(node, "INCRBY n 2");
        _family.Run(node, "XADD s * f v");
        _family.Run(node, "MSET a 1 b 2");
    }
}
