using Hexad.Control;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>What <c>status</c> and <c>doctor</c> report during and after a slow command.</summary>
public sealed class BusyFindingTests
{
    private static readonly int[] AllNodes = [1, 2, 3, 4, 5, 6];

    [Fact]
    public void A_long_command_is_a_note_with_its_client()
    {
        Finding note = Assert.Single(AfterKeys(ageMs: 65_000).Findings(AllNodes), static found => found.Code == FindingCode.LongCommand);
        Assert.Equal(Severity.Note, note.Severity);
        Assert.Equal("KEYS blocked m2:7002 for 4.2 s, 65 s ago.", note.Problem);
        Assert.Equal("The client 10.0.0.9:4711 (cron) sent it, and all others had to wait.", note.Reason);
    }

    [Fact]
    public void The_note_ends_after_an_hour() =>
        Assert.DoesNotContain(AfterKeys(ageMs: 3_600_000).Findings(AllNodes), static found => found.Code == FindingCode.LongCommand);

    [Theory]
    [InlineData(2, Severity.Fault)]
    [InlineData(5, Severity.Risk)]
    public void A_node_that_others_know_to_be_busy_is_not_reported_as_lost(int node, Severity severity)
    {
        Finding found = Assert.Single(new ClusterState([$"{node} gone", $"3 cluster_busy_nodes:@{node}"]).Findings(AllNodes));
        Assert.Equal((FindingCode.NodeBusy, severity), (found.Code, found.Severity));
    }

    [Fact]
    public void A_busy_replica_does_not_hide_the_loss_of_another_shard() => Assert.Contains(
        new ClusterState(["245 gone", "3 cluster_busy_nodes:@4"]).Findings(AllNodes), static found => found.Code == FindingCode.ShardLost);

    private static ClusterState AfterKeys(long ageMs) => new(
    [
        "2 long_command_name:keys", "2 long_command_duration_ms:4200", $"2 long_command_age_ms:{ageMs}",
        "2 long_command_client:10.0.0.9:4711 (cron)",
    ]);
}
