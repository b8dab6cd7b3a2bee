using System;
using System.Linq;
using System.Text;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Introspection;
using Hexad.Engine.Tests.Standby;
using Xunit;
using static Hexad.Engine.Tests.Standby.Region;

namespace Hexad.Engine.Tests.Facts;

/// <summary>Users and options that the cluster keeps. Each node's configuration has the user shop with the password old.</summary>
public sealed class SharedSettingsTests
{
    private readonly Region _region = new(new NodeNet(), 7001, shards: 3, change: static options =>
    {
        Scenes.Configure(options);
        options.Users.Add(["shop", "on", ">old", "~*", "+@all"]);
        (options.UnixSocket, options.ClusterCallTimeoutMs) = ("/node.sock", 1000);
    });

    public SharedSettingsTests()
    {
        Assert.Equal(Ok, Ask(1, "CLUSTER SETTINGS ON"));
        _region.Net.Run(1500);
    }

    [Theory]
    [InlineData("")]
    [InlineData("the first shard is down")]
    [InlineData("its file is damaged")]
    [InlineData("its file is gone")]
    public void A_user_that_is_deleted_while_a_node_is_down_never_logs_in_there_again(string trouble)
    {
        _region.Lose(_region[2]);
        Assert.Equal(":1\r\n", _region.Run("ACL DELUSER shop nobody"));
        Assert.Equal(Ok, Ask(1, "CONFIG SET maxmemory-policy allkeys-lru"));
        if (trouble == "the first shard is down") _region[0].Kill();
        if (trouble == "its file is damaged") _region[2].Disk.Single(static file => file.Key.EndsWith(".facts")).Value[70] ^= 1;
        if (trouble == "its file is gone") _region[2].Disk.Remove(_region[2].Disk.Keys.Single(static path => path.EndsWith(".facts")));
        Boot(2);
        Assert.StartsWith("-LOADING", Ask(2, "AUTH shop old"));
        string reply = "";
        _region.Until(() => !(reply = _region[2].Connect().Run("AUTH shop old")).StartsWith("-LOADING"));
        Assert.StartsWith("-WRONGPASS", reply);
        Assert.Contains("allkeys-lru", Ask(2, "CONFIG GET maxmemory-policy"));
    }

    [Fact]
    public void A_node_that_starts_alone_admits_only_its_Unix_socket_until_an_operator_there_says_otherwise()
    {
        Assert.Equal(Ok, Ask(0, "ACL SETUSER shop >new <old"));
        foreach (NetHost host in _region.Hosts) host.Kill();
        Boot(2);
        _region.Net.Run(3000);
        NetClient client = _region[2].Connect();
        Assert.Equal("+RESET\r\n", client.Run("RESET"));
        foreach (string line in (string[])["HELLO 3 AUTH shop new", "KEYS *", "ACL LIST", "CLUSTER SETTINGS ADMIT"])
            Assert.StartsWith("-LOADING", client.Run(line));
        Assert.StartsWith("-LOADING", _region.Run("GET b"));
        Assert.Equal("0", _region.Info(_region[2], "admits_clients", "facts"));

        NetClient local = _region[2].ConnectToUnixSocket();
        Assert.Equal(Ok + Ok, local.Run("AUTH shop new") + local.Run("CLUSTER SETTINGS ADMIT"));
        Assert.StartsWith("-WRONGPASS", client.Run("AUTH shop old"));
        Assert.Equal(Ok, client.Run("AUTH shop new"));
        Assert.Contains("CLUSTER SETTINGS LOCAL", _region.Call(client, "CONFIG", "SET", "timeout", "77"));
        Assert.Equal(Ok + Ok, client.Run("CLUSTER SETTINGS LOCAL") + client.Run("CONFIG SET timeout 77"));
    }

    [Fact]
    public void A_client_that_a_starting_node_has_let_in_without_the_new_password_is_disconnected()
    {
        Assert.Equal(Ok, Ask(0, "ACL SETUSER nodes on >secret +@all"));
        Assert.Equal(Ok, _region.Run("CONFIG SET masteruser nodes masterauth secret"));
        _region.Lose(_region[2]);
        Assert.Equal(Ok, Ask(1, "CONFIG SET requirepass sesame"));
        Assert.DoesNotContain(_region[0].Disk.Values, static bytes => Encoding.Latin1.GetString(bytes).Contains("sesame"));
        _region[2].Change = static options => (options.MasterUser, options.MasterAuth) = ("nodes", "secret");
        Boot(2);
        NetClient early = _region[2].Connect();
        Assert.Matches("^(-LOADING|$)", _region.Call(early, "KEYS", "*"));
        _region.Until(() => early.IsClosed);
        Assert.Equal(Ok, Ask(2, "AUTH sesame"));
    }

    [Fact]
    public void After_the_loss_of_the_first_shard_changes_go_on_from_the_highest_stored_version()
    {
        NetHost heir = _region.AddShard();
        _region.AddShard();
        heir.IsFrozen = true;
        Assert.Equal(":1\r\n", Ask(1, "ACL DELUSER shop"));
        string lost = NetScene.Id(_region[0]);
        heir.IsFrozen = false;
        _region.Lose(_region[0], heir);
        Assert.StartsWith("-TRYAGAIN", Ask(1, "ACL SETUSER late on >p"));
        Boot(3);
        _region.Net.Run(4000);
        Assert.Equal(Ok, Ask(3, "CLUSTER ADDSLOTSRANGE 0 5460 TAKEOVER"));
        Assert.Equal(Ok, Ask(1, "ACL SETUSER late on >p"));
        for (int node = 1; node < 5; node++) Assert.Equal("*2\r\n$7\r\ndefault\r\n$4\r\nlate\r\n", Ask(node, "ACL USERS"));

        string[] gone = [lost, NetScene.Id(_region[4]), NetScene.Id(_region[2])];
        _region.Lose(_region[4], _region[2]);
        Assert.Matches("^-ERR Nothing was changed.*del-node", Ask(1, "ACL DELUSER late"));
        foreach (string id in gone[..2]) Assert.Equal(Ok + Ok, Ask(1, $"CLUSTER FORGET {id}") + Ask(3, $"CLUSTER FORGET {id}"));
        _region.Net.Run(3000);
        Assert.Equal(":1\r\n", Ask(1, "ACL DELUSER late"));
    }

    [Fact]
    public void Changes_at_the_same_time_all_take_effect_once_and_refused_ones_nowhere()
    {
        NetClient[] clients = [_region.Port(), _region[1].Connect(), _region[2].Connect()];
        foreach ((int i, NetClient client) in clients.Index()) client.Send(Encoding.ASCII.GetBytes($"ACL SETUSER shop (~k{i} +get)\r\n"));
        Assert.All(clients, client => Assert.Equal(Ok, _region.Read(client)));
        string users = Ask(0, "ACL LIST");
        Assert.Equal(3, users.Count('('));

        foreach (string line in (string[])["CONFIG SET requirepass x", "ACL SETUSER default off", "ACL SETUSER default -psync"])
            Assert.Contains("could not log in", _region.Run(line));
        Assert.Contains("another call", _region.Run("CONFIG SET timeout 5 masterauth x"));
        Assert.StartsWith("-ERR Error in ACL SETUSER", _region.Run("ACL SETUSER shop +nothing"));
        Assert.Contains("1 MB", _region.Run($"ACL SETUSER big ~{new string('k', 1 << 20)}"));
        Assert.StartsWith("-ERR The payload", Ask(0, "CLUSTER SETTINGS IMPORT x"));
        Assert.StartsWith("-ERR Shared settings need", Ask(0, "CLUSTER DURABILITY OFF"));
        Assert.All(_region.Hosts, host => Assert.Equal(users, _region.Ask(host, "ACL LIST")));

        foreach (NetClient client in clients[..2])
        {
            foreach (string line in (string[])["MULTI", "SET c 1", "CONFIG SET maxmemory-samples 7", "PING"]) client.Run(line);
            Assert.Equal("*3\r\n+OK\r\n+OK\r\n+PONG\r\n", _region.Call(client, "EXEC"));
        }

        Assert.StartsWith("-ERR Nothing was changed", Ask(1, "FT.CONFIG SET TIMEOUT soon"));
        Assert.Equal(Ok, Ask(1, "FT.CONFIG SET TIMEOUT 4321"));
        Assert.Contains("4321", Ask(2, "CONFIG GET search-timeout"));
        Assert.Equal(Ok, Ask(1, "CONFIG SET maxmemory 1 min-replicas-to-write 3"));
        Assert.Equal(Ok, Ask(1, "CONFIG SET maxmemory 0 min-replicas-to-write 0"));
    }

    [Fact]
    public void Settings_leave_the_cluster_only_by_export_and_the_files_count_again_when_they_are_off()
    {
        Assert.Equal(Ok, Ask(0, "ACL SETUSER shop >new <old -acl"));
        foreach (int isTool in (int[])[1, 0])
        {
            NetClient reader = _region[0].Connect();
            Assert.Equal(Ok, reader.Run($"REPLCONF rdb-only {isTool}"));
            string dump = reader.Run("SYNC");
            _region.Until(() => (dump += reader.ReadAll()).Contains("aof-base"));
            Assert.Equal(isTool == 0, dump.Contains("hexad-facts"));
        }

        NetClient shop = _region[0].Connect();
        Assert.StartsWith(Ok + "-NOPERM", shop.Run("AUTH shop new") + shop.Run("CLUSTER SETTINGS EXPORT"));
        string exported = (string)ReplyTree.Parse(Ask(2, "CLUSTER SETTINGS EXPORT"))!;
        Assert.Equal(Ok, Ask(2, "CLUSTER SETTINGS OFF"));
        _region[2].Kill();
        Boot(2);
        Assert.Equal(Ok, Ask(2, "AUTH shop old"));
        _region.Net.Run(2000);
        Assert.Equal(Ok, _region.Call(_region[1].Connect(), "CLUSTER", "SETTINGS", "IMPORT", exported + "\n"));
        Assert.Equal(Ok, _region.Call(_region[1].Connect(), "CLUSTER", "SETTINGS", "IMPORT", exported));
        Assert.Equal(Ok, Ask(2, "AUTH shop new"));

        NetHost spare = _region.Join();
        _region.Until(() => spare.Node.State.SharesSettings);
        Assert.Equal(Ok + Ok, Ask(3, "AUTH shop new") + Ask(3, "CLUSTER RESET SOFT"));
        Assert.Empty(spare.Node.Facts!.Document.Entries);
    }

    [Fact]
    public void Acl_load_shares_the_file_of_one_node_and_a_node_that_cannot_store_a_change_fails_it()
    {
        _region[0].Node.State.Options.AclFile = "users.acl";
        _region[0].Disk[_region[0].Node.State.InFolder("users.acl")] = "user report on >p ~* +get\n"u8.ToArray();
        _region[2].ReplaceFault = Hexad.Serving.Seam.FileFault.NoSpace;
        Assert.Matches("^-TRYAGAIN .*7003.*cannot be written", _region.Run("ACL LOAD"));
        _region[2].ReplaceFault = default;
        Assert.Equal(Ok, _region.Run("ACL LOAD"));
        Assert.Equal("*2\r\n$7\r\ndefault\r\n$6\r\nreport\r\n", Ask(2, "ACL USERS"));
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 0)]
    public void Changes_that_have_waited_through_an_outage_take_effect_in_their_order_or_not_at_all(int secondNode, int refusals)
    {
        Assert.Equal(Ok, Ask(1, "CONFIG SET cluster-call-timeout 30000"));
        _region[0].Kill();
        NetClient[] clients = [_region[2].Connect(), _region[secondNode].Connect()];
        foreach ((int i, NetClient client) in clients.Index()) client.Send(Encoding.ASCII.GetBytes($"ACL SETUSER u{i} on >p\r\n"));
        _region.Net.Run(1500);
        Boot(0);
        string[] replies = Array.ConvertAll(clients, client => _region.Read(client));
        Assert.Equal(refusals, replies.Count(static reply => reply.StartsWith("-TRYAGAIN This change has waited")));
        foreach ((int i, string reply) in replies.Index()) Assert.Equal(reply == Ok, Ask(1, $"AUTH u{i} p") == Ok);
    }

    private string Ask(int node, string line) => _region.Ask(_region[node], line);

    private void Boot(int node)
    {
        _region[node].Boot();
        _region.Until(() => _region[node].Listens);
    }
}
