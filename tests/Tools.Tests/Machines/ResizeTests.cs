using System;
using System.Linq;
using System.Text;
using System.Text.RegularExpressions;
using System.Threading.Tasks;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Life;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

/// <summary><c>hexad scale</c> and successors on whole machines. <see cref="ResizePlanTests"/> has the rules.</summary>
[Trait("length", "long")]
public sealed class ResizeTests
{
    private const long Gigabyte = 1L << 30, Megabyte = 1 << 20;

    [Theory]
    [InlineData("--single-shard", 6343, 1586, 3, Traits = ["stage", "soak"])]
    [InlineData("--nodes 2", 3072, 768, 4)]
    public void Three_machines_are_replaced_by_larger_ones_and_by_smaller_ones_under_load(
        string shape, long largeMegabytes, long smallMegabytes, int copyCount) => Play(machines =>
    {
        for (int number = 4; number <= 9; number++) machines[number].MemoryBytes = (number <= 6 ? 8 : 2) * Gigabyte;
        int copiesMade = 0, slotMoves = 0;
        OnSteps(machines, step =>
        {
            if (step.Contains("\nREPLICATE\r")) copiesMade++;
            if (step.Contains("\nIMPORT\r")) slotMoves++;
        });
        Form(machines, shape);
        copiesMade = 0;
        var load = new Load(machines);
        Assert.Contains("--successor-of", machines.Type(1, $"scale --node-memory {largeMegabytes}mb", exitCode: 1));

        string status = ReplaceAll(machines, load, first: 4);
        machines.Type(5, Advised(status));
        Assert.Equal((largeMegabytes * Megabyte, largeMegabytes * Megabyte / 32), MemoryOf(machines, 6));

        // This one would have sufficed at the set-up.
        Assert.Contains("too small", machines.Type(10, $"join {machines.Type(4, "token")}", exitCode: 1));
        machines.Type(4, Advised(machines.Type(7, $"join {machines.Type(4, "token")} --successor-of 10.1.0.4", exitCode: 1)));
        Assert.DoesNotContain("hexad scale --node-memory", ReplaceAll(machines, load, first: 7));
        Assert.Equal((smallMegabytes * Megabyte, smallMegabytes * Megabyte / 32), MemoryOf(machines, 9));

        load.StopAndCheck();
        Assert.Equal((2 * copyCount, 0), (copiesMade, slotMoves));
    });

    [Fact]
    public void A_change_outlasts_a_power_failure_and_another_is_canceled_halfway() => Play(static machines =>
    {
        int slotMoves = 0;
        OnSteps(machines, step => slotMoves += step.Contains("\nIMPORT\r") ? 1 : 0);
        Form(machines, "--nodes 2 --lost-after 10s");
        machines.Type(1, "cli -e mset a 1 b 2 c 3 d 4");
        Assert.Contains("1 shard with 3 copies", machines.Type(1, "scale --replicas 2 --shards 1 --dry-run"));
        Assert.Null(GoalOf(machines).Resize);

        machines.Begin(2, "scale --replicas 2 --shards 1 --yes");
        Until(() => slotMoves == 2);
        for (int number = 1; number <= 3; number++) machines.Reboot(number);
        for (int number = 1; number <= 3; number++) machines.Type(number, "service start");
        Assert.Contains("Shards: 1, spares: 3", machines.Type(1, "status --wait"));
        Assert.Equal((1536 * Megabyte, 48 * Megabyte), MemoryOf(machines, 3));

        slotMoves = 0;
        VirtualTool scale = machines.Begin(2, "scale --replicas 1 --shards 2 --node-memory 1700mb --yes");
        Until(() => slotMoves == 2);
        machines.Type(1, "cli --cluster manage 10.1.0.1:6380 pause 5s");
        Assert.Matches(@"changes to 2 shards with 2 copies.*yet to move \d+ slots", machines.Type(1, "status", exitCode: 1));
        Assert.Contains("has 1 shard with 3 copies, on nodes of 1.5 GB.", machines.Type(3, "scale --cancel"));
        Assert.Contains("canceled", AssertExit(1, scale));
        Assert.Contains("Shards: 1, spares: 3", machines.Type(1, "status --wait"));
        Assert.Equal("4", machines.Type(1, "cli exists a b c d"));
    });

    [Fact]
    public void The_manager_undoes_what_has_become_impossible_and_status_says_so() => Play(static machines =>
    {
        Action? beforeCopy = null;
        OnSteps(machines, step => (step.Contains("\nREPLICATE\r") ? beforeCopy : null)?.Invoke());
        Form(machines, "--single-shard --lost-after 5s");
        Assert.Contains("needs 4 machines", machines.Type(1, "scale --replicas 3", exitCode: 1));
        Assert.Contains("hexad scale --replicas 3", machines.Join(4));
        machines.Type(1, "status --wait");

        // The data grows between the command's check and the manager's.
        beforeCopy = () => machines.Begin(1, "cli -e setrange large 33000000 x").WaitForExit(60_000);
        Assert.Contains("undone, since the data does not fit", machines.Type(1, "scale --replicas 3 --node-memory 32mb", exitCode: 1));
        Assert.Equal((2, 3172 * Megabyte), (GoalOf(machines).Replicas, MemoryOf(machines, 1).Limit));
        machines.Type(1, "cli -e del large");

        machines.Type(1, Advised(machines.Type(1, "status --wait")));
        Assert.Null(GoalOf(machines).Resize);

        int spare = int.Parse(Regex.Match(machines.Type(1, "status"), @"10\.1\.0\.(\d) +up +0 +0 +1").Groups[1].Value);
        beforeCopy = () =>
        {
            beforeCopy = null;
            machines[spare].PowerFailure();
        };
        Assert.Contains("undone, since too few machines", machines.Type(1, "scale --replicas 3", exitCode: 1));
        Assert.Equal(2, GoalOf(machines).Replicas);
    });

    [Fact]
    public void A_standby_grows_first_and_a_new_one_has_the_current_size() => Play(static machines =>
    {
        Form(machines, "--single-shard --node-memory 64mb");
        machines.Type(1, "scale --node-memory 128mb");
        machines.Type(4, $"create --standby-of {machines.Type(1, "token")}");
        for (int number = 5; number <= 6; number++) machines.Type(number, $"join {machines.Type(4, "token")}");
        machines.Type(4, "status --wait");
        Assert.Equal(MemoryOf(machines, 1), MemoryOf(machines, 5));

        machines.Type(4, Advised(machines.Type(1, "scale --node-memory 1gb", exitCode: 1)));
        machines.Type(1, "scale --node-memory 1gb");
        Assert.Contains("This standby would hold", machines.Type(4, "scale --node-memory 512mb", exitCode: 1));
        machines.Type(4, "scale --node-memory 512mb --force --yes");
        foreach (int number in (int[])[1, 4]) Assert.Contains("\"standby-too-small\"", machines.Type(number, "status --wait --json"));
        Assert.Contains("\"kind\":\"present\",\"shards\":1,\"replicas\":2,\"node_memory\":1073741824", machines.Type(2, "scale --json"));
    });

    [Fact]
    public void A_successor_is_refused_before_it_writes_anything() => Play(static machines =>
    {
        Form(machines, "--single-shard --backup /var/lib/hexad/history");
        string Refusal(string old) => machines.Type(4, $"join {machines.Type(1, "token")} --successor-of {old}", exitCode: 1);
        Assert.Contains("needs the IP address", Refusal("db1"));
        Assert.Contains("has no machine", Refusal("10.1.0.9"));
        Assert.Contains("backup is written on", Refusal("10.1.0.1"));
        machines[3].PowerFailure();
        Assert.Contains("drain 10.1.0.3 --lost", Refusal("10.1.0.3"));
        Assert.Null(machines.FileOn(4, "machine.conf"));
    });

    [Fact]
    public void A_limit_from_CONFIG_SET_refuses_no_machine_that_bears_the_size_of_the_setup() => Play(static machines =>
    {
        Form(machines, "--single-shard --node-memory 256mb");
        machines.Type(1, "cli -e config set maxmemory 2gb");
        Assert.DoesNotContain("too small", machines.Join(4));

        // The machine that has joined since passes on the same sizes as the others.
        string token = machines.Type(4, "token");
        machines[5].MemoryBytes = Gigabyte;
        Assert.Contains("Go on?", AssertExit(1, LeavingTests.AtTerminal(machines, 5, "no", $"join {token}")));
        Assert.Null(machines.FileOn(5, "machine.conf"));
        Assert.Contains("runs 1 node of 256 MB", machines.Type(6, $"create --standby-of {token}"));
        Assert.Contains("This machine is too small", machines.Type(5, $"join {token} --yes"));
    });

    [Fact]
    public void A_backup_that_begins_while_slots_move_waits_for_that_move() => Play(static machines =>
    {
        VirtualTool? backup = null;
        Form(machines, "--nodes 2");
        machines.Type(1, "cli -e mset a 1 b 2 c 3 d 4");
        foreach (VirtualTool tool in Enumerable.Range(1, 3).SelectMany(number => machines.World.ToolsOn(machines[number])))
        {
            tool.BeforeSend = (_, request) =>
            {
                if (request.AsSpan().IndexOf("\nIMPORT\r"u8) >= 0)
                    backup ??= machines.Begin(1, "cli --cluster backup 10.1.0.1:6380 /var/backups/shop");
            };
        }

        machines.Begin(2, "scale --shards 1 --yes");
        Until(() => backup is not null);
        Assert.Contains("Asking the manager to move no slots", AssertExit(0, backup!));
    });

    [Fact]
    public void The_memory_is_not_lowered_under_a_restore_that_has_begun_meanwhile() => Play(static machines =>
    {
        Form(machines, "--single-shard --node-memory 256mb");
        var size = new ClusterSize(256 * Megabyte, 8 * Megabyte, Replicas: 2, Shards: 1);
        var machine = new MachineDirectory(Root);
        AssertExit(0, new VirtualTool(machines.World, _ => ShrinkDuringHold() ? 0 : 1) { Machine = machines[1] });
        Assert.Contains("the memory is lowered after", machines.Type(1, "status --wait 3 --all", exitCode: 1));
        Assert.Equal(256 * Megabyte, MemoryOf(machines, 1).Limit);
        machines.Type(1, "cli --cluster manage 10.1.0.1:6380 resume");
        machines.Type(1, "status --wait");
        Assert.Equal(64 * Megabyte, MemoryOf(machines, 1).Limit);

        bool ShrinkDuringHold() => new ManagedCluster(machine.Nodes[0], machine.Login, ClusterLog.Quiet()).Amend(goal => goal with
        {
            Resize = new Resize(size, size with { NodeMemoryBytes = 64 * Megabyte }),
            SlotHolds = [SlotLease.Beginning(1, Ambient.UnixMs)],
        });
    });

    [Fact, Trait("stage", "soak")]
    public void A_waiting_command_goes_on_with_the_secrets_that_replace_stolen_ones() => Play(static machines =>
    {
        Form(machines, "--nodes 2");
        VirtualTool scale = machines.Begin(2, "scale --shards 1 --yes");
        Until(() => scale.Output.Contains(">>>"));
        machines.Type(1, "cli --cluster manage 10.1.0.1:6380 pause 1h");
        AssertExit(0, LeavingTests.AtTerminal(machines, 1, "yes", "rotate --stolen none"));
        Assert.Contains("The cluster has 1 shard", AssertExit(0, scale));
    });

    [Fact, Trait("stage", "soak")]
    public void A_change_waits_for_a_move_of_keys_and_outlasts_a_switch_of_regions() => Play(static machines =>
    {
        Form(machines, "--nodes 2");
        DivisionTests.FormThree(machines, 4, $"create --standby-of {machines.Type(1, "token")}");
        machines.Type(1, "cli -e mset mail:a 1 mail:b 2 mail:c 3 mail:d 4");
        VirtualTool move = machines.Begin(1, "cli --cluster key-groups 10.1.0.1:6380 add mail=mail: --cluster-move-keys --cluster-yes");
        Until(() => move.Output.Contains(">>>"));
        VirtualTool scale = machines.Begin(2, "scale --shards 1 --node-memory 256mb --yes");
        AssertExit(0, move);
        Until(() => scale.Output.Contains("Move slots"));
        machines.Type(1, "cli --cluster switch 10.1.0.1:6379 10.1.0.4:6379 --cluster-yes");
        AssertExit(0, scale);
        foreach (int number in (int[])[1, 4])
        {
            machines.Type(number, "status --wait");
            Assert.Equal("1\n2\n3\n4", machines.Type(number, "cli -e mget mail:a mail:b mail:c mail:d"));
        }
    });

    private static void Form(SimulatedMachines machines, string options)
    {
        machines.Type(1, Create(options));
        machines.Join(2);
        machines.Join(3);
        machines.Type(1, "status --wait");
    }

    // Returns the last status.
    private static string ReplaceAll(SimulatedMachines machines, Load load, int first)
    {
        string status = "";
        for (int number = first; number < first + 3; number++)
        {
            (load.Machine, int writesBefore) = (number - 1, load.Count);
            machines.Type(number, $"join {machines.Type(number - 1, "token")} --successor-of 10.1.0.{number - 3}");
            status = machines.Type(number, "status --wait");
            // The manager may still show its last step.
            Assert.DoesNotMatch($@"10\.1\.0\.{number - 3}(?! has left the cluster)", status);
            Assert.True(load.Count > writesBefore);
        }

        return status;
    }

    private static void OnSteps(SimulatedMachines machines, Action<string> see) => machines.World.HexadStarted += tool =>
        tool.BeforeSend = (_, request) =>
        {
            if (request.AsSpan().IndexOf("\r\nSTEP\r\n"u8) >= 0) see(Encoding.Latin1.GetString(request));
        };

    private static void Until(Func<bool> holds) => Assert.True(Polling.Until(holds, 120_000, 10));

    // The note on two copies has a step of its own.
    private static string Advised(string output) =>
        Assert.Single(Regex.Matches(output, "(?<!To keep three: )hexad (scale [^'\n]+)")).Groups[1].Value;

    private static ClusterGoal GoalOf(SimulatedMachines machines) =>
        ClusterGoal.Parse(machines.Type(1, "cli -p 6380 cluster facts get manager:goal"))!;

    private static (long Limit, long Backlog) MemoryOf(SimulatedMachines machines, int number)
    {
        string info = machines.Type(number, "cli -p 6380 info memory replication");
        return (InfoText.Number(info, "maxmemory"), InfoText.Number(info, "repl_backlog_size"));
    }

    /// <summary>Writes new keys through one machine, and connects again after a failure. Its times are simulated.</summary>
    private sealed class Load
    {
        private const int PauseMs = 400, LongestWaitMs = 3000;

        private readonly Task _writer;
        private bool _isStopping;
        private long _longestMs;

        public Load(SimulatedMachines machines)
        {
            machines.Type(1, "cli -e acl setuser app on >secret ~* +@all");
            _writer = Ambient.Spawn(Write);
        }

        public int Machine { get; set; } = 3;

        public int Count { get; private set; }

        public void StopAndCheck()
        {
            _isStopping = true;
            Ambient.Wait(_writer);
            using Connection client = Open();
            Assert.Equal(Count, client.Call(["EXISTS", .. Enumerable.Range(0, Count).Select(static number => $"key:{number}")]).Integer);
            Assert.InRange(_longestMs, 0, LongestWaitMs);
        }

        private Connection Open()
        {
            var client = Connection.Open(new Endpoint($"10.1.0.{Machine}", 6379),
                new ConnectOptions { Tls = new ClientTls(new() { VerifiesServer = false }, null) });
            client.Call("AUTH", "app", "secret");
            return client;
        }

        private void Write()
        {
            Connection? client = null;
            for (long writtenAtMs = Ambient.NowMs; !_isStopping; Ambient.Sleep(PauseMs))
            {
                bool isWritten = TryWrite(ref client);
                _longestMs = Math.Max(_longestMs, Ambient.NowMs - writtenAtMs);
                if (isWritten) (Count, writtenAtMs) = (Count + 1, Ambient.NowMs);
                if (isWritten && client!.Endpoint.Host == $"10.1.0.{Machine}") continue;
                client?.Dispose();
                client = null;
            }

            client?.Dispose();
        }

        private bool TryWrite(ref Connection? client)
        {
            try
            {
                return !(client ??= Open()).Call("SET", $"key:{Count}", "value").IsError;
            }
            catch (ConnectionException)
            {
                // A single shard disconnects its clients when its primary changes.
                return false;
            }
        }
    }
}
