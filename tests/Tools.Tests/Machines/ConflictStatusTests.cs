using System.Linq;
using System.Text;
using System.Text.RegularExpressions;
using Hexad.Client;
using Hexad.Control;
using Hexad.Core;
using Hexad.Life;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

public sealed class ConflictStatusTests
{
    private const string Name = "hexad-conflict:0123456789ab";

    [Fact]
    public void Nodes_count_exactly_the_names_that_the_verb_lists() => Assert.All(
    [
        "", "hexad-conflict:", Name, $"{Name}:", $"{Name}:{{", $"{Name}:{{}}", $"{Name}:{{a}}", $"{Name}:{{a{{b}}", $"{Name}:{{a}}b",
        $"{Name}:{{a}}:", $"{Name}:{{a}}:a", $"{Name}:{{a}}:b}}", $"{Name}:}}{{a}}", $"{Name}c:{{a}}", $"{Name}-put-back:{{a}}",
        "hexad-conflict:0123456789AB:{a}", "hexad-conflicT:0123456789ab:{a}",
    ], static name => Assert.Equal(IsListed(name), ConflictName.IsCopy(Encoding.Latin1.GetBytes(name))));

    [Theory, Trait("length", "long")]
    [InlineData("create")]
    [InlineData("create --sharded --replicas 1", Traits = ["stage", "soak"])]
    public void Status_fails_until_its_advice_has_resolved_the_last_conflict(string create) => Play(machines =>
    {
        machines.Type(1, create);
        machines.Join(2);
        machines.Join(3);
        machines.Type(1, "status --wait");
        machines.Type(1, $"cli -e rpush {Name}:{{queue}} old");
        machines.Type(1, $"cli -e -n 1 set {Name}:{{visits}} 7");
        machines.Reboot(1);
        Ambient.Sleep(10_000);
        machines.Type(1, "service start");
        Assert.Contains("2 conflicts", machines.Type(2, "status --wait"));
        machines.Type(2, "service check");
        machines.Type(2, "status --wait 1 --strict", exitCode: 1);
        PrintedFinding found = Assert.Single(PrintedFinding.AllIn(machines.Type(1, "status --json", exitCode: 1)),
            static it => it.Severity > Severity.Note);
        Assert.Equal("conflicts", Codes.Of(found.Code));
        string[] advice = [.. found.Commands.Select(static it => Regex.Match(it.Text, "conflicts.*").Value)];
        Assert.Contains("There are 2 conflicts", machines.Type(1, advice[0]));

        machines.Type(1, advice[1]);
        Assert.Equal("old", machines.Type(1, "cli -e rpop queue"));
        Assert.Contains("1 conflict.", machines.Type(3, "status", exitCode: 1));
        machines.Type(1, $"{advice[2]} --yes");
        Assert.DoesNotContain("conflict", machines.Type(3, "status"));
    });

    private static bool IsListed(string name) => Hexad.Backup.Conflict.Parse(0, name)?.Copy == name;
}
