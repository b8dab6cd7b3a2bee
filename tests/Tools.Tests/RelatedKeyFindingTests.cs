using System.Linq;
using Hexad.Control;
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
    [InlineData("a=a:;b=b:", "a:|b: c:", "c=c:")]
    public void One_command_has_the_groups_for_the_calls_of_all_nodes(string present, string reported, string groups)
    {
        Finding found = Find([$"123456 cluster_key_groups:{present}",
            .. reported.Split(' ').Select(static (prefixes, i) => $"{i + 1} related_keys0:prefixes={prefixes},strains=size,calls=MULTI")]);
        Assert.Equal($"hexad cli --cluster key-groups m1:7001 add {groups} --cluster-move-keys", Assert.Single(found.Remedy.Commands).Text);
    }

    [Theory]
    [InlineData("strains=size,calls=COPY,keys=%7Ba%7D|%7Bb%7D")]
    [InlineData("prefixes=a:|b:")]
    [InlineData("prefixes=a:")]
    [InlineData("hidden=1")]
    [InlineData("prefixes=%,bytes=x,refused_ms_ago=|,,=")]
    public void No_command_is_advised_that_would_not_help(string line) =>
        Assert.Empty(Find("1 cluster_key_groups:a=a:;b=b:", $"2 related_keys0:{line}").Remedy.Commands);

    [Theory]
    [InlineData("", "", Severity.Note)]
    [InlineData("5", "", Severity.Note)]
    [InlineData("5", "900", Severity.Fault)]
    [InlineData("61000|62000", "", Severity.Note)]
    [InlineData("290000|590000", "", Severity.Fault)]
    [InlineData("5|7200000", "", Severity.Note)]
    public void Only_refusals_that_recur_change_the_exit_code(string one, string other, Severity severity) => Assert.Equal(severity,
        Find($"1 related_keys0:calls=COPY,refused_ms_ago={one}", $"5 related_keys0:calls=COPY,refused_ms_ago={other}").Severity);

    [Fact]
    public void The_first_failures_of_two_scripts_are_no_recurrence() => Assert.Equal(Severity.Note,
        Find("1 related_keys0:calls=take,refused_ms_ago=5", "1 related_keys1:calls=send,refused_ms_ago=900").Severity);

    [Fact]
    public void No_group_is_advised_for_ids_of_which_there_are_ever_more()
    {
        string[] lines = ["2 related_keys0:prefixes=total|01c68cf6-", "2 related_keys1:prefixes=v1:"];
        Assert.Contains("add total=total,01c68cf6- v1=v1: --", Find(lines).Remedy.Text);
        Assert.Contains("add v1=v1: --", Find([.. lines, "2 related_keys_incomplete:1"]).Remedy.Text);
    }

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
