using Xunit;

namespace Hexad.Cluster.Tests;

public sealed class SlowTlsTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_connection_is_begun_anew_only_if_the_peer_has_not_accepted_it(bool isAccepted)
    {
        var lone = new LoneMachine(change: static options => options.ClusterNodeTimeoutMs = 2000);
        Peer peer = lone.Meet(7002);
        lone.Unreachable.Add(peer.Address);
        lone.HasSlowTls = isAccepted;
        lone.Dialed.Clear();
        lone.Machine.LinkDown(lone.Time, peer.OurLink);
        lone.Pass(8000);
        Assert.True(peer.View.IsSuspected);
        Assert.Equal(isAccepted, lone.Dialed.Count == 1);
        if (!isAccepted) return;

        lone.Machine.LinkUp(lone.Time, peer.OurLink = lone.Dialed[0].Link);
        lone.Pass(500);
        peer.Answer();
        Assert.False(peer.View.IsSuspected);
        Assert.Single(lone.Dialed);
    }
}
