using System;
using System.Collections.Generic;
using System.Linq;
using System.Text.RegularExpressions;
using Hexad.Client;
using Hexad.Control;
using Hexad.Life;
using Hexad.Machines;
using Hexad.Simulator.Virtual;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

[Trait("length", "long")]
public sealed class RemovedMachineTests
{
    private static readonly int[] Living = [1, 4, 5], Stale = [2, 3, 6];

    [Fact, Trait("stage", "soak")]
    public void Two_lost_machines_stop_when_they_are_reached_after_rotations_and_a_join_keeps_their_keys() => Play(static machines =>
    {
        ReplaceTwo(machines);
        foreach (string secret in (string[])["secrets", "authority", "authority --finish"]) machines.Type(1, $"rotate {secret}");
        FormOldCluster(machines);
        machines.SetApart(Living, Stale, areApart: false);
        machines.AssertRetiresSoon(2);
        machines.AssertRetiresSoon(3);
        Ambient.Sleep(6000);
        Assert.Contains("run 'hexad join TOKEN'", machines.Type(2, "service start", exitCode: 1));

        string advice = machines.Join(2);
        Assert.Contains("stale", ReadAsAdvised(machines, 2, advice, "b"));
        PrintedFinding note = Assert.Single(PrintedFinding.AllIn(machines.Type(1, "status --wait --json")),
            static found => found.Code == FindingCode.FilesSetAside);
        machines.Type(2, string.Join(' ', note.Commands.Single(static command => command.Verb == "discard").Fill(static _ => null)!));
        Assert.DoesNotContain(SetAside.FolderName, machines.Type(1, "status"));
    });

    [Fact, Trait("stage", "soak")]
    public void The_stale_side_cannot_remove_a_living_machine() => Play(static machines =>
    {
        ReplaceTwo(machines);
        FormOldCluster(machines);
        machines.Type(6, $"join {machines.Type(2, "token")}");
        machines.Type(2, "drain 10.1.0.1 --lost");
        machines.SetApart(Living, Stale, areApart: false);
        Ambient.Sleep(20_000);
        Assert.Null(machines.FileOn(1, "retired"));
        Assert.Contains("removal-disputed", machines.Type(1, "status --json", exitCode: 1));
        foreach (int number in Stale) machines.Type(number, "service stop --yes");
        machines.Type(1, "status --wait 60");
    });

    [Fact]
    public void A_machine_that_has_left_during_a_rotation_accepts_a_notice_with_the_present_key() => Play(static machines =>
    {
        machines.FormWithThreeKeys();
        Ambient.Sleep(4000);
        Roster old = machines.RosterOn(1);
        machines.Type(1, "rotate secrets");
        var sender = new MachineDirectory("/sender");
        Files.CreateFolder(sender.SecretsFolder);
        Files.WriteAllText(sender.SettingsFile, machines.FileOn(1, "machine.conf")!);
        sender.WriteSecret(MachineSecrets.ServiceKey, machines.FileOn(1, $"secrets/{MachineSecrets.ServiceKey}")!.TrimEnd());
        KnownMachine second = old.MemberAt("10.1.0.2")!;
        Assert.Equal(NoticeOutcome.Accepted, new NoticeDuty(sender).Tell(second, old.Remove(second)));
        machines.AssertRetiresSoon(2);
    });

    [Fact, Trait("stage", "soak")]
    public void A_notice_counts_only_for_its_machine_and_not_with_a_key_from_before_a_rotation() => Play(static machines =>
    {
        machines.FormWithThreeKeys();
        Ambient.Sleep(4000);
        Roster old = machines.RosterOn(1);
        Assert.Equal("other-machine", Notify("10.1.0.3", old));
        machines.Type(1, "rotate secrets");
        Assert.Equal("disputed", Notify("10.1.0.2", old));
        Ambient.Sleep(4000);
        Assert.Equal("accepted", Notify("10.1.0.2", machines.RosterOn(1)));
        machines.AssertRetiresSoon(2);

        static string Notify(string address, Roster roster)
        {
            KnownMachine second = roster.MemberAt("10.1.0.2")!;
            var tls = new ClientTls(new() { VerifiesServer = false }, null);
            return Peers.Send(new Endpoint(address, 16379), tls, RemovalNotice.For(second, roster.Remove(second)))[0];
        }
    });

    [Fact, Trait("stage", "soak")]
    public void A_lost_machine_that_returns_at_a_new_address_learns_of_its_removal() => Play(static machines =>
    {
        machines.FormWithThreeKeys();
        Ambient.Sleep(2000);
        machines.RebootAt((3, "10.9.0.3"));
        machines.Join(4);
        Ambient.Sleep(10_000);
        machines.Type(1, "drain 10.1.0.3 --lost");
        machines.Begin(3, "address 10.9.0.3 --peer 10.1.0.4");
        machines.AssertRetiresSoon(3);
        machines.AssertOkWithThreeKeys(1);
    });

    [Fact]
    public void A_machine_that_was_drained_before_its_nodes_met_does_not_add_itself_again() => Play(static machines =>
    {
        machines.Form();
        machines.Type(1, "cli --cluster manage 10.1.0.1:6380 pause 10m");
        machines.Begin(4, $"join {machines.Type(1, "token")}");
        Ambient.Sleep(5000);
        machines.Reboot(4);
        machines.Type(1, "cli --cluster manage 10.1.0.1:6380 resume");
        machines.Type(1, "drain 10.1.0.4 --lost");
        machines.Begin(4, "service run");
        machines.AssertRetiresSoon(4);
        Assert.DoesNotContain("10.1.0.4", machines.Type(1, "status --wait 30"));
    });

    private static void ReplaceTwo(SimulatedMachines machines)
    {
        machines.FormWithThreeKeys();
        machines.Reboot(2);
        machines.Reboot(3);
        Ambient.Sleep(15_000);
        Assert.DoesNotContain("has all its copies", machines.Type(1, "status", exitCode: 1));
        Assert.Contains("may still lack copies", machines.Type(1, "recover --yes"));
        Assert.Contains("next: hexad drain 10.1.0.2 --lost", machines.Join(4));
        Assert.Contains("next: hexad drain 10.1.0.3 --lost", machines.Join(5));
        Assert.Matches("(?s)Nothing here can prevent that.*10.1.0.2 are going stale", machines.Type(1, "drain 10.1.0.2 --lost"));
        machines.Type(1, "drain 10.1.0.3 --lost");
        machines.Type(1, "mend slots --accept-loss 0-16383");
    }

    private static void FormOldCluster(SimulatedMachines machines)
    {
        machines.SetApart(Living, Stale, areApart: true);
        machines.Begin(2, "service run");
        machines.Begin(3, "service run");
        Ambient.Sleep(30_000);
        Assert.Equal("OK", machines.Type(2, "cli set b stale"));
    }

    // The value of a key in each directory that the advice names.
    private static List<string> ReadAsAdvised(SimulatedMachines machines, int number, string advice, string key)
    {
        string options = Regex.Match(advice, @"server --dir \S+ (--[^']*)'").Groups[1].Value;
        List<string> values = [];
        foreach (Match folder in Regex.Matches(advice, @"/\S+/set-aside/\S+/node-\d"))
        {
            // In the simulator, no connection comes from a loopback address.
            string lines = $"protected-mode no\ndir {folder}{options.Replace("--", "\n", StringComparison.Ordinal)}";
            Options.ConfigLoader loaded = Options.ConfigLoader.Load(new() { CommandLine = lines, Read = static _ => [] });
            Process server = VirtualNode.Start(machines[number], folder.Value, loaded.Options);
            Ambient.Sleep(500);
            values.Add(machines.Type(number, $"cli -h 127.0.0.1 -p {loaded.Options.Port} get {key}"));
            server.Terminate();
            Ambient.Host!.Wait(() => server.State == ProcessState.Ended, -1);
        }

        return values;
    }
}
