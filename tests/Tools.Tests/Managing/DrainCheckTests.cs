using System.Linq;
using Hexad.Control;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>What a drain checks before it begins, and again before it cannot be taken back.</summary>
public sealed class DrainCheckTests
{
    private const string Full = "maxmemory:1000\nused_memory:990\nused_memory_dataset:900\nmaxmemory_policy:";

    private readonly ModelCluster _cluster = new("abcd", "ab bc cd da");

    [Theory]
    [InlineData(Full + "allkeys-lru", false, "allow-eviction, and lose")]
    [InlineData(Full + "allkeys-lru", true, "accepted")]
    [InlineData(Full + "noeviction", true, "begins with allkeys")]
    [InlineData(Full + "volatile-lru", true, "begins with allkeys")]
    [InlineData("used_memory_dataset:900\nfacts_disk_free_bytes:10", true, "no room")]
    public void Only_a_cache_shrinks_below_its_data_and_only_with_the_flag(string info, bool allowsEviction, string outcome)
    {
        _cluster.Nodes.ForEach(node => node.Info = info);
        var state = new ManagedState(_cluster.Goal, ManagerStatus.Of(new Done(""), 0), _cluster.Observe().Cluster);
        Assert.Contains(outcome, state.WhyStays(_cluster.Goal.Machines[0], isLost: false, CommandText.Plain, allowsEviction) ?? "accepted");
    }

    [Fact]
    public void A_cache_that_fills_during_its_drain_waits_for_the_permission_which_ends_with_the_drain()
    {
        _cluster.Nodes.ForEach(static node => node.Info = Full + "allkeys-lru");
        _cluster.Set("a", MachineState.Draining);
        Assert.Contains("--allow-eviction", Assert.IsType<Wait>(_cluster.Settle()).Text);

        string stored = _cluster.Goal.Encode();
        _cluster.Goal = ClusterGoal.Parse(_cluster.Goal.With(_cluster.Goal.Machines[0] with { AllowsEviction = true }).Encode())!;
        Assert.Contains("on all machines", GoalGate.WhyRefused(stored, _cluster.Goal, static _ => []));
        Assert.DoesNotContain("evict", _cluster.Goal.With(_cluster.Goal.Machines[0] with { State = MachineState.Joining }).Encode());
        Assert.IsType<Done>(_cluster.Settle());
        Assert.Null(_cluster.Goal.Find("a"));
    }

    [Fact]
    public void A_new_manager_gives_readers_some_seconds_before_it_removes_a_node()
    {
        _cluster.Nodes.ForEach(static node => node.Info = "changes_enabled:1\nfacts_version:1");
        _cluster.Set("a", MachineState.Draining);
        _cluster.Fails = static order => order.Arguments is [.., "RESET"];
        Assert.Equal(WaitReason.FailedStep, Assert.IsType<Wait>(_cluster.Pass(5000)).Reason);

        _cluster.Fails = static _ => false;
        _cluster.ReplaceManager();
        Assert.Contains("readers get some seconds", _cluster.Settle().Text);
        Assert.DoesNotContain("RESET", _cluster.Actions);
        Assert.IsType<Done>(_cluster.Pass(5000));
    }

    [Fact]
    public void The_permission_to_evict_moves_no_slots_once_the_policy_spares_some_keys()
    {
        _cluster.Nodes.ForEach(static node => node.Info = Full + "volatile-lru");
        _cluster.Goal = _cluster.Goal.With(_cluster.Goal.Machines[0] with { State = MachineState.Draining, AllowsEviction = true });
        Assert.DoesNotContain("--allow-eviction", Assert.IsType<Wait>(_cluster.Settle()).Text);
        Assert.DoesNotContain("IMPORT", _cluster.Actions);
    }

    [Fact]
    public void A_drain_removes_no_node_after_another_machine_has_died()
    {
        _cluster.Set("a", MachineState.Draining);
        _cluster.Power("c", isUp: false);
        Decision waiting = _cluster.Pass(ModelCluster.DelayMs);
        Assert.Equal(3, _cluster.Living.Count(static node => node.Machine == "a"));
        Assert.Contains("fewer than 3 machines would run", Assert.IsType<Wait>(waiting).Text);

        _cluster.Add("e");
        _cluster.Settle();
        Assert.Null(_cluster.Goal.Find("a"));
    }
}
