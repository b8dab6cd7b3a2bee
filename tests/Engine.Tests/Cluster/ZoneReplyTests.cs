using System;
using System.Linq;
using System.Text.Json;
using System.Text.RegularExpressions;
using Hexad.Engine.Tests.Web;
using Xunit;

namespace Hexad.Engine.Tests.Cluster;

public sealed class ZoneReplyTests
{
    private const string Field = "$17\r\navailability-zone\r\n$4\r\neu-1\r\n";

    /// <summary>As in Valkey 9.1: the last field, and only of nodes that have a zone.</summary>
    [Fact]
    public void Clients_and_the_dashboard_learn_the_zone_of_another_node()
    {
        NodeNet net = NetScene.Three(WebScene.Monitored);
        NetClient client = net.Hosts[0].Connect();
        Assert.DoesNotContain("availability-zone", client.Run("CLUSTER SHARDS") + client.Run("CLUSTER SLOTS"), StringComparison.Ordinal);
        Assert.Equal("+OK\r\n", net.Hosts[1].Connect().Run("CONFIG SET availability-zone eu-1"));
        net.Run(5_000);
        Assert.Matches($@"\*16\r\n\$2\r\nid\r\n\$40\r\n{NetScene.Id(net.Hosts[1])}[^*]*online\r\n{Regex.Escape(Field)}",
            client.Run("CLUSTER SHARDS"));
        Assert.Contains($"{NetScene.Id(net.Hosts[1])}\r\n*2\r\n{Field}", client.Run("CLUSTER SLOTS"), StringComparison.Ordinal);
        JsonElement node = new WebScene(net, net.Hosts[0]).Json("/status.json").GetProperty("nodes").EnumerateArray()
            .Single(static node => node.TryGetProperty("zone", out _));
        Assert.Equal((NetScene.Id(net.Hosts[1]), "eu-1"), (node.GetProperty("id").GetString(), node.GetProperty("zone").GetString()));
    }
}
