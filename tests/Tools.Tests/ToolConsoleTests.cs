using System.IO;
using System.IO.Pipes;
using System.Linq;
using System.Text;
using Hexad.Cli;
using Hexad.Client;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>The tools at a dumb terminal and behind a pipe, and what they keep out of the history.</summary>
public sealed class ToolConsoleTests
{
    [Fact]
    public void A_dumb_terminal_gets_no_escape_sequences()
    {
        var output = new MemoryStream();
        var console = new ToolConsole(Stream.Null, output, Stream.Null) { OutputIsTerminal = true, IsDumb = true };
        console.Write("\x1b[32;1m[OK]\x1b[0m all\x1b[0G\x1b[2Kagain\x1b[");
        console.Flush();
        Assert.Equal("[OK] all\r        \ragain", Encoding.UTF8.GetString(output.ToArray()));
    }

    [Fact]
    public void A_short_line_on_a_dumb_terminal_leaves_nothing_of_the_notice_that_it_replaces()
    {
        var output = new MemoryStream();
        var console = new ToolConsole(Stream.Null, output, Stream.Null) { OutputIsTerminal = true, IsDumb = true };
        console.Write("waiting\r");
        console.Write("\x1b[K");
        console.Write("1\r");
        console.Write("OK\n"u8);
        console.Write("\x1b[K");
        console.Flush();
        Assert.Equal("waiting\r       \r1\rOK\n", Encoding.UTF8.GetString(output.ToArray()));
    }

    [Theory]
    [InlineData("monitor")]
    [InlineData("subscribe", "news")]
    [InlineData("-r", "-1", "ping")]
    [InlineData("--latency-history", "-i", "0.01")]
    public void A_client_that_only_prints_ends_with_its_reader(params string[] words)
    {
        const string Message = "*3\r\n$7\r\nmessage\r\n$4\r\nnews\r\n$1\r\na\r\n";
        using var server = new ScriptedServer(static asked =>
            asked[0] == "subscribe" ? "*3\r\n$9\r\nsubscribe\r\n$4\r\nnews\r\n:1\r\n" + Message : "+OK\r\n");
        Assert.Throws<IOException>(() => RunWithoutReader("", ["-p", $"{server.Port}", .. words]));
    }

    [Fact]
    public void A_list_of_commands_runs_to_its_end_without_a_reader()
    {
        using var server = new ScriptedServer(static _ => "+OK\r\n");
        RunWithoutReader("incr a\nincr b\n", ["-p", $"{server.Port}"]);
        Assert.Equal(["incr a", "incr b"], server.Asked);
    }

    private static void RunWithoutReader(string input, string[] arguments)
    {
        using var pipe = new AnonymousPipeServerStream(PipeDirection.Out);
        pipe.DisposeLocalCopyOfClientHandle();
        var console = new ToolConsole(new MemoryStream(Encoding.UTF8.GetBytes(input)), pipe, Stream.Null);
        CliProgram.Run("redis-cli", arguments, [.. arguments.Select(Encoding.UTF8.GetBytes)], console, static _ => null);
    }
}
