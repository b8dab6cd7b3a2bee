using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Life;
using Hexad.Reconciling;
using Xunit;
using static Hexad.Tools.Tests.RestoreScene;
using static Hexad.Tools.Tests.SimulatedMachines;
using Operation = Hexad.Control.Operation;

namespace Hexad.Tools.Tests;

[Trait("length", "long")]
public sealed class RestoreOperationTests
{
    private const int LongPauseMs = Retries.PatienceMs + 10_000;

    public enum Loss { Terminal, Machine }

    // Only a cluster that has never had key groups adopts those of a backup, and machines begin with the known ones.
    public static IEnumerable<TheoryDataRow<Loss, RestoreStage?, bool>> Losses =>
        from loss in Enum.GetValues<Loss>()
        from stage in Enum.GetValues<RestoreStage>().Except([RestoreStage.Groups]).Cast<RestoreStage?>().Prepend(null)
        from isSharded in (bool[])[false, true]
        select new TheoryDataRow<Loss, RestoreStage?, bool>(loss, stage, isSharded)
        {
            Traits = (loss, stage, isSharded) is (Loss.Terminal, RestoreStage.Keys, false) ? [] : new() { ["stage"] = ["soak"] },
        };

    public static MatrixTheoryData<Loss, RestoreStage, bool> LossesInTerminal =>
        new(Enum.GetValues<Loss>(), Enum.GetValues<RestoreStage>().Except([RestoreStage.Groups]), [false, true]);

    [Theory, MemberData(nameof(LossesInTerminal)), Trait("stage", "soak")]
    public void A_restore_in_a_terminal_is_a_finding_after_a_loss(Loss loss, RestoreStage stage, bool isSharded) => Play(machines =>
    {
        var scene = new RestoreScene(machines, isSharded);
        VirtualTool verb = scene.BeginAndHold($"{Damage(scene, stage)} --in-terminal", stage);
        if (loss == Loss.Terminal) verb.Kill();
        else machines[1].PowerFailure();

        string advised = scene.AwaitFailure(loss == Loss.Terminal ? [1, 2, 3] : [2, 3]);
        machines.Type(2, $"{advised} --yes");
        Assert.Equal((KeyCount, $"{KeyCount}"), (scene.CountOf("saved"), scene.Call("dbsize")));
        Assert.Empty(scene.FindingsOn(3));
    });

    [Theory, MemberData(nameof(Losses))]
    public void A_restore_ends_by_itself_after_a_loss(Loss loss, RestoreStage? stage, bool isSharded) => Play(machines =>
    {
        var scene = new RestoreScene(machines, isSharded);
        string command = Damage(scene, stage);
        string? stream = StreamOf(scene);
        VirtualTool verb = scene.BeginAndHold(command, stage);
        Assert.Equal(FindingCode.OperationRunning, Assert.Single(scene.FindingsOn(3)).Code);
        if (loss == Loss.Terminal) verb.Kill();
        else machines[1].PowerFailure();
        scene.Release();

        scene.AwaitEnd();
        Assert.Equal((KeyCount, $"{KeyCount}"), (scene.CountOf("saved"), scene.Call("dbsize")));
        Assert.Contains("library", scene.Call("function list"));
        Assert.Contains("shop", scene.Call("acl users"));
        Assert.Equal(stage == RestoreStage.Changes, StreamOf(scene) != stream);
    });

    [Theory]
    [InlineData("", KeyCount, KeyCount)]
    [InlineData("--only-missing", KeyCount - 1, KeyCount + 1)]
    [InlineData("--merge", KeyCount - 1, KeyCount + 2)]
    [InlineData("--replace", KeyCount, KeyCount + 1)]
    [InlineData("--pattern key:* --delete-keys", KeyCount, KeyCount)]
    [InlineData("--exact", KeyCount, KeyCount)]
    public void Each_mode_outlasts_the_loss_of_its_machine_with_the_primary(string mode, int savedCount, int keyCount) => Play(machines =>
    {
        var scene = new RestoreScene(machines);
        if (!IsPrimary()) machines.Type(1, "cli -p 6380 -e cluster failover");
        Assert.True(Polling.Until(() => IsPrimary() && machines.Type(2, "cli flushall") == "OK", 30_000));
        if (mode != "") scene.Call("mset key:1 newer key:new newer");
        scene.BeginAndHold($"{scene.Restore} {mode} --yes".Replace("  ", " "), "RESTORE\r\n$6\r\nkey:", skippedCount: 1);
        machines[1].PowerFailure();
        scene.Release();

        Assert.True(Polling.Until(() => machines.Type(2, "cli -p 6380 info facts").Contains("facts_clients_paused:0"), 120_000, 3000));
        Assert.Equal((savedCount, $"{keyCount}"), (scene.CountOf("saved"), scene.Call("dbsize")));

        bool IsPrimary() => machines.Type(1, "cli -p 6380 info replication").Contains("role:master");
    });

    [Theory, Trait("stage", "soak")]
    [InlineData(false, "")]
    [InlineData(true, "")]
    [InlineData(false, " --in-terminal")]
    public void A_restore_outlasts_a_rotation(bool isSharded, string options) => Play(machines =>
    {
        var scene = new RestoreScene(machines, isSharded, isBucket: false);
        scene.Call("flushall");
        VirtualTool verb = scene.BeginAndHold($"restore --before-flush --only-missing --json{options}");
        machines.Type(2, "rotate secrets");
        scene.Release();
        Assert.Matches($"(?s)continues when.*Restored {KeyCount} keys.*\"errors\":\\[\\]", AssertExit(0, verb));
        Assert.Equal(KeyCount, scene.CountOf("saved"));
    });

    [Theory, Trait("stage", "soak")]
    [InlineData(false, true)]
    [InlineData(false, false)]
    [InlineData(true, true)]
    [InlineData(true, false)]
    public void A_restore_outlasts_a_failover(bool isSharded, bool losesPower) => Play(machines =>
    {
        var scene = new RestoreScene(machines, isSharded);
        if (!isSharded && !IsPrimary()) machines.Type(3, "cli -p 6380 -e cluster failover");
        Assert.True(isSharded || Polling.Until(IsPrimary, 30_000));
        Assert.True(Polling.Until(() => machines.Type(2, "cli flushall") == "OK", 30_000));
        VirtualTool verb = scene.BeginAndHold(scene.Restore);
        if (losesPower) machines[3].PowerFailure();
        else machines.Type(3, "service stop --yes");
        scene.Release();
        // The reply to a batch is awaited for twice as long.
        Assert.True(verb.WaitForExit(60_000), verb.Output);
        Assert.Contains("continues when", AssertExit(0, verb));
        Assert.Equal(KeyCount, scene.CountOf("saved"));

        bool IsPrimary() => machines.Type(3, "cli -p 6380 info replication").Contains("role:master");
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true, Traits = ["stage", "soak"])]
    public void A_former_owner_that_wakes_up_writes_nothing(bool isSharded) => Play(machines =>
    {
        var scene = new RestoreScene(machines, isSharded);
        scene.SetAll("wrong");
        VirtualTool verb = scene.BeginAndHold($"{scene.Restore} --replace");
        scene.Worker.SetPaused(true);
        AssertExit(0, verb);
        Assert.Equal(KeyCount, scene.CountOf("saved"));

        scene.SetAll("newer");
        scene.Release();
        scene.Worker.SetPaused(false);
        Assert.True(scene.Worker.WaitForExit(60_000));
        Assert.Equal(KeyCount, scene.CountOf("newer"));
    });

    [Theory]
    [InlineData("", true)]
    [InlineData(" --in-terminal", true, Traits = ["stage", "soak"])]
    [InlineData(" --in-terminal", false, Traits = ["stage", "soak"])]
    public void A_stopped_restore_is_a_finding_whose_command_finishes_it(string options, bool isTerminated) => Play(machines =>
    {
        var scene = new RestoreScene(machines);
        scene.Call("flushall");
        VirtualTool verb = scene.BeginAndHold($"restore --before-flush{options}");
        if (isTerminated) verb.Terminate();
        else verb.Kill();
        AssertExit(isTerminated ? 143 : 137, verb);
        Assert.NotEmpty(scene.FindingsOn(3));

        string command = scene.AwaitFailure(1, 2, 3);
        Assert.InRange(scene.CountOf("saved"), 1, KeyCount - 1);
        // This machine has no file of the first run.
        machines.Type(3, command);
        Assert.Equal(KeyCount, scene.CountOf("saved"));
        Assert.Empty(scene.FindingsOn(1));
    });

    [Theory, Trait("stage", "soak")]
    [InlineData("--replace")]
    [InlineData("--only-missing")]
    public void Only_a_restore_that_overwrites_nothing_resumes_late(string option) => Play(machines =>
    {
        var scene = new RestoreScene(machines, isBucket: false);
        scene.Call("flushall");
        scene.BeginAndHold($"{scene.Restore} {option} --no-pause");
        machines.Reboot(1);
        string command = scene.AwaitFailure(2, 3);
        scene.Call("set key:1 newer");
        Ambient.Sleep(LongPauseMs);
        machines.Type(1, "service start");
        if (option == "--only-missing")
        {
            scene.AwaitEnd();
            Assert.Equal((1, KeyCount - 1), (scene.CountOf("newer"), scene.CountOf("saved")));
            return;
        }

        Assert.True(Polling.Until(() => machines.Type(2, "operations").Contains("failed"), 60_000, 1000));
        Assert.Contains("has been paused", machines.Type(2, "status", exitCode: 1));
        Assert.Equal(1, scene.CountOf("newer"));
        machines.Type(1, command);
        Assert.Equal(KeyCount, scene.CountOf("saved"));
    });

    [Fact, Trait("stage", "soak")]
    public void A_suspended_restore_does_not_go_on_overwriting_late() => Play(static machines =>
    {
        var scene = new RestoreScene(machines, isBucket: false);
        scene.SetAll("newer");
        VirtualTool verb = scene.BeginAndHold($"{scene.Restore} --replace --no-pause --in-terminal", stage: null);
        verb.SetPaused(true);
        scene.Release();
        Ambient.Sleep(LongPauseMs);
        verb.SetPaused(false);
        Assert.Contains("has been paused", AssertExit(1, verb));
        Assert.Equal(KeyCount, scene.CountOf("newer"));
    });

    [Fact, Trait("stage", "soak")]
    public void A_refusal_is_a_finding_only_after_a_write() => Play(static machines =>
    {
        var scene = new RestoreScene(machines, isBucket: false);
        machines.Type(1, "export /dump.rdb");
        Assert.Contains("without keys", machines.Type(1, scene.Restore, exitCode: 1));
        Assert.Contains("Nothing was changed", machines.Type(1, "restore /dump.rdb", exitCode: 1));
        Assert.Empty(scene.FindingsOn(2));

        scene.Call("flushall");
        VirtualTool verb = scene.BeginAndHold("restore /dump.rdb");
        scene.SetAll("newer");
        scene.Release();
        AssertExit(1, verb);
        machines.Type(1, "restore /dump.rdb", exitCode: 1);
        machines.Type(1, scene.AwaitFailure(2));
        Assert.Equal(KeyCount, scene.CountOf("newer"));
        Assert.Empty(scene.FindingsOn(2));
    });

    [Fact, Trait("stage", "soak")]
    public void Only_a_restore_of_the_same_keys_ends_the_finding_of_another() => Play(static machines =>
    {
        var scene = new RestoreScene(machines);
        scene.Call("flushall");
        scene.BeginAndHold("restore --before-flush").Terminate();
        scene.AwaitFailure(2);
        machines.Type(1, "restore --before-flush --pattern key:1 --yes", exitCode: 1);
        Assert.Single(scene.FindingsOn(2));
        machines.Type(1, $"{scene.Restore} --replace");
        Assert.Empty(scene.FindingsOn(2));
    });

    [Fact, Trait("stage", "soak")]
    public void A_repeated_command_attaches_although_its_time_is_relative() => Play(static machines =>
    {
        var scene = new RestoreScene(machines);
        Ambient.Sleep(3000);
        scene.Call("flushall");
        scene.BeginAndHold("restore --until 2s").Kill();
        Ambient.Sleep(5000);
        VirtualTool second = machines.Begin(2, "restore --until 2s");
        Assert.True(Polling.Until(() => second.Output.Contains("under way already"), 60_000), second.Output);
        scene.Worker.Kill();
        Assert.Contains($"Restored {KeyCount} keys", AssertExit(0, second));
    });

    [Fact, Trait("stage", "soak")]
    public void A_service_refuses_an_order_that_no_machine_has_signed() => Play(static machines =>
    {
        var scene = new RestoreScene(machines, isBucket: false);
        machines.Type(1, "export /dump.rdb");
        scene.Call("flushall");
        Operation order = new Operation("0badc0de", OperationKind.Restore) { Owner = "10.1.0.1", Command = ["restore"] }
            .With(("place", "/dump.rdb")).Submitted(Ambient.UnixMs);
        string quoted = string.Concat(order.Encode().Select(static letter => $"\\x{(int)letter:x2}"));
        scene.Call($"-p 6380 --quoted-input cluster facts amend set {order.Entry} \"{quoted}\"");

        Assert.True(Polling.Until(() => Stored().HasEnded, 60_000, 1000));
        Assert.Contains("not signed", Stored().Error);
        Assert.Equal("0", scene.Call("dbsize"));

        Operation Stored() => Operation.Parse(order.Id, scene.Call($"-p 6380 cluster facts get {order.Entry}").Split('\n', 2)[1]);
    });

    [Fact, Trait("stage", "soak")]
    public void Adding_the_missing_keys_does_not_finish_a_restore_that_overwrites() => Play(static machines =>
    {
        var scene = new RestoreScene(machines);
        scene.SetAll("wrong");
        scene.BeginAndHold($"{scene.Restore} --replace").Terminate();
        scene.AwaitFailure(2);
        machines.Type(1, $"{scene.Restore} --only-missing", exitCode: 1);
        Assert.NotEqual(0, scene.CountOf("wrong"));

        machines.Type(1, scene.AwaitFailure(2));
        Assert.Equal(KeyCount, scene.CountOf("saved"));
        Assert.Empty(scene.FindingsOn(2));
    });

    [Theory]
    [InlineData(1)]
    [InlineData(100_000_000)]
    [InlineData(900_000_000)]
    public void Restored_settings_never_change_the_memory(int savedBytes) => Play(machines =>
    {
        TheftTests.FormSingleShard(machines);
        machines.Type(1, $"cli -e config set maxmemory {savedBytes}");
        machines[1].Disk.MakeFolder("/dump");
        machines.Type(1, "cli --cluster backup 10.1.0.1:6380 /dump --cluster-with-settings");
        machines.Type(1, "cli -e config set maxmemory 500000000");
        List<string> imported = [];
        machines.World.HexadStarted += tool => tool.BeforeSend = (_, request) =>
        {
            if (Encoding.Latin1.GetString(request) is var text && text.Contains("\nIMPORT\r")) imported.Add(text);
        };

        machines.Type(1, "restore /dump --only-definitions --with-settings");
        machines.Type(1, "restore /dump --only-definitions --with-settings --in-terminal");
        machines.Type(1, "cli --cluster restore 10.1.0.1:6380 /dump --cluster-only-definitions --cluster-with-settings");
        Assert.Equal([true, true, true], imported.Select(static text => text.Contains("500000000")));
        Assert.EndsWith("500000000", machines.Type(2, "cli config get maxmemory"));
    });

    // Returns the command that undoes the damage, and passes the stage.
    private static string Damage(RestoreScene scene, RestoreStage? stage)
    {
        (string[] accident, string options) = stage switch
        {
            RestoreStage.Definitions => ((string[])["function flush"], " --only-definitions"),
            RestoreStage.Deletions => (["mset key:1 wrong key:new wrong"], " --pattern key:* --delete-keys --yes"),
            RestoreStage.Changes => (["set key:1 wrong"], " --replace"),
            RestoreStage.Settings => (["flushall", "acl deluser shop"], " --with-settings"),
            _ => (["flushall", "function flush"], ""),
        };
        foreach (string command in accident) scene.Call(command);
        return scene.Restore + options;
    }

    private static string? StreamOf(RestoreScene scene) => InfoText.Field(scene.Call("-p 6380 info facts"), "facts_stream");
}
