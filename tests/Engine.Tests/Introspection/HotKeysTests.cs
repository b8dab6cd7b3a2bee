using System;
using System.Linq;
using System.Text;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Replication;
using Hexad.Keyspace;
using Hexad.Serving;
using Xunit;

namespace Hexad.Engine.Tests.Introspection;

/// <summary>HOTKEYS, in the forms of Redis and Valkey.</summary>
public sealed class HotKeysTests
{
    private readonly Family _family = new();
    private readonly NetHost _node;

    public HotKeysTests()
    {
        _node = _family.Add(6379);
        _node.TickNs = 1000;
    }

    [Fact]
    public void A_session_finds_the_keys_with_the_most_time_and_traffic()
    {
        Assert.Equal("$-1\r\n", Run("HOTKEYS GET"));
        Assert.Equal("$-1\r\n", Run("HOTKEYS STOP"));
        Assert.Equal("+OK\r\n", Run("HOTKEYS START METRICS 2 CPU NET COUNT 2"));
        Run("SET large " + new string('a', 1000));
        for (int i = 0; i < 10; i++) Run("GET small");
        Run("MGET small other");
        Run("PING");
        Assert.Equal("-ERR hotkey tracking session already in progress\r\n", Run("HOTKEYS START"));
        Assert.Equal("-ERR hotkey tracking session in progress, stop tracking first\r\n", Run("HOTKEYS RESET"));
        string result = Run("HOTKEYS GET");
        Assert.StartsWith("*1\r\n*24\r\n$15\r\ntracking-active\r\n:1\r\n$12\r\nsample-ratio\r\n:1\r\n$14\r\nselected-slots\r\n" +
            "*1\r\n*2\r\n:0\r\n:16383\r\n", result, StringComparison.Ordinal);
        Assert.Equal(["small", "large"], Keys(result, "by-cpu-time-us"));
        Assert.Equal(["large", "small"], Keys(result, "by-net-bytes"));
        Assert.Contains("hotkeys-tracking-active:1", Run("INFO hotkeys"), StringComparison.Ordinal);
        Assert.Equal("+OK\r\n", Run("HOTKEYS STOP"));
        Run("SET other " + new string('a', 10_000));
        Assert.Equal(["large", "small"], Keys(Run("HOTKEYS GET"), "by-net-bytes"));
        Assert.Equal("+OK\r\n", Run("HOTKEYS RESET"));
        Assert.Equal("$-1\r\n", Run("HOTKEYS GET"));
    }

    [Fact]
    public void The_cost_of_a_call_is_divided_among_its_keys_and_a_script_counts_for_those_that_it_declares()
    {
        Run("HOTKEYS START METRICS 1 NET");
        Run("MGET a b");
        // A request of 28 bytes, and a reply of 14.
        Assert.EndsWith("$12\r\nby-net-bytes\r\n*4\r\n$1\r\na\r\n:21\r\n$1\r\nb\r\n:21\r\n", Run("HOTKEYS GET"), StringComparison.Ordinal);
        Run("HOTKEYS STOP");
        Run("HOTKEYS START METRICS 1 NET");
        Run("EVAL return(redis.call('GET','b')) 1 a");
        Assert.Equal(["a"], Keys(Run("HOTKEYS GET"), "by-net-bytes"));
    }

    [Fact]
    public void A_session_ends_after_its_duration()
    {
        Run("HOTKEYS START METRICS 1 NET DURATION 2");
        Run("GET a");
        _family.Net.Run(3000);
        Run("GET b");
        string result = Run("HOTKEYS GET");
        Assert.Contains("tracking-active\r\n:0\r\n", result, StringComparison.Ordinal);
        Assert.Equal(["a"], Keys(result, "by-net-bytes"));
    }

    [Fact]
    public void In_cluster_mode_slots_can_be_selected()
    {
        (NodeNet net, NetHost host, NetClient client) = NetScene.Fresh();
        client.Run("CLUSTER ADDSLOTSRANGE 0 16383");
        Assert.True(net.RunUntil(() => NetScene.Machine(host).IsHealthy, 20_000) >= 0);
        Assert.Equal("+OK\r\n", client.Run("HOTKEYS START METRICS 1 NET SLOTS 4 15495 3301 3300 3302"));
        client.Run("SET a 1");
        client.Run("SET b 1");
        client.Run("SET c 1");
        string result = client.Run("HOTKEYS GET");
        Assert.Contains("selected-slots\r\n*2\r\n*2\r\n:3300\r\n:3302\r\n*1\r\n:15495\r\n", result, StringComparison.Ordinal);
        Assert.Contains("net-bytes-all-commands-selected-slots\r\n:64\r\n$32\r\nnet-bytes-all-commands-all-slots\r\n:96\r\n", result,
            StringComparison.Ordinal);
        Assert.Equal(["a", "b"], Keys(result, "by-net-bytes"));
        client.Run("HOTKEYS STOP");
        Assert.Equal("-ERR duplicate slot number\r\n", client.Run("HOTKEYS START METRICS 1 NET SLOTS 2 1 1"));
        Assert.Equal("-ERR Invalid or out of range slot\r\n", client.Run("HOTKEYS START METRICS 1 NET SLOTS 1 16384"));
        Assert.Equal("-ERR not enough slot numbers provided\r\n", client.Run("HOTKEYS START METRICS 1 NET SLOTS 2 1"));
        Assert.Equal("-ERR SLOTS count must be between 1 and 16384\r\n", client.Run("HOTKEYS START METRICS 1 NET SLOTS 0"));
    }

    [Theory]
    [InlineData("", "METRICS parameter is required")]
    [InlineData("COUNT 3 METRICS 1 CPU", "METRICS parameter is required")]
    [InlineData("METRICS 3 CPU", "METRICS count must be > 0 and <= 2")]
    [InlineData("METRICS 2 CPU", "METRICS count does not match number of metric types provided")]
    [InlineData("METRICS 1 DISK", "METRICS no valid metrics passed. Supported: CPU|NET")]
    [InlineData("METRICS 2 NET NET", "METRICS NET defined more than once!")]
    [InlineData("METRICS 1 NET COUNT", "syntax error")]
    [InlineData("METRICS 1 NET CPU", "syntax error")]
    [InlineData("METRICS 1 NET COUNT 65", "COUNT must be between 1 and 64")]
    [InlineData("METRICS 1 NET DURATION 0", "DURATION must be between 1 and 1000000")]
    [InlineData("METRICS 1 NET SAMPLE 0", "SAMPLE ratio must be positive")]
    [InlineData("METRICS 1 NET SLOTS 1 1", "SLOTS parameter cannot be used in non-cluster mode")]
    public void Wrong_arguments(string arguments, string error) =>
        Assert.Equal($"-ERR {error}\r\n", Run($"HOTKEYS START {arguments}".Trim()));

    [Fact]
    public void With_an_option_the_calls_per_second_are_known_at_any_time()
    {
        Run("CONFIG SET hotkey-top-k 1");
        for (int i = 0; i < 20; i++) Run("GET a");
        Run("GET b");
        Assert.Equal("*0\r\n", Run("HOTKEYS GET"));
        _family.Net.Run(1000);
        Assert.Equal("*1\r\n*6\r\n$3\r\nkey\r\n$1\r\na\r\n$2\r\ndb\r\n:0\r\n$3\r\nqps\r\n:20\r\n", Run("HOTKEYS GET"));
        _family.Net.Run(1000);
        Assert.Equal("*0\r\n", Run("HOTKEYS GET"));
        Run("CONFIG SET hotkey-top-k 0");
        Assert.Equal("$-1\r\n", Run("HOTKEYS GET"));
    }

    /// <summary>Half of all calls are for one of three keys, the others for 100,000 keys.</summary>
    [Fact]
    public void Frequent_keys_are_found_among_many_others()
    {
        var top = new TopKeys();
        Database db = _node.Node.State.Databases[0];
        void Add(string key)
        {
            byte[] bytes = Encoding.ASCII.GetBytes(key);
            top.Add(bytes, db.HashOf(bytes), 0, 1);
        }

        for (int i = 0; i < 100_000; i++)
        {
            Add("rare" + i);
            Add(i % 10 < 5 ? "first" : i % 10 < 8 ? "second" : "third");
        }

        TopKey[] found = top.Top(3);
        Assert.Equal(["first", "second", "third"], found.Select(k => Encoding.ASCII.GetString(k.Key)));
        Assert.InRange(found[0].Sum, 50_000 - 200, 50_000);
        Assert.InRange(found[2].Sum, 20_000 - 200, 20_000);
    }

    private string Run(string line) => _family.Run(_node, line);

    private static string[] Keys(string result, string metric)
    {
        string[] lines = result[result.IndexOf(metric, StringComparison.Ordinal)..].Split("\r\n");
        int count = int.Parse(lines[1][1..], System.Globalization.CultureInfo.InvariantCulture) / 2;
        return [.. Enumerable.Range(0, count).Select(i => lines[3 + i * 3])];
    }
}
