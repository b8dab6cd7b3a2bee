using System;
using System.Linq;
using System.Text;
using Hexad.Engine.Tests.Changes;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.OneServer;
using Hexad.Engine.Tests.Persistence;
using Hexad.Engine.Tests.Standby;
using Hexad.Options;
using Xunit;

namespace Hexad.Engine.Tests.Replication;

/// <summary>rename-command concerns clients, and no reader of a log. Renames are written as <c>OLD=NEW</c>.</summary>
public sealed class RenamedWriteTests
{
    private const string Swapped = "LPUSH=x RPUSH=LPUSH x=RPUSH";

    private readonly Family _family = new();

    [Theory]
    [InlineData("FLUSHDB=WIPE", "SET a 1; WIPE; SET b 1")]
    [InlineData("SET=PUT", "PUT a 1; PUT b 1 GET; EVAL redis.call('PUT','c',1) 0; MULTI; PUT d 1; PUT e 1; EXEC")]
    [InlineData("XADD=A JSON.ARRPOP=B PUBLISH=C", "HELLO 3; A s * f v; JSON.SET j $ [1,2]; B j FORMAT EXPAND $; C channel text")]
    [InlineData("FT.CREATE=MODIFY FT.DROPINDEX=B FUNCTION=C", "MODIFY i SCHEMA t TEXT; HSET h t x; B i DD; C FLUSH; SET a 1")]
    [InlineData("DEL= UNLINK= MULTI= EXEC= SELECT= PEXPIREAT=", "SET a 1 PX 1; SET b 1; EXPIRE b 99; HSETEX h EX 99 FIELDS 1 f v")]
    [InlineData(Swapped, "LPUSH l a; lPUSH l b; RPUSH l c")]
    [InlineData("SET= APPEND=SET", "SET a 1; SET a 2; SET b 1; GETSET b 2")]
    [InlineData("SELECT= INCR=SELECT", "SELECT 1")]
    public void Replicas_and_files_get_the_writes_with_the_same_names_and_without(string renames, string calls)
    {
        NetHost[] nodes = [Logging(6379, renames), Logging(6380, renames), Logging(6381, "")];
        foreach (NetHost replica in nodes[1..]) _family.Follow(replica, nodes[0]);
        foreach (string call in calls.Split("; ")) Assert.DoesNotMatch("^-", _family.Run(nodes[0], call));
        _family.Net.Run(1000);
        string data = Data(nodes[0]);
        Assert.All(nodes, node => Assert.Equal((data, 0), (Data(node), node.Node.State.Statistics.UnexpectedErrorReplies)));
        foreach (NetHost node in nodes) node.Kill();
        foreach (NetHost node in nodes[..2])
        {
            Assert.Equal(data, DataAfterStart(node));
            node.Change = static options => options.RenamedCommands.Clear();
            Assert.Equal(data, DataAfterStart(node));
        }
    }

    [Theory]
    [InlineData("", Swapped, "yes")]
    [InlineData("", Swapped, "no")]
    [InlineData(Swapped, "", "yes")]
    [InlineData(Swapped, Swapped, "no")]
    [InlineData(Swapped, "LPUSH= LPUSHX=LPUSH", "yes")]
    public void A_file_keeps_its_meaning_when_a_name_goes_to_another_command(string first, string second, string preamble)
    {
        NetHost node = Logging(6379, first);
        foreach (string call in $"LPUSH l a b; CONFIG SET aof-use-rdb-preamble {preamble}; BGREWRITEAOF".Split("; "))
            _family.Run(node, call);
        foreach (string renames in new[] { second, first, second })
        {
            _family.Net.Run(2000);
            Assert.Matches("^:", NetScene.Await(_family.Net, node.Connect(), "LPUSH l c d"));
            _family.Net.Run(2000);
            string data = Data(node);
            node.Kill();
            node.Change = (static options => options.RenamedCommands.Clear()) + Renaming(renames);
            node.Boot();
            _family.Net.Run(100);
            Assert.Equal(data, Data(node));
        }
    }

    [Theory]
    [InlineData("")]
    [InlineData(Swapped)]
    public void A_file_with_a_note_of_configured_names_opens_and_is_continued_with_any_renames(string renames)
    {
        NetHost node = Logging(6379, renames), other = Logging(6380, "");
        _family.Run(other, "RPUSH l a b");
        node.Kill();
        byte[] note = Encoding.ASCII.GetBytes($"#NAMES:rpush={Convert.ToHexString("LPUSh"u8)} lpush={Convert.ToHexString("RPUSh"u8)}\r\n");
        node.Disk[AofTests.Manifest] = "file appendonly.aof.1.incr.aof seq 1 type i\n"u8.ToArray();
        node.Disk[AofTests.Increment] = [.. note, .. PortScene.Encode("LPUSh l a b")];
        node.Boot();
        _family.Net.Run(100);
        Assert.Equal(Data(other), Data(node));

        Assert.Equal(":4\r\n", NetScene.Await(_family.Net, node.Connect(), "LPUSH l c d"));
        _family.Net.Run(2000);
        string data = Data(node);
        node.Kill();
        Assert.Equal(data, DataAfterStart(node));
    }

    [Theory]
    [InlineData("FLUSHDB=WIPE DEL=", "SET a 1; WIPE; MSET b 1 c 1; DEL c", "SET b 1")]
    [InlineData(Swapped, "MULTI; LPUSH l a; lpush l b; EXEC", "RPUSH l a b")]
    [InlineData("SET=PUT MGET=SET", "PUT a 1; SET b 2", "MSET a 1 b 2")]
    public void The_file_of_an_older_release_or_of_Redis_has_the_names_of_its_clients(string renames, string logged, string same)
    {
        NetHost node = Logging(6379, renames), other = Logging(6380, "");
        _family.Run(other, same);
        node.Kill();
        node.Disk[AofTests.Manifest] = "file appendonly.aof.1.incr.aof seq 1 type i\n"u8.ToArray();
        node.Disk[AofTests.Increment] = PortScene.Encode(logged);
        Assert.Equal(Data(other), DataAfterStart(node));
    }

    [Fact]
    public void Redis_as_a_replica_gets_the_configured_names_and_Hexad_reads_these_too()
    {
        const string Renames = $"FLUSHDB=WIPE DEL=REMOVE {Swapped}";
        NetHost primary = Logging(6379, Renames), replica = Logging(6380, Renames);
        _family.Follow(replica, primary);
        NetClient redis = Redis(primary);
        foreach (string call in "SET a 1; WIPE; SET b 1; GETDEL b; LPUSH l a b".Split("; ")) _family.Run(primary, call);
        _family.Net.Run(100);
        Assert.Equal(Data(primary), Data(replica));
        string stream = Follower.TextOf(Encoding.Latin1.GetBytes(redis.ReadAll()));
        Assert.Contains("WIPE SET b 1 REMOVE b LPUSH l a b", stream, StringComparison.Ordinal);
        Assert.Equal(2, primary.Node.State.Statistics.FullSyncs);
    }

    [Fact]
    public void Redis_is_disconnected_before_a_name_that_it_would_misread()
    {
        NetHost primary = Logging(6379, Swapped), replica = Logging(6380, Swapped);
        _family.Follow(replica, primary);
        NetClient redis = Redis(replica);
        _family.Run(primary, "LPUSH l a b");
        _family.Net.Run(100);
        Assert.Equal(Data(primary), Data(replica));
        Assert.True(redis.IsClosed);
    }

    [Fact]
    public void The_standby_gets_renamed_writes_also_from_transactions()
    {
        TwoRegions scene = new TwoRegions(change: Renaming($"FLUSHDB=WIPE MSET=PUT RESTORE= UNLINK= {Swapped}")).Follow();
        foreach (string call in "SET gone 1; WIPE; PUT a 1 b 2; RENAME a c; LPUSH l a b".Split("; "))
            Assert.DoesNotMatch("^-", scene.Source.Run(call));
        scene.AssertEqual();
    }

    [Fact]
    public void A_slot_that_moves_takes_its_renamed_writes_along()
    {
        ShardedCluster cluster = PortScene.Start(change: Renaming("INCR=UP"));
        int slot = ShardedCluster.SlotOf("b"), count = 0;
        NetClient client = cluster.Port();
        cluster.Ask(cluster[1], $"CLUSTER MIGRATION IMPORT {slot} {slot}");
        for (; !cluster[1].Node.Calls!.Serves(slot) && count < 1000; cluster.Net.Run(1))
            Assert.Equal($":{++count}", cluster.Talk(client, "UP b"));
        Assert.Equal($":{count + 1}", cluster.Talk(cluster[1].Connect(), "UP b"));
    }

    [Fact]
    public void Readers_of_an_older_log_get_original_names_or_an_error()
    {
        var scene = new LoggingCluster(change: Renaming("INCR=PLUS") + (static options => options.AppendFsync = AppendFsync.Always));
        Follower standby = new Follower(scene.Net, scene[0].Port).Pin();
        scene.Ask(0, "DECR b");
        (string path, byte[] file) = scene[0].Disk.Single(static it => it.Value.AsSpan().IndexOf("DECR"u8) >= 0);
        "PLUS"u8.CopyTo(file.AsSpan(file.AsSpan().IndexOf("DECR"u8)));
        // An append of an older release ends without a checksum.
        scene[0].Disk[path] = file[..file.AsSpan().LastIndexOf("#SUM:"u8)];
        // A start takes the checksums from the file.
        Restart("INCR=PLUS");
        Assert.Equal(["incr", "b"], Assert.Single(scene.Read()).Call);
        Assert.Equal("INCR b", Follower.TextOf(Assert.Single(standby.PullAll()).Command));
        scene.Ask(0, "BGREWRITEAOF");
        scene.Net.Run(2000);
        Restart("");
        Assert.Matches("^-.*unknown command", scene.Ask(2, $"XRANGE {LoggingCluster.Stream} - +"));
        Restart("DECR=PLUS");
        Assert.Equal(["decr", "b"], Assert.Single(scene.Read()).Call);

        void Restart(string renames)
        {
            scene[0].Change = (static options => options.RenamedCommands.Clear()) + Renaming(renames);
            scene[0].Kill();
            scene[0].Boot();
            scene.Cluster.Until(() => scene[0].Node.Calls!.Serves(0));
        }
    }

    [Fact]
    public void What_a_node_sends_for_itself_needs_no_name_for_clients()
    {
        ShardedCluster cluster = PortScene.Start(change: Renaming("UNWATCH= EVAL=RUN"));
        Assert.EndsWith("*1 :2", cluster.Talk("WATCH a; MULTI; DISCARD; INCR a; MULTI; INCR a; EXEC"), StringComparison.Ordinal);
        cluster.Call(cluster.Port(), "RUN", "return 1", "1", "a");
        Assert.Equal(":1", cluster.Talk("EVALSHA e0e1f9fabfc9d4800c877a703b823ac0578ff8db 1 c"));
    }

    private static Action<NodeOptions> Renaming(string renames) => options => options.RenamedCommands.AddRange(
        renames.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(static pair => (pair.Split('=')[0], pair.Split('=')[1])));

    private string Data(NetHost node)
    {
        string digest = NetScene.Await(_family.Net, node.Connect(), "DEBUG DIGEST");
        Assert.Matches("[0-9a-f]{40}", digest);
        return digest;
    }

    private NetHost Logging(int port, string renames)
    {
        NetHost node = _family.Add(port, Renaming(renames)
            + (static options => (options.AppendOnly, options.EnableDebugCommand) = (true, ProtectedAction.Yes)));
        _family.Net.Run(100);
        return node;
    }

    private NetClient Redis(NetHost primary)
    {
        NetClient replica = primary.Connect();
        replica.Run("REPLCONF listening-port 7000 capa eof capa psync2");
        replica.Run("PSYNC ? -1");
        _family.Net.Run(6000);
        replica.Run("REPLCONF ACK 0");
        Assert.False(replica.IsClosed);
        return replica;
    }

    private string DataAfterStart(NetHost node)
    {
        node.Boot();
        _family.Net.Run(100);
        Assert.Null(node.ExitCode);
        string data = Data(node);
        node.Kill();
        return data;
    }
}
