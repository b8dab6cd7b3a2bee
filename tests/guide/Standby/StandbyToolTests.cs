using System;
using System.IO;
using System.Linq;
using System.Net.Http;
using System.Threading.Tasks;
using Hexad.Client;
using Hexad.Processes;
using Xunit;

namespace Hexad.Guide;

/// <summary>What the cluster tool does, refuses and advises on a standby and on its source.</summary>
[Trait("length", "long")]
public sealed class StandbyToolTests : RegionScene
{
    [Fact]
    public void The_standby_gets_groups_and_functions_and_the_other_commands_respect_it()
    {
        Region source = Start(3, 0), standby = Start(3, 0);
        (string node, string link) = (standby.Address, source.Balancer.Address);
        source.Succeed("key-groups", source.Address, "add", "shop=cart:,order:");
        standby.Succeed("key-groups", node, "add", "other=x:");
        Refuses(standby, "changes SOURCE-NODE on", "standby", node, link);
        source.Succeed("changes", source.Address, "on");
        Refuses(source, "Both addresses lead to the same cluster", "standby", source.Address, link, "--cluster-replace");
        Refuses(source, "No standby has read", "lag", link);
        Call(source, "MSET", "cart:1", "a", "order:1", "b", "plain", "c");
        Call(source, "FUNCTION", "LOAD", "#!lua name=lib\nredis.register_function{function_name='f', callback=function() return 7 end, "
            + "flags={'no-writes'}}");
        Assert.Contains("Nothing was changed", Follow(standby, source, "--cluster-dry-run"));
        string[] scale = ["scale", .. standby.Nodes.Select(static each => each.Address), "--cluster-standby-of", link, "--cluster-changes"];
        standby.Succeed(scale);
        AwaitStep(standby);
        Assert.Equal("b", Call(standby, "GET", "order:1").Text);
        Assert.StartsWith("READONLY", Call(standby, "SET", "plain", "d").Text);
        string again = Follow(standby, source, "--cluster-replace");
        Assert.DoesNotContain("Delete", again);
        Assert.Contains("its keys stay", again);

        string backup = Path.Combine(standby.Nodes[0].Folder, "backup");
        Assert.Contains("Backup created", standby.Succeed("backup", node, backup));
        Assert.All((string[][])[["restore", node, backup], ["changes", node, "on"], ["durability", node, "off"],
            ["key-groups", node, "remove", "shop"]], command => Refuses(standby, "This cluster is a standby", command));
        Assert.Contains($"is a standby of {link}", standby.Succeed("check", node));
        AwaitKnownStandby(source);
        Assert.Matches(@"Lag: [\d.]+ s, \d+ bytes", source.Succeed("lag", link));
        Assert.Contains("A standby still needs", source.Succeed("changes", source.Address, "off", "--cluster-dry-run"));

        ServerProcess added = standby.Add();
        standby.Start();
        standby.Succeed("add-node", added.Address, node);
        standby.Succeed("rebalance", node, "--cluster-use-empty-masters");
        Assert.Equal(7, added.Call("FCALL_RO", "f", "0").Integer);
        standby.Succeed("rebalance", node, "--cluster-weight", $"{added.Ask("CLUSTER", "MYID")}=0");
        standby.Succeed("del-node", node, added.Address);
        added.Kill();

        standby.Succeed("promote", node);
        Assert.Contains("It was a standby", standby.Succeed(scale));
        Call(standby, "FLUSHALL");
        standby.Succeed("restore", node, backup);
        Assert.Equal(["a", "b", "c"], Call(standby, "MGET", "cart:1", "order:1", "plain").Elements.Select(static value => value.Text));
    }

    [Fact]
    public void A_standby_in_its_first_copy_says_so_and_is_neither_promoted_nor_saved()
    {
        Region source = StartSource(3, 0), standby = Start(3, 0);
        Call(source, "SET", "key", "1");
        standby.Succeed("call", standby.Address, "CONFIG", "SET", "maxmemory", "1");
        Refuses(standby, "it has no memory left", "standby", standby.Address, source.Balancer.Address);
        Assert.Contains("has copied 0 of 16384 slots", standby.Succeed("check", standby.Address));
        Refuses(standby, "it has no memory left", "doctor", standby.Address);
        Refuses(standby, "cannot be promoted before", "promote", standby.Address);
        Refuses(standby, "would lack keys", "backup", standby.Address, Path.Combine(standby.Nodes[0].Folder, "backup"));
        standby.Succeed("call", standby.Address, "CONFIG", "SET", "maxmemory", "0");
        Follow(standby, source);
        Assert.Equal("1", Call(standby, "GET", "key").Text);
    }

    [Fact]
    public async Task The_alert_rules_name_metrics_that_the_two_sides_have()
    {
        Region source = StartSource(3, 0), standby = Start(3, 0);
        Follow(standby, source);
        AwaitKnownStandby(source);
        using var http = new HttpClient(new HttpClientHandler { UseProxy = false });
        string metrics = "";
        foreach (Region side in (Region[])[source, standby])
        {
            int port = FreePorts.Take();
            Assert.Equal("OK", side.Nodes[0].Ask("CONFIG", "SET", "metrics-port", $"{port}"));
            metrics += await http.GetStringAsync($"http://127.0.0.1:{port}/metrics", TestContext.Current.CancellationToken);
        }

        string[] names = [.. File.ReadAllText(SourceTree.PathTo("packaging/prometheus/standby-rules.yaml")).Split(' ', '\n')
            .Where(static word => word.StartsWith("hexad_", StringComparison.Ordinal))];
        Assert.NotEmpty(names);
        Assert.All(names, name => Assert.Matches($"\n{name}[ {{]", metrics));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_switch_is_refused_while_the_users_differ_or_the_way_back_is_closed(bool isSingleShard)
    {
        string[] shape = ["--cluster-single-shard", isSingleShard ? "yes" : "no"];
        (int shards, int replicas) = isSingleShard ? (1, 2) : (3, 0);
        Region source = StartSource(shards, replicas, shape), standby = Start(shards, replicas, shape);
        Refuses(source, "is not the standby of", Switch(source, standby));
        Follow(standby, source);
        standby.Succeed("call", standby.Address, "ACL", "SETUSER", "shop", "on", ">secret");
        source.Succeed("call", source.Address, "CONFIG", "SET", "lazyfree-lazy-expire", "yes", "maxmemory", "1gb");
        Refuses(standby, "exist on one only: shop.", "doctor", standby.Address);
        Refuses(standby, "options differ between the two sides: lazyfree-lazy-expire.", "doctor", standby.Address);
        Refuses(source, "exist on one only: shop.", Switch(source, standby));
        source.Succeed("call", source.Address, "ACL", "SETUSER", "shop", "on", ">secret");
        Refuses(source, "could not follow", [.. Switch(source, standby), "--cluster-via", $"127.0.0.1:{FreePorts.Take()}"]);
        Refuses(source, "a cluster that is no standby", [.. Switch(source, standby), "--cluster-via", source.Balancer.Address]);
        Assert.Equal("OK", Call(source, "SET", "key", "1").Text);

        using var blocked = Connection.Open(new Endpoint("127.0.0.1", source.Balancer.Port), new() { ReplyTimeoutMs = Patience.UsualMs });
        blocked.Write("BLPOP", "jobs", "0");
        blocked.Flush();
        source.Succeed(Switch(source, standby));
        source.Succeed(Switch(source, standby));
        Call(standby, "RPUSH", "jobs", "one");
        AwaitStep(source);
        Assert.Equal(1, Call(source, "LLEN", "jobs").Integer);
        Assert.Throws<ConnectionException>(() => blocked.Read());
        Assert.Equal(2, Call(standby, "INCR", "key").Integer);

        // The way back is interrupted, and its target is lost.
        Call(standby, "CLUSTER", "STANDBY", "SEAL");
        Refuses(source, "in the other direction", Switch(source, standby));
        source.Kill();
        Refuses(standby, "names no standby", "promote", standby.Address);
        Assert.Contains("run switch again instead", standby.Succeed("promote", standby.Address, "--cluster-no-fence"));
        Assert.Equal(3, Call(standby, "INCR", "key").Integer);
    }

    [Fact]
    public void A_cluster_gives_up_its_keys_for_a_new_copy_only_with_replace()
    {
        Region source = StartSource(3, 0), standby = Start(3, 0);
        Call(standby, "SET", "own", "1");
        Call(source, "SET", "key", "1");
        Refuses(standby, "It has 1 keys", "standby", standby.Address, source.Balancer.Address);
        Assert.Equal(1, Call(standby, "EXISTS", "own").Integer);
        Follow(standby, source, "--cluster-replace");

        source.Succeed("changes", source.Address, "off", "--cluster-accept-gap");
        source.Succeed("changes", source.Address, "on");
        Call(source, "SET", "key", "2");
        AwaitComplaint(standby, "make a backup of it first");
        standby.Succeed("backup", standby.Address, Path.Combine(standby.Nodes[0].Folder, "backup"));
        Refuses(standby, "--cluster-replace", "standby", standby.Address, source.Balancer.Address);
        Assert.Equal("1", Call(standby, "GET", "key").Text);
        Follow(standby, source, "--cluster-replace");
        AwaitStep(standby);
        Assert.Equal(["", "2"], Call(standby, "MGET", "own", "key").Elements.Select(static value => value.Text));
    }

    [Fact]
    public void A_restore_says_that_it_stops_the_standby_and_a_switch_then_leads_to_the_remedy()
    {
        Region source = StartSource(3, 0), standby = Start(3, 0);
        string backup = Path.Combine(source.Nodes[0].Folder, "backup");
        Call(source, "SET", "key", "1");
        source.Succeed("backup", source.Address, backup);
        Call(source, "FLUSHALL");
        Follow(standby, source);
        AwaitKnownStandby(source);
        Assert.DoesNotContain("standby stops", source.Succeed("restore", source.Address, backup));
        Patience.Until(() => Call(standby, "GET", "key").Text == "1", "the standby has followed the restore");
        Assert.Matches("The standby stops, and needs a new copy.*lag STANDBY-NODE",
            source.Succeed("restore", source.Address, backup, "--cluster-replace", "--cluster-yes"));

        Refuses(source, $"lag {standby.Balancer.Address}", Switch(source, standby));
        AwaitComplaint(standby, "--cluster-replace");
        Follow(standby, source, "--cluster-replace");
        AwaitStep(standby);
        source.Succeed(Switch(source, standby));
        Assert.Equal(2, Call(standby, "INCR", "key").Integer);
    }
}
