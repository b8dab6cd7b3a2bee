using System;
using System.IO;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Life;
using Hexad.Machines;
using Hexad.Processes;
using Hexad.Simulator.Virtual;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

/// <summary><c>hexad create</c>, and what operators meet with its defaults.</summary>
[Trait("length", "long")]
public sealed class CreateTests
{
    private const string Recommended = "majority yes 9%";

    private static readonly string[] Options = ["cluster-durable-commit", "aof-preallocate", "maxmemory-clients"];
    private static readonly int[] Founders = [1, 2, 3];

    [Fact]
    public void The_tools_name_the_guarantee_in_force_and_why_it_differs() => Play(static machines =>
    {
        const string SwitchOn = "cli --cluster durability 10.1.0.1:6380 on";
        Form(machines);
        Assert.Contains("only one of them loses its data", machines.Type(1, SwitchOn));
        machines.Type(1, "cli -e config set min-replicas-to-write 2");
        OperationFaults.Until(() => machines.Type(1, "cli info durability").Contains("durability_commit:all"));
        Assert.Matches("(?is)wait for all copies.*min-replicas-to-write.*config set cluster-durable-commit all",
            machines.Type(2, "status --wait"));
        machines.Type(1, "cli -e config set cluster-durable-commit all");
        Assert.DoesNotContain("wait for all copies", machines.Type(2, "status --wait"));
        Assert.Contains("while one in-sync member", machines.Type(1, SwitchOn));
    });

    [Fact]
    public void Only_job_queues_are_redelivered_and_status_notes_a_cluster_where_all_lists_are() => Play(static machines =>
    {
        Form(machines);
        machines.Type(1, "clients --sentinel on");
        Assert.Contains("redelivery-lists 'queue:*,", machines.Type(1, "connect celery"));
        foreach (string call in (string[])["config set redelivery-lists all", "rpush mutex token", "blpop mutex 1"])
            machines.Type(1, $"cli -e {call}");
        PrintedFinding note = Assert.Single(PrintedFinding.AllIn(machines.Type(2, "status --json")),
            static found => found.Code == FindingCode.AllListsRedelivered);
        Assert.Equal("OK", machines.Type(2, string.Join(' ', note.Commands.Single().Fill(static _ => null)!)));
        Assert.DoesNotContain("semaphore", machines.Type(2, "status"));
    });

    [Fact]
    public void The_manuals_command_for_the_defaults_has_each_option()
    {
        string[] page = File.ReadAllLines(SourceTree.PathTo("docs/operations/settings.md"));
        string ofCreate = string.Concat(page.Where(static line => line.Contains("# as create", StringComparison.Ordinal)));
        Assert.All(Preset.Options, option => Assert.Contains($"{option.Name} {option.Quoted}", ofCreate));
    }

    [Fact]
    public void The_shape_is_chosen_once() => Play(static machines =>
    {
        Assert.Contains("or add --sharded", machines.Type(1, "create --nodes 2", exitCode: 1));
        Assert.Contains("either", machines.Type(1, "create --sharded --single-shard", exitCode: 1));
        Assert.Matches("(?s)runs 1 node .*cluster-durable-commit majority", machines.Type(1, "create"));
        Assert.Contains("hexad join", machines.Type(1, "create"));
        Assert.Contains("Leave --sharded out", machines.Type(4, $"create --standby-of {machines.Type(1, "token")} --sharded", exitCode: 1));
        Assert.Contains("for a single shard", machines.Type(1, "create --sharded", exitCode: 1));
        Assert.Matches("(?s)runs 2 nodes .*without --sharded", machines.Type(2, "create --sharded --nodes 2"));
    });

    [Fact]
    public void Status_shows_the_guarantee_and_a_repeated_create_changes_no_option() => Play(static machines =>
    {
        Form(machines);
        Assert.Equal(Recommended, OptionsOn(machines, 3));
        Assert.Contains("Commits:  on 2 of 3 copies", machines.Type(2, "status"));
        machines.Type(1, "cli -e config set min-replicas-to-write 2");
        Ambient.Sleep(3000);
        Assert.Matches("(?s)on 3 of 3 copies.*although cluster-durable-commit is majority.*min-replicas", machines.Type(2, "status"));
        machines.Type(1, "cli -e config set min-replicas-to-write 0");
        machines.Type(2, "cli -e -p 6380 config rewrite");

        machines.Type(2, "cli -e config set cluster-durable-commit all aof-preallocate no");
        Assert.Contains("on 3 of 3 copies", machines.Type(2, "status --wait"));
        machines.Type(1, "service restart");
        machines.Type(1, "create");
        Assert.Equal("all no 9%", OptionsOn(machines, 1));
    });

    [Fact]
    public void The_settings_of_the_operator_win_and_a_standby_inherits_them() => Play(static machines =>
    {
        machines.Type(1, "create --sharded --replicas 1");
        AddOption(machines, 1, "cluster-durable-commit all");
        machines.Type(1, "cli -e -p 6380 config set maxmemory-clients 7%");
        machines.Join(2);
        machines.Join(3);
        Assert.Equal("all yes 7%", OptionsOn(machines, 2));

        FormSecond(machines, $"create --standby-of {machines.Type(1, "token")}");
        Assert.Equal("all yes 7%", OptionsOn(machines, 5));
    });

    [Fact]
    public void A_join_goes_on_after_a_power_failure_in_which_the_cluster_has_forgotten_the_new_node() => Play(static machines =>
    {
        const string NodesFile = "node-1/nodes.conf";
        machines.Type(1, "create");
        string join = $"join {machines.Type(1, "token")}";
        byte[] before = machines[1].Disk.Peek($"{Root}/{NodesFile}")!;
        machines.Begin(2, join);
        Assert.True(Polling.Until(() => machines.FileOn(2, NodesFile)?.Contains("myself,slave") == true, 10_000, 1));
        foreach (int number in (int[])[1, 2]) machines.Reboot(number);
        machines[1].Disk.Place($"{Root}/{NodesFile}", before);
        machines.Type(1, "service start");
        machines.Type(2, join);
        machines.Type(2, "cli -e set key 1");
    });

    [Fact]
    public void The_clients_of_smaller_nodes_get_a_larger_share() => Play(static machines =>
    {
        Assert.Contains("maxmemory-clients 25%", machines.Type(1, "create --node-memory 128mb"));
        Assert.Contains("maxmemory-clients 13%", machines.Type(2, "create --node-memory 2gb"));
        machines[3].MemoryBytes = 16L << 30;
        Assert.Contains("maxmemory-clients 5%", machines.Type(3, "create"));
    });

    [Fact]
    public void A_forgotten_monitor_is_closed_but_a_restore_carries_values_above_the_limit() => Play(static machines =>
    {
        Form(machines, " --node-memory 32mb --no-client-tls --backup /var/lib/hexad/history");
        string password = machines.FileOn(1, "secrets/password")!.Trim();
        using Connection application = LogIn("default", password);
        using Connection monitor = LogIn("hexad", machines.FileOn(1, "secrets/node-password")!.Trim());
        Assert.Equal("OK", monitor.Call("MONITOR").Text);
        for (int i = 0; i < 80; i++) application.Call("EXISTS", new string('x', 500_000));
        Assert.Equal("OK", application.Call("SET", "ordinary", new string('x', 3_000_000)).Text);
        machines.Type(1, "cli -e config set maxmemory-clients 5%");
        for (int i = 1; i <= 8; i++)
            Assert.Equal(i * 500_000, application.Call("APPEND", "large", Convert.ToHexString(Ambient.RandomBytes(250_000))).Integer);

        machines.Type(1, "cli -e flushall");
        machines.Type(1, "restore --before-flush");
        Assert.Equal("4000000", machines.Type(2, "cli strlen large"));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void After_two_losses_status_leads_to_recover_which_names_the_possible_loss(bool isSecondDamaged) => Play(machines =>
    {
        (int[] lost, int survivor) = FormAndLoseTwo(machines, isSecondDamaged);
        string status = machines.Type(survivor, "status", exitCode: 1);
        Assert.Matches("(?m)hexad recover$", status);
        string recovery = machines.Type(survivor, "recover --yes");
        Assert.Contains("It may lack the last writes", recovery);
        Assert.DoesNotContain("No acknowledged write is lost", recovery);
        Assert.Equal(isSecondDamaged, recovery.Contains($"The damaged files of 10.1.0.{lost[1]}:6380 may have them"));
        Assert.Equal("balance", machines.Type(survivor, "cli -e set key new get"));
        foreach (int number in lost) machines.Type(number, "service start");
        Assert.Contains("on 2 of 3 copies", machines.Type(survivor, "status --wait"));
    });

    [Fact]
    public void Recover_names_a_load_that_has_stalled_and_goes_on_as_it_advises() => Play(static machines =>
    {
        (int[] lost, int survivor) = FormAndLoseTwo(machines, isSecondDamaged: false);
        machines[lost[1]].Disk.Ailments.Add($"{Root}/node-1/appendonlydir/", Ailment.Stalled);
        machines.Begin(lost[1], "service start");
        Ambient.Sleep(20_000);
        Assert.Contains("has stalled. To go on without it", machines.Type(survivor, "recover --yes", exitCode: 1));
        machines.Reboot(lost[1]);
        Ambient.Sleep(10_000);
        machines.Type(survivor, "recover --yes");
        Assert.Equal("balance", machines.Type(survivor, "cli -e set key new get"));
    });

    [Theory]
    [InlineData("--start-empty", 0)]
    [InlineData("--load-anyway", 1, Traits = ["stage", "soak"])]
    public void The_advice_of_mend_does_not_overrule_the_last_good_copy(string way, int exitCode) => Play(machines =>
    {
        (int[] lost, int survivor) = FormAndLoseTwo(machines, isSecondDamaged: true);
        string advice = machines.Type(lost[1], $"mend node-1 {way}").Split("stays stopped: hexad ")[1].Split('\n')[0];
        Ambient.Sleep(20_000);
        // It reports a node that has loaded damaged files until that has a new copy.
        machines.Type(lost[1], $"{advice} --yes", exitCode: exitCode);
        Ambient.Sleep(20_000);
        Assert.Contains("All shards serve", machines.Type(survivor, "recover"));
        Assert.Equal("balance", machines.Type(survivor, "cli -e set key new get"));
    });

    [Fact, Trait("stage", "soak")]
    public void A_division_keeps_the_options() => Play(static machines =>
    {
        Form(machines);
        machines.Type(1, "cli -e mset a 1 b 2");
        machines.Join(4);
        machines.Join(5);
        machines.Type(1, "status --wait");
        machines.Type(1, "scale --shards 2 --replicas 1 --yes");
        Assert.Contains("on 2 of 2 copies", machines.Type(5, "status --wait"));
        Assert.DoesNotContain(Codes.Of(FindingCode.CommitDiffers), machines.Type(5, "status --json"));
        Assert.Equal((Recommended, "1\n2"), (OptionsOn(machines, 5), machines.Type(5, "cli mget a b")));
    });

    [Fact, Trait("stage", "soak")]
    public void A_rebuilt_cluster_and_a_restore_take_the_options_of_the_backup() => Play(static machines =>
    {
        const string History = "/var/lib/hexad/history";
        Form(machines, $" --backup {History}");
        machines.Type(1, "cli -e config set aof-preallocate no");
        machines.Type(1, "cli -e set key 1");
        Ambient.Sleep(20_000);
        Copy(History);
        FormSecond(machines, $"create --from-backup {History}");
        Assert.Equal(("majority no 9%", "1"), (OptionsOn(machines, 5), machines.Type(5, "cli get key")));

        machines.Type(4, "cli -e config set cluster-durable-commit all aof-preallocate yes");
        machines.Type(4, $"restore {History} --with-settings --only-definitions --yes");
        Assert.Equal("majority no 9%", OptionsOn(machines, 5));

        void Copy(string folder)
        {
            machines[4].Disk.MakeFolder(folder);
            foreach (string path in machines[1].Disk.List(folder).Select(name => $"{folder}/{name}"))
                machines[4].Disk.Place(path, machines[1].Disk.Peek(path));
            foreach (string name in machines[1].Disk.ListFolders(folder)) Copy($"{folder}/{name}");
        }
    });

    private static void Form(SimulatedMachines machines, string options = "")
    {
        machines[1].Disk.MakeFolder("/var/lib/hexad");
        machines.Type(1, $"create{options}");
        machines.Join(2);
        machines.Join(3);
        machines.Type(1, "status --wait");
    }

    private static (int[] Lost, int Survivor) FormAndLoseTwo(SimulatedMachines machines, bool isSecondDamaged)
    {
        Form(machines);
        machines.Type(1, "cli -e set key balance");
        Ambient.Sleep(2000);
        machines.Type(1, "cli -e set later 1");
        int[] lost = [.. Founders.OrderBy(number => machines.Type(number, "cli -p 6380 info durability").Contains(":in-sync")).Take(2)];
        foreach (int number in lost) machines.Reboot(number);
        if (isSecondDamaged)
        {
            StoredFile file = StoredFile.AllOn(machines[lost[1]].Disk).Single(static it => it.Path.EndsWith(".aof") && ValueIn(it) >= 0);
            file.Flip(8 * ValueIn(file));
            machines.Type(lost[1], "service start");
        }

        Ambient.Sleep(20_000);
        return (lost, Founders.Except(lost).Single());
    }

    private static void FormSecond(SimulatedMachines machines, string command)
    {
        Assert.DoesNotContain("begins with these options", machines.Type(4, command));
        for (int number = 5; number <= 6; number++) machines.Type(number, $"join {machines.Type(4, "token")}");
        machines.Type(4, "status --wait");
    }

    private static string OptionsOn(SimulatedMachines machines, int number) =>
        string.Join(' ', Options.Select(name => machines.Type(number, $"cli -e -p 6380 config get {name}").Split('\n')[1]));

    private static void AddOption(SimulatedMachines machines, int number, string line) =>
        machines[number].Disk.Place($"{Root}/common.conf", Encoding.UTF8.GetBytes($"{machines.FileOn(number, "common.conf")}{line}\n"));

    private static int ValueIn(StoredFile file) => file.Bytes.AsSpan().IndexOf("balance"u8);

    private static Connection LogIn(string user, string password)
    {
        var client = Connection.Open(new Endpoint("10.1.0.1", 6379), new ConnectOptions());
        Assert.Equal("OK", client.Call("AUTH", user, password).Text);
        return client;
    }
}
