using System;
using System.Linq;
using System.Text.RegularExpressions;
using Xunit;
using static Hexad.Tools.Tests.ScriptedCluster;

namespace Hexad.Tools.Tests;

/// <summary>What <c>switch</c>, <c>promote</c> and <c>lost</c> check, say and send.</summary>
public sealed class RoleChangeToolTests
{
    private const string Fit = "address:n:1\nstate:checked\nslots:1\nhas_first_slot:1\nversion:0.6.0\nappendonly:1\nusers:1=default\n";

    [Theory]
    [InlineData("libraries:7=stock", "", "libraries of functions.*stock")]
    [InlineData("link_problem:Put the password", "", "cannot read the other side: odd:1.*Put the password")]
    [InlineData("state:older", "", "older release.*odd:1")]
    [InlineData("", "appendonly:0", "appendonly no: odd:1")]
    [InlineData("", "users:1=default 2=shop", "users differ.*odd:1: shop")]
    [InlineData("", "", @"\[OK\]")]
    public void A_switch_seals_nothing_while_any_node_of_either_side_is_unfit(string ofOld, string ofNew, string pattern)
    {
        static Func<string[], string?> Nodes(string odd) =>
            words => words is [_, _, "NODES", ..] ? List(Fit, $"address:odd:1\n{odd}\n{Fit}") : null;
        using ScriptedServer from = Side(["state", "none", "writable", "1"], Nodes(ofOld)), to = Side(["state", "following"], Nodes(ofNew));
        (int code, string output) = Run("switch", "--yes", At(from), At(to));
        Assert.Matches(pattern, output);
        Assert.Equal((ofOld == ofNew, ofOld == ofNew), (code == 0, from.Asked.Contains($"CLUSTER STANDBY SEAL FOR 127.0.0.1 {to.Port} 3")));
    }

    [Theory]
    [InlineData("west:1", "4", "is sealed for west:1")]
    [InlineData("", "0", "names no successor")]
    public void An_interrupted_switch_opens_no_second_standby_unasked(string successor, string id, string text)
    {
        using ScriptedServer from = Side(["state", "sealed", "successor", successor, "successor-id", id]);
        using ScriptedServer to = Side(["state", "following"]);
        Assert.Contains(text, Run("switch", At(from), At(to)).Output);
        Assert.DoesNotContain(to.Asked, static call => call.Contains("PROMOTE", StringComparison.Ordinal));
    }

    [Fact]
    public void A_backup_that_is_down_stops_a_switch_before_the_seal_unless_its_gap_is_accepted()
    {
        using ScriptedServer to = Side(["state", "following"]), from = Side(["state", "none"], static words => words switch
        {
            ["INFO", "facts"] => Bulk("facts_stream:first\nfacts_reader0:kind=backup,id=nightly,stream=first,position=1-1,idle_ms=99000"),
            ["XRANGE", ..] => $"*1\r\n{Entry(2)}",
            _ => null,
        });
        Assert.Matches("(?s)nightly.*accept-gap.*Nothing was changed", Run("switch", "--yes", At(from), At(to)).Output);
        Assert.Equal(0, Run("switch", "--yes", "--accept-gap", At(from), At(to)).Code);
    }

    [Fact]
    public void The_old_side_keeps_its_log_until_its_readers_have_all_changes()
    {
        int looks = 0;
        using ScriptedServer to = Side(["state", "promoted"]), from = Side(["state", "sealed"], words => words switch
        {
            ["INFO", ..] => Bulk("standby_state:sealed\nchanges_stream:first\nchanges_reader0:kind=plain,position=1-1,idle_ms=5,name=app"),
            ["XRANGE", ..] => ++looks < 2 ? $"*1\r\n{Entry(2)}" : "*0\r\n",
            [_, _, "FOLLOW", ..] when looks < 2 => "-ERR too early\r\n",
            _ => null,
        });
        Assert.Equal(0, Run("switch", At(from), At(to)).Code);
    }

    [Theory]
    [InlineData("first", "--fence", false)]
    [InlineData("first", "--no-catch-up", true)]
    [InlineData("another", "--fence", true)]
    public void A_standby_is_not_opened_beside_a_source_that_only_the_tool_reaches(string stream, string flag, bool opens)
    {
        using ScriptedServer source = Side(["state", "none"]);
        using ScriptedServer side = Side(["state", "following", "lag-ms", "-1", "source", At(source), "source-stream", stream]);
        string output = Run("promote", "--yes", flag, At(side)).Output;
        Assert.Equal(opens, side.Asked.Contains("CLUSTER STANDBY PROMOTE"));
        Assert.Equal(!opens, output.Contains("add --cluster-no-catch-up", StringComparison.Ordinal));
        Assert.DoesNotContain(source.Asked, static call => call.Contains("SEAL", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("0-99@2000", "--fence", "(?s)slots 0-99 have the writes up to .*3.000 s.*can be partial", true)]
    [InlineData("0-99@2000", "--no-fence", "can be partial", true)]
    [InlineData("0-99@0", "--fence", "slots 0-99 have no complete copy.*accept-loss", false)]
    [InlineData("0-99@0", "--accept-loss", "slots 0-99 have no complete copy", true)]
    public void A_promotion_without_a_cut_says_what_is_missing(string behind, string flag, string pattern, bool opens)
    {
        using ScriptedServer side = Side(["state", "following", "stamp", "0", "behind", behind, "newest-stamp", "5000"]);
        Assert.Matches(pattern, Run("promote", "--yes", flag, At(side)).Output);
        Assert.Equal(opens, side.Asked.Contains("CLUSTER STANDBY PROMOTE FORCE"));
        Assert.Equal(opens && flag != "--no-fence", side.Asked.Contains($"CLUSTER STANDBY FENCE 127.0.0.1 {side.Port}"));
    }

    [Theory]
    [InlineData("first", "*0\r\n", 0)]
    [InlineData("second", "*0\r\n", 0)]
    [InlineData("first", "-CHANGESLOST\r\n", 1)]
    public void Lost_reads_pages_of_one_entry_and_advises_no_deletion_after_an_error(string stream, string lastPage, int exitCode)
    {
        using ScriptedServer promoted = Side(["state", "promoted"]), old = Side(["state", "sealed"], words => words switch
        {
            ["INFO", ..] => Bulk($"standby_state:sealed\r\nchanges_enabled:1\r\nchanges_stream:{stream}\r\n"),
            ["XREAD", ..] => $"*1\r\n*2\r\n{Bulk(stream)}*1\r\n{Entry(9)}",
            ["XRANGE", _, "(9-1", _, "COUNT", _] => lastPage,
            ["XRANGE", "first:arguments:ended", "(7-1", _, "COUNT", _] => "*0\r\n",
            ["XRANGE", "second:arguments", "-", _, "COUNT", _] => $"*1\r\n{Entry(8)}",
            ["XRANGE", _, var start, _, "COUNT", _] => $"*1\r\n{Entry(start == "6" ? 6 : start[1] - '0' + 1)}",
            ["XRANGE", ..] => "-ERR The range is too long for one reply\r\n",
            _ => null,
        });
        (int code, string output) = Run("lost", At(promoted), At(old));
        Assert.Equal(["key6", "key7", "key8", "key9"], Regex.Matches(output, @"key\d").Select(static match => match.Value));
        Assert.Equal((exitCode, exitCode == 0), (code, output.Contains("-replace", StringComparison.Ordinal)));
    }

    private static string At(ScriptedServer side) => $"127.0.0.1:{side.Port}";

    private static string List(params string[] words) => $"*{words.Length}\r\n{string.Concat(words.Select(Bulk))}";

    private static string Entry(int stamp) =>
        $"*2\r\n{Bulk($"{stamp}-1")}{List("event", "write", "db", "0", "command", "del", "arg1", $"key{stamp}")}";

    private static ScriptedServer Side(string[] status, Func<string[], string?>? special = null) =>
        new(words => special?.Invoke(words) ?? words switch
        {
            ["INFO", ..] => Bulk($"standby_state:{status[1]}\r\nchanges_stream:first\r\nhexad_version:0.6.0\r\n"),
            [_, _, "STATUS"] => List([.. status, "id", "3", "source", "east:1", "source-stream", "first", "stamp", "5", "lag-ms", "1"]),
            [_, _, "SEAL" or "PROMOTE", ..] => ":7\r\n",
            _ => "*0\r\n",
        });
}
