using System.Linq;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Groups;
using Xunit;

namespace Hexad.Engine.Tests.OneServer;

/// <summary>A present or advised group has only some of the keys of a script or a prefix.</summary>
public sealed class DividedScriptTests
{
    private const string Take = "EVAL return(redis.call('INCR',ARGV[2]..redis.call('INCR',ARGV[1])))";
    private const string Declared = $"{Take} 2 todo:q todo:lock todo:q task:", Undeclared = $"{Take} 0 todo:q task:";
    private const string LargeCopy = "SETRANGE todo:a 30000 x; COPY todo:a todo:b";

    private readonly ShardedCluster _cluster = PortScene.Start(change: static o => o.ClusterTransactionMaxBytes = 100_000);

    [Theory]
    [InlineData(Declared)]
    [InlineData(Undeclared)]
    [InlineData($"MULTI; {Declared}; EXEC")]
    [InlineData($"{Take} 1 {{t}}:q {{t}}:q task:")]
    [InlineData($"{Take} 1 7 todo:q task:")]
    [InlineData($"{Take} 2 7 8 todo:q task:")]
    public void A_script_that_leaves_its_group_or_tag_runs_whole(string calls)
    {
        _cluster.Change("ADD todo=todo:");
        for (int node = 0; node < 3; node++) Assert.EndsWith(":1", _cluster.Talk(_cluster.Port(node), calls));
        Assert.Equal(":3", _cluster.Talk("EXISTS task:1 task:2 task:3"));
    }

    [Theory]
    [InlineData(Declared)]
    [InlineData(Undeclared)]
    public void A_call_within_a_group_that_is_too_large_to_copy_still_runs(string call)
    {
        _cluster.Change("ADD todo=todo:");
        call = call.Replace("'INCR',ARGV[2]", "'STRLEN',ARGV[2]");
        Assert.Equal(":300000 :0", _cluster.Talk($"SETRANGE todo:2 299999 x; {call}"));
        _cluster.Net.Run(50);
        Assert.Equal(":300000", _cluster.Talk(call.Replace("task:", "todo:")));
    }

    [Theory]
    [InlineData(Declared, "todo:", false)]
    [InlineData(Undeclared, "todo:", false)]
    [InlineData($"MULTI; {Declared}; EXEC", "todo:", false)]
    [InlineData(Declared, "todo:,task:", true)]
    public void A_script_that_has_worked_on_copies_never_fails_in_a_new_group(string calls, string prefixes, bool runsInPlace)
    {
        Assert.EndsWith(":1 +OK", _cluster.Talk($"{calls}; FLUSHALL"));
        _cluster.Change($"ADD todo={prefixes}");
        for (int node = 2; node >= 0; node--) Assert.EndsWith(":1", _cluster.Talk(_cluster.Port(node), calls));
        Assert.All(_cluster.Net.Hosts, host => Assert.Equal(runsInPlace, host.Node.Scripts.CrossSlot.IsEmpty));
    }

    [Theory]
    [InlineData("# 0")]
    [InlineData("# 1 todo:other")]
    [InlineData("# 1 7")]
    public void A_worker_does_not_empty_a_large_queue_that_it_has_not_declared(string calls)
    {
        _cluster.Change("ADD todo=todo:");
        _cluster.Talk($"RPUSH todo:q 1 2 3 4 5 6 7 8 9 {new string('x', 200_000)}");
        for (int call = 0; call < 8; call++)
        {
            _cluster.Talk(calls.Replace("#", "EVAL return(redis.call('INCR','task:'..redis.call('LPOP','todo:q')))"));
            _cluster.Net.Run(50);
        }

        Assert.Equal(":10", _cluster.Talk("LLEN todo:q"));
    }

    [Fact]
    public void Redirected_calls_that_are_under_way_together_succeed()
    {
        _cluster.Change("ADD todo=todo:");
        NetClient[] workers = [.. Enumerable.Range(0, 12).Select(worker => _cluster.Port(worker % 3))];
        foreach (NetClient worker in workers) worker.Post(Undeclared);
        Assert.Equal(12, workers.Count(worker => _cluster.Hear(worker, 1) == ":1"));
    }

    [Fact]
    public void A_remembered_script_scans_the_key_itself_and_no_copy()
    {
        const string Scan = "EVAL redis.call('INCR','todo:n')return(redis.call('SSCAN',ARGV[1],0)) 0";
        _cluster.Change("ADD todo=todo:");
        _cluster.Talk($"SADD todo:s {string.Join(' ', Enumerable.Range(0, 600).Select(static member => $"m{member}"))}");
        Assert.Contains("-CROSSSLOT", _cluster.Talk($"{Scan} task:s"));
        _cluster.Net.Run(50);
        Assert.Equal(_cluster.Talk("SSCAN todo:s 0"), _cluster.Talk($"{Scan} todo:s"));
    }

    [Fact]
    public void The_advice_covers_a_script_that_ran_earlier_on_another_node()
    {
        _cluster.Talk(_cluster.Port(2), Declared);
        Assert.DoesNotContain("related_keys", InfoAfter("PING"));
        Assert.Contains("prefixes=todo:|task:,", InfoAfter(LargeCopy));
    }

    [Fact]
    public void The_advice_leaves_out_much_other_data_but_no_key_of_a_call()
    {
        Assert.Contains("prefixes=todo:a|todo:b,", InfoAfter($"SETRANGE todo:cache:1 9000000 x; {LargeCopy}"));
        Assert.Contains("prefixes=todo:a|todo:b|todo:n|todo:job:,", InfoAfter($"{Take} 2 todo:a todo:n todo:n todo:job:"));
        Assert.Contains("prefixes=todo:,", InfoAfter("COPY todo:a todo:17"));
    }

    [Fact]
    public void Refusals_on_the_same_keys_are_listed_by_call() => Assert.Matches("refused_calls=(COPY[|]RENAME|RENAME[|]COPY),",
        InfoAfter("SETRANGE todo:a 300000 x; COPY todo:a todo:b; RENAME todo:a todo:b"));

    private string InfoAfter(string calls)
    {
        _cluster.Talk(calls);
        _cluster.Net.Run(2000);
        return _cluster.Ask(_cluster[0], "INFO transactions");
    }
}
