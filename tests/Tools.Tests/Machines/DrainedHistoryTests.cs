using System.Linq;
using System.Text.RegularExpressions;
using Hexad.Client;
using Xunit;

namespace Hexad.Tools.Tests;

public sealed partial class DrainedHistoryTests
{
    [Fact, Trait("length", "long")]
    public void A_reader_that_is_3_s_behind_goes_on_when_a_drain_ends_a_shard() => SimulatedMachines.Play(static machines =>
    {
        machines.Type(1, "create --sharded --replicas 1 --nodes 1");
        foreach (int number in Enumerable.Range(2, 4)) machines.Join(number);
        MatchCollection primaries = Primaries().Matches(machines.Type(1, "status --wait"));
        Assert.Equal(2, primaries.Count);
        string leaving = primaries.Select(static it => it.Value).First(static address => address != "10.1.0.1");

        machines.Type(1, $"drain {leaving} --yes");

        long behindMs = Ambient.UnixMs - 3000;
        machines.Type(1, "cli set last 1");
        Assert.Contains("last", machines.Type(1, $"cli --changes --since {behindMs}-0"));
        Assert.Single(Primaries().Matches(machines.Type(1, "status")));
    });

    [GeneratedRegex(@"^[\d.]+(?=:6380 )", RegexOptions.Multiline)]
    private static partial Regex Primaries();
}
