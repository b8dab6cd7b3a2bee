using System.Text;
using Xunit;

namespace Hexad.Commands.Tests;

/// <summary>Long strings are sent from where they are stored, if their reply depends on nothing.</summary>
public sealed class LongReplyTests
{
    private static readonly string Value = new string('a', 60_000) + "z", Bulk = $"${Value.Length}\r\n{Value}\r\n";
    private readonly TestNode _node = new();

    [Theory]
    [InlineData("GETDEL k", "$-1")]
    [InlineData("GETSET k new", "$3\r\nnew")]
    [InlineData("SET k new GET", "$3\r\nnew")]
    [InlineData("GETEX k PXAT 1", "$-1")]
    public void A_write_that_is_propagated_nowhere_sends_the_old_value_at_once(string call, string after)
    {
        TestClient client = _node.Connect();
        _node.Sink.IsWanted = false;
        foreach (int room in (int[])[1, 8, 9, 30_000, Bulk.Length - 2, Bulk.Length - 1, Bulk.Length])
        {
            _node.Host.SocketRoom = room;
            client.Call("SET", "k", Value);
            Assert.Equal(Bulk[room..], client.Run(call));
            Assert.Equal(Bulk[..room], Encoding.Latin1.GetString(_node.Host.SentNow));
            Assert.Equal(after + "\r\n", client.Run("GET k"));
        }
    }

    [Theory]
    [InlineData("GET k")]
    [InlineData("GETRANGE k 5 -1")]
    [InlineData("DUMP k")]
    public void A_read_has_the_same_reply_if_a_part_is_sent_at_once(string call)
    {
        TestClient client = _node.Connect();
        _node.Sink.IsWanted = false;
        client.Run("CONFIG SET rdbcompression no");
        client.Call("SET", "k", Value);
        string copied = client.Run(call);
        _node.Host.SocketRoom = 1000;
        Assert.Equal(copied[1000..], client.Run(call));
        Assert.Equal(copied[..1000], Encoding.Latin1.GetString(_node.Host.SentNow));
    }

    [Theory]
    [InlineData("GETDEL k")]
    [InlineData("GETSET k new")]
    [InlineData("SET k new GET")]
    [InlineData("GETEX k EX 5")]
    public void The_reply_to_a_propagated_write_waits_for_the_end_of_the_batch(string call)
    {
        TestClient client = _node.Connect();
        _node.Host.SocketRoom = int.MaxValue;
        client.Call("SET", "k", Value);
        Assert.Equal(Bulk, client.Run(call));
        Assert.Empty(_node.Host.SentNow);
    }
}
