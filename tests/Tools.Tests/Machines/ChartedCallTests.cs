using System.Linq;
using System.Text.Json;
using Hexad.Client;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

/// <summary>The calls that the dashboard's chart adds up, on machines whose services run.</summary>
[Trait("length", "long")]
public sealed class ChartedCallTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void Hexads_own_calls_do_not_count_and_a_relayed_call_counts_once(int shardCount) => Play(machines =>
    {
        if (shardCount == 1) TheftTests.FormRegions(machines);
        else machines.Form();
        machines.Type(1, "backup /history");
        long before = Charted();
        machines.Type(2, "status --wait");
        Assert.Equal(before, Charted());

        string[] calls = ["incr a", "get b", "mset a 1 b 2 c 3", "mget a b c", "blpop x y 0.1", "eval redis.call('get',KEYS[2]) 2 a b"];
        foreach (int number in (int[])[1, 2, 3])
            foreach (string call in calls) machines.Type(number, $"cli -e {call}");
        Assert.Equal(before + (3 * calls.Length), Charted());

        long Charted()
        {
            Ambient.Sleep(6000);
            return (from number in Enumerable.Range(1, shardCount == 1 ? 6 : 3)
                    from port in Enumerable.Range(6380, shardCount)
                    let report = JsonElement.Parse(machines.Type(number, $"cli -p {port} cluster report history"))
                    from sample in report.GetProperty("history").EnumerateArray()
                    select sample[2].GetInt64()).Sum();
        }
    });
}
