using System.Linq;
using System.Text.Json;

using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.OneServer;
using Hexad.Engine.Tests.SingleShard;

using Xunit;

namespace Hexad.Engine.Tests.Web;

/// <summary>The dashboard shows the connections and slow commands of applications, and not those of Hexad.</summary>
public sealed class OwnConnectionTests
{
    [Fact]
    public void A_forwarded_client_counts_once_and_a_primary_is_no_client_of_its_replica()
    {
        ShardedCluster cluster = PortScene.Start(replicas: 1, change: WebScene.Monitored);
        foreach (NetHost host in cluster.Net.Hosts) host.Connect().Run("CLIENT KILL TYPE normal SKIPME no");
        Assert.Equal(ShardedCluster.Ok, cluster.Ask(cluster.Port(), "SET {c} 1"));
        var page = new WebScene(cluster.Net, cluster[0]);
        page.Watch(2);
        Assert.Equal([1, 0, 0, 0, 0, 0], cluster.Net.Hosts.Select(host => Connections(page, host)));
    }

    [Fact]
    public void The_service_of_a_machine_is_left_out_but_not_an_operator_with_its_login_on_the_port_for_clients()
    {
        var shard = new ShardScene(change: WebScene.Monitored);
        var page = new WebScene(shard.Net, shard[0]);
        shard.Ask(shard[0], "ACL SETUSER hexad on >secret ~* +@all");
        shard.Ask(shard[0], "CONFIG SET masteruser hexad slowlog-log-slower-than 0");
        int before = Connections(page, shard[0]);
        NetClient service = shard[0].Connect(), person = ShardScene.Relayed(shard[0]);
        shard[0].Node.State.Options.ClientPortsManaged = true;
        foreach (NetClient client in (NetClient[])[service, person]) Assert.Equal(ShardedCluster.Ok, client.Run("AUTH hexad secret"));
        service.Run("ECHO by-service");
        person.Run("ECHO by-person");
        shard.Net.Run(1000);

        Assert.Equal(before + 1, Connections(page, shard[0]));
        string shown = Report(page, shard[0]).GetProperty("slow").ToString();
        Assert.Contains("by-person", shown);
        Assert.DoesNotContain("by-service", shown);
        Assert.Contains("by-service", service.Run("SLOWLOG GET -1"));
    }

    [Fact]
    public void What_a_node_asks_for_itself_is_no_slow_command_but_what_it_asks_for_a_client_is()
    {
        ShardedCluster cluster = PortScene.Start(change: WebScene.Monitored);
        cluster.Ask(cluster[0], "CONFIG SET slowlog-log-slower-than 0");
        // A new node copies the functions.
        NetHost added = cluster.Net.Add(7004, cluster.Configure);
        cluster.Net.Run(100);
        cluster.Ask(added, "CLUSTER MEET 127.0.0.1 7001");
        cluster.Net.Run(5000);
        cluster.Ask(cluster.Port(1), "SET {b} forwarded");
        cluster.Ask(cluster.Port(1), "MSET {b} across {c} shards");
        cluster.Ask(cluster.Port(1), "KEYS everywhere");

        string shown = Report(new WebScene(cluster.Net, cluster[0]), cluster[0]).GetProperty("slow").ToString();
        Assert.Matches("everywhere.*across.*forwarded.*slowlog-log-slower-than", shown);
        Assert.DoesNotContain("DUMP", shown);
        Assert.Contains("DUMP", cluster.Ask(cluster[0], "SLOWLOG GET -1"));
    }

    private static JsonElement Report(WebScene page, NetHost host) => page.StatusOf(host).GetProperty("report");

    private static int Connections(WebScene page, NetHost host) => Report(page, host).GetProperty("applicationConnections").GetInt32();
}
