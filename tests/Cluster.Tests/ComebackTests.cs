using Xunit;

namespace Hexad.Cluster.Tests;

/// <summary>Who goes on when nodes of a shard start again from their files.</summary>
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

    [Fact]
    public void A_primary_waits_for_a_replica_that_is_still_loading()
    {
        (TestNode primary, TestNode replica) = StopShardWithNewerReplica();
        replica.LoadsMs = 1_500;
        replica.Boot();
        primary.Boot();
        _network.Run(4_000);
        Assert.True(Scene.Serves(replica));
    }

    [Fact]
    public void A_primary_waits_for_a_majority_before_it_hands_over()
    {
        (TestNode primary, TestNode replica) = StopShardWithNewerReplica();
        _network.Nodes[1].Crash();
        _network.Nodes[2].Crash();
        replica.Boot();
        primary.Boot();
        _network.Run(14_950);
        Assert.False(primary.WritesPaused);
        _network.Nodes[1].Boot();
        _network.Nodes[2].Boot();
        _network.Run(15_000);
        Assert.True(Scene.Serves(replica));
        Assert.Equal(100, replica.Offset);
    }

    [Fact]
    public void It_does_not_wait_for_ever_since_an_operator_may_have_to_repair_the_cluster()
    {
        (TestNode primary, TestNode replica) = StopShardWithNewerReplica();
        _network.Nodes[1].Crash();
        _network.Nodes[2].Crash();
        replica.Boot();
        primary.Boot();
        Assert.InRange(_network.RunUntil(() => !primary.Machine.IsComingBack, 60_000), 29_000, 31_000);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(6_000)]
    public void Primaries_that_need_each_others_vote_hand_over_one_after_the_other(int laterMs)
    {
        foreach (TestNode node in _network.Nodes) node.Crash();
        for (int shard = 0; shard < 2; shard++)
        {
            _network.Nodes[shard].Offset -= 10;
            _network.Nodes[shard + 3].Boot();
            _network.Nodes[shard].Boot();
            _network.Run(laterMs);
        }

        _network.Run(15_000);
        Assert.All([_network.Nodes[3], _network.Nodes[4]], replica => Assert.True(replica is { IsPrimary: true, Offset: 100 }));
    }

    [Fact]
    public void A_replica_that_has_missed_a_whole_life_of_its_primary_does_not_take_over()
    {
        (TestNode primary, TestNode replica) = (_network.Nodes[0], _network.Nodes[3]);
        replica.FallSilent();
        primary.Crash();
        primary.Offset -= 10;
        primary.Boot();
        Assert.True(_network.RunUntil(() => Scene.Serves(primary), 5_000) >= 0);
        primary.BranchHistory();
        primary.Write(5);
        _network.Run(200);
        primary.Crash();
        primary.Boot();
        replica.WakeUp();
        _network.Run(4_000);
        Assert.True(Scene.Serves(primary));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_restarted_replica_with_a_larger_offset_of_another_history_takes_over_only_from_a_primary_with_nothing(bool hasNothing)
    {
        (TestNode primary, TestNode replica) = StopShardWithNewerReplica();
        replica.BranchHistory();
        if (hasNothing) (primary.Offset, primary.HasData) = (0, false);
        replica.Boot();
        primary.Boot();
        _network.Run(4_000);
        Assert.True(Scene.Serves(hasNothing ? replica : primary));
    }

    [Theory]
    [InlineData(10, false)]
    [InlineData(0, true)]
    public void A_replica_that_has_not_synchronized_since_its_start_is_elected_only_without_a_validity_limit(int factor, bool isElected)
    {
        (_, TestNode replica) = StopShardWithNewerReplica();
        replica.Options.ClusterReplicaValidityFactor = factor;
        replica.Boot();
        _network.Run(60_000);
        Assert.Equal(isElected, Scene.Serves(replica));
        if (isElected) return;
        Assert.Null(replica.Do(op => op.Failover(force: true, takeover: false)));
        Assert.True(_network.RunUntil(() => Scene.Serves(replica), 5_000) >= 0);
    }

    [Fact]
    public void A_predecessor_that_has_not_synchronized_since_its_start_is_not_elected()
    {
        Elect();
        Predecessor.LosesPrimary = true;
        Predecessor.Boot();
        _network.Run(1_000);
        Elected.Crash();
        _network.Run(60_000);
        Assert.False(Predecessor.IsPrimary);
    }

    private (TestNode Primary, TestNode Replica) StopShardWithNewerReplica()
    {
        (TestNode primary, TestNode replica) = (_network.Nodes[0], _network.Nodes[3]);
        primary.Crash();
        replica.Crash();
        primary.Offset -= 10;
        return (primary, replica);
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
