using Hexad.Client;
using Hexad.Life;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

/// <summary><c>/health/synced</c>, by which a platform replaces machines, and the copies that the manager makes for that.</summary>
[Trait("length", "long")]
public sealed class ReadinessTests
{
    [Theory]
    [InlineData("create")]
    [InlineData("create --sharded --replicas 1")]
    public void An_empty_replacement_is_ready_only_with_its_copies(string setup) => Play(machines =>
    {
        OperationFaults.Form(machines, setup);
        Assert.All((int[])[1, 2, 3], static number => Assert.Equal(200, Probe(number)));
        machines.Type(3, "service stop");
        machines.Join(4);
        Ambient.Sleep(35_000);
        Assert.Equal((200, 503), (Deployment.Probe("10.1.0.4", "member"), Probe(4)));
        Assert.Equal((200, 200), (Probe(1), Probe(2)));
        machines.Type(1, "drain 10.1.0.3 --lost");
        OperationFaults.Until(static () => Probe(4) == 200);
    });

    [Fact]
    public void The_loss_of_the_primary_leaves_the_others_ready() => Play(static machines =>
    {
        OperationFaults.Form(machines, "create");
        machines.Join(4);
        machines.Type(1, "status --wait");
        int[] others = [2, 3, 4];
        Assert.All(others, static number => Assert.Equal(200, Probe(number)));
        machines[1].PowerFailure();
        for (int round = 0; round < 100; round++, Ambient.Sleep(100)) Assert.All(others, static number => Assert.Equal(200, Probe(number)));
    });

    [Theory]
    [InlineData("", "", true)]
    [InlineData(" --lost-after 1h", "", false)]
    [InlineData("", "manager pause 1h", false, Traits = ["stage", "soak"])]
    public void A_shard_with_one_copy_left_takes_a_spare_at_once(string options, string command, bool takesSpare) => Play(machines =>
    {
        OperationFaults.Form(machines, $"create{options}");
        machines.Join(4);
        machines.Type(1, "status --wait");
        if (command.Length > 0) machines.Type(1, command);
        foreach (int number in (int[])[3, 2])
        {
            Assert.Equal(number, CopiesOf(machines));
            machines.Type(number, "service stop --yes");
            Ambient.Sleep(45_000);
        }

        Assert.Equal(takesSpare ? 2 : 1, CopiesOf(machines));
    });

    [Fact]
    public void Status_promises_a_new_copy_only_with_a_spare() => Play(static machines =>
    {
        OperationFaults.Form(machines, "create");
        machines.Type(3, "service stop");
        Ambient.Sleep(10_000);
        string status = machines.Type(1, "status --all", exitCode: 1);
        Assert.Contains("There is no spare", status);
        Assert.DoesNotMatch("are replaced|replaces its copies", status + machines.Type(1, "cli --cluster doctor 10.1.0.1:6380", 1));
        machines.Join(4);
        Ambient.Sleep(10_000);
        Assert.Contains("their copies are replaced", machines.Type(1, "status", exitCode: 1));
    });

    private static int Probe(int number) => Deployment.Probe($"10.1.0.{number}", "synced");

    private static int CopiesOf(SimulatedMachines machines) =>
        InfoText.Field(machines.Type(1, "cli -p 6380 info durability") + "\r\n", "durability_in_sync")!.Split(',').Length;
}
