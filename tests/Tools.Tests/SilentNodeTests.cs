using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Life;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>How long a tool waits for nodes that do not answer, in virtual time.</summary>
public sealed class SilentNodeTests
{
    [Fact]
    [Trait("length", "long")]
    public void Their_timeouts_do_not_add_up() => ImportScene.Play(static scene =>
    {
        foreach (Machine node in scene.Nodes[2..]) node.Send(NodeSignal.Pause);
        foreach (Machine node in scene.Nodes[..2]) ImportScene.Ask(node.Endpoint, "ACL SETUSER operator on >secret +@all");
        (long startMs, ClusterLog log) = (Ambient.NowMs, ClusterLog.Quiet());
        using ClusterMap map = ClusterMap.Load(scene.Nodes[0].Endpoint, log, new Credentials("operator", "secret"))!;
        Assert.Equal(scene.Nodes[..2].Select(static node => node.Endpoint), map.Nodes.Select(static node => node.Endpoint));
        Assert.Equal(4, log.Errors);
        Assert.InRange(Ambient.NowMs - startMs, 0, 11_000);
    }, replicas: 1);

    [Fact]
    public void A_node_that_refuses_the_login_of_a_new_connection_is_not_taken_for_silent()
    {
        string login = "+OK\r\n";
        using var server = new ScriptedServer(words => words[0] switch { "AUTH" => login, "PING" => "+PONG\r\n", _ => "-ERR no\r\n" });
        using ClusterNode node = ClusterNode.Connect(new("127.0.0.1", server.Port), ClusterLog.Quiet(), new Credentials("a", "b"))!;
        login = "-WRONGPASS invalid username-password pair\r\n";
        Assert.Null(node.RequestViews());
        Assert.Equal((true, false), (node.RefusesLogin, node.TryRequest(out _, out _, "PING")));

        login = "+OK\r\n";
        Assert.Null(node.RequestViews());
        Assert.Equal((false, true), (node.RefusesLogin, node.TryRequest(out _, out _, "PING")));
    }
}
