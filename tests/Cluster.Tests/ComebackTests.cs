using Xunit;

namespace Hexad.Cluster.Tests;

/// <summary>A replica is elected and dies before its nodes.conf lists a replica. It starts again, and so does its predecessor.</summary>
public sealed class ComebackTests
{
    private readonly TestNetwork _network = Scene.Cluster(settings: options => options.AppendOnly = true);

    private TestNode Predecessor => _network.Nodes[1];

    private TestNode Elected => _network.Nodes[4];

    [Theory]
    [InlineData(0)]
    [InlineData(1_500)]
    public void A_primary_whose_log_ends_before_its_election_hands_over_to_its_predecessor(int predecessorLoadsMs)
    {
        Elect();
        Elected.Crash();
        Elected.Offset -= 10;
        StartBoth(predecessorLoadsMs);
        Assert.True(Scene.Serves(Predecessor));
        Assert.Equal(100, Elected.Offset);
    }

    [Fact]
    public void The_predecessor_may_load_for_longer_if_the_primary_does_too()
    {
        Elect();
        Elected.Crash();
        Elected.Offset -= 10;
        Elected.LoadsMs = 10_000;
        StartBoth(predecessorLoadsMs: 11_000);
        Assert.True(Scene.Serves(Predecessor));
    }

    [Fact]
    public void A_primary_that_has_written_since_its_election_stays_although_its_predecessor_has_a_larger_offset()
    {
        Predecessor.Write(50);
        Elect();
        Elected.BranchHistory();
        Elected.Write(10);
        Elected.Crash();
        StartBoth(predecessorLoadsMs: 0);
        Assert.True(Scene.Serves(Elected));
        Assert.Equal(110, Predecessor.Offset);
    }

    [Fact]
    public void A_primary_does_not_hand_over_to_a_replica_that_has_a_larger_offset_of_a_dropped_history()
    {
        Predecessor.Write(50);
        Elect();
        Elected.BranchHistory();
        Elected.Write(10);
        Predecessor.LosesPrimary = true;
        Predecessor.Boot();
        _network.Run(1_000);
        Elected.Crash();
        Elected.Boot();
        _network.Run(4_000);
        Assert.True(Scene.Serves(Elected));
    }

    [Fact]
    public void A_primary_hands_over_to_a_replica_that_has_followed_it_into_a_history_that_its_log_does_not_name()
    {
        TestNode primary = _network.Nodes[0], replica = _network.Nodes[3];
        replica.IsCutOff = true;
        primary.Crash();
        primary.BranchHistory();
        primary.Offset -= 10;
        primary.Boot();
        _network.Run(4_000);
        Assert.True(Scene.Serves(replica));
    }

    [Fact]
    public void A_predecessor_that_stays_away_is_waited_for_two_seconds()
    {
        Elect();
        Elected.Crash();
        Elected.Boot();
        Assert.InRange(_network.RunUntil(() => Scene.Serves(Elected), 10_000), 1_900, 2_200);
    }

    private void Elect()
    {
        Predecessor.Crash();
        Assert.True(_network.RunUntil(() => Scene.Serves(Elected), 5_000) >= 0);
        _network.Run(500);
    }

    private void StartBoth(int predecessorLoadsMs)
    {
        Predecessor.LoadsMs = predecessorLoadsMs;
        Elected.Boot();
        Predecessor.Boot();
        _network.Run(predecessorLoadsMs + 4_000);
    }
}
