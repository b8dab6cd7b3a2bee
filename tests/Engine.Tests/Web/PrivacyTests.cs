using System;
using System.Text;
using Hexad.Engine.Tests.Cluster;
using Xunit;

namespace Hexad.Engine.Tests.Web;

/// <summary>What the network learns of a viewer's password, and a viewer of keys and values.</summary>
public sealed class PrivacyTests
{
    private const string Key = "planted-key", Value = "planted-value", Afar = "10.0.0.9";
    private const string Logging = "CONFIG SET slowlog-log-slower-than 0 commandlog-request-larger-than 0 hotkey-top-k 10";

    [Theory]
    [InlineData("/", null)]
    [InlineData("/status.json", "default:top")]
    [InlineData("/metrics", null)]
    [InlineData("/metrics", "default:top")]
    [InlineData("/keys.json?match=a%20b", "default:top")]
    public void Where_clients_need_TLS_a_plain_request_is_redirected_and_asked_for_no_password(string target, string? login)
    {
        WebScene page = TlsOnly("top") with { Login = login };
        string response = Response(page, target);
        Assert.StartsWith("HTTP/1.1 307 ", response, StringComparison.Ordinal);
        Assert.Contains($"\r\nLocation: https://10.0.0.1:9121{target}\r\n", response, StringComparison.Ordinal);
        Assert.DoesNotContain("WWW-Authenticate", response, StringComparison.Ordinal);
        Assert.StartsWith("403 Use https", (page with { Headers = "" }).Get(target), StringComparison.Ordinal);
    }

    [Fact]
    public void Probes_loopback_and_metrics_without_a_password_stay_plain()
    {
        WebScene page = TlsOnly("top");
        Assert.Equal("200 live\n", page.Get("/health/live"));
        Assert.StartsWith("200 ", (page with { From = "127.0.0.1", Login = "default:top" }).Get("/"), StringComparison.Ordinal);
        Assert.StartsWith("200 ", TlsOnly(null).Get("/metrics"), StringComparison.Ordinal);
        Assert.StartsWith("307 ", TlsOnly(null).Get("/status.json"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", false)]
    [InlineData("~*", false)]
    [InlineData("%W~* +@all -@admin +slowlog +commandlog +cluster|report", false)]
    [InlineData("~other:* +@read", false)]
    [InlineData("~* +@read db=1", false)]
    [InlineData("~* (~other +get)", false)]
    [InlineData("%R~* +@read", true)]
    [InlineData("(~* +get)", true)]
    [InlineData("+monitor", true)]
    [InlineData("+psync", true)]
    public void Logs_and_reports_have_keys_and_values_only_for_a_user_who_may_read_them(string rules, bool isShown)
    {
        (WebScene page, NetClient client) = WebScene.Standalone();
        client.Run(Logging);
        client.Run($"ACL SETUSER viewer on >pw +slowlog +commandlog +cluster|report {rules}".TrimEnd());
        for (int i = 0; i < 3; i++) client.Run($"SET {Key} {Value}");
        page.Net.Run(1100);
        client.Run("AUTH viewer pw");
        string[] calls = ["SLOWLOG GET 100", "COMMANDLOG GET 100 large-request", "CLUSTER REPORT"];
        foreach (string text in (string[])[.. Array.ConvertAll(calls, client.Run), (page with { Login = "viewer:pw" }).Get("/status.json")])
        {
            Assert.Contains("SET", text, StringComparison.Ordinal);
            Assert.Equal((isShown, isShown), (text.Contains(Key), text.Contains(Value)));
        }
    }

    [Theory]
    [InlineData("", false)]
    [InlineData(" %R~* +get", true)]
    public void The_same_holds_for_what_other_nodes_have_logged(string rules, bool isShown)
    {
        var cluster = new ShardedCluster(hasPort: true, change: WebScene.Monitored);
        NetClient client = cluster.Port();
        cluster.Ask(client, Logging);
        cluster.Ask(client, $"ACL SETUSER viewer on >pw +slowlog +cluster|report{rules}");
        cluster.Ask(client, $"SET {ShardedCluster.Key(2, Key)} {Value}");
        var admin = new WebScene(cluster.Net, cluster[0]);
        admin.Watch(2);
        Assert.Contains(Value, admin.Get("/status.json"), StringComparison.Ordinal);
        cluster.Ask(client, "AUTH viewer pw");
        string[] seen = [cluster.Ask(client, "SLOWLOG GET 500"), (admin with { Login = "viewer:pw" }).Get("/status.json")];
        foreach (string text in seen)
        {
            Assert.Contains("SET", text, StringComparison.Ordinal);
            Assert.Equal((isShown, isShown), (text.Contains(Key), text.Contains(Value)));
        }
    }

    private static WebScene TlsOnly(string? password)
    {
        (WebScene page, NetClient client) = WebScene.Standalone(static options => options.ProtectedMode = false);
        if (password is not null) client.Run($"CONFIG SET requirepass {password}");
        (page.Host.Node.State.Options.TlsPort, page.Host.Node.State.Options.Port) = (6379, 0);
        return page with { From = Afar, Headers = "Host: 10.0.0.1:9121\r\nX-Requested-With: dashboard\r\n" };
    }

    private static string Response(WebScene page, string target)
    {
        NetClient client = page.Host.ConnectToWeb(page.From);
        client.Send(Encoding.ASCII.GetBytes(page.Request(target)));
        return client.Read();
    }
}
