using System.Linq;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Scripting;
using Hexad.Serving.Seam;
using Xunit;
using static Hexad.Engine.Tests.Scripting.ScriptScene;

namespace Hexad.Engine.Tests.Replies;

/// <summary>What was true when a call was admitted is checked again when it completes.</summary>
public sealed class CompletionTests
{
    [Theory]
    [InlineData(0, "[:*]")]
    [InlineData(1, "-UNCOMMITTED")]
    public void Writes_that_wait_while_the_last_replica_is_removed_obey_min_replicas_to_write(int least, string expected)
    {
        var scene = new ScriptScene(isDurable: true, options => options.MinReplicasToWrite = least);
        Assert.Equal(Ok, scene.Ask(scene.Primary, $"SET {Key} 1"));
        string[][] writes =
        [
            [$"INCR {Key}"], [$"EVAL \"return redis.call('incr', '{Key}')\" 0"], ["MULTI", $"INCR {Key}", "EXEC"], [$"INCR {Key}", "QUIT"],
            [$"BLPOP {Key}list 0"], [$"RPUSH {Key}list job"],
        ];
        scene.Replica.IsFrozen = true;
        NetClient[] writers = [.. writes.Select(_ => scene.Primary.Connect())];
        for (int i = 0; i < writes.Length; i++) writers[i].Send(Requests(writes[i]));
        NetClient reader = scene.Primary.Connect();
        Assert.Equal("", reader.Run($"GET {Key}"));
        Assert.Equal("$1\r\n5\r\n", scene.Reply(reader));
        Assert.All(writers, writer => Assert.Matches("^(.OK\r\n.QUEUED\r\n)?" + expected, writer.Read()));
    }

    [Fact]
    public void A_hand_over_acknowledges_the_writes_that_the_replica_has()
    {
        var scene = new ScriptScene(isDurable: true, static options => options.MinReplicasToWrite = 1);
        NetClient writer = scene.Primary.Connect();
        scene.Replica.Connect().Run("CLUSTER FAILOVER");
        Assert.Equal("", writer.Run($"SET {Key} 1"));
        Assert.Equal(Ok, scene.Reply(writer));
        scene.Await(() => NetScene.Machine(scene.Replica).Myself.IsPrimary);
    }

    [Theory]
    [InlineData("ACL SETUSER worker -blpop", "-NOPERM")]
    [InlineData("CONFIG SET min-replicas-to-write 2", "-NOREPLICAS")]
    public void A_blocked_call_and_a_paused_one_are_checked_when_they_go_on(string change, string expected)
    {
        var scene = new ScriptScene(isDurable: false);
        scene.Ask(scene.Primary, "ACL SETUSER worker on nopass ~* +@all");
        NetClient blocked = scene.Primary.Connect(), paused = scene.Primary.Connect();
        blocked.Run("AUTH worker any");
        paused.Run("AUTH worker any");
        Assert.Equal("", blocked.Run($"BLPOP {Key} 0"));
        scene.Ask(scene.Primary, "MULTI", $"RPUSH {Key} job", "CLIENT PAUSE 100 WRITE", "EXEC");
        Assert.Equal("", paused.Run($"BLPOP {Key} 0"));
        Assert.Equal(Ok, scene.Ask(scene.Primary, change));
        Assert.StartsWith(expected, scene.Reply(blocked));
        Assert.StartsWith(expected, scene.Reply(paused));
        Assert.Equal(":1\r\n", scene.Ask(scene.Primary, $"LLEN {Key}"));
    }

    [Fact]
    public void A_wait_whose_slot_has_gone_does_not_end_with_nothing()
    {
        var scene = new ScriptScene(isDurable: false);
        NetClient blocked = scene.Primary.Connect();
        blocked.Run($"BLPOP {Key} 0.07");
        scene.Net.Run(25);
        Assert.Equal(Ok, scene.Ask(scene.Primary, $"CLUSTER SETSLOT {Slot} NODE {NetScene.Id(scene.Other)}"));
        Assert.StartsWith("-MOVED ", scene.Reply(blocked));
    }

    [Fact]
    public void MIGRATE_keeps_its_keys_if_writes_are_refused_when_the_target_has_them()
    {
        var scene = new ScriptScene(isDurable: false);
        scene.Ask(scene.Primary, $"SET {Key} 1");
        scene.Ask(scene.Other, $"CLUSTER SETSLOT {Slot} IMPORTING {NetScene.Id(scene.Primary)}");
        NetClient client = scene.Primary.Connect();
        Assert.Equal("", client.Run($"MIGRATE 127.0.0.1 7002 {Key} 0 5000"));
        Assert.Equal(Ok, scene.Primary.Connect().Run("CONFIG SET min-replicas-to-write 2"));
        Assert.Matches("^-NOREPLICAS .* The keys exist here and at the target", scene.Reply(client));
        Assert.Equal("$1\r\n1\r\n", scene.Ask(scene.Primary, $"GET {Key}"));
    }

    [Fact]
    public void ASKING_holds_for_a_call_that_was_paused()
    {
        var scene = new ScriptScene(isDurable: false);
        scene.Ask(scene.Other, $"CLUSTER SETSLOT {Slot} IMPORTING {NetScene.Id(scene.Primary)}");
        scene.Net.Run(500);
        Assert.Equal(Ok, scene.Ask(scene.Other, "CLIENT PAUSE 100 WRITE", "ASKING", $"SET {Key} 1"));
    }

    [Fact]
    public void The_rest_of_a_transaction_that_has_waited_is_refused_as_a_whole()
    {
        var scene = new ScriptScene(isDurable: false);
        scene.Ask(scene.Primary, $"MSET {Key} 1 {Key}kept 1");
        scene.Other.IsFrozen = true;
        NetClient client = scene.Primary.Connect();
        client.Send(Requests("MULTI", $"MIGRATE 127.0.0.1 7002 {Key} 0 200 COPY", $"DEL {Key}kept", $"SET {Key}new 1", "EXEC"));
        scene.Ask(scene.Primary, "CONFIG SET maxmemory 1");
        scene.Net.Run(500);
        Assert.Matches("-OOM .*\n-OOM .*\n$", client.Read());
        Assert.Equal(":2\r\n", scene.Ask(scene.Primary, "DBSIZE"));
    }

    [Fact]
    public void A_durable_primary_whose_log_hangs_answers_what_shows_no_data()
    {
        var scene = new ScriptScene(isDurable: true, static options => options.AppendOnly = true);
        scene.Primary.Hanging = FileVerb.Append;
        NetClient hasty = scene.Primary.Connect();
        Assert.Equal(Ok, hasty.Run("CLIENT DURABILITY OFF"));
        Assert.Equal("", hasty.Run($"SET {Key} 1"));
        scene.Net.Run(100);
        Assert.Equal("+PONG\r\n", scene.Primary.Connect().Run("PING"));
        Assert.Equal("", hasty.Read() + scene.Primary.Connect().Run($"GET {Key}"));
    }
}
