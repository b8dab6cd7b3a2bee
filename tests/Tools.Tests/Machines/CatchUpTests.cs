using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using System.Text.RegularExpressions;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Life;
using Hexad.Machines;
using Hexad.Simulator.Virtual;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

/// <summary>Machine 3, or the standby on 4 to 6, misses some writes, and then the machines that have them are lost.</summary>
[Trait("length", "long")]
public sealed class CatchUpTests
{
    private const string Recover = "recover --yes", Skip = $"{Recover} --no-catch-up";
    private const string SingleShard = "", Sharded = " --sharded --replicas 1";
    private const int Survivor = 3, West = 4, Spare = 4, KeyCount = 30, UploadMs = 25_000;

    private static string[] Keys => [.. Enumerable.Range(0, KeyCount).Select(static i => $"key:{i}")];

    [Theory]
    [InlineData(SingleShard)]
    [InlineData(Sharded, Traits = ["stage", "soak"])]
    public void Recover_takes_the_keys_and_users_of_a_newer_backup(string shape) => Play(machines =>
    {
        Form(machines, shape);
        LoseTheNewerCopies(machines);
        Assert.Matches(@"(?s)is in the backup s3://backups/shop, \d+\.\d+ s ahead.*Clients will wait",
            machines.Type(Survivor, "recover --dry-run"));
        machines.Type(Survivor, Recover);
        AssertNewer(machines, Survivor);
        Assert.DoesNotMatch("operation-failed|clients-paused", machines.Type(Survivor, "status --json", exitCode: 1));
        Assert.Equal("", machines.Type(Survivor, "cli -p 6380 cluster facts get manager-lost-keys"));
    });

    [Fact]
    public void A_catch_up_writes_only_the_keys_that_differ() => Play(static machines =>
    {
        Form(machines, SingleShard);
        Call(machines, "set equal 1", $"sadd members {string.Join(' ', Enumerable.Range(0, 600).Select(static i => $"m{i}"))}");
        LoseTheNewerCopies(machines);
        // The keys that the newer data has changed, "added" and "count".
        Assert.Contains($"Copied {KeyCount + 2} keys, and found 2 equal", machines.Type(Survivor, Recover));
        AssertNewer(machines, Survivor);
    });

    [Fact]
    public void A_spare_that_outlives_all_copies_advises_a_new_cluster_and_changes_nothing() => Play(static machines =>
    {
        const string Folder = "/history";
        FormRegion(machines, 1, "create");
        WriteOlder(machines);
        machines.Type(1, $"backup {Folder}");
        AddSpareAndKey(machines);
        Copy(machines[1].Disk, machines[Spare].Disk, Folder);
        StopAllCopies(machines);
        Assert.Matches("(?s)too few for a durable shard.*hexad create --from-backup", machines.Type(Spare, Recover, exitCode: 1));

        for (int number = 1; number < Spare; number++) machines.Type(number, "service start");
        machines.Type(1, "status --wait 120");
        Assert.Equal("new", machines.Type(Spare, "cli -e get added"));
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Recover_takes_those_of_a_directory_that_was_brought_from_a_lost_machine(bool catchesUp) => Play(machines =>
    {
        const string Folder = "/history";
        FormRegion(machines, 1, "create");
        WriteOlder(machines);
        machines.Type(1, $"backup {Folder}");
        LoseTheNewerCopies(machines);
        // The Debian package creates the directory on every machine.
        machines[Survivor].Disk.MakeFolder(Folder);
        Assert.Contains($"mount or copy it to {Folder} on this machine", machines.Type(Survivor, "recover --dry-run"));
        Copy(machines[1].Disk, machines[Survivor].Disk, Folder);
        if (!catchesUp)
        {
            string advice = Regex.Match(machines.Type(Survivor, Skip), "hexad (restore .* --merge)").Groups[1].Value;
            machines.Type(Survivor, $"{advice} --yes");
            Assert.Equal("new", machines.Type(Survivor, "cli -e get added"));
            return;
        }

        Assert.Contains($"caught up with the backup {Folder}", machines.Type(Survivor, Recover));
        AssertNewer(machines, Survivor);
    });

    [Theory]
    [InlineData("--single-shard", West)]
    [InlineData("--single-shard", Survivor, Traits = ["stage", "soak"])]
    [InlineData("--nodes 3", West, Traits = ["stage", "soak"])]
    public void After_the_loss_of_its_address_status_says_that_a_standby_needs_a_new_copy(string shape, int advised) => Play(machines =>
    {
        SimulatedRegionTests.FormPair(machines, shape);
        WriteOlder(machines);
        LoseTheNewerCopies(machines);
        machines.Type(Survivor, Recover);
        Ambient.Sleep(20_000);
        string status = machines.Type(advised, "status", exitCode: 1);
        Assert.DoesNotContain("promote", status);
        machines.Type(advised, $"{Regex.Match(status, "copy again: hexad (standby west --of east --replace)").Groups[1]} --yes");
        machines.Type(Survivor, "cli -e set late 1");
        Ambient.Sleep(20_000);
        Assert.Equal("1", machines.Type(West, "cli -e get late"));
        Assert.DoesNotContain("copy again", machines.Type(Survivor, "status", exitCode: 1));
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false, Traits = ["stage", "soak"])]
    public void Status_does_not_advise_to_delete_the_standby_of_an_unfinished_catch_up(bool hasRecord) => Play(machines =>
    {
        SimulatedRegionTests.FormPair(machines, "--single-shard");
        WriteOlder(machines);
        if (hasRecord) Call(machines, "config set min-replicas-to-write 1");
        LoseTheNewerCopies(machines);
        if (hasRecord) machines.Type(Survivor, Recover, exitCode: 1);
        else KillRecoverBefore(machines, "AMEND");
        Ambient.Sleep(20_000);
        foreach (int number in (int[])[Survivor, West]) Assert.DoesNotContain("--replace", machines.Type(number, "status", exitCode: 1));
    });

    [Theory, Trait("stage", "soak")]
    [InlineData("--single-shard")]
    [InlineData("--nodes 3")]
    public void Recover_takes_those_of_a_newer_standby(string shape) => Play(machines =>
    {
        SimulatedRegionTests.FormPair(machines, shape);
        WriteOlder(machines);
        LoseTheNewerCopies(machines);
        Assert.Contains("caught up with the region west", machines.Type(Survivor, Recover));
        AssertNewer(machines, Survivor);
        Assert.DoesNotContain("former", machines.Type(West, "cli acl users"));
    });

    [Theory, Trait("stage", "soak")]
    [InlineData(SingleShard)]
    [InlineData(Sharded)]
    public void Promote_takes_those_of_the_backup_and_does_not_list_them_as_lost(string shape) => Play(machines =>
    {
        Form(machines, shape);
        FormRegion(machines, West, $"create --standby-of {machines.Type(1, "token")}");
        Ambient.Sleep(15_000);
        for (int number = West; number < West + 3; number++) machines.Reboot(number);
        WriteNewer(machines);
        for (int number = 1; number < West; number++) machines.Reboot(number);
        Start(machines, 4, 5, 6);
        Assert.Contains("caught up with the backup", machines.Type(West, "promote --catch-up --yes"));
        AssertNewer(machines, West);
        Start(machines, 1, 2, 3);
        string lost = machines.Type(1, "standby --list-lost");
        Assert.False(lost.Contains("\"count\""), lost);
    });

    [Fact, Trait("stage", "soak")]
    public void With_no_catch_up_it_warns_and_advises_a_restore() => Play(static machines =>
    {
        Form(machines, SingleShard);
        LoseTheNewerCopies(machines);
        string advice = Regex.Match(machines.Type(Survivor, Skip), "lacks the newer data.*hexad (restore .*)").Groups[1].Value;
        Assert.Equal("old", machines.Type(Survivor, "cli get key:1"));
        machines.Type(Survivor, $"{advice} --yes");
        Assert.Equal("new", machines.Type(Survivor, "cli get added"));
    });

    [Fact, Trait("stage", "soak")]
    public void Paused_clients_do_not_wait_for_connections_to_the_lost_machines() => Play(static machines =>
    {
        Form(machines, SingleShard);
        LoseTheNewerCopies(machines);
        Assert.Equal([machines[Survivor].Address], HostsDialedByWorker(machines, Recover));
    });

    [Fact, Trait("stage", "soak")]
    public void An_unreachable_bucket_is_reported() => Play(static machines =>
    {
        Form(machines, SingleShard);
        LoseTheNewerCopies(machines);
        machines.World.Buckets["backups"].CutOff.Add(machines[Survivor].Address);
        Assert.Contains("cannot be compared", machines.Type(Survivor, Skip));
        Assert.Equal("2", machines.Type(Survivor, "cli -e incr count"));
    });

    [Fact, Trait("stage", "soak")]
    public void A_survivor_that_is_ahead_of_the_backup_keeps_its_writes() => Play(static machines =>
    {
        Form(machines, SingleShard);
        machines.World.Buckets["backups"].Fault = BucketFault.Unavailable;
        WriteNewer(machines);
        machines.Reboot(1);
        machines.Reboot(2);
        machines.World.Buckets["backups"].Fault = BucketFault.None;
        Assert.Contains("is in the surviving copy", machines.Type(Survivor, Recover));
        AssertNewer(machines, Survivor);
    });

    [Fact, Trait("stage", "soak")]
    public void The_service_finishes_after_a_reboot_and_clients_wait_until_then() => Play(static machines =>
    {
        Form(machines, SingleShard);
        LoseTheNewerCopies(machines);
        var paused = PausedWorker.Begin(machines, Survivor, Recover, "UNLINK");
        machines.Reboot(Survivor);
        machines.Begin(Survivor, "service run");
        string? count = null;
        Polling.Until(() => (count = TryAsApplication(machines, "incr count")) is not null, 120_000, 200);
        Assert.Equal("3", count);
        paused.AwaitEnd(machines, Survivor);
    });

    [Theory, Trait("stage", "soak")]
    [InlineData(false)]
    [InlineData(true)]
    public void A_command_that_dies_before_its_record_is_a_finding_and_undoes_no_later_write(bool isLate) => Play(machines =>
    {
        Form(machines, SingleShard);
        LoseTheNewerCopies(machines);
        KillRecoverBefore(machines, "AMEND");
        Ambient.Sleep(3000);
        VirtualTool client = machines.Begin(Survivor, "cli --no-auth-warning --user shop --pass shop incr count");
        Assert.Matches("(?s)has not begun.*hexad recover", machines.Type(Survivor, "status", exitCode: 1));
        if (isLate) Ambient.Sleep(PendingCatchUp.PauseMs);
        machines.Type(Survivor, Recover, exitCode: isLate ? 1 : 0);
        Assert.Equal(isLate ? ("2", "old") : ("3", "new"), (AssertExit(0, client), machines.Type(Survivor, "cli get key:1")));
        Assert.DoesNotMatch("operation-failed|clients-paused", machines.Type(Survivor, "status --json", exitCode: 1));
    });

    [Fact, Trait("stage", "soak")]
    public void A_limit_that_stops_it_is_named_and_the_same_command_finishes() => Play(static machines =>
    {
        Form(machines, SingleShard);
        Call(machines, "config set min-replicas-to-write 1");
        LoseTheNewerCopies(machines);
        string refusal = machines.Type(Survivor, Recover, exitCode: 1);
        Assert.Contains("min-replicas-to-write 0", refusal);
        Assert.Contains("To go on: hexad recover", refusal);
        Assert.Matches("(?s)because of min-replicas.*To go on: hexad recover", machines.Type(Survivor, "status", exitCode: 1));
        machines.Type(Survivor, "cli -e config set min-replicas-to-write 0");
        machines.Type(Survivor, Recover);
        AssertNewer(machines, Survivor);
    });

    [Fact, Trait("stage", "soak")]
    public void Mend_does_not_advise_an_in_sync_copy_that_lacks_writes() => Play(static machines =>
    {
        FormRegion(machines, 1, "create");
        Call(machines, "set key balance");
        Ambient.Sleep(2000);
        Call(machines, "set later 1");
        Ambient.Sleep(2000);
        machines.Reboot(Survivor);
        Call(machines, "set missed 1");
        machines.Reboot(1);
        machines.Reboot(2);
        StoredFile file = StoredFile.AllOn(machines[2].Disk).Single(static it => it.Path.EndsWith(".aof") && ValueIn(it) >= 0);
        file.Flip(8 * ValueIn(file));
        Start(machines, 2, Survivor);
        string advice = machines.Type(2, "mend node-1 --load-anyway");
        Assert.True(Regex.IsMatch(advice, "(?s)stopped: hexad recover --from 10.1.0.2.*10.1.0.3:6380 is not damaged, but lacks"), advice);

        static int ValueIn(StoredFile file) => file.Bytes.AsSpan().IndexOf("balance"u8);
    });

    [Fact, Trait("stage", "soak")]
    public void A_restarted_survivor_outwaits_its_silent_standby() => Play(static machines =>
    {
        Form(machines, SingleShard);
        FormRegion(machines, West, $"create --standby-of {machines.Type(1, "token")}");
        Ambient.Sleep(15_000);
        for (int number = West; number < West + 3; number++) machines.Reboot(number);
        LoseTheNewerCopies(machines);
        Assert.Contains("Writes: accepted.", machines.Type(Survivor, Skip));
        Assert.Equal("old", machines.Type(Survivor, "cli -e getset key:1 later"));
    });

    [Fact, Trait("stage", "soak")]
    public void Revocations_come_before_the_keys_and_later_changes_of_users_stay() => Play(static machines =>
    {
        Form(machines, SingleShard);
        Call(machines, "config set min-replicas-to-write 1");
        LoseTheNewerCopies(machines);
        machines.Type(Survivor, Recover, exitCode: 1);
        string meanwhile = UsersOfSurvivor(machines);
        ReplaceUser(machines);
        machines.Type(Survivor, "cli -e config set min-replicas-to-write 0");
        machines.Type(Survivor, Recover);
        Assert.Equal(("default hexad hired shop", "default hexad hired store"), (meanwhile, UsersOfSurvivor(machines)));
    });

    [Theory]
    [InlineData("brief", "setuser brief on >brief +ping", "deluser brief")]
    [InlineData("shop", "setuser shop >brief", "setuser shop <brief", Traits = ["stage", "soak"])]
    public void A_login_that_the_backup_has_never_seen_is_switched_off(string user, string grant, string revocation) => Play(machines =>
    {
        Form(machines, SingleShard);
        Ambient.Sleep(UploadMs);
        Call(machines, $"acl {grant}");
        Ambient.Sleep(200);
        machines.Reboot(Survivor);
        Call(machines, $"acl {revocation}", "set later 1");
        Ambient.Sleep(UploadMs);
        machines.Reboot(1);
        machines.Reboot(2);
        Start(machines, Survivor);
        string output = machines.Type(Survivor, Recover), login = $"cli auth {user} brief";
        Assert.StartsWith("WRONGPASS", machines.Type(Survivor, login));
        Assert.Equal("OK", machines.Type(Survivor, "cli auth former former"));
        // With other seeds, the backup may read the users in between. The catch-up then repeats the revocation itself.
        if (output.Contains("These users are now as they were")) return;
        machines.Type(Survivor, Regex.Match(output, $"cli acl setuser {user} on").Value);
        Assert.Equal("OK", machines.Type(Survivor, login));
    });

    [Fact, Trait("stage", "soak")]
    public void Later_changes_of_users_also_stay_if_the_source_was_unreadable_until_then() => Play(static machines =>
    {
        Form(machines, SingleShard);
        LoseTheNewerCopies(machines);
        KillRecoverBefore(machines, "AMEND");
        machines.World.Buckets["backups"].Fault = BucketFault.Unavailable;
        machines.Type(Survivor, Recover, exitCode: 1);
        ReplaceUser(machines);
        machines.World.Buckets["backups"].Fault = BucketFault.None;
        string output = machines.Type(Survivor, Recover);
        Assert.Equal("default hexad hired store", UsersOfSurvivor(machines));
        Assert.Matches("and stay: .*shop", output);
    });

    [Fact, Trait("stage", "soak")]
    public void The_order_of_a_dead_command_does_not_undo_writes_that_the_survivor_has_got_since() => Play(static machines =>
    {
        Form(machines, SingleShard);
        LoseTheNewerCopies(machines);
        KillRecoverBefore(machines, "TAKEOVER");
        machines.World.Buckets["backups"].Fault = BucketFault.Unavailable;
        Start(machines, 1, 2);
        Call(machines, "set key:1 latest");
        Ambient.Sleep(2000);
        machines.Reboot(1);
        machines.Reboot(2);
        Ambient.Sleep(20_000);
        machines.World.Buckets["backups"].Fault = BucketFault.None;
        machines.Type(Survivor, Recover);
        Assert.Equal("latest", TryAsApplication(machines, "get key:1"));
    });

    [Fact, Trait("stage", "soak")]
    public void A_cancellation_before_the_first_stage_lets_clients_in() => Play(static machines =>
    {
        Form(machines, SingleShard);
        LoseTheNewerCopies(machines);
        var paused = PausedWorker.Begin(machines, Survivor, Recover, static request => request.Contains("clients-paused"));
        VirtualTool cancel = machines.Begin(Survivor, $"operations {paused.Worker.Arguments[1].Split(':')[1]} --cancel");
        Ambient.Sleep(1000);
        paused.Resume();
        AssertExit(0, cancel);
        Assert.Contains("facts_clients_paused:0", machines.Type(Survivor, "cli -p 6380 info facts"));
    });

    [Fact, Trait("stage", "soak")]
    public void Promote_names_a_source_that_it_does_not_follow_and_needs_no_records_of_another_region() => Play(static machines =>
    {
        SimulatedRegionTests.FormPair(machines, "--single-shard");
        machines.Type(West, "cli -e -p 6380 cluster standby stop");
        Ambient.Sleep(10_000);
        string plan = machines.Type(West, "promote --dry-run");
        machines.Reboot(1);
        machines.Reboot(2);
        Ambient.Sleep(20_000);
        VirtualTool verb = machines.Begin(Survivor, "promote west --catch-up --yes");
        bool hasAskedForRecords = false;
        verb.BeforeSend = (_, request) => hasAskedForRecords |= verb.Output.Contains("[OK]")
            && Regex.IsMatch(Encoding.Latin1.GetString(request), $@"\nGET\r\n\S+\r\n{Control.Operation.EntryPrefix}\r");
        AssertExit(0, verb);
        Assert.Equal((true, false), (plan.Contains("may have newer data"), hasAskedForRecords));
    });

    [Theory, Trait("stage", "soak")]
    [InlineData(false)]
    [InlineData(true)]
    public void Promote_names_the_last_machine_of_its_source_if_that_has_the_newest_data(bool hasRestarted) => Play(machines =>
    {
        const string Advice = "run 'hexad recover' on 10.1.0.3";
        Form(machines, SingleShard);
        FormRegion(machines, West, $"create --standby-of {machines.Type(1, "token")}");
        Ambient.Sleep(15_000);
        for (int number = West; number < West + 3; number++) machines.Reboot(number);
        WriteNewer(machines);
        machines.World.Buckets["backups"].Fault = BucketFault.Unavailable;
        Call(machines, "set latest 1");
        Ambient.Sleep(2000);
        for (int number = 1; number < (hasRestarted ? West : Survivor); number++) machines.Reboot(number);
        machines.World.Buckets["backups"].Fault = BucketFault.None;
        Start(machines, hasRestarted ? [Survivor, 4, 5, 6] : [4, 5, 6]);
        Assert.Matches($"(?s)The newest data is in the region.*{Advice}.*caught up with the backup",
            machines.Type(West, "promote --catch-up --dry-run"));
        machines.Type(Survivor, Recover);
        Assert.Equal("1", machines.Type(Survivor, "cli -e get latest"));
    });

    private static HashSet<string> HostsDialedByWorker(SimulatedMachines machines, string command)
    {
        HashSet<string> hosts = [];
        machines.World.HexadStarted += tool =>
        {
            if (tool.Arguments is not ["service", var verb, ..] || !OperationWorker.IsVerb(verb)) return;
            tool.BeforeConnect = endpoint => hosts.Add(endpoint.Host);
        };
        machines.Type(Survivor, command);
        // It also connects to the servers that load its dumps.
        hosts.IntersectWith(Enumerable.Range(1, Survivor).Select(number => machines[number].Address));
        return hosts;
    }

    private static void KillRecoverBefore(SimulatedMachines machines, string argument)
    {
        VirtualTool verb = machines.Begin(Survivor, Recover);
        verb.BeforeSend = (_, request) =>
        {
            if (!Encoding.Latin1.GetString(request).Contains($"\n{argument}\r")) return;
            verb.SetPaused(true);
            verb.Wait(() => !verb.IsPaused, -1);
        };
        Assert.True(Polling.Until(() => verb.IsPaused, 120_000), verb.Output);
        verb.Kill();
    }

    private static void ReplaceUser(SimulatedMachines machines)
    {
        machines.Type(Survivor, "cli -e acl deluser shop");
        machines.Type(Survivor, "cli -e acl setuser store on >store");
    }

    private static string UsersOfSurvivor(SimulatedMachines machines) =>
        string.Join(' ', machines.Type(Survivor, "cli -e acl users").Split('\n').Order());

    private static string? TryAsApplication(SimulatedMachines machines, string command)
    {
        VirtualTool client = machines.Begin(Survivor, $"cli -e --no-auth-warning --user shop --pass shop {command}");
        Assert.True(client.WaitForExit(120_000));
        return client.ExitCode == 0 ? client.Output.Trim() : null;
    }

    internal static void Form(SimulatedMachines machines, string shape)
    {
        FormRegion(machines, 1, $"create{shape}");
        WriteOlder(machines);
        machines.Type(1, $"backup {MeantRestoreTests.NewBucket(machines)}");
    }

    internal static void FormRegion(SimulatedMachines machines, int first, string command)
    {
        machines.Type(first, command);
        for (int number = first + 1; number < first + 3; number++) machines.Type(number, $"join {machines.Type(first, "token")}");
        machines.Type(first, "status --wait 120");
    }

    private static void Call(SimulatedMachines machines, params string[] commands)
    {
        foreach (string command in commands) machines.Type(1, $"cli -e {command}");
    }

    private static void AddSpareAndKey(SimulatedMachines machines)
    {
        machines.Type(Spare, $"join {machines.Type(1, "token")}");
        machines.Type(1, "cli -e set added new");
        machines.Type(1, "status --wait 120");
        Ambient.Sleep(20_000);
    }

    private static void StopAllCopies(SimulatedMachines machines)
    {
        for (int number = 1; number < Spare; number++) machines.Reboot(number);
        Ambient.Sleep(20_000);
    }

    internal static void WriteOlder(SimulatedMachines machines) => Call(machines,
        $"mset {string.Join(" old ", Keys)} old deleted old expired old count 1", "acl setuser former on >former",
        "acl setuser shop on >shop ~* +@all", "ft.create dropped schema name text");

    internal static void WriteNewer(SimulatedMachines machines)
    {
        Call(machines, $"mset {string.Join(" new ", Keys)} new added new", "del deleted", "incr count", "acl deluser former",
            "acl setuser hired on >hired", "ft.dropindex dropped", "ft.create created schema name text");
        TheftTests.LoadLibrary(machines, "library", "1");
        // It expires only after the loss, so no log has its deletion.
        Call(machines, $"pexpire expired {UploadMs + 1000}");
        Ambient.Sleep(UploadMs);
    }

    internal static void LoseTheNewerCopies(SimulatedMachines machines)
    {
        machines.Type(Survivor, "service stop");
        Ambient.Sleep(5000);
        WriteNewer(machines);
        machines.Reboot(1);
        machines.Reboot(2);
        Start(machines, Survivor);
    }

    internal static void Start(SimulatedMachines machines, params int[] numbers)
    {
        foreach (int number in numbers) machines.Begin(number, "service run");
        Ambient.Sleep(20_000);
    }

    internal static void AssertNewer(SimulatedMachines machines, int number)
    {
        Assert.Equal(Enumerable.Repeat("new", KeyCount + 1), Ask($"mget added {string.Join(' ', Keys)}").Split('\n'));
        Assert.Equal(("0", "created"), (Ask("exists deleted expired"), Ask("ft._list")));
        Assert.Equal(["default", "hexad", "hired", "shop"], Ask("acl users").Split('\n').Order());
        Assert.Contains("library", Ask("function list"));
        Assert.Equal("3", Ask("--no-auth-warning --user shop --pass shop incr count"));

        string Ask(string command) => machines.Type(number, $"cli -e {command}");
    }

    private static void Copy(Disk from, Disk to, string folder)
    {
        to.MakeFolder(folder);
        foreach (string name in from.List(folder)) to.Place($"{folder}/{name}", from.Peek($"{folder}/{name}"));
        foreach (string name in from.ListFolders(folder)) Copy(from, to, $"{folder}/{name}");
    }
}
