using System;
using System.Text;
using Hexad.Engine.Tests.Cluster;
using Hexad.Options;
using Hexad.Serving.Seam;
using Xunit;
using static Hexad.Engine.Tests.SingleShard.ShardScene;

namespace Hexad.Engine.Tests.SingleShard;

/// <summary><c>primary-port</c>.</summary>
public sealed class RelayTests
{
    private const string Afar = "10.0.0.9";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Every_node_leads_to_the_primary_and_a_new_connection_waits_for_an_election(bool isDurable)
    {
        var scene = new ShardScene(isDurable);
        NetClient[] clients = [.. scene.Net.Hosts.ConvertAll(static host => Relayed(host))];
        for (int i = 0; i < clients.Length; i++) Assert.Equal($":{i + 1}\r\n", scene.Ask(clients[i], "INCR n"));
        scene.Net.Run(10);
        scene[0].Kill();
        NetClient[] late = [Relayed(scene[1]), Relayed(scene[2])];
        foreach (NetClient client in late) Assert.Equal("", client.Run("GET n"));
        scene.AwaitSuccessor();
        scene.Net.Run(200);
        Assert.True(clients[1].IsClosed && clients[2].IsClosed);
        Assert.All(late, static client => Assert.Equal("$1\r\n3\r\n", client.Read()));
    }

    [Fact]
    public void A_slow_TLS_handshake_with_the_primary_is_not_begun_anew()
    {
        var scene = new ShardScene(change: static options =>
            (options.TlsPort, options.TlsReplication, options.TlsAuthClients) = (options.Port + 100, true, Options.TlsClientAuth.No));
        scene[1].TlsHandshakeMs = 3000;
        NetClient client = Relayed(scene[1]);
        Assert.Equal("", client.Run("INCR n"));
        scene.Net.Run(3500);
        Assert.Equal(":1\r\n", client.Read());
    }

    [Fact]
    public void A_connection_to_a_silent_primary_ends_when_it_is_replaced()
    {
        var scene = new ShardScene();
        NetClient client = Relayed(scene[1]);
        scene.Ask(client, "PING");
        scene[0].IsFrozen = true;
        scene.AwaitSuccessor();
        scene.Net.Run(100);
        Assert.True(client.IsClosed);
    }

    [Fact]
    public void Without_a_primary_a_connection_gets_an_error_in_the_end()
    {
        var scene = new ShardScene();
        NetClient client = Relayed(scene.Add(7004));
        client.Run("PING");
        scene.Until(() => client.IsClosed);
        Assert.StartsWith("-MASTERDOWN", client.Read(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_relayed_client_has_its_own_address_and_is_not_local()
    {
        var scene = new ShardScene(change: static options => options.EnableDebugCommand = ProtectedAction.Local);
        Assert.Matches("^-DENIED .* accepting connections from the outside[.]\r\n$", scene.Ask(Relayed(scene[1], Afar), "PING"));
        scene.Ask(scene[0], "CONFIG SET requirepass secret");
        NetClient client = Relayed(scene[1], Afar);
        Assert.StartsWith("-NOAUTH", scene.Ask(client, "GET a"), StringComparison.Ordinal);
        scene.Ask(client, "AUTH secret");
        Assert.Contains($" addr={Afar}:50000 ", scene.Ask(client, "CLIENT INFO"), StringComparison.Ordinal);
        Assert.Contains("not allowed", scene.Ask(client, "DEBUG SLEEP 0"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false, "-NOPERM")]
    [InlineData(true, "+-DENIED")]
    public void Only_a_member_may_name_a_client_and_never_one_that_is_more_local_than_itself(bool hasToken, string reply)
    {
        var scene = new ShardScene();
        string token = hasToken ? NetScene.Machine(scene[1]).Myself.Services!.RelayToken : new string('0', 40);
        NetClient client = Relayed(scene[0], Afar);
        client.Send(Encoding.ASCII.GetBytes($"\0RELAY {token} 127.0.0.1 1\nPING\r\n"));
        Assert.StartsWith(reply, client.Read(), StringComparison.Ordinal);
        Assert.True(client.IsClosed);
    }

    [Theory]
    [InlineData("app", "$3\r\napp\r\n")]
    [InlineData(null, "$7\r\ndefault\r\n")]
    public void A_session_has_the_user_of_its_own_certificate_and_never_that_of_the_relay(string? name, string user)
    {
        var scene = new ShardScene();
        Assert.Equal("+OK\r\n", scene.Ask(scene[0], "CONFIG SET cluster-bus-secret s"));
        Assert.Equal("+" + user, UserOfRelayed(scene, name));
    }

    [Theory]
    [InlineData("relay", "+$3\r\napp")]
    [InlineData("other", "-TRYAGAIN Without cluster-bus-secret")]
    public void On_an_open_bus_only_the_certificate_of_a_replica_may_name_a_user(string replica, string reply)
    {
        var scene = new ShardScene();
        scene[0].ConnectTo(7001, "127.0.0.1", new PeerNames(replica, [])).Run("PSYNC ? -1");
        Assert.StartsWith(reply, UserOfRelayed(scene, "app"), StringComparison.Ordinal);
    }

    private static string UserOfRelayed(ShardScene scene, string? name)
    {
        foreach (string call in (string[])["ACL SETUSER app on +@all", "ACL SETUSER relay on +@all", "CONFIG SET tls-auth-clients-user CN"])
            Assert.Equal("+OK\r\n", scene.Ask(scene[0], call));
        string token = NetScene.Machine(scene[1]).Myself.Services!.RelayToken;
        string names = name is null ? "" : " " + Convert.ToBase64String(Encoding.ASCII.GetBytes(name));
        NetClient relay = scene[0].ConnectTo(7001 + PrimaryOffset, "127.0.0.1", new PeerNames("relay", []));
        relay.Send(Encoding.ASCII.GetBytes($"\0RELAY {token} 127.0.0.1 1{names}\nACL WHOAMI\r\n"));
        return relay.Read();
    }
}
