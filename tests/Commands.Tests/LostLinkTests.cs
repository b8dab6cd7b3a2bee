using Xunit;

namespace Hexad.Commands.Tests;

/// <summary>The host closes the output of a connection that has failed, and reports the failure in a later step.</summary>
public sealed class LostLinkTests
{
    [Fact]
    public void A_reply_to_a_connection_that_has_failed_does_not_count_as_too_long()
    {
        var node = new TestNode();
        TestClient client = node.Connect();
        client.Link.Output.Close();
        client.Send(TestClient.Encode("SET", "k", "v"));
        Assert.True(client.IsClosed);
        Assert.Equal(0, node.Node.State.Statistics.OutputBufferDisconnections);
    }
}
