using System;
using System.Buffers.Text;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using System.Text.Json;
using Hexad.Commands;
using Hexad.Engine.Tests.Cluster;
using Hexad.Options;
using Xunit;

namespace Hexad.Engine.Tests.Web;

/// <summary>What the key browser shows, and what that costs.</summary>
public sealed class KeyBrowserTests
{
    private static readonly (string Type, string Commands, string Shown)[] Examples =
    [
        ("string", "SET k 12", "\"text\":\"12\""),
        ("list", "RPUSH k a 7", """["0","a","1","7"]"""),
        ("set", "SADD k 5", """["5"]"""),
        ("sorted set", "ZADD k -inf a", """["0","a","-inf"]"""),
        ("hash", "HSET k f v;HEXPIRE k 100 FIELDS 1 f", """["f","v","100 s"]"""),
        ("stream", "XADD k 1-1 f a;XADD k 2-1 f b", """["2-1","f","b","1-1","f","a"]"""),
        ("array", "ARSET k 9000000000 a", """["9000000000","a"]"""),
        ("vector set", "VADD k VALUES 2 1 0 a NOQUANT SETATTR {}", """["a","1, 0","{}"]"""),
        ("JSON", "JSON.SET k $ [9007199254740993]", "\"text\":\"[9007199254740993]\""),
        ("Bloom filter", "BF.ADD k a", "\"Items\":\"1\",\"Capacity\":\"100\""),
        ("cuckoo filter", "CF.ADD k a", "\"Items\":\"1\""),
        ("suggestions", "FT.SUGADD k a 2 PAYLOAD p", """["a","2","p"]"""),
        ("count-min sketch", "CMS.INITBYDIM k 10 2;CMS.INCRBY k a 3", "\"Total count\":\"3\""),
        ("top-k", "TOPK.RESERVE k 3 100 5 0.9;TOPK.ADD k a b b", """["b","2","a","1"]"""),
        ("time series", "TS.ADD k 1000 2;TS.MADD k 1001 4 k 2000 nan", """1970-01-01 00:00:01.000","2"],"chart":[[1000,2,3,4]]"""),
        ("t-digest", "TDIGEST.CREATE k;TDIGEST.ADD k 4", "\"0.5\",\"4\""),
    ];

    [Fact]
    public void The_length_of_a_JSON_document_is_exact_or_named_as_a_bound()
    {
        (WebScene page, NetClient client) = WebScene.Standalone();
        client.Run("JSON.SET k $ [1,2]");
        Assert.Contains("\"Bytes as text\":\"5\"", page.Get(Value("k")), StringComparison.Ordinal);
        client.Run($"JSON.SET k $ [{string.Join(',', Enumerable.Range(0, 2000))}]");
        Assert.Contains("\"Bytes as text, at most\":", page.Get(Value("k")), StringComparison.Ordinal);
    }

    [Fact]
    public void Every_type_is_listed_and_shown()
    {
        (WebScene page, NetClient client) = WebScene.Standalone();
        client.Run("ACL SETUSER reader on >pw ~* +@read +cluster|report");
        page = page with { Login = "reader:pw" };
        Assert.Equal(
            DataTypes.All.Where(static row => row.GetType().Assembly == typeof(DataType).Assembly)
                .Select(static row => row.Preview?.Title).Order(),
            Examples.Select(static example => example.Type).Order());
        foreach ((string type, string commands, string shown) in Examples)
        {
            client.Run("DEL k");
            foreach (string command in commands.Split(';')) Assert.DoesNotMatch("^-", client.Run(command));
            Assert.Equal(["k"], page.Search($"type={Uri.EscapeDataString(type)}"));
            Assert.Empty(page.Search("type=other"));
            Assert.Contains(shown, page.Get(Value("k")), StringComparison.Ordinal);
            Assert.Contains($"<option>{type}</option>", page.Get("/"), StringComparison.Ordinal);
            foreach (string beyond in (string[])["1", "2147483648", "18446744073709551615.18446744073709551615.9"])
                Assert.StartsWith("200 ", page.Get(Value("k") + $"&from={beyond}"), StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("RPUSH k e#", 300)]
    [InlineData("SADD k e#", 120)]
    [InlineData("SADD k e#", 600)]
    [InlineData("ZADD k # e#", 120)]
    [InlineData("ZADD k # e#", 300)]
    [InlineData("HSET k f# e#", 120)]
    [InlineData("HSET k f# e#", 600)]
    [InlineData("XADD k * f e# g 1 h 2", 150)]
    [InlineData("ARSET k #000 e#", 300)]
    [InlineData("VADD k VALUES 2 1 # e#", 150)]
    public void The_pages_of_a_value_have_each_element_once(string command, int count)
    {
        (WebScene page, NetClient client) = WebScene.Standalone();
        for (int i = 1; i <= count; i++) client.Run(command.Replace("#", $"{i}", StringComparison.Ordinal));
        JsonElement[] pages = [.. Pages(page, "k")];
        Assert.True(pages.Length > 1);
        Assert.Equal(
            Enumerable.Range(1, count).Select(static i => $"e{i}").Order(),
            pages.SelectMany(Cells).Where(static cell => cell.StartsWith('e')).Order());
    }

    [Fact]
    public void A_large_document_is_shown_by_its_paths()
    {
        (WebScene page, NetClient client) = WebScene.Standalone();
        string items = string.Join(',', Enumerable.Range(0, 700).Select(static i => $$"""{"a b":[{{i}},{}],"name":"some text"}"""));
        client.Call("JSON.SET", "k", "$", $$"""{"all":[{{items}}]}""");
        Assert.Equal(
            Enumerable.Range(0, 700).SelectMany(static i => (string[])
            [
                $"$.all[{i}]['a b'][0]", "number", $"{i}", $"$.all[{i}]['a b'][1]", "object", "{}",
                $"$.all[{i}].name", "string", "some text",
            ]),
            Pages(page, "k").SelectMany(Cells));
    }

    [Fact]
    public void The_pages_of_a_string_end_between_characters()
    {
        (WebScene page, NetClient client) = WebScene.Standalone();
        string text = string.Concat(Enumerable.Repeat("語", 20_000));
        client.Call("SET", "k", Bytes(text));
        Assert.Equal(text, string.Concat(Pages(page, "k").Select(static one => one.GetProperty("text").GetString())));
    }

    [Theory]
    [InlineData("SET k #")]
    [InlineData("RPUSH k # # # # # # # # # # # #")]
    [InlineData("SADD k # 1# 2#")]
    [InlineData("ZADD k 1 #")]
    [InlineData("HSET k # #")]
    [InlineData("XADD k * # #")]
    [InlineData("ARSET k 0 #")]
    [InlineData("VADD k VALUES 1 1 #")]
    [InlineData("JSON.SET k $ {\"#\":\"#\"}")]
    [InlineData("SET # v")]
    public void Huge_names_and_elements_give_small_answers(string command)
    {
        (WebScene page, NetClient client) = WebScene.Standalone();
        Assert.DoesNotMatch("^-", client.Run(command.Replace("#", new string('x', 200_000), StringComparison.Ordinal)));
        Assert.InRange(page.Get("/keys.json").Length, 100, 5_000);
        Assert.InRange(page.Get(Value("k")).Length, 1, 50_000);
    }

    [Fact]
    public void A_search_that_matches_nothing_takes_short_steps()
    {
        (WebScene page, NetClient client) = WebScene.Standalone();
        client.Call(["MSET", .. Enumerable.Range(0, 3000).SelectMany(static i => (string[])[$"key:{i}", "v"])]);
        Assert.InRange(page.Json("/keys.json").GetProperty("keys").GetArrayLength(), 50, 100);
        page.Host.TickNs = 100_000;
        JsonElement step = page.Json("/keys.json?find=*nothing*");
        Assert.InRange(step.GetProperty("scanned").GetInt32(), 1, 500);
        Assert.NotEqual("0", step.GetProperty("cursor").GetString());
        Assert.Equal("key:2999", page.Json("/keys.json?find=key:2999").GetProperty("keys")[0].GetProperty("name").GetString());
        Assert.Equal(["key:1999", "key:2999", "key:999"], page.Search("find=999"));
        Assert.Equal(["key:999"], page.Search("find=*:999"));
    }

    [Fact]
    public void Looking_changes_nothing()
    {
        (WebScene page, NetClient client) = WebScene.Standalone(static options => options.EnableDebugCommand = ProtectedAction.Yes);
        client.Run("DEBUG SET-ACTIVE-EXPIRE 0");
        client.Run("SET k v");
        client.Run("SET gone v PX 10");
        page.Net.Run(10_000);
        Assert.Equal(["k"], page.Search(""));
        page.Json(Value("k"));
        Assert.StartsWith("404 ", page.Get(Value("gone")), StringComparison.Ordinal);
        Assert.Matches("keyspace_hits:0\r\nkeyspace_misses:0\r\n", client.Run("INFO stats"));
        Assert.Equal(":2\r\n", client.Run("DBSIZE"));
        Assert.Matches("^:(9|10|11)\r\n", client.Run("OBJECT IDLETIME k"));
    }

    [Theory]
    [InlineData("größe:語", "größe:語")]
    [InlineData("a b\\n", "a b\\n")]
    [InlineData("a\n", "\"a\\n\"")]
    [InlineData("\"a\\n\"", "\"\\\"a\\\\n\\\"\"")]
    [InlineData("ä ", "\"ä \"")]
    [InlineData("a\u202Eb", "\"a\\xe2\\x80\\xaeb\"")]
    [InlineData("می\u200Cخواهم", "می\u200Cخواهم")]
    [InlineData("a\u200Cb", "\"a\\xe2\\x80\\x8cb\"")]
    [InlineData("", "\"\"")]
    public void Different_names_look_different_and_are_found_as_they_look(string name, string shown)
    {
        (WebScene page, NetClient client) = WebScene.Standalone();
        client.Call("SET", Bytes(name), "\xff\0");
        Assert.Equal([shown], page.Search($"find={Uri.EscapeDataString(shown)}"));
        Assert.Equal("\"\\xff\\x00\"", page.Json(Value(name)).GetProperty("text").GetString());
    }

    [Fact]
    public void Each_database_of_a_single_shard_has_its_keys()
    {
        (NodeNet net, NetHost host, NetClient client) = NetScene.Fresh(static options =>
        {
            WebScene.Monitored(options);
            options.ClusterSingleShard = true;
        });
        client.Run("CLUSTER ADDSLOTSRANGE 0 16383");
        Assert.True(net.RunUntil(() => NetScene.Machine(host).IsHealthy, 20_000) >= 0);
        NetHost replica = NetScene.AddReplica(net, host, 7002, static options =>
        {
            WebScene.Monitored(options);
            options.ClusterSingleShard = true;
        });
        client.Run("SELECT 3");
        Assert.Equal("+OK\r\n", client.Run("SET k v"));
        var page = new WebScene(net, replica);
        Assert.Equal(["k"], page.Search($"node={NetScene.Id(host)}&db=3"));
        Assert.Empty(page.Search($"node={NetScene.Id(host)}&db=0"));
    }

    [Theory]
    [InlineData("/keys.json?db=16", "400 db must")]
    [InlineData("/keys.json?db=-1", "400 db must")]
    [InlineData("/keys.json?cursor=x", "400 cursor must")]
    [InlineData("/keys.json?find=%22a%22b%22", "400 Within quotes")]
    [InlineData("/keys.json?find=%zz%&cursor=18446744073709551615", "200 ")]
    [InlineData("/keys.json?node=127.0.0.1:7001", "404 The node is not")]
    [InlineData("/value.json", "400 key must")]
    [InlineData("/value.json?key=*", "400 key must")]
    [InlineData("/value.json?key=aw&from=-1", "400 from must")]
    public void Bad_parameters_get_a_reason(string target, string expected) =>
        Assert.StartsWith(expected, WebScene.Standalone().Page.Get(target), StringComparison.Ordinal);

    [Fact]
    public void Requests_keep_their_order_while_another_node_is_silent()
    {
        WebScene page = WebScene.Three();
        NetHost silent = page.Net.Hosts[1];
        silent.IsFrozen = true;
        NetClient browser = page.Host.ConnectToWeb(), gone = page.Host.ConnectToWeb();
        byte[] requests = Encoding.ASCII.GetBytes(page.Request($"/keys.json?node={NetScene.Id(silent)}") + page.Request("/health/live"));
        browser.Send(requests);
        gone.Send(requests);
        gone.Leave();
        Assert.Equal("", browser.ReadAll());
        page.Net.Run(3_500);
        Assert.Matches("(?s)^HTTP/1.1 503 .*does not answer.*200 OK.*live\n$", browser.ReadAll());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_slow_TLS_handshake_with_another_node_is_not_begun_anew(bool asksForKeys)
    {
        NodeNet net = NetScene.Three(static options =>
        {
            WebScene.Monitored(options);
            (options.TlsPort, options.ClusterPort, options.TlsCluster) = (options.Port + 100, options.Port + 10_000, true);
        });
        var page = new WebScene(net, net.Hosts[0]) { Login = "default:secret" };
        Assert.Equal("+OK\r\n", page.Host.Connect().Run("CONFIG SET requirepass secret"));
        page.Host.TlsHandshakeMs = 8000;
        string target = $"/keys.json?node={NetScene.Id(net.Hosts[1])}";
        if (asksForKeys) Assert.StartsWith("503 ", page.Get(target), StringComparison.Ordinal);
        page.Watch(12);
        if (asksForKeys) Assert.StartsWith("200 ", page.Get(target), StringComparison.Ordinal);
        else Assert.True(page.StatusOf(net.Hosts[1]).TryGetProperty("report", out _));
    }

    internal static string Value(string key) => $"/value.json?key={Base64Url.EncodeToString(Encoding.UTF8.GetBytes(key))}";

    /// <summary>The UTF-8 of a text, with a character for each byte.</summary>
    internal static string Bytes(string text) => Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(text));

    private static IEnumerable<string> Cells(JsonElement page) =>
        page.GetProperty("cells").EnumerateArray().Select(static cell => cell.ToString());

    private static IEnumerable<JsonElement> Pages(WebScene page, string key)
    {
        for (string? from = ""; from is not null;)
        {
            JsonElement one = page.Json($"{Value(key)}&from={from}");
            yield return one;
            from = one.TryGetProperty("next", out JsonElement next) ? next.GetString() : null;
        }
    }
}
