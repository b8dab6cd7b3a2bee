using System;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Replication;
using Xunit;

namespace Hexad.Engine.Tests.Scripting;

/// <summary>Scripts and libraries that an editor has saved with an invisible mark.</summary>
public sealed class SourceEncodingTests
{
    private readonly NetClient _client = new Family().Add(6379).Connect();

    [Theory]
    [InlineData("\u00ef\u00bb\u00bf", "byte order mark")]
    [InlineData("\u00ff\u00fe", "UTF-16")]
    [InlineData("\u00fe\u00ff", "UTF-16")]
    public void The_error_names_the_mark(string mark, string cause)
    {
        Assert.Contains(cause, _client.Call("EVAL", mark + "return 1", "0"), StringComparison.Ordinal);
        Assert.Contains(cause, _client.Call("SCRIPT", "LOAD", mark + "#!lua\nreturn 1"), StringComparison.Ordinal);
        Assert.Contains(cause, _client.Call("FUNCTION", "LOAD", mark + "#!lua name=l\n"), StringComparison.Ordinal);
    }

    [Fact]
    public void Without_a_mark_the_error_is_that_of_Redis() =>
        Assert.Equal("-ERR Missing library metadata\r\n", _client.Call("FUNCTION", "LOAD", "return 1"));
}
