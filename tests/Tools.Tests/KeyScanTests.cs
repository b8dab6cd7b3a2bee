using System;
using System.Linq;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>The modes of the client that look at every key of a node.</summary>
public sealed class KeyScanTests
{
    private const string Moved = "-MOVED 7629 127.0.0.1:1\r\n";

    [Theory]
    [InlineData("--bigkeys", "has 5 bytes")]
    [InlineData("--memkeys", "has 5 bytes")]
    [InlineData("--hotkeys", "counter: 5")]
    [InlineData("--keystats", "  1       5B string     \"k\"")]
    [InlineData("--keystats", "string               1 100.00%       5B       5B                 5B        5.00")]
    public void The_keys_of_a_replica_in_a_cluster_are_examined(string mode, string result)
    {
        ScriptedServer? server = null;
        server = new ScriptedServer(words => words.Contains("k") && !server!.Asked.Contains("READONLY") ? Moved : Answer(words));
        using (server)
        {
            (int code, string output, string error) = CliSessionTests.Run("", "-p", $"{server.Port}", mode);
            Assert.Equal((0, ""), (code, error));
            Assert.Contains(result, output, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("--bigkeys", "TYPE", Moved, 1)]
    [InlineData("--memkeys", "MEMORY", "-NOPERM no\r\n", 1)]
    [InlineData("--bigkeys", "STRLEN", "-WRONGTYPE it has changed\r\n", 0)]
    [InlineData("--bigkeys", "READONLY", "-ERR This instance has cluster support disabled\r\n", 0)]
    public void An_error_that_would_falsify_the_result_ends_the_scan(string mode, string command, string reply, int expected)
    {
        using var server = new ScriptedServer(words => words[0] == command ? reply : Answer(words));
        (int code, _, string error) = CliSessionTests.Run("", "-p", $"{server.Port}", mode);
        Assert.Equal((expected, expected == 1), (code, error.Contains(reply[1..^2], StringComparison.Ordinal)));
    }

    [Fact]
    public void Key_statistics_begin_at_a_cursor_and_list_the_largest_keys()
    {
        using var server = new ScriptedServer(words => words switch
        {
            ["SCAN", "7"] => "*2\r\n$1\r\n0\r\n*3\r\n$1\r\na\r\n$3\r\nccc\r\n$2\r\nbb\r\n",
            ["MEMORY", "USAGE", string key, "SAMPLES", "3"] => $":{key.Length * 1024}\r\n",
            _ => Answer(words),
        });
        (int code, string output, _) = CliSessionTests.Run("", $"-p {server.Port} --keystats-samples 3 --cursor 7 --top 2".Split(' '));
        Assert.Equal(0, code);
        Assert.Contains("  1    3.00K string     \"ccc\"\n  2    2.00K string     \"bb\"\n\n", output, StringComparison.Ordinal);
        Assert.Contains("   1.00K   33.3333%           1\n   3.00K  100.0000%           3\n", output, StringComparison.Ordinal);
    }

    private static string Answer(string[] words) => words[0] switch
    {
        "SCAN" => "*2\r\n$1\r\n0\r\n*1\r\n$1\r\nk\r\n",
        "TYPE" => "+string\r\n",
        _ => ":5\r\n",
    };
}
