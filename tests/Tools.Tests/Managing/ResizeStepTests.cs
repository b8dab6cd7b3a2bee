using System;
using System.Linq;
using Hexad.Control;
using Hexad.Core;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>Changes of size and successors on the model of a cluster, which fails a test at a step that is not safe.</summary>
public sealed class ResizeStepTests
{
    private const string TwoCopies = "ab bc cd da", ThreeCopies = "abc bcd cda";

    [Theory]
    [InlineData(TwoCopies, 3, 2)]
    [InlineData(ThreeCopies, 4, 1)]
    public void At_any_step_a_canceled_change_goes_back(string layout, int shards, int replicas) =>
        AtEachStep(layout, shards, replicas, static (cluster, resize) =>
        {
            cluster.Goal = cluster.Goal with { Resize = resize.Undo(UndoCause.Canceled) };
            AssertSize(cluster, resize.From);
        });

    [Theory]
    [InlineData(TwoCopies, 3, 2)]
    [InlineData(ThreeCopies, 4, 1)]
    public void At_any_step_a_machine_can_be_lost(string layout, int shards, int replicas) =>
        AtEachStep(layout, shards, replicas, static (cluster, resize) =>
        {
            cluster.Power("d", isUp: false);
            AssertSize(cluster, resize.To);
        });

    [Fact]
    public void At_any_step_a_drain_comes_first() => AtEachStep(ThreeCopies, 4, 1, static (cluster, resize) =>
    {
        cluster.Set("d", MachineState.Draining);
        AssertSize(cluster, resize.From);
        Assert.Equal((3, UndoCause.TooFewNodes), (cluster.Goal.Machines.Count, cluster.Goal.Resize?.Cause));
    });

    [Fact]
    public void A_machine_that_joins_meanwhile_gets_its_share_afterwards()
    {
        ModelCluster cluster = Begin(TwoCopies, 3, 2);
        cluster.Add("e");
        AssertSize(cluster, cluster.Goal.Resize!.To with { Shards = 4 });
    }

    [Theory]
    [InlineData("ab bc")]
    [InlineData("ab bc ca")]
    [InlineData("ab bc ca ab")]
    public void A_successor_gets_each_copy_once_also_if_it_starts_late(string layout)
    {
        var cluster = new ModelCluster("abc", layout);
        cluster.Add("d");
        cluster.Power("d", isUp: false);
        cluster.Goal = cluster.Goal.With(cluster.Goal.Find("a")! with { State = MachineState.Draining, Successor = "d" });
        Assert.IsType<Wait>(cluster.Settle());
        Assert.Empty(cluster.Actions);

        cluster.Power("d", isUp: true);
        Assert.IsType<Done>(cluster.Settle());
        Assert.Null(cluster.Goal.Find("a"));
        Assert.Equal(layout.Count('a'), cluster.Actions.Count(static action => action is "REPLICATE" or "IMPORT"));
    }

    [Theory]
    [InlineData("c", WaitReason.Restart)]
    [InlineData("b", WaitReason.SilentNode)]
    [InlineData("cd", WaitReason.SilentNode)]
    public void In_a_division_only_the_planned_restart_is_no_failure(string silent, WaitReason reason)
    {
        var cluster = new ModelCluster("abcde", "abc", replicas: 2, nodeCount: 1);
        cluster.Goal = cluster.Goal with { Division = new Division(1, 2, 1, KeyGroups.None).FinishEarly() with { Turn = "c1" } };
        foreach (char machine in silent) cluster.Power($"{machine}", isUp: false);
        Assert.Equal(reason, Assert.IsType<Wait>(cluster.Round()).Reason);
    }

    private static ModelCluster Begin(string layout, int shards, int replicas)
    {
        string[] members = layout.Split(' ');
        var old = new ClusterSize(0, 0, members[0].Length - 1, members.Length);
        var cluster = new ModelCluster("abcd", layout, old.Replicas);
        cluster.Goal = cluster.Goal with { Resize = new Resize(old, old with { Shards = shards, Replicas = replicas }) };
        return cluster;
    }

    private static void AtEachStep(string layout, int shards, int replicas, Action<ModelCluster, Resize> disturb)
    {
        for (int roundCount = 0; ; roundCount++)
        {
            ModelCluster cluster = Begin(layout, shards, replicas);
            for (int round = 0; round < roundCount; round++) cluster.Round();
            if (cluster.Goal.Resize is not { } resize) return;
            cluster.ReplaceManager();
            disturb(cluster, resize);
        }
    }

    private static void AssertSize(ModelCluster cluster, ClusterSize size)
    {
        Decision last = cluster.Pass(ModelCluster.DelayMs);
        Assert.True(last is Done && !cluster.Goal.IsResizing, last.Text);
        Assert.Equal(Enumerable.Repeat(size.Copies, size.Shards), cluster.Shards.Select(static machines => machines.Length));
        Assert.All(cluster.Living.Where(static node => node.Slots.Count > 0),
            primary => Assert.InRange(primary.Slots.Count * size.Shards, Layout.SlotCount * 0.97, Layout.SlotCount * 1.03));
    }
}
