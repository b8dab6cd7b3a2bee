using Xunit;

namespace Hexad.Commands.Tests;

/// <summary>Integers from 2^63 on. The results follow from the source of RedisJSON 8.8.0.</summary>
public sealed class JsonNumberTests
{
    private readonly TestNode _node = new();
    private readonly TestClient _client;

    public JsonNumberTests() => _client = _node.Connect();

    [Theory]
    [InlineData("[12345678901234567890,7]", "NUMINCRBY k $[0] 1", "[12345678901234567891,7]")]
    [InlineData("[12345678901234567890,7]", "NUMINCRBY k $[*] 1", "[12345678901234567891,8]")]
    [InlineData("[12345678901234567890]", "NUMINCRBY k $[0] -9000000000000000000", "[3345678901234567890]")]
    [InlineData("[9223372036854775807]", "NUMINCRBY k [0] 1", "[9223372036854775808]")]
    [InlineData("[1]", "NUMINCRBY k $[0] 12345678901234567890", "[12345678901234567891]")]
    [InlineData("[9223372036854775807]", "NUMMULTBY k $[0] 2", "[18446744073709551614]")]
    [InlineData("[9223372036854775808]", "NUMMULTBY k $[0] -1", "[-9223372036854775808]")]
    [InlineData("[3]", "NUMPOWBY k $[0] 40", "[12157665459056928801]")]
    [InlineData("[18446744073709551615]", "NUMPOWBY k $[0] 1", "[18446744073709551615]")]
    [InlineData("[18446744073709551615]", "NUMINCRBY k $[0] 1", null)]
    [InlineData("[18446744073709551615]", "NUMMULTBY k $[0] 18446744073709551615", null)]
    [InlineData("[1,18446744073709551615]", "NUMPOWBY k $[*] 3", null)]
    [InlineData("{\"a\":9223372036854775807}", "NUMINCRBY k $.a 1", null)]
    [InlineData("{\"a\":12345678901234567890}", "NUMINCRBY k $.a 1", "{\"a\":1.2345678901234567e19}")]
    [InlineData("[12345678901234567890,null]", "NUMINCRBY k $[0] 1", "[1.2345678901234567e19,null]")]
    [InlineData("[12345678901234567890]", "NUMINCRBY k $[0] 0.5", "[1.2345678901234567e19]")]
    public void Arithmetic_is_unsigned_only_in_an_array_of_integers(string document, string call, string? result)
    {
        _client.Call("JSON.SET", "k", "$", document);
        Assert.Equal(result is null, _client.Run("JSON." + call) == "-ERR numeric overflow\r\n");
        Assert.Equal(result ?? document, _client.Run("JSON.GET k").Split("\r\n")[1]);
        _node.Node.State.Databases.Validate();
    }

    [Theory]
    [InlineData("$[0]", "[12345678901234567891]", "JSON.SET k $[0] 12345678901234567891")]
    [InlineData("$[*]", "[12345678901234567891,8]", "JSON.SET k $ [12345678901234567891,8]")]
    [InlineData("$[1]", "[8]", "JSON.NUMINCRBY k $[1] 1")]
    public void An_unsigned_result_is_propagated_as_a_value(string path, string reply, string propagated)
    {
        _client.Run("JSON.SET k $ [12345678901234567890,7]");
        _node.Sink.Take();
        Assert.Equal(reply, _client.Call("JSON.NUMINCRBY", "k", path, "1").Split("\r\n")[1]);
        Assert.Equal(propagated, _node.Sink.Take());
    }

    [Theory]
    [InlineData("JSON.ARRINDEX k $ 12345678901234567891", "*1\r\n:0\r\n")]
    [InlineData("JSON.DEL k $[?(@>$[0])]", ":0\r\n")]
    [InlineData("JSON.DEL k $[?(@==$[0])]", ":1\r\n")]
    [InlineData("JSON.DEL k $[?(@==12345678901234567890)]", ":2\r\n")]
    public void Only_the_equality_of_two_values_is_exact(string call, string reply)
    {
        _client.Run("JSON.SET k $ [12345678901234567890,12345678901234567891,7]");
        Assert.Equal(reply, _client.Run(call));
    }
}
