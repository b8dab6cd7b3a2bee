using System.Globalization;
using System.Linq;
using System.Text.RegularExpressions;
using Hexad.Engine.Tests.Cluster;
using Xunit;

namespace Hexad.Engine.Tests.OneServer;

/// <summary>The work of scripts that find their keys while they run. A tab stands for a space.</summary>
public sealed class ScriptProgressTests
{
    private const string Count = "EVAL for\t_,k\tin\tipairs(ARGV)do\tredis.call('INCR',k)end\treturn(1) 0";

    [Theory]
    [InlineData("a")]
    [InlineData("b")]
    [InlineData("c")]
    public void A_script_with_a_counter_copies_as_much_for_many_clients_as_for_one(string counter)
    {
        ShardedCluster cluster = PortScene.Start();
        NetClient[] clients = [.. Enumerable.Range(0, 32).Select(i => cluster.Port(i % 3))];
        foreach (NetClient client in clients) client.Post($"EVAL return(redis.call('INCR','job:'..redis.call('INCR','{counter}'))) 0");
        Assert.All(clients, client => Assert.Equal(":1", cluster.Hear(client)));
        Assert.Equal(3 * clients.Length, CopyCount(cluster));
        Assert.Equal("$2 32 :33", cluster.Talk($"GET {counter}; DBSIZE"));
    }

    [Fact]
    public void A_script_finds_200_keys_one_by_one() =>
        Assert.Equal(":1 :200", PortScene.Start().Talk($"{Count} {string.Join(' ', Enumerable.Range(0, 200))}; DBSIZE"));

    [Fact]
    public void Scripts_that_find_the_same_keys_in_opposite_orders_all_run()
    {
        ShardedCluster cluster = PortScene.Start();
        string[] orders = ["a b c d", "d c b a", "c a d b", "b d a c"];
        NetClient[] clients = [.. Enumerable.Range(0, 24).Select(i => cluster.Port(i % 3))];
        for (int i = 0; i < clients.Length; i++) clients[i].Post($"{Count} {orders[i % 4]}");
        Assert.All(clients, client => Assert.Equal(":1", cluster.Hear(client)));
        Assert.Equal("*4 $2 24 $2 24 $2 24 $2 24", cluster.Talk("MGET a b c d"));
        cluster.Until(() => cluster.Net.Hosts.All(static host => host.Node.CrossShard!.IsIdle));
    }

    [Theory]
    [InlineData("SPOP")]
    [InlineData("SRANDMEMBER")]
    public void A_random_command_chooses_the_same_in_each_run_and_anew_in_each_call(string command)
    {
        ShardedCluster cluster = PortScene.Start();
        cluster.Talk($"SADD a {string.Join(' ', Enumerable.Range(0, 1000).Select(static i => $"job:{i}"))}");
        for (int i = 0; i < 3; i++) Assert.Equal(":1", cluster.Talk($"EVAL return(redis.call('INCR',redis.call('{command}','a'))) 0"));
        Assert.Equal(9, CopyCount(cluster));
    }

    [Theory]
    [InlineData("math.min(runs, 20)", 39)]
    [InlineData("runs % 3", 15)]
    public void A_key_that_is_no_longer_used_is_dropped_until_one_is_needed_again(string key, int maxCopies)
    {
        ShardedCluster cluster = PortScene.Start();
        cluster.Call(cluster.Port(), "FUNCTION", "LOAD", "#!lua name=l\nlocal runs = 0 redis.register_function('f', function() "
            + $"runs = runs + 1 redis.call('GET', 'a') return redis.call('INCR', {key}) end)");
        Assert.Equal(":1 :1", cluster.Talk("FCALL f 0; DBSIZE"));
        Assert.InRange(CopyCount(cluster), 3, maxCopies);
    }

    private static int CopyCount(ShardedCluster cluster) => cluster.Net.Hosts
        .SelectMany(host => Regex.Matches(cluster.Ask(host, "INFO commandstats"), @"cmdstat_dump-source:calls=(\d+)"))
        .Sum(static match => int.Parse(match.Groups[1].ValueSpan, CultureInfo.InvariantCulture));
}
