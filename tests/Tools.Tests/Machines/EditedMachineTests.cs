using System.Text;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

/// <summary>The service and its commands on machines whose files an operator has edited.</summary>
[Trait("length", "long")]
public sealed class EditedMachineTests
{
    [Fact, Trait("stage", "soak")]
    public void A_machine_with_its_data_elsewhere_keeps_its_id_at_a_new_address() => Play(static machines =>
    {
        machines.FormWithThreeKeys();
        string? id = machines.FileOn(2, "identity");
        machines.Type(2, "service stop");
        machines[2].Disk.MakeFolder("/data");
        foreach (string node in (string[])["node-1", "node-2", "node-3"])
        {
            string options = machines.FileOn(2, $"{node}/node.conf")!;
            machines[2].Disk.RenameFolder($"{Root}/{node}", $"/data/{node}");
            machines[2].Disk.MakeFolder($"{Root}/{node}");
            Write(machines, 2, $"{node}/node.conf", $"{options}dir /data/{node}\n");
        }

        machines.World.World.Move([(machines[2], "10.9.0.2")]);
        Assert.Contains("has taken it over", machines.Type(2, "address 10.9.0.2"));
        machines.AssertOkWithThreeKeys(2);
        Assert.Equal(id, machines.FileOn(2, "identity"));
    });

    [Fact]
    public void An_absent_address_that_has_changed_in_the_file_is_named_with_the_former_one() => Play(static machines =>
    {
        machines.Type(1, "create --sharded --replicas 1");
        machines.Reboot(1);
        Write(machines, 1, "machine.conf", machines.FileOn(1, "machine.conf")!.Replace("10.1.0.1", "10.1.0.9"));
        Assert.Contains($"{Root}/machine.conf had 10.1.0.1", machines.Type(1, "service start", exitCode: 1));
    });

    [Fact]
    public void A_new_address_stops_nothing_if_the_start_would_fail() => Play(static machines =>
    {
        machines.Type(1, "create --sharded --replicas 1");
        string settings = machines.FileOn(1, "machine.conf")!;
        string? pid = machines.FileOn(1, "pid");
        Write(machines, 1, "machine.conf", settings.Replace("cache no", "cache maybe"));
        Assert.Contains("write: cache no", machines.Type(1, "address 10.1.0.1", exitCode: 1));
        Write(machines, 1, "machine.conf", settings);
        machines[1].Disk.CapacityBytes = machines[1].Disk.UsedBytes;
        Assert.Contains("is full", machines.Type(1, "address 10.1.0.1", exitCode: 1));
        Assert.Equal(pid, machines.FileOn(1, "pid"));
    });

    [Fact, Trait("stage", "soak")]
    public void Nodes_with_other_metrics_ports_do_not_count_as_caught_up_without_their_cluster() => Play(static machines =>
    {
        machines.Form();
        foreach (int number in (int[])[1, 2, 3])
        {
            machines.Reboot(number);
            string file = $"node-{number}/node.conf";
            Write(machines, 1, file, $"{machines.FileOn(1, file)}metrics-port {9200 + number}\n");
        }

        Assert.Contains("have not caught up", machines.Type(1, "service restart", exitCode: 1));
    });

    [Fact]
    public void A_start_of_a_running_service_warns_while_its_nodes_could_not_start() => Play(static machines =>
    {
        machines.Type(1, "create --sharded --replicas 1");
        string options = machines.FileOn(1, "common.conf")!;
        Write(machines, 1, "common.conf", $"{options}io-treads 2\n");
        Assert.Contains("Warning: The service runs, but", machines.Type(1, "service start"));
        Write(machines, 1, "common.conf", options);
        Assert.DoesNotContain("Warning", machines.Type(1, "service start"));
    });

    private static void Write(SimulatedMachines machines, int number, string file, string text) =>
        machines[number].Disk.Place($"{Root}/{file}", Encoding.UTF8.GetBytes(text));
}
