using System;
using Hexad.Engine.Tests.Cluster;
using Xunit;

namespace Hexad.Engine.Tests.OneServer;

/// <summary>A script has left its slot in one rare call. Its ordinary calls are still served.</summary>
public sealed class ScriptPredictionTests
{
    // It counts in its key, and then makes the call that its arguments name.
    private const string Count = "EVAL return({redis.call('HINCRBY',KEYS[1],'n',1),redis[ARGV[1]](unpack(ARGV,2))})[1] 1";
    private const string Rare = $"{Count} stats:tiny call INCR audit", OnLargeKey = $"{Count} stats:big call PING";
    private const string Failing = $"{Count} stats:big call INCR audit";
    private const string FailingInDryRun = "EVAL return({redis.call('HDEL',KEYS[1],'n'),redis.call('INCR','audit')}) 1 stats:big";
    private const string FailingUnseen =
        "EVAL return({redis.call('HGETDEL',KEYS[1],'FIELDS',1,'n'),redis.call('INCR','audit')}) 1 {stats:big}tagged";

    private readonly ShardedCluster _cluster = PortScene.Start(change: static o => o.ClusterTransactionMaxBytes = 100_000);

    [Theory]
    [InlineData(OnLargeKey)]
    [InlineData($"{Count} stats:a call OBJECT IDLETIME stats:a")]
    [InlineData($"{Count} stats:a call SETRANGE {{stats:a}}b 900000 x")]
    [InlineData($"MULTI; {OnLargeKey}; EXEC")]
    [InlineData($"MULTI; PUBLISH news 1; {OnLargeKey}; EXEC")]
    [InlineData($"MULTI; MSET a 1 b 1; {OnLargeKey}; EXEC")]
    [InlineData($"WATCH a; MULTI; {OnLargeKey}; EXEC")]
    public void A_call_that_copies_cannot_serve_runs_once_in_place(string calls)
    {
        LeaveSlot();
        for (int node = 0; node < 3; node++)
            Assert.EndsWith($":{node + 1}", _cluster.Talk(_cluster.Port(node), calls), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("MULTI; INCR a", "a", Failing)]
    [InlineData("MULTI; INCR {stats:big}a", "{stats:big}a", Failing)]
    [InlineData("WATCH b; MULTI; INCR a", "a", Failing)]
    [InlineData("MULTI; EVAL return(redis.call('INCR','{stats:big}a')) 1 stats:big", "{stats:big}a", Failing)]
    [InlineData("MULTI; INCR a", "a", FailingInDryRun)]
    [InlineData("MULTI; INCR {stats:big}a", "{stats:big}a", FailingInDryRun)]
    [InlineData("MULTI; INCR a", "a", FailingUnseen)]
    [InlineData("MULTI; INCR {stats:big}a", "{stats:big}a", FailingUnseen)]
    public void A_script_that_keeps_failing_aborts_its_transaction(string beginning, string counter, string script)
    {
        LeaveSlot();
        string calls = $"{beginning}; {script}; EXEC";
        for (int attempt = 0; attempt < 3; attempt++)
        {
            _cluster.Talk(calls);
            _cluster.Net.Run(50);
        }

        string reason = script != FailingUnseen ? "A script needs a key of another slot" : "This script keeps failing";
        string before = _cluster.Talk($"GET {counter}");
        for (int node = 0; node < 3; node++)
            Assert.Matches($"-EXECABORT [^:]*: CROSSSLOT {reason}", _cluster.Talk(_cluster.Port(node), calls));
        Assert.Equal(before, _cluster.Talk($"GET {counter}"));
    }

    [Fact]
    public void A_transaction_within_one_slot_keeps_the_limits_of_one_server()
    {
        LeaveSlot();
        string calls = $"MULTI; SET {{stats:big}}blob {new string('x', 200_000)}; {OnLargeKey}; EXEC";
        Assert.EndsWith("*2 +OK :1", _cluster.Talk(calls), StringComparison.Ordinal);
    }

    [Fact]
    public void A_watch_holds_for_the_run_in_place()
    {
        LeaveSlot();
        for (int node = 0; node < 3; node++)
        {
            string replies = _cluster.Talk(_cluster.Port(node), $"WATCH a; INCR a; MULTI; {OnLargeKey}; EXEC; HEXISTS stats:big n");
            Assert.EndsWith("*-1 :0", replies, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void A_script_that_would_catch_the_error_gets_none() =>
        Assert.Equal(":1 $1 1", _cluster.Talk($"{Count} stats:tiny pcall INCR audit; GET audit"));

    [Theory]
    [InlineData(Rare, false)]
    [InlineData($"MULTI; GET audit; {Rare}; EXEC", false)]
    [InlineData($"{Count} stats:tiny call PING", true)]
    public void An_entry_expires_on_all_nodes_unless_runs_confirm_it(string calls, bool expires)
    {
        foreach (var host in _cluster.Net.Hosts) host.Node.Scripts.CrossSlot.LifetimeMs = 1000;
        LeaveSlot();
        for (int count = 2; count < 8; count++)
        {
            Assert.EndsWith($":{count}", _cluster.Talk(calls), StringComparison.Ordinal);
            _cluster.Net.Run(400);
        }

        Assert.All(_cluster.Net.Hosts, host => Assert.Equal(expires, host.Node.Scripts.CrossSlot.IsEmpty));
    }

    private void LeaveSlot()
    {
        for (int field = 0; field < 3; field++) _cluster.Talk($"HSET stats:big {field} {new string('x', 50_000)}");
        _cluster.Talk("COPY stats:big {stats:big}tagged");
        Assert.Equal(":1", _cluster.Talk(Rare));
        _cluster.Net.Run(50);
    }
}
