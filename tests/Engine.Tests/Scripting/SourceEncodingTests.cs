using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Replication;
using Xunit;

namespace Hexad.Engine.Tests.Scripting;

/// <summary>Scripts and libraries that an editor has saved with an invisible mark.</summary>
public sealed class SourceEncodingTests
{
    private readonly NetClient _client = new Family().Add(6379).Connect();

    [Theory]
    [InlineData("\u00ef\u00bb\u00bf")]
    [InlineData("\u00ff\u00fe")]
    [InlineData("\u00fe\u00ff")]
    public void The_errors_are_those_of_Redis(string mark)
    {
        Assert.Matches("^-ERR Error compiling script .*'\r\n$", _client.Call("EVAL", mark + "return 1", "0"));
        Assert.Equal("-ERR Missing library metadata\r\n", _client.Call("FUNCTION", "LOAD", mark + "#!lua name=l\n"));
    }
}
