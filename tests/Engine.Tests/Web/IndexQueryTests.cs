using System;
using System.Linq;
using System.Text;
using System.Text.Json;
using Hexad.Engine.Tests.Cluster;
using Xunit;

namespace Hexad.Engine.Tests.Web;

/// <summary>Queries of an index from the dashboard.</summary>
public sealed class IndexQueryTests
{
    private const string Create = "FT.CREATE i SCHEMA t TEXT";
    private const string Viewer = "ACL SETUSER viewer reset on >pw +cluster|report";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Any_node_returns_the_results_of_all_shards_a_page_at_a_time(bool isDurable)
    {
        var cluster = new ShardedCluster(replicas: 1, isDurable, WebScene.Monitored);
        cluster.Ask(cluster[0], Create);
        string[] keys = [.. Enumerable.Range(0, 30).Select(static i => ShardedCluster.Key(i % 3, $"{i}")).Order()];
        foreach (string key in keys) cluster.Ask(cluster.OwnerOf(ShardedCluster.SlotOf(key)), $"HSET {key} t walking");
        foreach (NetHost host in (NetHost[])[cluster[1], cluster[5]])
        {
            var page = new WebScene(cluster.Net, host);
            JsonElement first = page.Json(Query("walk")), second = page.Json(Query("walk") + "&from=20");
            Assert.Equal((30, 20), (first.GetProperty("total").GetInt32(), Names(first).Length));
            Assert.Equal(keys, Names(first).Concat(Names(second)).Order());
            JsonElement hit = first.GetProperty("keys")[0];
            Assert.Equal(ShardedCluster.SlotOf(Names(first)[0]), hit.GetProperty("slot").GetInt32());
            Assert.Contains($"{hit.GetProperty("score")}\r\n", cluster.Ask(host, "FT.SEARCH i walk WITHSCORES"), StringComparison.Ordinal);
            string explanation = page.Json(Query("walk", "explain")).GetProperty("explanation").GetString()!;
            Assert.Equal($"${explanation.Length}\r\n{explanation}\r\n", cluster.Ask(host, "FT.EXPLAIN i walk"));
        }
    }

    [Theory]
    [InlineData("+@search ~*", "secret shop:a")]
    [InlineData("+@search ~shop:*", "shop:a")]
    [InlineData("+@search %W~* %R~secret", "secret")]
    [InlineData("+@all -ft.search -ft.explain ~*", null)]
    [InlineData("+@search ~* db=1", null)]
    public void A_viewer_finds_what_the_port_gives_that_user(string rules, string? expected)
    {
        (WebScene page, NetClient client) = Shop();
        Assert.Equal("+OK\r\n", client.Run($"{Viewer} {rules} (+cluster|report)"));
        page = page with { Login = "viewer:pw" };
        Assert.StartsWith(expected is null ? "403 " : "200 ", page.Get(Query("word", "explain")), StringComparison.Ordinal);
        client.Run("AUTH viewer pw");
        string atPort = client.Run("FT.SEARCH i word NOCONTENT");
        if (expected is null)
        {
            Assert.Equal($"403 {atPort["-NOPERM ".Length..].TrimEnd()}\n", page.Get(Query("word")));
            return;
        }

        JsonElement results = page.Json(Query("word"));
        Assert.Equal(expected, string.Join(' ', Names(results).Order()));
        Assert.Contains($":{results.GetProperty("total")}\r\n", atPort, StringComparison.Ordinal);
    }

    [Fact]
    public void Each_shard_applies_the_rights_that_the_viewer_has_there()
    {
        var cluster = new ShardedCluster(change: WebScene.Monitored);
        cluster.Ask(cluster[0], Create);
        for (int i = 0; i < 3; i++) cluster.Ask(cluster[i], $"HSET {ShardedCluster.Key(i)} t word");
        for (int i = 0; i < 3; i++) cluster.Ask(cluster[i], $"{Viewer} +@search {(i == 1 ? "~nothing" : "~*")}");
        var page = new WebScene(cluster.Net, cluster[0]) { Login = "viewer:pw" };
        Assert.Equal([ShardedCluster.Key(2), ShardedCluster.Key(0)], Names(page.Json(Query("*"))).Order());
    }

    [Theory]
    [InlineData("query")]
    [InlineData("explain")]
    public void It_is_closed_whenever_the_key_browser_is(string route)
    {
        (WebScene page, NetClient client) = Shop();
        client.Run($"{Viewer} +@all ~*");
        Answers("403 A request for keys needs", page with { Headers = "Host: 127.0.0.1\r\n" }, Query("*", route));
        Answers("403 In protected mode", page with { Login = "viewer:pw", From = "10.0.0.9" }, Query("*", route));
        Answers("401 ", page with { Login = "viewer:wrong" }, Query("*", route));
        client.Run("CONFIG SET dashboard-key-browser no");
        Answers("403 The key browser is off", page, Query("*", route));
    }

    [Theory]
    [InlineData("index=i", "400 A query needs")]
    [InlineData("index=j&query=*", "400 SEARCH_INDEX_NOT_FOUND")]
    [InlineData("index=i&query=(", "400 Syntax error")]
    [InlineData("index=i&query=*&from=981", "400 from must be a number up to 980.")]
    [InlineData("index=i&query=*&from=-1", "400 from must be")]
    [InlineData("index=i&query=*&dialect=2+LIMIT+0+9999", "400 dialect must be")]
    [InlineData("index=i&query=word%0d%0aFLUSHALL&dialect=2", "200 ")]
    public void Bad_input_gets_a_reason_and_changes_nothing(string parameters, string expected)
    {
        (WebScene page, NetClient client) = Shop();
        Answers(expected, page, "/query.json?" + parameters);
        Assert.Equal(":2\r\n", client.Run("DBSIZE"));
    }

    [Fact]
    public void An_index_is_found_by_its_shown_name_and_large_documents_stay_where_they_are()
    {
        (WebScene page, NetClient client) = WebScene.Standalone();
        client.Call("FT.CREATE", "a \"b\"\n", "SCHEMA", "t", "TEXT");
        client.Call("HSET", "<b>\u0001", "t", "word", "large", new string('x', 2_000_000));
        string shown = page.Json("/status.json").GetProperty("nodes")[0].GetProperty("report").GetProperty("indexes")[0]
            .GetProperty("name").GetString()!;
        string target = $"/query.json?index={Uri.EscapeDataString(shown)}&query=word";
        Assert.Equal(["\"<b>\\x01\""], Names(page.Json(target)));
        client.Call("HSET", new string('k', 2_000_000), "t", "word");
        Answers("400 The reply is too long", page, target);
    }

    [Fact]
    public void Queries_that_get_no_reply_are_few_and_leave_no_session()
    {
        var cluster = new ShardedCluster(change: WebScene.Monitored);
        cluster.Ask(cluster[0], Create);
        var page = new WebScene(cluster.Net, cluster[0]);
        cluster.BeginMove(ShardedCluster.SlotOf(ShardedCluster.Key(1)), cluster[1], cluster[2]);
        NetClient[] waiting = [.. Enumerable.Range(0, 8).Select(_ => cluster[0].ConnectToWeb("127.0.0.1"))];
        foreach (NetClient client in waiting) client.Send(Encoding.ASCII.GetBytes(page.Request(Query("*"))));
        Answers("503 Too many queries", page, Query("*"));
        waiting[0].Leave();
        cluster.Net.Run(3100);
        Assert.All(waiting[1..], static client => Assert.Contains("no reply after 3 seconds", client.Read(), StringComparison.Ordinal));
        Assert.Equal(0, cluster[0].Node.Serving.Sessions.ForwardedCount);
        cluster.EndMove(ShardedCluster.SlotOf(ShardedCluster.Key(1)), cluster[1], cluster[2]);
        Answers("200 ", page, Query("*"));
    }

    [Fact]
    public void A_query_ends_when_its_user_is_deleted()
    {
        var cluster = new ShardedCluster(change: WebScene.Monitored);
        cluster.Ask(cluster[0], Create);
        for (int i = 0; i < 3; i++) cluster.Ask(cluster[i], $"{Viewer} +@search ~*");
        cluster.BeginMove(ShardedCluster.SlotOf(ShardedCluster.Key(1)), cluster[1], cluster[2]);
        NetClient client = cluster[0].ConnectToWeb("127.0.0.1");
        client.Send(Encoding.ASCII.GetBytes(new WebScene(cluster.Net, cluster[0]) { Login = "viewer:pw" }.Request(Query("*"))));
        cluster.Ask(cluster[0], "ACL DELUSER viewer");
        cluster.Net.Run(10);
        Assert.EndsWith("The node has dropped the reply.\n", client.Read(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("FT.SEARCH", "", "query")]
    [InlineData("FT.EXPLAIN", "other", "explain")]
    public void A_command_that_is_renamed_or_disabled_is_named(string command, string newName, string route)
    {
        (WebScene page, NetClient client) = WebScene.Standalone(options => options.RenamedCommands.Add((command, newName)));
        client.Run(Create);
        Answers($"403 {command} is renamed or disabled", page, Query("word", route));
    }

    private static (WebScene Page, NetClient Client) Shop()
    {
        (WebScene page, NetClient client) = WebScene.Standalone();
        foreach (string command in (string[])[Create, "HSET shop:a t word", "HSET secret t word"]) client.Run(command);
        return (page, client);
    }

    private static string Query(string query, string route = "query") => $"/{route}.json?index=i&query={Uri.EscapeDataString(query)}";

    private static string[] Names(JsonElement results) =>
        [.. results.GetProperty("keys").EnumerateArray().Select(static key => key.GetProperty("name").GetString()!)];

    private static void Answers(string expected, WebScene page, string target) =>
        Assert.StartsWith(expected, page.Get(target), StringComparison.Ordinal);
}
