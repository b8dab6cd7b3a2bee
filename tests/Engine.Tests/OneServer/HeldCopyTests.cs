using System;
using Hexad.Engine.Tests.Cluster;
using Xunit;

namespace Hexad.Engine.Tests.OneServer;

/// <summary>A script of the first node reads c, on the second shard, and then starts again for each of ten other keys.</summary>
public sealed class HeldCopyTests
{
    private const string Append =
        "EVAL local\tn=redis.call('APPEND','c','!')for\ti=1,10\tdo\tredis.call('INCR','{a}'..i)end\treturn(n) 0";

    private readonly ShardedCluster _cluster = PortScene.Start(change: static o => o.RdbCompression = false);

    [Theory]
    [InlineData(30_000)]
    [InlineData(600_000)]
    public void A_value_is_sent_once_while_its_lock_is_held(int bytes)
    {
        _cluster.Talk($"SETRANGE c {bytes - 1} x");
        long sentBytes = 0;
        _cluster[1].ChangesOutput = output => sentBytes += output.Length;
        Assert.Equal($":{bytes + 1}", _cluster.Talk(Append));
        Assert.InRange(sentBytes, bytes, 2 * bytes);
    }

    [Fact]
    public void A_copy_is_not_used_after_its_lock_has_ended()
    {
        _cluster.Talk("MSET a 1 c old");
        NetClient client = _cluster.Port().Post(Append);
        _cluster.Net.Run(8);
        _cluster[2].ReceivesAtMs = _cluster.Net.NowMs + 400;
        Assert.Equal(ShardedCluster.Ok, _cluster.Ask(_cluster[1], "SET c new"));
        Assert.Equal(":4", _cluster.Hear(client));
        Assert.Equal("$4 new!", _cluster.Talk("GET c"));
    }

    [Fact]
    public void A_key_that_expires_between_two_runs_is_gone()
    {
        _cluster.Talk("MGET a c");
        Assert.EndsWith(":1 :-1", _cluster.Talk($"SET c old PX 12; {Append}; PTTL c"), StringComparison.Ordinal);
    }
}
