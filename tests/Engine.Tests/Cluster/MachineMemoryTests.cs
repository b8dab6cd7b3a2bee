using Xunit;

namespace Hexad.Engine.Tests.Cluster;

/// <summary>A machine that has no memory left still does what it cannot do without.</summary>
public sealed class MachineMemoryTests
{
    private const int ValueBytes = 20 << 20;

    private readonly NodeNet _net = NetScene.Three(static options => options.ClientPortsManaged = true);

    private NetHost Primary => _net.Hosts[0];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_large_write_drops_only_a_replica_that_does_not_take_it(bool isSlow)
    {
        NetHost replica = NetScene.AddReplica(_net, Primary, 7004);
        (Primary.Spare, replica.HasFullSockets) = (0, isSlow);
        Assert.Equal("+OK\r\n", Primary.Connect().Call("SET", "b", new string('v', ValueBytes)));
        _net.Run(2500);
        Assert.Equal(isSlow, Primary.Lines.Exists(static line => line.Contains("output buffer limits")));
    }

    [Fact]
    public void A_restore_gets_a_large_reply_and_an_application_does_not()
    {
        NetClient tool = Primary.Connect(), application = Primary.Connect();
        tool.Run("ACL SETUSER hexad on >secret ~* +@all");
        tool.Run("CONFIG SET masteruser hexad");
        tool.Run("AUTH hexad secret");
        tool.Run($"SETRANGE b {ValueBytes} x");
        Primary.Spare = 0;
        Assert.True(tool.Run("MGET b b").Length > 2 * ValueBytes);
        application.Run("MGET b b");
        Assert.True(application.IsClosed);
    }
}
