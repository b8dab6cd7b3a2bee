using Xunit;

namespace Hexad.Commands.Tests;

/// <summary>INCREX.</summary>
public sealed class BoundedCounterTests
{
    private readonly TestNode _node = new();

    [Theory]
    [InlineData("INCREX k; INCREX k BYINT -3; INCREX k BYFLOAT 0.5", "1 1; -2 -3; -1.5 0.5")]
    [InlineData("INCREX k UBOUND 0; EXISTS k; INCREX k BYINT 9 UBOUND 5 SATURATE; INCREX k LBOUND 9", "0 0; 0; 5 5; 5 0")]
    [InlineData("INCREX k BYFLOAT 9 UBOUND 2.5 SATURATE; INCREX k BYFLOAT -9 LBOUND -inf", "2.5 2.5; -6.5 -9")]
    [InlineData(
        "SET k 9223372036854775806; INCREX k BYINT 2; INCREX k BYINT 2 SATURATE",
        "OK; 9223372036854775806 0; 9223372036854775807 1")]
    [InlineData("SET k 9223372036854775807; INCREX k UBOUND -9 SATURATE", "OK; ERR applied increment would overflow")]
    [InlineData("INCREX k EX 9 ENX; INCREX k EX 99 ENX; TTL k; INCREX k PERSIST; TTL k", "1 1; 2 1; 9; 3 1; -1")]
    [InlineData("INCREX k; INCREX k UBOUND 0 EX 9; TTL k; INCREX k PXAT 1; EXISTS k", "1 1; 1 0; -1; 2 1; 0")]
    [InlineData("INCREX k LBOUND 2 UBOUND 1; INCREX k ENX", "ERR LBOUND can't be greater than UBOUND; ERR ENX flag requires an expiration")]
    public void Calls_have_these_replies(string calls, string replies) => Assert.Equal(replies, Replies.Of(_node.Connect(), calls));

    [Fact]
    public void Replicas_get_the_result()
    {
        Replies.Of(_node.Connect(), "INCREX k PX 50; INCREX k; INCREX k UBOUND 0; INCREX k BYFLOAT 0.1 PERSIST; INCREX k BYFLOAT 1 EXAT 1");
        Assert.Equal($"SET k 1 PXAT {_node.WallMs + 50} | SET k 2 KEEPTTL | SET k 2.1 | DEL k", _node.Sink.Take());
    }
}
