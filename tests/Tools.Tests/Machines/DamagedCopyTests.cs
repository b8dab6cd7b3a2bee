using System;
using System.IO;
using System.Linq;
using System.Text;
using System.Text.RegularExpressions;
using Hexad.Client;
using Hexad.Control;
using Hexad.Life;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;
using static Hexad.Tools.Tests.TroubleScene;

namespace Hexad.Tools.Tests;

[Trait("length", "long")]
public sealed class DamagedCopyTests
{
    private const string Data = ".incr.aof", Records = ".records";
    private const int CounterSlot = 6680;

    [Theory]
    [InlineData("create --sharded --replicas 1", Data, true)]
    [InlineData("create --sharded --replicas 1 --cache", Data, true, Traits = ["stage", "soak"])]
    [InlineData("create --sharded --replicas 1", Records, false, Traits = ["stage", "soak"])]
    public void A_damaged_primary_is_replaced_without_a_command(string init, string file, bool keepsId) => Play(machines =>
    {
        var scene = new TroubleScene(machines, init);
        NodeView primary = scene.ShardOf(0)[0];
        Damage(machines, scene, file, primary);
        scene.AssertWhole();
        Assert.Equal(keepsId, scene.Views().Any(view => view.Id == primary.Id));

        PrintedFinding note = Assert.Single(scene.Findings(FindingCode.FilesSetAside));
        Assert.Contains(file, note.Problem);
        scene.Follow(note.Commands.Single());
        Assert.Empty(scene.Findings(FindingCode.FilesSetAside));
    });

    [Fact, Trait("stage", "soak")]
    public void A_spare_and_a_primary_of_a_standby_are_replaced_too() => Play(static machines =>
    {
        var scene = new TroubleScene(machines);
        machines.Type(4, $"create --standby-of {machines.Type(1, "token")}");
        foreach (int number in (int[])[5, 6]) machines.Type(number, $"join {machines.Type(4, "token")}");
        machines.Type(4, "status --wait");
        NodeView primary = scene.Views(4).Single(static view => view.Slots.Has(0));
        NodeView spare = scene.Views(4).First(view => view is { IsSlave: false, Slots.Count: 0 } && view.Host == primary.Host);
        Damage(machines, scene, ".base.rdb", primary, spare);
        scene.AssertWhole(4);
        Assert.Equal(2, scene.Findings(FindingCode.FilesSetAside, 4).Length);
    });

    [Theory]
    [InlineData(false, Traits = ["stage", "soak"])]
    [InlineData(true)]
    public void A_former_primary_without_slots_is_replaced_without_a_command(bool hasBackup) => Play(machines =>
    {
        var scene = new TroubleScene(machines);
        if (hasBackup) machines.Type(1, "backup /backups");
        NodeView former = Shrink(machines, scene);
        // The backup reads the last changes of the former primary meanwhile.
        Ambient.Sleep(10_000);
        Damage(machines, scene, ".manifest", former);
        scene.AssertWhole();
        Assert.Single(scene.Findings(FindingCode.FilesSetAside));
    });

    [Fact]
    public void A_former_primary_keeps_the_changes_that_the_backup_lacks_until_the_operator_chooses() => Play(static machines =>
    {
        var scene = new TroubleScene(machines);
        machines.Type(1, "backup /backups");
        NodeView former = Shrink(machines, scene);
        machines[1].Disk.Ailments["/backups/"] = Simulator.Virtual.Ailment.Full;
        Damage(machines, scene, ".manifest", former);
        Ambient.Sleep(15_000);
        PrintedFinding damage = Assert.Single(scene.Findings(FindingCode.DamagedCopy, MachineOf(former)));
        Assert.Empty(scene.Findings(FindingCode.FilesSetAside, MachineOf(former)));

        scene.Follow(damage.Commands.Single(), MachineOf(former));
        machines[1].Disk.Ailments.Clear();
        scene.AssertWhole();
        Assert.Single(scene.Findings(FindingCode.FilesSetAside));
    });

    [Theory]
    [InlineData(Data)]
    [InlineData(Records, Traits = ["stage", "soak"])]
    public void A_damaged_copy_stays_while_the_other_is_absent(string file) => Play(machines =>
    {
        var scene = new TroubleScene(machines);
        NodeView[] shard = scene.ShardOf(0);
        machines.Reboot(MachineOf(shard[0]));
        Damage(machines, scene, file, shard[1]);
        Ambient.Sleep(15_000);
        Assert.Single(scene.Findings(FindingCode.DamagedCopy, MachineOf(shard[1])));
        Assert.Empty(scene.Findings(FindingCode.FilesSetAside, MachineOf(shard[1])));
        Assert.True(scene.ServiceOn(MachineOf(shard[1])).HasReportedReady);

        machines.Type(MachineOf(shard[0]), "service start");
        scene.AssertWhole();
    });

    [Fact, Trait("stage", "soak")]
    public void When_both_copies_are_damaged_the_advised_recovery_catches_up_from_the_backup() => Play(static machines =>
    {
        var scene = new TroubleScene(machines);
        machines.Type(1, "backup /backup");
        foreach (PrintedCommand command in DamageBoth(machines, scene, Data, 0).TakeWhile(static it => it.Verb != "restore"))
            Assert.DoesNotContain("hexad restore", scene.Follow(command));
        scene.AssertWhole();
    });

    [Theory]
    [InlineData(Data, 0, false)]
    [InlineData(Records, 16383, true, Traits = ["stage", "soak"])]
    public void When_both_copies_are_damaged_the_advised_restore_brings_the_keys_back(string file, int slot, bool isBucket) =>
        Play(machines =>
    {
        var scene = new TroubleScene(machines);
        machines.Type(1, $"backup {(isBucket ? MeantRestoreTests.NewBucket(machines) : "/backup")}");
        if (isBucket) BackupDefaultsTests.SaveKey(machines, 1);
        PrintedCommand[] advice = DamageBoth(machines, scene, file, slot);
        string printed = string.Concat(advice.TakeWhile(static command => command.Verb != "restore")
            .Select(it => scene.Follow(WithoutCatchUp(it))));
        // The operator is slow, so the backup goes on with the empty shard.
        Ambient.Sleep(20_000);
        PrintedCommand restore = AwaitLossAlone(machines).Commands[0];
        Assert.Matches(@"(?s)Applications get an error.*hexad restore --only-slots \S+ --merge --until end-of:\d", printed);
        Assert.Matches("(LAST|ONLY) COPY", machines.Type(1, "status", exitCode: 1));
        Assert.Contains(restore.Text, printed);
        string latest = Regex.Matches(machines.Type(1, "backup --list"), @" to (\d\S+)")[^1].Groups[1].Value;
        Assert.Contains("still lack", machines.Type(1, $"restore --only-missing --until {latest}"));
        scene.Follow(advice[2],
            value: name => Regex.Match(printed, name == Placeholder.Slots ? @"--only-slots (\S+)" : @"--until (\S+)").Groups[1].Value);
        scene.AssertWhole();
        Assert.Equal(2, scene.Findings(FindingCode.FilesSetAside).Length);
    });

    [Fact, Trait("stage", "soak")]
    public void When_both_copies_are_damaged_one_can_be_loaded_regardless_also_after_a_rotation() => Play(static machines =>
    {
        var scene = new TroubleScene(machines);
        PrintedCommand[] advice = DamageBoth(machines, scene, Data, 16383);
        string status = machines.Type(1, "status", exitCode: 1);
        Assert.True(status.EndsWith("\n2 problems", StringComparison.Ordinal), status);
        Assert.Contains("'hexad mend'", machines.Type(1, "recover", exitCode: 1));
        machines.Type(2, "rotate secrets");
        foreach (PrintedCommand command in advice[3..]) scene.Follow(command);
        machines.Type(1, "status --wait 60");
        Assert.Equal("70", machines.Type(1, "cli DBSIZE"));
        Assert.Contains("has no damaged files", machines.Type(1, "mend node-1 --start-empty", exitCode: 1));
    });

    [Fact]
    public void A_flipped_bit_in_the_name_of_a_command_costs_no_write() => Play(static machines =>
    {
        var scene = new TroubleScene(machines);
        NodeView[] shard = scene.ShardOf(CounterSlot);
        machines.Type(1, "cli DECR counter");
        machines.Type(1, "cli INCR counter");
        foreach (NodeView node in shard) machines.Reboot(MachineOf(node));
        foreach (StoredFile log in shard.Select(node => scene.FileOf(node, Data))) log.Flip(8 * log.Bytes.AsSpan().IndexOf("DECR"u8));
        Assert.Equal("0", CounterAfterLoad(machines, scene, shard));
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false, Traits = ["stage", "soak"])]
    public void Last_copies_without_a_manifest_load_each_write_once(bool isMissing) => Play(machines =>
    {
        var scene = new TroubleScene(machines);
        // The log of changes keeps the increment that the rewrite replaces.
        NodeView[] shard = scene.ShardOf(CounterSlot);
        machines.Type(1, "cli INCR counter");
        foreach (NodeView node in shard) scene.Keys.Call(KnownKeys.NodeOf(machines[MachineOf(node)], node.Port - 6380), "BGREWRITEAOF");
        Ambient.Sleep(2000);
        machines.Type(1, "cli INCR counter");
        foreach (NodeView node in shard) machines.Reboot(MachineOf(node));
        foreach (StoredFile manifest in shard.Select(node => scene.FileOf(node, ".manifest")))
        {
            Assert.True(manifest.Bytes.AsSpan().IndexOf("type h"u8) > 0);
            if (isMissing) manifest.Disk.Delete(manifest.Path);
            else manifest.Disk.Place(manifest.Path, "garbage"u8);
        }

        Assert.Equal("2", CounterAfterLoad(machines, scene, shard));
        scene.AssertWhole();
    });

    [Fact]
    public void When_both_copies_have_damaged_records_their_data_is_restored_from_what_is_set_aside() => Play(static machines =>
    {
        var scene = new TroubleScene(machines);
        PrintedCommand[] advice = DamageBoth(machines, scene, Records, 0);
        Assert.Contains("hexad restore DIRECTORY --only-slots", scene.Follow(advice[0]));
        string slots = AwaitLossAlone(machines).Commands[^1].Arguments[^1];
        string folder = scene.Findings(FindingCode.FilesSetAside)[0].Commands.Single().Arguments[0];
        scene.Follow(advice[1], value: name => name == Placeholder.Slots ? slots : folder);
        scene.AssertWhole();
    });

    [Fact, Trait("stage", "soak")]
    public void An_emptied_shard_is_a_problem_until_the_loss_of_all_its_slots_is_accepted() => Play(static machines =>
    {
        var scene = new TroubleScene(machines);
        foreach (PrintedCommand command in DamageBoth(machines, scene, Data, 16383)[..2]) scene.Follow(command);
        AwaitLossAlone(machines);
        Assert.Contains("await a restore", machines.Type(1, "cli --cluster backup 10.1.0.1:6380 /later", exitCode: 1));
        Assert.Contains("still lack", machines.Type(1, "restore /later --only-missing"));
        machines.Type(1, "mend slots --accept-loss 0", exitCode: 1);
        machines.Type(1, "mend slots --accept-loss 16383");
        PrintedCommand accept = AwaitLossAlone(machines).Commands[^1];
        Assert.EndsWith("-16382", accept.Arguments[^1]);
        scene.Follow(accept);
        machines.Type(2, "status --wait 10");
    });

    [Theory]
    [InlineData("--start-empty")]
    [InlineData("--load-anyway", Traits = ["stage", "soak"])]
    public void An_intact_file_that_cannot_be_run_stays_until_the_operator_chooses(string way) => Play(machines =>
    {
        var scene = new TroubleScene(machines);
        NodeView replica = scene.ShardOf(0)[1];
        machines.Type(MachineOf(replica), "service stop");
        StoredFile log = scene.FileOf(replica, Data);
        byte[] newer = [.. log.Bytes!, .. "*1\r\n$5\r\nNEWER\r\n"u8];
        log.Disk.Place(log.Path, [.. newer, .. Encoding.ASCII.GetBytes($"#SUM:{newer.Length:x}:{Core.Crc64.Of(newer):x16}\r\n")]);
        machines.Begin(MachineOf(replica), "service run");
        Ambient.Sleep(10_000);
        Assert.Empty(scene.Findings(FindingCode.FilesSetAside));
        scene.Follow(Assert.Single(scene.Findings(FindingCode.NodeFailing)).Commands.First(command => command.Arguments.Contains(way)));
        scene.AssertWhole();
    });

    [Fact]
    public void A_damaged_secret_does_not_spread_and_is_fetched_from_another_machine() => Play(static machines =>
    {
        var scene = new TroubleScene(machines);
        var secret = new StoredFile(machines[2].Disk, $"{Root}/secrets/bus-secret");
        secret.Flip(0);
        Assert.Contains("is damaged", machines.Type(2, "rotate secrets", exitCode: 1));
        machines.Type(4, $"join {machines.Type(2, "token")}");
        Assert.Equal(machines[1].Disk.Peek(secret.Path), machines[4].Disk.Peek(secret.Path));

        var certificate = new StoredFile(machines[2].Disk, $"{Root}/machine.pem");
        // The case of a letter in the signature, which leaves the certificate well-formed.
        int signature = certificate.Bytes.AsSpan().IndexOf("-----END"u8) - 30;
        certificate.Flip((8 * Array.FindIndex(certificate.Bytes!, signature, static letter => char.IsAsciiLetter((char)letter))) + 5);
        byte[] damaged = certificate.Bytes!;
        scene.Follow(Assert.Single(scene.Findings(FindingCode.DamagedSecret)).Commands.Single(), value: _ => machines.Type(1, "token"));
        Assert.Equal(machines[1].Disk.Peek(secret.Path), secret.Bytes);
        Assert.NotEqual(damaged, certificate.Bytes);
    });

    [Fact]
    public void A_sample_of_flipped_bits_loses_nothing()
    {
        using var tally = new StringWriter();
        Assert.True(new FlipTrial(tally).Play(count: 6, seed: 1), tally.ToString());
    }

    [Theory]
    [InlineData("/identity$", 3)]
    [InlineData("machine-key$", 1)]
    public void A_flipped_bit_in_what_identifies_a_machine_is_mended_or_named(string pattern, int count)
    {
        using var tally = new StringWriter();
        Assert.True(new FlipTrial(tally) { FilePattern = pattern }.Play(count, seed: 1), tally.ToString());
    }

    private static PrintedCommand WithoutCatchUp(PrintedCommand command) => command.Verb != "recover" ? command : command with
    {
        Arguments = [.. command.Arguments, "--no-catch-up"],
        Text = $"{command.Text} --no-catch-up",
    };

    private static PrintedFinding AwaitLossAlone(SimulatedMachines machines)
    {
        PrintedFinding[] Problems() => Array.FindAll(
            PrintedFinding.AllIn(machines.Type(1, "status --json", exitCode: 1)), static found => found.Severity > Severity.Note);

        ClusterTool.Polling.Until(() => Problems() is [{ Code: FindingCode.KeysLost }], 120_000, 2000);
        return Assert.Single(Problems());
    }

    private static string CounterAfterLoad(SimulatedMachines machines, TroubleScene scene, NodeView[] shard)
    {
        foreach (NodeView node in shard) machines.Type(MachineOf(node), "service start");
        Ambient.Sleep(15_000);
        foreach (PrintedCommand command in scene.Findings(FindingCode.DamagedCopy)[0].Commands[3..]) scene.Follow(command);
        machines.Type(1, "status --wait 60");
        return machines.Type(1, "cli GETDEL counter");
    }

    private static PrintedCommand[] DamageBoth(SimulatedMachines machines, TroubleScene scene, string file, int slot)
    {
        Damage(machines, scene, file, scene.ShardOf(slot));
        Ambient.Sleep(15_000);
        Assert.Empty(scene.Findings(FindingCode.FilesSetAside));
        PrintedFinding[] findings = scene.Findings(FindingCode.DamagedCopy);
        Assert.Equal(2, findings.Length);
        return findings[0].Commands;
    }

    // Returns the primary that has given its slots away.
    private static NodeView Shrink(SimulatedMachines machines, TroubleScene scene)
    {
        string[] primaries = [.. scene.Views().Where(static view => view.Slots.Count > 0).Select(static view => view.Id)];
        machines.Type(1, "scale --shards 2 --replicas 1 --force --yes");
        machines.Type(1, "status --wait");
        return scene.Views().Single(view => primaries.Contains(view.Id) && view is { IsSlave: false, Slots.Count: 0 });
    }

    // In a value if the file has one. The machines lose their power together.
    private static void Damage(SimulatedMachines machines, TroubleScene scene, string ending, params NodeView[] nodes)
    {
        int[] numbers = [.. nodes.Select(MachineOf).Distinct()];
        Array.ForEach(numbers, machines.Reboot);
        foreach (StoredFile file in nodes.Select(node => scene.FileOf(node, ending)))
            file.Flip(8 * (file.Bytes.AsSpan().IndexOf("balance"u8) is >= 0 and var value ? value : file.Bytes!.Length / 2));
        foreach (int number in numbers) machines.Type(number, "service start");
    }
}
