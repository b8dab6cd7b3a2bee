using System;
using System.Globalization;
using System.Text;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Replication;
using Hexad.Options;
using Hexad.Serving;
using Xunit;

namespace Hexad.Engine.Tests.Persistence;

public sealed class PersistenceTests
{
    private const string File = "dump.rdb";
    private readonly Family _family = new();

    [Fact]
    public void Save_answers_when_the_file_is_whole_and_a_restart_finds_the_data()
    {
        NetHost node = _family.Add(6379, options => options.Save = Rules(""));
        _family.Run(node, "SET k v");
        _family.Run(node, "SET e v PX 100000");
        _family.Run(node, "SET n 42");
        Assert.Equal("", _family.Client(node).Run("SAVE"));
        Assert.False(node.Disk.ContainsKey(File));
        _family.Net.Run(100);
        Assert.Equal("+OK\r\n", _family.Client(node).Read());
        string data = Family.Data(node);
        Assert.Equal([File], node.Disk.Keys);
        _family.Reboot(node, orderly: false);
        Assert.Equal(data, Family.Data(node));
    }

    [Theory]
    [InlineData("yes", 3)]
    [InlineData("no", 1)]
    public void A_large_file_is_flushed_to_disk_in_steps(string option, int syncs)
    {
        NetHost node = _family.Add(6379, options => options.Save = Rules(""));
        _family.Run(node, "CONFIG SET rdbcompression no rdb-save-incremental-fsync " + option);
        for (int i = 0; i < 10; i++) _family.Run(node, $"SETRANGE key:{i} 999999 x");
        _family.Run(node, "SAVE");
        _family.Net.Run(100);
        Assert.Equal(syncs, node.Syncs);
    }

    [Fact]
    public void What_is_changed_while_saving_is_not_in_the_file()
    {
        NetHost node = _family.Add(6379, options => options.Save = Rules(""));
        for (int i = 0; i < 1000; i++) _family.Run(node, $"SET key:{i} old");
        string data = Family.Data(node);
        Assert.StartsWith("+Background saving started", _family.Run(node, "BGSAVE"), StringComparison.Ordinal);
        for (int i = 0; i < 1000; i++) _family.Run(node, i % 2 == 0 ? $"SET key:{i} new" : $"DEL key:{i}");
        _family.Net.Run(1000);
        Assert.Contains("rdb_last_bgsave_status:ok", _family.Run(node, "INFO persistence"), StringComparison.Ordinal);
        _family.Reboot(node, orderly: false);
        Assert.Equal(data, Family.Data(node));
    }

    [Fact]
    public void Writes_during_DEBUG_RELOAD_wait_for_its_end()
    {
        NetHost node = _family.Add(6379, options => options.EnableDebugCommand = ProtectedAction.Yes);
        NetHost replica = _family.Add(6380, options => options.EnableDebugCommand = ProtectedAction.Yes);
        _family.Follow(replica, node);
        for (int i = 0; i < 100; i++) _family.Run(node, $"SET key:{i} {i}");
        Assert.Equal("", _family.Client(node).Run("DEBUG RELOAD"));
        NetClient writer = node.Connect();
        Assert.Equal("", writer.Run("SET during 1"));
        _family.Net.Run(200);
        Assert.Equal("+OK\r\n", _family.Client(node).Read());
        Assert.Equal("+OK\r\n", writer.Read());
        Assert.Equal(":101\r\n", writer.Run("DBSIZE"));
        Assert.Equal("", _family.Client(replica).Run("DEBUG RELOAD"));
        writer.Run("SET more 1");
        _family.Net.Run(200);
        Assert.Equal("+OK\r\n", _family.Client(replica).Read());
        _family.AwaitSame(replica, node);
    }

    [Fact]
    public void DEBUG_RELOAD_waits_for_a_snapshot_that_is_being_written()
    {
        NetHost node = _family.Add(6379, options => options.EnableDebugCommand = ProtectedAction.Yes);
        _family.Run(node, "SET k old");
        _family.Run(node, "BGSAVE");
        _family.Run(node, "SET k new");
        Assert.Equal("+OK\r\n", _family.Run(node, "DEBUG RELOAD"));
        Assert.Equal("$3\r\nnew\r\n", _family.Run(node, "GET k"));
    }

    [Fact]
    public void DEBUG_RELOAD_merges_a_dump_with_the_present_data()
    {
        const string Refusal = "-ERR Error trying to load the RDB dump, check server logs.\r\n";
        NetHost node = _family.Add(6379, options => options.EnableDebugCommand = ProtectedAction.Yes);
        _family.Run(node, "MSET a old b old");
        _family.Run(node, "SAVE");
        _family.Run(node, "SET a new");
        _family.Run(node, "SET c new");
        Assert.Equal(Refusal, _family.Run(node, "DEBUG RELOAD NOSAVE NOFLUSH"));
        Assert.Equal("$3\r\nnew\r\n", _family.Run(node, "GET a"));
        Assert.Equal("+OK\r\n", _family.Run(node, "DEBUG RELOAD NOSAVE NOFLUSH MERGE"));
        Assert.Equal("*3\r\n$3\r\nold\r\n$3\r\nold\r\n$3\r\nnew\r\n", _family.Run(node, "MGET a b c"));
        Assert.Equal("-ERR DEBUG RELOAD only supports the MERGE, NOFLUSH and NOSAVE options.\r\n", _family.Run(node, "DEBUG RELOAD FAST"));
    }

    [Fact]
    public void A_save_within_a_transaction_begins_after_it()
    {
        NetHost node = _family.Add(6379, options => options.Save = Rules(""));
        foreach (string call in (string[])["MULTI", "INCR n", "BGSAVE", "INCR n"]) _family.Run(node, call);
        Assert.Equal("*3\r\n:1\r\n+Background saving scheduled\r\n:2\r\n", _family.Run(node, "EXEC"));
        _family.Net.Run(1000);
        _family.Reboot(node, orderly: false);
        Assert.Equal("$1\r\n2\r\n", _family.Run(node, "GET n"));
    }

    [Fact]
    public void Loading_the_file_again_does_not_cause_a_save()
    {
        NetHost node = _family.Add(6379, options =>
        {
            options.Save = Rules("3600 1");
            options.EnableDebugCommand = ProtectedAction.Yes;
        });
        _family.Run(node, "SET a 1");
        _family.Run(node, "SAVE");
        node.Lines.Clear();
        Assert.Equal("+OK\r\n", _family.Run(node, "DEBUG RELOAD NOSAVE"));
        _family.Net.Run(500);
        Assert.DoesNotContain(node.Lines, line => line.Contains("Background saving", StringComparison.Ordinal));
    }

    [Fact]
    public void Save_points_save_by_themselves()
    {
        NetHost node = _family.Add(6379, options => options.Save = Rules("2 3"));
        _family.Run(node, "SET a 1");
        _family.Run(node, "SET b 1");
        _family.Net.Run(3000);
        Assert.False(node.Disk.ContainsKey(File));
        _family.Run(node, "SET c 1");
        _family.Net.Run(300);
        Assert.True(node.Disk.ContainsKey(File));
        Assert.Contains("rdb_changes_since_last_save:0", _family.Run(node, "INFO persistence"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_disk_that_fails_stops_writes_until_a_save_works_again()
    {
        NetHost node = _family.Add(6379, options => options.Save = Rules("3600 1"));
        _family.Run(node, "SET a 1");
        node.WriteFault = "No space left on device";
        Assert.StartsWith("-ERR ", _family.Run(node, "SAVE"), StringComparison.Ordinal);
        _family.Net.Run(300);
        Assert.StartsWith("-MISCONF", _family.Run(node, "SET a 2"), StringComparison.Ordinal);
        Assert.Equal("$1\r\n1\r\n", _family.Run(node, "GET a"));
        node.WriteFault = null;
        Assert.Equal("+OK\r\n", _family.Run(node, "SAVE"));
        _family.Net.Run(300);
        Assert.Equal("+OK\r\n", _family.Run(node, "SET a 2"));
    }

    [Fact]
    public void Flushall_gives_up_the_save_that_is_on_its_way()
    {
        NetHost node = _family.Add(6379, options => options.Save = Rules(""));
        for (int i = 0; i < 1000; i++) _family.Run(node, $"SET key:{i} v");
        _family.Run(node, "BGSAVE");
        _family.Run(node, "FLUSHALL");
        _family.Net.Run(1000);
        Assert.False(node.Disk.ContainsKey(File));
        Assert.Contains("rdb_bgsave_in_progress:0", _family.Run(node, "INFO persistence"), StringComparison.Ordinal);
        Assert.StartsWith("+Background", _family.Run(node, "BGSAVE"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_save_that_flushall_gave_up_is_not_one_that_failed()
    {
        NetHost node = _family.Add(6379, options => options.Save = Rules("3600 1"));
        for (int i = 0; i < 1000; i++) _family.Run(node, $"SET key:{i} v");
        _family.Run(node, "BGSAVE");
        Assert.Equal("+OK\r\n", _family.Run(node, "FLUSHALL"));
        Assert.Contains("rdb_last_bgsave_status:ok", _family.Run(node, "INFO persistence"), StringComparison.Ordinal);
        Assert.Equal("+OK\r\n", _family.Run(node, "SET a 1"));
    }

    [Fact]
    public void Two_saves_at_once_are_refused_and_may_be_scheduled()
    {
        NetHost node = _family.Add(6379, options => options.Save = Rules(""));
        NetClient client = _family.Client(node);
        client.Run("SET a 1");
        Assert.StartsWith("+Background saving started", client.Run("BGSAVE"), StringComparison.Ordinal);
        Assert.Equal("-ERR Background save already in progress\r\n", client.Run("BGSAVE"));
        Assert.Equal("-ERR Background save already in progress\r\n", client.Run("SAVE"));
        Assert.Equal("+Background saving scheduled\r\n", client.Run("BGSAVE SCHEDULE"));
        Assert.Equal("-ERR syntax error\r\n", client.Run("BGSAVE NOW"));
        _family.Net.Run(1000);
        Assert.Contains("rdb_saves:2", _family.Run(node, "INFO persistence"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_save_is_in_progress_until_the_file_has_its_name()
    {
        NetHost node = _family.Add(6379, options => options.Save = Rules(""));
        NetClient client = _family.Client(node);
        client.Run("SET a 1");
        client.Run("BGSAVE");
        int looks = 0;
        while (!client.Run("INFO persistence").Contains("rdb_bgsave_in_progress:0", StringComparison.Ordinal))
        {
            Assert.True(looks++ < 1000);
            _family.Net.Run(1);
        }

        Assert.True(node.Disk.ContainsKey(File));
        Assert.True(looks > 0);
    }

    [Fact]
    public void Shutdown_saves_when_there_are_save_points()
    {
        NetHost node = _family.Add(6379, options => options.Save = Rules("3600 1"));
        _family.Run(node, "SET a 1");
        _family.Reboot(node, orderly: true);
        Assert.Equal("$1\r\n1\r\n", _family.Run(node, "GET a"));
    }

    [Fact]
    public void A_bad_file_stops_the_start_with_the_reason()
    {
        NetHost node = _family.Add(6379);
        node.Disk[File] = Encoding.ASCII.GetBytes("REDIS0099 nonsense");
        node.Kill();
        node.Boot();
        _family.Net.Run(5);
        Assert.Equal(1, node.ExitCode);
        Assert.Contains(node.Lines, line => line.Contains("Can't handle RDB format version 99", StringComparison.Ordinal));
    }

    [Fact]
    public void While_data_is_loaded_only_few_commands_are_answered()
    {
        NetHost node = _family.Net.Add(6379, options => options.ClusterEnabled = false);
        node.ReadMs = 300;
        Assert.NotEqual(-1, _family.Net.RunUntil(() => node.Listens && node.Node.Serving.Pause.Scope == PauseScope.None, 1000));
        NetClient client = node.Connect();
        Assert.StartsWith("-LOADING", client.Run("GET k"), StringComparison.Ordinal);
        Assert.StartsWith("$", client.Run("INFO"), StringComparison.Ordinal);
        _family.Net.Run(1000);
        Assert.Equal("$-1\r\n", client.Run("GET k"));
    }

    [Fact]
    public void Clients_do_not_notice_that_little_data_is_loaded()
    {
        NetHost node = _family.Net.Add(6379, options => options.ClusterEnabled = false);
        Assert.NotEqual(-1, _family.Net.RunUntil(() => node.Listens, 100));
        NetClient client = node.Connect();
        Assert.Equal("", client.Run("GET k"));
        _family.Net.Run(10);
        Assert.Equal("$-1\r\n", client.Read());
    }

    [Fact]
    public void A_snapshot_captures_few_keys_at_once()
    {
        const int Keys = 40_000, MostAtOnce = 2 * 2_048;
        const string Done = "current_save_keys_processed:";
        NetHost node = _family.Add(6379, static options => options.EnableDebugCommand = ProtectedAction.Yes);
        node.StepUnits = 1024;
        _family.Run(node, $"DEBUG POPULATE {Keys}");
        _family.Run(node, "BGSAVE");
        int before = 0;
        while (node.Node.Storage.Persistence.IsSnapshotting)
        {
            string[] lines = _family.Run(node, "INFO persistence").Split("\r\n");
            string line = Array.Find(lines, static l => l.StartsWith(Done, StringComparison.Ordinal))!;
            int done = int.Parse(line[Done.Length..], CultureInfo.InvariantCulture);
            Assert.InRange(done - before, 0, MostAtOnce);
            before = done;
            _family.Net.Run(1);
        }

        Assert.InRange(before, Keys - MostAtOnce, Keys);
    }

    [Fact]
    public void Clients_do_not_notice_that_a_replica_loads_little_data()
    {
        NetHost primary = _family.Add(6379);
        _family.Run(primary, "SET k new");
        NetHost replica = _family.Add(6380);
        _family.Run(replica, "SET k old");
        NetClient client = replica.Connect();
        Assert.Equal("+OK\r\n", client.Run("REPLICAOF 127.0.0.1 6379"));
        Assert.NotEqual(-1, _family.Net.RunUntil(() => replica.Node.Storage.Persistence.IsLoading, 5_000));
        Assert.Equal("", client.Run("GET k"));
        _family.AwaitUp(replica);
        Assert.Equal("$3\r\nnew\r\n", client.Read());
    }

    [Fact]
    public void A_replica_and_a_primary_that_restart_need_no_full_resync()
    {
        NetHost primary = _family.Add(6379, options => options.Save = Rules("3600 1"));
        NetHost replica = _family.Add(6380, options =>
        {
            options.Save = Rules("3600 1");
            options.ReplicaOf = ReplicaSource.To("127.0.0.1", 6379);
        });
        _family.AwaitUp(replica);
        _family.Run(primary, "SELECT 2");
        _family.Run(primary, "SET a 1");
        _family.AwaitSame(replica, primary);
        _family.Reboot(replica, orderly: true);
        _family.Run(primary, "SET b 1");
        _family.AwaitUp(replica);
        _family.AwaitSame(replica, primary);
        Assert.Equal((1, 1), (primary.Node.State.Statistics.FullSyncs, primary.Node.State.Statistics.PartialSyncs));

        _family.Reboot(primary, orderly: true);
        _family.AwaitUp(replica);
        _family.Run(primary, "SET c 1");
        _family.AwaitSame(replica, primary);
        Assert.Equal((0, 1), (primary.Node.State.Statistics.FullSyncs, primary.Node.State.Statistics.PartialSyncs));
    }

    [Fact]
    public void Dump_and_restore_carry_value_and_time_to_live()
    {
        NetHost node = _family.Add(6379);
        Assert.Equal("$-1\r\n", _family.Run(node, "DUMP none"));
        _family.Run(node, "SET k hello");
        string reply = _family.Run(node, "DUMP k");
        string payload = reply[(reply.IndexOf('\n', StringComparison.Ordinal) + 1)..^2];
        Assert.Equal("-BUSYKEY Target key name already exists.\r\n", Restore(node, "k", "0", payload));
        Assert.Equal("+OK\r\n", Restore(node, "k", "0", payload, "REPLACE"));
        Assert.Equal("+OK\r\n", Restore(node, "timed", "5000", payload));
        Assert.Equal(":5000\r\n", _family.Run(node, "PTTL timed"));
        Assert.Equal("+OK\r\n", Restore(node, "past", "1", payload, "ABSTTL"));
        Assert.Equal("$-1\r\n", _family.Run(node, "GET past"));
        Assert.Equal("+OK\r\n", Restore(node, "idle", "0", payload, "IDLETIME", "100"));
        Assert.Equal(":100\r\n", _family.Run(node, "OBJECT IDLETIME idle"));
        Assert.Equal("-ERR DUMP payload version or checksum are wrong\r\n", Restore(node, "x", "0", payload[..^1] + "!"));
        Assert.Equal("-ERR Invalid TTL value, must be >= 0\r\n", Restore(node, "x", "-1", payload));
        Assert.Equal("-ERR Invalid FREQ value, must be >= 0 and <= 255\r\n", Restore(node, "x", "0", payload, "FREQ", "256"));
        Assert.Equal("-ERR syntax error\r\n", Restore(node, "x", "0", payload, "NONSENSE"));
    }

    private string Restore(NetHost node, string key, string ttl, string payload, params string[] more)
    {
        string[] words = ["RESTORE", key, ttl, payload, .. more];
        var text = new StringBuilder($"*{words.Length}\r\n");
        foreach (string word in words) text.Append($"${word.Length}\r\n{word}\r\n");
        _family.Client(node).Send(Encoding.Latin1.GetBytes(text.ToString()));
        return _family.Client(node).Read();
    }

    private static SaveRules Rules(string text)
    {
        string[] words = text.Length == 0 ? [""] : text.Split(' ');
        Assert.Null(SaveRules.TryParse(words, null, OptionSource.FileFirst, out SaveRules rules));
        return rules;
    }
}
