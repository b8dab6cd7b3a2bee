using System.Linq;
using Hexad.Client;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

[Trait("length", "long")]
public sealed class RecoverVerbTests
{
    [Fact]
    public void It_recovers_a_primary_that_has_yet_to_notice_the_loss_of_both_replicas() => Play(static machines =>
    {
        SingleShardMachineTests.Form(machines);
        int[] all = [1, 2, 3];
        int primary = all.Single(number => machines.Type(number, "cli -p 6380 info durability").Contains("durability_state:primary"));
        machines.Type(primary, "cli -e incr count");
        foreach (int other in all.Except([primary])) machines.Reboot(other);
        Assert.Contains("All shards serve again", machines.Type(primary, "recover --yes"));
        Assert.Equal("2", machines.Type(primary, "cli -e incr count"));
    });

    [Theory]
    [InlineData("service start")]
    [InlineData("service restart --yes", Traits = ["stage", "soak"])]
    public void The_nodes_of_a_returned_shard_join_anew_only_when_it_has_taken_their_keys(string start) => Play(machines =>
    {
        string keys = string.Join(' ', Enumerable.Range(0, 30).Select(static i => $"key:{i}"));
        int[] lost = [2, 3];
        machines.Form();
        machines.Type(1, $"cli -e mset {keys.Replace(" ", " old ")} old");
        Ambient.Sleep(3000);
        foreach (int number in lost) machines.Reboot(number);
        Ambient.Sleep(20_000);
        machines.Type(1, "recover --yes");
        foreach (int number in lost) machines.Begin(number, "service start");
        Ambient.Sleep(30_000);
        foreach (int number in lost) machines.Begin(number, "service restart --yes").WaitForExit(120_000);
        Ambient.Sleep(30_000);

        Assert.Contains("hexad service start", machines.Type(1, "recover --yes"));
        foreach (int number in lost) machines.Type(number, start);
        Assert.Contains("whose slots were given to others", machines.Type(1, "status --wait 120"));
        Assert.Equal("30", machines.Type(1, $"cli exists {keys}"));
    });
}
