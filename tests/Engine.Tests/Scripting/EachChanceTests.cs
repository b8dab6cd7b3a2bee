using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Replication;
using Xunit;

namespace Hexad.Engine.Tests.Scripting;

/// <summary>A host that wants inputs to be let in at each chance.</summary>
public sealed class EachChanceTests
{
    private readonly Family _family = new();

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 4)]
    public void A_short_script_lets_inputs_in_around_each_command_only_if_the_host_asks(bool asks, int expected)
    {
        NetHost host = _family.Add(25021);
        int pumps = 0;
        (host.InterruptsAtEachChance, host.OnPump) = (asks, () => pumps++);
        Assert.Equal(":2\r\n", host.Connect().Call("EVAL", "redis.call('incr', 'a') return redis.call('incr', 'a')", "0"));
        Assert.Equal(expected, pumps);
    }

    [Theory]
    [InlineData("VADD v VALUES 2 1 9 new", ":1\r\n")]
    [InlineData("VSIM v VALUES 2 1 3 COUNT 1", "*1\r\n$2\r\ne3\r\n")]
    public void A_short_command_that_can_yield_does_so_and_ends(string line, string expected)
    {
        NetHost host = _family.Add(25021);
        NetClient client = host.Connect();
        for (int i = 0; i < 6; i++) Assert.Equal(":1\r\n", client.Run($"VADD v VALUES 2 1 {i} e{i}"));
        host.InterruptsAtEachChance = true;
        string reply = client.Run(line);
        Assert.Equal("", reply);
        _family.Net.RunUntil(() => (reply += client.Read()).Length > 0, 10_000);
        Assert.Equal(expected, reply);
    }
}
