using System.Linq;
using System.Text.RegularExpressions;

using Hexad.Control;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.SingleShard;
using Hexad.Engine.Tests.Web;

using Xunit;

namespace Hexad.Engine.Tests.Latency;

/// <summary>The finding for a slow member, from what the nodes of a durable shard report.</summary>
public sealed class SlowMemberTests
{
    private readonly ShardScene _shard = new(isDurable: true, LatencyScene.Synced);

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void A_slow_disk_is_a_note_after_30_seconds_and_until_it_is_fast_again(int member)
    {
        Work(seconds: 10);
        _shard[member].SyncMs = 30;
        Work(seconds: 24);
        Assert.Empty(Findings());
        Work(seconds: 14);
        Finding found = Assert.Single(Findings());
        Assert.Equal(Severity.Note, found.Severity);
        Assert.Matches($@"^The disk of 127.0.0.1:{7001 + member} is slow: .* 30 ms.* Clients wait for it: .* 3\d ms", found.ToLine());
        Assert.Contains($"code=\"slow-member\",severity=\"note\",subject=\"{found.Subject}\"", _shard[0].Node.Web.Metrics());

        var page = new WebScene(_shard.Net, _shard[1]);
        page.Watch(2);
        Assert.Contains(found.Problem, page.Get("/status.json"));

        _shard[member].SyncMs = 1;
        Work(seconds: 11);
        Assert.Empty(Findings());
    }

    [Fact]
    public void After_the_advised_switch_clients_no_longer_wait_for_a_slow_disk()
    {
        const string Switch = "CONFIG SET cluster-durable-commit majority";
        _shard[2].SyncMs = 30;
        Work(seconds: 40);
        Assert.EndsWith(Switch, Assert.Single(Assert.Single(Findings()).Remedy.Commands).Text);
        foreach (NetHost host in _shard.Net.Hosts) _shard.Ask(host, Switch);
        Work(seconds: 40);
        Finding found = Assert.Single(Findings());
        Assert.StartsWith("Clients do not wait", found.Reason);
        Assert.Empty(found.Remedy.Commands);
        Assert.Contains("hexad_durability_commit_majority 1", _shard[0].Node.Web.Metrics());
    }

    [Fact]
    public void A_replica_that_syncs_quickly_and_confirms_slowly_has_a_slow_network()
    {
        _shard[1].DistanceMs = 40;
        Work(seconds: 40);
        Assert.StartsWith("The network of 127.0.0.1:7002 is slow", Assert.Single(Findings()).Problem);
        _shard.Net.Run(40_000);
        Assert.Empty(Findings());
    }

    [Fact]
    public void Of_two_equally_distant_replicas_neither_is_slow_after_one_has_reconnected()
    {
        _shard[1].DistanceMs = _shard[2].DistanceMs = 20;
        Work(seconds: 40);
        Assert.Equal(":1\r\n", _shard.Ask(_shard[2], "CLIENT KILL TYPE master"));
        _shard.Net.Run(3000);
        Work(seconds: 5);
        Assert.Single(_shard.Ask(_shard[0], "INFO latency").Split('\n'), static line => Regex.IsMatch(line, "confirm.*median"));
        Assert.Empty(Findings());
    }

    [Theory]
    [InlineData(30, 30, 30)]
    [InlineData(8, 8, 30)]
    [InlineData(1, 1, 8)]
    public void A_member_must_be_both_slow_and_far_slower_than_the_others(int firstMs, int secondMs, int thirdMs)
    {
        (_shard[0].SyncMs, _shard[1].SyncMs, _shard[2].SyncMs) = (firstMs, secondMs, thirdMs);
        Work(seconds: 40);
        Assert.Empty(Findings());
        Assert.DoesNotContain("slow-member", _shard[0].Node.Web.Metrics());
    }

    [Fact]
    public void Beside_an_older_release_the_note_says_what_is_known()
    {
        _shard[2].SyncMs = 30;
        Work(seconds: 40);
        Assert.StartsWith("The disk or network of 127.0.0.1:7003", Assert.Single(Findings(older: _shard[2])).Problem);
        Assert.StartsWith("The disk of 127.0.0.1:7003", Assert.Single(Findings(older: _shard[0])).Problem);
    }

    [Fact]
    public void Clients_do_not_feel_a_slow_disk_that_syncs_in_the_background()
    {
        foreach (NetHost host in _shard.Net.Hosts) _shard.Ask(host, "CONFIG SET appendfsync everysec");
        _shard[2].SyncMs = 30;
        Work(seconds: 45);
        Assert.StartsWith("Clients do not wait", Assert.Single(Findings()).Reason);
    }

    // Most calls are reads, whose round trips for the lease need no sync.
    private void Work(int seconds)
    {
        NetClient client = _shard[0].Connect();
        for (int call = 0; call < 4 * seconds; call++)
        {
            client.Run(call % 4 == 0 ? "INCR written" : "GET constant");
            _shard.Net.Run(250);
        }
    }

    private Finding[] Findings(NetHost? older = null)
    {
        var cluster = new ObservedCluster(_shard.Net.Hosts.Select(host => Observe(host, hasLatency: host != older)));
        return [.. new Diagnosis(cluster, CommandText.Plain).Findings().Where(static found => found.Code == FindingCode.SlowMember)];
    }

    private static ObservedNode Observe(NetHost host, bool hasLatency)
    {
        NetClient client = host.Connect();
        client.Run("CLIENT CAPA cluster");
        string info = client.Run(hasLatency ? "INFO all" : "INFO default");
        return ObservedNode.Of($"127.0.0.1:{host.Port}", info, client.Run("CLUSTER NODES").Split("\r\n")[1])!;
    }
}
