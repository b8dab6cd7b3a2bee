using System;
using System.IO;
using System.Linq;
using System.Text;
using Hexad.Backup;
using Hexad.ChangeRules;
using Hexad.Client;
using Hexad.Control;
using Hexad.Core;
using Hexad.Life;
using Hexad.Machines;
using Xunit;
using static Hexad.Tools.Tests.RestoreScene;
using static Hexad.Tools.Tests.SimulatedMachines;
using Operation = Hexad.Control.Operation;

namespace Hexad.Tools.Tests;

/// <summary>A restore does what the operator has ordered, and is unfinished until all of that is done.</summary>
[Trait("length", "long"), Trait("stage", "soak")]
public sealed class RestoreOrderTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2000)]
    public void A_restore_deletes_only_the_keys_of_its_plan(int count) => Play(machines =>
    {
        var scene = new RestoreScene(machines);
        scene.Call($"mset key:gone 1 {string.Join(' ', Enumerable.Range(0, count).Select(static i => $"key:shown:{i} 1"))}");
        VirtualTool verb = LeavingTests.AtTerminal(machines, 1, "yes", $"{scene.Restore} --pattern key:* --delete-keys");
        Assert.True(Ambient.Host!.Wait(() => verb.Output.Contains("type 'yes'"), 60_000), verb.Output);
        verb.SetPaused(true);
        scene.Call("del key:gone");
        scene.Call("set key:later 1");
        verb.SetPaused(false);
        Assert.DoesNotContain("cannot record", AssertExit(0, verb));
        Assert.Equal(("1", $"{KeyCount + 1}"), (scene.Call("exists key:later"), scene.Call("dbsize")));
    });

    [Fact]
    public void A_second_attempt_deletes_no_new_key() => Play(static machines =>
    {
        var scene = new RestoreScene(machines);
        scene.Call("mset key:1 wrong key:shown 1");
        VirtualTool verb = scene.BeginAndHold($"{scene.Restore} --pattern key:* --delete-keys --yes --json", RestoreStage.Deletions);
        scene.Call("set key:later 1");
        scene.Worker.Kill();
        string output = AssertExit(0, verb);
        Assert.Equal(("1", "0"), (scene.Call("exists key:later"), scene.Call("exists key:shown")));
        Assert.Contains("\"done_steps\":3", output);
    });

    [Theory]
    [InlineData(1)]
    [InlineData(KeyCount - 2)]
    public void A_second_attempt_leaves_the_keys_that_the_plan_showed_as_equal(int wrongCount) => Play(machines =>
    {
        var scene = new RestoreScene(machines);
        scene.Call($"mset {string.Join(' ', Enumerable.Range(2, wrongCount).Select(static i => $"key:{i} wrong"))}");
        VirtualTool verb = scene.BeginAndHold($"{scene.Restore} --pattern key:* --yes", stage: null);
        scene.Call("set key:0 newer");
        scene.Call("del key:1");
        scene.Worker.Kill();
        string output = AssertExit(0, verb);
        Assert.Equal(("newer", "0", KeyCount - 2), (scene.Call("get key:0"), scene.Call("exists key:1"), scene.CountOf("saved")));
        Assert.Contains("2 matching keys have changed", output);
    });

    [Fact]
    public void A_key_that_is_deleted_after_the_plan_for_missing_keys_stays_deleted() => Play(static machines =>
    {
        var scene = new RestoreScene(machines);
        scene.Call("del key:0");
        VirtualTool verb = scene.BeginAndHold($"{scene.Restore} --pattern key:* --only-missing --yes", stage: null);
        scene.Call("del key:1");
        scene.Worker.Kill();
        AssertExit(0, verb);
        Assert.Equal(("1", "0"), (scene.Call("exists key:0"), scene.Call("exists key:1")));
    });

    [Theory]
    [InlineData("", RestoreStage.Keys, 1)]
    [InlineData(" --pattern key:* --delete-keys --yes", RestoreStage.Deletions, 0)]
    public void A_second_attempt_reports_earlier_evictions(string options, RestoreStage stage, int exitCode) => Play(machines =>
    {
        var scene = new RestoreScene(machines);
        scene.Call(stage == RestoreStage.Keys ? "flushall" : "set key:new 1");
        VirtualTool verb = scene.BeginAndHold(scene.Restore + options, stage);
        string count = scene.Call("dbsize");
        scene.Call("config set maxmemory-policy allkeys-random maxmemory 1");
        OperationFaults.Until(() => scene.Call("dbsize") == "0");
        scene.Call("config set maxmemory 500000000");
        scene.Worker.Kill();
        Assert.Contains($"has evicted {count} keys", AssertExit(exitCode, verb));
    });

    [Theory]
    [InlineData(OperationState.Done)]
    [InlineData(OperationState.Failed)]
    [InlineData(OperationState.Cancelled)]
    public void An_order_that_has_ended_does_not_run_again(OperationState end) => Play(machines =>
    {
        var scene = new RestoreScene(machines, isBucket: end != OperationState.Cancelled);
        scene.SetAll("wrong");
        VirtualTool verb = scene.BeginAndHold($"{scene.Restore} --replace");
        string id = StoreAgain(machines, static running => running);
        if (end == OperationState.Done) scene.Release();
        else if (end == OperationState.Failed) machines.Type(2, $"operations {id} --cancel");
        else DismissWithoutWorker();
        Assert.True(verb.WaitForExit(60_000));

        scene.SetAll("newer");
        string owner = end == OperationState.Cancelled ? "10.1.0.1" : "10.1.0.3";
        StoreAgain(machines, ended => ended.Submitted(Ambient.UnixMs) with { Owner = owner });
        Assert.Contains("has ended before", machines.Type(2, $"operations {id}", exitCode: end == OperationState.Done ? 0 : 1));
        Assert.Equal(KeyCount, scene.CountOf("newer"));

        void DismissWithoutWorker()
        {
            machines.Reboot(1);
            scene.AwaitFailure(2);
            machines.Type(2, $"operations {id} --dismiss");
            machines.Type(1, "service start");
            machines.Type(1, "service wait");
        }
    });

    [Theory]
    [InlineData(" --replace", "")]
    [InlineData(" --replace --with-settings", " --replace")]
    [InlineData(" --pattern key:* --yes --delete-keys", " --pattern key:* --yes")]
    public void A_restore_that_does_less_is_refused_beside_the_unfinished_one(string first, string second) => Play(machines =>
    {
        var scene = new RestoreScene(machines);
        scene.SetAll("wrong");
        scene.Call("set key:new 1");
        scene.BeginAndHold(scene.Restore + first, first.Contains("--delete-keys") ? RestoreStage.Deletions : RestoreStage.Keys).Terminate();
        string command = scene.AwaitFailure(2);
        Assert.Contains("is unfinished", machines.Type(1, scene.Restore + second, exitCode: 1));
        Assert.Single(scene.FindingsOn(2));

        machines.Type(1, $"{command} --yes");
        Assert.Equal(KeyCount, scene.CountOf("saved"));
        Assert.Empty(scene.FindingsOn(2));
    });

    [Theory]
    [InlineData("id", "not signed")]
    [InlineData("command", "not signed")]
    [InlineData("time", "more than a day")]
    public void A_service_refuses_an_altered_or_old_order(string change, string error) => Play(machines =>
    {
        var scene = new RestoreScene(machines);
        scene.SetAll("wrong");
        machines.Type(1, $"{scene.Restore} --replace");
        scene.SetAll("newer");
        string id = StoreAgain(machines, done => (change switch
        {
            "id" => done with { Id = "0badc0de" },
            "command" => done with { Command = ["restore", "/other"] },
            _ => done.With(("ordered", $"{Ambient.UnixMs - (25 * 3_600_000)}")).SignedBy(new MachineDirectory(Root)),
        }).Submitted(Ambient.UnixMs));
        Assert.Contains(error, machines.Type(2, $"operations {id}", exitCode: 1));
        Assert.Equal(KeyCount, scene.CountOf("newer"));
    });

    [Theory]
    [InlineData("restore", true)]
    [InlineData("drain", false)]
    public void A_finding_advises_only_the_verb_of_its_kind(string verb, bool isAdvised)
    {
        var failed = new Operation("5f3a9c01", OperationKind.Restore) { State = OperationState.Failed, Command = [verb] };
        Assert.Equal(isAdvised, new OperationStatus(failed, 0).ToFinding(CommandText.Verbs)?.Remedy.Text.Contains($"hexad {verb}"));
    }

    [Fact]
    public void A_piped_yes_accepts_a_failed_replay() => Play(static machines =>
    {
        var scene = new RestoreScene(machines, isBucket: false);
        machines.Type(1, "service stop");
        RunOn(machines, 1, static () => AppendToBackup("SET k a", "LPUSH k b", "APPEND k c"));
        machines.Type(1, "service start");
        machines.Type(1, "status --wait");
        VirtualTool verb = machines.World.StartHexad(machines[1], ["restore", "--replace"], new MemoryStream("yes\n"u8.ToArray()));
        Assert.Contains("but some changes could not be replayed", AssertExit(1, verb));
        Assert.Equal("ac", scene.Call("get k"));
    });

    private static void AppendToBackup(params string[] commands)
    {
        using var writer = new HistoryWriter(new HistoryFolder(Folder));
        writer.Resume();
        (long stamp, int slot) = (writer.Span!.End.Position.Stamp + 1, SlotIndex.Of("k"u8).Value);
        writer.Append([.. commands.Select(command => new SavedChange(stamp, slot, 0, ChangeKind.Write,
            SavedChange.Encode(Array.ConvertAll(command.Split(' '), Encoding.ASCII.GetBytes))))], ChangePosition.EndOf(stamp));
        writer.Commit();
    }

    // Returns the id of the changed record.
    private static string StoreAgain(SimulatedMachines machines, Func<Operation, Operation> change)
    {
        string id = "";
        RunOn(machines, 1, () =>
        {
            using NodeSession node = NodeSession.ToCluster(new MachineDirectory(Root));
            Operation changed = change(Assert.Single(Operation.AllIn(node.Facts.Read(Operation.EntryPrefix))));
            node.Facts.Update(changed.Entry, _ => changed.Encode());
            id = changed.Id;
        });
        return id;
    }
}
