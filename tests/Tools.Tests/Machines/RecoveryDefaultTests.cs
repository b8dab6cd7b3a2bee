using System;
using System.Linq;
using System.Text;
using System.Text.RegularExpressions;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Life;
using Hexad.Simulator.Virtual;
using Xunit;
using static Hexad.Tools.Tests.CatchUpTests;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

/// <summary>What <c>recover</c>, <c>promote</c> and <c>standby</c> keep in a script that gives them no other option than --yes.</summary>
[Trait("length", "long")]
public sealed class RecoveryDefaultTests
{
    private const int East = 1, Survivor = 3, West = 4;

    [Fact]
    public void Recover_refuses_without_the_bucket_and_waits_for_one_that_returns() => Play(static machines =>
    {
        Form(machines, "");
        LoseTheNewerCopies(machines);
        machines.World.Buckets["backups"].Fault = BucketFault.Unavailable;
        new LossTrial(machines, Survivor, "recover", LossCode.NewerDataUnreachable, "--no-catch-up")
        {
            IsUnchanged = () => Assert.Contains("has stopped", machines.Type(Survivor, "recover --dry-run --no-catch-up")),
        }.Refuse();

        VirtualTool recovery = machines.Begin(Survivor, "recover --yes");
        Ambient.Sleep(15_000);
        machines.World.Buckets["backups"].Fault = BucketFault.None;
        AssertExit(0, recovery);
        AssertNewer(machines, Survivor);
    });

    [Fact]
    public void A_silent_standby_does_not_cost_the_newer_data_of_the_backup() => Play(static machines =>
    {
        Form(machines, "");
        FormRegion(machines, West, $"create --standby-of {machines.Type(East, "token")}");
        Ambient.Sleep(15_000);
        for (int number = West; number < West + 3; number++) machines.Reboot(number);
        LoseTheNewerCopies(machines);
        string refusal = machines.Type(Survivor, "recover --yes", exitCode: 1);
        Assert.EndsWith("\nhexad recover --yes --partial-catch-up", refusal);
        // The silent standby may also have been promoted.
        refusal = machines.Type(Survivor, "recover --yes --partial-catch-up", exitCode: 1);
        Assert.Contains("has stopped", machines.Type(Survivor, "recover --dry-run --no-catch-up"));
        machines.Type(Survivor, Regex.Match(refusal, "first run: hexad (.*)").Groups[1].Value);
        Assert.Contains("caught up with the backup", machines.Type(Survivor, "recover --yes --partial-catch-up"));
        Assert.Equal("new", machines.Type(Survivor, "cli -e get added"));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true, Traits = ["stage", "soak"])]
    public void A_standby_catches_up_from_a_backup_that_is_younger_than_itself(bool forgetsSource) => Play(machines =>
    {
        SimulatedRegionTests.FormPair(machines, "--single-shard");
        WriteOlder(machines);
        machines.Type(East, $"backup {MeantRestoreTests.NewBucket(machines)}");
        Ambient.SetVariable("AWS_ACCESS_KEY_ID", null);
        Ambient.SetVariable("AWS_SECRET_ACCESS_KEY", null);
        Ambient.Sleep(15_000);
        for (int number = West; number < West + 3; number++) machines.Reboot(number);
        WriteNewer(machines);
        for (int number = East; number < West; number++) machines.Reboot(number);
        Start(machines, 4, 5, 6);
        if (forgetsSource) machines.Type(West, "regions --forget east --yes");
        Assert.Contains("caught up with the backup", machines.Type(West, "promote --yes"));
        AssertNewer(machines, West);
        machines.Type(West, "regions --forget east");
        Assert.Contains("has had a backup, and has none now", machines.Type(West, "status", exitCode: 1));
        machines.Type(West, "backup off");
        machines.Type(West, "status --wait 30");
    });

    [Fact]
    public void A_standby_with_a_backup_on_another_server_still_reaches_that_of_its_source() => Play(static machines =>
    {
        Form(machines, "");
        FormRegion(machines, West, $"create --standby-of {machines.Type(East, "token")}");
        Ambient.Sleep(15_000);
        machines.World.Buckets.Create("backups at https://other.test", "operator");
        Ambient.SetVariable("AWS_ENDPOINT_URL", "https://other.test");
        machines.Type(West, "backup s3://backups/west");
        for (int number = West; number < West + 3; number++) machines.Reboot(number);
        WriteNewer(machines);
        for (int number = East; number < West; number++) machines.Reboot(number);
        Start(machines, 4, 5, 6);
        Assert.Contains("caught up with the backup", machines.Type(West, "promote --yes"));
        AssertNewer(machines, West);
    });

    [Fact]
    [Tries(LossCode.NewerDataUnreachable)]
    public void Recover_does_not_reopen_a_region_beside_its_promoted_standby() => Play(static machines =>
    {
        SimulatedRegionTests.FormPair(machines, "--single-shard");
        machines.Reboot(1);
        machines.Reboot(2);
        Ambient.Sleep(20_000);
        machines.Type(West, "promote --yes --no-catch-up");
        new LossTrial(machines, Survivor, "recover", LossCode.NewerDataUnreachable, "--no-catch-up")
        {
            IsUnchanged = () => Assert.Contains("has stopped", machines.Type(Survivor, "recover --dry-run --no-catch-up")),
        }.RefuseAndFollow();
    });

    [Fact, Trait("stage", "soak")]
    [Tries(LossCode.NewerDataUnreachable)]
    public void A_standby_that_cannot_reach_its_running_source_catches_up_from_the_backup() => Play(static machines =>
    {
        SimulatedRegionTests.FormPair(machines, "--single-shard");
        WriteOlder(machines);
        machines.Type(East, $"backup {MeantRestoreTests.NewBucket(machines)}");
        Ambient.Sleep(15_000);
        for (int number = West; number < West + 3; number++) machines.Reboot(number);
        machines.World.World.Network.Rejects.AddRange(
            from west in Enumerable.Range(West, 3)
            from east in Enumerable.Range(East, 3)
            select new RejectRule(machines[west], machines[east], 6379));
        WriteNewer(machines);
        Start(machines, 4, 5, 6);
        Assert.Contains("caught up with the backup",
            new LossTrial(machines, West, "promote", LossCode.NewerDataUnreachable, "--partial-catch-up")
            {
                IsUnchanged = () => machines.Type(West, "cli -e del none", exitCode: 1),
            }.RefuseAndFollow());
        AssertNewer(machines, West);
    });

    [Fact]
    public void On_machines_the_cluster_tool_leaves_a_recovery_and_a_promotion_to_the_verbs() => Play(static machines =>
    {
        SimulatedRegionTests.FormPair(machines, "--single-shard");
        machines.Reboot(1);
        machines.Reboot(2);
        Ambient.Sleep(20_000);
        Try(Survivor, "recover", () => Assert.Contains("has stopped", machines.Type(Survivor, "recover --dry-run --no-catch-up")));
        Try(West, "promote", () => machines.Type(West, "cli -e del none", exitCode: 1));

        void Try(int number, string verb, Action isUnchanged)
        {
            string typed = $"cli --cluster {verb} {machines[number].Address}:6380";
            Assert.Contains($"run: hexad {verb}\n", machines.Type(number, typed, exitCode: 1));
            new LossTrial(machines, number, typed, LossCode.NewerDataUnreachable, "--cluster-no-catch-up") { IsUnchanged = isUnchanged }
                .RefuseAndFollow();
            Ambient.Sleep(3000);
            machines.Type(number, "cli -e set a 1");
        }
    });

    [Fact]
    public void A_failed_catch_up_has_deleted_no_key_that_can_expire() => Play(static machines =>
    {
        Form(machines, "");
        machines.Type(East, "cli -e set session kept ex 100000");
        LoseTheNewerCopies(machines);
        var paused = PausedWorker.Begin(machines, Survivor, "recover --yes", "RESTORE");
        Assert.Equal("kept", machines.Type(Survivor, "cli -e get session"));
        paused.Resume();
        paused.AwaitEnd(machines, Survivor);
        AssertNewer(machines, Survivor);
    });

    [Fact]
    public void Promote_loses_no_acknowledged_write_of_a_source_that_still_runs() => Play(static machines =>
    {
        SimulatedRegionTests.FormPair(machines, "--single-shard");
        VirtualTool writer = machines.Begin(East, "cli -e -r 100000 -i 0.002 incr count");
        Ambient.Sleep(1000);
        machines.Type(West, "promote --yes");
        Ambient.Sleep(10_000);
        writer.Kill();
        string last = Regex.Matches(writer.Output, @"(?m)^\d+$")[^1].Value;
        Assert.Equal(last, machines.Type(West, "cli -e get count"));
        Assert.Contains("0 changes", machines.Type(East, "standby --list-lost"));
    });

    [Fact]
    [Tries(LossCode.KeysReplaced)]
    public void A_new_copy_first_saves_the_writes_that_its_source_lacks() => Play(static machines =>
    {
        SimulatedRegionTests.FormPair(machines, "--single-shard");
        machines.Type(West, "promote --no-fence --yes");
        machines.Type(West, "cli -e set only-west 1");
        string output = new LossTrial(machines, West, "standby --of east", LossCode.KeysReplaced, "--replace")
        {
            Asks = false,
            IsUnchanged = () => Assert.Equal("1", machines.Type(West, "cli -e incrby only-west 0")),
        }.RefuseAndFollow();
        Match kept = Regex.Match(output, @"10\.1\.0\.(\d):\d+ keeps .* in (\S+)\.");
        Assert.Equal("0", machines.Type(West, "cli -e exists only-west"));
        machines.Type(West, "status --wait 60");
        Assert.Contains(kept.Groups[2].Value, machines.Type(West, "status", exitCode: 1));

        (int number, string path) = (int.Parse(kept.Groups[1].Value), kept.Groups[2].Value);
        machines[East].Disk.Place("/kept.rdb", machines[number].Disk.Peek(path));
        machines.Type(East, "restore /kept.rdb --merge --yes");
        Assert.Equal("1", machines.Type(East, "cli -e get only-west"));
        machines.Type(number, $"discard {path}");
        Ambient.Sleep(10_000);
        machines.Type(West, "status");
    });

    [Fact]
    [Tries(LossCode.CopyIncomplete)]
    public void A_standby_whose_source_is_lost_during_its_copy_is_promoted_only_with_its_option() => Play(static machines =>
    {
        SimulatedRegionTests.FormPair(machines, "--single-shard");
        machines.Type(West, "promote --no-fence --yes");
        machines.Type(East, "cli -e setrange large 4000000 x");
        VirtualTool copy = machines.Begin(West, "standby --of east --replace --yes");
        bool follows = false;
        copy.BeforeSend = (_, bytes) =>
        {
            if (follows) copy.Abort();
            copy.ThrowIfEnded();
            follows = bytes.AsSpan().IndexOf("\nFOLLOW\r"u8) >= 0;
        };
        AssertExit(137, copy);
        for (int number = East; number < West; number++) machines.Reboot(number);
        Ambient.Sleep(20_000);
        new LossTrial(machines, West, "promote", LossCode.CopyIncomplete, "--accept-loss")
        {
            Asks = false,
            IsUnchanged = () => machines.Type(West, "cli -e del none", exitCode: 1),
        }.RefuseAndFollow();
        Assert.Equal("0", machines.Type(West, "cli -e del large"));
    });

    [Theory]
    [InlineData(1)]
    [InlineData(2, Traits = ["stage", "soak"])]
    [Tries(LossCode.TargetLacksData)]
    public void The_slots_of_a_lost_shard_stay_closed_until_the_operator_opens_them(int survivor) => Play(machines =>
    {
        string[] keys = [.. Enumerable.Range(0, 30).Select(static i => $"key:{i}")];
        machines.Form();
        machines.Type(1, $"cli -e mset {string.Join(" old ", keys)} old");
        machines.Type(1, "cli -e acl setuser shop on >shop ~* +@all");
        Ambient.Sleep(3000);
        foreach (int number in Enumerable.Range(1, 3).Except([survivor])) machines.Reboot(number);
        Ambient.Sleep(20_000);
        string output = machines.Type(survivor, "recover --yes");
        Assert.Matches("(?s)Writes: NOT accepted.*closed to applications", output);
        string opening = Regex.Match(output, "hexad (mend slots .*)").Groups[1].Value;

        string[] lost = [.. keys.Where(key => machines.Type(survivor, $"cli exists {key}") != "1")];
        foreach (string call in (string[])[.. lost.Select(static key => $"incr {key}"), "dbsize"])
            Assert.Contains("have not been restored", machines.Type(survivor, $"cli {call}"));
        string kept = keys.Except(lost).First();
        Assert.Equal("old", AsApplication($"get {kept}"));
        foreach (string call in (string[])[$"get {lost[0]}", $"set {lost[0]} new", $"mget {kept} {lost[0]}", $"mset {kept} a {lost[0]} b",
            $"eval return(redis.call('incr','{lost[0]}')) 0", "keys *", "dbsize"])
            Assert.Contains("have not been restored", AsApplication(call));
        Ambient.Sleep(6 * 60_000);
        Assert.Contains("have not been restored", AsApplication($"get {lost[0]}"));
        Assert.Contains("closed to applications", machines.Type(survivor, "status", exitCode: 1));

        machines[survivor].Disk.Place("/password", Encoding.ASCII.GetBytes(OldServers.Password));
        var old = new OldServers(machines.World, ["10.2.0.1"]);
        old.Call("SET", lost[0], "old");
        new LossTrial(machines, survivor, "export redis://10.2.0.1 --password-file /password --exact", LossCode.TargetLacksData,
            "--accept-loss")
        {
            IsUnchanged = () => Assert.Equal("old", old.Call("GET", lost[0]).Text),
        }.RefuseAndFollow();
        Assert.Equal("old", old.Call("GET", kept).Text);

        machines.Type(survivor, opening);
        Ambient.Sleep(2000);
        Assert.Equal(("old", "OK"), (AsApplication($"get {kept}"), AsApplication($"set {lost[0]} new")));

        string AsApplication(string call) => machines.Type(survivor, $"cli --no-auth-warning --user shop --pass shop {call}");
    });

    [Fact, Trait("stage", "soak")]
    public void The_slots_stay_closed_if_recover_dies_before_its_record() => Play(static machines =>
    {
        machines.Form();
        machines.Type(1, "cli -e acl setuser shop on >shop ~* +@all");
        Ambient.Sleep(3000);
        // The one machine without a copy of slot 0.
        string shard = machines.Type(1, "cli -p 6380 cluster slots").Split("\n0\n")[^1];
        int survivor = Enumerable.Range(1, 3)
            .Single(number => !Regex.Matches(shard, @"10\.1\.0\.\d").Take(2).Any(it => it.Value == machines[number].Address));
        foreach (int number in Enumerable.Range(1, 3).Except([survivor])) machines.Reboot(number);
        Ambient.Sleep(20_000);
        VirtualTool recovery = machines.Begin(survivor, "recover --yes");
        recovery.BeforeSend = (_, request) =>
        {
            if (!recovery.Output.Contains("Waiting for the nodes") || !Encoding.Latin1.GetString(request).Contains(KeyLoss.Entry)) return;
            recovery.SetPaused(true);
            recovery.Wait(() => !recovery.IsPaused, -1);
        };
        Assert.True(Polling.Until(() => recovery.IsPaused, 120_000), recovery.Output);
        recovery.Kill();
        Ambient.Sleep(6 * 60_000);
        // This key has slot 0.
        Assert.Contains("have not been restored", machines.Type(survivor, "cli --no-auth-warning --user shop --pass shop get 3560"));
        Assert.Contains("closed to applications", machines.Type(survivor, "status", exitCode: 1));
    });
}
