using System;
using System.Linq;
using Hexad.ChangeLog;
using Hexad.Durability;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.SingleShard;
using Hexad.Options;
using Xunit;
using static Hexad.Engine.Tests.Cluster.ShardedCluster;

namespace Hexad.Engine.Tests.Changes;

/// <summary>The first copy, and the changes above its stamps, give the data of the source.</summary>
public sealed class LinkCopyTests
{
    private const string Library = "#!lua name=l\nredis.register_function('f', function() return 7 end)";

    [Fact]
    public void A_copy_has_all_types_expired_keys_functions_indexes_and_rules()
    {
        (LoggingCluster source, Follower standby) = Scene();
        NetClient port = source.Cluster.Port();
        Assert.Equal(Ok, source.Ask(1, "DEBUG SET-ACTIVE-EXPIRE 0"));
        string[] writes =
        [
            "SET {c}gone 1 PX 1", "SET string 1 EX 1000", "RPUSH list a b", "HSET doc:1 t word", "HEXPIRE doc:1 1000 FIELDS 1 t",
            "SADD set a", "ZADD sorted 1 a", "XADD stream 1-1 f v", "XGROUP CREATE stream g 0", "JSON.SET json $ [1]", "BF.ADD bloom a",
            "VADD vectors VALUES 2 1 0 a", "TS.CREATE {t}raw", "TS.CREATE {t}sum", "TS.CREATERULE {t}raw {t}sum AGGREGATION sum 10",
            "TS.ADD {t}raw 1 5", "SETRANGE {a}long 3000000 x", "FT.CREATE index PREFIX 1 doc: SCHEMA t TEXT",
        ];
        foreach (string line in writes) Assert.DoesNotMatch("^-", source.Cluster.Ask(port, line));
        Assert.DoesNotMatch("^-", source.Cluster.Call(port, "FUNCTION", "LOAD", Library));
        Assert.Equal(13, standby.Describe().KeyCount);
        Assert.Equal(1, standby.Describe(SlotRanges.Between(SlotOf("c"), SlotOf("c"))).KeyCount);

        while (!standby.Missing.IsEmpty) standby.CopyNext();
        Assert.Equal(13, standby.Pieces.Sum(static piece => piece.KeyCount));
        Assert.Contains(standby.Pieces, static piece => Follower.TextOf(piece.Commands).Contains("RESTORE {c}gone"));
        Assert.All(standby.Pieces, static piece => Assert.InRange(piece.Commands.Length, 0, 2 << 20));
        source.Cluster.Ask(port, "TS.ADD {t}raw 11 1");
        standby.CatchUp();
        AssertSame(source, standby);
        Assert.Equal(":7\r\n", standby.Ask("FCALL f 0"));
        Assert.Contains("doc:1", standby.Ask("FT.SEARCH index word"), StringComparison.Ordinal);
        Assert.Equal(source.Cluster.Ask(port, "TS.RANGE {t}sum - +"), standby.Ask("TS.RANGE {t}sum - +"));
        Assert.Contains("5", standby.Ask("TS.RANGE {t}sum - +"), StringComparison.Ordinal);
    }

    [Fact]
    public void Writes_and_transactions_during_the_copy_are_in_it_or_above_its_stamp()
    {
        (LoggingCluster source, Follower standby) = Scene(replicas: 1);
        NetClient port = source.Cluster.Port(), writer = source.Cluster.Port(1);
        source.Cluster.Ask(port, "MSET " + string.Join(' ', Enumerable.Range(0, 600).Select(static i => $"k{i} 0")));
        Array.ForEach([.. source.Net.Hosts], static host => host.StepUnits = 20);
        (int count, bool isWriting) = (0, true);
        Write();
        while (!standby.Missing.IsEmpty) standby.CopyNext();
        isWriting = false;
        source.Net.Run(500);
        standby.CatchUp();
        AssertSame(source, standby);
        Assert.True(count > 5 && standby.Stamps.Ranges.Length > 9, $"{count} transactions, {standby.Stamps}");

        void Write()
        {
            if (!isWriting) return;
            source.Net.At(1, Write);
            if (count > 0 && !writer.Read().Contains('*')) return;
            string increments = string.Concat(Enumerable.Range(0, 40).Select(i => $"INCR k{(7 * count + 15 * i) % 600}\r\n"));
            writer.Send(System.Text.Encoding.ASCII.GetBytes($"MULTI\r\nINCR a\r\nINCR b\r\nINCR c\r\n{increments}EXEC\r\n"));
            count++;
        }
    }

    [Theory, Trait("length", "long")]
    [InlineData("connection", 1)]
    [InlineData("failover", 2)]
    [InlineData("move", 2)]
    [InlineData("hang", 2)]
    [InlineData("replica", 2)]
    [InlineData("shutdown", 2)]
    public void The_copy_of_a_large_slot_goes_on_or_begins_anew(string fault, int beginnings)
    {
        (LoggingCluster source, Follower standby) = Scene(replicas: fault == "failover" ? 1 : 0);
        int slot = SlotOf("b");
        for (int i = 0; i < 3; i++) source.Ask(0, $"SETRANGE {Key(0, $"{i}")} 7000000 x");
        while (!standby.Pieces.Exists(piece => piece.Slots.Has(slot))) standby.CopyNext();
        Assert.True(standby.Missing.Has(slot));
        Assert.Equal(":7000002\r\n", source.Ask(0, $"APPEND {Key(0, "1")} y"));
        Assert.False(source[0].Node.State.Databases.CanStartWalk);
        if (fault == "connection") LoseReply(source, standby);
        if (fault == "failover") source[0].Kill();
        // The move waits until the copy has been given up.
        if (fault == "move") Move(source, slot);
        if (fault == "hang") source.Cluster.Until(() => source[0].Node.State.Databases.CanStartWalk);
        if (fault == "replica") AddReplica(source);
        if (fault == "shutdown") Restart(source);
        standby.CatchUp();
        AssertSame(source, standby);
        Assert.Equal(beginnings, standby.Pieces.Count(piece => piece.IsFirst && piece.Slots.Has(slot)));
    }

    [Fact]
    public void A_single_shard_is_copied_at_one_stamp_with_all_databases_through_a_replica_s_port()
    {
        var shard = new ShardScene(isDurable: true, static it => (it.AppendOnly, it.EnableDebugCommand) = (true, ProtectedAction.Yes));
        shard.Net.Run(1000);
        Assert.Equal(Ok, shard.Ask(shard[0], "CLUSTER CHANGES ON 7 100000 100000"));
        NetClient client = shard[0].Connect();
        foreach (string line in (string[])["MSET a 1 b 2", "SELECT 5", "RPUSH c x"]) shard.Ask(client, line);
        Follower standby = new Follower(shard.Net, shard[1].Port + ShardScene.PrimaryOffset).Pin();
        Assert.Equal((false, 16), (standby.Describe().IsSharded, standby.Describe().Databases));
        while (!standby.Missing.IsEmpty) standby.CopyNext();
        Assert.Single(standby.Stamps.Ranges);
        foreach (string line in (string[])["RENAME c a", "SWAPDB 0 5", "RENAME a b", "APPEND a 1"]) shard.Ask(client, line);
        standby.CatchUp();
        Assert.Equal(shard.Ask(client, "DEBUG DIGEST"), standby.Ask("DEBUG DIGEST"));
    }

    private static (LoggingCluster, Follower) Scene(int replicas = 0)
    {
        var source = new LoggingCluster(replicas, static options => options.EnableDebugCommand = ProtectedAction.Yes);
        return (source, new Follower(source.Net, source[2].Port + PrimaryOffset).Pin());
    }

    // The source has responded, but the standby has not got that.
    private static void LoseReply(LoggingCluster source, Follower standby)
    {
        standby.Host.Step(() => standby.Link.Copy(standby.Missing, _ => Assert.Fail("a reply")));
        standby.Host.ReceivesAtMs = source.Net.NowMs + 6_000;
        source.Cluster.Until(() => standby.Problems.Count > 0);
        Assert.Equal(SourceFault.Unreachable, standby.Problems[0].Fault);
    }

    // Each comes before the source gives up a standby that hangs.
    private static void AddReplica(LoggingCluster source)
    {
        NetScene.AddReplica(source.Net, source[0], 7010, source.Cluster.Configure);
        Assert.InRange(source.Net.RunUntil(() => source.Net.Hosts[^1].Node.State.Databases.KeyCount == 3, 10_000), 0, 10_000);
    }

    private static void Restart(LoggingCluster source)
    {
        source[0].Connect().Run("SHUTDOWN SAVE");
        source.Net.RunUntil(() => !source[0].IsUp, 5_000);
        Assert.Equal(0, source[0].ExitCode);
        source[0].Boot();
    }

    private static void Move(LoggingCluster source, int slot)
    {
        source.Cluster.Move(slot, source[1]);
        source.Ask(1, $"APPEND {Key(0, "2")} z");
    }

    private static void AssertSame(LoggingCluster source, Follower standby)
    {
        string[] keys = KeysIn(source.Cluster.Ask(source.Cluster.Port(2), "KEYS *"));
        Assert.Equal(keys, KeysIn(standby.Ask("KEYS *")));
        foreach (string line in keys.SelectMany(static key => (string[])[$"DEBUG DIGEST-VALUE {key}", $"PEXPIRETIME {key}"]))
            Assert.Equal((line, source.Cluster.Ask(source.Cluster.OwnerOf(SlotOf(line.Split(' ')[^1])), line)), (line, standby.Ask(line)));

        static string[] KeysIn(string reply) => [.. reply.Split("\r\n").Where(static line => line is not ("" or ['*' or '$', ..])).Order()];
    }
}
