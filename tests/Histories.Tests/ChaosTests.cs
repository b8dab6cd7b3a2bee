using System;
using System.Diagnostics;
using System.IO;
using System.Linq;
using System.Text.RegularExpressions;
using Hexad.Processes;
using Xunit;
using Finished = Hexad.Processes.Outcome;

namespace Hexad.Histories.Tests;

/// <summary>The program behind "make chaos", with real nodes.</summary>
public sealed class ChaosTests : IDisposable
{
    private const int LimitMs = 300_000;
    private static readonly string Chaos = SourceTree.PathTo("tests/tools/Chaos/bin/Release/net10.0/Hexad.Chaos");
    private readonly DirectoryInfo _logs = Directory.CreateTempSubdirectory("hexad-chaos-");

    public void Dispose() => _logs.Delete(recursive: true);

    [Fact]
    public void A_primary_that_is_cut_off_loses_writes_within_the_promise()
    {
        Finished run = CutOffPrimary();
        Assert.True(run.Code == 0, run.ToString());
        Assert.True(Cell(run, "writes lost") > 0, run.ToString());
        Assert.Equal(Cell(run, "writes lost"), Cell(run, "when a machine was cut off"));
        Assert.Empty(_logs.GetFileSystemInfos());
    }

    [Fact]
    public void A_loss_that_the_promise_does_not_allow_fails_the_run()
    {
        Finished run = CutOffPrimary("--strict");
        Assert.True(run.Code == 1, run.ToString());
        Assert.True(Cell(run, "beyond Hexad's promise") > 0, run.ToString());
        Assert.Contains("allows no loss in this fault (Failover", run.Output);
        Assert.Equal(6, _logs.GetFiles("*.log", SearchOption.AllDirectories).Length);
    }

    [Fact]
    public void A_durable_primary_that_is_cut_off_loses_nothing()
    {
        Finished run = CutOffPrimary("--durable", "--shards", "1", "--replicas", "2");
        Assert.True(run.Code == 0, run.ToString());
        Assert.True(Cell(run, "writes of unknown outcome") > 0, run.ToString());
        Assert.Equal((1, 0), (Cell(run, "elections that replaced a primary"), Cell(run, "writes lost")));
    }

    [Fact, Trait("length", "long")]
    public void Transactions_series_and_changes_stay_whole_while_slots_move_and_a_durable_primary_is_cut_off()
    {
        Finished run = CutOffPrimary("--durable", "--transactions", "--series", "--changes");
        Assert.True(run.Code == 0 && Cell(run, "buckets of time series checked") > 0, run.ToString());
        Assert.True(Cell(run, "transactions acknowledged") > 0 && Cell(run, "slot moves begun") > 0, run.ToString());
        Assert.True(Cell(run, "changes read") > 0, run.ToString());
    }

    [Fact]
    public void A_run_that_is_killed_leaves_no_process()
    {
        SkipWithoutNamespaces();
        using Process chaos = Shell.Start(Chaos, ["--logs", _logs.FullName, "hexad"]);
        int[] started = [];
        try
        {
            Patience.Until(() => (started = Descendants(chaos.Id)).Count(static id => Stat(id) is ["hexad", ..]) == 6, "six nodes run");
        }
        finally
        {
            chaos.Kill();
        }

        Patience.Until(() => started.All(static id => Stat(id) is [] or [_, "Z", ..]), "all processes of the run have ended");
    }

    [Theory]
    [InlineData("--faults needs a number", "--faults", "many")]
    [InlineData("--kinds needs one of", "--kinds", "kill,flood")]
    [InlineData("--durable needs three nodes", "--durable", "--shards", "1")]
    [InlineData("--transactions needs --durable", "--transactions")]
    [InlineData("--mode needs a value", "--mode")]
    [InlineData("there is no /missing/server", "/missing/server")]
    public void A_wrong_command_line_is_explained(string expected, params string[] arguments)
    {
        Finished run = Shell.Run(Chaos, arguments);
        Assert.Equal(2, run.Code);
        Assert.Contains(expected, run.Error);
    }

    private Finished CutOffPrimary(params string[] options)
    {
        SkipWithoutNamespaces();
        return Shell.Run(Chaos, ["--faults", "1", "--kinds", "isolate", "--node-timeout", "1500", "--logs", _logs.FullName, .. options,
            "hexad"], limitMs: LimitMs);
    }

    private static void SkipWithoutNamespaces()
    {
        if (NetworkNamespaces.WhyUnavailable(NetworkNamespaces.Bridged, mapsRoot: true) is { } reason) Assert.Skip(reason);
    }

    private static int Cell(Finished run, string row) =>
        int.Parse(Regex.Match(run.Output, $@"^ *{row} +(\d+)$", RegexOptions.Multiline).Groups[1].Value);

    private static int[] Descendants(int root)
    {
        ILookup<string?, int> children = Directory.EnumerateDirectories("/proc")
            .Select(static path => int.TryParse(Path.GetFileName(path), out int id) ? id : 0).Where(static id => id > 0)
            .ToLookup(static id => Stat(id).ElementAtOrDefault(2));
        int[] Below(int parent) => [.. children[$"{parent}"].SelectMany(child => Below(child).Append(child))];
        return Below(root);
    }

    /// <summary>The name of a process, its state and its parent; nothing if it is gone.</summary>
    private static string[] Stat(int id)
    {
        try
        {
            string stat = File.ReadAllText($"/proc/{id}/stat");
            return [stat[(stat.IndexOf('(') + 1)..stat.LastIndexOf(')')], .. stat[(stat.LastIndexOf(')') + 2)..].Split(' ')[..2]];
        }
        catch (IOException)
        {
            return [];
        }
    }
}
