using System.Linq;
using System.Text;
using Hexad.Life;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;
using static Hexad.Tools.Tests.TheftTests;

namespace Hexad.Tools.Tests;

/// <summary>Once a verb has returned, the verbs on all machines see its effect.</summary>
[Trait("length", "long")]
public sealed class ReadAfterVerbTests
{
    [Theory]
    [InlineData(false, Traits = ["stage", "soak"])]
    [InlineData(true)]
    public void Each_machine_knows_the_goal_and_the_backup_at_once(bool isSingleShard) => Play(machines =>
    {
        if (isSingleShard) FormSingleShard(machines);
        else machines.Form();

        machines.Type(2, "backup /backups");
        AssertAllPrint(machines, "status", "latest restore point");
        machines.Type(2, "backup --max-age 1d");
        AssertAllPrint(machines, "status", "keeps only 1 day");
        machines.Type(3, "backup --max-age 30d");
        AssertAllPrint(machines, "backup --now", "stays for 30 days");

        machines.Type(1, "manager pause 1h");
        AssertAllPrint(machines, "status", "Manager:  Paused", exitCode: 1);
        machines.Type(1, "manager resume");
        AssertAllPrint(machines, "status --wait 60", "Manager:  Each shard has all its copies");
    });

    [Fact]
    public void Each_machine_knows_the_names_and_roles_of_the_regions_at_once() => Play(static machines =>
    {
        FormRegions(machines);
        machines.Join(7);
        machines.Type(1, "status --wait 60");

        machines.Type(2, "regions --name east");
        AssertAllPrint(machines, "regions", "east");
        machines.Type(5, "regions --name west");
        AssertAllPrint(machines, "regions", "west");

        // The spare has no replication stream that would bring it the new role.
        machines.Type(5, "switch --yes");
        Assert.Contains("takes no writes", machines.Type(7, "connect rq"));
        machines.Type(2, "switch --yes");
        AssertAllPrint(machines, "regions --json", "writable");
    });

    [Fact]
    public void Status_shows_a_copy_that_it_cannot_confirm_but_is_not_OK() => Play(static machines =>
    {
        FormSingleShard(machines);
        VirtualTool status = machines.Begin(2, "status");
        status.AlterSent = static sent =>
            Encoding.Latin1.GetBytes(Encoding.Latin1.GetString(sent).Replace("FACTS\r\n$3\r\nGET", "FACTS\r\n$3\r\nBAD"));
        Assert.Matches("(?s)10.1.0.3 +up.*may be outdated", AssertExit(1, status));

        machines[1].PowerFailure();
        machines[3].PowerFailure();
        string withoutQuorum = machines.Type(2, "status", exitCode: 1);
        Assert.Matches("10.1.0.3 +down", withoutQuorum);
        Assert.DoesNotContain("may be outdated", withoutQuorum);
    });

    [Fact]
    public void Verbs_that_only_read_work_just_after_the_quorum_is_lost() => Play(static machines =>
    {
        FormSingleShard(machines);
        machines.Type(2, "backup /backups");
        machines[1].PowerFailure();
        machines[3].PowerFailure();

        string[] commands = ["connect rq", "clients", "regions", "backup --list"];
        VirtualTool[] tools = [.. commands.Select(command => machines.Begin(2, command))];
        Assert.All(tools, static tool => AssertExit(0, tool));
    });

    // The commands begin together, so that none gives the copies time to catch up for the next.
    private static void AssertAllPrint(SimulatedMachines machines, string command, string text, int exitCode = 0)
    {
        VirtualTool[] tools = [.. Enumerable.Range(1, 3).Select(number => machines.Begin(number, command))];
        Assert.All(tools, tool => Assert.Contains(text, AssertExit(exitCode, tool)));
    }
}
