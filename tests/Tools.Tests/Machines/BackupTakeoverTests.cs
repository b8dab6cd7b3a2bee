using System;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Life;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

/// <summary>The backup moves to another machine or region. Machine 1 writes it first, and the machines 4 to 6 are a standby.</summary>
[Trait("length", "long")]
public sealed class BackupTakeoverTests
{
    private const string Switch = "cli --cluster switch 10.1.0.2:6379 10.1.0.4:6379 --cluster-yes";

    [Fact, Trait("stage", "soak")]
    public void Only_a_machine_that_can_upload_takes_a_stuck_backup_over_and_it_leaves_no_gap_and_no_reader() => Play(static machines =>
    {
        VirtualBucket bucket = FormRegion(machines, 1, "create", "east");
        machines.Type(1, "cli incr count");
        Ambient.Sleep(6000);
        bucket.CutOff.UnionWith([machines[1].Address, machines[2].Address]);
        machines.Type(1, "cli incr count");
        Ambient.Sleep(2000);
        long betweenMs = Ambient.UnixMs;
        Ambient.Sleep(2000);
        machines.Type(1, "cli incr count");

        AwaitFacts(machines, 3, static facts => facts.Contains("own:2") && !facts.Contains("own:1"));
        Assert.Contains("machine 10.1.0.3", machines.Type(3, "cli cluster facts copy manager-backup"));
        Assert.DoesNotContain("gap", machines.Type(3, $"restore --until {betweenMs} --pattern count --yes"));
        Assert.Equal("2", machines.Type(3, "cli get count"));
        Ambient.Sleep(20_000);
        Assert.DoesNotContain("own:1", machines.Type(3, "cli info changes facts"));
    });

    [Fact, Trait("stage", "soak")]
    public void A_successor_that_cannot_read_the_bucket_continues_from_what_the_nodes_were_told() => Play(static machines =>
    {
        VirtualBucket bucket = FormRegion(machines, 1, "create", "east");
        // The other nodes hear of the first upload.
        Ambient.Sleep(3000);
        machines[1].PowerFailure();
        Assert.True(Polling.Until(() => machines.Begin(2, "cli -e set count 1") is var set && set.WaitForExit(60_000) && set.ExitCode == 0,
            60_000, 2000));
        long betweenMs = Ambient.UnixMs + 1000;
        Ambient.Sleep(2000);
        machines.Type(2, "cli del count");
        VirtualTool move = machines.Begin(2, "backup s3://east/shop");
        Assert.True(Polling.Until(() => move.Output.Contains("Waiting until"), 120_000, 5), move.Output);
        bucket.Fault = BucketFault.Unavailable;
        Ambient.Sleep(68_000);
        bucket.Fault = BucketFault.None;
        Ambient.Sleep(12_000);
        Assert.DoesNotContain("gap", machines.Type(2, $"restore --until {betweenMs} --only-missing"));
        Assert.Equal("1", machines.Type(2, "cli get count"));
    });

    [Theory]
    [InlineData("off")]
    [InlineData("/var/lib/hexad/other")]
    public void A_backup_gets_no_write_after_the_command_that_ends_it(string target) => Play(machines =>
    {
        TheftTests.FormSingleShard(machines);
        machines.Type(1, "backup /var/lib/hexad/old");
        Assert.DoesNotContain("may get writes", machines.Type(2, $"backup {target} --replace"));
        machines.Type(2, "cli -e flushall");
        Ambient.Sleep(6000);
        Assert.Contains("[OK] 3 keys", machines.Type(1, "backup --check /var/lib/hexad/old"));

        machines.Type(3, "backup /var/lib/hexad/last --replace");
        machines.Type(3, "service stop");
        Assert.Contains("may get writes until 10.1.0.3", machines.Type(2, $"backup {target} --replace"));
    });

    [Fact]
    [Tries(LossCode.HistoryNotRead)]
    public void A_successor_reports_a_gap_if_the_nodes_no_longer_have_the_changes() => Play(static machines =>
    {
        FormRegion(machines, 1, "create", "east");
        machines.Type(1, "backup off");
        Ambient.Sleep(6000);
        FormerRegionTests.LoseBackup(machines, 1);
        Ambient.Sleep(2000);
        string? oldest = Oldest();
        new LossTrial(machines, 1, $"changes purge {Ambient.UnixMs - 500}", LossCode.HistoryNotRead, "--accept-gap")
        {
            IsUnchanged = () => Assert.Equal(oldest, Oldest()),
        }.RefuseAndFollow();
        Assert.NotEqual(oldest, Oldest());
        machines.Type(2, "backup s3://east/shop");
        Assert.Matches("(?s)has a gap.*1 are equal", machines.Type(2, "restore --pattern count --dry-run"));

        string? Oldest() => InfoText.Field(machines.Type(1, "cli -e info changes"), "changes_oldest_position");
    });

    [Fact]
    public void A_successor_leaves_the_nodes_their_room_and_reports_the_gap() => Play(static machines =>
    {
        FormRegion(machines, 1, "create", "east");
        machines.Type(1, "backup off");
        Ambient.Sleep(6000);
        machines.Type(1, $"cli set large {new string('x', 1_500_000)}");
        Ambient.Sleep(2000);
        machines[2].Disk.CapacityBytes = machines[2].Disk.UsedBytes + 2_500_000;
        machines.Type(2, "backup s3://east/shop");
        Assert.Matches("(?s)has a gap.*1 are equal", machines.Type(1, "restore --pattern large --dry-run"));
    });

    [Fact]
    public void A_successor_without_the_reserve_leaves_no_gap_for_a_small_part_of_its_free_space() => Play(static machines =>
    {
        FormRegion(machines, 1, "create", "east");
        for (int i = 0; i < 5; i++) machines.Type(1, $"cli set large {new string('x', 1_100_000)}");
        machines.Type(1, "backup off");
        Ambient.Sleep(6000);
        machines.Type(1, $"cli set large {new string('y', 1_100_000)}");
        Ambient.Sleep(2000);
        machines[2].Disk.CapacityBytes = machines[2].Disk.UsedBytes + 12_000_000;
        machines.Type(2, "backup s3://east/shop");
        Assert.DoesNotContain("gap", machines.Type(1, "backup --list"));
    });

    [Fact]
    public void A_backup_that_goes_on_under_another_name_leaves_no_reader_behind() => Play(static machines =>
    {
        FormRegion(machines, 1, "create", "east");
        string info = machines.Type(1, "cli info changes");
        string read = $"xread streams {InfoText.Field(info, "changes_stream")} {InfoText.Field(info, "changes_newest_position")}";
        machines.Type(1, $"cli -p 6380 --name hexad-backup:former-pod {read}");
        Assert.Contains("former-pod", machines.Type(1, "cli -p 6380 info changes"));
        Ambient.Sleep(15_000);
        Assert.DoesNotContain("former-pod", machines.Type(1, "cli -p 6380 info changes"));
    });

    [Fact, Trait("stage", "soak")]
    public void After_a_switch_the_old_side_is_quiet_checks_its_login_and_leads_a_restore_to_the_new_side() => Play(static machines =>
    {
        VirtualBucket east = FormRegion(machines, 1, "create", "east");
        FormRegion(machines, 4, $"create --standby-of {machines.Type(1, "token")}", "west");
        Ambient.Sleep(15_000);
        Assert.Matches("(?s)If that was promoted.*s3://west/shop", machines.Type(1, "restore s3://east/shop --pattern x --dry-run"));
        Assert.DoesNotContain("promoted", machines.Type(1, "restore --pattern x --dry-run"));

        machines.Type(1, Switch);
        machines.Type(4, "status --wait 60");
        machines.Type(1, "status --wait 10");
        Assert.Matches("(?s)facts_role:following.*facts_backup_restorable_until_ms", machines.Type(1, "cli info facts"));
        Ambient.Sleep(4000);
        Assert.Matches("(?s)ends with a switch.*west backs up to s3://west/shop.*key is [0-9a-f]{16}",
            machines.Type(1, $"cli --cluster backup-check s3://east/shop --cluster-list --cluster-key-file {Root}/secrets/backup.key"));

        east.AccessKeys.Clear();
        Ambient.Sleep(65_000);
        Assert.Matches("could not upload.*InvalidAccessKeyId", machines.Type(2, "status", exitCode: 1));
        east.AccessKeys.Add("operator");
        machines.Type(2, "status --wait 10");
    });

    [Fact, Trait("stage", "soak")]
    public void A_backup_that_was_lost_just_now_stops_a_switch_before_the_seal() => Play(static machines =>
    {
        FormRegion(machines, 1, "create", "east");
        FormRegion(machines, 4, $"create --standby-of {machines.Type(1, "token")}", "west");
        string info = machines.Type(1, "cli info changes");
        string place = $"{InfoText.Field(info, "changes_stream")} {InfoText.Field(info, "changes_newest_position")}";
        machines.Type(1, $"cli -p 6380 -e xchanges stored lost {place} 0 0");
        machines.Type(1, "cli incr count");
        Ambient.Sleep(6000);
        Assert.Matches("(?s)backups lack changes.*lost.*Nothing was changed", machines.Type(1, Switch, exitCode: 1));
        Assert.Equal("2", machines.Type(1, "cli incr count"));
    });

    private static VirtualBucket FormRegion(SimulatedMachines machines, int first, string init, string name)
    {
        VirtualBucket bucket = machines.World.Buckets.Create(name, "operator");
        Ambient.SetVariable("AWS_ACCESS_KEY_ID", "operator");
        Ambient.SetVariable("AWS_SECRET_ACCESS_KEY", "secret");
        machines.Type(first, init);
        for (int number = first + 1; number < first + 3; number++) machines.Type(number, $"join {machines.Type(first, "token")}");
        machines.Type(first, $"regions --name {name}");
        machines.Type(first, "status --wait 60");
        machines.Type(first, $"backup s3://{name}/shop");
        return bucket;
    }

    private static void AwaitFacts(SimulatedMachines machines, int number, Func<string, bool> holds)
    {
        string facts = "";
        Assert.True(Polling.Until(() => holds(facts = machines.Type(number, "cli info facts")), 180_000, 5000), facts);
    }
}
