using System;
using System.IO;
using System.Linq;
using Hexad.Client;
using Hexad.Processes;
using Xunit;

namespace Hexad.Guide;

/// <summary>Does what the messages of <c>--cluster restore</c> advise, on three shards of which one has lost its keys.</summary>
public sealed class RestoreTests : IDisposable
{
    private const string Library = "#!lua name=l\nredis.register_function('v', function() return '%' end)";
    private readonly string _folder = Directory.CreateTempSubdirectory("hexad-restore-test-").FullName;
    private readonly int _port = FreePorts.Take(3);
    private readonly ServerProcess[] _nodes;

    public RestoreTests() => _nodes = [StartNode(_port), StartNode(_port + 1), StartNode(_port + 2)];

    private string Address => $"127.0.0.1:{_port}";

    public void Dispose()
    {
        foreach (ServerProcess node in _nodes) node.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact, Trait("stage", "soak")]
    public void The_maxmemory_of_a_backup_returns_only_if_the_data_fits()
    {
        Assert.Equal(0, Tool("create", Address, $"127.0.0.1:{_port + 1}", $"127.0.0.1:{_port + 2}").Code);
        Assert.Equal(0, Tool("durability", Address, "on").Code);
        Assert.Equal(0, Tool("shared-settings", Address, "on").Code);
        Assert.Equal("OK", Ask(0, "CONFIG", "SET", "maxmemory", "30mb", "maxmemory-policy", "allkeys-lru"));
        string backup = Path.Combine(_folder, "backup");
        Assert.Equal(0, Tool("backup", Address, backup, "--cluster-with-settings").Code);
        Assert.Equal("OK", Ask(0, "CONFIG", "SET", "maxmemory", "300mb"));
        Patience.Until(() => Ask(2, "SET", "{a}large", new string('x', 40 << 20)) == "OK", "the third shard serves");

        string[] restore = ["restore", Address, backup, "--cluster-only-definitions", "--cluster-with-settings"];
        Assert.Contains("keeps its own maxmemory", Tool(restore).Output);
        Assert.Equal("x", Ask(2, "GETRANGE", "{a}large", "0", "0"));
        Ask(2, "FLUSHALL", "SYNC");
        Assert.Equal(0, Tool(restore).Code);
        Assert.Equal(30 << 20, InfoText.Number(Ask(0, "INFO", "memory"), "maxmemory"));
    }

    // A cluster that stopped sharing under 0.8.0 has no mark, but the identity of the backup.
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_deleted_user_does_not_return_to_a_cluster_that_has_stopped_sharing_its_users(bool hasMark)
    {
        for (int node = 0; node < _nodes.Length; node++) Assert.Equal("OK", Ask(node, "CONFIG", "SET", "appendonly", "yes"));
        Assert.Equal(0, Tool("create", Address, $"127.0.0.1:{_port + 1}", $"127.0.0.1:{_port + 2}").Code);
        Assert.Equal(0, Tool("durability", Address, "on").Code);
        Assert.Equal(0, Tool("shared-settings", Address, "on").Code);
        if (!hasMark) Assert.Equal(0, Tool("changes", Address, "on").Code);
        Assert.Equal("OK", Ask(0, "ACL", "SETUSER", "shop", "on", ">secret"));
        string backup = Path.Combine(_folder, "backup");
        Assert.Equal(0, Tool("backup", Address, backup, "--cluster-with-settings").Code);
        Ask(0, "ACL", "DELUSER", "shop");
        Assert.Equal(0, Tool("shared-settings", Address, "off").Code);
        if (!hasMark) Ask(0, "CLUSTER", "FACTS", "AMEND", "DEL", "had-users");

        Outcome restore = Tool("restore", Address, backup, "--cluster-only-definitions", "--cluster-with-settings");
        Assert.Contains("revoked: the logins of shop (#", restore.Output);
        Assert.StartsWith("WRONGPASS", Ask(0, "AUTH", "shop", "secret"));
    }

    // The first node has the slots of the keys with the tag b, the third those with the tag a.
    [Fact]
    public void The_missing_keys_of_a_lost_shard_come_back_and_no_newer_write_is_undone_unless_keys_are_replaced()
    {
        Assert.Equal(0, Tool("create", Address, $"127.0.0.1:{_port + 1}", $"127.0.0.1:{_port + 2}").Code);
        Patience.Until(() => Ask(0, "MSET", "{b}lost", "old", "{b}new", "old") == "OK", "the first shard serves");
        Patience.Until(() => Ask(2, "MSET", "{a}new", "old", "{a}gone", "old") == "OK", "the third shard serves");
        LoadLibrary("old");
        Ask(0, "FT.CREATE", "i", "SCHEMA", "t", "TEXT");
        Ask(0, "FT.ALIASADD", "alias", "i");
        string backup = Path.Combine(_folder, "backup");
        Assert.Equal(0, Tool("backup", Address, backup).Code);
        Assert.Equal("OK", Ask(1, "FT.DROPINDEX", "i"));
        Ask(0, "FLUSHALL");
        Ask(0, "SET", "{b}new", "new");
        Ask(2, "SET", "{a}new", "new");
        LoadLibrary("new");

        Outcome stopped = Tool("restore", Address, backup, "--cluster-only-slots", "10923-16383");
        Assert.Equal(1, stopped.Code);
        Assert.Matches("add --cluster-only-missing.* --cluster-only-slots.* --cluster-replace .*undoes all writes", stopped.Output);
        Ask(2, "DEL", "{a}gone");
        foreach (string source in (string[])[backup, Directory.GetFiles(backup, $"*-{_port}-*.rdb").Single()])
        {
            Ask(0, "DEL", "{b}lost");
            Outcome restored = Tool("restore", Address, source, "--cluster-only-slots", "0-5460", "--cluster-only-missing");
            Assert.Contains("[OK] Restored 1 keys", restored.Output, StringComparison.Ordinal);
            Assert.Matches("1 of them may have other values in .*, such as \"{b}new\"\\.", restored.Output);
            Assert.Equal(["old", "new", "new", "", "new"], State());
        }

        Assert.Contains("undoes every write", Tool("restore", Address, backup, "--cluster-replace").Output, StringComparison.Ordinal);
        Assert.Equal(["old", "old", "old", "old", "old"], State());
        Assert.Equal("OK", Ask(1, "FT.DROPINDEX", "alias"));
    }

    [Fact]
    public void A_temporary_index_is_created_after_the_last_key_so_that_it_cannot_expire_meanwhile()
    {
        string backup = BackUp(() => Assert.Equal("OK", Ask(0, "FT.CREATE", "brief", "TEMPORARY", "600", "SCHEMA", "t", "TEXT")));
        OnAll("FLUSHALL");
        Patience.Until(() => Count("FT._LIST") == 0, "the index is gone");
        using var node = Connection.Open(new Endpoint("127.0.0.1", _port), new ConnectOptions { ReplyTimeoutMs = Patience.UsualMs });
        node.Call("MONITOR");
        Assert.Equal(0, Tool("restore", Address, backup).Code);
        Assert.Equal(1, Count("FT._LIST"));
        bool hasKeys = false;
        for (string line = ""; !line.Contains("\"FT.CREATE\"", StringComparison.Ordinal); line = node.Read().Text)
            hasKeys |= line.Contains("] \"RESTORE\"", StringComparison.Ordinal);
        Assert.True(hasKeys);
    }

    [Fact]
    public void A_restore_of_one_shard_revives_no_index_and_no_library_unless_the_cluster_has_no_keys()
    {
        string backup = BackUp(() =>
        {
            Assert.Equal("OK", Ask(0, "FT.CREATE", "i", "SCHEMA", "t", "TEXT"));
            Assert.Equal("OK", Ask(0, "FT.CREATE", "brief", "TEMPORARY", "600", "SCHEMA", "t", "TEXT"));
        });
        Assert.Equal(["OK", "OK"], [Ask(0, "FT.DROPINDEX", "i"), Ask(0, "FT.DROPINDEX", "brief")]);
        OnAll("FUNCTION", "FLUSH");
        Ask(0, "DEL", "{b}lost");
        Ask(2, "HSET", "{a}new", "t", "new");
        string[] shard = ["restore", Address, backup, "--cluster-only-slots", "0-5460", "--cluster-only-missing"];
        string output = Tool(shard).Output;
        Assert.Equal(("old", 0, 0), (Ask(0, "GET", "{b}lost"), Count("FT._LIST"), Count("FUNCTION", "LIST")));
        Assert.Matches("(?s)Not created.*\"brief\".*Not restored: the function library l,", output);

        Assert.Equal(0, Tool("restore", Address, backup, "--cluster-only-missing").Code);
        Assert.Equal((1, 1), (Count("FT._LIST"), Count("FUNCTION", "LIST")));

        OnAll("FLUSHALL");
        Patience.Until(() => Count("FT._LIST") == 0, "the flush has dropped the index");
        Assert.Equal(0, Tool(shard).Code);
        Assert.Equal(2, Count("FT._LIST"));
    }

    [Fact]
    public void After_a_flush_and_new_writes_the_restore_of_each_shard_advises_the_command_that_creates_the_indexes()
    {
        string backup = BackUp(() =>
        {
            Assert.Equal(["OK", "OK"], [Ask(0, "FT.CREATE", "i", "SCHEMA", "t", "TEXT"), Ask(0, "FT.ALIASADD", "alias", "i")]);
            Ask(0, "HSET", "{b}old", "t", "word");
        });
        OnAll("FLUSHALL");
        OnAll("FUNCTION", "FLUSH");
        Patience.Until(() => Count("FT._LIST") == 0, "the flush has dropped the index");
        Ask(2, "HSET", "{a}new", "t", "word");
        string output = "";
        foreach (string slots in (string[])["0-5460", "5461-10922", "10923-16383"])
            output = Tool("restore", Address, backup, "--cluster-only-slots", slots, "--cluster-only-missing").Output;
        Ask(0, "DEL", "{b}lost");

        string advice = Assert.Single(output.Split('\n'), static line => line.Contains(" --cluster restore ", StringComparison.Ordinal));
        Assert.Equal(0, Tool(advice.Split(" --cluster ")[1].Split(' ')).Code);
        Patience.Until(() => Count("FT.SEARCH", "alias", "word", "NOCONTENT") == 3, "the old and the new document are found");
        Assert.Equal(["old", "0"], [Ask(2, "FCALL", "v", "0"), Ask(0, "EXISTS", "{b}lost")]);
    }

    [Fact]
    public void A_restore_names_a_library_that_differs_and_replaces_it_in_a_cluster_without_keys()
    {
        string backup = BackUp(static () => { });
        LoadLibrary("new");
        string kept = Tool("restore", Address, backup, "--cluster-only-missing").Output;
        Assert.Equal("new", Ask(2, "FCALL", "v", "0"));
        OnAll("FLUSHALL");
        string replaced = Tool("restore", Address, backup).Output;
        Assert.Equal("old", Ask(2, "FCALL", "v", "0"));
        Assert.Contains("keeps its own function library l,", kept, StringComparison.Ordinal);
        Assert.Contains("library l of the backup replaces", replaced, StringComparison.Ordinal);
    }

    [Fact]
    public void A_restore_fails_if_the_cluster_evicts_keys_meanwhile()
    {
        string backup = BackUp(() =>
        {
            for (int i = 0; i < 40; i++) Ask(0, "SETRANGE", $"{{b}}{i}", "500000", "x");
        });
        OnAll("FLUSHALL", "SYNC");
        long limit = InfoText.Number(Ask(0, "INFO", "memory"), "used_memory") + 8_000_000;
        Assert.Equal("OK", Ask(0, "CONFIG", "SET", "maxmemory", $"{limit}", "maxmemory-policy", "allkeys-lru"));
        Outcome evicting = Tool("restore", Address, backup);
        Assert.True(evicting.Code == 1 && evicting.Output.Contains("has evicted", StringComparison.Ordinal), evicting.ToString());
        Ask(0, "CONFIG", "SET", "maxmemory", "0");
        Assert.Equal(0, Tool("restore", Address, backup, "--cluster-only-missing").Code);
        Assert.Contains("keys=41,", Ask(0, "INFO", "keyspace"), StringComparison.Ordinal);
    }

    [Fact]
    public void An_import_stops_when_the_cluster_evicts_and_creates_no_temporary_index_beside_its_keys()
    {
        const int KeyCount = 40;
        Assert.Equal(0, Tool("create", Address, $"127.0.0.1:{_port + 1}", $"127.0.0.1:{_port + 2}").Code);
        Patience.Until(() => Ask(2, "SET", "{a}old", "old") == "OK", "the third shard serves");
        var endpoint = new Endpoint("127.0.0.1", FreePorts.Take(1));
        using ServerProcess source = StartSource(endpoint);
        using var old = Connection.Open(endpoint);
        for (int i = 0; i < KeyCount; i++) old.Call("SETRANGE", $"{{b}}{i}", "500000", "x");
        Assert.Equal("OK", old.Call("FT.CREATE", "i", "TEMPORARY", "1000", "SCHEMA", "t", "TEXT").Text);
        long limit = InfoText.Number(Ask(0, "INFO", "memory"), "used_memory") + 2_000_000;
        Assert.Equal("OK", Ask(0, "CONFIG", "SET", "maxmemory", $"{limit}", "maxmemory-policy", "allkeys-lru"));
        string[] import = ["import", Address, "--cluster-from", $"127.0.0.1:{endpoint.Port}", "--cluster-force"];
        Outcome stopped = Tool(import);
        Assert.True(stopped.Code == 1 && stopped.Output.Contains("has evicted", StringComparison.Ordinal), stopped.ToString());
        Assert.InRange(old.Call("DBSIZE").Integer, KeyCount / 2, KeyCount);
        Outcome allowed = Tool([.. import, "--cluster-allow-eviction"]);
        Assert.True(allowed.Code == 0 && allowed.Output.Contains("has evicted", StringComparison.Ordinal), allowed.ToString());
        Assert.Contains("Not created, as a TEMPORARY index", allowed.Output, StringComparison.Ordinal);
        Assert.Equal((0, 0), (old.Call("DBSIZE").Integer, Count("FT._LIST")));
    }

    [Fact]
    public void An_import_that_copies_sends_all_keys_to_a_cluster_that_evicts_and_then_fails()
    {
        const int KeyCount = 40;
        Assert.Equal(0, Tool("create", Address, $"127.0.0.1:{_port + 1}", $"127.0.0.1:{_port + 2}").Code);
        Patience.Until(() => Ask(0, "SET", "{b}old", "old") == "OK", "the first shard serves");
        var endpoint = new Endpoint("127.0.0.1", FreePorts.Take(1));
        using ServerProcess source = StartSource(endpoint);
        using var old = Connection.Open(endpoint);
        string[] keys = [.. Enumerable.Range(0, KeyCount).Select(static i => $"{{b}}{i}")];
        foreach (string key in keys) old.Call("SETRANGE", key, "500000", "x");
        long limit = InfoText.Number(Ask(0, "INFO", "memory"), "used_memory") + 12_000_000;
        Assert.Equal("OK", Ask(0, "CONFIG", "SET", "maxmemory", $"{limit}", "maxmemory-policy", "allkeys-lru"));
        string[] import = ["import", Address, "--cluster-from", $"127.0.0.1:{endpoint.Port}", "--cluster-copy", "--cluster-force",
            "--cluster-pipeline", "1"];
        Outcome evicted = Tool(import);
        Assert.True(evicted.Code == 1 && evicted.Output.Contains("has evicted", StringComparison.Ordinal), evicted.ToString());
        Assert.All(keys, key => Assert.Contains($"Migrating {key} to", evicted.Output, StringComparison.Ordinal));
        Assert.Equal("OK", Ask(0, "CONFIG", "SET", "maxmemory", "0"));
        Assert.Equal(0, Tool(import).Code);
        Assert.All(keys, key => Assert.Equal("string", Ask(0, "TYPE", key)));
    }

    [Fact]
    public void An_import_of_time_series_needs_no_right_to_their_commands()
    {
        Assert.Equal(0, Tool("create", Address, $"127.0.0.1:{_port + 1}", $"127.0.0.1:{_port + 2}").Code);
        Patience.Until(() => Ask(0, "SET", "{b}old", "old") == "OK", "the first shard serves");
        var endpoint = new Endpoint("127.0.0.1", FreePorts.Take(1));
        using ServerProcess source = StartSource(endpoint);
        using var old = Connection.Open(endpoint);
        Assert.Equal("OK", old.Call("TS.CREATE", "{b}series").Text);
        Assert.Equal("OK", old.Call("ACL", "SETUSER", "default", "-ts.info").Text);
        Outcome imported = Tool("import", Address, "--cluster-from", $"127.0.0.1:{endpoint.Port}", "--cluster-copy");
        Assert.True(imported.Code == 0, imported.ToString());
        Assert.Equal("TSDB-TYPE", Ask(0, "TYPE", "{b}series"));
    }

    // Without FT._DEFINITIONS the source is like Redis, whose dump has them.
    [Theory]
    [InlineData("FT._DEFINITIONS", "+ft._definitions")]
    [InlineData("SYNC", "-ft._definitions")]
    public void An_import_creates_the_indexes_of_its_source(string way, string rule)
    {
        Assert.Equal(0, Tool("create", Address, $"127.0.0.1:{_port + 1}", $"127.0.0.1:{_port + 2}").Code);
        var endpoint = new Endpoint("127.0.0.1", FreePorts.Take(1));
        using ServerProcess source = StartSource(endpoint);
        using var old = Connection.Open(endpoint);
        string[] lines =
            ["FT.CREATE i SCHEMA t TEXT", "FT.ALIASADD a i", "FT.SYNUPDATE i 1 red rot", "HSET k t red", "ACL SETUSER default " + rule];
        Assert.All(lines, line => Assert.False(old.Call(line.Split(' ')).IsError));
        Assert.Equal("OK", old.Call("FT.CREATE", "j", "SCHEMA", "t", "TEXT").Text);
        Patience.Until(() => Ask(0, "FT.CREATE", "j", "SCHEMA", "g", "TAG") == "OK", "all shards serve");
        Outcome import = Tool("import", Address, "--cluster-from", $"127.0.0.1:{endpoint.Port}");
        Assert.Equal(0, import.Code);
        Assert.Contains("another index named \"j\"", import.Output, StringComparison.Ordinal);
        Assert.Equal(way == "SYNC", old.Call("INFO", "commandstats").Text.Contains("cmdstat_sync:", StringComparison.Ordinal));
        using var cluster = Connection.Open(new Endpoint("127.0.0.1", _port));
        Assert.Equal("k", cluster.Call("FT.SEARCH", "a", "rot").Elements[1].Text);
    }

    [Fact]
    public void Keys_that_are_in_the_way_of_a_move_survive_it_in_a_file()
    {
        Assert.Equal(0, Tool("create", Address, $"127.0.0.1:{_port + 1}", $"127.0.0.1:{_port + 2}").Code);
        Patience.Until(() => Ask(0, "SET", "{b}1", "at the owner") == "OK", "the first shard serves");
        Ask(2, "CLUSTER", "SETSLOT", "3300", "IMPORTING", Ask(0, "CLUSTER", "MYID"));
        using (var target = Connection.Open(new Endpoint("127.0.0.1", _port + 2)))
            Patience.Until(() => !target.Call("ASKING").IsError && !target.Call("SET", "{b}2", "only here").IsError, "the key is set");
        Ask(2, "CLUSTER", "SETSLOT", "3300", "STABLE");
        string[] import = ["CLUSTER", "MIGRATION", "IMPORT", "3300", "3300"];
        Assert.Contains("TRIMSLOTS RANGES 1 3300 3300 removes them", Ask(2, import), StringComparison.Ordinal);

        string file = Path.Combine(_folder, "saved.rdb");
        Assert.Equal(0, Shell.Run(SourceTree.Hexad, ["cli", "-p", $"{_port + 2}", "--rdb", file]).Code);
        Ask(2, "TRIMSLOTS", "RANGES", "1", "3300", "3300");
        Ask(2, import);
        Patience.Until(() => Ask(2, "GET", "{b}1") == "at the owner", "the slot has moved");
        Assert.Equal(0, Tool("restore", Address, file, "--cluster-only-missing").Code);
        Assert.Equal("only here", Ask(2, "GET", "{b}2"));
    }

    [Fact]
    public void With_replace_fix_and_reshard_keep_the_values_of_the_owner_and_all_other_keys()
    {
        Assert.Equal(0, Tool("create", Address, $"127.0.0.1:{_port + 1}", $"127.0.0.1:{_port + 2}").Code);
        (string owner, string target) = (Ask(0, "CLUSTER", "MYID"), Ask(2, "CLUSTER", "MYID"));
        // The slots 0 and 1, which reshard takes first.
        foreach ((string slot, string tag) in ((string, string)[])[("0", "{06S}"), ("1", "{Qi}")])
        {
            Patience.Until(() => Ask(0, "MSET", tag + "both", "owner", tag + "one", "owner") == "OK", "the first shard serves");
            Ask(2, "CLUSTER", "SETSLOT", slot, "IMPORTING", owner);
            using (var other = Connection.Open(new Endpoint("127.0.0.1", _port + 2)))
                Patience.Until(() => !other.Call("ASKING").IsError && !other.Call("SET", tag + "both", "old").IsError, "the key is set");
            if (slot == "0") Ask(0, "CLUSTER", "SETSLOT", slot, "MIGRATING", target);
            else Ask(2, "CLUSTER", "SETSLOT", slot, "STABLE");
            string[] command = slot == "0" ? ["fix", Address]
                : ["reshard", Address, "--cluster-from", owner, "--cluster-to", target, "--cluster-slots", "1"];

            Outcome refused = Tool(command);
            Assert.True(refused.Code == 1 && (slot != "0" || refused.Output.Contains("--cluster-replace", StringComparison.Ordinal)),
                refused.ToString());
            Outcome replaced = Tool([.. command, "--cluster-replace"]);
            Assert.True(replaced.Code == 0, replaced.ToString());
            Assert.Equal(["owner", "owner", "2"],
                [Ask(2, "GET", tag + "both"), Ask(2, "GET", tag + "one"), $"{CountKeys(2, slot)}"]);
        }
    }

    private string BackUp(Action fill)
    {
        Assert.Equal(0, Tool("create", Address, $"127.0.0.1:{_port + 1}", $"127.0.0.1:{_port + 2}").Code);
        Patience.Until(() => Ask(0, "SET", "{b}lost", "old") == "OK", "the first shard serves");
        Patience.Until(() => Ask(2, "SET", "{a}old", "old") == "OK", "the third shard serves");
        LoadLibrary("old");
        fill();
        string backup = Path.Combine(_folder, "backup");
        Assert.Equal(0, Tool("backup", Address, backup).Code);
        return backup;
    }

    private void OnAll(params string[] command)
    {
        for (int node = 0; node < _nodes.Length; node++) Assert.Equal("OK", Ask(node, command));
    }

    private int Count(params string[] command)
    {
        using var connection = Connection.Open(new Endpoint("127.0.0.1", _port));
        return connection.Call(command).Elements.Count;
    }

    private long CountKeys(int node, string slot)
    {
        using var connection = Connection.Open(new Endpoint("127.0.0.1", _port + node));
        return connection.Call("CLUSTER", "COUNTKEYSINSLOT", slot).Integer;
    }

    private ServerProcess StartNode(int port)
    {
        string folder = Directory.CreateDirectory(Path.Combine(_folder, $"{port}")).FullName;
        var node = new ServerProcess(
            [SourceTree.Hexad, "server", "--port", $"{port}", "--bind", "127.0.0.1", "--cluster-enabled", "yes", "--dir", folder,
                "--repl-diskless-sync-delay", "0"],
            folder, new Endpoint("127.0.0.1", port));
        node.Start();
        node.AwaitAnswer();
        return node;
    }

    private ServerProcess StartSource(Endpoint endpoint)
    {
        var source = new ServerProcess([SourceTree.Hexad, "server", "--port", $"{endpoint.Port}", "--bind", "127.0.0.1",
            "--dir", _folder, "--repl-diskless-sync-delay", "0"], _folder, endpoint);
        source.Start();
        source.AwaitAnswer();
        return source;
    }

    private void LoadLibrary(string version)
    {
        string source = Library.Replace("%", version, StringComparison.Ordinal);
        for (int node = 0; node < _nodes.Length; node++) Assert.Equal("l", Ask(node, "FUNCTION", "LOAD", "REPLACE", source));
    }

    private string[] State() =>
        [Ask(0, "GET", "{b}lost"), Ask(0, "GET", "{b}new"), Ask(2, "GET", "{a}new"), Ask(2, "GET", "{a}gone"), Ask(2, "FCALL", "v", "0")];

    private string Ask(int node, params string[] command)
    {
        using var connection = Connection.Open(new Endpoint("127.0.0.1", _port + node));
        return connection.Call(command).Text;
    }

    private Outcome Tool(params string[] arguments) =>
        Shell.Run("/usr/bin/env", [$"XDG_STATE_HOME={_folder}", SourceTree.Hexad, "cli", "--cluster", .. arguments, "--cluster-yes"]);
}
