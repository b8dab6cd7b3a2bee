using System;
using System.Linq;
using Hexad.Cli;
using Hexad.ClusterTool;
using Hexad.Control;
using Xunit;
using static Hexad.Control.StandbyState;
using static Hexad.Tools.Tests.ScriptedCluster;

namespace Hexad.Tools.Tests;

/// <summary>Where a switch goes on, and what it does when nodes fail it.</summary>
public sealed class StandbyPlanTests
{
    [Theory]
    [InlineData(None, true, Following, false, SwitchStage.Begin)]
    [InlineData(Promoted, true, Copying, false, SwitchStage.Begin)]
    [InlineData(Mixed, true, Following, false, SwitchStage.Seal)]
    [InlineData(Sealing, false, Following, false, SwitchStage.Seal)]
    [InlineData(Sealed, false, Stopped, false, SwitchStage.Seal)]
    [InlineData(Sealed, false, Mixed, true, SwitchStage.Seal)]
    [InlineData(Sealed, false, Promoted, true, SwitchStage.Follow)]
    [InlineData(Mixed, false, Promoted, true, SwitchStage.Follow)]
    [InlineData(None, true, Promoted, true, SwitchStage.Refused)]
    [InlineData(None, true, Mixed, true, SwitchStage.Refused)]
    public void A_switch_goes_on_where_it_has_ended(StandbyState from, bool fromWrites, StandbyState to, bool toWrites, SwitchStage stage)
    {
        var standby = new SwitchSide("b", new StandbyStatus(to, toWrites) { SourceStream = "first" }, toWrites ? "second" : null);
        Assert.Equal(stage, SwitchPlan.Of(new SwitchSide("a", new(from, fromWrites), "first"), standby, CommandText.Plain).Stage);
    }

    [Fact]
    public void A_source_is_never_sealed_for_the_standby_of_another_and_a_repetition_does_not_switch_back()
    {
        var source = new SwitchSide("a", new StandbyStatus(Promoted, true) { SourceStream = "first" }, "second");
        var standby = new SwitchSide("b", new StandbyStatus(Following, false) { SourceStream = "second" }, null);
        Assert.Equal(SwitchStage.Done, SwitchPlan.Of(standby, source, CommandText.Plain).Stage);
        Assert.Equal(SwitchStage.Refused, SwitchPlan.Of(source with { Stream = "third" }, standby, CommandText.Plain).Stage);
        Assert.Equal(SwitchStage.Refused, SwitchPlan.Of(standby, source with { Stream = "third" }, CommandText.Plain).Stage);
    }

    [Fact]
    public void A_switch_repeats_a_call_after_a_failover_and_opens_nothing_after_a_refusal()
    {
        int seals = 0;
        using ScriptedServer source = Side("sealing", "changes_stream:first",
            _ => ++seals switch { 1 => null, 2 => "-TRYAGAIN\r\n", _ => ":7\r\n" });
        using ScriptedServer standby = Side("following", "", static _ => "-BEHIND it was promoted at 5\r\n");
        (int code, string output) = Run("switch", "--yes", $"127.0.0.1:{source.Port}", $"127.0.0.1:{standby.Port}");
        Assert.True(code == 1 && output.Contains("both sides may refuse writes", StringComparison.Ordinal), output);
        string seal = $"SEAL FOR 127.0.0.1 {standby.Port} 0";
        Assert.Equal(["STATUS", seal, seal, seal], Orders(source));
        Assert.Equal(["STATUS", "PROMOTE ATLEAST 7"], Orders(standby));
    }

    [Fact]
    public void The_lag_is_unknown_while_the_source_cannot_be_reached_and_nobody_promotes_unasked()
    {
        using ScriptedServer standby = Side("following", "", static _ => ":5\r\n");
        (int code, string output) = Run("lag", $"127.0.0.1:{standby.Port}");
        Assert.Equal(1, code);
        Assert.Matches("(?s)Lag: unknown.*cannot read from its source.*lacks what the source has written after", output);
        Assert.Contains($"standby 127.0.0.1:{standby.Port} SOURCE-ADDRESS", output, StringComparison.Ordinal);
        Assert.Matches($"lost for good: .*promote 127.0.0.1:{standby.Port}", output);
        Assert.Equal(1, Run("promote", $"127.0.0.1:{standby.Port}").Code);
        Assert.DoesNotContain("PROMOTE", Orders(standby));
    }

    [Theory]
    [InlineData("diverged", "differs from that of its source")]
    [InlineData("disk", "Free or enlarge the disk first")]
    public void A_promotion_warns_of_a_change_that_has_failed_and_of_a_full_disk(string cause, string warning)
    {
        using ScriptedServer standby = Side("following", "", static _ => ":5\r\n", cause);
        Assert.Contains(warning, Run("promote", $"127.0.0.1:{standby.Port}").Output, StringComparison.Ordinal);
    }

    [Fact]
    public void Replace_empties_a_cluster_of_which_a_late_write_has_kept_a_shard_from_following()
    {
        static string Map(params string[] words) => $"*{words.Length}\r\n{string.Concat(words.Select(Word))}";
        static string Word(string word) => word is [':', ..] ? word + "\r\n" : Bulk(word);
        var node = new ScriptedNode('a', "0-16383");
        using var cluster = new ScriptedCluster(node);
        foreach (string section in (string[])["durability", "standby", "keyspace"])
            node.Replies[$"INFO {section}"] = Bulk("durability_mode:on\r\nstandby_state:none\r\ndb0:keys=1,expires=0\r\n");
        node.Replies["CLUSTER STANDBY STATUS"] = Map("state", "mixed", "writable", "1", "source-stream", "first");
        node.Replies["CLUSTER STANDBY DESCRIBE 127.0.0.1 1"] = Map("era", ":7", "stream", "first", "sharded", ":1");
        string output = Run(TribArguments.Parse(["standby", node.Address, "127.0.0.1:1"], static _ => null, out _)! with
        {
            Replace = true,
            Yes = true,
        }).Output;
        Assert.True(node.Server.Asked.Contains("CLUSTER STANDBY FOLLOW 127.0.0.1 1 FORCE"), output);
    }

    [Fact]
    public void Replace_does_not_open_a_standby_for_writes()
    {
        static string Map(params string[] words) => $"*{words.Length}\r\n{string.Concat(words.Select(Word))}";
        static string Word(string word) => word is [':', ..] ? word + "\r\n" : Bulk(word);
        var node = new ScriptedNode('a', "0-16383");
        using var cluster = new ScriptedCluster(node);
        foreach (string section in (string[])["durability", "standby", "keyspace"])
            node.Replies[$"INFO {section}"] = Bulk("durability_mode:on\r\nstandby_state:following\r\ndb0:keys=1,expires=0\r\n");
        node.Replies["CLUSTER STANDBY STATUS"] = Map("state", "following", "cause", "new-era", "detail", "It differs. Reset it");
        node.Replies["CLUSTER STANDBY DESCRIBE 127.0.0.1 1"] = Map("era", ":7", "stream", "second", "sharded", ":1");
        ClusterRequest? arguments = TribArguments.Parse(["standby", node.Address, "127.0.0.1:1"], static _ => null, out _);
        string output = Run(arguments! with { Replace = true, Yes = true }).Output;
        Assert.True(node.Server.Asked.Contains("CLUSTER STANDBY FOLLOW 127.0.0.1 1 REPLACE"), output);
        Assert.DoesNotContain("CLUSTER STANDBY RESET", node.Server.Asked);
        Assert.Contains("(It differs).", Run("lag", node.Address).Output, StringComparison.Ordinal);
        foreach ((string isStandby, string refusal) in ((string, string)[])[(":1", "is a standby itself."), (":0", "needs its change log")])
        {
            node.Replies["CLUSTER STANDBY DESCRIBE 127.0.0.1 1"] = Map("era", ":0", "standby", isStandby);
            Assert.Contains(refusal, Run(arguments).Output, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void The_source_knows_no_lag_while_a_shard_of_its_standby_reads_nothing()
    {
        using ScriptedServer source = Side("none", "changes_standby_position:5-0\r\nchanges_standby_slots:16000", static _ => null);
        (int code, string output) = Run("lag", $"127.0.0.1:{source.Port}");
        Assert.Equal(1, code);
        Assert.Matches("(?s)Lag: unknown.*no changes of 384 slots", output);
    }

    [Fact]
    public void Neither_lag_nor_check_shows_the_last_lag_of_a_silent_standby()
    {
        var node = new ScriptedNode('a', "0-16383");
        using var cluster = new ScriptedCluster(node);
        node.Replies["INFO standby"] = Bulk("standby_state:none\r\n");
        node.Replies["CLUSTER STANDBY STATUS"] = $"*2\r\n{Bulk("state")}{Bulk("none")}";
        node.Replies["INFO changes"] = Bulk("changes_standby_position:5-0\r\nchanges_standby_idle_ms:89000\r\n");
        Assert.All((string[])["lag", "check"],
            name => Assert.Matches("(?s)Lag: unknown.*start the standby", Run(name, node.Address).Output));
    }

    [Fact]
    public void The_address_of_the_source_is_one_word_in_a_command_to_paste()
    {
        using ScriptedServer standby = Side("stopped", "", static _ => null, "stopped");
        Assert.Contains(" 'a;b:1'", Run("lag", $"127.0.0.1:{standby.Port}").Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("sealed", 1, "WARNING.*only while that node runs.* standby .* SOURCE-ADDRESS")]
    [InlineData("following", 0, "WARNING.*goes on following a;b:1.* standby ")]
    [InlineData("sealed", 0, "(?s)^(?!.*WARNING)")]
    [InlineData("following", 1, "(?s)^(?!.*WARNING)")]
    public void A_switch_warns_of_the_port_of_one_node_and_of_an_address_that_it_keeps(string state, int showsCluster, string pattern)
    {
        using ScriptedServer from = Side(state, "changes_stream:first", static _ => "+OK\r\n");
        using ScriptedServer to = Side("promoted", $"changes_stream:first\r\ncluster_enabled:{showsCluster}", static _ => null);
        (int code, string output) = Run("switch", $"127.0.0.1:{from.Port}", $"127.0.0.1:{to.Port}");
        Assert.True(code == 0, output);
        Assert.Matches(pattern, output);
    }

    [Fact]
    public void A_switch_says_that_it_waits_for_a_shard_and_what_to_do_without_it()
    {
        int seals = 0;
        using ScriptedServer late = Side("sealing", "changes_stream:first", _ => ++seals == 1 ? "-CLUSTERDOWN x\r\n" : ":7\r\n");
        using ScriptedServer standby = Side("following", "", static _ => ":7\r\n");
        string to = $"127.0.0.1:{standby.Port}";
        Assert.Contains("Waiting for all shards", Run("switch", "--yes", $"127.0.0.1:{late.Port}", to).Output);

        using var down = new ScriptedServer(static words => words[0] == "INFO" ? Bulk("standby_state:none\r\n") : "-CLUSTERDOWN x\r\n");
        ClusterRequest? arguments = TribArguments.Parse(["switch", $"127.0.0.1:{down.Port}", to], static _ => null, out _);
        (int code, string output) = Run(arguments! with { PatienceSeconds = 0 });
        Assert.Equal(1, code);
        Assert.Matches($"(?s)Start its nodes.*Nothing was changed.*refuses writes.*lacks what.*promote {to}", output);
    }

    private static string[] Orders(ScriptedServer server) =>
        [.. server.Asked.Select(static call => call.Split(' ', 3)).Where(static words => words[0] == "CLUSTER").Select(static it => it[2])];

    private static ScriptedServer Side(string state, string changes, Func<string[], string?> order, string cause = "source-unreachable")
    {
        string[] status = ["state", state, "source-stream", "first", "stamp", "5", "lag-ms", "-1", "cause", cause, "source", "a;b:1"];
        return new ScriptedServer(words => words switch
        {
            ["INFO", ..] => Bulk($"standby_state:{state}\r\n{changes}\r\n"),
            [_, _, "STATUS"] => $"*{status.Length}\r\n{string.Concat(status.Select(Bulk))}",
            _ => order(words),
        });
    }
}
