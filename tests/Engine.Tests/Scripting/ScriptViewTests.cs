using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Replication;
using Xunit;
using static Hexad.Engine.Tests.Scripting.ScriptScene;

namespace Hexad.Engine.Tests.Scripting;

/// <summary>A long script obeys the rules of a short one, by the view of the node that it or its transaction began with.</summary>
public sealed class ScriptViewTests
{
    private const string NotLocal = "Script attempted to access a non local key";
    private const string Push = $"return redis.call('rpush', '{Key}', 1)";

    // Another slot of the same node.
    private const string Declared = "{f}";

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, true)]
    public void No_kind_of_long_script_writes_to_a_slot_whose_keys_have_left(bool isDurable, bool isAtomic)
    {
        var scene = new ScriptScene(isDurable, static options => options.ClusterNodeTimeoutMs = 15_000);
        string library = "#!lua name=l\\nredis.register_function{function_name = 'f', flags = {'allow-cross-slot-keys'}, " +
            $"callback = function() for i = 1, 5e4 do end {Push} end}}";
        Assert.StartsWith("$1", scene.Ask(scene.Primary, $"FUNCTION LOAD \"{library}\""));
        if (isAtomic)
        {
            scene.Ask(scene.Other, $"CLUSTER MIGRATION IMPORT {Slot} {Slot}");
            scene.Await(() => NetScene.Machine(scene.Primary).Slots.WithholdsAny);
            scene.Other.IsFrozen = true;
        }
        else
        {
            Assert.Equal(Ok, scene.Ask(scene.Primary, $"CLUSTER SETSLOT {Slot} MIGRATING {NetScene.Id(scene.Other)}"));
        }

        Assert.Contains(NotLocal, scene.Ask(scene.Primary, $"EVAL \"{Push}\" 0"));
        const string Script = $"EVAL \"for i = 1, 5e4 do end {Push}\"";
        string[][] kinds = [[$"{Script} 0"], [$"{Script} 1 {Declared}"], ["FCALL f 0"], ["MULTI", $"{Script} 0", "EXEC"]];
        foreach (string[] lines in kinds)
        {
            NetClient client = scene.Primary.Connect();
            SendSlowly(scene.Primary, client, lines);
            Assert.Contains(NotLocal, scene.Reply(client));
        }

        Assert.Equal(0, scene.Primary.Node.State.Databases.KeyCount);
    }

    [Fact]
    public void A_long_script_reads_nothing_on_a_primary_that_has_lost_its_shard()
    {
        var scene = new ScriptScene(isDurable: true);
        scene.LoseShardAfter("SET", Key, "lost");
        NetClient client = scene.Primary.Connect();
        SendSlowly(scene.Primary, client, $"EVAL \"{Slow} return redis.call('get', '{Key}')\" 0");
        Assert.StartsWith("-ERR Script attempted to execute a command while the cluster is down script: ", scene.Reply(client));
    }

    [Fact]
    public void A_transaction_that_writes_after_a_long_script_gets_no_reply_if_its_slot_was_lost_meanwhile()
    {
        var scene = new ScriptScene(isDurable: false);
        NetClient client = scene.Primary.Connect(), taker = scene.Other.Connect();
        scene.Net.At(100, () => taker.Send(Requests(
            $"CLUSTER SETSLOT {Slot} IMPORTING {NetScene.Id(scene.Primary)}", $"CLUSTER SETSLOT {Slot} NODE {NetScene.Id(scene.Other)}")));
        SendSlowly(scene.Primary, client, "MULTI", $"EVAL \"{Slow}\" 0", $"SET {Key} 1", "EXEC");
        Assert.True(client.IsClosed);
        Assert.Equal("", client.Read());
    }

    [Fact]
    public void All_scripts_of_a_transaction_run_although_the_cluster_goes_down_in_the_first()
    {
        var scene = new ScriptScene(isDurable: false);
        scene.CutOff();
        SendSlowly(scene.Primary, scene.Primary.Connect(),
            "MULTI", $"EVAL \"redis.call('set', '{Key}1', 1) for i = 1, 6e6 do end\" 0", $"EVAL \"{Push}\" 0", "EXEC");
        Assert.False(NetScene.Machine(scene.Primary).IsHealthy);
        Assert.Equal(2, scene.Primary.Node.State.Databases.KeyCount);
    }

    [Fact]
    public void Time_stands_still_for_the_transaction_around_a_script()
    {
        var scene = new ScriptScene(isDurable: false);
        NetClient client = scene.Primary.Connect();
        SendSlowly(scene.Primary, client, "MULTI", $"SET {Key} 1 PX 50", $"EVAL \"{Slow}\" 0", $"GET {Key}", "EXEC");
        Assert.Equal($"*3\r\n{Ok}{Nil}$1\r\n1\r\n", scene.Reply(client));
        Assert.Equal(Nil, scene.Ask(scene.Primary, $"GET {Key}"));
    }

    [Fact]
    public void A_transaction_of_many_short_scripts_lets_the_cluster_bus_in()
    {
        var scene = new ScriptScene(isDurable: false);
        NetClient client = scene.Primary.Connect();
        client.Run("MULTI");
        for (int i = 0; i < 50; i++) client.Call("EVAL", "return redis.call('ping')", "0");
        int pumps = 0;
        scene.Primary.ForgetReadings();
        (scene.Primary.TickNs, scene.Primary.OnPump) = (200_000, () => pumps++);
        Assert.StartsWith("*50\r\n", client.Run("EXEC"));
        Assert.NotEqual(0, pumps);
    }

    [Fact]
    public void A_slot_that_arrives_in_a_script_is_served_only_with_its_keys()
    {
        var scene = new ScriptScene(isDurable: false);
        scene.Ask(scene.Primary, $"SET {Key} moved");
        NetHost target = scene.Other;
        NetClient runner = target.Connect(), reader = target.Connect();
        scene.Ask(target, $"CLUSTER MIGRATION IMPORT {Slot} {Slot}");
        scene.Await(() => NetScene.Machine(target).IsDecidingSlots);
        Slowly(target, () => target.Step(() =>
        {
            runner.Deliver(Requests($"EVAL \"{Slow} return redis.call('get', '{Key}')\" 0"));
            Assert.True(NetScene.Machine(target).Slots.Owner(Slot)!.IsMyself);
            reader.Deliver(Requests($"GET {Key}"));
        }));
        Assert.Contains(NotLocal, scene.Reply(runner));
        Assert.Equal("$5\r\nmoved\r\n", scene.Reply(reader));
    }

    [Fact]
    public void Users_that_are_loaded_during_a_script_count_after_it()
    {
        var family = new Family();
        NetHost owner = family.Add(25023);
        owner.Disk["users.acl"] = "user default on nopass ~* &* +@all\n"u8.ToArray();
        owner.Kill();
        NetHost host = family.Add(25021, static options => options.AclFile = "users.acl", sharesDiskWith: owner);
        host.Disk["users.acl"] = "user default on nopass ~* &* +@all -incr\n"u8.ToArray();
        NetClient client = host.Connect();
        Assert.Equal("", host.Connect().Run("ACL LOAD"));
        SendSlowly(host, client, $"EVAL \"redis.call('incr', 'a') {Slow} return redis.call('incr', 'a')\" 0");
        Assert.Equal(":2\r\n", client.Read());
        Assert.StartsWith("-NOPERM", client.Run("INCR a"));
    }

    [Fact]
    public void A_message_in_a_transaction_does_not_excuse_its_keys_from_the_checks()
    {
        var scene = new ScriptScene(isDurable: false);
        NetClient client = scene.Primary.Connect();
        client.Send(Requests("MULTI", $"SPUBLISH {Key} hello", $"RPUSH {Key} 1"));
        client.Read();
        Assert.Equal(Ok, scene.Ask(scene.Primary, $"CLUSTER SETSLOT {Slot} MIGRATING {NetScene.Id(scene.Other)}"));
        Assert.StartsWith("-ASK ", client.Run("EXEC"));
    }

    [Fact]
    public void A_command_that_has_yielded_is_checked_again()
    {
        var scene = new ScriptScene(isDurable: false);
        for (int i = 0; i < 6; i++) scene.Ask(scene.Primary, $"VADD {Key} VALUES 2 1 {i} e{i}");
        NetClient client = scene.Primary.Connect();
        scene.Primary.InterruptsAtEachChance = true;
        Assert.Equal("", client.Run($"VADD {Key} VALUES 2 1 9 new"));
        Assert.Equal(Ok, scene.Ask(scene.Primary, "CONFIG SET min-replicas-to-write 2"));
        Assert.StartsWith("-NOREPLICAS", scene.Reply(client));
        Assert.Equal(":6\r\n", scene.Ask(scene.Primary, $"VCARD {Key}"));
    }

    [Fact]
    public void A_debugged_script_does_not_write_while_writes_are_paused()
    {
        var scene = new ScriptScene(isDurable: false);
        NetClient client = scene.Primary.Connect();
        client.Run("SCRIPT DEBUG SYNC");
        client.Call("EVAL", Push, "0");
        Assert.Equal(Ok, scene.Ask(scene.Primary, "CLIENT PAUSE 10000 WRITE"));
        Assert.Contains("-TRYAGAIN", client.Run("continue"));
        Assert.Equal(0, scene.Primary.Node.State.Databases.KeyCount);
    }
}
