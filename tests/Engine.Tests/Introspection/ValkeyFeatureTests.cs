using System;
using System.Linq;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Replication;
using Hexad.Options;
using Xunit;

namespace Hexad.Engine.Tests.Introspection;

/// <summary>Commands and options of Valkey 9.1 and Redis 8.8 that concern the whole node.</summary>
public sealed class ValkeyFeatureTests
{
    [Fact]
    public void A_cancelled_save_leaves_no_dump_and_is_no_failure()
    {
        Family family = new();
        NetClient client = family.Add(25_070).Connect();
        Assert.StartsWith("-ERR Background saving is currently not", client.Run("BGSAVE CANCEL"), StringComparison.Ordinal);
        client.Run("CONFIG SET rdb-key-save-delay 1000000");
        client.Run("MSET a 1 b 2 c 3");
        client.Run("BGSAVE");
        Assert.Equal("+Background saving scheduled\r\n", client.Run("BGSAVE SCHEDULE"));
        Assert.Equal("+Background saving cancelled\r\n", client.Run("BGSAVE CANCEL"));
        family.Net.Run(10_000);
        Assert.All(["rdb_bgsave_in_progress:0", "rdb_last_bgsave_status:ok", "rdb_saves:0", "rdb_changes_since_last_save:3"],
            line => Assert.Contains(line, client.Run("INFO persistence"), StringComparison.Ordinal));
    }

    [Fact]
    public void A_replica_that_replicates_no_one_is_an_empty_primary_of_a_new_shard_for_all_nodes()
    {
        NodeNet net = NetScene.Three();
        NetHost primary = net.Hosts[0], replica = NetScene.AddReplica(net, primary, 7004);
        primary.Connect().Run($"SET {NetScene.KeyOf(primary)} v");
        net.Run(3_000);
        NetClient client = replica.Connect();
        Assert.Equal(":1\r\n", client.Run("DBSIZE"));
        Assert.Equal("+OK\r\n", NetScene.Await(net, client, "CLUSTER REPLICATE NO ONE"));
        net.Run(3_000);
        Assert.Equal(":0\r\n", client.Run("DBSIZE"));
        Assert.StartsWith("*3\r\n$6\r\nmaster", client.Run("ROLE"), StringComparison.Ordinal);
        Assert.All(net.Hosts, host => Assert.StartsWith("*4\r\n", host.Connect().Run("CLUSTER SHARDS"), StringComparison.Ordinal));
        Assert.Equal("+OK\r\n", NetScene.Await(net, primary.Connect(), "CLUSTER REPLICATE NO ONE"));
        Assert.Equal(":1\r\n", primary.Connect().Run("DBSIZE"));
    }

    [Fact]
    public void In_import_mode_only_the_source_sees_expired_keys_and_nothing_goes_unless_it_is_written()
    {
        Family family = new();
        NetHost primary = family.Add(25_071), replica = family.Add(25_072);
        family.Follow(replica, primary);
        NetClient source = primary.Connect(), other = primary.Connect();
        Assert.Equal("-ERR Server is not in import mode\r\n", source.Run("CLIENT IMPORT-SOURCE ON"));
        source.Run("CONFIG SET import-mode yes");
        source.Run("CLIENT IMPORT-SOURCE ON");
        source.Run("SET a 5 PXAT 1");
        source.Run("SET b 5 PXAT 1");
        family.Net.Run(1_000);
        Assert.Equal(("$-1\r\n", ":6\r\n", ":1\r\n"), (other.Run("GET a"), source.Run("INCR a"), other.Run("INCR b")));
        Assert.Contains("flags=I", source.Run("CLIENT INFO"), StringComparison.Ordinal);
        source.Run("CONFIG SET maxmemory-policy allkeys-lru maxmemory 1");
        Assert.StartsWith("-OOM", source.Run("SET c 1"), StringComparison.Ordinal);
        Assert.Equal(":2\r\n", other.Run("DBSIZE"));
        source.Run("CONFIG SET maxmemory 0 import-mode no");
        family.Net.Run(1_000);
        Assert.Equal(":1\r\n", other.Run("DBSIZE"));
        family.AwaitSame(replica, primary);
    }

    [Fact]
    public void Clients_are_found_by_their_capabilities()
    {
        Conversation talk = new();
        Assert.Equal("$0\r\n\r\n", talk.Call("CLIENT", "LIST", "CAPA", "r"));
        talk.Call("CLIENT", "CAPA", "redirect");
        Assert.Contains("id=", talk.Call("CLIENT", "LIST", "CAPA", "r"), StringComparison.Ordinal);
        Assert.Equal("$0\r\n\r\n", talk.Call("CLIENT", "LIST", "NOT-CAPA", "r"));
    }

    [Fact]
    public void The_availability_zone_is_reported_and_cannot_add_lines_to_info()
    {
        Conversation talk = new(new NodeOptions { AvailabilityZone = "eu-1" });
        Assert.EndsWith("$17\r\navailability_zone\r\n$4\r\neu-1\r\n", talk.Call("HELLO", "2"), StringComparison.Ordinal);
        Assert.StartsWith("-ERR", talk.Call("CONFIG", "SET", "availability-zone", "a\r\nrole:slave"), StringComparison.Ordinal);
        Assert.Contains("\r\navailability_zone:eu-1\r\n", talk.Call("INFO", "server"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("secret", "secret", true)]
    [InlineData("secret", "another", false)]
    [InlineData("", "", false)]
    public void Nodes_with_one_hash_seed_scan_in_the_same_order(string first, string second, bool isSame)
    {
        Family family = new();
        NetHost[] nodes =
            [family.Add(25_073, options => options.HashSeed = first), family.Add(25_074, options => options.HashSeed = second)];
        foreach (NetHost node in nodes) family.Run(node, "MSET " + string.Join(' ', Enumerable.Range(0, 400)));
        Assert.Equal(isSame, family.Run(nodes[0], "SCAN 0 COUNT 50") == family.Run(nodes[1], "SCAN 0 COUNT 50"));
    }

    [Fact]
    public void The_slow_log_keeps_as_much_of_a_call_as_the_options_say()
    {
        Conversation talk = new();
        talk.Call("CONFIG", "SET", "slowlog-log-slower-than", "0", "slowlog-entry-max-argc", "3", "slowlog-entry-max-string-len", "4");
        talk.Call("MSET", "abcdefg", "1", "b", "2");
        Assert.Contains("MSET\r\n$22\r\nabcd... (3 more bytes)\r\n$22\r\n... (3 more arguments)", talk.Call("SLOWLOG", "GET", "1"));
    }

    [Fact]
    public void A_forgotten_node_can_return_after_the_configured_time()
    {
        NodeNet net = NetScene.Three(options => options.ClusterForgetSeconds = 2);
        NetHost forgotten = NetScene.AddReplica(net, net.Hosts[1], 7004);
        net.Run(3_000);
        NetClient client = net.Hosts[0].Connect();
        string id = NetScene.Machine(forgotten).Myself.Id.ToString();
        Assert.Equal("+OK\r\n", NetScene.Await(net, client, $"CLUSTER FORGET {id}"));
        net.Run(10_000);
        net.Hosts[1].Connect().Run("CLUSTER MEET 127.0.0.1 7004");
        Assert.NotEqual(-1, net.RunUntil(() => client.Run("CLUSTER NODES").Contains(id, StringComparison.Ordinal), 20_000));
    }
}
