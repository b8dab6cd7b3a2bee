using System;
using System.Linq;
using System.Text.RegularExpressions;
using Hexad.Engine.Tests.Cluster;
using Hexad.OneServer;
using Xunit;

namespace Hexad.Engine.Tests.OneServer;

/// <summary>What INFO, MONITOR and SLOWLOG show on the port.</summary>
public sealed class PortObservationTests
{
    private readonly ShardedCluster _cluster = PortScene.Start(change: static options => options.AppendOnly = true);

    [Theory]
    [InlineData("BGSAVE", "rdb_last_bgsave_status:err")]
    [InlineData("BGREWRITEAOF", "aof_last_bgrewrite_status:err")]
    [InlineData("SET a 1", "aof_last_write_status:err")]
    public void INFO_shows_the_failure_of_any_shard(string call, string line)
    {
        _cluster[2].WriteFault = "Input/output error";
        _cluster.Talk(call);
        _cluster.Net.Run(1000);
        Assert.Contains(line, _cluster.Talk("INFO"), StringComparison.Ordinal);
    }

    [Fact]
    public void INFO_shows_the_failed_save_of_a_replica_but_does_not_count_its_keys()
    {
        ShardedCluster cluster = PortScene.Start(replicas: 1);
        cluster.Talk("MSET a 1 b 1 c 1");
        cluster[5].WriteFault = "Input/output error";
        cluster.Ask(cluster[5], "BGSAVE");
        cluster.Net.Run(1000);
        Assert.Matches("rdb_last_bgsave_status:err.* db0:keys=3,", cluster.Talk("INFO"));
    }

    [Fact]
    public void The_slow_log_names_the_client_of_a_transaction_across_shards()
    {
        NetClient client = _cluster.Port();
        _cluster.Talk(client, "CLIENT SETNAME mine; CONFIG SET slowlog-log-slower-than 0; MSET a 1 b 1 c 1");
        _cluster.Net.Run(100);
        for (int node = 0; node < 3; node++)
            Assert.Matches($@"MSET \$1 . \$1 1 \S+ {client.Session.PeerText} \$4 mine",
                _cluster.Talk(_cluster[node].Connect(), "SLOWLOG GET 9"));
    }

    [Fact]
    public void Each_field_of_INFO_declares_how_it_is_merged()
    {
        _cluster.Talk("SET b 1");
        string[][] sections = [.. _cluster.Ask(_cluster[0], "INFO all debug").Split("\n# ").Skip(1).Select(static it => it.Split("\r\n"))];
        Assert.Contains(sections, static lines => lines[0] == "Persistence");
        Assert.All(sections, static lines => Assert.DoesNotContain(
            lines, line => line.Split(':') is [var field, _, ..] && InfoMerges.Of(lines[0], field) is null));
    }

    [Fact]
    public void INFO_has_the_oldest_save_and_the_data_of_all_shards()
    {
        _cluster.Talk("MSET a 1234 b 12 c 12; FT.CREATE i SCHEMA t TEXT; HSET d t x; HSET g t x; FT.SEARCH i x");
        _cluster.Net.Run(2000);
        _cluster.Ask(_cluster[0], "SAVE");
        string[] lines = _cluster.Talk("INFO all").Split(' ');
        Assert.Contains("rdb_last_save_time" + _cluster.Talk("LASTSAVE"), lines);
        Assert.Contains("db0_distrib_strings_sizes:2=2,4=1", lines);
        Assert.Contains("search_total_num_docs_in_indexes:2", lines);
    }

    [Fact]
    public void INFO_shows_the_prefix_of_copied_keys_only_to_their_readers()
    {
        _cluster.Talk("EVAL return(1) 2 secret:a secret:b");
        Assert.Contains("prefix=secret:", InfoFor("%R~secret:*"), StringComparison.Ordinal);
        Assert.EndsWith("prefix=", InfoFor("~other:* %W~*"), StringComparison.Ordinal);

        string InfoFor(string keys) => _cluster.Talk($"ACL SETUSER u reset on nopass +info {keys}; AUTH u x; INFO transactions");
    }

    [Fact]
    public void No_text_of_a_user_breaks_a_line_of_INFO()
    {
        NetClient client = _cluster.Port();
        _cluster.Ask(_cluster[0], "CLUSTER KEY-GROUPS ADD shop=x:,y:");
        _cluster.Net.Run(5000);
        _cluster.Call(client, "EVAL", "return {err='A:B,C x'}", "0");
        string[] lines = _cluster.Ask(client, "INFO all").Split("\r\n");
        Assert.Contains("cluster_key_groups:shop=x:;shop=y:", lines);
        Assert.Contains("errorstat_A_B,C:count=1", lines);
    }

    [Theory]
    [InlineData("MULTI; SET b 1; EXEC")]
    [InlineData("MULTI; SET a 1; EXEC")]
    [InlineData("MULTI; SET a 1; SET b 1; EXEC")]
    [InlineData("MULTI; SET a 1; ECHO x; EXEC")]
    [InlineData("WATCH b; UNWATCH")]
    [InlineData("WATCH a b c; MULTI; SET a 1; EXEC")]
    public void A_monitor_sees_a_transaction_once(string calls)
    {
        NetClient[] monitors = [_cluster.Blocked("MONITOR"), _cluster.Blocked("MONITOR", node: 2)];
        _cluster.Talk(calls);
        _cluster.Net.Run(100);
        Assert.All(monitors, monitor => Assert.Equal(calls.Split("; ").Select(static call => call.Split(' ')[0]).Order(),
            Regex.Matches(monitor.ReadAll(), "\\] \"(\\w+)\"").Select(static match => match.Groups[1].Value).Order()));
    }

    [Theory]
    [InlineData("GET a")]
    [InlineData("KEYS a")]
    public void The_slow_log_of_another_node_has_the_present_name_of_the_client(string call)
    {
        NetClient client = _cluster.Port();
        _cluster.Talk(client, $"CONFIG SET slowlog-log-slower-than 0; {call}");
        Assert.EndsWith(" $5 first", LoggedAs("first"), StringComparison.Ordinal);
        Assert.Contains(" $1024 x", LoggedAs(new string('x', 1024)), StringComparison.Ordinal);

        string LoggedAs(string name)
        {
            _cluster.Talk(client, $"CLIENT SETNAME {name}; {call}");
            return _cluster.Talk(_cluster[2].Connect(), "SLOWLOG GET 1");
        }
    }

    [Fact]
    public void Excerpts_and_matched_terms_follow_the_language_of_the_document()
    {
        // Two ideographs in UTF-8.
        const string First = "\u00e5\u008c\u0097", Second = "\u00e4\u00ba\u00ac";
        _cluster.Talk($"FT.CREATE i LANGUAGE_FIELD l SCHEMA t TEXT; HSET a t {First}{Second} l chinese");
        Assert.Contains($"<b>{First}</b>", _cluster.Talk($"FT.SEARCH i {First} LANGUAGE chinese HIGHLIGHT"), StringComparison.Ordinal);
        Assert.Contains(First, _cluster.Talk($"FT.AGGREGATE i {First} APPLY matched_terms() AS m"), StringComparison.Ordinal);
    }
}
