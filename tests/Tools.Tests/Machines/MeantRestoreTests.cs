using System;
using System.Linq;
using System.Text.RegularExpressions;
using Hexad.Client;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;
using static Hexad.Tools.Tests.TheftTests;

namespace Hexad.Tools.Tests;

public sealed class MeantRestoreTests
{
    private const string Folder = "/var/backups/hexad/shop";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_restore_after_a_flush_prints_the_command_that_undoes_it(bool isBucket) => Play(machines =>
    {
        FormSingleShard(machines);
        machines.Type(1, $"backup {(isBucket ? NewBucket(machines) : Folder)}");
        // Both are in one millisecond.
        machines.Type(1, "cli -e eval redis.call('set','price',10)redis.call('flushall') 0");
        Ambient.Sleep(7000);

        string printed = machines.Type(1, "restore");
        Assert.Contains("after a flushall", printed);
        Assert.DoesNotContain("[OK] Restored", printed);
        machines.Type(1, LastCommandIn(printed));
        Assert.Equal("10", machines.Type(1, "cli get price"));
    });

    [Fact]
    public void Later_flushes_do_not_hide_the_mistaken_one() => Play(static machines =>
    {
        FormSingleShard(machines);
        machines.Type(1, $"backup {Folder}");
        // The second makes room for the restore, and the others are a cache's routine.
        Send(machines, "set price 10", "flushall", "set worker 1", "flushall", "-n 2 flushdb", "-n 2 flushdb", "-n 2 flushdb");
        Ambient.Sleep(2000);

        machines.Type(1, Regex.Match(machines.Type(1, "restore"), "hexad (restore .*)").Groups[1].Value);
        Assert.Equal(["10"], Send(machines, "get price"));
    });

    [Fact]
    public void A_time_before_the_flush_of_a_database_names_that_database() => Play(static machines =>
    {
        FormSingleShard(machines);
        machines.Type(1, $"backup {NewBucket(machines)}");
        Send(machines, "-n 1 set price 10", "set job 1");
        Ambient.Sleep(1000);
        string restore = $"restore --until {Ambient.UnixMs - 500}";
        Send(machines, "-n 1 flushdb", "del job");
        Ambient.Sleep(7000);

        Assert.Contains("add --database 1 --merge", machines.Type(1, restore, exitCode: 1));
        Assert.Contains("add --database 1", AssertExit(1, LeavingTests.AtTerminal(machines, 1, "no", $"{restore} --only-missing")));
        Assert.EndsWith("--yes --database all", machines.Type(1, $"{restore} --only-missing --yes", exitCode: 1));
        Assert.Equal(["0", "OK"], Send(machines, "exists job", "flushall"));
        Ambient.Sleep(7000);
        Assert.DoesNotContain("--database", machines.Type(1, $"{restore} --only-missing"));
    });

    [Fact]
    public void The_backup_of_create_counts_before_a_service_has_assigned_it() => Play(static machines =>
    {
        machines.Type(1, $"create --backup {Folder}");
        machines.Join(2);
        machines.Join(3);
        machines.Type(1, "status --wait");
        // As in the first seconds of the cluster.
        Send(machines, "-p 6380 cluster facts amend del manager-backup");
        Assert.Contains(Folder, machines.Type(1, "status"));
    });

    [Fact]
    public void A_check_says_that_the_backup_has_stopped() => Play(static machines =>
    {
        FormSingleShard(machines);
        machines.Type(3, $"backup {NewBucket(machines)}");
        Assert.DoesNotContain("silent", machines.Type(1, "backup --check"));
        machines[3].PowerFailure();
        Ambient.Sleep(15_000);
        Assert.Contains("10.1.0.3 has been unresponsive", machines.Type(1, "backup --check"));
    });

    [Fact]
    public void Undoing_the_flush_of_a_database_leaves_the_others_alone() => Play(static machines =>
    {
        FormSingleShard(machines);
        machines.Type(1, $"backup {Folder}");
        LoadLibrary(machines, "dropped", "1");
        Send(machines, "-n 1 set price 10", "-n 2 set cached 1", "set job 1", "-n 1 flushdb", "del job", "function flush", "set new 1");

        const string All = "restore --before-flush --only-missing";
        Assert.Matches("(?s)That flush has emptied database 1.*Restored 1 keys", machines.Type(1, All));
        Assert.Equal(["0", "1"], Send(machines, "exists job", "-n 1 del price"));
        Assert.Contains("takes numbers", machines.Type(1, $"{All} --database one", exitCode: 1));
        Assert.Contains("no flush of that database", machines.Type(1, $"{All} --database 3", exitCode: 1));

        Send(machines, "-n 2 flushdb");
        Assert.Contains("Restored 1 keys", machines.Type(1, "restore --before-flush --database 1"));
        Send(machines, "-n 1 set price 11", "-n 1 set wrong 1");
        Assert.Contains("deleted 1", machines.Type(1, "restore --before-flush --database 1 --pattern * --delete-keys --yes"));
        Assert.Equal(["10", "0", "1", "0"], Send(machines, "-n 1 get price", "exists job", "exists new", "-n 2 dbsize"));
        Assert.DoesNotContain("dropped", machines.Type(1, "cli function list"));
    });

    [Fact]
    public void Other_databases_are_restored_on_request_and_no_parked_key_is_counted() => Play(static machines =>
    {
        FormSingleShard(machines);
        machines.Type(1, $"backup {Folder}");
        Send(machines, "-n 1 mset price 10 {{7}moving:price 10", "set job 1", "-n 1 flushdb", "del job");
        string printed = machines.Type(1, "restore --before-flush --only-missing --database all");
        Assert.Matches("(?s)Not counted: 1 under.*Restored 2 keys", printed);
    });

    [Fact]
    public void Each_time_has_its_own_users_without_another_snapshot() => Play(static machines =>
    {
        FormSingleShard(machines);
        machines.Type(1, $"backup {NewBucket(machines)}");
        Send(machines, "acl setuser first on >first");
        Ambient.Sleep(18_000);
        long betweenMs = Ambient.UnixMs;
        Send(machines, "acl setuser second on >second");
        Ambient.Sleep(18_000);
        Send(machines, "acl deluser first second");

        string latest = machines.Type(2, "restore --replace --with-settings --dry-run");
        Assert.Matches(@"(?s)snapshot-00000001 .*logins of first \S+ second ", latest);
        machines.Type(2, $"restore --until {betweenMs} --only-definitions --with-settings");
        Assert.Equal(["first"], machines.Type(1, "cli acl users").Split('\n').Intersect(["first", "second"]));
    });

    [Fact]
    public void The_snapshot_of_an_idle_cluster_gives_its_users_to_no_earlier_time() => Play(static machines =>
    {
        FormSingleShard(machines);
        Send(machines, "acl setuser shop on >shop");
        machines.Type(1, $"backup {Folder}");
        Ambient.Sleep(2000);
        long beforeMs = Ambient.UnixMs;
        Send(machines, "acl deluser shop");
        machines.Type(1, "backup --now");
        Assert.Contains("logins of shop", machines.Type(1, $"restore --until {beforeMs} --only-definitions --with-settings"));
    });

    [Fact]
    public void The_list_has_the_times_that_can_be_restored_with_gaps_and_flushes() => Play(static machines =>
    {
        FormSingleShard(machines);
        machines.Type(1, $"backup {Folder}");
        Send(machines, "-n 1 set price 10", "set job 1", "-n 1 flushdb", "del job");
        Ambient.Sleep(2000);
        machines.Type(1, $"restore --replace --until {Ambient.UnixMs - 1000}");
        Ambient.Sleep(15_000);

        string list = machines.Type(1, "backup --list");
        Assert.Matches("from .*\n +a gap of .*\n +from .*\nTheir flushes.*\n.*flushdb 1\n", list);
        string[] ends = [.. Regex.Matches(list, @"(?:from|to) (\d\S+)").Select(static match => match.Groups[1].Value)];
        Assert.Equal(4, ends.Length);
        foreach (string time in ends) machines.Type(1, $"restore --until {time} --only-missing --dry-run");
        machines.Type(1, $"restore --until {TimeText.UnixMsOf(ends[1]) + 1} --only-missing --dry-run", exitCode: 1);
        machines.Type(1, LastCommandIn(list));
        Assert.Equal(["10", "0"], Send(machines, "-n 1 get price", "exists job"));

        machines[1].Disk.Delete($"{Folder}/changes-00000001.bin");
        Assert.DoesNotContain($"from {ends[0]}", machines.Type(1, "backup --list", exitCode: 1));
    });

    [Fact]
    public void The_end_of_a_stream_is_restored_whether_the_backup_has_reported_less_or_more() => Play(static machines =>
    {
        FormSingleShard(machines);
        machines.Type(1, $"backup {NewBucket(machines)}");
        long earlyMs = Ambient.UnixMs;
        Send(machines, "set unreported 1");
        Ambient.Sleep(7000);
        string beyond = machines.Type(1, $"restore --until end-of:{Ambient.UnixMs + 100_000}-0 --replace");
        Assert.Contains("may not have been uploaded", beyond);
        Send(machines, "del unreported");
        Ambient.Sleep(10_000);

        machines.Type(1, $"restore --until end-of:{earlyMs}-0 --only-missing");
        Assert.Equal(["1"], Send(machines, "get unreported"));
    });

    [Fact]
    [Trait("length", "long")]
    public void A_restore_sends_nobody_to_a_removed_machine() => Play(static machines =>
    {
        FormSingleShard(machines);
        machines.Type(3, $"backup {Folder}");
        Assert.Contains("Run this command there", machines.Type(1, "restore", exitCode: 1));
        machines.Join(4);
        machines.Reboot(3);
        Ambient.Sleep(10_000);
        AssertExit(0, LeavingTests.AtTerminal(machines, 1, "yes", "drain 10.1.0.3 --lost"));
        Assert.Contains("has left the cluster", machines.Type(1, "restore", exitCode: 1));
    });

    /// <summary>Creates a bucket, gives the shell its login, and returns a target in it.</summary>
    internal static string NewBucket(SimulatedMachines machines)
    {
        machines.World.Buckets.Create("backups", "operator");
        Ambient.SetVariable("AWS_ACCESS_KEY_ID", "operator");
        Ambient.SetVariable("AWS_SECRET_ACCESS_KEY", "secret");
        return "s3://backups/shop";
    }

    private static string[] Send(SimulatedMachines machines, params string[] commands) =>
        Array.ConvertAll(commands, command => machines.Type(1, $"cli -e {command}"));

    private static string LastCommandIn(string output) => output.Split('\n')[^1].Trim()["hexad ".Length..];
}
