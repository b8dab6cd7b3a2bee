using System.Linq;
using System.Text;
using System.Text.RegularExpressions;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Life;
using Hexad.Machines;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

/// <summary>The verbs that run the cluster tool. The machines 1 to 3 are the region "east", and 4 to 6 its standby "west".</summary>
[Trait("length", "long")]
public sealed class OperatingVerbTests
{
    [Fact]
    public void A_switch_is_finished_from_either_side_and_never_goes_back() => Play(static machines =>
    {
        SimulatedRegionTests.FormPair(machines, "--single-shard");
        Assert.Matches("(?s)east .this region. takes the writes already.*hexad switch west", machines.Type(1, "switch --yes"));
        VerbDocument.Of(machines, 1, "switch south", "usage");
        Assert.Matches("from east .* to west .this region", VerbDocument.Of(machines, 5, "switch --dry-run").Text);
        Assert.Contains("add --yes:\nhexad switch west --yes", machines.Type(1, "switch west", exitCode: 1));
        int count = 0;
        Assert.Equal($"{++count}", machines.Type(2, "cli incr count"));

        foreach ((string name, int to, int from, string step) in ((string, int, int, string)[])[("west", 5, 2, "PROMOTE"),
            ("east", 2, 5, "AFTER")])
        {
            // The cluster tool leaves no record, so only the operator can finish its switch.
            VirtualTool first = machines.Begin(from, $"cli --cluster switch 10.1.0.{from}:6379 10.1.0.{to}:6379 --cluster-yes");
            first.BeforeSend = (_, bytes) =>
            {
                if (Encoding.Latin1.GetString(bytes).Contains($"\n{step}\r")) first.Abort();
                first.ThrowIfEnded();
            };
            AssertExit(137, first);
            Assert.Contains("finishes it", Follow(machines, from, FindingCode.SwitchUnfinished, "switch", on: to));
            foreach (int number in (int[])[from, to]) Assert.Contains("already", machines.Type(number, $"switch {name} --yes"));
            machines.Type(to, "promote --yes");
            Assert.Equal($"{++count}", machines.Type(to, "cli incr count"));
            machines.Type(to, "status --wait 30");
        }

        Assert.Contains("standby west --of 10.1.0.3:6379", machines.Type(4, "switch east --via 10.1.0.3:6379"));
        Assert.Contains("standby of 10.1.0.3:6379", machines.Type(4, "standby west --of 10.1.0.3:6379"));
        Assert.Contains("hexad scale", machines.Type(1, "rebalance", exitCode: 1));

        // Neither the first machines nor a manager are needed.
        foreach (int number in (int[])[1, 4]) machines.Reboot(number);
        Ambient.Sleep(10_000);
        Assert.Contains("standby of 10.1.0.2:6379", machines.Type(4, "standby --of 10.1.0.1:6379"));
        machines.Type(5, "cli --cluster manage off");
        machines.Type(4, "switch --yes");
        Assert.Equal($"{++count}", machines.Type(5, "cli incr count"));

        machines.Reboot(5);
        Ambient.Sleep(10_000);
        Assert.Matches("'hexad recover' on 10.1.0.6.*hexad promote east",
            machines.Type(2, "switch --yes --patience 1", exitCode: 1));
        machines.Type(2, "promote --yes --no-catch-up");
    });

    [Fact]
    [Tries(LossCode.HistoryNotRead)]
    public void After_a_disaster_the_advised_verbs_promote_list_the_lost_writes_and_make_a_new_standby() => Play(static machines =>
    {
        SimulatedRegionTests.FormPair(machines);
        machines.Type(1, "cli set kept 1");
        Assert.Contains("without loss: hexad switch west", machines.Type(4, "promote --dry-run"));
        Ambient.Sleep(1000);
        foreach (int number in (int[])[4, 5, 6]) machines.Reboot(number);
        machines.Type(1, "cli set missed 1");
        foreach (int number in (int[])[1, 2, 3]) machines.Reboot(number);
        foreach (int number in (int[])[4, 5, 6]) machines.Begin(number, "service start");
        Ambient.Sleep(20_000);
        Assert.Contains("hexad promote west", machines.Type(5, "switch --yes", exitCode: 1));
        Assert.Contains("standby east --of west --list-lost", Follow(machines, 5, FindingCode.StandbyBehind, "promote", on: 6));

        foreach (int number in (int[])[1, 2, 3]) machines.Begin(number, "service start");
        Ambient.Sleep(30_000);
        Assert.Contains("sealed", machines.Type(2, "cli cluster standby status"));
        Assert.Contains("cannot seal it", machines.Type(2, "promote --yes", exitCode: 1));
        Assert.Contains("No other region", machines.Type(4, "standby --replace --yes", exitCode: 1));
        Assert.EndsWith("\nhexad standby --yes --replace", machines.Type(2, "standby --yes", exitCode: 1));
        Assert.Contains("missed", Follow(machines, 2, FindingCode.SwitchUnfinished, "standby", on: 2));
        machines.Type(4, $"{Regex.Match(machines.Type(4, "standby east --list-lost"), "standby east .*--replace").Value} --yes");
        Assert.Equal("kept", machines.Type(1, "cli keys *"));

        new LossTrial(machines, 4, "regions --forget east", ClusterTool.LossCode.RegionForgotten)
        {
            IsUnchanged = () => Assert.Contains("east", machines.Type(4, "regions")),
        }.Refuse();
        new LossTrial(machines, 4, "changes off", ClusterTool.LossCode.HistoryNotRead, "--accept-gap")
        {
            IsUnchanged = () => Assert.Contains("changes_enabled:1", machines.Type(4, "cli info changes")),
        }.RefuseAndFollow();
        Assert.Contains("on one of its machines: hexad changes on", machines.Type(1, "standby --replace --yes", exitCode: 1));
    });

    [Fact]
    public void The_manager_the_log_and_the_load_are_handled_by_verbs() => Play(static machines =>
    {
        machines.Form();
        string[] wrong = ["manager off", "manager resume --spares no", "manager on --replicas 2", "changes --max-age 1d", "key-groups x"];
        foreach (string command in wrong) VerbDocument.Of(machines, 1, command, "usage");
        machines.Type(1, "manager pause 1h");
        Assert.Contains("Paused", machines.Type(2, "manager", exitCode: 1));
        Assert.Contains("hexad manager resume", machines.Type(2, "manager on"));
        machines.Type(3, "manager resume");

        foreach (string part in (string[])["manage", "shared-settings"]) machines.Type(1, $"cli --cluster {part} off --cluster-yes");
        Assert.Contains("hexad manager on", machines.Type(1, "status", exitCode: 1));
        machines.Type(2, "manager on --lost-after 30m --yes");
        machines.Type(1, "status --wait 60");
        Assert.Contains("Delay: 1800 s", machines.Type(1, "manager"));
        Assert.Contains("facts_shared_settings:1", machines.Type(1, "cli -p 6380 info facts"));

        string[] keys = [.. Enumerable.Range(0, 300).Select(static number => $"k{number}")
            .Where(static key => Core.KeyGroups.None.SlotOf(Encoding.ASCII.GetBytes(key)).Value < 5000)];
        machines.Type(1, $"cli -e mset {string.Join(' ', keys.Select(static key => $"{key} 1"))}");
        Assert.NotEmpty(VerbDocument.Of(machines, 2, "rebalance --dry-run").Root["plan"]!.AsArray());
        SetFormerShards(machines, 9);
        machines.Type(2, "rebalance --dry-run");
        SetFormerShards(machines, 0);
        RebalanceBesideOtherCommands(machines);
        Assert.DoesNotContain("Paused", machines.Type(1, "status --wait 60"));
        Assert.DoesNotContain("-> 0 keys | 5", machines.Type(1, "cli --cluster info"));
        Assert.Equal($"{keys.Length}", machines.Type(1, "cli dbsize"));
        Assert.Contains("hexad rebalance", machines.Type(1, "cli -p 6380 cluster delslots 0"));

        machines.Type(1, "changes off --yes");
        Assert.Contains("hexad changes on", machines.Type(1, "backup /backup", exitCode: 1));
        machines.Type(1, "changes on --max-age 2h");
        Assert.Contains("changes_max_age_ms:7200000", machines.Type(1, "cli info changes"));
        machines.Type(1, "backup /backup");
        string lack = machines.Type(1, "backup --check --all", exitCode: 1);
        Assert.EndsWith("hexad backup --now", lack);
        machines.Type(1, lack.Split("hexad ")[^1]);
        Assert.Contains("is whole", machines.Type(1, "backup --check --all"));

        // The verbs find the nodes of other machines.
        machines.Reboot(1);
        Ambient.Sleep(10_000);
        machines.Type(1, $"changes forget {VerbDocument.Of(machines, 1, "changes").One("reader")["id"]}");
        Assert.Contains("No backup or standby", machines.Type(1, "changes"));
        Assert.Contains("bull", machines.Type(1, "key-groups"));
        Assert.Contains("hexad drain", machines.Type(1, "recover --dry-run"));
    });

    // Types on one machine what the status of another advises.
    private static string Follow(SimulatedMachines machines, int number, FindingCode code, string verb, int on)
    {
        PrintedCommand command = PrintedFinding.AllIn(machines.Type(number, "status --json", exitCode: 1))
            .Single(found => found.Code == code).Commands.First(it => it.Verb == verb);
        return machines.Type(on, $"{string.Join(' ', command.Fill(static _ => null)!)} --yes");
    }

    private static void RebalanceBesideOtherCommands(SimulatedMachines machines)
    {
        VirtualTool rebalance = machines.Begin(2, "rebalance");
        (string Rival, VirtualTool Backup, bool HasEnded)? seen = null;
        rebalance.BeforeSend = (_, bytes) =>
        {
            if (seen is not null || !Encoding.Latin1.GetString(bytes).Contains("\nIMPORT\r")) return;
            string rival = machines.Type(3, "rebalance", exitCode: 1);
            VirtualTool backup = machines.Begin(3, "cli --cluster backup 10.1.0.3:6380 /once");
            backup.WaitForExit(3000);
            backup.BeforeSend = static (_, _) => throw new ConnectionException(ConnectionFault.Broken, "Network is unreachable");
            Ambient.Sleep(2000);
            backup.BeforeSend = null;
            seen = (rival, backup, backup.WaitForExit(3000));
        };
        AssertExit(0, rebalance);
        Assert.Contains("holds the slots in place", seen!.Value.Rival);
        Assert.Contains("Waiting until a rebalance", AssertExit(0, seen.Value.Backup));
        Assert.False(seen.Value.HasEnded);
    }

    // As a recovery leaves it that has dropped a shard.
    private static void SetFormerShards(SimulatedMachines machines, int count)
    {
        var machine = new MachineDirectory(Root);
        bool Amend() =>
            new ManagedCluster(machine.Nodes[0], machine.Login, ClusterLog.Quiet()).Amend(goal => goal with { FormerShards = count });
        AssertExit(0, new VirtualTool(machines.World, _ => Amend() ? 0 : 1) { Machine = machines[1] });
    }
}
