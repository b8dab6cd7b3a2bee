using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Machines;
using Hexad.Transfer;

using Xunit;

namespace Hexad.Tools.Tests;

public sealed class OperationRecordTests
{
    [Fact]
    public void A_changed_record_keeps_the_fields_and_choices_of_a_later_release()
    {
        Operation later = Operation.Parse("1", "kind Compaction\nstate Running\nplace Region\nquota 5%20GB\nargument.old 1");
        string[] lines = later.With(("old", null), ("path", "a b\n")).AskedToCancel().Encode().Split('\n');
        Assert.Empty(((string[])["kind Compaction", "state Cancelling", "place Region", "quota 5%20GB"]).Except(lines));
        Assert.Equal([KeyValuePair.Create("path", "a b\n")], Operation.Parse("1", string.Join('\n', lines)).Arguments.ToArray());
    }

    [Fact]
    public void The_entries_of_an_import_keep_their_format_and_unknown_fields()
    {
        const string Head = "stage Running\nid 1\nsource a%3A1\nmethod Tape\n";
        ImportGoal goal = ImportGoal.Parse($"{Head}machine a\nattempt 1\ndrop-copy True\noutcome \nrate 5")!;
        Assert.Equal($"{Head}machine b\nattempt 2\noutcome \nrate 5", (goal.On("b") with { DropsCopy = false }).Encode());
        WorkerReport report = WorkerReport.Parse("worker w\ntime 1\nphase Copying\nrate 5")!;
        Assert.EndsWith("\nrate 5", new WorkerReport("w", 2, report.Reading).Replacing(report).Encode());
    }

    [Fact]
    public void Each_stage_of_an_import_is_an_operation_until_its_end() => Assert.All(Enum.GetValues<ImportStage>(), static stage =>
    {
        var goal = new ImportGoal("1", "a:1", ImportMethod.Stream, stage, "a");
        var entries = new Dictionary<string, string> { [ImportGoal.Entry] = goal.Encode() };
        Assert.Equal(goal.IsActive ? ["import on a"] : [], ClusterOperations.BesideGoal(entries).Select(static it => it.Title));
    });

    [Theory]
    [InlineData("machine b Joining b:1", "join on b")]
    [InlineData("machine b Draining b:1\nmachine c Lost c:1", "drain on b, drain on c")]
    [InlineData("slots-held 5 30005 59999", "slot hold, rebalance")]
    [InlineData("tool-pause 2000", "manual change")]
    [InlineData("tool-pause 500\npaused 2000\nformer-shards 3", "")]
    public void The_goal_is_read_as_operations(string lines, string titles) => Assert.Equal(titles, string.Join(", ",
        ClusterOperations.InGoal(ClusterGoal.Parse($"machine a Active a:1\n{lines}"), unixMs: 1000).Select(static it => it.Title)));

    [Fact]
    public void Any_output_and_report_fit_into_a_record()
    {
        string wide = new('€', 5000);
        var report = new ClusterReport { Errors = { new(wide) }, Failure = ("failed", wide) };
        var operation = new Operation("1", OperationKind.Restore)
        {
            Output = Enumerable.Range(0, 100).Aggregate(OperationOutput.Empty, (all, n) => all.With(new(OutputChannel.Error, n + wide))),
            Progress = OperationOutput.Shortened(wide),
            Error = OperationOutput.Shortened(wide),
            Result = OperationResult.Encode(report, exitCode: 1),
        };
        Assert.InRange(operation.Encode().Length, 0, Operation.MaxBytes);
        Assert.StartsWith("99€", Assert.Single(Operation.Parse("1", operation.Encode()).Output.After(99)).Text);
    }

    [Fact]
    public void A_report_with_too_many_warnings_keeps_its_plan_and_results()
    {
        var report = new ClusterReport { DoneSteps = 1, Steps = { new Step("copy", "Copy it") } };
        report.Warnings.AddRange(Enumerable.Range(0, 5000).Select(static n => $"The key {n} exists."));
        report.Add("copy", ("keys", 3L));
        var replayed = new ClusterReport();
        OperationResult.Replay(OperationResult.Encode(report, 0), replayed, CommandText.Verbs);
        Assert.Equal(report.Results[0], Assert.Single(replayed.Results));
        Assert.Equal((1, 1, report.Warnings[0]), (replayed.Steps.Count, replayed.DoneSteps, replayed.Warnings[0]));
        Assert.Contains("too large", replayed.Warnings[^1]);
    }

    [Fact]
    public void A_procedure_returns_its_own_errors_with_their_codes_and_causes()
    {
        var log = ClusterLog.Quiet();
        log.Fail("An earlier error.");
        var error = new ClusterError("No key '[ERR] a'.", FailureCode.Unavailable) { Cause = new("It is off.") { IsAbsent = true } };
        Assert.Equal(error, Procedures.Run(log, () =>
        {
            error.PrintTo(log);
            return false;
        }));
    }

    [Fact]
    public void A_claim_with_a_slow_clock_counts_the_pause_that_the_nodes_have_measured()
    {
        var stored = new Operation("a,b", OperationKind.Restore) { RenewedUnixMs = 900_000 };
        var info = new InfoFields($"{Silences.Field}:{Silences.Encode([new("a,b", 900_000, 700_000)])}");
        Operation claimed = new Silences(info).AddTo(stored).ClaimedBy("a", unixMs: 1000);
        Assert.Equal((700_000, false), (claimed.PausedMs, claimed.IsAbandoned(1000)));
    }

    [Fact]
    public void A_verb_gets_the_document_and_the_exception_of_its_work()
    {
        var report = new ClusterReport { DoneSteps = 1, Warnings = { "careful" }, Errors = { new("full") } };
        report.Steps.Add(new Step("copy", "Copy it") { Facts = [("keys", 3L), ("files", (string[])["a", "b"])] });
        report.Add("range", ("whole", true), ("until", null));
        var replayed = new ClusterReport();
        OperationResult.Replay(OperationResult.Encode(report, 1), replayed, CommandText.Verbs);
        Assert.Equal(report.Write("restore", false, 1), replayed.Write("restore", false, 1));

        string failed = OperationResult.Encode(new ClusterReport { Failure = ("no-backup", "None.") }, 1);
        MachineException error = Assert.Throws<MachineException>(() => OperationResult.Replay(failed, replayed, CommandText.Verbs));
        Assert.Equal((ErrorCode.NoBackup, "None."), (error.Code, error.Message));
    }
}
