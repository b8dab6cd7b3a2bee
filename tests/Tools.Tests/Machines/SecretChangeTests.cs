using System.Collections.Generic;
using System.IO;
using System.Text;
using Hexad.Client;
using Hexad.Life;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

public sealed class SecretChangeTests
{
    [Fact]
    public void Root_mends_a_secret_as_the_user_of_the_service_without_the_token_among_the_arguments() => Play(static machines =>
    {
        machines.Type(1, "create --sharded --replicas 1");
        machines.Join(2);
        string token = machines.Type(1, "token");
        machines[2].Disk.Place($"{Root}/secrets/password", "damaged\n"u8);
        machines[2].Disk.MakeFolder("/run/systemd/system");
        List<string> shown = [];
        machines.World.OtherPrograms = (command, input) =>
        {
            // The child is root too in the simulator, and so must find no unit.
            if (command is not ["/sbin/runuser", "-u", "hexad", "--", "/usr/bin/hexad", .. var arguments]) return shown.Count;
            shown.Add(string.Join(' ', arguments));
            VirtualTool child = machines.World.StartHexad(machines[2], arguments, new MemoryStream(Encoding.UTF8.GetBytes(input)));
            child.WaitForExit(-1);
            return child.ExitCode!.Value;
        };

        machines.Type(2, $"mend secrets --no-restart --token {token}");
        Assert.DoesNotContain(token, Assert.Single(shown));
        Assert.Equal(machines.FileOn(1, "secrets/password"), machines.FileOn(2, "secrets/password"));
    });

    [Fact]
    [Trait("length", "long")]
    public void A_rotation_waits_for_a_machine_that_has_never_shown_its_key() => Play(static machines =>
    {
        machines.Form();
        foreach (int number in (int[])[3, 2, 1]) machines.Type(number, "service stop --yes");
        foreach (int number in (int[])[1, 2, 3]) machines[number].Disk.Delete($"{Root}/secrets/.ledger");
        foreach (int number in (int[])[1, 2]) machines.Type(number, "service start");
        Ambient.Sleep(20_000);
        Assert.Contains("Start it once", machines.Type(1, "rotate secrets", exitCode: 1));
        machines.Type(3, "service start");
        Ambient.Sleep(20_000);
        machines.Type(1, "rotate secrets");
    });

    [Fact]
    [Trait("length", "long")]
    public void A_rotation_that_a_node_refuses_has_begun_and_its_finish_asks_or_warns() => Play(static machines =>
    {
        machines.Form();
        string? old = machines.FileOn(1, "secrets/password");
        machines.Type(1, "cli -e -p 6380 acl setuser hexad -acl|getuser");
        string failure = machines.Type(1, "rotate password", exitCode: 1);
        machines.Type(1, "cli -e -p 6380 acl setuser hexad +@all");

        Assert.Contains("no new password", AssertExit(1, LeavingTests.AtTerminal(machines, 1, "no", "rotate password --finish")));
        Assert.Contains("is not undone", failure);
        string status = machines.Type(1, "status", exitCode: 1);
        Assert.Contains("To go on: hexad rotate password", status);
        Assert.DoesNotContain("--finish", status);
        Assert.Equal(old, machines.FileOn(1, "secrets/password"));
        Assert.Contains("no new password", machines.Type(1, "rotate password --finish --yes"));
        Assert.NotEqual(old, machines.FileOn(3, "secrets/password"));
        machines.Type(1, "status --wait 30");
    });
}
