using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using System.Text;
using System.Text.RegularExpressions;
using Hexad.Cluster;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Introspection;
using Hexad.Options;
using Hexad.Serving;
using Hexad.Web;
using Xunit;

namespace Hexad.Engine.Tests.Web;

public sealed partial class WebTests
{
    private const string Health = "GET /health/live HTTP/1.1\r\nHost: a.example\r\n\r\n";

    /// <summary>
    /// The series that redis_exporter 1.45 has for a server, with the names of their labels. Dashboards and alerts use them.
    /// </summary>
    [Fact]
    public void Metrics_have_the_names_of_redis_exporter()
    {
        NodeNet net = NetScene.Three(Monitored);
        NetHost primary = net.Hosts[0];
        NetHost replica = NetScene.AddReplica(net, primary, 7004, Monitored);
        NetClient client = primary.Connect();
        client.Run($"SET {NetScene.KeyOf(primary)} v EX 100");
        client.Run("FOO");
        net.Run(1000);
        HashSet<string> series = [];
        foreach (NetHost node in (NetHost[])[primary, replica])
        {
            string page = Get(node, "/metrics", "127.0.0.1:7001");
            Assert.StartsWith("HTTP/1.1 200 OK\r\n", page, StringComparison.Ordinal);
            string body = page[(page.IndexOf("\r\n\r\n", StringComparison.Ordinal) + 4)..];
            foreach (string line in body.Split('\n', StringSplitOptions.RemoveEmptyEntries))
            {
                if (line.StartsWith("# TYPE ", StringComparison.Ordinal)) continue;
                Assert.Matches(Sample(), line);
                series.Add(LabelValue().Replace(line[..line.LastIndexOf(' ')], ""));
            }
        }

        string[] expected = Conversation.Data("exporter-series.txt").Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.DoesNotContain(expected, name => !series.Contains(name));
        Assert.Contains("hexad_cluster_elections_total", series);
    }

    [Fact]
    public void The_name_of_a_primary_may_look_like_another_figure()
    {
        var text = new MetricsText();
        text.Line("master_host", "ip=10.0.0.1");
        text.Line("master_host", "keys=5");
        text.Line("db0", "keys=5,expires=0,avg_ttl=0");
        Assert.Equal("keys=5", text.Fact("master_host"));
        Assert.Contains("redis_db_keys{db=\"db0\"} 5\n", text.ToString());
    }

    [Fact]
    public void With_metrics_tls_only_plain_requests_reach_only_the_probes()
    {
        NetHost host = NetScene.Fresh(static options => (options.MetricsPort, options.MetricsTlsOnly) = (9121, true)).Host;
        foreach (string path in (string[])["/", "/metrics", "/status.json", "/history.json"])
            Assert.Equal("403", Status(Get(host, path, "127.0.0.1")));
        Assert.Equal("200", Status(Get(host, "/health/live", "127.0.0.1")));
    }

    [Fact]
    public void Metrics_are_for_users_who_may_run_INFO()
    {
        (NodeNet net, NetHost host, NetClient client) = NetScene.Fresh(Monitored);
        Assert.Equal("200", Status(Get(host, "/metrics", "127.0.0.1")));
        Assert.Equal("200", Status(Get(host, "/metrics", "[::1]:9121")));
        // A web page whose author lets its name point to this machine, and a script of another one.
        Assert.Equal("403", Status(Get(host, "/metrics", "evil.example")));
        Assert.Equal("403", Status(Get(host, "/metrics", "127.0.0.1", "Origin: http://evil.example\r\n")));
        // Protected mode.
        Assert.Equal("403", Status(Get(host, "/metrics", "127.0.0.1", from: "10.0.0.9")));

        client.Run("ACL SETUSER monitor on >secret +info");
        client.Run("ACL SETUSER weak on >secret +get");
        client.Run("CONFIG SET requirepass top");
        Assert.Equal("401", Status(Get(host, "/metrics", "127.0.0.1")));
        Assert.Equal("200", Status(Get(host, "/metrics", "redis.example:9121", Login("monitor:secret"), "10.0.0.9")));
        Assert.Equal("200", Status(Get(host, "/metrics", "redis.example:9121", Login("default:top"))));
        foreach (string login in (string[])["monitor:wrong", "weak:secret", "nobody:secret", "monitor"])
            Assert.Equal("401", Status(Get(host, "/metrics", "127.0.0.1", Login(login))));
        Assert.Contains("acl_access_denied_auth:2", host.Connect().Run("INFO stats") + Info(host));
        client.Run("AUTH top");
        string denials = client.Run("ACL LOG");
        foreach (string part in (string[])["HTTP", "nobody", "INFO", "weak", "addr=127.0.0.1:"])
            Assert.Contains(part, denials, StringComparison.Ordinal);
        net.Run(1);
    }

    [Fact]
    public void Health_needs_no_login_and_says_when_the_node_is_not_ready()
    {
        (_, NetHost host, NetClient client) = NetScene.Fresh(Monitored);
        client.Run("CONFIG SET requirepass top");
        Assert.Equal("200", Status(Get(host, "/health/live", "any.example", from: "10.0.0.9")));
        Assert.EndsWith("\r\n\r\nready\n", Get(host, "/health/ready", "any.example"), StringComparison.Ordinal);
        Assert.Equal("404", Status(Get(host, "/other", "127.0.0.1")));
    }

    [Fact]
    public void The_dashboard_is_for_users_who_may_run_CLUSTER_REPORT()
    {
        (_, NetHost host, NetClient client) = NetScene.Fresh(Monitored);
        client.Run("CONFIG SET requirepass top");
        client.Run("ACL SETUSER monitor on >secret +info");
        client.Run("ACL SETUSER viewer on >secret +cluster|report");
        foreach (string path in (string[])["/", "/dashboard.js", "/dashboard.css", "/icon.svg", "/status.json"])
        {
            Assert.Equal("401", Status(Get(host, path, "127.0.0.1")));
            Assert.Equal("401", Status(Get(host, path, "127.0.0.1", Login("monitor:secret"))));
            Assert.Equal("200", Status(Get(host, path, "127.0.0.1", Login("viewer:secret"))));
        }

        // The browser must not execute anything that comes with the data.
        string page = Get(host, "/", "127.0.0.1", Login("viewer:secret"));
        Assert.Contains("Content-Security-Policy: default-src 'none'; script-src 'self'; ", page);
    }

    [Fact]
    public void While_somebody_looks_at_the_dashboard_all_nodes_report()
    {
        NodeNet net = NetScene.Three(Monitored);
        Dashboard(net.Hosts[0]);
        net.Run(1500);
        Assert.Equal(3, Count(Dashboard(net.Hosts[0]), "\"events\""));
        net.Run(8000);
        long calls = net.Hosts[2].Node.State.Statistics.CallsReceived;
        net.Run(3000);
        Assert.Equal(calls, net.Hosts[2].Node.State.Statistics.CallsReceived);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void Nodes_with_passwords_report_to_a_masteruser_that_may_not_run_calls(int firstLocked)
    {
        NodeNet net = NetScene.Three(Monitored);
        net.Hosts[0].Connect().Run("CONFIG SET masteruser node masterauth p");
        foreach (NetHost host in net.Hosts) host.Connect().Run("ACL SETUSER node on >p +cluster|report");
        foreach (NetHost host in net.Hosts[firstLocked..]) host.Connect().Run("CONFIG SET requirepass top");
        Get(net.Hosts[0], "/status.json", "127.0.0.1", Login("node:p"));
        net.Run(2500);
        Assert.Equal(3, Count(Get(net.Hosts[0], "/status.json", "127.0.0.1", Login("node:p")), "\"events\""));
    }

    [Fact]
    public void Nodes_that_take_no_calls_report_on_their_client_ports()
    {
        NodeNet net = NetScene.Three(Monitored);
        foreach (NetHost host in net.Hosts[1..]) NetScene.RefuseCalls(net, host);
        NetClient neighbour = net.Hosts[1].Connect();
        neighbour.Run("ACL SETUSER default -cluster|report");
        int clients = Clients();
        net.Hosts[2].Connect().Run("CONFIG SET requirepass top");
        Assert.Equal(1, Count(Dashboard(net.Hosts[0]), "\"figures\""));
        net.Run(1500);
        string status = Dashboard(net.Hosts[0]);
        Assert.Equal(2, Count(status, "\"figures\""));
        // Of a server without this command, only INFO is known.
        Assert.Equal(1, Count(status, "\"events\""));
        Assert.Contains("It refuses CLUSTER REPORT and INFO: NOAUTH", status);

        net.Hosts[0].Connect().Run("CONFIG SET masterauth top");
        net.Run(3000);
        Assert.Equal(3, Count(Dashboard(net.Hosts[0]), "\"figures\""));
        Assert.Equal(clients + 1, Clients());

        net.Run(8000);
        Assert.Equal(clients, Clients());

        int Clients() =>
            int.Parse(neighbour.Run("INFO clients").Split("connected_clients:")[1].Split('\r')[0], CultureInfo.InvariantCulture);
    }

    /// <summary>The port of a node that is gone may be another service's.</summary>
    [Theory]
    [InlineData("\r\n")]
    [InlineData("HTTP/1.1 400 Bad Request\r\n")]
    [InlineData("$99999999999\r\n")]
    [InlineData("-ERR unknown command\r\n$13\r\ndb0:keys=5\r\n\r\n")]
    public void A_node_survives_what_comes_from_the_port_of_another(string reply)
    {
        NodeNet net = NetScene.Three(Monitored);
        Receive(ReportOfPeer(net.Hosts[0].Node), reply);
        Assert.Contains("\"nodes\"", Dashboard(net.Hosts[0]));
    }

    [Theory]
    [InlineData("$2\r\n{}\r\n")]
    [InlineData("+OK\r\n")]
    public void A_node_closes_the_connection_if_another_sends_more_than_it_was_asked_for(string more)
    {
        PeerReport report = ReportOfPeer(NetScene.Three(Monitored).Hosts[0].Node);
        Receive(report, "$2\r\n{}\r\n");
        Assert.False(report.IsClosed);
        Receive(report, more);
        Assert.True(report.IsClosed);
        Assert.Equal("{}", report.Json);
    }

    private static PeerReport ReportOfPeer(Node node)
    {
        var report = new PeerReport(
            node.State, node.Serving, node.Cluster!.Machine.Nodes.All.First(static member => !member.IsMyself), before: null);
        ((ILinkOwner)report).Opened(null!);
        return report;
    }

    private static void Receive(PeerReport report, string reply) =>
        ((ILinkOwner)report).Received(null!, Encoding.ASCII.GetBytes(reply));

    [Fact]
    public void Requests_follow_each_other_on_a_connection()
    {
        (_, NetHost host, _) = NetScene.Fresh(Monitored);
        NetClient client = host.ConnectToWeb();
        client.Send(Encoding.ASCII.GetBytes(Health + Health[..20]));
        Assert.Equal(1, client.Read().Split("live\n").Length - 1);
        client.Send(Encoding.ASCII.GetBytes(Health[20..] + Health.Replace("GET", "HEAD")));
        string replies = client.ReadAll();
        Assert.Equal(2, replies.Split("200 OK").Length - 1);
        Assert.Equal(1, replies.Split("live\n").Length - 1);
        client.Send(Encoding.ASCII.GetBytes(Health.Replace("\r\n\r\n", "\r\nConnection: close\r\n\r\n")));
        Assert.Contains("Connection: close", client.Read());
        Assert.True(client.IsClosed);
    }

    /// <summary>A page takes the node up to a millisecond, so many of them at once would hold up its clients.</summary>
    [Fact]
    public void Of_many_requests_that_come_at_once_the_next_one_waits_until_the_last_response_is_sent()
    {
        (_, NetHost host, _) = NetScene.Fresh(Monitored);
        NetClient client = host.ConnectToWeb();
        client.Send(Encoding.ASCII.GetBytes(string.Concat(Enumerable.Repeat(Health, 299))));
        client.Send(Encoding.ASCII.GetBytes(Health));
        Assert.Equal(1, Count(client.Read(), "live\n"));
        Assert.Equal(299, Count(client.ReadAll(), "live\n"));
    }

    [Fact]
    public void A_command_gets_an_error_that_its_client_can_read()
    {
        NetClient client = NetScene.Fresh(Monitored).Item2.ConnectToWeb();
        client.Send("*1\r\n$4\r\nPING\r\n"u8.ToArray());
        Assert.StartsWith("-ERR This is the metrics-port", client.Read());
    }

    [Theory]
    [InlineData("GET other/ HTTP/1.1\r\n\r\n", "400")]
    [InlineData("GET /metrics HTTP/1.1\r\nHost: a\r\nHost: b\r\n\r\n", "400")]
    [InlineData("GET /metrics HTTP/1.1\r\nContent-Length: 5\r\n\r\nhello", "400")]
    [InlineData("GET /metrics HTTP/1.1\r\nTransfer-Encoding : chunked\r\n\r\n", "400")]
    [InlineData("GET /metrics HTTP/1.1\r\nA: b\nTransfer-Encoding: chunked\r\n\r\n", "400")]
    [InlineData("POST /metrics HTTP/1.1\r\nHost: a\r\n\r\n", "405")]
    public void Other_requests_are_refused(string request, string status)
    {
        (_, NetHost host, _) = NetScene.Fresh(Monitored);
        NetClient client = host.ConnectToWeb();
        client.Send(Encoding.ASCII.GetBytes(request));
        Assert.Equal(status, Status(client.Read()));
    }

    [Fact]
    public void Strangers_cannot_fill_memory_or_keep_others_out()
    {
        (_, NetHost host, _) = NetScene.Fresh(Monitored);
        NetClient endless = host.ConnectToWeb();
        for (int i = 0; i < 100 && !endless.IsClosed; i++) endless.Send(new byte[1000]);
        Assert.Equal("431", Status(endless.Read()));
        Assert.True(endless.IsClosed);

        NetClient[] idle = [.. Enumerable.Range(0, 150).Select(_ => host.ConnectToWeb())];
        Assert.Equal(50, idle.Count(static client => client.IsClosed));
        Assert.Equal("200", Status(Get(host, "/health/live", "a")));
    }

    private static void Monitored(NodeOptions options) => options.MetricsPort = 9121;

    private static int Count(string text, string part) => text.Split(part).Length - 1;

    private static string Dashboard(NetHost host) => Get(host, "/status.json", "127.0.0.1");

    private static string Info(NetHost host)
    {
        NetClient client = host.Connect();
        client.Run("AUTH top");
        return client.Run("INFO stats");
    }

    private static string Login(string credentials) =>
        $"Authorization: Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes(credentials))}\r\n";

    private static string Status(string response) => response.Split(' ')[1];

    private static string Get(NetHost host, string path, string name, string headers = "", string from = "127.0.0.1")
    {
        NetClient client = host.ConnectToWeb(from);
        client.Send(Encoding.ASCII.GetBytes($"GET {path} HTTP/1.1\r\nHost: {name}\r\n{headers}\r\n"));
        return client.Read();
    }

    [GeneratedRegex("^[a-z_0-9]+([{]([a-z_]+=\"[^\"]*\",?)+[}])? -?[0-9.]+$")]
    private static partial Regex Sample();

    [GeneratedRegex("=\"[^\"]*\"")]
    private static partial Regex LabelValue();
}
