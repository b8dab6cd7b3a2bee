using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Machines;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary><c>hexad status</c> on the machines m1 to m3, of which m2 writes a backup.</summary>
public sealed class StatusReportTests
{
    private const string Reader = "1 facts_reader0:kind=backup,id=a,name=hexad-backup:own:2,restorable_until_ms=999000";

    [Fact]
    public void A_whole_cluster_has_no_problem()
    {
        StatusReport report = Report();
        Assert.Empty(report.Problems());
        Assert.Contains("m2       up     1          1         0", string.Join('\n', report.Overview()));
    }

    [Fact]
    public void The_machine_that_sentinels_name_is_the_last_to_restart() =>
        Assert.Contains("Restarts: one at a time, best in the order m2, m3, m1", Report().Overview());

    [Fact]
    public void An_upgrade_need_not_wait_until_a_restarted_machine_gets_its_primaries_back() =>
        Assert.Empty(Risks(Report("123456 facts_manager_phase:waiting", "123456 facts_manager_code:returned")));

    [Fact]
    public void An_upgrade_goes_on_while_the_manager_waits_for_it_unless_a_copy_is_missing()
    {
        string[] waiting = ["123456 facts_manager_phase:waiting", "123456 facts_manager_code:update"];
        Assert.Empty(Risks(Report(waiting)));
        Assert.Contains("fewer than 2 copies", Risks(Report([.. waiting, "1 durability_in_sync:@1"])));
    }

    [Theory]
    [InlineData("1 durability_in_sync:@1", "fewer than 2 copies")]
    [InlineData("4 gone", "m2 is only partly")]
    [InlineData("35 gone", "let another machine join, and then: hexad drain m3 --lost")]
    [InlineData("24 gone", "The backup has stopped with its machine m2")]
    [InlineData("123456 facts_manager_phase:paused", "resume")]
    [InlineData("123456 facts_manager_phase:working", "takes a step")]
    [InlineData(Reader + ",uploaded_at_ms=1", "no whole snapshot")]
    [InlineData(Reader + ",uploaded_at_ms=500000", "lacks the last 500 s")]
    [InlineData(Reader + ",uploaded_at_ms=980000,idle_ms=20000", "lacks the last 20 s")]
    [InlineData("1 facts_reader0:kind=backup,id=a,name=hexad-backup:own:1,uploaded_at_ms=999000", "no whole snapshot")]
    public void It_is_not_OK_with(string change, string expected) => Assert.Contains(expected, Risks(Report(change)));

    [Fact]
    public void A_missing_copy_outdates_the_report_of_an_idle_manager() =>
        Assert.Contains("Manager:  its last report is out of date", Report("1 durability_in_sync:@1").Overview());

    [Fact]
    public void Without_a_spare_a_missing_copy_needs_a_machine() => Assert.Contains("hexad token",
        Risks(Report("123456 facts_manager_phase:waiting", "123456 facts_manager_code:no-spare", "1 durability_in_sync:@1")));

    [Fact]
    public void The_JSON_says_where_and_when_to_run_each_command()
    {
        string json = new ClusterReport { Findings = Report("35 gone").Problems() }.Write("status", isDryRun: false, exitCode: 1);
        Assert.Contains("""
            {"code":"machine-absent","severity":"risk","subject":"m3","problem":"The machine m3 does not respond.","reason":"","remedy":
            "Run 'hexad service start' there. If it is gone for good, let another machine join, and then: hexad drain m3 --lost",
            "commands":[{"program":"machine","verb":"service","arguments":["start"],"placeholders":[],"machine":"m3","condition":"none",
            "subject":"","text":"hexad service start"},{"program":"machine","verb":"drain","arguments":["m3","--lost"],"placeholders":[],
            "machine":null,"condition":"gone-for-good","subject":"m3","text":"hexad drain m3 --lost"}]}
            """.ReplaceLineEndings(""), json);
    }

    [Theory]
    [InlineData("working", "replicate")]
    [InlineData("waiting", "failed-step")]
    public void A_step_that_keeps_failing_shows_its_error_and_advises_no_wait(string phase, string code)
    {
        List<Finding> problems = Report($"123456 facts_manager_phase:{phase}", $"123456 facts_manager_code:{code}",
            "123456 facts_manager_failure:No space left", "1 durability_in_sync:@1").Problems();
        Assert.Equal("No space left.", problems.Single(static found => found.Code == FindingCode.ManagerFails).Reason);
        Assert.DoesNotContain(problems, static found => found.Code is FindingCode.ManagerWorks or FindingCode.ManagerWaits);
        Assert.Empty(problems.Single(static found => found.Code == FindingCode.FewCopies).Remedy.Commands);
    }

    [Fact]
    public void A_set_up_that_fails_shows_its_error_and_advises_no_wait()
    {
        Finding found = StatusCommand.SetupFinding(new SetupState(SetupPhase.Failing, "No space left"), "m1", CommandText.Verbs);
        Assert.Equal((FindingCode.SetupFailing, "No space left"), (found.Code, found.Reason));
        Assert.Empty(found.Remedy.Commands);
    }

    [Theory]
    [InlineData("refused", null, "refused")]
    [InlineData(null, "certificate: No space left", "On m3, certificate: No space left")]
    public void Healthy_nodes_do_not_hide_a_sick_service(string? silence, string? failure, string expected)
    {
        StatusReport report = Report();
        var health = new ServiceHealth(silence, failure is null ? [] : [DutyFailure.Parse(failure)]);
        Dictionary<string, ServiceHealth> services = new(report.Services) { ["m3"] = health };
        Assert.Contains(expected, Risks(report with { Services = services }));
    }

    [Theory]
    [InlineData("--wait", "600")]
    [InlineData("--wait --dir a", "600")]
    [InlineData("--wait 5 --dir a", "5")]
    public void The_seconds_of_a_wait_can_be_left_out(string words, string seconds) =>
        Assert.Equal(seconds, new CommandLine(StatusCommand.Command, words.Split(' '), ClusterLog.Quiet().Console).Value("--wait"));

    [Fact]
    public void A_machine_is_out_only_if_both_the_goal_and_the_nodes_lack_it()
    {
        (ClusterGoal goal, _, ObservedCluster cluster) = Report().State;
        IReadOnlyList<NodeView> all = cluster.Nodes[0].Views, others = [.. all.Where(static view => view.Host != "m3")];
        ClusterGoal without = goal.Without(goal.Find("m3")!.Addresses);
        Assert.True(Retirement.IsOut("m3", without, others));
        Assert.False(Retirement.IsOut("m3", without, all));
        Assert.False(Retirement.IsOut("m3", goal, others));
    }

    [Theory]
    [InlineData("70 ms behind", "123 changes_standby_position:5-0", "123 changes_standby_lag_ms:70")]
    [InlineData("its lag is unknown", "123 changes_standby_position:5-0", "123 changes_standby_idle_ms:20000")]
    [InlineData("80 ms behind", "123 standby_state:following", "123 standby_lag_ms:80")]
    public void Both_regions_show_the_lag(string expected, string role, string lag) =>
        Assert.Contains($"Standby:  {expected}", Report(role, lag).Overview());

    [Theory]
    [InlineData(10, "30 MB of the 59 MB that fit")]
    [InlineData(21, "63 MB, which fills the cluster")]
    public void A_full_cache_does_not_show_more_data_than_fits(int usedMegabytes, string expected) =>
        Assert.Contains($"Data:     {expected}",
            Report($"123456 maxmemory:{21 << 20}", $"123 used_memory:{usedMegabytes << 20}").Overview());

    [Fact]
    public void The_size_of_the_data_is_unknown_without_a_primary() =>
        Assert.Contains("Data:     unknown while a primary does not respond", Report("2 gone").Overview());

    [Fact]
    public void It_says_when_the_spares_are_used_up()
    {
        StatusReport report = Report();
        report = report with { State = report.State with { Goal = report.State.Goal with { KeepsSpares = true } } };
        Assert.Contains("Too few spares", Assert.Single(report.Problems()).Problem);
    }

    [Fact]
    public void A_restore_advises_the_command_that_has_the_login_of_the_bucket()
    {
        var line = new CommandLine(RestoreVerb.Command, ["--dir", "a"], ClusterLog.Quiet().Console);
        Assert.EndsWith(" restore s3://b/p --replace --dir a", line.Commands.Restore("m1:6380", "s3://b/p --replace"));
    }

    [Fact]
    public void A_backup_that_was_switched_off_is_no_separate_service() =>
        Assert.Contains("Backup:   none", (Report() with { Backup = new BackupAssignment(3, "m2", BackupAssignment.Off) }).Overview());

    [Fact]
    public void A_backup_whose_report_is_lost_with_a_node_is_not_called_empty() =>
        Assert.Contains("Backup:   s3://backups/shop, written by m2, has not reported a restore point", Report("1 gone").Overview());

    [Fact]
    public void A_stopped_machine_does_not_advise_to_drain_itself() =>
        Assert.Equal("To start it: hexad service start",
            Causes.Fold((Report("35 gone") with { OwnAddress = "m3" }).Problems())[0].Cause.Remedy.Text);

    [Theory]
    [InlineData("working", false)]
    [InlineData("idle", true)]
    public void A_handover_of_slots_is_no_fault_while_the_manager_moves_them(string phase, bool isFault)
    {
        StatusReport report = Report($"123456 facts_manager_phase:{phase}");
        var cluster = new ObservedCluster(report.State.Cluster.Nodes.Select(static node => node with { WriteError = "TRYAGAIN Wait" }));
        Assert.Equal(isFault, new WriteFindings(report.State with { Cluster = cluster }, report.Findings, CommandText.Verbs).All().Any());
    }

    [Theory]
    [InlineData(FindingCode.DamagedSecret, FindingCode.ClusterNotExamined, "")]
    [InlineData(FindingCode.MachineJoining, FindingCode.DutyFailing, "m1")]
    public void An_effect_comes_after_its_cause(FindingCode cause, FindingCode effect, string subject) => Assert.Equal(cause,
        Assert.Single(Causes.Fold([Finding.Fault(effect, subject, "", "", ""), Finding.Risk(cause, "m1", "", "", "")])).Cause.Code);

    private static string Risks(StatusReport report) =>
        string.Join('\n', report.Problems().Where(static it => it.Severity > Severity.Note));

    internal static StatusReport Report(params string[] changes)
    {
        ObservedCluster cluster = new ClusterState(["123456 durable", "123456 facts_manager_phase:idle", "1 server_time_usec:1000000000",
            Reader + ",uploaded_at_ms=999000", .. changes]).Observe(1, 2, 3, 4, 5, 6);
        var goal = new ClusterGoal([.. cluster.Nodes[0].Views.GroupBy(static view => view.Host, static view => view.Address)
            .Select(static nodes => new ManagedMachine(nodes.Key, [.. nodes]))]);
        goal = goal with { KeepsSpares = false };
        var state = new ManagedState(goal, cluster.Manager!, cluster);
        var healthy = new ServiceHealth(null, []) { Report = new MachineReport(4L << 30, new DiskSpace(50L << 30, 100L << 30), [], []) };
        return new StatusReport(state, new Diagnosis(cluster, CommandText.Verbs).Findings(),
            goal.Machines.ToDictionary(static it => it.Name, it => state.NodesOf(it).Any() ? healthy : new ServiceHealth("refused", [])),
            new BackupAssignment(2, "m2", "s3://backups/shop"), CommandText.Verbs);
    }
}
