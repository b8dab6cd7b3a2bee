using System;
using System.Linq;
using System.Text;
using Hexad.Control;
using Hexad.Core;
using Hexad.Engine.Tests.Cluster;
using Hexad.Options;
using Hexad.Serving;
using Xunit;

namespace Hexad.Engine.Tests.SingleShard;

/// <summary>What a single shard finds out about its calls, and the key groups that follow from that.</summary>
[Trait("length", "long")]
public sealed class ObservedCallTests
{
    private const string Ok = "+OK\r\n", ListsAll = "return(#redis.call('keys','*'))";
    private const string Undeclared = "EVAL redis.call('incr',KEYS[1])redis.call('set',ARGV[1],1) 1";
    private const string Transfer = "EVAL redis.call('decr',KEYS[1])redis.call('incr',KEYS[2]) 2";

    private readonly ShardScene _scene = new(isDurable: true, static options =>
        (options.AppendOnly, options.AppendFsync, options.ClusterTransactionMaxBytes) = (true, AppendFsync.Always, 100_000));

    // @ stands for the number of the round.
    [Theory]
    [InlineData("MULTI; ZADD unacked_index 1 @; HSET unacked @ x; EXEC", "unacked=unacked")]
    [InlineData("LPUSH celery x; BRPOP celery celery\u0006\u00163 celery\u0006\u00166 1", "celery=celery")]
    [InlineData("MULTI; SADD queues default; LPUSH queue:default x; EXEC", "queues=queues,queue:")]
    [InlineData("LPUSH queue:low x; BRPOP queue:high queue:low 2", "queues=queues,queue:")]
    [InlineData("LPUSH work:low x; BRPOP work:high work:low 2", "work=work:")]
    [InlineData($"{Undeclared} bull:mail:id bull:mail:@", "bull=bull:")]
    [InlineData($"{Undeclared} ticket:next seat:@", "ticket=ticket:,seat:")]
    [InlineData("MSET {@}a 1 {@}b 2; MGET x y", "")]
    public void Queues_get_their_groups_and_the_accounts_of_transfers_get_none(string calls, string groups)
    {
        Play("SET account:@ 0", 2000);
        Play($"{calls}; MULTI; DECR account:@; INCR account:0; EXEC; {Transfer} account:@ account:1@", 300);
        DivisionForecast forecast = Forecast();
        Assert.Equal(groups, $"{forecast.Target}");
        Assert.Empty(forecast.Failing);
        Assert.Empty(forecast.Overflowed);
        Assert.Contains(forecast.Slower, static call => call.Contains("MULTI") && call.Contains("account:"));
    }

    [Fact]
    public void Calls_that_were_made_once_work_on_a_sharded_cluster_with_the_groups()
    {
        string calls = $"{Undeclared} ticket:next seat:7; SETRANGE big:1 200000 x; COPY big:1 big:2 REPLACE; "
            + $"EVAL return(#redis.call('keys','cache:*')) 0; MSET doc:1 {new string('v', 60_000)} doc:2 {new string('v', 60_000)}; "
            + "SETRANGE blob:1 200000 x; EVAL return(redis.call('strlen',KEYS[1])) 2 blob:1 blob:2";
        Play(calls);
        DivisionForecast forecast = Forecast();
        Assert.Empty(forecast.Failing);
        Assert.Equal("big=big:;blob=blob:;cache=cache;doc=doc:;ticket=ticket:,seat:", $"{forecast.Target}");
        Play($"CLUSTER KEY-GROUPS ADD {forecast.Target}");
        _scene.Net.Run(5000);
        Play("CLUSTER SINGLE-SHARD CONVERT FORCE");
        _scene.Net.Hosts.ForEach(static host => host.Change = static options =>
            (options.ClusterSingleShard, options.SentinelPort, options.ClusterDatabases) = (false, 0, 16));
        RestartAll();
        Play(calls);
    }

    [Fact]
    public void A_frequent_call_keeps_its_bytes_and_its_rate_through_a_restart_and_has_no_cost_with_a_group()
    {
        _scene.Net.Hosts.ForEach(host => _scene.Ask(host, "CONFIG SET cluster-transaction-max-bytes 32mb"));
        Play("SETRANGE online 1500000 x; SETRANGE small:all 100000 x; SETRANGE rare 200000 x; COPY rare other");
        Play("CLUSTER FACTS AMEND SET any 1");
        Play("LCS friends:@ online LEN; BITOP AND small:both small:@ small:all", 30);
        DivisionForecast forecast = Forecast();
        Assert.Equal("small=small:", $"{forecast.Target}");
        Assert.Contains(forecast.Slower, static call => call.StartsWith("lcs", StringComparison.Ordinal));
        ReportedCost cost = Assert.Single(forecast.Costs);
        Assert.True(cost is { Call: "lcs", Bytes: > 1_500_000, PerSecond: >= 10, Key: [(byte)'o', ..] }, $"{cost}");
        RestartAll();
        Assert.Equal(cost.Bytes, Assert.Single(Forecast().Costs).Bytes);
    }

    [Fact]
    public void Other_data_under_the_prefix_queues_is_not_drawn_into_the_group_of_Sidekiq()
    {
        Play("SETRANGE queues-archive:@ 10000 x", 200);
        Play("LPUSH queue:low x; BRPOP queue:high queue:low 2", 300);
        Assert.Null(Forecast().Target.GroupOf("queues-archive:1"u8));
        Assert.NotNull(Forecast().Target.GroupOf("queue:low"u8));
    }

    [Fact]
    public void A_wide_prefix_of_transfers_does_not_widen_the_group_of_a_script()
    {
        Play("SET app:account:@ 0", 2000);
        Play($"{Transfer} app:account:1 app:fees; {Undeclared} app:seat:next app:seat:1");
        Assert.Equal("app=app:seat:", $"{Forecast().Target}");
    }

    [Fact]
    public void A_script_whose_undeclared_keys_a_group_would_divide_gets_them_all_even_if_they_are_most_of_the_data()
    {
        Play("SETRANGE user:@ 10000 x", 200);
        Play("EVAL redis.call('incr',KEYS[1])redis.call('strlen','user:1') 2 job:1 job:2");
        Assert.True(Forecast() is { Dominant: null, Slower.Count: 1 });
        Play($"{Undeclared} job:next job:3");
        Assert.Equal("job=job:,user:", $"{Forecast().Dominant?.Group}");
    }

    [Theory]
    [InlineData($"EVAL {ListsAll} 0", "which calls KEYS")]
    [InlineData("EVAL redis.call('incr','a:1')redis.call('incr','a:2')redis.call('flushdb') 1 a:1", "which calls FLUSHDB")]
    [InlineData($"{Undeclared} {{a}}1 {{b}}1", "no key group")]
    [InlineData($"SET a:cart:{{7}} 1; {Undeclared} a:1 a:2", "hash tags")]
    [InlineData("FT.CREATE i SCHEMA t TAG; EVAL redis.call('ft.search','i','*') 0", "which calls FT.SEARCH")]
    [InlineData("FT.CREATE i SCHEMA t TAG; EVAL redis.call('ft.search','i','*') 2 a:1 a:2", "which calls FT.SEARCH")]
    [InlineData("EVAL redis.call('ts.queryindex','a=b') 1 a", "which calls TS.QUERYINDEX")]
    [InlineData("SORT l BY w*", "the command sort")]
    [InlineData("CLUSTER CHANGES ON 7 3600000 1000000000; SWAPDB 1 2", "the command swapdb")]
    public void A_call_that_would_fail_in_spite_of_groups_is_named(string calls, string text)
    {
        Play(calls);
        Assert.Contains(text, Assert.Single(Forecast().Failing));
    }

    [Fact]
    public void The_list_survives_failovers_and_restarts_and_so_does_forgetting()
    {
        string sha = Play($"SCRIPT LOAD {ListsAll}").Split("\r\n")[1];
        Play($"CLUSTER FACTS AMEND SET any 1; EVALSHA {sha} 0; {Undeclared} ticket:next seat:7; CONFIG RESETSTAT");
        _scene.Net.Run(6000);
        FailOverTo(1);
        Assert.Contains(sha, Assert.Single(Forecast().Failing));
        Play($"{Undeclared} job:next job:1; CLUSTER SINGLE-SHARD FORGET {sha}");
        FailOverTo(0);
        long watchedMs = Forecast().WatchedMs;
        RestartAll();
        DivisionForecast forecast = Forecast();
        Assert.Equal(("job=job:;ticket=ticket:,seat:", 0), ($"{forecast.Target}", forecast.Failing.Count));
        Assert.InRange(watchedMs, 6000, forecast.WatchedMs);

        Assert.StartsWith("-ERR No call", _scene.Ask(_scene.Primary, $"CLUSTER SINGLE-SHARD FORGET {sha}"));
        Play("CLUSTER SINGLE-SHARD FORGET");
        Assert.InRange(Forecast().WatchedMs, 0, 1000);
        RestartAll();
        Assert.True(Forecast().Target.IsEmpty);
    }

    [Fact]
    public void A_million_prefixes_take_bounded_memory_evict_no_other_call_and_are_reported()
    {
        Play($"{Undeclared} ticket:next seat:7");
        ShardObserver observer = _scene[0].Node.Serving.ShardObserver!;
        var keys = new KeyTrace(_scene[0].Node.State.KeySlots);
        byte[] key = "zzzzz:a"u8.ToArray();
        long allocatedBytes = 0;
        for (int number = 0; number < 1_000_000; number++)
        {
            if (number % 100_000 == 0) _scene.Net.Run(1000);
            for (int i = 0; i < 5; i++) key[i] = (byte)('g' + ((number >> (4 * i)) & 15));
            allocatedBytes -= GC.GetAllocatedBytesForCurrentThread();
            keys.Clear();
            keys.Add(key, null);
            keys.Add(key.AsSpan(..^1), null);
            observer.List(GroupNeed.Required, "flood", keys, Strain.Undeclared);
            allocatedBytes += GC.GetAllocatedBytesForCurrentThread();
        }

        Assert.InRange(allocatedBytes, 1, 8 << 20);
        Assert.Equal(RelatedKeys.MaxEntries, observer.Calls[GroupNeed.Required].Current(KeyGroups.None, default).Count);
        DivisionForecast forecast = Forecast();
        Assert.Equal("ticket=ticket:,seat:", $"{forecast.Target}");
        Assert.Equal(["flood"], forecast.Overflowed);
        Assert.Contains(forecast.Failing, static call => call.Contains("overflowed"));
    }

    [Theory]
    [InlineData("MSET a:# 1 b:@ 2")]
    [InlineData("MULTI; INCR a:#; INCR b:@; EXEC")]
    [InlineData("SINTER a:# b:@")]
    [InlineData($"{Transfer} a:# b:@")]
    [InlineData($"{Undeclared} a:# b:@")]
    public void A_call_that_is_listed_allocates_no_more_than_one_within_a_slot(string calls)
    {
        const int Rounds = 500;
        // Without files, since the simulated disk allocates ever more.
        var scene = new ShardScene();
        long AllocatedBy(string text)
        {
            NetClient client = scene[0].Connect();
            byte[] bytes = Requests($"CLIENT REPLY OFF; {text}", Rounds);
            return Enumerable.Range(0, 4).Min(_ =>
            {
                long before = GC.GetAllocatedBytesForCurrentThread();
                client.Send(bytes);
                scene.Net.Run(10);
                return GC.GetAllocatedBytesForCurrentThread() - before;
            });
        }

        long inOneSlot = AllocatedBy(calls.Replace("#", "{1}").Replace("@", "{1}@"));
        Assert.InRange(AllocatedBy(calls.Replace("#", "111").Replace("@", "111@")), 0, inOneSlot + Rounds);
    }

    private static byte[] Requests(string calls, int rounds) => Encoding.Latin1.GetBytes(string.Concat(
        from round in Enumerable.Range(0, rounds)
        from call in calls.Replace("@", $"{round}").Split("; ")
        let words = call.Split(' ')
        select $"*{words.Length}\r\n{string.Concat(words.Select(static word => $"${word.Length}\r\n{word}\r\n"))}"));

    private string Play(string calls, int rounds = 1)
    {
        NetClient client = ShardScene.Relayed(_scene[0]);
        client.Send([.. Requests(calls, rounds), .. Requests("PING", 1)]);
        string replies = "";
        _scene.Until(() => (replies += client.ReadAll()).EndsWith("+PONG\r\n", StringComparison.Ordinal));
        Assert.DoesNotMatch("(?m)^-", replies);
        return replies;
    }

    private DivisionForecast Forecast() => new(new InfoFields(Play("CLUSTER SINGLE-SHARD CHECK CALLS")), KeyGroups.None, shardCount: 2);

    private void FailOverTo(int index)
    {
        Assert.Equal(Ok, _scene.Ask(_scene[index], "CLUSTER FAILOVER"));
        _scene.Net.Run(3000);
        Assert.Same(_scene[index], _scene.Primary);
    }

    private void RestartAll()
    {
        _scene.Net.Run(1000);
        _scene.Net.Hosts.ForEach(static host => host.Kill());
        _scene.Net.Hosts.ForEach(static host => host.Boot());
        _scene.Net.Run(15_000);
    }
}
