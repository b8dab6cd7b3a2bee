using System.Linq;
using Hexad.Core;
using Hexad.Options;
using Hexad.Simulator.Checks;
using Hexad.Simulator.Schedules;
using Xunit;

namespace Hexad.Simulation.Tests;

public sealed class JsonDocumentTests
{
    private const long Second = 1_000_000;

    [Fact]
    public void Documents_lose_nothing_that_is_promised_when_primaries_are_killed()
    {
        var cluster = new VirtualCluster(3, new ClusterPlan { HasDocuments = true, Log = AppendFsync.Always, RewriteMinBytes = 4_000 });
        Assert.True(cluster.Create());
        cluster.StartClients();
        for (int seat = 0; seat < 2; seat++)
        {
            cluster.World.RunFor(10 * Second);
            cluster.Seats[seat].Process!.Kill();
            cluster.World.RunFor(5 * Second);
            cluster.StartMissing();
        }

        Assert.True(cluster.World.RunUntil(() => cluster.IsConverged() && cluster.AllInSync(), 120 * Second));
        cluster.Judge();
        Assert.Contains(cluster.Seats, seat =>
            cluster.Operator.Ask(seat.Address, "INFO", "commandstats")!.Value.Text.Contains("json.merge"));
        cluster.End();
        Assert.Empty(cluster.Verdict.Violations);
    }

    [Fact]
    public void A_large_document_moves_to_another_shard_while_it_changes()
    {
        int slot = SlotIndex.Of("doc"u8).Value;
        var cluster = new VirtualCluster(1, new ClusterPlan());
        Assert.True(cluster.Create());
        string Ask(params string[] call) => cluster.Operator.Ask(cluster.Server(slot)!.Address, call)!.Value.Text;
        int[] counts = new int[5_000];
        Assert.Equal("OK", Ask("JSON.SET", "doc", "$", $"[{string.Join(',', counts)}]"));
        Assert.Equal("OK", Ask("JSON.SET", "doc", "$[*]", $"{{\"count\":0,\"text\":\"{new string('x', 100)}\"}}"));
        NodeSeat target = cluster.Seats.First(seat => seat.View!.Myself.ServesSlots && seat != cluster.Server(slot));
        cluster.Operator.Ask(target.Address, "CLUSTER", "MIGRATION", "IMPORT", $"{slot}", $"{slot}");
        for (int call = 1; call < counts.Length && cluster.Server(slot) is { } server && server != target; call++)
        {
            int index = counts.Length - call;
            if (Ask("JSON.NUMINCRBY", "doc", $"[{index}].count", "1") == "1") counts[index]++;
        }

        Assert.True(cluster.World.RunUntil(() => cluster.Server(slot) == target && cluster.AllInSync(), 30 * Second));
        Assert.True(counts.Sum() > 1);
        Assert.Equal($"[{string.Join(',', counts)}]", Ask("JSON.GET", "doc", "$[*].count"));
        ClusterOccupant[] nodes = [.. cluster.Seats.Select(static seat => (ClusterOccupant)seat.Process!.Occupant)];
        Assert.True(cluster.World.RunUntil(() => nodes.Sum(static node => node.KeyCount) == 2, 30 * Second));
        Assert.Single(nodes.Where(static node => node.KeyCount > 0).Select(static node => node.Digest()).Distinct());
        cluster.End();
    }
}
