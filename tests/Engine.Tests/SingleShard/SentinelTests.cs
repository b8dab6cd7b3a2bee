using System;
using System.Linq;
using System.Text;
using Hexad.Engine.Tests.Cluster;
using Xunit;
using static Hexad.Engine.Tests.SingleShard.ShardScene;

namespace Hexad.Engine.Tests.SingleShard;

/// <summary>The sentinel port.</summary>
public sealed class SentinelTests
{
    private const string Where = "SENTINEL GET-MASTER-ADDR-BY-NAME mymaster";

    [Fact]
    public void Every_node_names_the_primary_and_announces_its_successor()
    {
        var scene = new ShardScene();
        Assert.All(scene.Net.Hosts, host => Assert.Equal(Address(scene[0]), Sentinel(host).Run(Where)));
        NetClient client = Sentinel(scene[1]), listener = Sentinel(scene[2]);
        Assert.Matches("(?s)^\\*2.*slave.*slave", client.Run("SENTINEL REPLICAS mymaster"));
        Assert.Matches("(?s)^\\*2.*8001.*8003", client.Run("SENTINEL SENTINELS mymaster"));
        Assert.StartsWith("+OK 3 usable", client.Run("SENTINEL CKQUORUM mymaster"), StringComparison.Ordinal);
        Assert.Equal("*-1\r\n", client.Run("SENTINEL GET-MASTER-ADDR-BY-NAME other"));
        listener.Run("PSUBSCRIBE *");
        scene[0].Kill();
        scene.AwaitSuccessor();
        scene.Net.Run(100);
        Assert.Equal(Address(scene.Primary), client.Run(Where));
        Assert.Matches($"(?s)\\+sdown.*\\+switch-master.*mymaster 127.0.0.1 7001 127.0.0.1 {scene.Primary.Port}", listener.Read());
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(1, false)]
    [InlineData(0, true)]
    [InlineData(2, true)]
    public void Any_node_begins_a_failover(int asked, bool isDurable)
    {
        var scene = new ShardScene(isDurable);
        Assert.Equal("+OK\r\n", Sentinel(scene[asked]).Run("SENTINEL FAILOVER mymaster"));
        scene.AwaitSuccessor();
        scene.Net.Run(5000);
        Assert.NotSame(scene[0], scene.Primary);
    }

    [Theory]
    [InlineData("sentinel-master-name")]
    [InlineData("cluster-machine")]
    public void A_name_that_is_refused_is_not_called_a_node_name(string option) =>
        Assert.Contains("must be printable ASCII", NetScene.Fresh().Client.Run($"CONFIG SET {option} a,b"), StringComparison.Ordinal);

    [Fact]
    public void A_primary_without_a_majority_does_not_name_itself()
    {
        var scene = new ShardScene();
        (scene[1].IsFrozen, scene[2].IsFrozen) = (true, true);
        scene.Net.Run(5000);
        NetClient client = Sentinel(scene[0]);
        Assert.Equal("*-1\r\n", client.Run(Where));
        Assert.Contains("s_down", client.Run("SENTINEL MASTERS"), StringComparison.Ordinal);
        Assert.StartsWith("-NOQUORUM", client.Run("SENTINEL CKQUORUM mymaster"), StringComparison.Ordinal);
    }

    [Fact]
    public void The_port_has_no_data_and_obeys_protected_mode_passwords_and_rights()
    {
        var scene = new ShardScene();
        foreach (string call in (string[])["GET a", "PUBLISH +switch-master x", "CLUSTER FAILOVER", "SHUTDOWN"])
            Assert.StartsWith("-ERR ", Sentinel(scene[1]).Run(call), StringComparison.Ordinal);
        Assert.StartsWith("-DENIED", Sentinel(scene[1], "10.0.0.9").Read(), StringComparison.Ordinal);
        scene.Ask(scene[1], "CONFIG SET sentinel-password secret");
        scene.Ask(scene[1], "ACL SETUSER viewer on >look +info");
        scene.Ask(scene[1], "ACL SETUSER operator on >act +cluster|failover");
        NetClient client = Sentinel(scene[1], "10.0.0.9");
        Assert.StartsWith("-NOAUTH", client.Run(Where), StringComparison.Ordinal);
        Assert.StartsWith("-WRONGPASS", client.Run("AUTH guess"), StringComparison.Ordinal);
        Assert.StartsWith("%6", client.Run("HELLO 3 AUTH default secret"), StringComparison.Ordinal);
        Assert.StartsWith("-NOPERM", client.Run("SENTINEL FAILOVER mymaster"), StringComparison.Ordinal);
        client.Run("AUTH viewer look");
        Assert.StartsWith("-NOPERM", client.Run("SENTINEL FAILOVER mymaster"), StringComparison.Ordinal);
        client.Run("AUTH operator act");
        Assert.Equal("+OK\r\n", client.Run("SENTINEL FAILOVER mymaster"));
    }

    [Theory]
    [InlineData("*1\r\n$999999\r\n")]
    [InlineData("*x\r\n")]
    [InlineData("")]
    public void A_malformed_or_long_request_ends_the_connection(string request)
    {
        NetClient client = Sentinel(new ShardScene()[0]);
        client.Send(Encoding.ASCII.GetBytes(request + new string('x', 20_000)));
        Assert.StartsWith("-ERR ", client.Read(), StringComparison.Ordinal);
        Assert.True(client.IsClosed);
    }

    [Fact]
    public void The_password_of_the_port_gives_no_view_of_the_users_and_no_login_gives_no_power_over_others()
    {
        var scene = new ShardScene();
        NetClient admin = scene[1].Connect(), client = Sentinel(scene[1]);
        admin.Run("CONFIG SET requirepass data");
        foreach (string call in (string[])["ACL LIST", "ACL GETUSER default", "ACL LOG", "CLIENT KILL TYPE normal", "CLIENT PAUSE 10"])
            Assert.StartsWith("-NOPERM", client.Run(call), StringComparison.Ordinal);
        admin.Run("CONFIG SET sentinel-password secret");
        client.Run("AUTH secret");
        Assert.StartsWith("-NOPERM", client.Run("ACL LIST"), StringComparison.Ordinal);
        Assert.Equal(":0\r\n", client.Run("CLIENT KILL TYPE normal"));
        Assert.False(admin.IsClosed);
        client.Run("AUTH data");
        Assert.Contains("user default on", client.Run("ACL LIST"), StringComparison.Ordinal);
    }

    [Fact]
    public void Clients_of_the_port_can_be_listed_silenced_paused_and_killed()
    {
        var scene = new ShardScene();
        NetClient client = Sentinel(scene[1]), other = Sentinel(scene[1]);
        foreach (string call in (string[])["CLIENT SETNAME other", "CLIENT TRACKING ON OPTIN"]) Assert.Equal("+OK\r\n", other.Run(call));
        Assert.Matches("^[^\n]*\nid=1 .*cmd=client\\|list.*\nid=2 .*name=other .*flags=t .*\n\r\n$", client.Run("CLIENT LIST"));
        other.Send("CLIENT REPLY SKIP\r\nPING 1\r\nPING 2\r\nCLIENT REPLY OFF\r\nHELLO 2\r\nCLIENT REPLY ON\r\n"u8.ToArray());
        Assert.Equal("$1\r\n2\r\n+OK\r\n", other.Read());
        Assert.Equal("+OK\r\n", client.Run("CLIENT PAUSE 500"));
        Assert.Equal(("", "+PONG\r\n"), (other.Run("PING"), scene[1].Connect().Run("PING")));
        scene.Net.Run(600);
        Assert.Equal("+PONG\r\n", other.Read());
        Assert.Equal(":1\r\n", client.Run("CLIENT KILL ID 2"));
        Assert.Equal((false, true), (client.IsClosed, other.IsClosed));
    }

    [Fact]
    public void Every_command_of_the_port_answers_any_number_of_odd_arguments()
    {
        NetHost host = new ShardScene()[1];
        string[] names = Array.FindAll(Sentinel(host).Run("COMMAND LIST").Split("\r\n"), static line => line is [>= 'a', ..]);
        Assert.Contains("sentinel|info-cache", names);
        foreach (string name in names)
        {
            foreach (string word in (string[])["", "-1", "\u00ff\r\n", "id"])
            {
                for (int count = 0; count < 6; count++)
                {
                    NetClient client = Sentinel(host);
                    Assert.NotEmpty(client.Call([.. name.Split('|'), .. Enumerable.Repeat(word, count)]));
                    if (!client.IsClosed) client.Leave();
                }
            }
        }
    }

    private static string Address(NetHost host) => $"*2\r\n$9\r\n127.0.0.1\r\n$4\r\n{host.Port}\r\n";
}
