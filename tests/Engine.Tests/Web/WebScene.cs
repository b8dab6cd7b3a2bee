using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using System.Text.Json;
using Hexad.Engine.Tests.Cluster;
using Hexad.Options;
using Xunit;

namespace Hexad.Engine.Tests.Web;

/// <summary>Sends the requests of the dashboard to a node, as a browser does.</summary>
internal sealed record WebScene(NodeNet Net, NetHost Host)
{
    public string? Login { get; init; }

    public string From { get; init; } = "127.0.0.1";

    public string Headers { get; init; } = "Host: 127.0.0.1:9121\r\nX-Requested-With: dashboard\r\n";

    public static void Monitored(NodeOptions options) => (options.MetricsPort, options.DashboardKeyBrowser) = (9121, true);

    /// <summary>A server that is in no cluster.</summary>
    public static (WebScene Page, NetClient Client) Standalone(Action<NodeOptions>? change = null)
    {
        (NodeNet net, NetHost host, NetClient client) = NetScene.Fresh(options =>
        {
            Monitored(options);
            options.ClusterEnabled = false;
            change?.Invoke(options);
        });
        return (new WebScene(net, host), client);
    }

    /// <summary>The page of the first of three primaries.</summary>
    public static WebScene Three()
    {
        NodeNet net = NetScene.Three(Monitored);
        return new WebScene(net, net.Hosts[0]);
    }

    public string Request(string target) => $"GET {target} HTTP/1.1\r\n{Headers}"
        + (Login is null ? "" : $"Authorization: Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes(Login))}\r\n") + "\r\n";

    /// <summary>The status and the body: <c>404 The key …</c>.</summary>
    public string Get(string target)
    {
        NetClient client = Host.ConnectToWeb(From);
        client.Send(Encoding.ASCII.GetBytes(Request(target)));
        string response = client.Read();
        if (response.Length == 0) Assert.True(Net.RunUntil(() => (response += client.Read()).Length > 0, 10_000) >= 0);
        client.Leave();
        return $"{response.Split(' ')[1]} {Encoding.UTF8.GetString(Encoding.Latin1.GetBytes(response.Split("\r\n\r\n", 2)[1]))}";
    }

    public JsonElement Json(string target)
    {
        string response = Get(target);
        Assert.True(response.StartsWith("200 ", StringComparison.Ordinal), response);
        return JsonElement.Parse(response[4..]);
    }

    /// <summary>The names of all keys of a search, in order.</summary>
    public string[] Search(string query)
    {
        List<string> names = [];
        string cursor = "0";
        do
        {
            JsonElement step = Json($"/keys.json?{query}&cursor={cursor}");
            names.AddRange(step.GetProperty("keys").EnumerateArray().Select(static key => key.GetProperty("name").ToString()));
            cursor = step.GetProperty("cursor").GetString()!;
        }
        while (cursor != "0");
        return [.. names.Order(StringComparer.Ordinal)];
    }

    /// <summary>The entry of a node in /status.json.</summary>
    public JsonElement StatusOf(NetHost member) =>
        Json("/status.json").GetProperty("nodes").EnumerateArray()
            .Single(node => node.GetProperty("id").GetString() == NetScene.Id(member));

    /// <summary>Keeps the page open.</summary>
    public void Watch(int seconds)
    {
        for (int i = 0; i < seconds; i++)
        {
            Json("/status.json");
            Net.Run(1000);
        }
    }
}
