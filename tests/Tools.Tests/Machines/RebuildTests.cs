using System;
using System.Linq;
using System.Text;
using System.Text.RegularExpressions;
using Hexad.Bucket;
using Hexad.Client;
using Hexad.Control;
using Hexad.Core;
using Hexad.Life;
using Hexad.Machines;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;
using static Hexad.Tools.Tests.TheftTests;

namespace Hexad.Tools.Tests;

/// <summary><c>hexad create --from-backup</c>. The machines 1 to 3 are the former cluster, and 4 to 6 the new one.</summary>
[Trait("length", "long")]
public sealed class RebuildTests
{
    private const string Url = "s3://backups/shop", Init = $"create --from-backup {Url} --key-file /keys/backup.key";
    private const int UploadMs = 20_000;

    private static readonly Endpoint NewPort = new("10.1.0.5", 6379), NewNode = new("10.1.0.4", 6380);

    [Theory]
    [InlineData("--single-shard")]
    [InlineData("--nodes 2", Traits = ["stage", "soak"])]
    public void A_rehearsal_has_all_that_clients_need_and_disturbs_nothing(string shape) => Play(machines =>
    {
        VirtualBucket bucket = Form(machines, $"{shape} --host-name db.example");
        machines.Type(1, "cli --cluster key-groups 10.1.0.1:6380 add mail=mail:");
        machines.Type(1, "cli --cluster key-groups 10.1.0.1:6380 remove rq");
        machines.Type(1, "cli -e ft.create letters prefix 1 mail: schema to tag");
        machines.Type(1, "cli -e hset mail:1 to bob");
        machines.Type(1, "cli -e config set timeout 900");
        machines.Type(1, "clients --plain on");
        LoadLibrary(machines, "answer", "42");
        string former = Password(machines, 1);
        machines.Type(1, "rotate password");
        SaveKey(machines);
        bucket.CutOff.UnionWith(["10.1.0.1", "10.1.0.2", "10.1.0.3"]);
        Ambient.Sleep(1000);
        var objects = bucket.Objects.ToArray();

        Assert.DoesNotContain("Not restored", Rebuild(machines, Init));
        Assert.All([former, Password(machines, 1)], password => Assert.Equal("OK", LogIn(NewPort, [password])));
        Assert.Equal("OK", LogIn(NewPort, ["shop", "first"]));
        Assert.Contains($"hexad backup {Url} --max-age 30d", machines.Type(6, "status --wait"));
        string[] questions =
            ["get price", "fcall answer 0", "ft.search letters @to:{bob}", "config get timeout", "config get primary-port-plain"];
        Assert.All(questions, it => Assert.Equal(machines.Type(1, $"cli -e {it}"), machines.Type(6, $"cli -e {it}")));
        Assert.Equal(GroupsOf(machines, 1), GroupsOf(machines, 6));
        Assert.Equal(machines.FileOn(1, "ca.crt"), machines.FileOn(6, "ca.crt"));
        Assert.Equal(["cluster", "address"], machines.FileOn(6, "machine.conf")!.Split('\n')
            .Except(machines.FileOn(3, "machine.conf")!.Replace("c.example db.example", "db.example c.example").Split('\n'))
            .Select(static line => line.Split(' ')[0]));
        foreach (string name in (string[])["service-key", "bus-secret", "node-password"])
            Assert.NotEqual(machines.FileOn(1, $"secrets/{name}"), machines.FileOn(6, $"secrets/{name}"));
        Assert.StartsWith("WRONGPASS", LogIn(NewNode, ["hexad", machines.FileOn(1, "secrets/node-password")!.Trim()]));
        Assert.Equal(objects, bucket.Objects);

        machines.Type(4, "cli -e del price");
        machines.Type(4, Init);
        Assert.Contains("set up already", machines.Type(4, $"{Init} --before-flush", exitCode: 1));
        Assert.Equal("0", machines.Type(4, "cli exists price"));
        machines.Type(6, $"backup {Url} --max-age 30d");
        Assert.Subset(bucket.Objects.Keys.ToHashSet(), objects.Select(static it => it.Key).ToHashSet());
    });

    [Fact]
    public void An_earlier_time_has_the_newest_logins() => Play(static machines =>
    {
        Form(machines);
        machines.Type(1, "cli -e flushall");
        machines.Type(1, "cli -e acl setuser shop resetpass >second");
        machines.Type(1, "cli -e acl setuser default resetpass >chosen");
        Lose(machines);

        Assert.Matches("from after a flushall.*has not been undone", machines.Type(7, Init));
        Rebuild(machines, $"{Init} --before-flush");
        Assert.Equal("10", machines.Type(4, "cli get price"));
        Assert.Equal(("OK", "OK"), (LogIn(NewPort, ["shop", "second"]), LogIn(NewPort, ["chosen"])));
        Assert.StartsWith("WRONGPASS", LogIn(NewPort, ["shop", "first"]));
        Assert.StartsWith("WRONGPASS", LogIn(NewPort, [Password(machines, 1)]));
    });

    [Fact]
    public void A_restore_into_a_cluster_that_was_set_up_anew_brings_the_users() => Play(static machines =>
    {
        Form(machines);
        Lose(machines);
        machines.Type(4, "create");
        machines.Type(4, $"restore {Url} --key-file /keys/backup.key --with-settings");
        Assert.Equal("OK", LogIn(NewNode, ["shop", "first"]));
        machines.Type(4, "cli -e acl deluser shop");
        machines.Type(4, $"restore {Url} --key-file /keys/backup.key --with-settings --only-missing --again");
        Assert.StartsWith("WRONGPASS", LogIn(NewNode, ["shop", "first"]));
    });

    [Fact]
    public void It_has_the_latest_size_unless_its_machine_is_too_small() => Play(static machines =>
    {
        Form(machines, "--single-shard --node-memory 64mb");
        machines.Type(1, "scale --node-memory 2gb");
        Lose(machines);
        machines[7].MemoryBytes = 1L << 30;
        Assert.Contains("runs 1 node of 2 GB", machines.Type(4, Init));
        Assert.Matches("(?s)runs 1 node of 624 MB.*had 1 node of 2 GB", machines.Type(7, Init));
    });

    [Fact]
    public void No_client_is_admitted_until_an_interrupted_rebuild_is_whole() => Play(static machines =>
    {
        VirtualBucket bucket = Form(machines, "--nodes 2");
        machines.Type(1, "cli -e mset a 1 b 2 c 3 d 4");
        machines.Type(1, "cli -e ft.create brief prefix 1 mail: temporary 9000 schema to tag");
        Lose(machines);
        machines.Type(4, Init);
        bucket.Fault = BucketFault.Unavailable;
        Join(machines, 5);
        Assert.Contains("The backup is not restored yet", Join(machines, 6, exitCode: 1));
        Assert.Contains("facts_operations:rebuild on 10.1.0.4 (running)", machines.Type(4, "cli -p 6380 info facts"));

        // The power fails between the dumps of two shards.
        VirtualTool duties = machines.World.ToolsOn(machines[4]).Last(static tool => tool.Arguments is ["service", "duties", ..]);
        (bool hasCopied, bool isBetween) = (false, false);
        duties.BeforeSend = (_, request) =>
        {
            isBetween |= hasCopied && request.AsSpan().IndexOf("DUMP-SCAN"u8) >= 0;
            hasCopied |= request.AsSpan().IndexOf("RESTORE\r\n"u8) >= 0;
            if (isBetween) Ambient.Sleep(600_000);
        };
        bucket.Fault = BucketFault.None;
        Assert.True(Ambient.Host!.Wait(() => isBetween, 300_000));
        Assert.Matches("OK. [1-4] keys", machines.Type(4, $"cli --cluster info {NewNode}"));
        Assert.StartsWith("WRONGPASS", LogIn(NewNode, [Password(machines, 1)]));
        Assert.StartsWith("WRONGPASS", LogIn(NewNode, ["shop", "first"]));
        Assert.Throws<ConnectionException>(() => LogIn(NewPort, [Password(machines, 1)]));
        int[] numbers = [4, 5, 6];
        Array.ForEach(numbers, machines.Reboot);
        foreach (VirtualTool start in Array.ConvertAll(numbers, number => machines.Begin(number, "service start"))) AssertExit(0, start);

        Assert.Equal("5", machines.Type(5, "cli exists a b c d price"));
        Assert.Equal("brief", machines.Type(5, "cli ft._list"));
        Assert.Equal("OK", LogIn(NewPort, [Password(machines, 1)]));
        Assert.Empty(ClusterGoal.Parse(machines.Type(5, $"cli -p 6380 cluster facts get {ClusterGoal.Entry}"))!.SlotHolds);
        machines.Type(5, "status --wait");
    });

    [Fact]
    public void An_existing_backup_gets_secrets_only_after_the_command() => Play(static machines =>
    {
        Form(machines);
        // As after an upgrade.
        foreach (string name in machines[1].Disk.List($"{Root}/secrets"))
            if (name.Contains(SavedSecrets.ConsentSecret, StringComparison.Ordinal)) machines[1].Disk.Delete($"{Root}/secrets/{name}");
        SaveKey(machines);
        Assert.Contains($"hexad backup {Url}", machines.Type(1, "status --wait"));
        Assert.Contains("Not restored: the certificate authority", machines.Type(4, Init));
        Assert.NotEqual(Password(machines, 1), Password(machines, 4));

        Assert.Contains("also opens the applications' password", machines.Type(1, $"backup {Url}"));
        machines.Type(7, Init);
        Assert.Equal(Password(machines, 1), Password(machines, 7));
    });

    [Fact]
    public void An_older_backup_gives_what_it_has_and_names_the_rest() => Play(static machines =>
    {
        VirtualBucket bucket = Form(machines);
        Lose(machines);
        bucket.Objects.Remove(BlueprintIn(bucket));
        foreach (string wrong in (string[])[$"{Init} --until 9d", $"{Init} --backup {Url}", $"create --from-backup {Url}",
            "create --until 1m", "create --from-backup /nowhere", Init.Replace("shop", "other")])
            Assert.Contains("Nothing was changed", machines.Type(4, wrong, exitCode: 1));

        string output = Rebuild(machines, $"{Init} --sharded --replicas 1 --nodes 2");
        Assert.Contains("Not restored: the shape", output);
        Assert.Contains("Not restored: the certificate authority", output);
        Assert.Equal("10", machines.Type(4, "cli get price"));
        string[][] logins = [[Password(machines, 1)], [Password(machines, 4)], ["shop", "first"]];
        Assert.All(logins, static login => Assert.Equal("OK", LogIn(NewPort, login)));
        machines.Type(4, "status --wait");
    });

    [Theory]
    [InlineData("backup /var/backups/shop", "OK")]
    [InlineData("cli --cluster backup 10.1.0.1:6380 /var/backups/shop", "WRONGPASS", Traits = ["stage", "soak"])]
    public void A_directory_has_no_secrets_and_gives_the_rest(string backup, string replyToFormerPassword) => Play(machines =>
    {
        FormSingleShard(machines);
        machines.Type(1, backup);
        machines.Type(1, "service stop");
        Assert.Contains("Not restored: the certificate", machines.Type(1, "create --from-backup /var/backups/shop --dir /new --port 7000"));
        foreach (int number in (int[])[5, 6]) machines.Type(number, $"join {machines.Type(1, "token --dir /new")}");

        machines.AssertOkWithThreeKeys(5);
        Assert.Equal("OK", LogIn(NewPort with { Port = 7000 }, [Password(machines, 5)]));
        Assert.StartsWith(replyToFormerPassword, LogIn(NewPort with { Port = 7000 }, [Password(machines, 1)]));
    });

    [Fact, Trait("stage", "soak")]
    public void After_a_theft_only_the_newest_key_gives_logins() => Play(static machines =>
    {
        VirtualBucket bucket = Form(machines);
        LoadLibrary(machines, "added", "1");
        SaveKey(machines);
        (long beforeMs, string stolen) = (Ambient.UnixMs, Password(machines, 1));
        var underStolenKey = bucket.Objects[BlueprintIn(bucket)];
        AssertExit(0, LeavingTests.AtTerminal(machines, 1, "yes", "rotate --stolen none --strike user:shop --strike function:added"));
        machines.Type(1, "cli -e set price 11");
        Lose(machines);

        Rebuild(machines, $"{Init} --until {beforeMs}");
        Assert.Equal(("10", "OK"), (machines.Type(4, "cli get price"), LogIn(NewPort, [Password(machines, 1)])));
        Assert.StartsWith("WRONGPASS", LogIn(NewPort, [stolen]));
        Assert.StartsWith("WRONGPASS", LogIn(NewPort, ["shop", "first"]));
        Assert.DoesNotContain("added", machines.Type(4, "cli function list"));

        bucket.Objects[BlueprintIn(bucket)] = underStolenKey;
        string output = machines.Type(7, Init);
        Assert.Contains("not written with the first key", output);
        Assert.Contains("Not restored: the users", output);
        Assert.NotEqual(stolen, Password(machines, 7));
    });

    [Fact, Trait("stage", "soak")]
    public void Data_for_more_machines_and_databases_gets_them() => Play(static machines =>
    {
        VirtualBucket bucket = Form(machines, "--nodes 2");
        machines[1].Disk.Place($"{Root}/common.conf", "cluster-databases 40\nlogfile other.log\n"u8);
        Lose(machines);
        using IObjectStore store = S3Store.Open(Url, Ambient.Variable, false);
        var objects = new Envelope(store, KeyRing.Read("/keys/backup.key"));
        string cluster = BlueprintIn(bucket).Split('-')[^1];
        Blueprint saved = Blueprint.Read(objects, cluster)!;
        Assert.True(saved is { MachineCount: 3, DataBytes: > 0 });
        (saved with { MachineCount = 4, DataBytes = 1L << 40 }).Write(objects, cluster);

        string output = Rebuild(machines, Init);
        Assert.Contains("on 3 more machines", output);
        Assert.Contains("common.conf, except for shared options: logfile.", output);
        Assert.Contains("on 1 more machine", Join(machines, 6));
        Join(machines, 7);
        Assert.Equal(("10", "OK"), (machines.Type(7, "cli get price"), machines.Type(7, "cli -n 39 set last 1")));
    });

    [Fact]
    public void A_machine_without_a_cluster_lists_and_checks_the_backup() => Play(static machines =>
    {
        VirtualBucket bucket = Form(machines);
        Lose(machines);
        const string Backup = $"backup {Url} --key-file /keys/backup.key";
        Assert.Contains("can restore these times", machines.Type(4, $"{Backup} --list"));
        Assert.DoesNotContain("***", machines.Type(4, $"{Backup} --check"));
        bucket.Objects.Remove(BlueprintIn(bucket));
        Assert.Contains("would not restore the shape", machines.Type(4, $"{Backup} --check"));
    });

    [Fact, Trait("stage", "soak")]
    public void A_key_file_that_lacks_the_key_of_the_snapshot_sets_no_machine_up() => Play(static machines =>
    {
        Form(machines);
        foreach (int number in (int[])[1, 4]) machines[number].Disk.Place("/new.key", Encoding.UTF8.GetBytes(new string('a', 64)));
        machines.Type(1, $"backup {Url} --key-file /new.key");
        machines.Type(1, "cli -e set price 11");
        Lose(machines);

        Assert.Contains("Nothing was changed", machines.Type(4, $"create --from-backup {Url} --key-file /new.key", exitCode: 1));
        Assert.Contains("keep their password", Rebuild(machines, Init));
        Assert.Equal("11", machines.Type(4, "cli get price"));
    });

    [Fact, Trait("stage", "soak")]
    public void The_new_cluster_names_the_former_backup_in_its_prefix() => Play(static machines =>
    {
        Form(machines);
        Ambient.Sleep(1000);
        string earlier = $"--until {Ambient.UnixMs - 500} --only-missing";
        machines.Type(1, "cli -e del price");
        Lose(machines);
        Rebuild(machines, Init);
        machines.Type(4, $"backup {Url}");

        string former = Regex.Match(machines.Type(5, "backup --list"), @"other backups.*\n +(s3:\S+)").Groups[1].Value;
        Assert.NotEmpty(former);
        Assert.Contains(former, machines.Type(5, $"restore {earlier}", exitCode: 1));
        machines.Type(5, $"restore {former} {earlier}");
        Assert.Equal("10", machines.Type(5, "cli get price"));
    });

    [Fact, Trait("stage", "soak")]
    public void A_second_loss_gets_a_command_for_each_backup_with_the_newest_first() => Play(static machines =>
    {
        Form(machines);
        Lose(machines);
        Rebuild(machines, Init);
        machines.Type(4, "cli -e set price 11");
        machines.Type(4, $"backup {Url}");
        foreach (int number in (int[])[4, 5, 6]) machines[number].PowerFailure();

        MatchCollection commands = Regex.Matches(machines.Type(7, $"{Init} --dir /new", exitCode: 1), "hexad (create --from-backup .*)");
        Assert.Equal(2, commands.Count);
        machines.Type(7, commands[0].Groups[1].Value);
        foreach (int number in (int[])[8, 9]) machines.Type(number, $"join {machines.Type(7, "token --dir /new")}");
        Assert.Equal("11", machines.Type(8, "cli get price"));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true, Traits = ["stage", "soak"])]
    public void The_options_that_init_has_stored_are_replaced_unless_the_operator_has_chosen_them(bool areChosen) => Play(machines =>
    {
        Form(machines);
        if (!areChosen) machines.Type(1, "cli -e -p 6380 cluster facts amend del manager-defaults");
        machines.Type(1, "cli -e config set redelivery-lists all maxmemory-clients 0");
        SaveKey(machines);
        Rebuild(machines, Init);
        Ambient.Sleep(20_000);
        Assert.EndsWith(areChosen ? "all" : JobLists.Known, machines.Type(5, "cli config get redelivery-lists"));
        Assert.EndsWith(areChosen ? "\n0" : "%", machines.Type(5, "cli config get maxmemory-clients"));
    });

    private static VirtualBucket Form(SimulatedMachines machines, string options = "--single-shard")
    {
        VirtualBucket bucket = machines.World.Buckets.Create("backups", "operator");
        Ambient.SetVariable("AWS_ACCESS_KEY_ID", "operator");
        Ambient.SetVariable("AWS_SECRET_ACCESS_KEY", "secret");
        machines.Type(1, Create(options));
        machines.Join(2);
        machines.Type(3, $"join {machines.Type(1, "token")} --host-name c.example");
        machines.Type(1, "status --wait");
        machines.Type(1, $"backup {Url} --max-age 30d");
        machines.Type(1, "cli -e set price 10");
        machines.Type(1, "cli -e acl setuser shop on >first +ping");
        return bucket;
    }

    private static void SaveKey(SimulatedMachines machines)
    {
        Ambient.Sleep(UploadMs);
        byte[] key = Encoding.UTF8.GetBytes(machines.FileOn(1, "secrets/backup.key")!);
        foreach (var disk in new[] { machines[4].Disk, machines[7].Disk, machines.World.Desk.Disk })
        {
            disk.MakeFolder("/keys");
            disk.Place("/keys/backup.key", key);
        }
    }

    private static void Lose(SimulatedMachines machines)
    {
        SaveKey(machines);
        foreach (int number in (int[])[1, 2, 3]) machines[number].PowerFailure();
    }

    private static string Rebuild(SimulatedMachines machines, string init)
    {
        string output = machines.Type(4, init);
        Join(machines, 5);
        Join(machines, 6);
        return output;
    }

    private static string Join(SimulatedMachines machines, int number, int exitCode = 0) =>
        machines.Type(number, $"join {machines.Type(4, "token")}", exitCode);

    private static string Password(SimulatedMachines machines, int number) => machines.FileOn(number, "secrets/password")!.Trim();

    private static string GroupsOf(SimulatedMachines machines, int number) => Assert.Single(
        machines.Type(number, "cli -p 6380 info cluster").Split('\n'),
        static line => line.StartsWith("cluster_key_groups:", StringComparison.Ordinal));

    private static string BlueprintIn(VirtualBucket bucket) =>
        bucket.Objects.Keys.Single(static name => name.Contains("blueprint", StringComparison.Ordinal));
}
