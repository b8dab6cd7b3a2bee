using System;
using System.Linq;
using Hexad.Engine.Tests.Cluster;
using Xunit;

namespace Hexad.Engine.Tests.OneServer;

/// <summary>The clock of the third shard, which has the key a, is ahead.</summary>
public sealed class SkewedClockTests
{
    private readonly ShardedCluster _cluster = PortScene.Start();

    [Theory]
    [InlineData("EVAL return(redis.call('EXISTS','b')) 2 b a", ":1")]
    [InlineData("EVAL_RO return(redis.call('EXISTS','b')) 2 b a", ":1")]
    [InlineData("COPY b a REPLACE", ":1")]
    [InlineData("EXISTS b a", ":1")]
    [InlineData("MSETNX b 1 a 1", ":0")]
    [InlineData("WATCH b; MULTI; SET a 1; EXEC", "*-1", 60)]
    public void Fields_that_keep_expiring_starve_no_transaction(string calls, string reply, int maxRetries = 18)
    {
        _cluster[2].ClockAheadMs = 30;
        _cluster.Talk("MGET a b c; EVAL for\ti=1,5000\tdo\tredis.call('HSETEX','b','PX',i,'FIELDS',1,i,1)end 1 b");
        NetClient[] clients = [.. Enumerable.Range(0, 6).Select(i => _cluster.Port(i % 3).Post(calls))];
        Assert.All(clients, client => Assert.EndsWith(reply, _cluster.Hear(client, calls.Split("; ").Length), StringComparison.Ordinal));
        Assert.InRange(_cluster.Net.Hosts.Sum(static host => host.Node.State.Statistics.Transactions.Retries), 0, maxRetries);
    }

    [Fact]
    public void On_copies_each_key_has_the_time_that_its_shard_would_give_it()
    {
        const string Take = "EVAL return(redis.call('SET','a','mine','NX','PX',15000)) 2 b a";
        _cluster[2].ClockAheadMs = 20_000;
        Assert.Equal(":1 :42", _cluster.Talk("HSETEX b PX 15000 FIELDS 1 n 41; EVAL return(redis.call('HINCRBY','b','n',1)) 2 b a"));
        Assert.Equal("+OK +OK $-1", _cluster.Talk($"SET b 1 PX 4000; {Take}; {Take}"));
        Assert.Equal(":2", _cluster.Talk("EVAL redis.call('EXPIRE','b',15)return(redis.call('EXISTS','a','b')) 2 b a"));
        Assert.Equal(":15 :15", _cluster.Talk("TTL a; TTL b"));
    }

    [Fact]
    public void One_command_on_copies_cannot_set_an_expiration_for_two_clocks()
    {
        const string Script = "EVAL return(redis.call('MSETEX',2,'a',1,'b',1,'EX',15)) 2 b a";
        _cluster[2].ClockAheadMs = 20_000;
        Assert.Matches("^-ERR .*clocks.* :0$", _cluster.Talk($"{Script}; EXISTS a b"));
        Assert.Equal("+OK", _cluster.Talk("EVAL return(redis.call('MSET','a',1,'b',1)) 2 b a"));
        _cluster[0].ClockAheadMs = 20_000;
        Assert.Equal(":1 :15 :15", _cluster.Talk($"{Script}; TTL a; TTL b"));
    }

    [Fact]
    public void The_clock_of_the_clients_node_does_not_decide_what_is_copied()
    {
        _cluster[2].ClockAheadMs = 20_000;
        Assert.Equal(":1 :1 +OK *1 :15",
            _cluster.Talk(_cluster.Port(2), "HSETEX b EX 15 FIELDS 1 n 1; COPY b c; RENAME c f; HTTL f FIELDS 1 n"));
    }

    [Theory]
    [InlineData("allkeys-lru", "IDLETIME")]
    [InlineData("allkeys-lfu", "FREQ")]
    public void A_copy_does_not_show_its_own_accesses_as_those_of_its_key(string policy, string subcommand)
    {
        string script = $"EVAL return(redis.call('OBJECT','{subcommand}','a')) 2 b a";
        Assert.StartsWith("+OK $-1 +OK -CROSSSLOT", _cluster.Talk($"CONFIG SET maxmemory-policy {policy}; {script}; SET a 1; {script}"),
            StringComparison.Ordinal);
    }
}
