using System;
using System.Text.Json;
using Hexad.Engine.Tests.Cluster;
using Hexad.Options;
using Xunit;

namespace Hexad.Engine.Tests.Web;

/// <summary>Who sees which keys in the key browser.</summary>
public sealed class KeyAccessTests
{
    private const string Viewer = "ACL SETUSER viewer reset on >pw +cluster|report";

    [Fact]
    public void It_is_off_until_it_is_switched_on()
    {
        (NodeNet net, NetHost host, NetClient client) = NetScene.Fresh(static options => options.MetricsPort = 9121);
        var page = new WebScene(net, host);
        Answers("403 The key browser is off", page, "/keys.json");
        Answers("403 The key browser is off", page, KeyBrowserTests.Value("k"));
        client.Run("CONFIG SET dashboard-key-browser yes");
        Answers("200 ", page, "/keys.json");
    }

    [Theory]
    [InlineData("+@read ~shop:*", "shop:hash shop:text")]
    [InlineData("+@all %W~* %R~other", "other")]
    [InlineData("+@read -hgetall ~*", "other shop:text")]
    [InlineData("+scan (+get ~other) (+hgetall ~shop:*)", "other shop:hash")]
    [InlineData("+scan ~*", "")]
    public void A_viewer_sees_the_keys_that_its_commands_could_read(string rules, string expected)
    {
        (WebScene page, NetClient client) = WebScene.Standalone();
        client.Run("MSET shop:text v other v");
        client.Run("HSET shop:hash f v");
        Assert.Equal("+OK\r\n", client.Run($"{Viewer} {rules}"));
        page = page with { Login = "viewer:pw" };
        Assert.Equal(expected, string.Join(' ', page.Search("")));
        foreach (string key in (string[])["shop:text", "shop:hash", "other", "missing"])
        {
            bool isShown = expected.Contains(key, StringComparison.Ordinal);
            Assert.Equal(isShown ? 1 : 0, page.Search($"find={key}").Length);
            Answers(isShown ? "200 " : "404 The key does not exist, or", page, KeyBrowserTests.Value(key));
        }
    }

    [Theory]
    [InlineData("+@read ~*", "encoding memory ttlMs")]
    [InlineData("+scan +get ~*", "")]
    [InlineData("+@read -object|encoding -pttl ~*", "memory ttlMs")]
    [InlineData("+@read -memory -ttl -pttl ~*", "encoding")]
    [InlineData("+scan +get ~* (+@read ~other)", "")]
    public void A_viewer_sees_of_a_key_only_the_facts_that_its_commands_could_read(string rules, string expected)
    {
        (WebScene page, NetClient client) = WebScene.Standalone();
        client.Run("SET k v EX 100");
        Assert.Equal("+OK\r\n", client.Run($"{Viewer} {rules}"));
        page = page with { Login = "viewer:pw" };
        foreach (JsonElement key in (JsonElement[])[page.Json("/keys.json").GetProperty("keys")[0], page.Json(KeyBrowserTests.Value("k"))])
        {
            Assert.Equal(expected, string.Join(' ', Array.FindAll(["encoding", "memory", "ttlMs"],
                (string fact) => key.TryGetProperty(fact, out JsonElement value) && value.ValueKind != JsonValueKind.Null)));
        }
    }

    [Fact]
    public void A_viewer_needs_SCAN_and_the_database()
    {
        (WebScene page, NetClient client) = WebScene.Standalone();
        client.Run("SET k v");
        page = page with { Login = "viewer:pw" };
        client.Run($"{Viewer} ~* +get");
        Answers("403 To list the keys", page, "/keys.json");
        Assert.Equal("+OK\r\n", client.Run($"{Viewer} ~* +@read db=1"));
        Answers("403 To list the keys", page, "/keys.json?db=0");
        Answers("404 ", page, KeyBrowserTests.Value("k"));
        Answers("200 ", page, "/keys.json?db=1");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Each_node_applies_the_rights_that_the_viewer_has_there(bool takesCalls)
    {
        WebScene page = WebScene.Three();
        NetHost other = page.Net.Hosts[1];
        if (!takesCalls) NetScene.RefuseCalls(page.Net, other);
        NetClient here = page.Host.Connect(), there = other.Connect();
        string key = NetScene.KeyOf(other), node = $"node={NetScene.Id(other)}";
        there.Run($"SET {key} v");
        there.Run("ACL SETUSER node on >secret ~* +@all");
        here.Run("CONFIG SET masteruser node masterauth secret");
        here.Run($"{Viewer} ~* +@read");
        WebScene viewer = page with { Login = "viewer:pw" };

        // The connection that the default user leaves behind must not serve the viewer, who is unknown there.
        Assert.Equal([key], page.Search(node));
        Answers("403 invalid username-password", viewer, $"/keys.json?{node}");
        there.Run($"{Viewer} ~nothing +@read");
        Assert.Equal([key], page.Search(node));
        Assert.Empty(viewer.Search(node));
        Answers("404 ", viewer, $"{KeyBrowserTests.Value(key)}&{node}");
        there.Run($"{Viewer} ~* +@read");
        Assert.Equal([key], viewer.Search(node));
        Answers("200 ", viewer, $"{KeyBrowserTests.Value(key)}&{node}");

        there.Run("CONFIG SET requirepass top");
        Answers("403 invalid username-password", page, $"/keys.json?{node}");
        Assert.DoesNotContain("user=node", there.Run("CLIENT LIST"), StringComparison.Ordinal);
        page.Net.Run(3000);
        Assert.DoesNotContain("user=viewer", there.Run("CLIENT LIST"), StringComparison.Ordinal);
    }

    [Fact]
    public void Protected_mode_holds_for_a_viewer_on_another_machine_at_every_node()
    {
        WebScene page = WebScene.Three() with { Login = "viewer:pw" };
        foreach (NetHost host in page.Net.Hosts) host.Connect().Run($"{Viewer} ~* +@read");
        WebScene remote = page with { From = "10.0.0.9" };
        string other = $"/keys.json?node={NetScene.Id(page.Net.Hosts[1])}";
        Answers("403 In protected mode", remote, "/keys.json");
        Answers("403 In protected mode", remote with { Login = "default:any" }, "/status.json");
        page.Host.Connect().Run("CONFIG SET protected-mode no");
        Answers("200 ", remote, "/keys.json");
        Answers("403 In protected mode", remote, other);
        Answers("200 ", page, other);
    }

    [Fact]
    public void Where_clients_need_a_certificate_a_viewer_needs_a_password()
    {
        (WebScene page, NetClient client) = WebScene.Standalone();
        client.Run($"{Viewer} ~* +@read");
        NodeOptions options = page.Host.Node.State.Options;
        (options.Port, options.TlsPort) = (0, 7001);
        Answers("403 The clients of the node need a certificate", page, "/keys.json");
        Answers("200 ", page with { Login = "viewer:pw" }, "/keys.json");
    }

    [Theory]
    [InlineData("Host: other.example\r\nX-Requested-With: x\r\n", null)]
    [InlineData("Host: other.example\r\nX-Requested-With: x\r\n", "default:any")]
    [InlineData("Host: other.example\r\nX-Requested-With: x\r\n", "open:any")]
    [InlineData("Host: 127.0.0.1:9121\r\nOrigin: http://other.example\r\nX-Requested-With: x\r\n", "viewer:pw")]
    [InlineData("Host: 127.0.0.1:9121\r\nOrigin: http://127.0.0.1:8080\r\nX-Requested-With: x\r\n", null)]
    [InlineData("Host: 127.0.0.1:9121\r\n", "viewer:pw")]
    public void A_page_of_another_site_gets_no_keys(string headers, string? login)
    {
        (WebScene page, NetClient client) = WebScene.Standalone();
        client.Run($"{Viewer} ~* +@read");
        client.Run("ACL SETUSER open on nopass ~* +@all");
        client.Run("SET k v");
        foreach (string target in (string[])["/keys.json", KeyBrowserTests.Value("k")])
        {
            Answers("200 ", page with { Login = login }, target);
            Answers("403 ", page with { Login = login, Headers = headers }, target);
        }
    }

    private static void Answers(string expected, WebScene page, string target) =>
        Assert.StartsWith(expected, page.Get(target), StringComparison.Ordinal);
}
