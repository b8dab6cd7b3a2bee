using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Engine.Tests.Cluster;
using Hexad.Options;
using Xunit;
using static Hexad.Engine.Tests.Cluster.ShardedCluster;

namespace Hexad.Engine.Tests.OneServer;

public sealed class EverywhereTests
{
    private const string Library = "#!lua name=lib\nredis.register_function('one', function() return 1 end)";

    private ShardedCluster _cluster = null!;
    private NetClient _client = null!;

    [Fact]
    public void Commands_on_all_keys_see_each_key_once_and_none_that_a_node_does_not_serve()
    {
        Start(replicas: 1, node: 4);
        Assert.Equal("$-1\r\n", Ask("RANDOMKEY"));
        Ask("MSET a 1 b 2 c 3");
        Assert.Equal(Ok, _cluster.Ask(_cluster[1], "DEBUG POPULATE 20 {a}stray"));
        Assert.Equal(":3\r\n", Ask("DBSIZE"));
        Assert.Equal(["a", "b", "c"], Strings(Ask("KEYS *")).Order());
        Assert.Equal(["0", "a", "b", "c"], Strings(Ask("SCAN 0 COUNT 100")).Order());
        Assert.Equal(["a", "b", "c"], Enumerable.Range(0, 40).SelectMany(_ => Strings(Ask("RANDOMKEY"))).Distinct().Order());
        Assert.Equal(("-ERR invalid cursor\r\n", "-ERR syntax error\r\n"), (Ask("SCAN x"), Ask("FLUSHALL NOW")));
        Assert.Equal((Ok, ":0\r\n"), (Ask("FLUSHALL"), Ask("DBSIZE")));
    }

    [Fact]
    public void A_scan_returns_every_key_although_its_slot_moves_and_its_shard_fails_over()
    {
        Start(replicas: 1);
        HashSet<string> left = [.. Enumerable.Range(0, 300).SelectMany(static i => (string[])[$"{{a}}{i}", $"{{c}}{i}", $"key{i}"])];
        Assert.Equal(Ok, Ask($"MSET {string.Join(" 1 ", left)} 1"));
        (string cursor, bool hasMoved, bool hasFailed) = ("0", false, false);
        do
        {
            string[] reply = Strings(Ask($"SCAN {cursor}"));
            cursor = reply[0];
            left.ExceptWith(reply);
            if (!hasMoved && (hasMoved = left.Count(static key => key[1] == 'c') < 150)) _cluster.Move(SlotOf("c"), _cluster[0]);
            if (!hasFailed && (hasFailed = left.Count(static key => key[1] == 'a') < 150)) _cluster[2].Kill();
        }
        while (cursor != "0");
        Assert.Empty(left);
    }

    [Fact]
    public void A_count_waits_for_a_slot_that_moves_key_by_key()
    {
        Start();
        Ask("MSET {a}1 1 {a}2 2");
        _cluster.BeginMove(SlotOf("a"), _cluster[2], _cluster[1]);
        _cluster.MoveKey("{a}1", _cluster[2], _cluster[1]);
        _client.Run("DBSIZE");
        _cluster.Net.Run(300);
        _cluster.MoveKey("{a}2", _cluster[2], _cluster[1]);
        _cluster.EndMove(SlotOf("a"), _cluster[2], _cluster[1]);
        Assert.Equal(":2\r\n", _cluster.Read(_client));
    }

    [Fact]
    public void A_swap_that_one_shard_refuses_changes_no_shard()
    {
        Start();
        Ask("MSET a 1 b 2 c 3");
        Assert.Equal("-ERR DB index is out of range\r\n", Ask("SWAPDB 0 9"));
        _cluster.Ask(_cluster[2], "CONFIG SET min-replicas-to-write 2");
        Assert.StartsWith("-NOREPLICAS", Ask("SWAPDB 0 1"));
        Assert.Equal(":3\r\n", Ask("DBSIZE"));
    }

    [Fact]
    public void Neither_the_ordinary_port_nor_a_script_swaps_the_databases_of_one_shard()
    {
        Start();
        Ask("MSET a 1 b 2 c 3");
        Assert.StartsWith("-ERR SWAPDB is not allowed in cluster mode", _cluster.Ask(_cluster[0], "SWAPDB 0 1"));
        Assert.StartsWith("-CROSSSLOT On primary-port, a script cannot use SWAPDB",
            _cluster.Call(_client, "EVAL", "return redis.call('SWAPDB', 0, 1)", "1", "a"));
        Assert.Equal(":3\r\n", Ask("DBSIZE"));
    }

    [Fact]
    public void Swapped_databases_reach_replicas_and_logs()
    {
        Start(replicas: 1, change: static options => options.AppendOnly = true);
        Ask("MSET a 1 b 2 c 3");
        Assert.Equal((Ok, ":0\r\n"), (Ask("SWAPDB 0 1"), Ask("DBSIZE")));
        _cluster.Until(() => _cluster.Net.Hosts.TrueForAll(static host => host.Node.State.Databases[1].KeyCount == 1));
        Assert.Equal((Ok, Ok, ":3\r\n"), (Ask("DEBUG LOADAOF"), Ask("SELECT 1"), Ask("DBSIZE")));
        Assert.Equal((Ok, ":0\r\n"), (Ask("FLUSHDB"), Ask("DBSIZE")));
    }

    [Fact]
    public void Scripts_and_functions_reach_all_shards_and_one_that_joins_later()
    {
        Start();
        string sha = Strings(_cluster.Call(_client, "SCRIPT", "LOAD", "return 2"))[0];
        Assert.Equal("$3\r\nlib\r\n", _cluster.Call(_client, "FUNCTION", "LOAD", Library));
        Assert.Equal("-ERR Library 'lib' already exists\r\n", _cluster.Call(_client, "FUNCTION", "LOAD", Library));
        NetHost added = _cluster.Net.Add(7004, _cluster.Configure);
        _cluster.Net.Run(100);
        _cluster.Ask(added, "CLUSTER MEET 127.0.0.1 7001");
        _cluster.Net.Run(5000);
        _cluster.Call(_client, "FUNCTION", "LOAD", Library.Replace("lib", "later").Replace("one", "two"));
        _cluster.Move(SlotOf("a"), added);
        _client = _cluster.Port(1);
        foreach (char key in "abc")
            Assert.Equal(":1\r\n:1\r\n:2\r\n", Ask($"FCALL one 1 {key}") + Ask($"FCALL two 1 {key}") + Ask($"EVALSHA {sha} 1 {key}"));
        Assert.Equal((Ok, Ok, "*0\r\n"), (Ask("SCRIPT FLUSH"), Ask("FUNCTION FLUSH"), Ask("FUNCTION LIST")));
        Assert.All(_cluster.Net.Hosts, static host => Assert.Equal(0, host.Node.Scripts.Cache.Count + host.Node.Functions.Libraries.Count));
    }

    [Fact]
    public void A_long_script_on_another_node_keeps_its_call_refuses_others_and_can_be_killed()
    {
        Start(change: static options => options.BusyReplyThresholdMs = 4000);
        Assert.StartsWith("-NOTBUSY", Ask("SCRIPT KILL"));
        (NetClient reader, NetClient killer) = (_cluster.Port(), _cluster.Port(1));
        (_cluster[2].InterruptsAtEachChance, _cluster[2].PumpMs) = (true, 20);
        _cluster.Net.At(100, () => reader.Run("GET a"));
        _cluster.Net.At(200, () => killer.Run("SCRIPT KILL"));
        Assert.Contains("Script killed by user", _cluster.Call(_client, "EVAL", "for i = 1, 1e7 do end", "1", "a"));
        Assert.Equal(Ok, _cluster.Read(killer));
        Assert.StartsWith("-BUSY", _cluster.Read(reader));
    }

    [Fact]
    public void Options_and_users_change_on_every_node_or_the_error_names_the_others()
    {
        Start(replicas: 1);
        Assert.Equal((Ok, Ok), (Ask("CONFIG SET timeout 77"), Ask("ACL SETUSER shop on >pw ~* +@read")));
        Assert.All(_cluster.Net.Hosts, static host =>
            Assert.True(host.Node.State.Options.ClientTimeoutSeconds == 77 && host.Node.Users.Find("shop") is not null));
        foreach (string name in (string[])["PORT", "dir", "tls-key-file", "slave-announce-ip"])
            Assert.Contains("belongs to one node", Ask($"CONFIG SET timeout 1 {name} 1"));
        Assert.Equal(_cluster.Ask(_cluster[0], "CONFIG SET timeout x"), Ask("CONFIG SET timeout x"));
        Assert.Equal(":1\r\n", Ask("ACL DELUSER shop"));
        _cluster[5].Kill();
        Assert.Matches("^-ERR Only 5 of 6 nodes .* stays in effect on those.*:7006", Ask("CONFIG SET timeout 0"));
    }

    [Fact]
    public void A_user_who_deletes_itself_is_gone_from_every_node()
    {
        Start();
        Ask("ACL SETUSER admin on >pw +@all");
        Ask("AUTH admin pw");
        Ask("ACL DELUSER admin");
        _cluster.Until(() => _client.IsClosed && _cluster.Net.Hosts.TrueForAll(static host => host.Node.Users.Find("admin") is null));
    }

    [Fact]
    public void A_replica_shows_a_standalone_primary_with_the_keys_and_the_memory_of_the_cluster()
    {
        Start(replicas: 1, node: 3);
        Ask("MSET a 1 b 2 c 3");
        Ask("EXPIRE a 100");
        Ask("CONFIG SET maxmemory 100mb");
        string info = Ask("INFO");
        foreach (string line in (string[])["redis_mode:standalone", "cluster_enabled:0", "role:master", "db0:keys=3,expires=1,"])
            Assert.Contains("\r\n" + line, info);
        Assert.Contains("maxmemory:314572800\r\nmaxmemory_human:300.00M\r\nmaxmemory_policy:noeviction", info);
        Assert.DoesNotMatch("master_host|slots_not_counted", info);
        Assert.Contains("master", Ask("ROLE"));
        Assert.Contains("standalone\r\n$4\r\nrole\r\n$6\r\nmaster", Ask("HELLO 3"));
        _cluster[2].IsFrozen = true;
        Assert.Matches("^=.*\r\ntxt:# Keyspace\r\nslots_not_counted:5461\r\ndb0:keys=2,", Ask("INFO keyspace"));
    }

    [Fact]
    public void DEBUG_and_SAVE_find_the_keys_on_their_shards()
    {
        Start();
        Assert.Equal((Ok, Ok), (Ask("DEBUG POPULATE 50"), Ask("MSET a 1 c 1")));
        Assert.Equal(52, _cluster.Net.Hosts.Sum(static host => host.Node.State.Databases.KeyCount));
        Assert.Contains("encoding:int", Ask("DEBUG OBJECT a"));
        Assert.Matches("^\\*3\r\n(\\+(?!0{40})\\w{40}\r\n)\\1\\+0{40}\r\n$", Ask("DEBUG DIGEST-VALUE a c none"));
        string digest = Ask("DEBUG DIGEST"), savedAt = Ask("LASTSAVE");
        Assert.Equal((Ok, Ok, digest), (Ask("SAVE"), Ask("DEBUG RELOAD"), Ask("DEBUG DIGEST")));
        Assert.NotEqual(savedAt, Ask("LASTSAVE"));
        Ask("DEL a");
        Assert.NotEqual(digest, Ask("DEBUG DIGEST"));
        _client = _cluster[0].ConnectTo(_cluster[0].Port + PrimaryOffset, "10.0.0.9");
        Assert.StartsWith("-ERR DEBUG command not allowed", Ask("DEBUG OBJECT a"));
    }

    private static string[] Strings(string reply) => [.. reply.Split("\r\n").Where(static line => line is [not ('*' or '$'), ..])];

    private string Ask(string line) => _cluster.Ask(_client, line);

    private void Start(int replicas = 0, int node = 0, Action<NodeOptions>? change = null)
    {
        _cluster = new ShardedCluster(replicas, hasPort: true, change: options =>
        {
            (options.ClusterDatabases, options.EnableDebugCommand, options.ProtectedMode) = (2, ProtectedAction.Local, false);
            change?.Invoke(options);
        });
        _client = _cluster.Port(node);
    }
}
