using System;
using System.Linq;
using System.Text;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Replication;
using Hexad.Options;
using Hexad.Serving.Seam;
using Xunit;
using static Hexad.Engine.Tests.Scripting.ScriptScene;

namespace Hexad.Engine.Tests.Scripting;

/// <summary>However a script is ended, no part of it or of its transaction reaches a replica, a file or a subscriber.</summary>
public sealed class EndlessScriptTests
{
    private const string Writing = $"EVAL \"redis.call('set', '{Key}script', 'half') redis.call('publish', 'news', 'half') {Endless}\" 0";
    private const string Idle = $"EVAL \"{Endless}\" 0";
    private static readonly string[] Transfer = ["MULTI", $"SET {Key}from half", Writing, $"SET {Key}to half", "EXEC"];

    [Theory]
    [InlineData(false, "SHUTDOWN NOSAVE")]
    [InlineData(true, "SHUTDOWN NOSAVE")]
    [InlineData(false, null)]
    [InlineData(true, null)]
    public void A_node_that_ends_in_a_transaction_leaves_nothing_of_it(bool isDurable, string? command)
    {
        var scene = new ScriptScene(isDurable, static options => (options.AppendOnly, options.ShutdownTimeoutSeconds) = (true, 1));
        scene.Ask(scene.Primary, $"SET {Key} before");
        NetClient client = scene.Primary.Connect(), other = scene.Primary.Connect(), reader = scene.Primary.Connect();
        NetClient near = scene.Primary.Connect(), far = scene.Replica.Connect();
        near.Run("SUBSCRIBE news");
        far.Run("SUBSCRIBE news");
        scene.Net.At(1_500, () =>
        {
            if (command is null) Terminate(scene.Net, scene.Primary);
            else other.Run(command);
        });
        SendSlowly(scene.Primary, client, Transfer);
        reader.Send(Requests($"GET {Key}from"));
        scene.Await(() => scene.Primary.ExitCode == 0);
        Assert.Equal("", client.Read() + reader.Read() + near.Read());
        scene.Await(() => scene.Ask(scene.Replica, $"GET {Key}") == "$6\r\nbefore\r\n");
        Assert.Equal(":1\r\n", scene.Ask(scene.Replica, "DBSIZE"));
        Assert.Equal("", far.Read());
        Assert.Contains("before", Files(scene.Primary));
        Assert.DoesNotContain("half", Files(scene.Primary));
    }

    [Fact]
    public void A_shutdown_that_was_to_save_does_not_after_SHUTDOWN_NOSAVE_in_a_script()
    {
        var scene = new ScriptScene(isDurable: true, static options => options.ClusterDurableTimeoutMs = 60_000);
        scene.Replica.IsFrozen = true;
        NetClient other = scene.Primary.Connect(), client = scene.Primary.Connect();
        // Writes go on until the next tick begins the hand-over.
        scene.Net.At(1_500, () => other.Run("SHUTDOWN NOSAVE"));
        Slowly(scene.Primary, () => scene.Primary.Step(() =>
        {
            scene.Primary.Node.StopRequested(scene.Net.Time, StopReason.Terminate);
            client.Deliver(Requests(Writing));
        }));
        Assert.NotEqual(-1, scene.Net.RunUntil(() => scene.Primary.ExitCode == 0, 1_000));
        Assert.DoesNotContain("half", Files(scene.Primary));
    }

    [Theory]
    [InlineData(Idle, "-ERR Script killed because the server shuts down")]
    [InlineData($"EVAL \"redis.call('set', 'b', 1) {Slow} return 7\" 0", ":7")]
    public void A_signal_saves_the_data_after_a_script_that_ends_in_time_or_has_not_written(string script, string reply)
    {
        var family = new Family();
        NetHost host = family.Add(25021, static options => options.ShutdownTimeoutSeconds = 0);
        family.Run(host, "SET a before");
        family.Net.At(100, () => Terminate(family.Net, host));
        SendSlowly(host, family.Client(host), script);
        Assert.NotEqual(-1, family.Net.RunUntil(() => host.ExitCode == 0, 1_000));
        Assert.StartsWith(reply, family.Client(host).Read());
        Assert.Contains("before", Files(host));
    }

    [Fact]
    public void A_signal_waits_for_a_script_that_has_written_while_only_the_snapshot_can_keep_the_data()
    {
        var family = new Family();
        NetHost host = family.Add(25021, static options =>
            (options.ShutdownTimeoutSeconds, options.BusyReplyThresholdMs) = (0, 100));
        NetClient other = host.Connect();
        family.Net.At(100, () => Terminate(family.Net, host));
        family.Net.At(8_000, () => other.Run("SHUTDOWN NOSAVE"));
        SendSlowly(host, family.Client(host), Writing);
        Assert.Single(host.Lines, static line => line.Contains("Waiting for it, to save the snapshot", StringComparison.Ordinal));
        Assert.DoesNotContain(host.Lines, static line => line.Contains("without a snapshot", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("redis.call('set', 'c', 1)", "-UNKILLABLE", "[$]-1", 3)]
    [InlineData("", Ok, "-ERR Script killed.*", 2)]
    public void SCRIPT_KILL_leaves_all_writes_of_a_script_or_none_and_its_transaction_goes_on(
        string first, string killed, string reply, int keys)
    {
        var family = new Family();
        NetHost host = family.Add(25021, static options => options.BusyReplyThresholdMs = 100);
        NetClient client = host.Connect(), other = host.Connect();
        string answer = "";
        family.Net.At(300, () => answer = other.Run("SCRIPT KILL"));
        SendSlowly(host, client, "MULTI", "SET a 1", $"EVAL \"{first} {Slow}\" 0", "SET b 1", "EXEC");
        Assert.StartsWith(killed, answer);
        Assert.Matches($"OK\r\n{reply}\r\n.OK\r\n$", client.Read());
        Assert.Equal($":{keys}\r\n", other.Run("DBSIZE"));
    }

    [Fact]
    public void A_signal_that_kills_a_script_skips_the_rest_of_its_transaction()
    {
        var family = new Family();
        NetHost host = family.Add(25021, static options => options.ShutdownTimeoutSeconds = 0);
        NetClient client = host.Connect();
        family.Net.At(100, () => Terminate(family.Net, host));
        SendSlowly(host, client, "MULTI", Idle, "SET b half", "EXEC");
        Assert.NotEqual(-1, family.Net.RunUntil(() => host.ExitCode == 0, 1_000));
        Assert.Matches("-ERR Script killed.*\n-ERR Command not executed.*\n$", client.Read());
        Assert.DoesNotContain("half", Files(host));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_durable_primary_in_an_endless_script_gives_way_and_becomes_a_replica(bool writes)
    {
        var scene = new ScriptScene(isDurable: true, GivesWay);
        scene.Ask(scene.Primary, $"SET {Key} before");
        NetClient client = scene.Primary.Connect(), near = scene.Primary.Connect(), far = scene.Replica.Connect();
        near.Run("SUBSCRIBE news");
        far.Run("SUBSCRIBE news");
        long began = scene.Net.NowMs;
        SendSlowly(scene.Primary, client, writes ? Transfer : [Idle]);
        Assert.InRange(scene.Net.NowMs - began, 3_000, 5_000);
        Assert.Matches("^(-.*\n)?$", scene.Reply(client));
        Assert.DoesNotContain("half", Family.Data(scene.Primary));
        scene.Await(() => scene.Ask(scene.Replica, $"SET {Key}next after") == Ok);
        scene.Await(() => scene.Ask(scene.Primary, "CLUSTER DURABILITY STATUS").Contains("state:in-sync", StringComparison.Ordinal));
        Assert.Equal(":2\r\n", scene.Ask(scene.Replica, "DBSIZE"));
        Assert.Equal(Family.Data(scene.Replica), Family.Data(scene.Primary));
        Assert.DoesNotContain("half", near.Read() + far.Read() + Files(scene.Primary) + Files(scene.Replica));
        Assert.Null(scene.Primary.ExitCode);
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(3_000, true)]
    public void A_script_goes_on_without_a_timeout_or_without_a_replica_that_can_take_over(int timeoutMs, bool killsReplica)
    {
        var scene = new ScriptScene(isDurable: true, options => options.ClusterDurableScriptTimeoutMs = timeoutMs);
        if (killsReplica) scene.Replica.Kill();
        NetClient client = scene.Primary.Connect();
        long began = scene.Net.NowMs;
        SendSlowly(scene.Primary, client, $"EVAL \"redis.call('set', '{Key}', 1) for i = 1, 6e6 do end return 7\" 0");
        Assert.InRange(scene.Net.NowMs - began, 5_000, long.MaxValue);
        Assert.Equal(":7\r\n", scene.Reply(client));
    }

    private static void GivesWay(NodeOptions options) => (options.ClusterDurableScriptTimeoutMs, options.AppendOnly) = (3_000, true);

    private static void Terminate(NodeNet net, NetHost host) => host.Step(() => host.Node.StopRequested(net.Time, StopReason.Terminate));

    private static string Files(NetHost host) => string.Concat(host.Disk.Values.Select(Encoding.Latin1.GetString));
}
