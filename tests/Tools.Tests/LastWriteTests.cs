using System;
using System.Linq;
using Xunit;
using static Hexad.Tools.Tests.ScriptedCluster;

namespace Hexad.Tools.Tests;

/// <summary>What the cluster tool's <c>promote</c> makes of the server at the address of the source, whose identity is 9.</summary>
public sealed class LastWriteTests
{
    private const string Own = "changes_stream:first\r\nfacts_identity:9", Foreign = "changes_stream:other\r\nfacts_identity:8";
    private const string Follows = "1", CutOff = "-1";

    [Theory]
    [InlineData(Follows, Own, ":5", "has all that it had", true)]
    [InlineData(Follows, Own, "-NOPERM no right to seal", "no right to seal", false)]
    [InlineData(Follows, Foreign, ":5", "another cluster", false)]
    [InlineData(CutOff, "changes_stream:later\r\nfacts_identity:9", ":5", "does not follow it now", false)]
    [InlineData(CutOff, "-NOAUTH Authentication required.", ":5", "Authentication required", false)]
    [InlineData(CutOff, Foreign, ":5", "[OK]", true)]
    public void The_standby_opens_only_with_the_last_write_or_without_a_source(
        string lagMs, string info, string seal, string text, bool opens)
    {
        using var source = new ScriptedServer(words => words[0] != "INFO" ? $"{seal}\r\n" : info[0] == '-' ? $"{info}\r\n" : Bulk(info));
        string[] status = ["state", "following", "id", "3", "source", $"127.0.0.1:{source.Port}", "source-stream", "first",
            "source-identity", "9", "stamp", "5", "lag-ms", lagMs];
        using var standby = new ScriptedServer(words => words switch
        {
            ["INFO", ..] => Bulk("standby_state:following\r\n"),
            [_, _, "STATUS"] => $"*{status.Length}\r\n{string.Concat(status.Select(Bulk))}",
            _ => "*0\r\n",
        });
        string output = Run("promote", "--yes", $"127.0.0.1:{standby.Port}").Output;
        Assert.Contains(text, output, StringComparison.Ordinal);
        Assert.Equal(opens, standby.Asked.Contains("CLUSTER STANDBY PROMOTE"));
        Assert.Equal(!opens, output.Contains("add --cluster-no-catch-up", StringComparison.Ordinal));
        Assert.Equal((lagMs, info) == (Follows, Own), source.Asked.Any(static call => call.Contains("SEAL", StringComparison.Ordinal)));
    }
}
