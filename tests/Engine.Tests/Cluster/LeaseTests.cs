using Hexad.Options;
using Xunit;

namespace Hexad.Engine.Tests.Cluster;

public sealed class LeaseTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_write_that_runs_after_a_pause_within_the_iteration_is_not_acknowledged(bool hasLog)
    {
        NodeNet net = NetScene.Three(options => options.AppendOnly = hasLog);
        NetHost host = net.Hosts[0];
        string key = NetScene.KeyOf(host);
        NetClient writer = host.Connect(), reader = host.Connect();
        Assert.Equal("+OK\r\n", NetScene.Await(net, writer, $"SET {key} before"));

        // Longer than the node timeout of 2 s lies between any two readings of the clock.
        host.TickNs = 3_000_000_000;
        Assert.Equal("$6\r\nbefore\r\n", reader.Run($"GET {key}"));
        Assert.Equal("", writer.Run($"SET {key} after"));
        Assert.True(writer.IsClosed);
        Assert.False(reader.IsClosed);
    }

    [Fact]
    public void A_write_whose_time_was_read_before_a_pause_is_not_acknowledged()
    {
        NetHost host = NetScene.Three().Hosts[0];
        NetClient writer = host.Connect();
        host.PausedMs = 3_000;
        Assert.Equal("", writer.Run($"SET {NetScene.KeyOf(host)} value"));
        Assert.True(writer.IsClosed);
    }

    [Fact]
    public void A_write_whose_reply_waits_for_the_log_is_not_acknowledged_after_a_pause()
    {
        NodeNet net = NetScene.Three(options => (options.AppendOnly, options.AppendFsync) = (true, AppendFsync.Always));
        NetHost host = net.Hosts[0];
        NetClient writer = host.Connect();
        writer.Send(System.Text.Encoding.ASCII.GetBytes($"SET {NetScene.KeyOf(host)} value\r\n"));
        host.TickNs = 3_000_000_000;
        net.Run(20);
        Assert.Equal("", writer.Read());
        Assert.True(writer.IsClosed);
    }
}
