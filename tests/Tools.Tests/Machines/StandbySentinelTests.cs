using System.Linq;

using Hexad.Client;
using Hexad.ClusterTool;

using Xunit;

using static Hexad.Tools.Tests.OldConnectionTests;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

/// <summary><c>standby-names-source</c>. The source has the machines 1 to 3, and its standby 4 to 6.</summary>
[Trait("length", "long")]
public sealed class StandbySentinelTests
{
    [Theory]
    [InlineData("")]
    [InlineData(" --sharded --replicas 1", Traits = ["stage", "soak"])]
    public void A_standby_names_the_primary_of_its_source_through_a_failover_and_a_switch(string shape) => Play(machines =>
    {
        Form(machines, 1, $"create{shape}");
        Form(machines, 4, $"create --standby-of {machines.Type(1, "token")}");
        machines.Type(1, "cli -e acl setuser web on >a >b >c");
        foreach (string change in (string[])["local", "local --rotate", "local --rotate --finish --yes"])
            Assert.Contains("its source does not get this change", machines.Type(4, $"add-user {change}"));
        machines.Type(4, "cli -e acl deluser local");
        string first = NamedBy(machines, 2);
        for (int number = 4; number <= 6; number++) Await(machines, number, first);
        using Connection listener = Sentinel(machines, 5);
        Reply master = listener.Call("SENTINEL", "MASTER", "mymaster");
        Assert.Equal($"{first} master", $"{master.Find("ip")!.Text} {master.Find("port")!.Text} {master.Find("flags")!.Text}");
        listener.Call("SUBSCRIBE", "+switch-master");

        int lost = first.Split(' ')[0][^1] - '0';
        machines.Reboot(lost);
        Ambient.Sleep(8000);
        string second = NamedBy(machines, (lost % 3) + 1);
        Assert.Equal(second, NamedBy(machines, 5));
        Assert.Equal($"mymaster {first} {second}", listener.Call("PING").Elements[^1].Text);
        machines.Type(lost, "service start");
        foreach (int number in (int[])[1, 4]) machines.Type(number, "status --wait");

        machines.Type(4, "switch --yes");
        // The standby has kept the order of the passwords, which is not that of their hashes.
        machines.Type(4, "add-user web --rotate --finish --yes");
        LogIn(4, 6379, "web", "c").Dispose();
        Assert.Matches("^10.1.0.[456] 6379$", NamedBy(machines, 4));
        Await(machines, 1, NamedBy(machines, 4));
        machines.Type(1, "cli -e config set standby-names-source no");
        Await(machines, 1, "");
        machines.Type(1, machines.Type(1, "connect lettuce --all-regions").Split("In each region, run: hexad ")[1]);
        Await(machines, 1, NamedBy(machines, 4));

        for (int number = 4; number <= 6; number++) machines.Reboot(number);
        Await(machines, 1, "");
    });

    private static void Form(SimulatedMachines machines, int first, string command)
    {
        machines.Type(first, command);
        for (int number = first + 1; number <= first + 2; number++) machines.Type(number, $"join {machines.Type(first, "token")}");
        machines.Type(first, "status --wait");
        machines.Type(first, "clients --sentinel on");
    }

    private static Connection Sentinel(SimulatedMachines machines, int number) =>
        LogIn(number, 26379, "default", machines.FileOn(number, "secrets/password")!.Trim());

    private static string NamedBy(SimulatedMachines machines, int number)
    {
        using Connection sentinel = Sentinel(machines, number);
        return string.Join(' ', sentinel.Call("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "mymaster").Elements.Select(static it => it.Text));
    }

    private static void Await(SimulatedMachines machines, int number, string address) =>
        Assert.True(Polling.Until(() => NamedBy(machines, number) == address, 3000, 200), $"{number} does not name '{address}'");
}
