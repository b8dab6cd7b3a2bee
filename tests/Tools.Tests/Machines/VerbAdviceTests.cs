using System.Linq;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Core;
using Hexad.Life;
using Hexad.Machines;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>What advice names in place of the cluster tool is a command line that the verb accepts.</summary>
public sealed class VerbAdviceTests
{
    [Theory]
    [InlineData("doctor a:1", "status")]
    [InlineData("fix a:1", "recover")]
    [InlineData("recover a:1 --from b:1", "recover --from b:1")]
    [InlineData("key-groups a:1 add a=a: b=b: --move-keys", "key-groups add a=a: b=b: --move-keys")]
    [InlineData("rebalance a:1 --by memory", "rebalance --by memory")]
    [InlineData("changes a:1 on --max-age 2d --max-size 1gb", "changes on --max-age 2d --max-size 1gb")]
    [InlineData("readers a:1 remove ID", "changes forget ID")]
    [InlineData("manage a:1 status", "manager")]
    [InlineData("manage a:1 pause 1h", "manager pause 1h")]
    [InlineData("manage a:1 drain b lost", "drain b --lost")]
    [InlineData("durability a:1 on", "manager on")]
    [InlineData("switch a:1 '[::2]:1'", "switch ::2")]
    [InlineData("promote a:1 --fence --accept-loss", "promote a --accept-loss")]
    [InlineData("lost a:1 b:1", "standby b --of a --list-lost")]
    [InlineData("standby a:1 b:1 --replace", "standby a --of b:1 --replace")]
    [InlineData("backup a:1 FOLDER --continuous", "backup FOLDER")]
    [InlineData("backup-check /b", "backup /b --check")]
    [InlineData("backup-check /b --list", "backup /b --list")]
    [InlineData("backup-prune /b --until now", "backup --prune-until now")]
    [InlineData("restore a:1 /b --regrouped-by a=a:", "restore /b --regrouped-by a=a:")]
    [InlineData("import a:1 --cancel", "import --cancel")]
    public void A_command_of_the_tool_becomes_a_verb(string command, string expected)
    {
        Assert.Equal($"hexad {expected}", CommandText.Verbs.Tool(command));
        AssertAccepted($"hexad {expected}");
    }

    [Fact]
    public void A_verb_for_another_region_names_that_or_its_machine()
    {
        CommandText commands = CommandText.Verbs with { RegionAt = static address => address == "a:1" ? ("east", true) : ("west", false) };
        Assert.Equal("hexad standby west --of east", commands.Tool("standby b:1 a:1"));
        Assert.Equal("'hexad status' on b", commands.Tool("lag b:1"));
    }

    [Fact]
    public void The_nodes_of_a_machine_name_verbs()
    {
        NodeAdvice advice = NodeAdvice.OnMachine;
        string[] commands =
        [
            advice.Recover, advice.AcceptLostSlots, advice.ShowTransactions, advice.MoveSlots, advice.ChangeShard, advice.AddReplica,
            advice.LogChanges, $"{advice.Restore} {advice.OnlyMissing}", advice.ForgetReader("a:1", "ID"), advice.FinishKeyMove("a:1"),
            advice.AddKeyGroup("a:1", "a=a:"), advice.RemoveLost,
        ];
        Assert.All(commands, AssertAccepted);
    }

    private static void AssertAccepted(string text)
    {
        string[] words = text.Split(' ');
        MachineCommand verb = new MachinePrograms(static _ => new VirtualNodeLauncher()).Commands.Single(it => it.Name == words[1]);
        Assert.Null(Record.Exception(() => new CommandLine(verb, words[2..], ClusterLog.Quiet().Console)));
    }
}
