using System;
using System.Linq;
using System.Text;
using System.Text.RegularExpressions;
using Hexad.Client;
using Hexad.Life;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

/// <summary>The manager ends a move of keys to a key group.</summary>
[Trait("length", "long")]
public sealed class KeyMoveTakeoverTests
{
    private const string Move = "cli --cluster key-groups 10.1.0.2:6380 add all=key: --cluster-move-keys --cluster-yes";

    [Fact]
    public void A_move_is_finished_while_its_terminal_hangs() => Play(static machines =>
    {
        (KnownKeys keys, VirtualTool move) = Begin(machines);
        Ambient.Host!.Wait(() => move.Output.Contains(">>> Delete", StringComparison.Ordinal), -1);
        move.SetPaused(true);
        keys.RequireAll(KnownKeys.PortOf(machines[1]));
        keys.Write(KnownKeys.PortOf(machines[1]), 40);
        move.SetPaused(false);
        Assert.Contains("all=key: -> slot", AssertExit(0, move));
        keys.RequireAll(KnownKeys.PortOf(machines[1]));
    });

    // The first machine has the manager, and the second the terminal.
    [Theory]
    [InlineData(3, "Closed")]
    [InlineData(2, "Clean", Traits = ["stage", "soak"])]
    [InlineData(1, "Switched", Traits = ["stage", "soak"])]
    public void A_move_ends_without_a_machine_that_is_lost_while_the_groups_change(int lost, string stage) => Play(machines =>
    {
        (KnownKeys keys, VirtualTool move) = Begin(machines);
        bool HasStage(int node) => Encoding.ASCII.GetString(machines[lost].Disk.Peek($"{Root}/node-{node}/nodes.conf")!)
            .Contains($"|{stage}|", StringComparison.Ordinal);
        while (move.ExitCode is null && Enumerable.Range(1, 3).Count(HasStage) < (stage == "Clean" ? 3 : 1)) Ambient.Sleep(1);
        Assert.Null(move.ExitCode);
        machines[lost].PowerFailure();
        Endpoint survivor = KnownKeys.PortOf(machines[1 + (lost % 3)]);
        keys.RequireAll(survivor);
        keys.Write(survivor, 40);

        machines[lost].SwitchOn();
        machines.Type(lost, "service start");
        machines.Type(lost, "status --wait");
        keys.RequireAll(KnownKeys.PortOf(machines[lost]));
        machines.Type(lost, Move);
        keys.RequireAll(survivor);
    });

    [Fact]
    public void A_running_move_is_no_problem_and_its_terminal_gives_up_a_machine_without_power() => Play(static machines =>
    {
        (KnownKeys keys, VirtualTool move) = Begin(machines);
        Ambient.Host!.Wait(() => move.Output.Contains(">>> Delete", StringComparison.Ordinal), -1);
        move.SetPaused(true);
        Ambient.Sleep(3000);
        VirtualTool status = machines.Begin(1, "status");
        status.WaitForExit(5000);
        machines[3].PowerFailure();
        move.SetPaused(false);
        move.WaitForExit(60_000);
        Assert.Equal((0, 1), (status.ExitCode, move.ExitCode));
        Assert.Contains("Keys are being moved", status.Output);
        Assert.Contains("called off", move.Output);
        keys.RequireAll(KnownKeys.PortOf(machines[1]));
    });

    [Fact, Trait("stage", "soak")]
    public void Status_prints_the_commands_that_end_a_split_vote() => Play(static machines =>
    {
        (KnownKeys keys, VirtualTool move) = Begin(machines);
        string PathOf(int node) => $"{Root}/node-{node}/nodes.conf";
        string TextOf(int machine, int node) => Encoding.ASCII.GetString(machines[machine].Disk.Peek(PathOf(node))!);
        while (move.ExitCode is null && !TextOf(1, 1).Contains("|Switched|", StringComparison.Ordinal)) Ambient.Sleep(1);
        for (int machine = 1; machine <= 3; machine++) machines[machine].PowerFailure();
        foreach ((int machine, string vote) in new[] { (1, "|Switched|"), (2, "|Withdrawn|") })
        {
            for (int node = 1; node <= 3; node++)
            {
                string voted = Regex.Replace(TextOf(machine, node), @"\|(Clean|Switched)\|", vote);
                machines[machine].Disk.Place(PathOf(node), Encoding.ASCII.GetBytes(Regex.Replace(voted, " hexad-sum .*", "")));
            }

            machines[machine].SwitchOn();
            machines.Begin(machine, "service start");
        }

        Ambient.Sleep(40_000);
        string status = machines.Type(1, "status", exitCode: 1);
        MatchCollection commands = Regex.Matches(status, "cli .* CLUSTER FORGET [0-9a-f]+");
        Assert.True(commands.Count == 3, status);
        foreach (Match command in commands) machines.Type(1, command.Value);
        keys.RequireAll(KnownKeys.PortOf(machines[1]));
        keys.Write(KnownKeys.PortOf(machines[2]), 40);
    });

    [Fact]
    public void A_move_that_a_restore_has_brought_back_is_undone_and_keeps_later_groups() => Play(static machines =>
    {
        machines.Form();
        machines.Type(1, "key-groups add later=later: --yes");
        machines.Type(1, $"cli MSET {TagOf("key:")}moving:key:1 kept {TagOf("key:1")}moved kept {{{{}}key-groups-move |all=key:");
        machines.Type(1, "cli --cluster call 10.1.0.1:6380 CLUSTER KEY-GROUPS CLOSE |all=key:");
        Assert.Equal("kept", machines.Type(1, "cli GET key:1"));
        Assert.Equal("key:1", machines.Type(1, "cli KEYS *"));
        Assert.Contains("later=later:", machines.Type(1, "cli --cluster key-groups 10.1.0.1:6380"));
    });

    [Theory]
    [InlineData("{key:t}raw")]
    [InlineData("{key:t}sums", Traits = ["stage", "soak"])]
    public void A_compaction_rule_survives_an_interruption_between_the_deletions_of_its_series(string deleted) => Play(machines =>
    {
        machines.Form();
        machines.Type(1, "cli TS.CREATE {key:t}raw");
        machines.Type(1, "cli TS.CREATE {key:t}sums");
        machines.Type(1, "cli TS.CREATERULE {key:t}raw {key:t}sums AGGREGATION sum 10");
        var options = new ConnectOptions { Tls = new ClientTls(new() { VerifiesServer = false }, null) };
        using var client = Connection.Open(KnownKeys.PortOf(machines[1]), options);
        client.Call("AUTH", machines.FileOn(1, "secrets/password")!.Trim());
        byte[] parked = Encoding.ASCII.GetBytes($"{TagOf("key:")}moving:{deleted}");
        Assert.Equal("OK", client.Call("RESTORE"u8.ToArray(), parked, "0"u8.ToArray(), client.Call("DUMP", deleted).Bytes).Text);
        Assert.Equal(1, client.Call("RENAMENX", deleted, $"{TagOf("key:t")}moved").Integer);
        machines.Type(1, "cli --cluster call 10.1.0.1:6380 CLUSTER KEY-GROUPS CLOSE |all=key:");
        machines.Type(1, "cli TS.MADD {key:t}raw 1 3 {key:t}raw 2 4 {key:t}raw 10 1");
        Assert.EndsWith("7", machines.Type(1, "cli TS.GET {key:t}sums"));
    });

    private static string TagOf(string key) => Enumerable.Range(0, int.MaxValue).Select(static i => $"{{{{{i}}}")
        .First(tag => Core.SlotIndex.Of(Encoding.ASCII.GetBytes(tag)) == Core.SlotIndex.Of(Encoding.ASCII.GetBytes(key)));

    private static (KnownKeys, VirtualTool) Begin(SimulatedMachines machines)
    {
        machines.Form();
        ITestOutputHelper output = TestContext.Current.TestOutputHelper!;
        machines.World.Journal = (machine, text) => output.WriteLine($"{machine.Address}: {text.TrimEnd()}");
        var keys = new KnownKeys(machines[1]);
        keys.Write(KnownKeys.PortOf(machines[1]), 100);
        return (keys, machines.Begin(2, Move));
    }
}
