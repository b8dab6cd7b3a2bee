using System.Linq;
using Xunit;
using static Hexad.Tools.Tests.ScriptedCluster;

namespace Hexad.Tools.Tests;

/// <summary>What the tool says about the old side, whose stream 7 a standby has followed up to the stamp 50.</summary>
public sealed class FormerSourceTests
{
    private const string Empty = "*0\r\n";

    private readonly ScriptedNode _old = new('a', "0-16383"), _promoted = new('b', "0-16383");

    [Fact]
    public void Lost_lists_the_writes_before_and_after_a_takeover()
    {
        using ScriptedCluster east = new(_old), west = new(_promoted);
        Describe(_old, "none", era: 60);
        // The address leads to a spare.
        _old.Replies["INFO changes"] = Bulk("changes_enabled:0\r\nchanges_stream:__changes__:60\r\n");
        Describe(_promoted, "promoted", era: 50);
        _old.Replies["XRANGE __changes__:7:arguments:ended 51 + COUNT 10000"] = Page("55-1", "before");
        _old.Replies["XREAD STREAMS __changes__:60:arguments $"] = $"*1\r\n*2\r\n{Bulk("stream")}{Page("70-0", "")}";
        _old.Replies["XRANGE __changes__:60:arguments - 70-0 COUNT 10000"] = Page("65-1", "after");
        Assert.Matches("(?s)del \"before\".*del \"after\".*has 2 changes", Run("lost", _promoted.Address, _old.Address).Output);
    }

    [Fact]
    public void Lost_names_the_users_and_options_that_differ()
    {
        using ScriptedCluster east = new(_old), west = new(_promoted);
        Describe(_old, "sealed", era: 7);
        Describe(_promoted, "promoted", era: 50);
        _old.Replies["XREAD STREAMS __changes__:7:arguments $"] = $"*1\r\n*2\r\n{Bulk("stream")}{Page("70-0", "")}";
        _old.Replies["XRANGE __changes__:7:arguments 51 70-0 COUNT 10000"] = Empty;
        _old.Replies["INFO server"] = _promoted.Replies["INFO server"] = Bulk("hexad_version:0.6.0\r\n");
        (_old.Replies["ACL LIST"], _promoted.Replies["ACL LIST"]) = (Words("user added on"), Words("user revoked on"));
        (_old.Replies["CONFIG GET *"], _promoted.Replies["CONFIG GET *"]) = (Words("timeout", "9"), Words("timeout", "0"));
        Assert.Matches("(?s)users differ.*added, revoked.*options differ.*timeout", Run("lost", _promoted.Address, _old.Address).Output);
    }

    [Theory]
    [InlineData(50, @"(?s)^(?!.*WARNING).*\[OK]")]
    [InlineData(51, @"(?s)^(?!.*\[OK]).*by force.*backup")]
    public void Lost_does_not_vouch_for_a_forced_promotion(int era, string pattern)
    {
        using ScriptedCluster east = new(_old), west = new(_promoted);
        Describe(_old, "sealed", era: 7);
        Describe(_promoted, "promoted", era);
        _old.Replies["XREAD STREAMS __changes__:7:arguments $"] = $"*1\r\n*2\r\n{Bulk("stream")}{Page("70-0", "")}";
        _old.Replies["XRANGE __changes__:7:arguments 51 70-0 COUNT 10000"] = Empty;
        Assert.Matches(pattern, Run("lost", _promoted.Address, _old.Address).Output);
    }

    [Theory]
    [InlineData(50, 50, "has all that")]
    [InlineData(55, 50, "(?s)^(?!.*has all that).* lost .* standby .*replace")]
    [InlineData(50, 51, "(?s)^(?!.*has all that).* lost .* standby .*replace")]
    public void A_switch_is_finished_only_if_both_sides_have_the_same_data(int lastStamp, int era, string pattern)
    {
        using ScriptedCluster east = new(_old), west = new(_promoted);
        Describe(_old, "sealed", era: 7, lastStamp);
        Describe(_promoted, "promoted", era);
        Assert.Matches(pattern, Run("switch", _old.Address, _promoted.Address).Output);
    }

    [Fact]
    public void A_switch_notices_a_backup_that_slower_readers_keep_off_the_list()
    {
        using ScriptedCluster east = new(_old), west = new(_promoted);
        Describe(_old, "sealed", era: 7, more: "changes_reader0:kind=plain,position=9-0,idle_ms=99000,name=gone\r\n"
            + "changes_backup_position:40-0\r\nchanges_backup_idle_ms:20000\r\n"
            + "facts_reader0:kind=backup,id=nightly,stream=__changes__:7,position=40-0\r\n");
        Describe(_promoted, "promoted", era: 50);
        _old.Replies["XRANGE __changes__:7 (40-0 + COUNT 1"] = Page("45-1", "unread");
        Assert.Matches("backups lack changes.*nightly", Run("switch", _old.Address, _promoted.Address).Output);
    }

    [Theory]
    [InlineData(60, 1, "is open too")]
    [InlineData(60, 2, "(?s)^(?!.*is open too)")]
    [InlineData(50, 1, "(?s)^(?!.*is open too)")]
    [InlineData(7, 1, "(?s)^(?!.*is open too)", "sealed")]
    public void Doctor_knows_the_old_side_after_a_takeover_from_another_cluster_and_from_the_new_one(
        int era, int identity, string pattern, string role = "none")
    {
        using ScriptedCluster east = new(_old), west = new(_promoted);
        Describe(_old, "none", era, more: $"facts_identity:{identity}\r\nfacts_role:{role}\r\n");
        Describe(_promoted, "promoted", era: 50, more: $"standby_source:{_old.Address}\r\nstandby_source_identity:1\r\n"
            + "standby_source_stream:__changes__:7\r\nstandby_fence_pending:0\r\n");
        _promoted.Replies["TIME"] = Words("1", "0");
        Assert.Matches(pattern, Run("doctor", _promoted.Address).Output);
    }

    private static string Words(params string[] words) => $"*{words.Length}\r\n{string.Concat(words.Select(Bulk))}";

    private static string Page(string position, string key) =>
        $"*1\r\n*2\r\n{Bulk(position)}{Words("event", "write", "db", "0", "command", "del", "arg1", key)}";

    private static void Describe(ScriptedNode node, string state, int era, int stamp = 50, string more = "")
    {
        string info = $"standby_state:{state}\r\nchanges_enabled:1\r\nchanges_stream:__changes__:{era}\r\n"
            + $"facts_stream:__changes__:{era}\r\n{more}";
        foreach (string sections in (string[])["standby", "changes", "facts", "standby changes facts"])
            node.Replies[$"INFO {sections}"] = Bulk(info);
        node.Replies["CLUSTER STANDBY STATUS"] = Words("state", state, "writable", state == "sealed" ? "0" : "1", "stamp", $"{stamp}",
            "source-stream", state == "promoted" ? "__changes__:7" : "");
    }
}
