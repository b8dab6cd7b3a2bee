using System;
using System.Linq;
using System.Text;
using System.Text.RegularExpressions;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Life;
using Xunit;
using static Hexad.Tools.Tests.ImportScene;

namespace Hexad.Tools.Tests;

/// <summary>The creation of a cluster goes on after an interruption, on simulated nodes.</summary>
[Trait("length", "long")]
public sealed partial class FormationTests
{
    /// <summary>HEXAD_FORMATION_STRIDE=1 tries each of the changes.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(3, Traits = ["stage", "soak"])]
    public void A_formation_goes_on_after_a_power_failure_at_any_change(int failingMachines)
    {
        int stride = (int?)InfoFields.NumberIn(Environment.GetEnvironmentVariable("HEXAD_FORMATION_STRIDE")) ?? 7;
        int changeCount = failingMachines;
        while (IsInterruptedAfter(changeCount, failingMachines)) changeCount += stride;
        Assert.InRange(changeCount, 30, 200);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1, Traits = ["stage", "soak"])]
    [InlineData(4, Traits = ["stage", "soak"])]
    [InlineData(8, Traits = ["stage", "soak"])]
    public void A_formation_names_a_node_that_misses_the_meeting_and_goes_on_when_it_is_back(int absent) => Play(9, (_, nodes) =>
    {
        Action open = BlockBusPort(nodes[absent]);
        string? error = Form(nodes);
        open();
        AssertForms(nodes);
        Assert.Contains($"{nodes[absent]}", error);
    });

    [Theory]
    [InlineData("create")]
    [InlineData("scale")]
    public void A_command_goes_on_after_a_missed_meeting(string verb) => Play(3, (world, nodes) =>
    {
        var scene = new ImportScene(world);
        string command = $"{verb} {string.Join<Machine>(' ', nodes)}" + (verb == "scale" ? " --cluster-patience 5" : "");
        Action open = BlockBusPort(nodes[1]);
        Finish(scene.Start(command), exitCode: 1);
        Ambient.Sleep(10_000);
        open();
        Finish(scene.Start(command));
        Assert.Contains(" 5461-10922", OwnLine(nodes[1]));
    });

    [Theory]
    [InlineData("create")]
    [InlineData("scale")]
    public void A_command_leaves_each_primary_the_slots_that_an_earlier_run_has_given_it(string verb) => Play(3, (world, nodes) =>
    {
        Ask(nodes[0].Endpoint, "CLUSTER ADDSLOTSRANGE 0 5460");
        Ask(nodes[2].Endpoint, "CLUSTER ADDSLOTSRANGE 10923 16383", $"CLUSTER MEET {nodes[0].Host} {Machine.Port}");
        Ambient.Sleep(2000);
        Finish(new ImportScene(world).Start($"{verb} {string.Join<Machine>(' ', nodes)}"));
        Assert.Contains(" 10923-16383", OwnLine(nodes[2]));
    });

    private static bool IsInterruptedAfter(int changeCount, int failingMachines)
    {
        int sentCount = 0;
        Play(9, (world, nodes) =>
        {
            var founder = new VirtualTool(world, _ => Form(nodes) is null ? 0 : 1)
            {
                BeforeSend = (_, bytes) =>
                {
                    if (Change().IsMatch(Encoding.Latin1.GetString(bytes)) && ++sentCount > changeCount) Ambient.Sleep(60_000);
                },
            };
            new ImportScene(world).Until(() => sentCount > changeCount || founder.ExitCode is not null);
            founder.Kill();
            foreach (Machine node in nodes.Where((_, index) => index % 3 < failingMachines)) node.Send(NodeSignal.PowerFailure);
            Ambient.Sleep(8000);
            Array.ForEach(nodes, static node => node.Start());
            Ambient.Sleep(100);
            AssertForms(nodes, $"After {changeCount} changes: ");
        });
        return sentCount > changeCount;
    }

    // The nodes take turns on three machines.
    private static void Play(int nodeCount, Action<VirtualWorld, Machine[]> test)
    {
        using var world = new VirtualWorld(StorySeed.Of(1), log: null);
        world.Run(() =>
        {
            var scene = new ImportScene(world);
            Machine[] nodes = [.. Enumerable.Range(0, nodeCount).Select(index => scene.Add(
                $"cluster-enabled yes\ncluster-machine m{index % 3}\ncluster-node-timeout 5000\ncluster-allow-replica-migration no\n"
                + $"cluster-require-full-coverage no\nprimary-port {Machine.PrimaryPort}\nappendonly yes\nappendfsync always"))];
            Ambient.Sleep(100);
            test(world, nodes);
        });
    }

    private static string? Form(Machine[] nodes)
    {
        ClusterGoal goal = nodes.Index()
            .Aggregate(new ClusterGoal([]), static (goal, it) => goal.WithNode($"m{it.Index % 3}", $"{it.Item}"));
        return new Formation(goal, Credentials.None, ClusterLog.Quiet()).Run()?.Line;
    }

    // The service repeats an attempt that has come too early.
    private static void AssertForms(Machine[] nodes, string context = "")
    {
        string? error = Form(nodes);
        if (error is not null)
        {
            Ambient.Sleep(5000);
            error = Form(nodes);
        }

        Assert.True(error is null, context + error);
        Assert.Equal("OK", Ask(new Endpoint(nodes[8].Host, Machine.PrimaryPort), "MSET a 1 b 2 c 3"));
        Assert.All(nodes, static node => Assert.Contains("cluster_known_nodes:9\r", Ask(node.Endpoint, "CLUSTER INFO")));
        Assert.Equal(3, nodes.Count(static node => Ask(node.Endpoint, "INFO durability changes") is var info
            && info.Contains("durability_state:primary") && info.Contains("changes_enabled:1")));
    }

    // The node reaches the others, and they do not reach it.
    private static Action BlockBusPort(Machine node)
    {
        Assert.Equal("OK", Ask(node.Endpoint, "CONFIG SET cluster-announce-bus-port 1"));
        return () => Ask(node.Endpoint, "CONFIG SET cluster-announce-bus-port 0");
    }

    private static string OwnLine(Machine node) =>
        Ask(node.Endpoint, "CLUSTER NODES").Split('\n').Single(static line => line.Contains("myself"));

    [GeneratedRegex("\n(ADD|ADDSLOTS|SET-CONFIG-EPOCH|MEET|REPLICATE|ON|AMEND)\r")]
    private static partial Regex Change();
}
