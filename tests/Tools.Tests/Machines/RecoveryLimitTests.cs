using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.Control;
using Hexad.Life;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

/// <summary>Each recovery of the README, with all limits and policies of the manual at once. Regions begin at machines 1 and 4.</summary>
[Trait("length", "long")]
public sealed class RecoveryLimitTests
{
    private const string Single = "create", Sharded = "create --sharded --nodes 2 --replicas 1";
    private const string Accepted = "Writes: accepted.", Refused = "Writes: NOT accepted.";
    private const int MaxClients = 30, UploadMs = 20_000;

    private static readonly ConnectOptions Options = new() { Tls = new ClientTls(new() { VerifiesServer = false }, null) };

    [Fact]
    public void The_last_machine_takes_writes_after_the_command_that_recover_prints() => Play(static machines =>
    {
        Form(machines, 1, Single);
        machines.Type(1, "cli -e config set min-replicas-to-write 1");
        Lose(machines, 1, 2);
        var recovery = VerbDocument.Of(machines, 3, "recover --yes");
        Assert.False((bool)recovery.One("readiness")["accepts_writes"]!);
        Assert.Equal("none", (string?)recovery.One("readiness")["backup"]);
        PrintedFinding refusal = Assert.Single(PrintedFinding.AllIn($"{recovery.Text}\n{recovery.Root.ToJsonString()}"));
        Assert.Equal("OK", machines.Type(3, string.Join(' ', refusal.Commands[0].Fill(static _ => null)!)));
        Assert.Equal("1", machines.Type(3, "cli -e incr count"));
        machines.Type(3, "cli -e acl setuser shop off");
        Assert.Contains(Accepted, machines.Type(3, "recover --yes"));
        machines.Type(3, "cli -e -p 6380 cluster facts pause 60000");
        Assert.Contains("Applications are paused", machines.Type(3, "recover --yes"));

        Configure(machines, 3, "rename-command config \"\"");
        Assert.Contains(PrintedFinding.AllIn(machines.Type(3, "status --json", exitCode: 1)),
            static found => found.Code == FindingCode.WeakSetting && found.Problem.Contains("renames CONFIG"));
    });

    [Theory, Trait("stage", "soak")]
    [InlineData(Single)]
    [InlineData(Sharded)]
    public void Lost_machines_are_replaced_at_all_limits(string create) => Play(machines =>
    {
        FormStrictly(machines, 1, create);
        machines.Type(1, $"backup {MeantRestoreTests.NewBucket(machines)}");
        Exhaust(machines, 1);
        Lose(machines, 2);
        machines.Type(4, $"join {machines.Type(3, "token")}");
        Assert.Matches($"(?s){Refused}.*Backup: ", machines.Type(3, "drain 10.1.0.2 --lost"));
        Ambient.Sleep(UploadMs);
        Lose(machines, 1, 4);
        string output = machines.Type(3, "recover --yes");
        Assert.All([Refused, "min-replicas-to-write", "maxmemory", "maxclients", "NOT backed up"], text => Assert.Contains(text, output));
        Relieve(machines, 3);
        machines.Type(3, "cli -e config set min-replicas-to-write 0");
        Assert.Equal("1", machines.Type(3, "cli -e incr count"));
    });

    [Theory, Trait("stage", "soak")]
    [InlineData(Single)]
    [InlineData(Sharded)]
    public void A_flush_is_undone_and_the_cluster_rebuilt_at_all_limits(string create) => Play(machines =>
    {
        const string Restore = "restore --before-flush --merge";
        FormStrictly(machines, 1, create);
        string bucket = MeantRestoreTests.NewBucket(machines);
        machines.Type(1, $"backup {bucket}");
        machines.Type(1, "cli -e set price 10");
        machines.Type(1, "cli -e wipe");
        Exhaust(machines, 1);
        Assert.Contains("Raise maxmemory", machines.Type(1, Restore, exitCode: 1));
        machines.Type(1, "cli -e config set maxmemory 100mb");
        string output = machines.Type(1, Restore);
        Assert.All([Refused, "maxclients", $"new writes go to {bucket}"], text => Assert.Contains(text, output));
        Assert.Equal("10", machines.Type(1, "cli -e get price"));

        // The backup's options would refuse the writes of the rebuild.
        machines.Type(1, "cli -e config set min-replicas-to-write 3 maxmemory 1");
        Ambient.Sleep(UploadMs);
        machines[4].Disk.MakeFolder("/keys");
        machines[4].Disk.Place("/keys/backup.key", Encoding.UTF8.GetBytes(machines.FileOn(1, "secrets/backup.key")!));
        Lose(machines, 1, 2, 3);
        string created = machines.Type(4, $"create --from-backup {bucket} --key-file /keys/backup.key --node-memory 100mb");
        machines.Type(5, $"join {machines.Type(4, "token")}");
        string joined = machines.Type(6, $"join {machines.Type(4, "token")}");
        // A single shard is rebuilt on its first machine.
        output = create == Single ? created : joined;
        Assert.All([Refused, "min-replicas-to-write", "Backup: none"], text => Assert.Contains(text, output));
        Assert.Equal("10", machines.Type(4, "cli -e get price"));
        Assert.Contains("min-replicas-to-write", machines.Type(4, "status", exitCode: 1));
    });

    [Theory, Trait("stage", "soak")]
    [InlineData(Single)]
    [InlineData(Sharded)]
    public void Regions_are_switched_and_promoted_at_all_limits(string create) => Play(machines =>
    {
        FormStrictly(machines, 1, create);
        string bucket = MeantRestoreTests.NewBucket(machines);
        machines.Type(1, $"backup {bucket}");
        machines.Type(1, "cli -e incr count");
        FormStrictly(machines, 4, $"create --standby-of {machines.Type(1, "token")}");
        Assert.Contains($"hexad backup {bucket}", machines.Type(4, "switch --dry-run"));
        Exhaust(machines, 1);
        Exhaust(machines, 4);
        // The standby asks for the limit of its source only every few seconds.
        Ambient.Sleep(5000);
        string output = machines.Type(4, "switch --yes --no-backup");
        Assert.All(["has no backup", Refused, "maxmemory", "Backup: none"], text => Assert.Contains(text, output));
        Assert.DoesNotContain("has no backup", machines.Type(1, "switch --dry-run"));

        machines.Type(1, "cli -e config set min-replicas-to-write 2");
        Lose(machines, 3, 4, 5, 6);
        output = machines.Type(1, "promote --yes");
        Assert.All([Refused, "min-replicas-to-write"], text => Assert.Contains(text, output));
        Relieve(machines, 1);
        machines.Type(1, "cli -e config set min-replicas-to-write 0");
        Assert.Equal("2", machines.Type(1, "cli -e incr count"));
        Ambient.Sleep(UploadMs);
        output = machines.Type(1, "promote --yes");
        Assert.All([Accepted, $"new writes go to {bucket}"], text => Assert.Contains(text, output));
    });

    private static void Form(SimulatedMachines machines, int first, string create)
    {
        machines.Type(first, create);
        foreach (int number in (int[])[first + 1, first + 2]) machines.Type(number, $"join {machines.Type(first, "token")}");
        machines.Type(first, "status --wait 120");
    }

    private static void FormStrictly(SimulatedMachines machines, int first, string create)
    {
        Form(machines, first, create);
        foreach (int number in Enumerable.Range(first, 3))
        {
            Configure(machines, number, "rename-command FLUSHALL WIPE\nhide-secrets-from-config-get yes");
            foreach (string name in (string[])["FLUSHDB", "KEYS", "DEBUG"]) Configure(machines, number, $"rename-command {name} \"\"");
            machines.Type(number, "service restart");
        }

        machines.Type(first, "cli -e acl setuser shop on >secret ~* +@all -@admin");
        machines.Type(first, $"cli -e config set min-replicas-to-write 1 min-replicas-max-lag 2 maxclients {MaxClients} "
            + "maxmemory-policy noeviction maxmemory-clients 2mb");
    }

    private static void Configure(SimulatedMachines machines, int number, string line) =>
        machines[number].Disk.Place($"{Root}/common.conf", Encoding.UTF8.GetBytes($"{machines.FileOn(number, "common.conf")}{line}\n"));

    // Uses up the memory and the connections of each node of a region.
    private static void Exhaust(SimulatedMachines machines, int first)
    {
        machines.Type(first, "cli -e config set maxmemory 10kb");
        int nodeCount = machines.FileOn(first, "node-2/node.conf") is null ? 1 : 2;
        var nodes = Enumerable.Range(first, 3)
            .SelectMany(number => Enumerable.Range(6380, nodeCount).Select(port => new Endpoint(machines[number].Address, port)));
        foreach (Endpoint node in nodes.SelectMany(static node => Enumerable.Repeat(node, MaxClients)))
        {
            Connection leaked = Connection.Open(node, Options);
            leaked.Raw("AUTH shop secret\r\n"u8);
            leaked.Flush();
        }
    }

    private static void Relieve(SimulatedMachines machines, int number) =>
        machines.Type(number, "cli -e config set maxmemory 100mb maxclients 1000");

    private static void Lose(SimulatedMachines machines, params int[] numbers)
    {
        foreach (int number in numbers) machines[number].PowerFailure();
        Ambient.Sleep(6000);
    }
}
