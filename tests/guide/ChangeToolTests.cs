using System;
using System.Collections.Generic;
using System.Linq;
using System.Net.Http;
using System.Text.Json;
using System.Threading.Tasks;
using Hexad.Processes;
using StackExchange.Redis;
using Xunit;

namespace Hexad.Guide;

/// <summary>The log of changes on real processes: the cluster tool, <c>hexad cli --changes</c>, and an unchanged client.</summary>
public sealed class ChangeToolTests : TransferScene
{
    [Fact]
    public void The_tool_says_what_the_log_needs_and_switches_it_on_and_off()
    {
        ServerProcess[] nodes = StartCluster(3);
        string first = nodes[0].Address;
        Assert.Contains("no age such as", Tool("changes", first, "on", "--cluster-max-age", "7").ToString());
        Assert.Contains("need appendonly yes", Tool("changes", first, "on").ToString());
        foreach (ServerProcess node in nodes) Call([node], 0, "CONFIG", "SET", "appendonly", "yes");
        Assert.Contains("needs durable shards", Tool("changes", first, "on").ToString());
        Assert.Contains("The log of changes is off", Changes(nodes[0], "--since", "1h").ToString());
        Succeed("durability", first, "on");
        Succeed("key-groups", first, "add", "user=user:");
        Assert.Contains("SWAPDB", Succeed("changes", first, "on", "--cluster-max-size", "2gb"));
        string stream = StreamOf(nodes[1]);
        Assert.Contains(stream, Succeed("changes", first, "on", "--cluster-max-age", "90m"));
        Assert.Contains("changes_max_age_ms:5400000\r\nchanges_max_bytes:2147483648", nodes[2].Ask("INFO", "changes"));

        Call(nodes, 1, "SET", "user:1", "secret");
        Call(nodes, 0, "SET", "other", "1");
        Call(nodes, 1, "DEL", "user:1");
        JsonElement[] lines = Lines(Changes(nodes[2], "--since", "oldest", "--pattern", "user:*"));
        Assert.Equal(["set 1 user:1", "del 1 user:1"],
            lines.Select(static line => $"{line.GetProperty("command")} {line.GetProperty("db")} {line.GetProperty("keys")[0]}"));
        Assert.Contains(Lines(Changes(nodes[0], "--since", $"{lines[1].GetProperty("time")}")), line => $"{line}" == $"{lines[1]}");
        Outcome lastHour = Changes(nodes[0], "--since", "1h", "--pattern", "user:*");
        Assert.Equal(lines.Select(static line => $"{line}"), Lines(lastHour).Select(static line => $"{line}"));
        Assert.Contains("The log reaches back only to 20", lastHour.ToString());
        Assert.Contains("CHANGESLOST", Changes(nodes[0], "--since", "1-1").ToString());
        Assert.Equal("0", nodes[0].Field("changes_readers", "INFO", "changes"));

        Succeed("changes", first, "purge", $"{long.Parse($"{lines[1].GetProperty("id")}".Split('-')[0]) + 1}");
        Assert.Empty(Lines(Changes(nodes[0], "--since", "oldest")));
        AssertFlushesAreShown(nodes);
        Assert.Contains("No continuous backup reads", Tool("doctor", first).Output);
        nodes[0].Ask("XREAD", "STREAMS", stream, "1-1");
        Patience.Until(() => Tool("doctor", first).Output.Contains("Readers that need changes", StringComparison.Ordinal), "it warns");
        Call([nodes[1]], 0, "CLUSTER", "CHANGES", "OFF");
        Assert.Contains("is off for this shard", Tool("doctor", first).Output);
        Assert.DoesNotContain(stream, Succeed("changes", first, "on"));
        Assert.DoesNotContain("is off for this shard", Tool("doctor", first).Output);
        Succeed("changes", first, "off");
        Assert.All(nodes, static node => Assert.Equal("0", node.Field("changes_enabled", "INFO", "changes")));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_client_reads_each_acknowledged_write_once_while_primaries_are_killed(bool isSingleShard)
    {
        Dictionary<int, int> ports = [];
        int metricsPort = FreePorts.Take(1);
        ServerProcess[] nodes = [.. Enumerable.Range(0, isSingleShard ? 3 : 6).Select(i => Start([SourceTree.Hexad, "server"],
        [
            "--cluster-enabled", "yes", "--appendonly", "yes", "--primary-port", $"{ports[i] = FreePorts.Take(1)}",
            "--cluster-single-shard", isSingleShard ? "yes" : "no", "--metrics-port", i == 2 ? $"{metricsPort}" : "0",
        ]))];
        string[] addresses = [.. nodes.Select(static node => node.Address)];
        Succeed(["create", .. addresses, "--cluster-replicas", isSingleShard ? "2" : "1", "--cluster-durable"]);
        Succeed("changes", nodes[0].Address, "on");
        string stream = StreamOf(nodes[0]);
        using ConnectionMultiplexer port =
            await ConnectionMultiplexer.ConnectAsync($"127.0.0.1:{ports[2]},connectTimeout=60000,syncTimeout=60000");
        IDatabase database = port.GetDatabase();
        RedisValue last = (await database.StreamReadAsync(stream, StreamPosition.Beginning)).Select(static it => it.Id).LastOrDefault("0");
        List<string> acknowledged = [], read = [];
        for (int round = 0; round < 3; round++)
        {
            for (int i = 0; i < 20; i++) Patience.Until(() => Succeeds(() => Write($"key:{round}:{i}")), "a write succeeds");
            Patience.Until(() => Succeeds(ReadOn), "the stream is read");
            if (round == 0) nodes[0].Kill();
            if (round == 1) nodes[0].Start();
        }

        Assert.Equal(acknowledged.Order(), read.Order());
        Assert.Equal(60, (await database.StreamRangeAsync(stream)).Length);
        Assert.Equal(60, Lines(Changes(nodes[^1], "--since", "oldest")).Length);
        using var http = new HttpClient();
        string metrics = await http.GetStringAsync($"http://127.0.0.1:{metricsPort}/metrics", TestContext.Current.CancellationToken);
        Assert.Contains("\nhexad_changes_oldest_timestamp_seconds 1", metrics);
        Assert.Contains("\nhexad_changes_warning{kind=\"no-backup\"} 1", metrics);
        if (isSingleShard) return;
        ServerProcess replica = nodes.Last(static node => node.Field("role", "INFO", "replication") == "slave");
        string Removal() => Tool("del-node", nodes[2].Address, replica.Ask("CLUSTER", "MYID"), "--cluster-dry-run").ToString();
        // The tool refuses until the member that was killed is in sync again.
        Patience.Until(() => Removal().Contains("only copy of some changes", StringComparison.Ordinal), "it warns", explanation: Removal);

        // A write that is repeated changes nothing.
        void Write(string key)
        {
            database.SetAdd(key, "member");
            acknowledged.Add(key);
        }

        void ReadOn()
        {
            while (database.StreamRead(stream, last, count: 7) is [.., var newest] entries)
            {
                read.AddRange(entries.Where(static entry => entry["event"] == "write").Select(static entry => $"{entry["key"]}"));
                last = newest.Id;
            }
        }
    }

    // Slot 0 is not among the flushed ones at first, and a group has given the key another slot.
    private static void AssertFlushesAreShown(ServerProcess[] nodes)
    {
        IEnumerable<string> Slots(string pattern) =>
            Lines(Changes(nodes[0], "--since", "oldest", "--pattern", pattern)).Select(static line => $"{line.GetProperty("slot")}");
        Call([nodes[2]], 0, "FLUSHALL");
        Assert.Equal(["10923"], Slots("user:*"));
        foreach (ServerProcess node in nodes[..2]) Call([node], 0, "FLUSHALL");
        Assert.Equal([$"{Call(nodes, 0, "CLUSTER", "KEYSLOT", "user:1").Integer}"], Slots("user:1"));
    }

    private static string StreamOf(ServerProcess node)
    {
        string info = Call([node], 0, "INFO", "changes").Text;
        Assert.Contains("changes_stream:", info);
        return ServerProcess.FieldOf(info, "changes_stream");
    }

    private static bool Succeeds(Action call)
    {
        try
        {
            call();
            return true;
        }
        catch (RedisException e) when (!e.Message.Contains("CHANGESLOST", StringComparison.Ordinal))
        {
            return false;
        }
    }

    private static Outcome Changes(ServerProcess node, params string[] options) =>
        Shell.Run(SourceTree.Hexad, ["cli", "-p", $"{node.Port}", "--changes", .. options]);

    private static JsonElement[] Lines(Outcome outcome)
    {
        Assert.True(outcome.Code == 0, outcome.ToString());
        return [.. outcome.Output.Split('\n').Where(static line => line.StartsWith('{')).Select(static line => JsonElement.Parse(line))];
    }
}
