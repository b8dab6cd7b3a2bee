using System.Collections.Generic;
using System.Text;
using Hexad.Core;
using Hexad.Serving;
using Xunit;

namespace Hexad.Engine.Tests.Cluster;

public sealed class RoutingTests
{
    [Fact]
    public void A_key_is_served_where_its_slot_is_and_sent_there_from_elsewhere()
    {
        NodeNet net = NetScene.Three();
        NetClient first = net.Hosts[0].Connect(), third = net.Hosts[2].Connect();
        Assert.Equal("-MOVED 12182 127.0.0.1:7003\r\n", first.Run("SET foo bar"));
        Assert.Equal("+OK\r\n", third.Run("SET foo bar"));
        Assert.Equal("$3\r\nbar\r\n", third.Run("GET foo"));
        Assert.Equal("-MOVED 12182 127.0.0.1:7003\r\n", first.Run("GET foo"));
        Assert.Equal(":1\r\n", third.Run("CLUSTER COUNTKEYSINSLOT 12182"));
        Assert.Equal("*1\r\n$3\r\nfoo\r\n", third.Run("CLUSTER GETKEYSINSLOT 12182 10"));
    }

    [Fact]
    public void Keys_of_several_slots_do_not_go_together_unless_a_tag_joins_them()
    {
        NodeNet net = NetScene.Three();
        NetClient first = net.Hosts[0].Connect(), third = net.Hosts[2].Connect();
        Assert.Equal("-CROSSSLOT Keys in request don't hash to the same slot\r\n", first.Run("MGET a b"));
        Assert.Equal("-CROSSSLOT Keys in request don't hash to the same slot\r\n", first.Run("MSETEX 2 a b b a EX 10"));
        Assert.Equal("-MOVED 15495 127.0.0.1:7003\r\n", first.Run("MSETEX 2 a b {a}b c NX"));
        Assert.Equal("-MOVED 15495 127.0.0.1:7003\r\n", first.Run("DELEX a IFEQ b"));
        Assert.Equal("-MOVED 15495 127.0.0.1:7003\r\n", first.Run("MGET {a}1 {a}2"));
        Assert.Equal("+OK\r\n", third.Run("MSET {a}1 x {a}2 y"));
        Assert.Equal("*2\r\n$1\r\nx\r\n$1\r\ny\r\n", third.Run("MGET {a}1 {a}2"));
    }

    [Fact]
    public void SORT_looks_up_what_is_in_the_slot_of_its_key_for_sure()
    {
        NodeNet net = NetScene.Three();
        NetClient third = net.Hosts[2].Connect();
        third.Run("RPUSH {a}l 1 2");
        third.Run("MSET {a}by1 9 {a}by2 8 {a}get1 x {a}get2 y");
        Assert.Equal("*2\r\n$1\r\ny\r\n$1\r\nx\r\n", third.Run("SORT {a}l BY {a}by* GET {a}get*"));
        Assert.Equal("*2\r\n$1\r\n2\r\n$1\r\n1\r\n", third.Run("SORT_RO {a}l BY {a}by*"));
        const string Denied = "option of SORT denied in Cluster mode when keys formed by the pattern may be in different slots.\r\n";
        Assert.Equal("-ERR BY " + Denied, third.Run("SORT {a}l BY by*"));
        Assert.Equal("-ERR BY " + Denied, third.Run("SORT {a}l BY {b}by*"));
        Assert.Equal("-ERR GET " + Denied, third.Run("SORT {a}l GET get*"));
        Assert.Equal("*2\r\n$1\r\n1\r\n$1\r\n2\r\n", third.Run("SORT_RO {a}l GET #"));
    }

    /// <summary>
    /// After a crash, a source that has forgotten it would serve the slot without the keys that have gone, and a target would not serve
    /// those that have come.
    /// </summary>
    [Theory]
    [InlineData("IMPORTING", 0, 2)]
    [InlineData("MIGRATING", 2, 0)]
    public void A_slot_that_moves_is_not_written_to_before_nodes_conf_says_so(string state, int node, int other)
    {
        NodeNet net = NetScene.Three();
        NetClient client = net.Hosts[node].Connect();
        client.Run("SET {a}k v");
        Assert.Equal("+OK\r\n", client.Run($"CLUSTER SETSLOT 15495 {state} {NetScene.Id(net.Hosts[other])}"));
        client.Run("ASKING");
        string reply = client.Run("SET {a}k w");
        Assert.True(reply.Length > 0 || net.RunUntil(() => (reply = client.Read()).Length > 0, 50) >= 0);
        Assert.Equal("+OK\r\n", reply);
        Assert.Contains(" [15495-", System.Text.Encoding.ASCII.GetString(net.Hosts[node].Disk["nodes.conf"]));
    }

    [Fact]
    public void A_slot_that_moves_answers_ASK_for_keys_that_are_gone_and_TRYAGAIN_for_half()
    {
        NodeNet net = NetScene.Three();
        NetHost source = net.Hosts[2], target = net.Hosts[0];
        NetClient from = source.Connect(), to = target.Connect();
        from.Run("SET {a}k v");
        Assert.Equal("+OK\r\n", to.Run($"CLUSTER SETSLOT 15495 IMPORTING {NetScene.Id(source)}"));
        Assert.Equal("+OK\r\n", from.Run($"CLUSTER SETSLOT 15495 MIGRATING {NetScene.Id(target)}"));
        Assert.Contains($" [15495->-{NetScene.Id(target)}]", from.Run("CLUSTER NODES"));
        Assert.Contains($" [15495-<-{NetScene.Id(source)}]", to.Run("CLUSTER NODES"));
        Assert.Equal("$1\r\nv\r\n", from.Run("GET {a}k"));
        Assert.Equal("-ASK 15495 127.0.0.1:7001\r\n", from.Run("GET {a}missing"));
        Assert.Equal("-TRYAGAIN Multiple keys request during rehashing of slot\r\n", from.Run("MGET {a}k {a}missing"));
        Assert.Equal("-MOVED 15495 127.0.0.1:7003\r\n", to.Run("GET {a}k"));
        Assert.Equal("+OK\r\n", to.Run("ASKING"));
        Assert.Equal("$-1\r\n", to.Run("GET {a}k"));
        Assert.Equal("-MOVED 15495 127.0.0.1:7003\r\n", to.Run("GET {a}k"));
        Assert.Equal(
            "-ERR Can't assign hashslot 15495 to a different node while I still hold keys for this hash slot.\r\n",
            from.Run($"CLUSTER SETSLOT 15495 NODE {NetScene.Id(target)}"));
        Assert.Equal("+OK\r\n", from.Run("CLUSTER SETSLOT 15495 STABLE"));
        Assert.Equal("$-1\r\n", from.Run("GET {a}missing"));
    }

    [Fact]
    public void A_slot_that_moved_belongs_to_its_new_owner_with_a_new_epoch()
    {
        NodeNet net = NetScene.Three();
        NetHost source = net.Hosts[2], target = net.Hosts[0];
        Move(15495, source, target);
        net.Run(2_000);
        AssertOwner(15495, target, net.Hosts);
        Assert.Equal(4ul, NetScene.Machine(target).Myself.ConfigEpoch);
    }

    [Fact]
    public void A_slot_that_has_just_moved_belongs_to_its_new_owner_after_a_crash()
    {
        NodeNet net = NetScene.Three();
        NetHost source = net.Hosts[2], target = net.Hosts[0];
        // The first one also changes the target's config epoch.
        Move(15495, source, target);
        Move(15496, source, target);
        target.Kill();
        target.Boot();
        net.Run(5_000);
        AssertOwner(15496, target, net.Hosts);
        Assert.Contains("cluster_state:ok", target.Connect().Run("CLUSTER INFO"));
    }

    /// <summary>Its source cannot say any more that it has given the slot up.</summary>
    [Fact]
    public void A_slot_that_has_just_moved_belongs_to_its_new_owner_even_if_its_source_is_replaced_after_a_crash()
    {
        NodeNet net = NetScene.Three();
        NetHost source = net.Hosts[2], target = net.Hosts[0];
        NetHost successor = NetScene.AddReplica(net, source, 7004);
        Move(15495, source, target);
        net.Run(1_000);
        Move(15496, source, target);
        net.Run(20);
        target.Kill();
        source.Kill();
        target.Boot();
        Assert.True(net.RunUntil(() => NetScene.Machine(successor).Myself.IsPrimary, 60_000) >= 0);
        net.Run(5_000);
        AssertOwner(15496, target, [target, net.Hosts[1], successor]);
    }

    private static void Move(int slot, NetHost source, NetHost target)
    {
        NetClient from = source.Connect(), to = target.Connect();
        string id = NetScene.Id(target);
        Assert.Equal("+OK\r\n", to.Run($"CLUSTER SETSLOT {slot} IMPORTING {NetScene.Id(source)}"));
        Assert.Equal("+OK\r\n", from.Run($"CLUSTER SETSLOT {slot} MIGRATING {id}"));
        Assert.Equal("+OK\r\n", to.Run($"CLUSTER SETSLOT {slot} NODE {id}"));
        Assert.Equal("+OK\r\n", from.Run($"CLUSTER SETSLOT {slot} NODE {id}"));
    }

    private static void AssertOwner(int slot, NetHost owner, IEnumerable<NetHost> views)
    {
        foreach (NetHost host in views) Assert.Equal(NetScene.Id(owner), NetScene.Machine(host).Slots.Owner(slot)!.Id.ToString());
    }

    /// <summary>With cluster-allow-replica-migration no, it does not follow the slot by itself.</summary>
    [Fact, Trait("length", "long")]
    public void The_replica_of_a_master_that_became_a_replica_changes_to_the_new_master()
    {
        NodeNet net = NetScene.Three();
        NetHost source = net.Hosts[2], target = net.Hosts[0];
        NetHost replica = net.Add(7004, static options => options.ClusterAllowReplicaMigration = false);
        net.Run(100);
        NetClient client = replica.Connect();
        client.Run("CLUSTER MEET 127.0.0.1 7001");
        Assert.True(net.RunUntil(() => client.Run($"CLUSTER REPLICATE {NetScene.Id(source)}") == "+OK\r\n", 20_000) >= 0);
        net.Run(2_000);
        NetClient from = source.Connect(), to = target.Connect();
        for (int slot = 10923; slot < 16384; slot++)
        {
            to.Run($"CLUSTER SETSLOT {slot} IMPORTING {NetScene.Id(source)}");
            to.Run($"CLUSTER SETSLOT {slot} NODE {NetScene.Id(target)}");
            if (slot == 16383) net.Run(2_000);
            from.Run($"CLUSTER SETSLOT {slot} NODE {NetScene.Id(target)}");
        }

        Assert.True(net.RunUntil(() => NetScene.Machine(source).Myself.Primary?.Id.ToString() == NetScene.Id(target), 20_000) >= 0);
        Assert.True(net.RunUntil(() => NetScene.Machine(replica).Myself.Primary?.Id.ToString() == NetScene.Id(target), 20_000) >= 0);
    }

    [Fact]
    public void Keys_of_a_lost_slot_are_deleted()
    {
        NodeNet net = NetScene.Three();
        NetHost loser = net.Hosts[2], winner = net.Hosts[0];
        loser.Connect().Run("SET foo bar");
        NetClient client = winner.Connect();
        // The epoch comes first: until it is the greatest, any packet of the owner takes the slot back.
        client.Run("CLUSTER BUMPEPOCH");
        Assert.Equal("+OK\r\n", client.Run($"CLUSTER SETSLOT 12182 NODE {NetScene.Id(winner)}"));
        net.Run(2_000);
        Assert.Equal(0, loser.Node.State.Databases[0].CountInSlot(new SlotIndex(12182)));
        Assert.Equal("-MOVED 12182 127.0.0.1:7001\r\n", loser.Connect().Run("GET foo"));
    }

    [Fact]
    public void A_lost_slot_is_emptied_whatever_the_last_command_was_about()
    {
        NodeNet net = NetScene.Three();
        NetHost loser = net.Hosts[2], winner = net.Hosts[0];
        NetClient client = loser.Connect();
        for (int i = 0; i < 300; i++) client.Run($"SET {{foo}}{i} bar");
        client.Run("SET a 1");
        string id = NetScene.Id(winner);
        Assert.Equal("+OK\r\n", winner.Connect().Run($"CLUSTER SETSLOT 12182 IMPORTING {NetScene.Id(loser)}"));
        client.Run("SET a 2");
        Assert.Equal("+OK\r\n", winner.Connect().Run($"CLUSTER SETSLOT 12182 NODE {id}"));
        net.Run(2_000);
        Assert.Equal(0, loser.Node.State.Databases[0].CountInSlot(new SlotIndex(12182)));
        Assert.Equal("$1\r\n2\r\n", client.Run("GET a"));
        Assert.Equal(":1\r\n", client.Run("DBSIZE"));
        Assert.Equal(0, loser.Node.State.Databases.PendingFreeCount);
        loser.Node.State.Databases.Validate();
    }

    [Fact]
    public void When_a_primary_without_replica_is_gone_the_cluster_is_down_unless_reads_are_allowed()
    {
        foreach (bool allowReads in new[] { false, true })
        {
            NodeNet net = NetScene.Three(o => o.ClusterAllowReadsWhenDown = allowReads);
            NetHost alive = net.Hosts[0];
            string key = NetScene.KeyOf(alive);
            alive.Connect().Run($"SET {key} 1");
            net.Hosts[2].Kill();
            net.Run(6_000);
            NetClient client = alive.Connect();
            Assert.Equal(allowReads ? "$1\r\n1\r\n" : "-CLUSTERDOWN The cluster is down\r\n", client.Run($"GET {key}"));
            string refusal = allowReads ? "-CLUSTERDOWN The cluster is down and only accepts read commands\r\n"
                : "-CLUSTERDOWN The cluster is down\r\n";
            Assert.Equal(refusal, client.Run($"SET {key} 2"));
        }
    }

    [Fact]
    public void A_replica_runs_scripts_that_only_read_and_sends_the_others_to_its_primary()
    {
        NodeNet net = NetScene.Three();
        NetHost primary = net.Hosts[2];
        NetClient client = NetScene.AddReplica(net, primary, 7004).Connect();
        const string Moved = "-MOVED 15495 127.0.0.1:7003\r\n";
        string reads = "#!lua flags=no-writes\nreturn redis.call('get', KEYS[1])", writes = "#!lua\nreturn redis.call('del', KEYS[1])";
        Assert.Equal(Moved, client.Call("EVAL", reads, "1", "a"));
        client.Run("READONLY");
        Assert.Equal("$-1\r\n", client.Call("EVAL", reads, "1", "a"));
        Assert.Equal(Moved, client.Call("EVAL", writes, "1", "a"));
        client.Run("MULTI");
        Assert.Equal(Moved, client.Call("EVAL", writes, "1", "a"));
        client.Run("DISCARD");
        // What does not say that it writes is tried.
        Assert.Equal("$-1\r\n", client.Call("EVAL", "return redis.call('get', KEYS[1])", "1", "a"));
    }

    [Fact]
    public void READONLY_and_READWRITE_answer_OK()
    {
        (_, _, NetClient client) = NetScene.Fresh();
        Assert.Equal("+OK\r\n", client.Run("READONLY"));
        Assert.Equal("+OK\r\n", client.Run("READWRITE"));
        Assert.Equal("+OK\r\n", client.Run("ASKING"));
    }

    [Fact]
    public void Writers_wait_while_a_failover_holds_them_back_and_go_on_in_order()
    {
        NodeNet net = NetScene.Three();
        NetHost host = net.Hosts[0];
        string key = NetScene.KeyOf(host);
        NetClient writer = host.Connect(), reader = host.Connect();
        new PauseSwitch(host.Node.Serving.Pause, "failover_in_progress").Begin(PauseScope.Writes, net.Time.Monotonic + 500);
        Assert.Equal("", writer.Run($"SET {key} 1"));
        Assert.Equal("", writer.Run($"APPEND {key} 2"));
        Assert.Equal("$-1\r\n", reader.Run($"GET {key}"));
        net.Run(600);
        Assert.Equal("+OK\r\n:2\r\n", writer.Read());
        Assert.Equal("$2\r\n12\r\n", reader.Run($"GET {key}"));
    }

    [Fact]
    public void A_replica_answers_about_a_slot_that_is_moved_as_its_primary_does()
    {
        NodeNet net = NetScene.Three();
        NetHost source = net.Hosts[0], target = net.Hosts[1];
        NetHost sources = NetScene.AddReplica(net, source, 7004), targets = NetScene.AddReplica(net, target, 7005);
        Assert.Equal("+OK\r\n", source.Connect().Run("SET {b}2 x"));
        Assert.Equal("+OK\r\n", target.Connect().Run($"CLUSTER SETSLOT 3300 IMPORTING {NetScene.Id(source)}"));
        Assert.Equal("+OK\r\n", source.Connect().Run($"CLUSTER SETSLOT 3300 MIGRATING {NetScene.Id(target)} TIMEOUT 100"));
        net.Run(500);
        NetClient client = sources.Connect();
        Assert.Equal("-MOVED 3300 127.0.0.1:7001\r\n", client.Run("GET {b}1"));
        client.Run("READONLY");
        Assert.Equal("$1\r\nx\r\n", client.Run("GET {b}2"));
        Assert.Equal("-ASK 3300 127.0.0.1:7002\r\n", client.Run("GET {b}1"));
        Assert.StartsWith("-TRYAGAIN ", client.Run("MGET {b}1 {b}2"), System.StringComparison.Ordinal);
        Assert.Equal("-MOVED 3300 127.0.0.1:7001\r\n", client.Run("SET {b}1 y"));
        client = targets.Connect();
        client.Run("READONLY");
        Assert.Equal("-MOVED 3300 127.0.0.1:7001\r\n", client.Run("GET {b}1"));
        client.Run("ASKING");
        Assert.Equal("$-1\r\n", client.Run("GET {b}1"));
        client.Run("ASKING");
        Assert.StartsWith("-TRYAGAIN ", client.Run("MGET {b}1 {b}2"), System.StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("MIGRATING x TIMEOUT", "Missing timeout value")]
    [InlineData("MIGRATING x TIMEOUT -1", "timeout is negative")]
    [InlineData("MIGRATING x TIMEOUT abc", "timeout is not an integer or out of range")]
    [InlineData("TIMEOUT 100 MIGRATING x", "Invalid CLUSTER SETSLOT action or number of arguments. Try CLUSTER HELP")]
    public void A_wrong_timeout_of_SETSLOT_is_refused(string arguments, string error) =>
        Assert.Equal($"-ERR {error}\r\n", NetScene.Fresh().Client.Run($"CLUSTER SETSLOT 5 {arguments}"));
}
