using System.Text;
using Hexad.Engine.Tests.SingleShard;
using Xunit;

namespace Hexad.Engine.Tests.Cluster;

/// <summary>When a long string is sent before the end of the batch.</summary>
public sealed class ReplyInPlaceTests
{
    [Theory]
    [InlineData(false, "GET big", 1)]
    [InlineData(true, "GET big", 0)]
    [InlineData(false, "PING\nGET big", 0)]
    [InlineData(false, "CLIENT REPLY SKIP\nAPPEND big x\nGET big", 0)]
    [InlineData(false, "CLIENT REPLY SKIP\nGET big", 0)]
    [InlineData(false, "GETDEL big", 0)]
    [InlineData(false, "EVAL \"return redis.call('get', 'big')\" 0", 0)]
    public void Only_a_read_that_waits_for_nothing_is_offered_to_the_socket(bool isDurable, string calls, int offers)
    {
        var scene = new ShardScene(isDurable);
        NetClient client = scene[0].Connect();
        Assert.Equal(":100001\r\n", scene.Ask(client, "SETRANGE big 100000 x"));
        client.Send(Encoding.ASCII.GetBytes(calls + "\n"));
        Assert.Equal(offers, scene[0].Offers);
    }
}
