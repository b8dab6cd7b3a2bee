using System;
using System.Text;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.OneServer;
using Xunit;

namespace Hexad.Engine.Tests.Calls;

public sealed class CallAccessTests
{
    private const string Locked = "CONFIG SET requirepass x", AsNode = "CONFIG SET masteruser node masterauth p; " + Locked;

    [Theory]
    [InlineData(Locked, "Calls need a login")]
    [InlineData("ACL SETUSER default -flushall", "Calls need a login")]
    [InlineData("ACL SETUSER default off", "Calls need a login")]
    [InlineData("CONFIG SET cluster-bus-secret s cluster-bus-accepted-secret none; " + Locked, "Calls need a login")]
    [InlineData("CONFIG SET masterauth y; " + Locked, "masteruser or masterauth is wrong")]
    [InlineData("CONFIG SET masterauth y; ACL SETUSER default -flushall", "masteruser lacks")]
    [InlineData("ACL SETUSER node on >p +psync +cluster|syncslots; " + AsNode, "masteruser lacks")]
    [InlineData("ACL SETUSER node on >p ~* +@all -@admin; " + AsNode, "masteruser lacks")]
    [InlineData("ACL SETUSER node on nopass +cluster|calls; " + AsNode, "masteruser lacks")]
    public void A_node_with_passwords_and_an_open_bus_refuses_calls_and_says_what_to_set(string settings, string reason)
    {
        (ShardedCluster cluster, NetClient client) = Start(settings);
        string reply = cluster.Talk(client, "SET a 1");
        Assert.Matches($"^-ERR Node .*:7003 refuses calls from this node \\({reason}.*cluster-bus-secret.*masterauth", reply);
        Assert.Contains("Warning " + reply["-ERR ".Length..], cluster[0].Lines);
        Assert.Equal(0, cluster[2].Node.State.Statistics.CallsReceived);
    }

    [Theory]
    [InlineData("CONFIG SET masterauth x; " + Locked)]
    [InlineData("CONFIG SET cluster-bus-secret s; " + Locked)]
    [InlineData("ACL SETUSER node on >p +cluster|calls; " + AsNode)]
    public void A_login_or_the_secret_of_the_bus_admits_a_node(string settings)
    {
        (ShardedCluster cluster, NetClient client) = Start(settings);
        Assert.Equal("+OK *2 $1 1 $1 2", cluster.Talk(client, "MSET a 1 c 2; MGET a c"));
    }

    [Theory]
    [InlineData("node", "+OK")]
    [InlineData("app", "-NOAUTH")]
    public void The_user_of_a_certificate_needs_the_right_too(string name, string reply)
    {
        var cluster = new ShardedCluster(hasPort: true, change: static options => options.TlsPort = options.Port + 100);
        cluster.Talk("GET a");
        cluster.Talk(cluster[2].Connect(), "ACL SETUSER node on +cluster|calls; ACL SETUSER app on +@read; "
            + "CONFIG SET tls-auth-clients-user CN requirepass x");
        string greeting = $"CLUSTER CALLS {NetScene.Id(cluster[0])} {NetScene.Id(cluster[2])} {cluster[0].Node.Calls!.Myself.CallToken}";
        Assert.StartsWith(reply, cluster[2].ConnectWithTls(new(name, [])).Run(greeting), StringComparison.Ordinal);
    }

    [Fact]
    public void A_node_that_does_not_ask_for_the_password_does_not_get_it()
    {
        (ShardedCluster cluster, NetClient client) = Start("CONFIG SET masterauth top-secret");
        var sent = new StringBuilder();
        cluster[0].ChangesOutput = bytes => sent.Append(Encoding.Latin1.GetString(bytes));
        Assert.Equal("+OK", cluster.Talk(client, "SET a 1"));
        Assert.Contains("CALLS", sent.ToString(), StringComparison.Ordinal);
        Assert.DoesNotContain("top-secret", sent.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("PING", Locked)]
    [InlineData("CONFIG SET masterauth x; " + Locked, "CONFIG SET requirepass y")]
    [InlineData("ACL SETUSER node on >p +cluster|calls; " + AsNode, "ACL SETUSER node -cluster|calls")]
    [InlineData("ACL SETUSER node on >p +cluster|calls; " + AsNode, "ACL DELUSER node")]
    [InlineData("CONFIG SET cluster-bus-secret s; " + Locked, "CONFIG SET cluster-bus-accepted-secret none")]
    public void An_idle_connection_ends_when_it_would_no_longer_be_admitted(string settings, string change)
    {
        (ShardedCluster cluster, NetClient client) = Start(settings);
        Assert.Equal("+OK", cluster.Talk(client, "SET a 1"));
        client.Leave();
        Assert.Equal(1, cluster[2].Node.Calls!.Peers.InboundCount);
        cluster.Talk(cluster[2].Connect(), "AUTH admin q; " + change);
        cluster.Net.Run(2000);
        Assert.Equal(0, cluster[2].Node.Calls!.Peers.InboundCount);
    }

    [Theory]
    [InlineData("CONFIG SET requirepass x masterauth x; CONFIG SET masterauth y requirepass y")]
    [InlineData("DBSIZE; CONFIG SET cluster-bus-secret s; CONFIG SET requirepass x; CONFIG SET cluster-bus-secret t")]
    [InlineData("ACL SETUSER node on >p +cluster|calls; CONFIG SET masteruser node masterauth p; ACL SETUSER default off")]
    public void Calls_outlast_changes_of_passwords_through_the_port(string changes)
    {
        (ShardedCluster cluster, NetClient client) = Start("PING");
        NetClient worker = cluster.Blocked("AUTH admin q; BLPOP a 0", node: 1);
        foreach (string change in changes.Split("; "))
        {
            Assert.DoesNotContain('-', cluster.Talk(client, change));
            cluster.Net.Run(2000);
        }

        Assert.Equal(":1", cluster.Talk(client, "RPUSH a job"));
        Assert.Equal("+OK *2 $1 a $3 job", cluster.Hear(worker, 2));
    }

    [Theory]
    [InlineData("PING", Locked)]
    [InlineData("PING", "ACL SETUSER default off")]
    [InlineData("CONFIG SET masterauth x; " + Locked, "CONFIG SET masterauth y")]
    [InlineData("ACL SETUSER node on >p +cluster|calls; " + AsNode, "ACL DELUSER node")]
    [InlineData("CONFIG SET cluster-bus-secret s; " + Locked, "CONFIG SET cluster-bus-accepted-secret none")]
    public void The_port_refuses_a_change_that_would_end_the_calls(string settings, string change)
    {
        (ShardedCluster cluster, NetClient client) = Start(settings);
        Assert.Matches("^-ERR Nothing was changed.*masterauth", cluster.Talk(client, change));
        cluster.Net.Run(2000);
        Assert.Equal("+OK", cluster.Talk(client, "MSET a 1 c 2"));
    }

    private static (ShardedCluster, NetClient) Start(string settings)
    {
        ShardedCluster cluster = PortScene.Start();
        foreach (NetHost host in cluster.Net.Hosts)
            Assert.DoesNotContain('-', cluster.Talk(host.Connect(), "ACL SETUSER admin on >q ~* &* +@all; " + settings));
        cluster.Net.Run(1000);
        NetClient client = cluster.Port();
        Assert.Equal("+OK", cluster.Talk(client, "AUTH admin q"));
        return (cluster, client);
    }
}
