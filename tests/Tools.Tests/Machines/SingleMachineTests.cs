using System;
using System.Linq;
using System.Text.RegularExpressions;
using Hexad.Client;
using Hexad.Life;
using Hexad.Machines;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

/// <summary><c>hexad create</c> on one machine, and its way to three.</summary>
[Trait("length", "long")]
public sealed class SingleMachineTests
{
    [Fact]
    public void It_serves_at_once_and_is_ok_only_with_a_backup_on_other_storage() => Play(static machines =>
    {
        Assert.Contains("only one copy", machines.Type(1, "create"));
        Assert.Equal("OK", machines.Type(1, "cli -e set key 1"));
        Assert.Matches("(?s)Risk: This machine has the only copy.*so is all data.*1 problem$", machines.Type(1, "status --wait 5", 1));
        machines[1].Disk.MakeFolder("/mnt/other");
        machines.Type(1, "backup /var/lib/hexad/history");
        Assert.Contains("on the same disk", machines.Type(1, "status --wait 5", exitCode: 1));
        machines.Type(1, "backup /mnt/other/history --replace");
        Assert.Matches("(?s)Note: This machine has the only copy.*last few seconds.*OK$", machines.Type(1, "status --wait"));
        machines.Type(1, "status --strict");
        Assert.Equal(200, Deployment.Probe("10.1.0.1", "synced"));
    });

    [Fact]
    public void The_first_machine_of_several_shards_tells_its_clients_that_it_waits() => Play(static machines =>
    {
        machines.Type(1, "create --sharded --nodes 1");
        Ambient.Sleep(2000);
        Assert.Contains("CLUSTERDOWN The cluster waits for 'hexad join' on 2 more machines.", machines.Type(1, "cli -e ping", exitCode: 1));
    });

    [Fact]
    public void The_verbs_work_on_it() => Play(static machines =>
    {
        machines[1].Disk.MakeFolder("/mnt/other");
        machines.Type(1, "create --backup /mnt/other/history");
        machines.Type(1, "status --wait");
        machines.Type(1, "cli -e set key 1");
        string[] commands =
        [
            "add-user web", "connect redis-py", "clients --plain on", "scale", "scale --node-memory 1gb", "rotate secrets",
            "rotate password", "rotate password --finish", "manager", "changes", "operations", "regions", "backup --now", "backup --check",
            "service check", "service restart", "recover", "cli -e flushall", "restore --before-flush",
        ];
        foreach (string command in commands) machines.Type(1, command);
        machines.Reboot(1);
        machines.Type(1, "service start");
        machines.Type(1, "status --wait");
        Assert.Equal("1", machines.Type(1, "cli get key"));
        Assert.Contains("three machines", machines.Type(1, "scale --replicas 2", exitCode: 1));
    });

    [Fact]
    public void The_verbs_of_a_single_shard_speak_of_no_slots_or_positions() => Play(static machines =>
    {
        FormTwo(machines);
        machines[2].Disk.MakeFolder("/mnt/other");
        string[] commands =
            ["backup /mnt/other/history", "cli -e flushall", "restore --before-flush --merge", "backup --list", "status --wait", "scale"];
        Assert.All(commands, command => Assert.DoesNotMatch("(?i)slot|position", machines.Type(2, command)));
        machines[1].PowerFailure();
        Ambient.Sleep(10_000);
        Assert.DoesNotMatch("(?i)slot|position", machines.Type(2, "recover --catch-up --yes"));
    });

    [Fact]
    public void The_printed_restore_opens_the_slots_of_a_machine_whose_files_were_damaged() => Play(static machines =>
    {
        machines.Type(1, "create --backup /var/backups/hexad/shop");
        machines.Type(1, "cli -e set key balance");
        Ambient.Sleep(20_000);
        machines.Reboot(1);
        string folder = $"{Root}/node-1/appendonlydir";
        string file = $"{folder}/{machines[1].Disk.List(folder).Order().Last(static name => name.EndsWith(".incr.aof"))}";
        byte[] bytes = [.. machines[1].Disk.Peek(file)!];
        bytes[bytes.AsSpan().IndexOf("balance"u8)] ^= 1;
        machines[1].Disk.Place(file, bytes);
        machines.Begin(1, "service start");
        Ambient.Sleep(15_000);
        machines.Type(1, "mend node-1 --start-empty");
        string printed = machines.Type(1, "recover --yes --no-catch-up");
        machines.Type(1, Regex.Match(printed, "hexad (restore --only-slots .*)").Groups[1].Value);
        Assert.Equal("balance", machines.Type(1, "cli -e get key"));
    });

    [Fact]
    public void The_second_machine_has_a_copy_and_no_vote() => Play(static machines =>
    {
        FormTwo(machines);
        Assert.Contains("only 10.1.0.1 votes", machines.Type(2, "status --wait"));
        Assert.Equal("1", machines.Type(2, "cli get key"));
        machines[2].PowerFailure();
        Assert.Equal("OK", machines.Type(1, "cli -e set key 2"));
        Assert.Equal("OK", machines.Type(1, "cli -e config set timeout 100"));
        machines.Type(1, "service restart --yes");
        Assert.Equal("2", machines.Type(1, "cli get key"));
        Assert.DoesNotContain("copies are replaced", machines.Type(1, "status --wait 10", exitCode: 1));
        machines.Type(1, "drain 10.1.0.2 --lost");
        Assert.Contains("has the only copy", machines.Type(1, "status --wait 10", exitCode: 1));
    });

    [Fact]
    public void Status_promises_the_second_copy_only_while_that_is_current() => Play(static machines =>
    {
        const string Promise = "the other has the data";
        FormTwo(machines);
        Assert.Contains(Promise, machines.Type(1, "status --wait"));
        machines[2].PowerFailure();
        Assert.Equal("OK", machines.Type(1, "cli -e set key 2"));
        string status = machines.Type(1, "status", exitCode: 1);
        Assert.DoesNotContain(Promise, status);
        Assert.Contains("acknowledged writes may be lost", status);
    });

    [Fact]
    public void Each_of_two_machines_restarts_and_the_second_can_leave() => Play(static machines =>
    {
        FormTwo(machines);
        foreach (int number in (int[])[1, 2, 1])
        {
            machines.Type(number, number == 1 ? "service restart --yes" : "service restart");
            machines.Type(number, "cli -e incr key");
            Assert.Contains("only 10.1.0.1 votes", machines.Type(number, "status --wait"));
        }

        Assert.Contains("has a vote", machines.Type(2, "drain 10.1.0.1", exitCode: 1));
        machines.Type(1, "drain 10.1.0.2");
        Assert.Equal("5", machines.Type(1, "cli -e incr key"));
    });

    [Fact]
    public void After_the_loss_of_the_first_of_two_recover_goes_on() => Play(static machines =>
    {
        FormTwo(machines);
        machines[1].PowerFailure();
        Ambient.Sleep(20_000);
        Assert.Contains("hexad recover", machines.Type(2, "status", exitCode: 1));
        machines.Type(2, "recover --catch-up --yes");
        machines.Type(2, "drain 10.1.0.1 --lost");
        Assert.Equal("2", machines.Type(2, "cli -e incr key"));
        foreach (int number in (int[])[3, 4]) machines.Type(number, $"join {machines.Type(2, "token")}");
        Assert.Contains("on 2 of 3 copies", machines.Type(4, "status --wait"));
    });

    [Fact]
    public void With_three_machines_any_one_may_fail_and_three_copies_stay_the_goal() => Play(static machines =>
    {
        FormTwo(machines);
        Assert.Contains("needs three machines", machines.Type(3, $"join {machines.Type(1, "token")} --successor-of 10.1.0.1", 1));
        machines.Join(3);
        Assert.Contains("on 2 of 3 copies", machines.Type(3, "status --wait"));
        machines[1].PowerFailure();
        Ambient.Sleep(5000);
        Assert.Equal("2", machines.Type(2, "cli -e incr key"));
        Assert.Equal("OK", machines.Type(3, "cli -e config set timeout 100"));
        Assert.Contains("fewer than 3 machines", machines.Type(2, "drain 10.1.0.1 --lost", exitCode: 1));
    });

    [Fact]
    public void Its_backup_rebuilds_it_on_one_machine() => Play(static machines =>
    {
        machines.World.Buckets.Create("backups", "operator");
        Ambient.SetVariable("AWS_ACCESS_KEY_ID", "operator");
        Ambient.SetVariable("AWS_SECRET_ACCESS_KEY", "secret");
        machines.Type(1, "create --backup s3://backups/shop");
        machines.Type(1, "cli -e set key 1");
        machines.Type(1, "status --wait");
        Ambient.Sleep(20_000);
        machines[2].Disk.Place("/key", machines[1].Disk.Peek($"{Root}/secrets/{BackupTarget.KeySecret}"));
        machines[1].PowerFailure();
        Assert.Contains("Writes: accepted", machines.Type(2, "create --from-backup s3://backups/shop --key-file /key"));
        Assert.Equal("2", machines.Type(2, "cli -e incr key"));
        Assert.Equal(machines.FileOn(1, "secrets/password"), machines.FileOn(2, "secrets/password"));
    });

    private static void FormTwo(SimulatedMachines machines)
    {
        machines.Type(1, "create");
        machines.Type(1, "cli -e set key 1");
        Assert.Contains("second copy", machines.Join(2));
        machines.Type(1, "status --wait");
    }
}
