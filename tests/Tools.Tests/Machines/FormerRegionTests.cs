using Hexad.Client;
using Hexad.ClusterTool;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;
using static Hexad.Tools.Tests.TheftTests;

namespace Hexad.Tools.Tests;

/// <summary>The backup of the region 1 to 3, whose writes are switched to the region 4 to 6.</summary>
[Trait("length", "long")]
public sealed class FormerRegionTests
{
    private const string Switch = "switch 10.1.0.4 --yes";

    [Fact]
    [Tries(LossCode.HistoryNotRead)]
    public void A_switch_that_a_lost_backup_interrupts_is_finished_and_a_restore_ends_with_the_other_region() => Play(static machines =>
    {
        FormSingleShard(machines);
        string url = MeantRestoreTests.NewBucket(machines);
        machines.Type(1, $"backup {url}");
        machines.Type(4, $"create --standby-of {machines.Type(1, "token")}");
        foreach (int number in (int[])[5, 6]) machines.Type(number, $"join {machines.Type(4, "token")}");
        machines.Type(4, "status --wait 60");
        machines.Type(4, $"backup {url}-2");
        LoseBackup(machines, 1);

        string refusal = machines.Type(1, Switch, exitCode: 1);
        Assert.Matches($"(?s)accepts writes.*run this command again.*\nhexad {Switch}.* --accept-gap", refusal);
        Assert.Equal("2", machines.Type(4, "cli incr count"));
        machines.Type(1, $"{Switch} --accept-gap");
        Ambient.Sleep(8000);
        Assert.Matches($"(?s)Restored 1 keys.*switch of regions.*{url}-2", machines.Type(4, $"restore {url} --pattern count --yes"));

        // A backup that has been silent for a while stops a switch before it begins.
        LoseBackup(machines, 4);
        Ambient.Sleep(61_000);
        new LossTrial(machines, 4, "switch 10.1.0.1", LossCode.HistoryNotRead, "--accept-gap")
        {
            Asks = false,
            IsUnchanged = () => machines.Type(4, "cli -e del none"),
        }.RefuseAndFollow();
        Assert.Equal(machines.Type(4, "cli -e get count"), machines.Type(1, "cli -e incrby count 0"));
    });

    /// <summary>Registers a backup that never reads, and makes a change that it lacks.</summary>
    internal static void LoseBackup(SimulatedMachines machines, int number)
    {
        string info = machines.Type(number, "cli info changes");
        string place = $"{InfoText.Field(info, "changes_stream")} {InfoText.Field(info, "changes_newest_position")}";
        machines.Type(number, $"cli -p 6380 -e xchanges stored lost {place} 0 0");
        machines.Type(number, "cli incr count");
    }
}
