using System;
using System.Text;
using Hexad.Engine.Tests.Cluster;
using Xunit;

namespace Hexad.Engine.Tests.OneServer;

/// <summary>The bytes of the port's messages between nodes, which the previous release must understand.</summary>
public sealed class PortFormatTests
{
    private const string Zero = "0000000000000000", One = "0100000000000000";

    private readonly ShardedCluster _cluster = PortScene.Start();

    [Fact]
    public void A_blocked_client_joins_the_queue_of_a_key_and_is_notified()
    {
        (StringBuilder client, StringBuilder owner) = (Record(0), Record(2));
        NetClient blocked = _cluster.Blocked("BLPOP a b 0");
        // id, timeout, length of the key, type, whether it is for a group, key
        Assert.Contains(One + Zero + "01000000" + "01" + "00" + Hex("a"), client.ToString(), StringComparison.Ordinal);
        _cluster.Talk("RPUSH a x");
        Assert.Equal("*2 $1 a $1 x", _cluster.Hear(blocked));
        // After the header of the request: the length of the body, and the id
        Assert.Matches(Hex("port.sign") + ".{24,200}" + "08000000" + One, owner.ToString());
    }

    [Fact]
    public void A_reader_of_a_stream_sends_the_name_of_its_group_after_the_key()
    {
        _cluster.Talk("XGROUP CREATE a team $ MKSTREAM; XGROUP CREATE b team $ MKSTREAM");
        StringBuilder client = Record(0);
        _cluster.Blocked("XREADGROUP GROUP team x BLOCK 0 STREAMS a b > >");
        Assert.Contains(One + Zero + "01000000" + "06" + "01" + Hex("ateam"), client.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_listener_declares_its_interest_and_gets_events_with_a_header()
    {
        (StringBuilder listener, StringBuilder source) = (Record(0), Record(2));
        NetClient subscriber = _cluster.Port();
        _cluster.Talk(subscriber, "SSUBSCRIBE a");
        Assert.Contains(Hex(":1\r\n:2\r\n*0\r\n"), listener.ToString(), StringComparison.Ordinal);
        _cluster.Talk(_cluster[2].Connect(), "SPUBLISH a hi");
        Assert.Equal("*3 $8 smessage $1 a $2 hi", _cluster.Hear(subscriber));
        // kind, number, length of the channel, length of the message
        Assert.Contains("00" + One + "00000000" + "00000000", source.ToString(), StringComparison.Ordinal);
        Assert.Contains("02" + Zero + "01000000" + "02000000" + Hex("ahi"), source.ToString(), StringComparison.Ordinal);
    }

    private static string Hex(string text) => Convert.ToHexString(Encoding.Latin1.GetBytes(text));

    private StringBuilder Record(int node)
    {
        var sent = new StringBuilder();
        _cluster[node].ChangesOutput = bytes => sent.Append(Convert.ToHexString(bytes));
        return sent;
    }
}
