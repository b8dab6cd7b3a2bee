using System;
using System.Globalization;
using System.Linq;
using System.Text;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.SingleShard;
using Hexad.Options;
using Xunit;

namespace Hexad.Engine.Tests.Persistence;

/// <summary>What a member of a durable shard says about its data after a crash.</summary>
public sealed class MemberPositionTests
{
    private const string Unnoted = "*3\r\n$3\r\nSET\r\n$4\r\ntorn\r\n$1\r\nv\r\n";

    [Theory]
    [InlineData(Unnoted, 0)]
    [InlineData(Unnoted + "#REPL:99", 0)]
    [InlineData(Unnoted + "*3\r\n$3\r\nSE", 0)]
    [InlineData(Unnoted + "\0\0\0\0", 0)]
    [InlineData("#CUT\r\n", 0)]
    [InlineData(Unnoted + "#CUT\r\n", 1)]
    public void After_a_torn_end_the_member_with_the_latest_position_has_the_most_keys(string end, int keptKeys)
    {
        var scene = new ShardScene(isDurable: true, MemberFiles.EverySecond);
        scene.Write(0, 1);
        scene.Net.Run(50);
        scene[2].Kill();
        scene.Write(1, 20);
        scene.Net.Run(50);
        foreach (NetHost host in (NetHost[])[scene[0], scene[1]])
        {
            host.Kill();
            host.Disk[host.LogPath()] = [.. host.Disk[host.LogPath()], .. Encoding.ASCII.GetBytes(end)];
        }

        for (int starts = 0; starts < 2; starts++)
        {
            scene.Net.Hosts.ForEach(static host => host.Kill());
            scene.Start([.. scene.Net.Hosts]);
            scene.Net.Run(50);
            Assert.All(scene.Net.Hosts, host => Assert.Equal((1, "known"), (Position(scene, host).Term, State(scene, host))));
        }

        NetHost best = scene.Net.Hosts.MaxBy(host => Position(scene, host))!;
        scene.TakeOver(best);
        Assert.Equal(21 + keptKeys, best.KeyCount());
    }

    [Fact]
    public void A_torn_end_leaves_exactly_the_writes_up_to_the_offset()
    {
        var scene = new ShardScene(isDurable: true, MemberFiles.EverySecond);
        NetHost primary = scene[0];
        scene.Write(0, 5);
        long offset = primary.Node.Replication.Offset.Value;
        scene.Write(5, 1);
        scene.Net.Hosts.ForEach(static host => host.Kill());
        byte[] log = primary.Disk[primary.LogPath()];
        primary.Disk[primary.LogPath()] = log[..(log.AsSpan().LastIndexOf("#SUM"u8) - 3)];
        scene.Start(primary);
        Assert.Equal(5, primary.KeyCount());
        // Pings count in the offset, and are not in the log.
        Assert.InRange(Position(scene, primary).Offset, offset - 100, offset);
    }

    [Fact]
    public void Keys_without_a_term_are_unknown_and_no_keys_are_empty()
    {
        var scene = new ShardScene();
        scene.Write(0, 3);
        Assert.Equal("+OK\r\n", scene.Ask(scene[0], "SAVE"));
        byte[] older = scene[0].Disk["dump.rdb"];
        Assert.Equal("+OK\r\n", scene.Ask(scene[0], "CLUSTER DURABILITY ON"));
        scene.Net.Run(1000);
        scene.Net.Hosts.ForEach(static host => host.Kill());
        scene[1].Disk["dump.rdb"] = older;
        scene[2].Disk.Remove("dump.rdb");
        scene.Start([.. scene.Net.Hosts]);
        Assert.Equal(["known", "unknown", "empty"], scene.Net.Hosts.Select(host => State(scene, host)));
    }

    [Theory]
    [InlineData("RELOAD", false, "known")]
    [InlineData("CHANGE-REPL-ID", false, "known")]
    [InlineData("RELOAD", true, "unknown")]
    [InlineData("RELOAD NOSAVE", false, "unknown")]
    [InlineData("LOADAOF", false, "unknown")]
    public void A_member_keeps_its_position_through_a_reload_only_if_its_data_stays_the_same(string debug, bool fails, string state)
    {
        var scene = new ShardScene(isDurable: true, MemberFiles.EverySecond);
        NetHost member = scene[0];
        scene.Write(0, 3);
        Assert.Equal("+OK\r\n", scene.Ask(member, "SAVE"));
        scene[1].Kill();
        scene[2].Kill();
        member.Node.State.Options.EnableDebugCommand = ProtectedAction.Yes;
        scene.Ask(member, $"DEBUG {debug}{(fails ? " NOFLUSH" : "")}");
        scene.Net.Run(1500);
        Assert.Equal(state, State(scene, member));
        member.Kill();
        scene.Start(member);
        Assert.Equal((state, 3), (State(scene, member), member.KeyCount()));
    }

    [Fact]
    public void A_member_whose_log_has_a_command_that_fails_copies_all_data_before_it_counts()
    {
        var scene = new ShardScene(isDurable: true, MemberFiles.Always);
        scene.Write(0, 3);
        scene.Net.Run(1100);
        scene.Net.Hosts.ForEach(static host => host.Kill());
        Spoil(scene[0]);
        scene.Start(scene[0]);
        Assert.Equal(["1", "1"], Failures(scene, scene[0]));
        Assert.Contains("is not in sync", scene.Ask(scene[0], "CLUSTER FAILOVER FORCE"), StringComparison.Ordinal);
        scene.Start(scene[1], scene[2]);
        scene.AwaitSuccessor();
        scene.Until(() => scene[0].KeyCount() == 3);
        scene.Net.Run(100);
        Assert.Equal(["0", "0"], Failures(scene, scene[0]));
    }

    [Fact]
    public void After_a_takeover_the_command_that_has_failed_does_not_stop_the_shard_again()
    {
        var scene = new ShardScene(isDurable: true, MemberFiles.Always);
        scene.Write(0, 3);
        scene.Net.Hosts.ForEach(static host => host.Kill());
        Spoil(scene[0]);
        scene.Start(scene[0]);
        scene.TakeOver(scene[0]);
        scene.Net.Run(1500);
        scene[0].Kill();
        scene.Start(scene[0]);
        scene.Until(() => scene[0].Node.SingleShard!.IsServing);
        Assert.Equal(2, scene[0].KeyCount());
    }

    [Fact]
    public void Restored_libraries_are_replayed_from_the_stream_and_the_log_whatever_the_limit_is()
    {
        var scene = new ShardScene(isDurable: true, MemberFiles.Always);
        NetClient client = scene[0].Connect();
        const string Library = "#!lua name=l\nlocal s = ('x'):rep(1e6) redis.register_function('f', function() return #s end)";
        byte[] payload = Hexad.Persistence.Rdb.FunctionPayload.Write([Encoding.ASCII.GetBytes(Library)], false);
        scene.Ask(scene[1], "CONFIG SET script-memory-limit 100kb");
        client.Send([.. Encoding.ASCII.GetBytes($"*3\r\n$8\r\nFUNCTION\r\n$7\r\nRESTORE\r\n${payload.Length}\r\n"), .. payload, 13, 10]);
        scene.Net.Run(100);
        Assert.Equal("+OK\r\n", client.Read());
        Assert.Equal("0", scene.Field(scene[1], "unexpected_error_replies"));
        scene.Net.Hosts.ForEach(static host => host.Kill());
        scene[0].Change = static options => options.ScriptMemoryLimitBytes = 100_000;
        scene.Start(scene[0]);
        Assert.Equal(["0", "0"], Failures(scene, scene[0]));
        Assert.Equal(1, scene[0].Node.Functions.Libraries.Count);
    }

    [Fact]
    public void A_replica_that_has_half_of_a_transaction_is_incomplete_until_it_has_copied_all_data()
    {
        var scene = new ShardScene(isDurable: true);
        scene.Write(0, 1);
        Durability.Life life = scene[1].Node.Replication.Member.Life;
        scene[0].Step(() => scene[0].Node.Replication.Inject(
            Encoding.ASCII.GetBytes("*1\r\n$5\r\nMULTI\r\n" + Unnoted + "*2\r\n$4\r\nINCR\r\n$4\r\ntorn\r\n*1\r\n$4\r\nEXEC\r\n")));
        scene.Until(() => scene[1].Node.Replication.Member.IsIncomplete);
        Assert.NotEqual(life, scene[1].Node.Replication.Member.Life);
        scene.Until(() => !scene[1].Node.Replication.Member.IsIncomplete && scene[1].KeyCount() == 1);
    }

    // The last SET becomes a command that fails.
    private static void Spoil(NetHost host)
    {
        string log = Encoding.Latin1.GetString(host.Disk[host.LogPath()]);
        host.Disk[host.LogPath()] = Encoding.Latin1.GetBytes(
            log.Replace("$3\r\nSET\r\n$4\r\nkey2\r\n$1\r\n2", "$5\r\nRPUSH\r\n$4\r\nkey1\r\n$1\r\n2", StringComparison.Ordinal));
    }

    private static string[] Failures(ShardScene scene, NetHost host) =>
        [scene.Field(host, "aof_load_failed_commands"), scene.Field(host, "durability_data_incomplete")];

    private static string State(ShardScene scene, NetHost host) => scene.Field(host, "durability_data_state");

    private static (long Term, long Offset) Position(ShardScene scene, NetHost host) =>
        (long.Parse(scene.Field(host, "durability_data_term"), CultureInfo.InvariantCulture),
            long.Parse(scene.Field(host, "durability_data_offset"), CultureInfo.InvariantCulture));
}
