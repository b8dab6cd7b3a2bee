using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;
using Hexad.Machines;
using Xunit;
using static Hexad.Tools.Tests.StatusReportTests;

namespace Hexad.Tools.Tests;

/// <summary>What <c>hexad status</c> concludes about three machines with two nodes and 4 GB each.</summary>
public sealed class StatusPromiseTests
{
    private const long Megabyte = 1 << 20;

    [Theory]
    [InlineData("1610612736", false)]
    [InlineData("1825361100", false)]
    [InlineData("3221225472", true)]
    [InlineData("18446744073709551615", true)]
    public void All_nodes_of_a_machine_must_fit_its_memory(string maxmemory, bool isTooMuch) =>
        Assert.Equal(isTooMuch, Find(Report($"123456 maxmemory:{maxmemory}"), FindingCode.MemoryOvercommitted) is not null);

    [Theory]
    [InlineData("noeviction", Precondition.Chosen, "lower the limit: ")]
    [InlineData("allkeys-lru", Precondition.DataUnneeded, "deletes the keys")]
    public void A_lower_limit_is_advised_with_what_it_evicts(string policy, Precondition condition, string warning)
    {
        StatusReport report = Report("123456 maxmemory:3221225472", $"123456 maxmemory_policy:{policy}");
        Remedy remedy = Find(report, FindingCode.MemoryOvercommitted)!.Remedy;
        Assert.Matches($"{warning}.*CONFIG SET maxmemory 1536mb$", remedy.Text);
        Assert.Equal(condition, remedy.Commands[0].Condition);
    }

    [Theory]
    [InlineData(500, 1000, null)]
    [InlineData(150, 1000, Severity.Risk)]
    [InlineData(5000, 100_000, Severity.Note)]
    [InlineData(1000, 100_000, Severity.Risk)]
    [InlineData(100_000, 10_000_000, null)]
    public void A_disk_needs_room_for_the_rewrites_of_all_its_nodes_and_some_more(long free, long total, Severity? expected)
    {
        StatusReport report = Report($"123456 used_memory_dataset:{100 * Megabyte}", $"123456 maxmemory:{1024 * Megabyte}");
        report = WithReport(report, new MachineReport(4L << 30, new DiskSpace(free * Megabyte, total * Megabyte), [], []));
        Assert.Equal(expected, Find(report, FindingCode.DiskFull)?.Severity);
    }

    [Fact]
    public void A_slow_member_is_a_risk_only_for_the_strict_status()
    {
        StatusReport report = Report() with { Findings = [Finding.Note(FindingCode.SlowMember, "m1:7001", "It is slow.", "", "Wait.")] };
        Assert.Equal(Severity.Note, Find(report, FindingCode.SlowMember)?.Severity);
        Assert.Equal(Severity.Risk, Find(report with { IsStrict = true }, FindingCode.SlowMember)?.Severity);
    }

    [Theory]
    [InlineData("4 paused_timeout_milliseconds:9000", FindingCode.WritesWait, Severity.Fault)]
    [InlineData("1 durability_commit_lag_ms:9000", FindingCode.WritesWait, Severity.Fault)]
    [InlineData("1 connected_clients:100", FindingCode.ClientsRefused, Severity.Fault)]
    [InlineData("1 connected_clients:90", FindingCode.ClientsRefused, Severity.Note)]
    public void It_names_what_holds_clients_up(string change, FindingCode code, Severity severity) =>
        Assert.Equal(severity, Find(Report("1 maxclients:100", change), code)?.Severity);

    [Fact]
    public void Two_absent_machines_are_two_problems_which_keep_all_findings()
    {
        List<Finding> findings =
            (Report("2345 gone", "6 durability_state:stopped", "6 durability_waits_for:@3") with { Backup = null }).Problems();
        List<Problem> problems = Causes.Fold(findings);
        Assert.Equal(["The machine m2 does not respond.", "The machine m3 does not respond."], problems.Select(it => it.Cause.Problem));
        Assert.Equal(findings.Select(it => it.Code).Order(), problems.SelectMany(it => it.Findings).Select(it => it.Code).Order());
        Assert.Matches("(?s)^Fault.*has stopped.*hexad recover", string.Join('\n', problems[0].Lines()));
    }

    [Fact]
    public void A_damaged_secret_is_the_cause_of_the_failed_logins()
    {
        FindingCode[] codes = [FindingCode.FewCopies, FindingCode.DutyFailing, FindingCode.DamagedSecret];
        Problem problem = Assert.Single(Causes.Fold(codes.Select(static code => Finding.Risk(code, "m1", $"{code}", "", ""))));
        Assert.Equal(FindingCode.DamagedSecret, problem.Cause.Code);
    }

    [Fact]
    public void A_shard_that_needs_a_command_in_any_case_is_not_folded() => Assert.Contains(
        Causes.Fold(Report("35 gone", "14 durability_state:stopped").Problems()), it => it.Cause.Code == FindingCode.ShardStopped);

    [Theory]
    [InlineData("4 gone", FindingCode.NodeAbsent, "hexad drain m2 --lost")]
    [InlineData("1 used_memory:99", FindingCode.MemoryFull, "hexad token")]
    [InlineData("1 durability_kept_path:/k.rdb", FindingCode.KeptData, "hexad restore /k.rdb --merge")]
    [InlineData("123456 facts_manager_phase:absent", FindingCode.ManagerAbsent, "hexad service start")]
    public void The_advice_has_the_verbs_of_machines(string change, FindingCode code, string command)
    {
        Remedy remedy = Find(Report("1 maxmemory:100", change), code)!.Remedy;
        Assert.Contains(command, remedy.Commands.Select(static it => it.Text));
        Assert.DoesNotContain("--cluster", remedy.Text);
    }

    [Fact]
    public void A_report_keeps_the_commands_of_findings_also_if_their_code_is_new()
    {
        Finding found = Finding.Note(FindingCode.NoBackup, "m3", "None.", "", "Run "
            + CommandText.Plain.ForMachine("backup", Placeholder.Bucket, CommandText.Plain.Quoted("a b")).If(Precondition.Chosen) + ".");
        string sent = new MachineReport(1, new DiskSpace(2, 3), [], [found]).Encode()[0].Replace("no-backup", "newer");
        Finding read = Assert.Single(MachineReport.Decode([sent], CommandText.Plain, "m3").Findings);
        Assert.Equal((FindingCode.OfLaterRelease, Severity.Note, $"On m3: {found.Remedy}"), (read.Code, read.Severity, read.Remedy.Text));
        AdvisedCommand command = Assert.Single(read.Remedy.Commands);
        Assert.Equal(("m3", Precondition.Chosen, Placeholder.Bucket), (command.Machine, command.Condition, command.Placeholders.Single()));
        Assert.Throws<MachineException>(() => MachineReport.Decode([sent[..^9]], CommandText.Plain, "m3"));
    }

    [Theory]
    [InlineData("max", 4096)]
    [InlineData("1000", 1000)]
    public void The_memory_of_a_machine_ends_at_the_limit_of_a_control_group(string limit, long expected) =>
        Assert.Equal(expected, MachineSystem.MemoryLimit(file => file switch
        {
            "/proc/meminfo" => "MemTotal:       4 kB\nMemFree:  1 kB\n",
            "/proc/self/cgroup" => "0::/a/b\n",
            "/sys/fs/cgroup/a/memory.max" => limit,
            _ => "",
        }));

    private static Finding? Find(StatusReport report, FindingCode code) => report.Problems().Find(found => found.Code == code);

    private static StatusReport WithReport(StatusReport status, MachineReport? ofThird) =>
        status with { Services = new Dictionary<string, ServiceHealth>(status.Services) { ["m3"] = new(null, []) { Report = ofThird } } };
}
