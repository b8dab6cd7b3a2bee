using System;
using System.Linq;
using System.Text.RegularExpressions;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Groups;
using Xunit;

namespace Hexad.Engine.Tests.OneServer;

/// <summary>What only a sharded cluster refuses costs no data. A tab stands for a space.</summary>
public sealed class WholeOrNothingTests
{
    private const string Source = "return(redis.call('INCRBY',ARGV[1]..redis.call('LPOP',KEYS[1]),7))";
    private const string Take = $"EVAL {Source} 1 job:queue job:", Fill = "RPUSH job:queue 1 2 3 4 5 6 7 8 9";

    [Theory]
    [InlineData("SETRANGE a 200000 x", "BITOP OR a a b; DEL b", "would move more")]
    [InlineData("SETRANGE a 200000 x", "DEL b; COPY a c", "would move more")]
    [InlineData("SETRANGE a 200000 x", "RENAME b d; RENAME a c", "would move more")]
    [InlineData("TS.CREATE a; TS.CREATE {a}1; TS.CREATERULE a {a}1 AGGREGATION sum 10", "RENAME a c; DEL b", "linked to others")]
    public void A_refused_command_aborts_its_transaction(string setUp, string calls, string reason)
    {
        ShardedCluster cluster = PortScene.Start(change: static o => o.ClusterTransactionMaxBytes = 100_000);
        cluster.Talk($"{setUp}; SET b 1");
        Assert.Matches($"QUEUED -EXECABORT .*{reason}.* :2 :0$", cluster.Talk($"MULTI; {calls}; EXEC; EXISTS a b; EXISTS c d"));
        cluster.Until(() => cluster.Net.Hosts.All(static host => host.Node.CrossShard!.IsIdle));
    }

    [Fact]
    public void An_error_that_one_server_has_too_lets_the_other_commands_run() =>
        Assert.Matches(@"\*2 -WRONGTYPE .* :1$", PortScene.Start().Talk("SET b 1; MULTI; SUNIONSTORE a a b; DEL b; EXEC"));

    [Fact]
    public void A_command_has_advice_from_a_quarter_of_the_limit_and_works_beyond_it_with_that_group()
    {
        const string Copy = "COPY page:1 page:2 REPLACE";
        ShardedCluster cluster = PortScene.Start(change: static o => o.ClusterTransactionMaxBytes = 100_000);
        cluster.Talk($"SETRANGE page:1 1000 x; {Copy}");
        Assert.DoesNotContain("related_keys", cluster.Ask(cluster[0], "INFO transactions"), StringComparison.Ordinal);
        cluster.Talk($"SETRANGE page:1 30000 x; {Copy}");
        Assert.Contains("related_keys0:prefixes=page:,", cluster.Ask(cluster[0], "INFO transactions"), StringComparison.Ordinal);
        Assert.Contains("add page=page:", cluster.Talk($"SETRANGE page:1 200000 x; {Copy}; FLUSHALL"), StringComparison.Ordinal);
        cluster.Change("ADD page=page:");
        Assert.Equal(":200001 :1", cluster.Talk($"SETRANGE page:1 200000 x; {Copy}"));
    }

    [Theory]
    [InlineData(Take)]
    [InlineData("EVALSHA @ 1 job:queue job:")]
    [InlineData("FCALL Take 1 job:queue job:")]
    [InlineData($"MULTI; {Take}; EXEC")]
    [InlineData("MULTI; PERSIST job:queue; EVALSHA @ 1 job:queue job:; EXEC")]
    [InlineData("MULTI; MSET a 1 b 1; FCALL TAKE 1 job:queue job:; EXEC")]
    [InlineData($"WATCH a; MULTI; {Take}; EXEC")]
    public void A_script_runs_whole_from_each_node(string calls)
    {
        ShardedCluster cluster = PortScene.Start(replicas: 1);
        cluster.Call(cluster.Port(), "FUNCTION", "LOAD", $"#!lua name=l\nredis.register_function('take',function(KEYS,ARGV){Source}end)");
        calls = calls.Replace("@", cluster.Talk($"SCRIPT LOAD {Source}")[^40..], StringComparison.Ordinal);
        Assert.EndsWith(":7", cluster.Talk($"{Fill}; {calls}"), StringComparison.Ordinal);
        cluster.Net.Run(50);
        for (int node = 0; node < 6; node++) Assert.EndsWith(":7", cluster.Talk(cluster.Port(node), calls), StringComparison.Ordinal);
        Assert.Equal(":2", cluster.Talk("LLEN job:queue"));
    }

    [Fact]
    public void Calls_that_are_under_way_together_run_whole()
    {
        ShardedCluster cluster = PortScene.Start();
        cluster.Talk(Fill);
        NetClient[] workers = [.. Enumerable.Range(0, 3).Select(node => cluster.Port(node).Post($"{Take}; {Take}; {Take}"))];
        Assert.Equal(9, workers.Sum(worker => Regex.Count(cluster.Hear(worker, 3), @"(^| ):7\b")));
    }

    [Fact]
    public void A_queue_of_a_megabyte_loses_no_job()
    {
        ShardedCluster cluster = PortScene.Start();
        cluster.Talk(Fill);
        for (int i = 0; i < 20; i++) cluster.Talk($"RPUSH job:queue {new string('x', 50_000)}");
        Assert.Equal(":7 :7 :7", cluster.Talk($"{Take}; {Take}; {Take}"));
    }

    [Fact]
    public void Transactions_that_are_under_way_together_run_whole()
    {
        ShardedCluster cluster = PortScene.Start();
        cluster.Talk(Fill);
        NetClient[] workers = [.. Enumerable.Range(0, 3).Select(node => cluster.Port(node).Post($"MULTI; {Take}; EXEC"))];
        Assert.Equal(3, workers.Sum(worker => Regex.Count(cluster.Hear(worker, 3), @" :7$")));
    }

    // No dry run can vouch for a script that reads os.clock.
    [Fact]
    public void Tags_and_other_prefixes_stay_in_place_and_a_change_of_groups_ends_the_copying()
    {
        static string InSlot(string queue, string jobs) => $"RPUSH {queue} 1; EVAL os.clock(){Source} 1 {queue} {jobs}";
        ShardedCluster cluster = PortScene.Start();
        cluster.Talk(InSlot("job:queue", "job:"));
        Assert.Equal(":1 :7 :1 :7", cluster.Talk($"{InSlot("job:{a}", "{a}")}; {InSlot("mail:1", "{mail:1}")}"));
        Assert.Contains("txn_calls_on_copies:1", cluster.Ask(cluster[0], "INFO transactions"), StringComparison.Ordinal);
        Assert.Equal(":1 :7", cluster.Talk(InSlot("job:a", "{job:a}")));
        cluster.Change("ADD other=other:");
        Assert.Equal(":1 :14", cluster.Talk(InSlot("job:a", "{job:a}")));
        Assert.Contains("txn_calls_on_copies:2", cluster.Ask(cluster[0], "INFO transactions"), StringComparison.Ordinal);
    }
}
