using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using System.Text.RegularExpressions;
using Hexad.Backup;
using Hexad.Client;
using Hexad.Life;
using Xunit;
using Hardware = Hexad.Simulator.Virtual.Machine;

namespace Hexad.Tools.Tests;

/// <summary><c>hexad run</c> under a platform that changes addresses and loses volumes.</summary>
[Trait("length", "long")]
public sealed class ContainerTests
{
    private const string Bucket = "s3://backups/shop";
    private const string Folder = "/history", Index = $"{Folder}/history.txt";

    [Fact]
    public void Three_admit_clients_only_together_and_no_log_has_a_secret() => Play(3, static pods =>
    {
        pods.Deployment.Secrets["password"] = "a \"quoted\" #word";
        pods.Start(0);
        pods.Start(1);
        pods.AwaitLog(0, "hexad-2.hexad does not answer");
        Assert.Equal((200, 503), (pods.Probe(0, "live"), pods.Probe(0)));
        Assert.Contains("in no cluster yet", pods.Type(1, "status", exitCode: 1));
        pods.Start(2);
        pods.AwaitLog(0, "forms a new cluster");
        pods[2].PowerFailure();
        Ambient.Sleep(20_000);
        Assert.Equal((200, 503), (pods.Probe(0, "live"), pods.Probe(0)));
        Assert.Contains("Connection refused", pods.Type(0, "cli set key 1", exitCode: 1));
        Assert.Contains("waits for hexad-2.hexad", pods.Type(0, "status", exitCode: 1));
        pods.StartAll();
        Assert.Matches("(?s)CONTAINER.*hexad-2.hexad.*on 2 of 3 copies", pods.Type(1, "status --wait"));
        Assert.Contains("hexad-1.hexad", pods.Type(2, "connect redis-py"));
        Assert.Contains("hexad-1.hexad+", pods.Type(2, "token"));
        Assert.Contains("a \"quoted\" #word", pods.Type(2, "connect --show-password"));
        Assert.DoesNotMatch("quoted|0123456789abc|hexad:[0-9a-f]{8}:", pods.AllLogs);
    });

    [Fact]
    public void All_return_at_each_others_addresses_with_stale_names() => Play(3, static pods =>
    {
        pods.StartAll();
        pods.Type(0, "cli -e set key 1");
        int[] all = [0, 1, 2];
        foreach (int ordinal in all) pods[ordinal].PowerFailure();
        pods.Machines.World.World.Move([(pods[0], pods[1].Address), (pods[1], pods[2].Address), (pods[2], "10.2.0.9")]);
        pods.Deployment.StaleMs = 30_000;
        pods.StartAll();
        pods.Type(2, "status --wait");
        Assert.Equal("2", pods.Type(1, "cli -e incr key"));
    });

    // With the second seed, a new replica is in sync before regular gossip has named it to the other.
    [Theory]
    [InlineData(1UL)]
    [InlineData(10378021UL)]
    public void Each_loses_its_volume_and_an_old_one_returns(ulong seed) => Play(3, static pods =>
    {
        pods.StartAll();
        pods.Type(0, "cli -e set key 1");
        Hardware[] old = Array.ConvertAll([0, 1, 2], ordinal =>
        {
            Hardware lost = pods.LoseVolume(ordinal);
            pods.Start(ordinal);
            pods.AwaitReady(ordinal);
            return lost;
        });
        Assert.Equal("2", pods.Type(0, "cli -e incr key"));
        pods.Type(0, "status --wait");

        pods.Machines.World.World.Move([(old[2], "10.2.0.9")]);
        VirtualTool returned = pods.Deployment.Start(old[2], 2);
        pods.Machines.World.World.Names.Set("hexad-2.hexad", pods[2].Address);
        OperationFaults.Until(() => pods.AllLogs.Contains("Stop one of the two"));
        Assert.Null(returned.ExitCode);
        pods.Type(0, "status");
    }, seed);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void After_the_loss_of_two_volumes_only_recover_goes_on(bool swapAddresses) => Play(3, pods =>
    {
        pods.StartAll();
        pods.Type(0, "cli -e set key 1");
        Ambient.Sleep(2000);
        var (first, second) = (pods.LoseVolume(0), pods.LoseVolume(1));
        if (swapAddresses)
        {
            pods.Machines.World.World.Move(
                [(pods[0], second.Address), (pods[1], first.Address), (first, "10.3.0.1"), (second, "10.3.0.2")]);
        }

        pods.Start(0);
        pods.Start(1);
        pods.AwaitLog(0, "hexad recover");
        pods.Type(2, "recover --catch-up --yes");
        pods.AwaitReady(0, 1, 2);
        pods.Type(0, "status --wait");
        Assert.Equal("2", pods.Type(0, "cli -e incr key"));
    });

    [Fact]
    public void One_grows_to_three_and_five_and_shrinks_to_three() => Play(1, static pods =>
    {
        GiveBucket(pods);
        pods.StartAll();
        pods.Type(0, "cli -e set key 1");
        Assert.Contains(Bucket, AwaitStatus(pods));
        pods.Deployment.Size = 3;
        pods.Start(1);
        pods.AwaitLog(1, "does not have hexad-1.hexad yet");
        pods.StartAll();
        pods.Deployment.Size = 5;
        pods.StartAll();
        pods.Type(4, "status --wait");

        pods.Deployment.Size = 2;
        Assert.Contains("keeps at least as many", Hook(pods, 1, "--wait", "0"));
        pods.Deployment.Size = 3;
        Hook(pods, 0, "--before-update");
        pods.AwaitLog(4, "stays idle");
        Assert.DoesNotMatch("hexad-3.hexad\n", pods.Type(0, "status --wait"));
        pods.Deployment.Size = 4;
        Hook(pods, 0, "--before-update");
        pods.StartAll();
        Assert.Matches($"(?s)hexad-3.hexad.*{Bucket}", pods.Type(3, "status --wait"));
        Assert.Equal("2", pods.Type(3, "cli -e --user default --pass first --no-auth-warning incr key"));
    });

    [Fact]
    public void A_new_cluster_waits_for_a_choice_if_its_bucket_has_a_backup() => Play(1, static pods =>
    {
        BackUpAKeyAndLoseTheVolume(pods);
        pods.Start(0);
        pods.AwaitLog(0, "--existing-backup restore");
        pods.Stop(0);
        pods.Deployment.Options.AddRange(["--existing-backup", "restore"]);
        pods.StartAll();
        Assert.Equal("2", pods.Type(0, "cli -e incr key"));
        Assert.Contains($"Backup:   {Bucket}", AwaitStatus(pods));

        // The bucket now has the backups of both clusters.
        string newer = pods.Type(0, "backup --list").Split(' ')[0];
        Ambient.Sleep(20_000);
        long beforeMs = Ambient.UnixMs;
        Ambient.Sleep(1000);
        pods.Type(0, "cli -e incr key");
        Ambient.Sleep(20_000);
        pods.LoseVolume(0);
        pods.Start(0);
        pods.AwaitLog(0, "--restore-from");
        pods.Deployment.Options.AddRange(["--restore-from", newer, "--restore-until", $"{beforeMs}"]);
        Ambient.Sleep(1000);
        pods.StartAll();
        Assert.Equal("2", pods.Type(0, "cli get key"));
    });

    [Theory]
    [InlineData("--existing-backup restore")]
    [InlineData("--restore-until 1")]
    public void A_standby_that_is_told_to_restore_waits_for_a_choice(string option) => Play(1, pods =>
    {
        pods.Deployment.Options.AddRange([.. option.Split(' '), "--standby-of", "/run/secrets/standby-token"]);
        pods.Start(0);
        pods.AwaitLog(0, $"either {option.Split(' ')[0]} or --standby-of");
    });

    [Fact]
    public void A_promoted_standby_that_loses_all_volumes_offers_its_backup() => Play(1, static pods =>
    {
        BackUpAKeyAndLoseTheVolume(pods);
        List<string> options = pods.Deployment.Options;
        options.AddRange(["--standby-of", "token-of-a-lost-region"]);
        pods.Start(0);
        pods.AwaitLog(0, "--existing-backup restore, and without --standby-of");
        pods.Stop(0);
        (options[^2], options[^1]) = ("--existing-backup", "restore");
        pods.StartAll();
        Assert.Equal("1", pods.Type(0, "cli get key"));
    });

    [Theory]
    [InlineData("--standby-of no-token", "not a whole token")]
    [InlineData("--existing-backup restore", "no backup to restore")]
    public void A_backup_directory_with_only_an_id_has_no_backup(string option, string expected) => Play(1, pods =>
    {
        pods[0].Disk.MakeFolder(Folder);
        pods[0].Disk.Place(Index, Encoding.UTF8.GetBytes($"{new HistoryIndex([]) { Id = "0123456789abcdef" }}"));
        pods.Deployment.Options.AddRange(["--backup", Folder, .. option.Split(' ')]);
        pods.Start(0);
        pods.AwaitLog(0, expected);
    });

    [Fact]
    public void A_snapshot_alone_is_not_passed_over() => Play(1, static pods =>
    {
        pods[0].Disk.MakeFolder($"{Folder}/snapshot-00000001");
        pods[0].Disk.Place($"{Folder}/snapshot-00000001/nodes.json", "[]"u8.ToArray());
        pods.Deployment.Options.AddRange(["--backup", Folder]);
        pods.Start(0);
        pods.AwaitLog(0, $"{Folder} has a backup");
    });

    [Theory]
    [InlineData("--standby-of no-token", 0)]
    [InlineData("--standby-of no-token", 20)]
    [InlineData("--zone a", 0)]
    public void A_backup_directory_that_has_lost_its_files_is_not_passed_over(string option, int cutBytes) => Play(1, pods =>
    {
        pods.Deployment.Options.AddRange(["--backup", Folder]);
        pods.StartAll();
        Ambient.Sleep(20_000);
        byte[] index = pods[0].Disk.Peek(Index)!;
        pods.LoseVolume(0);
        pods[0].Disk.MakeFolder(Folder);
        pods[0].Disk.Place(Index, index.AsSpan(..^cutBytes));
        pods.Deployment.Options.AddRange(option.Split(' '));
        pods.Start(0);
        pods.AwaitLog(0, $"{Folder} has a backup");
    });

    [Fact]
    public void The_advice_for_a_spare_that_outlives_all_copies_restores_a_backup_that_no_option_names() => Play(3, static pods =>
    {
        GiveBucket(pods);
        pods.StartAll();
        pods.Type(0, "cli -e set key 1");
        AwaitStatus(pods);
        List<string> options = pods.Deployment.Options;
        options.RemoveRange(options.Count - 2, count: 2);
        pods.Deployment.Size = 4;
        pods.StartAll();
        Ambient.Sleep(20_000);
        for (int ordinal = 0; ordinal < 3; ordinal++) pods.LoseVolume(ordinal);
        Ambient.Sleep(20_000);
        string advice = Regex.Match(pods.Type(3, "recover --dry-run", exitCode: 1), @"use\s+(--existing-backup[^.]*?)\s+instead")
            .Groups[1].Value;
        pods.LoseVolume(3);
        options.AddRange(Regex.Split(advice.Replace("BACKUP", Bucket), @"\s+"));
        pods.StartAll();
        Assert.Equal("1", pods.Type(0, "cli get key"));
    });

    [Theory]
    [InlineData("--backup s3://backups/new")]
    [InlineData("--backup off")]
    [InlineData("--existing-backup ignore")]
    public void A_backup_that_is_named_for_a_restore_is_never_passed_over(string otherOption) => Play(1, pods =>
    {
        BackUpAKeyAndLoseTheVolume(pods);
        ChangeOptions(pods, [.. otherOption.Split(' '), "--restore-from", Bucket]);
        pods.Start(0);
        pods.AwaitLog(0, "--existing-backup restore");
        pods.Stop(0);
        ChangeOptions(pods, "--existing-backup", "restore");
        pods.StartAll();
        Assert.Equal("1", pods.Type(0, "cli get key"));
    });

    [Fact]
    public void Changed_settings_are_reported_and_only_apply_commits_them() => Play(3, static pods =>
    {
        pods.Deployment.Secrets["shop-password"] = "for the shop";
        pods.Deployment.Options.AddRange(["--user", "shop", "--node-memory", "1gb"]);
        pods.StartAll();
        OperationFaults.Until(() => pods.Type(2, "cli acl users").Contains("shop"));
        ChangeOptions(pods, "--node-memory", "2gb", "--plain-port", "on");
        pods.Stop(1);
        pods.StartAll();
        Assert.Matches("(?s)maxmemory is 1.*not 2.*--node-memory 1024mb.*hexad apply.*without TLS is not on",
            pods.Type(1, "status --wait"));
        Assert.Contains("can be updated", Hook(pods, 0, "--before-update", "--node-memory", "2gb"));
        Assert.Contains("maxmemory is 1", pods.Type(1, "status --wait"));
        pods.Type(1, "apply");
        Assert.DoesNotContain("Unlike", pods.Type(1, "status --wait"));
        Hook(pods, 0, "--before-update", "--node-memory", "512mb");
        Assert.Contains($"{512 << 20}", pods.Type(0, "cli config get maxmemory"));
    });

    [Theory]
    [InlineData("512Mi", 320, 307)]
    [InlineData("1Gi", 768, 624)]
    [InlineData("2Gi", 768, 1536)]
    public void The_nodes_follow_the_size_of_their_containers(string size, int formerMegabytes, long megabytes) => Play(3, pods =>
    {
        pods.Deployment.Options.AddRange(["--node-memory", $"{formerMegabytes}mb"]);
        pods.StartAll();
        AwaitStatus(pods);
        Hook(pods, 0, "--container-memory", size);
        Assert.Contains($"{megabytes << 20}", pods.Type(0, "cli config get maxmemory"));
    });

    [Theory]
    [InlineData(0, 1, "would stop a second")]
    [InlineData(2, 0, "can be updated")]
    public void An_update_waits_for_a_stopped_container_unless_it_begins_with_that(int stopped, int exitCode, string text) =>
        Play(3, pods =>
        {
            pods.StartAll();
            AwaitStatus(pods);
            pods.Stop(stopped);
            Assert.Contains(text, Hook(pods, exitCode, "--before-update", "--wait", "20"));
        });

    [Fact]
    public void An_update_takes_no_container_from_the_list_that_may_have_data() => Play(3, static pods =>
    {
        pods.StartAll();
        string former = pods.Deployment.Peers;
        pods.LoseVolume(0);
        pods.Deployment.Size = 1;
        Assert.Contains("keeps at least as many", Hook(pods, 1, "--before-update", "--former-peers", former, "--wait", "20"));
        Assert.Contains("--no-hooks", Hook(pods, 1, "--before-update", "--wait", "0"));
        foreach (int ordinal in (int[])[1, 2]) pods[ordinal].PowerFailure();
        Assert.Contains("--no-hooks", Hook(pods, 1, "--before-update", "--former-peers", former, "--wait", "0"));
        Hook(pods, 0, "--before-update", "--former-peers", "/before/the/first/installation");

        // The operator leaves the check out.
        pods.StartAll();
        pods.Deployment.Size = 3;
        foreach (int ordinal in (int[])[1, 2]) pods.Start(ordinal);
        pods.StartAll();
        Assert.Contains("belong to another cluster", pods.Type(0, "status", exitCode: 1));
        Assert.Contains("different clusters", Hook(pods, 1, "--wait", "0"));
    });

    [Fact]
    public void An_update_waits_while_its_first_container_has_a_copy_that_is_needed() => Play(3, static pods =>
    {
        pods.StartAll();
        AwaitStatus(pods);
        pods[1].Disk.Place("/data/node-1/node.conf", "no-such-option 1\n"u8.ToArray());
        pods.Stop(1);
        pods.Start(1);
        pods.AwaitLog(1, "no-such-option");
        Assert.Contains("--no-hooks", Hook(pods, 1, "--before-update", "--wait", "20"));
    });

    [Fact]
    public void Apply_changes_a_role_but_revives_no_password_and_drains_nobody_unasked() => Play(3, static pods =>
    {
        const string AsShop = "cli --no-auth-warning --user shop --pass leaked";
        pods.Deployment.Secrets["shop-password"] = "leaked";
        pods.Deployment.Options.AddRange(["--user", "shop"]);
        pods.StartAll();
        OperationFaults.Until(() => pods.Type(2, "cli acl users").Contains("shop"));
        pods.Deployment.Size = 4;
        pods.Deployment.Mount(pods[0]);
        pods.Start(3);
        pods.AwaitReady(3);
        pods.Type(1, "apply");
        Assert.Contains("hexad-3.hexad", AwaitStatus(pods));

        Hook(pods, 0, "--user", "shop=read-only");
        Assert.StartsWith("NOPERM", pods.Type(1, $"{AsShop} set key 1"));
        Assert.Equal("0", pods.Type(1, $"{AsShop} exists key"));
        pods.Type(1, "apply");
        Assert.StartsWith("NOPERM", pods.Type(1, $"{AsShop} set key 1"));

        string printed = pods.Type(1, "add-user shop --new-password").Split('\n')[0];
        Assert.Contains("was revoked", AwaitStatus(pods));
        Assert.Contains("was revoked", pods.Type(1, "apply", exitCode: 1));
        Assert.Contains("WRONGPASS", pods.Type(1, $"{AsShop} -e ping", exitCode: 1));
        pods.Deployment.Secrets["shop-password"] = printed;
        pods.Deployment.Mount(pods[0]);
        pods.Type(0, "apply");
        pods.Type(1, "cli -e acl deluser shop");
        Assert.Contains("was revoked", pods.Type(0, "apply", exitCode: 1));

        pods.Type(1, $"apply --peers {string.Join(',', Enumerable.Range(0, 3).Select(pods.Deployment.NameOf))}");
        pods.AwaitLog(3, "stays idle");
    });

    [Fact]
    public void A_changed_secret_starts_nothing_and_a_former_one_does_not_return() => Play(3, static pods =>
    {
        pods.StartAll();
        Ambient.Sleep(15_000);
        Assert.Contains("the present value", pods.Type(0, "rotate password", exitCode: 1));
        ChangeSecrets(pods, "second", "a-second-key-0123456789");
        Assert.Matches("(?s)hexad rotate password.*hexad rotate join-key", pods.Type(0, "status", exitCode: 1));
        pods.LoseVolume(2);
        pods.Start(2);
        pods.AwaitLog(2, "has another join key");
        pods.Type(1, "rotate join-key");
        pods.AwaitReady(2);
        foreach (string command in (string[])["rotate password", "rotate password --finish", "status --wait"]) pods.Type(0, command);
        Assert.Equal("PONG", pods.Type(2, "cli -e --user default --pass second --no-auth-warning ping"));

        ChangeSecrets(pods, "first", "hexad-0123456789abcdefghij");
        Assert.Contains("a former value", pods.Type(0, "rotate password", exitCode: 1));
        Assert.Contains("a former value", pods.Type(2, "rotate join-key", exitCode: 1));
    });

    [Fact]
    public void A_rotation_prints_no_mounted_password() => Play(1, static pods =>
    {
        const string Password = "the-mounted-one";
        pods.StartAll();
        Ambient.Sleep(15_000);
        ChangeSecrets(pods, Password, "hexad-0123456789abcdefghij");
        Assert.All(["rotate password", "rotate password --json"], command => Assert.DoesNotContain(Password, pods.Type(0, command)));
        Assert.Equal("PONG", pods.Type(0, $"cli -e --user default --pass {Password} --no-auth-warning ping"));
    });

    [Fact]
    public void A_theft_revokes_the_join_key() => Play(3, static pods =>
    {
        pods.StartAll();
        Ambient.Sleep(15_000);
        pods.LoseVolume(2);
        string code = pods.Type(0, "rotate --stolen hexad-2", exitCode: 1).Split("--confirm ")[1].Split()[0].TrimEnd('\'', '.');
        Assert.Contains("rotate join-key", pods.Type(0, $"rotate --stolen hexad-2 --confirm {code}"));
        pods.Start(2);
        pods.AwaitLog(2, "has another join key");
        Assert.Contains("a former value", pods.Type(0, "rotate join-key", exitCode: 1));
        ChangeSecrets(pods, Encoding.UTF8.GetString(pods[0].Disk.Peek("/data/secrets/password")!).Trim(), "a-second-key-0123456789");
        pods.Type(0, "rotate join-key");
        pods.AwaitReady(2);
        pods.Type(2, "status --wait");
    });

    [Fact]
    public void Only_a_stop_ends_the_container_and_it_turns_unready_first() => Play(3, static pods =>
    {
        pods.StartAll();
        VirtualTool first = pods.Deployment.ProcessOn(pods[0])!;
        pods.Type(0, "service restart");
        Assert.Contains("at each start", pods.Type(0, "address 10.1.0.1", exitCode: 1));
        pods.Type(0, "service start");
        Assert.Null(first.ExitCode);
        pods.AwaitReady(0);
        first.Terminate();
        Ambient.Sleep(1000);
        Assert.Equal((503, "OK"), (pods.Probe(0), pods.Type(0, "cli -e set key 1")));
        SimulatedMachines.AssertExit(0, first);
        Assert.Contains("Start its container, hexad-0.hexad", pods.Type(1, "status", exitCode: 1));
        pods.Stop(1);
        Assert.Contains("Warning: ", pods.Log(1).Split("Stopping in")[1]);
        VirtualTool last = pods.Deployment.ProcessOn(pods[2])!;
        pods.Type(2, "service stop --yes");
        SimulatedMachines.AssertExit(0, last);
    });

    [Fact]
    public void Status_reports_containers_that_share_a_computer() => Play(3, static pods =>
    {
        pods.Deployment.Options.AddRange(["--runs-on", "worker-1"]);
        pods.StartAll();
        Assert.Contains("The loss of machine worker-1", pods.Type(0, "status --wait 10", exitCode: 1));
    });

    [Theory]
    [InlineData("--peers a,b --secrets /run/secrets --name c", "lacks c")]
    [InlineData("--peers a,b --name a", "needs --secrets")]
    [InlineData("--peers a,b:6379 --name a", "without ports")]
    [InlineData("--peers a,A --name a", "a twice")]
    [InlineData("--peers /no/file", "no file")]
    [InlineData("--secrets /no/folder", "no directory")]
    [InlineData("--secrets /short", "at least 20 characters")]
    [InlineData("--secrets /run/secrets --user shop", "shop-password is missing")]
    [InlineData("--secrets /run/secrets --backup s3://backups/shop", "backup.key is missing")]
    [InlineData("--backup /data/backup", "must be outside")]
    [InlineData("--node-memory 100gb", "too small")]
    [InlineData("--address 10.9.9.9", "not an address")]
    [InlineData("--existing-backup yes", "restore or ignore")]
    [InlineData("--dir /redis", "hexad import")]
    public void A_wrong_option_is_named_and_changes_nothing(string options, string message) => Play(1, pods =>
    {
        pods.Deployment.Mount(pods[0]);
        foreach (string file in (string[])["/short/join-key", "/redis/dump.rdb"])
        {
            pods[0].Disk.MakeFolder(file[..file.LastIndexOf('/')]);
            pods[0].Disk.Place(file, "short"u8);
        }

        Assert.Contains(message, pods.Type(0, $"run {options}", exitCode: 1));
        Assert.Empty(pods[0].Disk.List("/data").Concat(pods[0].Disk.ListFolders("/data")).Concat(pods[0].Disk.ListFolders("/redis")));
    });

    [Fact]
    public void A_wrong_variable_is_named_and_that_of_a_service_is_ignored() => Play(1, static pods =>
    {
        Ambient.SetVariable("HEXAD_PORT", "tcp://10.96.0.1:6379");
        Ambient.SetVariable("HEXAD_CACHE", "maybe");
        Assert.Contains("HEXAD_CACHE needs yes or no", pods.Type(0, "run", exitCode: 1));
        Ambient.SetVariable("HEXAD_CACHE", "true");
        pods.Machines.Begin(1, "run");
        pods.AwaitReady(0);
        Assert.Contains("allkeys-lru", pods.Type(0, "cli config get maxmemory-policy"));
    });

    private static void Play(int size, Action<SimulatedContainers> story, ulong seed = 1) =>
        SimulatedMachines.Play(machines => story(new SimulatedContainers(machines, size)), seed);

    private static string Hook(SimulatedContainers pods, int exitCode, params string[] options) =>
        SimulatedMachines.AssertExit(exitCode, pods.Deployment.StartHook(options));

    private static string AwaitStatus(SimulatedContainers pods) => pods.Type(0, "status --wait");

    private static void BackUpAKeyAndLoseTheVolume(SimulatedContainers pods)
    {
        GiveBucket(pods);
        pods.StartAll();
        pods.Type(0, "cli -e set key 1");
        AwaitStatus(pods);
        Ambient.Sleep(20_000);
        pods.LoseVolume(0);
    }

    private static void GiveBucket(SimulatedContainers pods)
    {
        pods.Machines.World.Buckets.Create("backups", "operator");
        pods.Deployment.Secrets["AWS_ACCESS_KEY_ID"] = "operator";
        pods.Deployment.Secrets["AWS_SECRET_ACCESS_KEY"] = "secret";
        pods.Deployment.Secrets["backup.key"] = new string('a', 64);
        pods.Deployment.Options.AddRange(["--backup", Bucket]);
    }

    private static void ChangeOptions(SimulatedContainers pods, params string[] namesAndValues)
    {
        List<string> options = pods.Deployment.Options;
        foreach (string[] option in namesAndValues.Chunk(2))
        {
            if (options.IndexOf(option[0]) is >= 0 and var at) options[at + 1] = option[1];
            else options.AddRange(option);
        }
    }

    private static void ChangeSecrets(SimulatedContainers pods, string password, string joinKey)
    {
        (pods.Deployment.Secrets["password"], pods.Deployment.Secrets["join-key"]) = (password, joinKey);
        for (int ordinal = 0; ordinal < pods.Deployment.Size; ordinal++) pods.Deployment.Mount(pods[ordinal]);
    }
}
