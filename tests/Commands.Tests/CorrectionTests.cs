using System;
using Xunit;

namespace Hexad.Commands.Tests;

/// <summary>Mistakes of Redis 8.8.0 and Valkey 9.1.0, which a comparison with those servers cannot find.</summary>
public sealed class CorrectionTests
{
    private readonly TestNode _node = new();
    private readonly TestClient _client;

    public CorrectionTests() => _client = _node.Connect();

    [Theory]
    [InlineData("SORT list STORE LIMIT STORE secret")]
    [InlineData("SORT list STORE GET STORE secret")]
    [InlineData("SORT list STORE BY STORE secret")]
    public void A_destination_that_is_named_like_an_option_of_SORT_hides_no_other(string call)
    {
        Assert.Equal("1; OK; OK", Replies.Of(_client, "RPUSH list 1; ACL SETUSER u on nopass +@all ~list ~[A-Z]*; AUTH u x"));
        Assert.StartsWith("-NOPERM", _client.Run(call), StringComparison.Ordinal);
        Assert.Equal("list STORE", Replies.Of(_client, "COMMAND GETKEYS SORT list STORE STORE ALPHA"));
    }
}
