using System;
using System.Buffers.Binary;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Cluster;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Options;
using Hexad.Simulator.Checks;
using Hexad.Simulator.Load;
using Hexad.Simulator.Schedules;
using Hexad.Wire.Bus;
using Xunit;

namespace Hexad.Simulation.Tests;

/// <summary>A data type that is only a row takes part in everything that a node does with its keys.</summary>
public sealed class DataTypeTests
{
    private const long Second = 1_000_000;
    private const string Key = "toy";

    private static readonly int Slot = SlotIndex.Of("toy"u8).Value;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_toy_type_is_replicated_stored_migrated_digested_and_evicted(bool rewritesAsCommands)
    {
        var cluster = new VirtualCluster(1, new ClusterPlan { Log = rewritesAsCommands ? AppendFsync.Always : null, SaveSeconds = 3600 });
        Assert.True(cluster.Create());
        Reply Ask(params string[] call) => cluster.Operator.Ask(cluster.Server(Slot)!.Address, call)!.Value;
        Assert.Equal("OK", Ask("RESTORE", Key, "0", Payload(last: 1)).Text);
        string other = Occupant(cluster.Server(Slot)!).Digest();
        Assert.Equal("OK", Ask("RESTORE", Key, "0", Payload(last: 2), "REPLACE").Text);
        Assert.Equal("toy-value", Ask("TYPE", Key).Text);
        string digest = Occupant(cluster.Server(Slot)!).Digest();
        Assert.NotEqual(other, digest);
        AwaitCopies(cluster, digest);

        // While its replica is down, the primary can get the key only from its files.
        NodeSeat primary = cluster.Server(Slot)!;
        NodeSeat replica = cluster.Seats.Single(seat => seat != primary && Occupant(seat).KeyCount > 0);
        replica.Process!.Kill();
        Ask("CONFIG", "SET", "aof-use-rdb-preamble", "no");
        Ask(rewritesAsCommands ? "BGREWRITEAOF" : "BGSAVE");
        cluster.World.RunFor(5 * Second);
        string done = rewritesAsCommands ? @"aof_base_size:\d{5}" : "rdb_changes_since_last_save:0";
        Assert.Matches(done, Ask("INFO").Text);
        primary.Process!.Kill();
        cluster.Start(primary);
        Assert.True(cluster.World.RunUntil(() => primary.View is not null && Occupant(primary).Digest() == digest, 30 * Second));
        cluster.StartMissing();
        AwaitCopies(cluster, digest);

        NodeSeat target = cluster.Seats.First(seat => seat.View!.Myself.ServesSlots && seat != cluster.Server(Slot));
        cluster.Operator.Ask(target.Address, "CLUSTER", "MIGRATION", "IMPORT", $"{Slot}", $"{Slot}");
        Assert.True(cluster.World.RunUntil(() => cluster.Server(Slot) == target, 30 * Second));
        AwaitCopies(cluster, digest);
        Assert.Equal(Payload(last: 2), Ask("DUMP", Key).Text);

        Ask("CONFIG", "SET", "maxmemory-policy", "allkeys-lru", "maxmemory", "1");
        Assert.True(cluster.World.RunUntil(() => cluster.Seats.TrueForAll(static seat => Occupant(seat).KeyCount == 0), 30 * Second));
        Assert.Contains("evicted_keys:1\r\n", Ask("INFO", "stats").Text, StringComparison.Ordinal);
        cluster.End();
    }

    [Fact]
    public void Bloom_filters_lose_nothing_that_is_promised_when_primaries_are_killed()
    {
        var cluster = new VirtualCluster(2, new ClusterPlan { HasFilters = true, Log = AppendFsync.Always, RewriteMinBytes = 4_000 });
        Assert.True(cluster.Create());
        cluster.StartClients();
        for (int seat = 0; seat < 3; seat++)
        {
            cluster.World.RunFor(10 * Second);
            cluster.Seats[seat].Process!.Kill();
            cluster.World.RunFor(5 * Second);
            cluster.StartMissing();
        }

        Assert.True(cluster.World.RunUntil(() => cluster.IsConverged() && cluster.AllInSync(), 120 * Second));
        cluster.Judge();
        Assert.Contains(cluster.Seats, seat =>
            cluster.Operator.Ask(seat.Address, "INFO", "commandstats")!.Value.Text.Contains("bf.insert"));
        cluster.End();
        Assert.Empty(cluster.Verdict.Violations);
    }

    [Fact]
    public void A_member_with_an_older_Hexad_holds_up_its_new_types_also_while_it_is_down()
    {
        var cluster = new VirtualCluster(3, new ClusterPlan());
        Assert.True(cluster.Create());
        NodeSeat primary = cluster.Server(Slot)!;
        ClusterNode member = primary.View!.Myself.Replicas[0];
        cluster.Find(member.Id)!.Process!.Kill();
        cluster.World.RunFor(Second);
        ((Engine.Node)primary.Occupant.Node).Cluster!.OlderNodes.Features = Features.Own.Without(FeatureSet.Parse("sketches"));
        HexadStatus status = member.Badge!.Value;
        primary.View.State.TakeStatus(member, status with { HexadFlags = status.HexadFlags & ~HexadFlags.HasVersion09Features });
        cluster.World.RunFor(Second);
        string Ask(params string[] call) => cluster.Operator.Ask(primary.Address, call)!.Value.Text;
        Assert.Contains($"node {member.Id} at ", Ask("BF.ADD", Key, "a"), StringComparison.Ordinal);
        Assert.Equal("0", Ask("DEL", Key));
        cluster.StartMissing();
        Assert.True(cluster.World.RunUntil(() => cluster.IsConverged() && cluster.AllInSync(), 60 * Second));
        cluster.World.RunFor(Second);
        Assert.Equal("1", Ask("BF.ADD", Key, "a"));
        cluster.End();
    }

    private static ClusterOccupant Occupant(NodeSeat seat) => (ClusterOccupant)seat.Process!.Occupant;

    // A primary and its replica have the key, and no other node has any.
    private static void AwaitCopies(VirtualCluster cluster, string digest)
    {
        bool AreThere() => cluster.IsConverged() && cluster.AllInSync() && cluster.Seats.Sum(static seat => Occupant(seat).KeyCount) == 2;
        Assert.True(cluster.World.RunUntil(AreThere, 60 * Second), cluster.WhyNot());
        Assert.Equal(2, cluster.Seats.Count(seat => Occupant(seat).Digest() == digest));
    }

    // Large enough to be captured in parts.
    private static string Payload(byte last)
    {
        List<byte> bytes = [7, 0x81, .. BitConverter.GetBytes(BinaryPrimitives.ReverseEndianness(ModuleId.Of("toy-value", 1).Bits))];
        for (int i = 0; i < 9_000; i++) bytes.AddRange([2, (byte)(i % 64)]);
        bytes.AddRange([2, last, 0, 10, 0]);
        bytes.AddRange(BitConverter.GetBytes(Crc64.Of(bytes.ToArray())));
        return Encoding.Latin1.GetString([.. bytes]);
    }
}
