using System;
using System.Linq;
using System.Text.Json;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>What scripts and users of earlier releases rely on when nodes join and leave.</summary>
public sealed class StepOutputTests : IDisposable
{
    private readonly ScriptedNode[] _kept = [new('a', "0-5460"), new('b', "5461-10922"), new('c', "10923-16383")];
    private readonly ScriptedNode _empty = new('d', "");
    private readonly ScriptedCluster _cluster;

    public StepOutputTests()
    {
        _cluster = new ScriptedCluster([.. _kept, _empty]);
        foreach (ScriptedNode node in _kept.Append(_empty)) node.Replies["CLUSTER INFO"] = ScriptedCluster.Bulk("cluster_state:ok\r\n");
        foreach (ScriptedNode me in _kept)
        {
            me.OnCommand = command =>
            {
                if (command != $"CLUSTER FORGET {_empty.Id}") return;
                me.Replies["CLUSTER NODES"] = ScriptedCluster.Bulk(string.Concat(_kept.Select(node =>
                    $"{node.Id} {node.Address}@1 {(node == me ? "myself," : "")}master - 0 0 1 connected {node.Slots}\n")));
            };
        }
    }

    public void Dispose() => _cluster.Dispose();

    [Theory]
    [InlineData(2, 2)]
    [InlineData(1, 0, "--dry-run")]
    public void Shrink_reports_a_removal_and_the_del_node_within_it(int steps, int doneSteps, params string[] options)
    {
        string output = Shrink(["--json", .. options]);
        using var report = JsonDocument.Parse(output.Split('\n').Single(static line => line.StartsWith('{')));
        Assert.Equal(Enumerable.Repeat(_empty.Id, steps),
            report.RootElement.GetProperty("plan").EnumerateArray().Select(static step => step.GetProperty("id").GetString()));
        Assert.Equal(doneSteps, report.RootElement.GetProperty("done_steps").GetInt32());
        Assert.Equal(doneSteps > 0,
            output.Contains($">>> Removing node {_empty.Id} from cluster {_kept[0].Address}\n", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("CLIENT LIST", "NOPERM no")]
    [InlineData("CLIENT SETNAME hexad-scale", "NOPERM no")]
    [InlineData("CLIENT SETNAME hexad-scale", "ERR unknown command 'CLIENT'")]
    public void Shrink_works_without_the_commands_of_its_lock_and_says_so(string command, string error)
    {
        _kept[0].Replies[command] = $"-{error}\r\n";
        Assert.Contains("Start no other run", Shrink(), StringComparison.Ordinal);
        Assert.Equal(["CLUSTER RESET SOFT"], _empty.Changes);
    }

    [Fact]
    public void A_join_prints_a_line_of_dots_while_it_waits()
    {
        // The tool looks at most 20 times a second, through two connections.
        int looks = 0;
        _empty.OnCommand = command =>
        {
            if (command.StartsWith("CLUSTER MEET", StringComparison.Ordinal)) _empty.IsCutOff = true;
            else if (_empty.IsCutOff && command == "INFO all" && ++looks > 44) _empty.IsCutOff = false;
        };
        (int code, string output) = ScriptedCluster.Run("add-node", _empty.Address, _kept[0].Address);
        Assert.True(code == 0, output);
        Assert.Matches(@"Waiting for the cluster to join\n\.+\n\[OK\]", output);
    }

    private string Shrink(params string[] options)
    {
        (int code, string output) =
            ScriptedCluster.Run(["shrink", "--patience", "0", .. _kept.Select(static node => node.Address), .. options]);
        Assert.True(code == 0, output);
        return output;
    }
}
