using System;
using System.Collections.Generic;
using System.Diagnostics;
using System.Linq;
using System.Threading;
using Hexad.Processes;
using Xunit;

namespace Hexad.Guide;

/// <summary>What a standby promises, on real processes that are killed, cut off and stopped while clients transfer money.</summary>
[Trait("length", "long")]
public sealed class StandbyFaultTests : RegionScene
{
    // A stamp can be a little ahead of the clock, since some events end it early.
    private const int StampLeadMs = 20;
    private static readonly string[] QuickFailovers = ["--cluster-node-timeout", "3000"];

    [Theory]
    [InlineData(2, 0, 3)]
    [InlineData(5, 1, 2, Traits = ["stage", "soak"])]
    public void A_promotion_after_a_disaster_has_whole_transfers_and_all_before_its_time(int shards, params int[] rounds)
    {
        Region source = StartSource(3, 1), standby = Start(shards, 1, QuickFailovers);
        var random = new Random(shards);
        foreach (int round in rounds)
        {
            Assert.Equal("OK", Call(source, "FLUSHALL").Text);
            using var bank = new Bank(4, source.Balancer.Port);
            Follow(standby, source, "--cluster-replace");
            bank.AwaitTransfers(source.Balancer.Port, 50);
            // A node of the standby dies before the source or with it. In every other round, it is back at once.
            standby.Nodes[random.Next(standby.Nodes.Count)].Kill();
            if (round % 2 == 1) standby.Start();
            bank.AwaitTransfers(source.Balancer.Port, random.Next(50));
            if (round >= 2) AwaitStep(standby);
            source.Kill();
            bank.Dispose();

            long stamp = Results(standby, "promote", standby.Balancer.Address, "--cluster-no-fence")[0]
                .GetProperty("stamp").GetInt64();
            HashSet<int> kept = bank.Audit(standby.Balancer.Port);
            Assert.DoesNotContain(bank.Acknowledged, each => each.UnixMs < stamp - StampLeadMs && !kept.Contains(each.Number));
            standby.Start();
            source.Start();
            source.AwaitHealth();
            HashSet<int> all = bank.Audit(source.Balancer.Port);
            Assert.Equal(all.Except(kept).Order().Select(static number => $"set \"{Bank.Receipt(number)}\" \"1\""),
                Results(source, "lost", standby.Balancer.Address, source.Balancer.Address)
                    .Select(static change => $"{change.GetProperty("command")}")
                    .Where(static command => command.StartsWith("set ", StringComparison.Ordinal))
                    .OrderBy(static command => command.Length).ThenBy(static command => command, StringComparer.Ordinal));
            Assert.Subset(all, kept);
            standby.AwaitHealth();
        }
    }

    [Fact]
    public void A_promotion_beside_a_running_source_loses_no_acknowledged_transfer()
    {
        Region source = StartSource(3, 0), standby = Start(2, 1);
        using var bank = new Bank(4, source.Balancer.Port);
        Follow(standby, source);
        bank.AwaitTransfers(source.Balancer.Port, 50);
        standby.Succeed("promote", standby.Balancer.Address);
        bank.Dispose();
        Assert.Subset(bank.Audit(standby.Balancer.Port), bank.Acknowledged.Select(static each => each.Number).ToHashSet());
    }

    [Fact, Trait("stage", "soak")]
    public void A_switch_that_is_killed_at_any_step_never_opens_both_sides_and_its_repetition_opens_one()
    {
        Region from = StartSource(3, 0), to = Start(2, 1);
        Follow(to, from);
        using var bank = new Bank(4, from.Balancer.Port, to.Balancer.Port);
        Func<bool>[] moments =
        [
            static () => true, () => Status(from, "state") is "sealing" or "sealed" or "mixed", () => Status(from, "state") == "sealed",
            () => Status(to, "state") is "stopped" or "mixed" or "promoted", () => Status(to, "state") == "promoted",
            () => Status(from, "state") == "following",
        ];
        foreach (Func<bool> moment in moments)
        {
            bank.AwaitTransfers(from.Balancer.Port, 20);
            KillSwitch(from, to, moment);
            // The new side is asked first: what opens it has closed the old one before.
            Patience.Throughout(300, () => Status(to, "writable") != "1" || Status(from, "writable") == "0", "one side at most is open");
            from.Succeed(Switch(from, to));
            Assert.Equal(("1", "0", "following"), (Status(to, "writable"), Status(from, "writable"), Status(from, "state")));
            (from, to) = (to, from);
        }

        AssertBothHaveAll(bank, from, to);
    }

    [Fact, Trait("stage", "soak")]
    public void It_goes_on_without_a_copy_after_an_outage_and_after_a_failover_and_a_reshard_of_either_side()
    {
        Region source = StartSource(3, 1, QuickFailovers), standby = Start(2, 1, QuickFailovers);
        source.Balancer.RoundTripMs = 80;
        Follow(standby, source);
        using var bank = new Bank(2, [.. source.PrimaryPorts.TakeLast(1)]);

        source.Balancer.IsCut = true;
        AwaitComplaint(standby, "Lag: unknown");
        AwaitComplaint(source, "Lag: unknown");
        source.Balancer.IsCut = false;
        AwaitStep(standby);
        foreach (Region side in (Region[])[source, standby])
        {
            side.Primaries[0].Kill();
            AwaitStep(standby);
            side.Start();
            side.AwaitHealth();
            ServerProcess[] added = [side.Add(), side.Add()];
            side.Start();
            side.Succeed(["scale", .. side.Nodes.Select(static node => node.Address), "--cluster-replicas", "1"]);
            Assert.Contains(added, node => node.Call("DBSIZE").Integer > 0);
            AwaitStep(standby);
        }

        standby.Succeed(["shrink", .. standby.Nodes.Skip(2).Select(static node => node.Address), "--cluster-replicas", "1"]);
        bank.Dispose();
        foreach (ServerProcess removed in standby.Nodes.Take(2)) removed.Kill();
        AssertBothHaveAll(bank, source, standby);
    }

    [Fact]
    public void A_standby_that_hangs_or_is_full_stops_no_write_says_why_and_catches_up()
    {
        Region source = StartSource(3, 0), standby = Start(3, 0);
        Follow(standby, source);
        using var bank = new Bank(2, source.Balancer.Port);
        foreach (ServerProcess node in standby.Nodes) node.Freeze();
        AwaitComplaint(source, "The standby has not asked for changes");
        bank.AwaitTransfers(source.Balancer.Port, 100);
        foreach (ServerProcess node in standby.Nodes) node.Thaw();
        AwaitStep(standby);

        standby.Succeed("call", standby.Address, "CONFIG", "SET", "maxmemory-policy", "allkeys-lru", "maxmemory", "1");
        AwaitComplaint(standby, "it has no memory left");
        Refuses(standby, "it has no memory left", "doctor", standby.Address);
        Refuses(source, "it has no memory left", Switch(source, standby));
        bank.AwaitTransfers(source.Balancer.Port, 100);
        standby.Succeed("call", standby.Address, "CONFIG", "SET", "maxmemory", "0");
        AssertBothHaveAll(bank, source, standby);
    }

    private static void AssertBothHaveAll(Bank bank, Region source, Region standby)
    {
        bank.Dispose();
        AwaitStep(standby);
        HashSet<int> all = bank.Audit(source.Balancer.Port);
        Assert.DoesNotContain(bank.Acknowledged, each => !all.Contains(each.Number));
        Assert.Equal(all.Order(), bank.Audit(standby.Balancer.Port).Order());
    }

    // The tool has a slow line to both sides, so that the kill falls between two of its calls. It gets one reply for each look at
    // the sides, so it cannot run to its end unseen.
    private static void KillSwitch(Region from, Region to, Func<bool> moment)
    {
        using var permits = new SemaphoreSlim(0);
        using LoadBalancer first = new(from.PrimaryPorts) { RoundTripMs = 200 }, second = new(to.PrimaryPorts) { RoundTripMs = 200 };
        first.ReplyPermits = second.ReplyPermits = permits;
        using Process tool = Shell.Start(SourceTree.Hexad,
            ["cli", "--cluster", "switch", first.Address, second.Address, "--cluster-via", to.Balancer.Address, "--cluster-yes"]);
        try
        {
            Patience.Until(() =>
            {
                bool needsPermit = permits.CurrentCount == 0, isReached = moment();
                if (tool.HasExited) Assert.Fail($"The tool has ended before the kill:\n{tool.StandardOutput.ReadToEnd()}");
                if (needsPermit && !isReached) permits.Release();
                return isReached;
            }, "the switch reaches its step");
        }
        finally
        {
            tool.Kill();
            tool.WaitForExit();
        }
    }
}
