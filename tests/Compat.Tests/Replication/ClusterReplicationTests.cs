using System;
using System.Collections.Generic;
using System.Globalization;
using Xunit;

namespace Hexad.Compat.Tests.Replication;

/// <summary>A node of the one kind as replica in a cluster of the other.</summary>
public sealed class ClusterReplicationTests
{
    private static readonly string[] InCluster =
        ["--save", "", "--cluster-enabled", "yes", "--cluster-config-file", "nodes.conf", "--cluster-node-timeout", "2000"];

    [Fact]
    public void A_real_node_joins_our_cluster_as_a_replica_and_takes_over()
    {
        using Server real = Server.Real(InCluster);
        Replica_joins_holds_the_same_and_takes_over(() => Server.Ours(InCluster), real);
    }

    [Fact]
    public void Our_node_joins_a_real_cluster_as_a_replica_and_takes_over()
    {
        using Server ours = Server.Ours(InCluster);
        Replica_joins_holds_the_same_and_takes_over(() => Server.Real(InCluster), ours);
    }

    [Theory]
    [InlineData("redis-8.8")]
    [InlineData("valkey-9.1")]
    public void Our_replicas_follow_an_atomic_migration_between_real_primaries(string version)
    {
        using Server source = Server.OfVersion(version, InCluster), target = Server.OfVersion(version, InCluster);
        using Server third = Server.OfVersion(version, InCluster), ofSource = Server.Ours(InCluster), ofTarget = Server.Ours(InCluster);
        Join([source, target, third]);
        // {06S} is in slot 0.
        string[] writes = ["SET {06S}s v", "RPUSH {06S}l v", "HSET {06S}h f v", "SADD {06S}m v", "ZADD {06S}z 1 v", "XADD {06S}x 1 f v"];
        foreach (string write in writes) source.Call(write.Split(' '));
        Replicate(ofSource, source);
        Replicate(ofTarget, target);
        if (version == "redis-8.8") target.Call("CLUSTER", "MIGRATION", "IMPORT", "0", "9");
        else Assert.Equal("OK", source.Call("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "0", "9", "NODE", target.Call("CLUSTER", "MYID")));
        Server.Until(() => ofSource.Call("DBSIZE") == "0" && ofTarget.Call("DBSIZE") == "6", "the keys have moved on the replicas");
        Assert.DoesNotContain("CRITICAL", ofSource.Log + ofTarget.Log, StringComparison.Ordinal);
    }

    /// <summary>Returns the id of the primary.</summary>
    private static string Replicate(Server replica, Server primary)
    {
        replica.Call("CLUSTER", "MEET", "127.0.0.1", primary.Port.ToString());
        string id = primary.Call("CLUSTER", "MYID");
        Server.Until(() => replica.Call("CLUSTER", "REPLICATE", id) == "OK", "the replica knows its primary");
        replica.Await("master_link_status", "up");
        return id;
    }

    private static void Replica_joins_holds_the_same_and_takes_over(Func<Server> start, Server replica)
    {
        var primaries = new List<Server>();
        try
        {
            for (int i = 0; i < 3; i++) primaries.Add(start());
            Join(primaries);
            int written = 0;
            for (int i = 0; i < 300; i++)
                if (primaries[0].Call("SET", "key:" + i.ToString(CultureInfo.InvariantCulture), "value " + i) == "OK") written++;
            Assert.InRange(written, 50, 150);

            string id = Replicate(replica, primaries[0]);
            replica.Call("READONLY");
            primaries[0].Call("DEL", "key:1");
            replica.AwaitSameData(primaries[0]);
            Server.Until(() => primaries[1].Call("CLUSTER", "NODES").Contains("slave " + id, StringComparison.Ordinal),
                "the others know the replica");

            // It has met only its primary, and ignores the gossip of nodes that it does not know.
            string[] ids = [.. primaries.ConvertAll(static primary => primary.Call("CLUSTER", "MYID"))];
            Server.Until(() => Array.TrueForAll(ids, voter => replica.Call("CLUSTER", "NODES").Contains(voter, StringComparison.Ordinal)),
                "the replica knows the voters");

            string expected = replica.Data();
            primaries[0].Kill();
            replica.Await("role", "master");
            Server.Until(() => replica.Info("cluster_enabled") == "1" && replica.Call("CLUSTER", "INFO")
                .Contains("cluster_state:ok", StringComparison.Ordinal), "the cluster is whole again");
            Assert.Equal(expected, replica.Data());
            Assert.Equal("OK", replica.Call("SET", "{06S}after", "failover"));
            Server.Until(() => primaries[1].Call("GET", "{06S}after").Contains(replica.Port.ToString(), StringComparison.Ordinal),
                "the others send clients to it");
        }
        finally
        {
            foreach (Server primary in primaries) primary.Dispose();
        }
    }

    private static void Join(List<Server> primaries)
    {
        string[] ranges = ["0", "5460", "5461", "10922", "10923", "16383"];
        for (int i = 0; i < primaries.Count; i++)
        {
            Assert.Equal("OK", primaries[i].Call("CLUSTER", "ADDSLOTSRANGE", ranges[2 * i], ranges[2 * i + 1]));
            Assert.Equal("OK", primaries[i].Call("CLUSTER", "SET-CONFIG-EPOCH", (i + 1).ToString()));
            if (i > 0) Assert.Equal("OK", primaries[i].Call("CLUSTER", "MEET", "127.0.0.1", primaries[0].Port.ToString()));
        }

        foreach (Server primary in primaries)
        {
            Server.Until(() =>
            {
                string info = primary.Call("CLUSTER", "INFO");
                return info.Contains("cluster_state:ok", StringComparison.Ordinal)
                    && info.Contains("cluster_known_nodes:3", StringComparison.Ordinal);
            }, "the three know each other");
        }
    }
}
