using System;
using System.Linq;
using Hexad.Engine.Tests.Cluster;
using Xunit;

namespace Hexad.Engine.Tests.OneServer;

/// <summary>The slot of {c} moves key by key from the second shard to the third. {c}7 has moved, and the list {c}ids has not.</summary>
public sealed class SplitSlotTests
{
    private const string Lookup = "return(redis.call('get','{c}'..redis.call('lindex','{c}ids',0)))";

    private static readonly int Slot = ShardedCluster.SlotOf("c");

    private readonly ShardedCluster _cluster = PortScene.Start(change: static options => options.ClusterCallTimeoutMs = 2000);

    public SplitSlotTests()
    {
        _cluster.Call(_cluster.Port(), "FUNCTION", "LOAD", "#!lua name=library\n"
            + $"redis.register_function('lookup', function() {Lookup} end)\n"
            + "redis.register_function('get', function(keys) return redis.call('get', keys[1]) end)");
        Assert.Equal(":1 +OK", _cluster.Talk("RPUSH {c}ids 7; SET {c}7 job"));
        _cluster.BeginMove(Slot, _cluster[1], _cluster[2]);
        _cluster.MoveKey("{c}7", _cluster[1], _cluster[2]);
    }

    [Theory]
    [InlineData($"EVAL {Lookup} 1 {{c}}ids")]
    [InlineData($"EVAL_RO {Lookup} 1 {{c}}7")]
    [InlineData("FCALL lookup 1 {c}ids")]
    [InlineData("SORT {c}ids GET {c}*")]
    [InlineData("MULTI; LLEN {c}ids; SORT_RO {c}ids GET {c}*; EXEC")]
    [InlineData("MULTI; GET {c}7; FCALL lookup 1 {c}7; EXEC")]
    [InlineData("MULTI; INCR a; FCALL lookup 1 {c}ids; EXEC")]
    [InlineData($"EVAL {Lookup} 3 a {{c}}ids {{c}}7")]
    [InlineData("GET a; GET b; GET a; GET b; GET a; SORT_RO {c}ids GET {c}*")]
    public void A_call_that_can_reach_its_whole_slot_waits_for_the_end_of_the_move(string calls)
    {
        NetClient[] clients = [.. Enumerable.Range(0, 3).Select(node => _cluster.Blocked(calls, node))];
        EndMove();
        foreach (NetClient client in clients)
            Assert.EndsWith("$3 job", _cluster.Hear(client, calls.Split("; ").Length), StringComparison.Ordinal);
    }

    [Fact]
    public void Calls_that_name_all_their_keys_go_on() => Assert.Equal("*1 $1 7 $3 job :5 +OK +QUEUED *1 $3 job",
        _cluster.Talk("SORT {c}ids BY nosort GET #; GET {c}7; TS.ADD {c}series 5 1; MULTI; GET {c}7; EXEC"));

    [Fact]
    public void A_sample_that_may_create_further_series_waits()
    {
        Assert.Equal("+OK", _cluster.Talk("CONFIG SET ts-compaction-policy avg:1M:0"));
        NetClient client = _cluster.Blocked("TS.ADD {c}series 5 1");
        Assert.Equal("", client.ReadAll());
        EndMove();
        Assert.Equal(":5", _cluster.Hear(client));
    }

    [Fact]
    public void A_move_that_is_left_open_is_named_and_nothing_runs()
    {
        const string Pop = "EVAL return(redis.call('get','{c}'..redis.call('lpop',KEYS[1]))) 1 {c}ids";
        Assert.Matches($"^-TRYAGAIN Hash slot {Slot} is moving key by key.*--cluster fix", _cluster.Talk(Pop));
        Assert.Matches($"-EXECABORT .*Hash slot {Slot} is moving key by key", _cluster.Talk($"MULTI; {Pop}; EXEC"));
        EndMove();
        Assert.Equal("$3 job", _cluster.Talk(Pop));
    }

    [Theory]
    [InlineData("EVAL redis.call('get',KEYS[1])return(redis.call('get',KEYS[1])) 1 {c}7")]
    [InlineData("EVAL return(redis.call('get','{c}7')) 0")]
    [InlineData("FCALL get 1 {c}7")]
    [InlineData("MULTI; GET {c}7; FCALL get 1 {c}7; EXEC")]
    public void On_the_ordinary_port_asking_covers_all_calls_of_a_script_and_no_later_request(string calls) =>
        Assert.Matches(@"^[^-]*\$3 job -MOVED", _cluster.Talk(_cluster[2].Connect(), $"ASKING; {calls}; GET {{c}}7"));

    private void EndMove()
    {
        _cluster.MoveKey("{c}ids", _cluster[1], _cluster[2]);
        _cluster.EndMove(Slot, _cluster[1], _cluster[2]);
    }
}
