using Hexad.Core;
using Xunit;

namespace Hexad.Engine.Tests.Cluster;

/// <summary>A dump names the offset that its keys belong to. A replica that continues from there would miss a deletion before it.</summary>
public sealed class ExpiryDuringSaveTests
{
    [Fact]
    public void A_save_that_begins_in_the_tick_in_which_keys_expire_has_the_offset_after_their_deletion()
    {
        NodeNet net = NetScene.Three();
        NetHost primary = net.Hosts[0], replica = NetScene.AddReplica(net, primary, 7004);
        NetClient client = primary.Connect();
        for (int i = 1; i <= 100; i++) client.Run($"SET {{b}}{i} v PX {i * 10}");
        net.Run(300);
        primary.Node.Storage.Persistence.ScheduleSave();
        Assert.True(net.RunUntil(() => primary.Node.Storage.Persistence.IsSaving, 200) >= 0);
        ReplicationOffset offset = primary.Node.Replication.Offset;
        Assert.True(net.RunUntil(() => !primary.Node.Storage.Persistence.IsSaving, 200) >= 0);
        replica.Kill();
        primary.Kill();
        primary.Boot();
        Assert.True(net.RunUntil(() => primary.Node.Storage.Persistence.IsReady, 1_000) >= 0);
        Assert.Equal(offset, primary.Node.Replication.Offset);
    }
}
