using System.Linq;
using Hexad.Control;
using Hexad.Life;
using Xunit;

namespace Hexad.Tools.Tests;

public sealed class RelatedKeyFindingTests
{
    // Each set of prefixes comes from another node.
    [Theory]
    [InlineData("", "unacked celery", "celery=celery unacked=unacked")]
    [InlineData("", "a:|b: c:|d: d:x:|b:", "a=a:,b:,c:,d:")]
    [InlineData("", "app:jobs: app:rank:", "app=app:jobs: app2=app:rank:")]
    [InlineData("", "%FF%27:| known:", "group=%FF%27:, group2=known:")]
    [InlineData("rq=rq:", "log:|rq:", "rq=rq:,log:")]
    [InlineData("a=a:;b=b:", "a:|b: c:", "a=a:,b: c=c:")]
    [InlineData("a=a:;b=b:,x:", "a:|b: b_", "a=a:,b:,x: b2=b_")]
    [InlineData("", "total|01c68cf6- v1:", "v1=v1:")]
    [InlineData("", "total|329: total|7: total|41: total|8: :1:", "1=:1:")]
    [InlineData("", "total|7:", "total=total,7:")]
    public void One_command_has_the_groups_for_the_calls_of_all_nodes(string present, string reported, string groups)
    {
        Finding found = Find([$"123456 cluster_key_groups:{present}",
            .. reported.Split(' ').Select(static (prefixes, i) => $"{i + 1} related_keys0:prefixes={prefixes},strains=size,calls=MULTI")]);
        Assert.Equal($"hexad cli --cluster key-groups m1:7001 add {groups} --cluster-move-keys", Assert.Single(found.Remedy.Commands).Text);
    }

    [Theory]
    [InlineData("strains=size,calls=COPY,keys=%7Ba%7D|%7Bb%7D")]
    [InlineData("prefixes=total|01c68cf6-")]
    [InlineData("prefixes=a:")]
    [InlineData("hidden=1")]
    [InlineData("prefixes=%,bytes=x,refused_ms_ago=|,,=")]
    public void No_command_is_advised_that_would_not_help(string line) =>
        Assert.Empty(Find("1 cluster_key_groups:a=a:;b=b:", $"2 related_keys0:{line}").Remedy.Commands);

    [Theory]
    [InlineData("", "", Severity.Note)]
    [InlineData("5", "", Severity.Note)]
    [InlineData("5", "900", Severity.Note)]
    [InlineData("5", "900|950", Severity.Fault)]
    [InlineData("61000|62000", "", Severity.Note)]
    [InlineData("290000|590000", "", Severity.Fault)]
    [InlineData("5|7200000", "", Severity.Note)]
    public void Only_refusals_that_recur_change_the_exit_code(string one, string other, Severity severity) => Assert.Equal(severity,
        Find($"1 related_keys0:refused_calls=COPY|COPY,refused_ms_ago={one}",
            $"5 related_keys0:refused_calls=COPY|COPY,refused_ms_ago={other}").Severity);

    [Theory]
    [InlineData("take|send", Severity.Note, "have been refused: take, send. Others will not scale: BRPOP, on keys")]
    [InlineData("take|take|send", Severity.Fault, "keep being refused: take. Others will not scale: BRPOP, on keys")]
    public void Refusals_count_and_are_named_by_call(string refused, Severity severity, string text)
    {
        Finding found = Find($"1 related_keys0:calls=MULTI|take|send,refused_ms_ago=5|9|12,refused_calls={refused}",
            "1 related_keys1:prefixes=q:,calls=BRPOP", "2 related_keys0:calls=take");
        Assert.Equal(severity, found.Severity);
        Assert.Contains(text, found.Problem);
    }

    [Fact]
    public void A_merge_is_named_with_the_data_of_both_groups() => Assert.Contains("a, merged with b, would have about 3 MB",
        Find("123 cluster_key_groups:a=a:;b=b:", "1 key_group_a:keys=1,bytes=1048576", "2 key_group_b:keys=1,bytes=2097152",
            "1 related_keys0:prefixes=a:|b:").Remedy.Text);

    [Fact]
    [Trait("length", "long")]
    public void One_command_merges_two_groups_with_their_keys() => SimulatedMachines.Play(static machines =>
    {
        const string Add = "cli --cluster key-groups 10.1.0.2:6380 add";
        machines.Form();
        machines.Type(2, $"{Add} a=a: b=b: key=key:");
        var keys = new KnownKeys(machines[1]);
        keys.Write(KnownKeys.PortOf(machines[1]), 20);
        Assert.Contains("To merge groups", SimulatedMachines.AssertExit(1, machines.Begin(2, $"{Add} other=a:,b:")));
        Assert.Contains("a=a:,b: -> slot", machines.Type(2, $"{Add} a=a:,b:"));
        Assert.Contains("a=a:,b:,key: -> slot", machines.Type(2, $"{Add} a=a:,b:,key: --cluster-move-keys --cluster-yes"));
        keys.RequireAll(KnownKeys.PortOf(machines[1]));
    });

    [Fact]
    public void A_small_group_with_most_keys_needs_nothing()
    {
        Finding found = new ClusterState(["3 db0:keys=9900", "123 cluster_key_groups:rq=rq:", "3 key_group_rq:keys=9000,bytes=82000"])
            .Findings(1, 2, 3, 4, 5, 6).Single(static each => each.Code == FindingCode.UnevenKeys);
        Assert.Equal(Severity.Note, found.Severity);
        Assert.StartsWith("Nothing is needed", found.Remedy.Text);
    }

    [Theory]
    [InlineData(9900, Severity.Risk)]
    [InlineData(9990, Severity.Fault)]
    public void A_shard_is_full_a_little_below_its_limit(int usedBytes, Severity severity) => Assert.Equal(severity,
        new ClusterState(["123 maxmemory:10000", $"3 used_memory:{usedBytes}", "3 maxmemory_policy:noeviction"])
            .Findings(1, 2, 3, 4, 5, 6).Single(static found => found.Code == FindingCode.MemoryFull).Severity);

    [Fact]
    public void A_list_that_has_overflowed_is_not_passed_off_as_complete() =>
        Assert.Contains("more prefixes", Find("2 related_keys0:prefixes=a:", "2 related_keys_incomplete:1").Reason);

    [Fact]
    public void The_data_of_a_group_counts_each_key_once() => Assert.Contains("rq would have about 30 MB, so raise maxmemory first",
        Find("123 cluster_key_groups:rq=rq:", "2 key_group_rq:slot=1,keys=1,bytes=10485760", "123 maxmemory:25000000",
            "13 related_keys0:prefixes=rq:|log:,bytes=0|20971520", "1 related_keys1:prefixes=log:a:,bytes=9000000").Remedy.Text);

    [Theory]
    [InlineData(FindingCode.MemoryFull, "3 used_memory:9900", "3 maxmemory_policy:noeviction")]
    [InlineData(FindingCode.UnevenMemory, "3 used_memory:9900", "3 maxmemory_policy:allkeys-lru")]
    [InlineData(FindingCode.UnevenKeys, "3 db0:keys=9900", "3 used_memory:10")]
    public void A_group_that_fills_its_shard_is_named_instead_of_a_rebalance(FindingCode code, string load, string setting)
    {
        string Advice(int ofGroup, bool isOnMachine) => new Diagnosis(
            new ClusterState([load, setting, "123 maxmemory:10000", "123 facts_manager_phase:idle", "123 cluster_key_groups:rq=rq:",
                $"3 key_group_rq:slot=1,keys={ofGroup},bytes={ofGroup},calls=0"]).Observe(1, 2, 3, 4, 5, 6),
            CommandText.Plain with { IsOnMachine = isOnMachine }).Findings().Single(found => found.Code == code).Remedy.Text;
        foreach (bool isOnMachine in (bool[])[false, true])
        {
            Assert.Matches("rebalance|join", Advice(100, isOnMachine));
            Assert.Contains("key group rq=rq:", Advice(9000, isOnMachine));
            Assert.DoesNotMatch("rebalance|join|pause|add a shard", Advice(9000, isOnMachine));
        }
    }

    private static Finding Find(params string[] changes) =>
        new ClusterState(changes).Findings(1, 2, 3, 4, 5, 6).Single(static found => found.Code == FindingCode.KeysApart);
}
