using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Control;
using Hexad.Core;
using Hexad.Machines;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>Three shards with two copies of 1 GB, on three machines with two nodes and 4 GB each.</summary>
public sealed class ResizePlanTests
{
    private const long Megabyte = 1 << 20;

    [Theory]
    [InlineData(1700, null, null, "", null)]
    [InlineData(1800, null, null, "", FindingCode.MachineTooSmall)]
    [InlineData(700, null, null, "", null)]
    [InlineData(680, null, null, "", FindingCode.DataTooLarge)]
    [InlineData(null, 2, null, "", FindingCode.DataTooLarge)]
    [InlineData(1500, 2, null, "", null)]
    [InlineData(1500, 2, null, "123456 used_memory_dataset:20000000000", FindingCode.DiskFull)]
    [InlineData(null, 2, 3, "", FindingCode.TooFewMachines)]
    [InlineData(null, null, 4, "", FindingCode.TooFewMachines)]
    [InlineData(1500, null, null, "4 gone", FindingCode.MachineAbsent)]
    [InlineData(1500, null, null, "4 hexad_version:0.5.0", FindingCode.MixedVersions)]
    [InlineData(1500, null, null, "123456 facts_manager_phase:paused", FindingCode.ManagerPaused)]
    [InlineData(1500, null, null, "123456 facts_shared_settings:0", FindingCode.WeakSetting)]
    [InlineData(1500, null, null, "1 standby_state:importing", null)]
    [InlineData(900, null, null, "1 standby_state:importing", FindingCode.ClusterBusy)]
    [InlineData(1100, null, null, "1 used_memory:1073741824", null)]
    public void A_size_is_refused_for(int? megabytes, int? replicas, int? shards, string change, FindingCode? code) =>
        Assert.Equal(code, RefusalOf(Observe(change), new(megabytes * Megabyte, replicas, shards))?.Code);

    [Theory]
    [InlineData(4000, 1)]
    [InlineData(100, 1)]
    [InlineData(1024, 2)]
    public void The_size_that_a_refusal_names_is_accepted(int megabytes, int replicas)
    {
        ScaleObservation observation = Observe();
        AdvisedCommand advised = RefusalOf(observation, new(megabytes * Megabyte, replicas, null))!.Remedy.Commands[^1];
        Assert.Null(RefusalOf(observation, new(InitCommand.NodeBytesOf(advised.Arguments[1].Value), replicas, null)));
    }

    [Theory]
    [InlineData("allkeys-lru", true)]
    [InlineData("noeviction", false)]
    [InlineData("volatile-lru", false)]
    public void Only_a_cache_evicts_and_only_when_asked(string policy, bool evicts)
    {
        ScaleObservation observation = Observe($"123456 maxmemory_policy:{policy}");
        var request = new ResizeRequest(100 * Megabyte, null, null) { IsForced = true };
        Assert.Equal(evicts, RefusalOf(observation, request)!.Remedy.Text.Contains("--allow-eviction"));
        Assert.Equal(evicts, RefusalOf(observation, request with { AllowsEviction = true }) is null);
    }

    [Theory]
    [InlineData(1500, true)]
    [InlineData(800, true)]
    [InlineData(500, false)]
    public void With_a_dead_node_a_size_that_holds_the_data_can_be_set_by_hand(int megabytes, bool isAdvised) =>
        Assert.Equal(isAdvised, RefusalOf(Observe("4 gone"), new(megabytes * Megabyte, null, null))!.Remedy.Advises("CONFIG"));

    [Theory]
    [InlineData("all", 3, 2, "loss of 2 of its machines at once, instead of 3.")]
    [InlineData("all", 2, 1, "loss of 1 of its machines at once, instead of 2.")]
    [InlineData("majority", 3, 2, "loss of 1 of its machines at once, instead of 2.")]
    [InlineData("majority", 4, 1, "loss of 1 of its machines at once, instead of 3.")]
    [InlineData("majority", 2, 1, "loss of 1 of its machines at once, as now, but only one copy is left then.")]
    public void Fewer_copies_promise_only_the_losses_that_commits_survive(string commit, int present, int wanted, string promise)
    {
        ScaleObservation observation = With(Observe($"123456 durability_commit:{commit}"), goal => goal with { Replicas = present });
        IReadOnlyList<string> warnings = new ResizePlan(observation, new(null, wanted, null)).Proposal().Warnings;
        Assert.Contains($"The data survives the {promise}" + (wanted == 1 ? $" {ResizePlan.CostOfTwoCopies}" : ""), warnings);
    }

    [Fact]
    public void A_second_change_of_the_memory_keeps_the_shard_that_a_join_has_added_meanwhile()
    {
        ClusterSize former = Observe().Size with { Shards = 2 };
        var first = new Resize(former, former with { NodeMemoryBytes = 1500 * Megabyte });
        ScaleObservation observation = With(Observe(), goal => goal with { Resize = first });
        Assert.False(new ResizePlan(observation, new(1600 * Megabyte, null, null)).Change!.ChangesLayout);
    }

    [Fact]
    public void If_the_old_size_has_no_room_either_the_advised_command_keeps_the_present_one()
    {
        ScaleObservation observation = Observe("123456 facts_manager_phase:waiting", "123456 facts_manager_code:no-room");
        Resize stuck = new Resize(observation.Size with { Shards = 1 }, observation.Size).Undo(UndoCause.Canceled);
        observation = With(observation, goal => goal with { Resize = stuck });
        Assert.EndsWith("hexad scale --replicas 1 --shards 3", Assert.Single(new SizeFindings(observation).All()).Remedy.Text);
        Assert.Null(RefusalOf(observation, new(null, 1, 3)));
        Assert.Equal(observation.Size, new ResizePlan(observation, new(null, 1, 3)).Change!.Target);
    }

    [Fact]
    public void Fewer_replicas_than_writes_need_are_refused()
    {
        ScaleObservation observation = With(Observe(), static goal => goal with { Replicas = 2 });
        Assert.Null(RefusalOf(observation with { WriteQuorum = 1 }, new(null, 1, null)));
        Assert.Equal(FindingCode.WritesRefused, RefusalOf(observation with { WriteQuorum = 2 }, new(null, 1, null))?.Code);
    }

    [Fact]
    public void A_silent_standby_keeps_its_source_from_growing_but_not_from_shrinking()
    {
        ScaleObservation observation =
            Observe() with { Regions = [new RegionSize("west", "w1", TakesWrites: false, Shards: 0, NodeMemoryBytes: 0)] };
        Assert.Equal(FindingCode.RegionAbsent, RefusalOf(observation, new(1500 * Megabyte, null, null))?.Code);
        Assert.Null(RefusalOf(observation, new(900 * Megabyte, null, null)));
    }

    [Theory]
    [InlineData(3072, null)]
    [InlineData(2500, Severity.Note)]
    [InlineData(2000, Severity.Note)]
    public void A_smaller_standby_leaves_the_exit_code_of_status_as_it_is(int megabytes, Severity? severity)
    {
        ScaleObservation observation =
            Observe() with { Regions = [new RegionSize("west", "w1", TakesWrites: false, 1, megabytes * Megabyte)] };
        Assert.Equal(severity, new SizeFindings(observation).OfRegions().SingleOrDefault()?.Severity);
    }

    [Theory]
    [InlineData(3, 1500, 1, "hexad scale --node-memory 1500mb")]
    [InlineData(3, 2048, 1, "--successor-of")]
    [InlineData(6, 1024, 1, "hexad token")]
    [InlineData(6, 1024, 0, "hexad scale --shards 6")]
    [InlineData(12, 512, 0, "hexad scale --shards 6")]
    public void A_smaller_standby_is_advised_what_its_machines_allow(int shards, int megabytes, int replicas, string command)
    {
        ScaleObservation observation = With(Observe("123456 standby_state:following"), goal => goal with { Replicas = replicas });
        observation = observation with { Regions = [new RegionSize("east", "e1", TakesWrites: true, shards, megabytes * Megabyte)] };
        Assert.Contains(command, Assert.Single(new SizeFindings(observation).OfRegions()).Remedy.Commands[0].Text);
    }

    [Theory]
    [InlineData(1024, 1, "hexad scale --node-memory 1536mb")]
    [InlineData(1536, 0, "hexad scale --shards 6")]
    [InlineData(1536, 1, "hexad token")]
    public void Before_memory_is_full_status_has_the_cheapest_step(int megabytes, int replicas, string command)
    {
        ScaleObservation observation = Observe($"123456 maxmemory:{megabytes * Megabyte}", $"1 used_memory:{megabytes * Megabyte * 4 / 5}");
        Finding found = Assert.Single(new SizeFindings(With(observation, goal => goal with { Replicas = replicas })).All(),
            static found => found.Code != FindingCode.TwoCopies);
        Assert.Equal((FindingCode.MemoryFilling, Severity.Note, command), (found.Code, found.Severity, found.Remedy.Commands[0].Text));
    }

    [Fact]
    public void Client_buffers_are_no_reason_to_grow_but_keep_the_memory_from_being_lowered()
    {
        ScaleObservation observation = Observe($"1 used_memory:{820 * Megabyte}", $"1 mem_clients_normal:{700 * Megabyte}");
        Assert.DoesNotContain(new SizeFindings(observation).All(), static found => found.Code == FindingCode.MemoryFilling);
        Assert.Contains("Client buffers take 700 MB", RefusalOf(observation, new(512 * Megabyte, null, null))!.Reason);
    }

    [Theory]
    [InlineData("volatile-lru", true)]
    [InlineData("allkeys-lru", false)]
    public void Keys_without_an_expiry_fill_a_shard_unless_it_evicts_any_key(string policy, bool isFilling)
    {
        ScaleObservation observation = Observe($"123456 maxmemory_policy:{policy}", $"1 used_memory:{820 * Megabyte}");
        Assert.Equal(isFilling, new SizeFindings(observation).All().Any(static found => found.Code == FindingCode.MemoryFilling));
    }

    [Fact]
    public void A_repeated_command_waits_for_the_first_and_another_one_keeps_its_way_back()
    {
        var request = new ResizeRequest(1500 * Megabyte, 2, null);
        Resize first = new ResizePlan(Observe(), request).Change!;
        ScaleObservation observation = With(Observe("4 gone"), goal => ClusterGoal.Parse((goal with { Resize = first }).Encode())!);
        Assert.Equal(first, new ResizePlan(observation, request).Change);
        Assert.Null(RefusalOf(observation, request));
        Resize second = new ResizePlan(observation, new(1600 * Megabyte, null, null)).Change!;
        Assert.Equal((first.From, 2, 2), (second.From, second.To.Shards, second.To.Replicas));
    }

    [Theory]
    [InlineData("resize pondering none 1,1,1,1 2,1,1,1 keep")]
    [InlineData("resize applying none 1,1,1,1 2,1,1,0 keep")]
    [InlineData("resize applying none 1,1,1,1")]
    public void A_line_that_is_not_understood_stops_the_manager(string line) =>
        Assert.NotNull(ClusterGoal.Parse($"{Observe().State.Goal.Encode()}\n{line}")!.WhyNotUnderstood);

    private static Finding? RefusalOf(ScaleObservation observation, ResizeRequest request) =>
        new ResizePlan(observation, request).Proposal().Refusals.DistinctBy(static found => found.Code).SingleOrDefault();

    private static ScaleObservation With(ScaleObservation observation, Func<ClusterGoal, ClusterGoal> change) =>
        observation with { State = observation.State with { Goal = change(observation.State.Goal) } };

    private static ScaleObservation Observe(params string[] changes)
    {
        StatusReport report = StatusReportTests.Report([
            $"123456 hexad_version:{Versions.Hexad}", $"123456 maxmemory:{1024 * Megabyte}", $"123456 repl_backlog_size:{32 * Megabyte}",
            $"123456 used_memory:{600 * Megabyte}", .. changes.Where(static change => change.Length > 0)]);
        return new ScaleObservation(report.State, report.Services, [], CommandText.Plain);
    }
}
