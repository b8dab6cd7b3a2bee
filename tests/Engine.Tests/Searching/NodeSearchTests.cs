using System;
using System.Linq;
using System.Text;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Replication;
using Xunit;
using static Hexad.Engine.Tests.Searching.SearchReplies;

namespace Hexad.Engine.Tests.Searching;

/// <summary>Definitions and indexes on one node.</summary>
public sealed class NodeSearchTests
{
    private readonly Family _family = new();
    private readonly NetHost _host;

    public NodeSearchTests() => _host = _family.Add(7001);

    [Theory]
    [InlineData("DEL d1", "1 d0")]
    [InlineData("SET d1 red", "1 d0")]
    [InlineData("HSET d1 t blue", "1 d0")]
    [InlineData("HDEL d1 t", "1 d0")]
    [InlineData("RENAME d1 other", "1 d0")]
    [InlineData("RENAME d1 d2", "2 d0 d2")]
    [InlineData("COPY d1 d2", "3 d0 d1 d2")]
    [InlineData("MOVE d1 1", "1 d0")]
    [InlineData("PEXPIRE d1 5", "1 d0")]
    [InlineData("HPEXPIRE d1 5 FIELDS 1 t", "1 d0")]
    [InlineData("PEXPIRE d1 5; PERSIST d1", "2 d0 d1")]
    [InlineData("SWAPDB 0 1", "0")]
    [InlineData("SELECT 1; HSET d7 t red; SWAPDB 0 1; DEL d0; SELECT 0", "1 d7")]
    [InlineData("SWAPDB 0 1; SELECT 1; DEL d0; HSET d5 t red; SWAPDB 0 1; SELECT 0", "2 d1 d5")]
    [InlineData("SELECT 1; FLUSHDB; SELECT 0", "2 d0 d1")]
    [InlineData("CONFIG SET maxmemory-policy allkeys-random maxmemory 1", "0")]
    public void An_index_follows_every_change_of_its_keys(string change, string found)
    {
        Run(Create);
        Fill(2);
        Run(change);
        foreach (int ms in (int[])[10, 500])
        {
            _family.Net.Run(ms);
            Assert.Equal(found, Run("FT.SEARCH i red NOCONTENT SCORER DOCSCORE"));
        }
    }

    [Fact]
    public void A_key_is_in_each_index_that_has_a_prefix_of_it()
    {
        string[] names = ["a", "ab", "abc", "b", "ba", new('a', 70)], keys = [.. names, "c", "abd", new('a', 200)];
        foreach (string name in names) Run($"FT.CREATE {name} PREFIX 3 {name} {name} {name}a SCHEMA t TEXT");
        Run("FT.CREATE gone PREFIX 2 a abd SCHEMA t TEXT; FT.DROPINDEX gone");
        foreach (string key in keys) Run($"HSET {key} t red");
        foreach (string name in names)
            Assert.Equal($"{keys.Count(key => key.StartsWith(name, StringComparison.Ordinal))}", Run($"FT.SEARCH {name} * LIMIT 0 0"));
    }

    [Fact]
    public void A_transaction_and_a_script_find_their_own_writes()
    {
        Fill(100);
        _host.InterruptsAtEachChance = true;
        Assert.Equal("OK 1 101", Run($"MULTI; {Create}; HSET dx t red; {Count}; EXEC"));
        Assert.Equal("100", Run("EVAL redis.call('DEL','dx')return(redis.call('FT.SEARCH','i','red')[1]) 0"));
    }

    [Fact]
    public void A_search_waits_for_a_build_and_other_clients_do_not()
    {
        Fill(500);
        _host.InterruptsAtEachChance = true;
        Run(Create);
        NetClient waiting = _host.Connect(), leaving = _host.Connect();
        Assert.Equal("", waiting.Run(Count) + leaving.Run(Count));
        leaving.Leave();
        Assert.Matches(@"indexing 1 percent_indexed 0\.\d", Run("FT.INFO i"));
        _family.Net.RunUntil(() => _host.Node.Search.Jobs.Count == 0, 5000);
        Assert.Equal("500", Flat(waiting.Read()));
        Assert.Contains("indexing 0 percent_indexed 1", Run("FT.INFO i"));
        Assert.Contains("FT.SEARCH i", Run("SLOWLOG GET"));
    }

    [Theory]
    [InlineData("auto", "", true)]
    [InlineData("auto", " TIMEOUT 1", false)]
    [InlineData("return", "", false)]
    [InlineData("fail", " TIMEOUT 1", true)]
    public void A_timeout_is_an_error_unless_a_part_was_asked_for(string policy, string own, bool fails)
    {
        Fill(500);
        (_host.InterruptsAtEachChance, _host.TickNs) = (true, 100_000);
        string reply = Run($"HELLO 3; FT.CONFIG SET TIMEOUT 1; FT.CONFIG SET ON_TIMEOUT {policy}; {Create}; {Count}{own}");
        Assert.Equal(fails, reply[0] == '-');
        Assert.Matches("Timeout limit was reached.*still being built", reply);
        Assert.Contains($"search_timeouts:1 search_partial_results:{(fails ? 0 : 1)}", Run("INFO search"));
    }

    [Theory]
    [InlineData(Count, "^-SEARCH_TIMEOUT Timeout limit was reached[.] The index is still being built")]
    [InlineData("FT.AGGREGATE i *", "^-SEARCH_TIMEOUT Timeout limit was reached[.] The index is still being built")]
    [InlineData(Count + " TIMEOUT 1", @"^\d\d?$")]
    [InlineData("FT.AGGREGATE i * TIMEOUT 1", @"^\d")]
    [InlineData("FT.PROFILE i SEARCH QUERY * TIMEOUT 1", "Warning Timeout limit was reached")]
    public void In_RESP2_too_only_a_query_with_its_own_timeout_gets_a_part(string query, string reply)
    {
        Fill(500);
        (_host.InterruptsAtEachChance, _host.TickNs) = (true, 100_000);
        Assert.Matches(reply, Run($"FT.CONFIG SET TIMEOUT 1; {Create}; {query}"));
        Assert.Contains("search_timeouts:1", Run("INFO search"));
    }

    [Fact]
    public void A_timeout_on_a_complete_index_has_the_text_of_Redis()
    {
        Run(Create);
        Fill(500);
        (_host.InterruptsAtEachChance, _host.TickNs) = (true, 100_000);
        Assert.Equal("-SEARCH_TIMEOUT Timeout limit was reached", Run("FT.CONFIG SET TIMEOUT 1; FT.AGGREGATE i * LOAD *"));
    }

    [Fact]
    public void A_cursor_counts_towards_maxmemory_and_gets_a_quarter_of_it()
    {
        Run(Create);
        for (int i = 0; i < 100; i++) Run($"HSET d{i} t {new string('x', 10_000)}");
        long before = _host.Node.Serving.Eviction.UsedBytes;
        Assert.StartsWith("-ERR aggregations and cursors", Run($"CONFIG SET maxmemory {before + 1_000_000}; FT.AGGREGATE i * LOAD *"));
        Run("CONFIG SET maxmemory 0; FT.AGGREGATE i * LOAD * WITHCURSOR COUNT 1");
        Assert.InRange(_host.Node.Serving.Eviction.UsedBytes - before, 950_000, 3_000_000);
    }

    [Fact]
    public void A_drop_with_documents_makes_room_for_a_build_that_waits_for_memory()
    {
        Fill(3000);
        _host.InterruptsAtEachChance = true;
        _family.Net.Run(500);
        Run($"CONFIG SET maxmemory {_host.Node.Serving.Eviction.UsedBytes + 200_000}; {Create}");
        _family.Net.Run(2000);
        Assert.StartsWith("-OOM", Run(Count));
        _host.InterruptsAtEachChance = false;
        Assert.Equal("OK 0", $"{Run("FT.DROPINDEX i DD")} {Run("DBSIZE")}");
    }

    [Fact]
    public void A_drop_by_an_alias_that_moves_meanwhile_drops_the_index_whose_documents_it_has_deleted()
    {
        Run($"{Create}; FT.CREATE j PREFIX 1 x SCHEMA t TEXT; FT.ALIASADD a i");
        Fill(200);
        _host.InterruptsAtEachChance = true;
        NetClient client = _host.Connect();
        Assert.Equal("OK", client.Run("FT.DROPINDEX a DD") + Run("FT.ALIASUPDATE a j"));
        _family.Net.Run(500);
        Assert.Equal("OK j", $"{Flat(client.Read())} {Run("FT._LIST")}");
    }

    [Theory]
    [InlineData("%R~*", "FT.CREATE j TEMPORARY 1 SCHEMA t TEXT", false)]
    [InlineData("%R~* ~d", "FT.CREATE j PREFIX 1 d TEMPORARY 1 SCHEMA t TEXT", false)]
    [InlineData("~d*", "FT.CREATE j PREFIX 1 d1 TEMPORARY 1 SCHEMA t TEXT", true)]
    [InlineData("~d1*", "FT.PROFILE i SEARCH QUERY re*", false)]
    [InlineData("%R~d*", "FT.PROFILE i SEARCH QUERY re*", true)]
    [InlineData("%R~*", "FT._MERGE ", false)]
    [InlineData("~*", "FT._MERGE ", true)]
    public void What_concerns_all_documents_needs_the_rights_to_all(string keys, string line, bool isAllowed)
    {
        Run($"{Create}; ACL SETUSER u on nopass +@search {keys}");
        NetClient client = _host.Connect();
        client.Run("AUTH u x");
        Assert.Matches(isAllowed ? "^[+*]" : "^-NOPERM", client.Call(line.Split(' ')));
    }

    [Fact]
    public void A_build_waits_for_memory_and_a_drop_returns_it()
    {
        Fill(3000);
        _host.InterruptsAtEachChance = true;
        _family.Net.Run(500);
        long before = _host.Node.State.Databases.UsedBytes;
        Assert.Equal("OK", Run($"CONFIG SET maxmemory {_host.Node.Serving.Eviction.UsedBytes + 60_000}; {Create}"));
        Assert.StartsWith("-OOM The index is still being built", Run(Count));
        Assert.Contains("indexing status OOM", Run("FT.INFO i"));
        _host.InterruptsAtEachChance = false;
        Assert.Equal("3000", Run($"CONFIG SET maxmemory 0; {Count}"));
        Assert.Contains("indexing status OK", Run("FT.INFO i"));
        Run("FT.DROPINDEX i");
        _family.Net.Run(2000);
        Assert.Equal(before, _host.Node.State.Databases.UsedBytes);
        Assert.Equal(long.MaxValue, _host.Node.Search.NextWake.Value);
    }

    [Theory]
    [InlineData(Create, "-Index already exists")]
    [InlineData("SELECT 1; FT.CREATE j SCHEMA t TEXT", "-Cannot create index on db != 0")]
    [InlineData("FT.CREATE j SKIPINITIALSCAN SCHEMA t TEXT; HSET x t red; FT.SEARCH j red NOCONTENT", "1 x")]
    [InlineData("HSET d1 u new; FT.ALTER i SCHEMA ADD u TAG; FT.SEARCH i @u:{new} NOCONTENT", "1 d1")]
    [InlineData("FT.ALIASADD a i; FT.SEARCH a red LIMIT 0 0", "2")]
    [InlineData("FT.ALIASADD a i; FT.ALIASADD a i", "-Alias already exists")]
    [InlineData("FT.ALIASADD a i; FT.CREATE j SCHEMA t TEXT; FT.ALIASUPDATE a j; FT.ALIASLIST j", "a")]
    [InlineData("FT.ALIASADD a i; FT.DROPINDEX a; FT.ALIASDEL a", "-Alias does not exist")]
    [InlineData("FT.ALIASADD a i; FT.CREATE a SCHEMA t TEXT", "-Index already exists")]
    [InlineData("FT.DROPINDEX i; DBSIZE", "2")]
    [InlineData("HSET x t red; FT.DROPINDEX i DD; KEYS *", "x")]
    [InlineData("FT.DROP i; DBSIZE", "0")]
    [InlineData("FT.DROP i KEEPDOCS; DBSIZE", "2")]
    [InlineData("FT.DROPINDEX i ALL", "-Unknown argument `ALL`")]
    [InlineData("FT.DICTADD w a; FLUSHDB; FT._DEFINITIONS", "")]
    [InlineData("FT.SYNUPDATE i 1 red crimson; FT.SEARCH i crimson LIMIT 0 0", "2")]
    [InlineData("FT.SYNUPDATE i 1 Red; FT.SYNUPDATE i 2 red; FT.SYNDUMP i", "red 1 2")]
    [InlineData("FT.DICTADD w b; FT.DICTADD w a a b", "1")]
    [InlineData("FT.DICTADD w c b a; FT.DICTADD v x; FT.DICTDEL w b z; FT.DICTDUMP w", "a c")]
    [InlineData("FT.GET i d1", "t red g g1 n 1")]
    [InlineData("HSET x t red; FT.DEL i x", "0")]
    [InlineData("FT.DEL i d0; FT.MGET i d0 d1 x", "t red g g1 n 1")]
    [InlineData("FT.TAGVALS i g", "g0 g1")]
    [InlineData("FT.EXPLAIN i red VERBATIM", "red\n")]
    [InlineData("FT.EXPLAINCLI i red VERBATIM", "red")]
    [InlineData("FT.PROFILE i SEARCH LIMITED red", "-The QUERY keyword is expected")]
    [InlineData("CONFIG SET search-default-dialect 2; FT.CONFIG GET default_dialect", "DEFAULT_DIALECT 2")]
    [InlineData("FT.CONFIG SET DEFAULT_SCORER docscore; FT.SEARCH i red NOCONTENT WITHSCORES", "2 d0 1 d1 1")]
    [InlineData("_FT._CREATEIFNX i SCHEMA t TEXT", "OK")]
    [InlineData("_FT._CREATEIFNX j ASYNC SCHEMA t TEXT; FT.SEARCH j red LIMIT 0 0", "2")]
    [InlineData("FT._DROPINDEXIFX j _FORCEKEEPDOCS", "OK")]
    [InlineData("_FT._DROPINDEXIFX i _FORCEKEEPDOCS; FT._LIST", "")]
    [InlineData("FT.DROPINDEX j", "-Unknown Index name")]
    [InlineData("FT.DROPINDEX j DD", "-Unknown Index name")]
    [InlineData("FT.DROP j", "-Unknown Index name")]
    [InlineData("FT._MERGE junk", "-ERR A message or payload of search is damaged, or comes from a newer Hexad")]
    public void Commands_change_and_show_definitions(string lines, string reply)
    {
        Fill(2);
        Assert.Equal(reply, Run($"{Create}; {lines}"));
    }

    [Fact]
    public void The_error_for_a_missing_index_has_the_text_that_each_library_looks_for() =>
        Assert.All(["Unknown index name", "Unknown Index name", "i: no such index", "Index not found: i"],
            text => Assert.Contains(text, Run("FT.INFO i")));

    [Fact]
    public void The_metrics_and_the_dashboard_show_each_index()
    {
        NetHost host = _family.Add(7002, static options => options.MetricsPort = 9002);
        foreach (string line in (string[])["FT.CREATE <i> SCHEMA n NUMERIC", "HSET a n 1", "HSET b n x"]) _family.Run(host, line);
        Assert.Contains("hexad_search_index_documents{index=\"<i>\"} 1\n", Page("metrics"));
        Assert.Matches("""name":"<i>","on":"hashes","documents":1,"bytes":[1-9]\d+,"percent":100,"failures":1}""", Page("status.json"));

        string Page(string path)
        {
            NetClient browser = host.ConnectToWeb();
            browser.Send(Encoding.ASCII.GetBytes($"GET /{path} HTTP/1.1\r\nHost: localhost\r\n\r\n"));
            return browser.ReadAll();
        }
    }

    [Fact]
    public void A_command_that_is_renamed_away_has_no_other_name() => Assert.StartsWith("-ERR unknown command", _family.Run(
        _family.Add(7002, static options => options.RenamedCommands.Add(("FT.CREATE", ""))), "_FT._CREATEIFNX i SCHEMA t TEXT"));

    [Fact]
    public void A_user_finds_and_deletes_only_keys_that_the_rules_allow()
    {
        Fill(3);
        Run($"{Create}; HSET dsecret n none; ACL SETUSER u on nopass +@search ~d1 %W~d2 (+get ~*); ACL SETUSER r on nopass +@all %R~*");
        Assert.Equal("1 d1", Run("AUTH u x; FT.SEARCH i red NOCONTENT"));
        Assert.Equal("", Run("FT.MGET i d0 d2"));
        Assert.Equal("g1", Run("FT.TAGVALS i g"));
        Assert.DoesNotContain("secret", Run("FT.INFO i"));
        Assert.StartsWith("-NOPERM", Run("FT.DROPINDEX i"));
        Assert.StartsWith("-NOPERM", Run("FT.CREATE j SCHEMA t TEXT"));
        Assert.StartsWith("-NOPERM", Run("AUTH r x; FT.DROPINDEX i DD"));
        Assert.Equal("3", Run(Count));
    }

    [Fact]
    public void A_temporary_index_goes_with_its_documents_when_nobody_uses_it()
    {
        Run("FT.CREATE i PREFIX 1 d TEMPORARY 2 SCHEMA t TEXT; SET other 1");
        foreach (string use in (string[])["HSET d1 t red", Count, "HSET d2 t red"])
        {
            _family.Net.Run(1500);
            Assert.Equal("1", Run(use));
        }

        _family.Net.Run(2500);
        Assert.Equal("other", Run("FT._LIST") + Run("KEYS *"));
    }

    [Fact]
    public void A_deletion_of_documents_stops_during_a_pause()
    {
        Run(Create);
        Fill(200);
        _host.InterruptsAtEachChance = true;
        NetClient client = _host.Connect();
        Assert.Equal("", client.Run("FT.DROPINDEX i DD"));
        string size = Run("CLIENT PAUSE 1000 WRITE; DBSIZE");
        _family.Net.Run(500);
        Assert.Equal(size, Run("DBSIZE"));
        _family.Net.Run(1000);
        Assert.Equal("OK 0", $"{Flat(client.Read())} {Run("DBSIZE")}");
    }

    [Fact]
    public void Searches_whose_results_exceed_their_common_limit_finish_one_by_one()
    {
        const int Documents = 50, ValueBytes = 10_000;
        Run(Create);
        for (int i = 0; i < Documents; i++) Run($"HSET d{i} t red other {new string('v', ValueBytes)}");
        _host.Node.Serving.Services.Propagation.AssuredBytes = ValueBytes;
        _host.InterruptsAtEachChance = true;
        NetClient[] clients = [.. Enumerable.Range(0, 6).Select(_ => _host.Connect())];
        Assert.All(clients, client => Assert.Equal("", client.Run($"FT.SEARCH i red LIMIT 0 {Documents} TIMEOUT 0")));
        long mostBytes = 0;
        for (int ms = 0; ms < 5000; ms++, _family.Net.Run(1)) mostBytes = Math.Max(mostBytes, _host.Node.Search.Results.Bytes);
        Assert.InRange(mostBytes, ValueBytes, 2 * Documents * ValueBytes);
        Assert.All(clients, client => Assert.StartsWith($"{Documents} d", Flat(client.Read()), StringComparison.Ordinal));
        Assert.Equal(0, _host.Node.Search.Results.Bytes);
    }

    private string Run(string lines) => lines.Split("; ").Select(line => Flat(_family.Run(_host, line))).ToList()[^1];

    private void Fill(int count)
    {
        for (int i = 0; i < count; i++) Run($"HSET d{i} t red g g{i} n {i}");
    }
}
