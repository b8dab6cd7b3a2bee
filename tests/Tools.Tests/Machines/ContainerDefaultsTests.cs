using System;
using System.IO;
using System.Text.RegularExpressions;
using Hexad.Client;
using Hexad.Life;
using Hexad.Machines;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>Neither a container nor a hook accepts a loss that its options do not name.</summary>
[Trait("length", "long")]
public sealed class ContainerDefaultsTests
{
    private const string Bucket = "s3://backups/shop", Folder = "/backups";

    [Theory]
    [InlineData("--backup s3://backups/shpo", "no backup to restore in s3://backups/shpo")]
    [InlineData("--backup off", "needs a backup")]
    public void A_container_that_is_told_to_restore_never_begins_without_data(string wrong, string reason) => Play(1, pods =>
    {
        WriteAndLoseTheVolume(pods, "1");
        pods.Deployment.Options.Clear();
        pods.Deployment.Options.AddRange(["--existing-backup", "restore", .. wrong.Split(' ')]);
        AssertWaits(pods, reason);
        pods.Deployment.Options[^1] = Bucket;
        pods.StartAll();
        Assert.Equal("1", pods.Type(0, "cli get key"));
    });

    [Fact]
    public void A_container_waits_for_the_end_of_a_service_that_was_killed() => Play(1, static pods =>
    {
        pods.StartAll();
        pods.Stop(0);
        _ = new VirtualTool(pods.Machines.World, HoldLock) { Machine = pods[0] };
        Ambient.Sleep(100);
        Assert.False(pods.Start(0).WaitForExit(3000), pods.Log(0));
        pods.AwaitReady(0);

        int HoldLock(Stream _)
        {
            using Stream held = ServiceLock.Acquire(new MachineDirectory(MachineDirectory.ContainerPath));
            Ambient.Sleep(2000);
            return 0;
        }
    });

    [Fact]
    public void A_container_with_data_starts_despite_an_unknown_variable_and_reports_it() => Play(1, static pods =>
    {
        pods.StartAll();
        pods.Stop(0);
        pods.Deployment.Variables["HEXAD_PEER"] = "other";
        pods.StartAll();
        VirtualTool status = pods.Machines.World.StartHexad(pods[0], ["status"], Stream.Null);
        Assert.True(status.WaitForExit(60_000));
        Assert.Contains("HEXAD_PEER is no option", status.Output);
    });

    [Fact]
    public void A_choice_to_begin_empty_counts_once() => Play(1, static pods =>
    {
        WriteAndLoseTheVolume(pods, "1");
        pods.Deployment.Options.AddRange(["--existing-backup", "ignore"]);
        for (int number = 1; number <= 2; number++)
        {
            WriteAndLoseTheVolume(pods, "2");
            string log = AssertWaits(pods, "has had --existing-backup=ignore already");
            pods.Deployment.Options.RemoveRange(4, pods.Deployment.Options.Count - 4);
            pods.Deployment.Options.AddRange(Regex.Match(log, @"--repeat-choice \d+").Value.Split(' '));
            Assert.Equal($"{number}", pods.Deployment.Options[^1]);
        }

        pods.StartAll();
        Assert.Equal("0", pods.Type(0, "cli dbsize"));
    });

    [Fact]
    public void A_time_that_stays_in_the_options_is_not_restored_again() => Play(1, static pods =>
    {
        long unixMs = WriteAndLoseTheVolume(pods, "1");
        pods.Deployment.Options.AddRange(["--existing-backup", "restore", "--restore-until", $"{unixMs}"]);
        WriteAndLoseTheVolume(pods, "2");
        AssertWaits(pods, "give only --existing-backup restore");
        pods.Deployment.Options.RemoveRange(4, 2);
        pods.Start(0);
        pods.AwaitLog(0, "one of several backups");
        pods.Deployment.Options.AddRange(["--restore-from", Regex.Match(pods.Log(0), $"{Bucket}/[0-9a-f]{{16}}").Value]);
        Ambient.Sleep(1000);
        pods.StartAll();
        Assert.Equal("2", pods.Type(0, "cli get key"));
    });

    [Fact]
    public void A_used_choice_is_also_noted_in_a_directory() => Play(1, static pods =>
    {
        pods.Deployment.Options.Clear();
        pods.Deployment.Options.AddRange(["--backup", Folder, "--existing-backup", "ignore"]);
        pods.StartAll();
        Ambient.Sleep(20_000);
        pods.Type(0, "backup --check");
        pods.Stop(0);
        pods[0].Disk.RenameFolder("/data", "/lost");
        AssertWaits(pods, $"newer data to {Folder}");
    });

    [Fact]
    public void A_mounted_key_counts_as_saved_and_a_changed_address_replaces_the_backup() => Play(1, static pods =>
    {
        pods.StartAll();
        pods.Type(0, "status --strict --wait 60");
        // As in a cluster of an earlier release.
        pods.Type(0, "cli -e -p 6380 cluster facts amend del manager-saved-keys");
        pods.Type(0, "status --strict");
        SimulatedMachines.AssertExit(0, pods.Deployment.StartHook("--backup", $"{Bucket}-2"));
        Assert.Contains($"Backup:   {Bucket}-2", pods.Type(0, "status --strict --wait 60"));
    });

    [Fact]
    public void A_hook_drains_no_history_away_and_prints_the_command_of_helm() => Play(4, static pods =>
    {
        pods.StartAll();
        pods.Type(0, "status --wait");
        pods.Type(3, $"backup {Bucket}");
        pods.Machines.World.Buckets["backups"].Fault = BucketFault.Unavailable;
        pods.Type(0, "cli -e set key 1");
        Ambient.Sleep(3000);
        pods.Deployment.Size = 3;
        string[] hook = ["--before-update", "--wait", "0"];
        Assert.EndsWith("--wait 0 --accept-gap", SimulatedMachines.AssertExit(1, pods.Deployment.StartHook(hook)));
        Assert.EndsWith($"hexad apply --peers {pods.Deployment.Peers} --yes --accept-gap",
            pods.Type(0, $"apply --peers {pods.Deployment.Peers} --yes", exitCode: 1));
        Assert.EndsWith("helm upgrade db CHART --namespace shop VALUES --set 'hookFlags={--accept-gap}'",
            SimulatedMachines.AssertExit(1, pods.Deployment.StartHook([.. hook, "--helm-release", "shop/db"])));
        Assert.Contains("Keep its directory", SimulatedMachines.AssertExit(0, pods.Deployment.StartHook([.. hook, "--accept-gap"])));
    });

    [Fact]
    public void A_container_with_too_little_memory_waits_until_it_is_told_to_join() => Play(3, static pods =>
    {
        pods.Deployment.Options.Clear();
        pods.Deployment.Options.AddRange(["--node-memory", "256mb"]);
        pods.StartAll();
        pods.Type(0, "status --wait");
        pods.Type(0, "cli -e config set maxmemory 2gb");
        pods.Deployment.Size = 4;
        for (int ordinal = 0; ordinal < 3; ordinal++) pods.Deployment.Mount(pods[ordinal]);
        pods[3].MemoryBytes = 1L << 30;
        Assert.Matches("hexad run .* --yes", AssertWaits(pods, "To accept that", ordinal: 3));
        pods.Deployment.Options.Add("--yes");
        pods.StartAll();
    });

    private static void Play(int size, Action<SimulatedContainers> story) => SimulatedMachines.Play(machines =>
    {
        var pods = new SimulatedContainers(machines, size);
        machines.World.Buckets.Create("backups", "operator");
        pods.Deployment.Secrets["AWS_ACCESS_KEY_ID"] = "operator";
        pods.Deployment.Secrets["AWS_SECRET_ACCESS_KEY"] = "secret";
        pods.Deployment.Secrets["backup.key"] = new string('a', 64);
        pods.Deployment.Options.AddRange(["--backup", Bucket]);
        story(pods);
    });

    // Returns a time that the backup covers.
    private static long WriteAndLoseTheVolume(SimulatedContainers pods, string value)
    {
        pods.StartAll();
        pods.Type(0, $"cli -e set key {value}");
        Ambient.Sleep(10_000);
        long unixMs = Ambient.UnixMs - 1000;
        pods.Type(0, "backup --now");
        Ambient.Sleep(20_000);
        pods.LoseVolume(0);
        return unixMs;
    }

    // Returns the log.
    private static string AssertWaits(SimulatedContainers pods, string reason, int ordinal = 0)
    {
        pods.Start(ordinal);
        pods.AwaitLog(ordinal, reason);
        Ambient.Sleep(15_000);
        Assert.NotEqual(200, pods.Probe(ordinal));
        pods.Stop(ordinal);
        return pods.Log(ordinal);
    }
}
