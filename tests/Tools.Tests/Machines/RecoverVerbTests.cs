using System.Linq;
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
}
