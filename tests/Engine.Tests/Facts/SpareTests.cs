using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Standby;
using Xunit;
using static Hexad.Engine.Tests.Standby.Region;

namespace Hexad.Engine.Tests.Facts;

/// <summary>A spare accepts connections on the primary-port, and keeps them when its role changes.</summary>
public sealed class SpareTests
{
    private const string Stream = "__changes__:7";

    private readonly TwoRegions _both = new(sourceShards: 1, shards: 1, change: Scenes.Configure);

    private Region Source => _both.Source;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void All_nodes_report_the_standby_and_the_backup_that_read_at_a_spare(bool wasReplica)
    {
        NetHost spare = wasReplica ? Source[1] : Source.Join();
        _both.Net.Run(2000);
        Assert.Equal(Ok, _both.Standby.Run($"CLUSTER STANDBY FOLLOW 127.0.0.1 {spare.Node.State.Options.PrimaryPort}"));
        _both.Net.Run(2000);
        if (wasReplica) Release(spare);
        _both.Net.Run(3000);
        NetClient client = Connect(spare);
        Assert.Equal(Ok, Source.Call(client, "CLIENT", "SETNAME", "hexad-backup"));
        string position = $"{_both.Net.Time.Wall.Value - 1}-0";
        _both.Write(1);
        Assert.Contains("list0", Source.Call(client, "XREAD", "STREAMS", Stream, position));
        _both.Net.Run(3000);
        _both.AssertEqual();
        Assert.All(Source.Hosts, host =>
        {
            Assert.Equal(position, Source.Info(host, "backup_position", "changes"));
            Assert.InRange(long.Parse(Source.Info(host, "standby_idle_ms", "changes")), 0, 4000);
            Assert.Equal(Source.Info(Source[0], "oldest_position", "changes"), Source.Info(host, "oldest_position", "changes"));
        });

        Assert.Equal(Ok, Source.Ask(Source[0], "CLUSTER CHANGES OFF"));
        _both.Net.Run(1500);
        Assert.EndsWith("changes_enabled:0", Source.Ask(spare, "INFO changes").TrimEnd());
    }

    [Fact]
    public void A_client_goes_on_while_its_node_becomes_a_spare_and_then_waits_for_a_copy()
    {
        NetClient client = Connect(Source[1]);
        Assert.Equal(Ok, Source.Run("FT.CREATE i SCHEMA t TEXT"));
        Source.Call("FUNCTION", "LOAD", "#!lua name=l\nredis.register_function('f', function() return 5 end)");
        _both.Net.Run(1500);
        string now = Source.Call(client, "XREAD", "STREAMS", Stream, "$").Split("\r\n")[7];
        Assert.Equal("", client.Call("XREAD", "BLOCK", "0", "STREAMS", Stream, now));
        Release(Source[1]);
        Assert.Equal(Stream, Source.Info(Source[1], "stream", "changes"));
        _both.Net.Run(2000);
        Assert.Equal(":1\r\n", Source.Run("HSET doc t word"));
        Assert.Contains("doc", Source.Read(client));
        AssertServes();

        Assert.Equal(Ok, Source.Ask(Source[0], "CONFIG SET repl-diskless-sync yes repl-diskless-sync-delay 100"));
        Assert.Equal(Ok, Source.Ask(Source[1], $"CLUSTER REPLICATE {Source[0].Node.Calls!.Myself.Id}"));
        _both.Net.Run(1500);
        AssertServes();

        void AssertServes()
        {
            Assert.Contains("doc", Source.Call(client, "XRANGE", Stream, "-", "+"));
            Assert.Contains("doc", Source.Call(client, "FT.SEARCH", "i", "word"));
            Assert.Equal(":5\r\n", Source.Call(client, "FCALL", "f", "1", "doc"));
            Assert.Equal(":5\r\n", Source.Call(client, "FCALL", "f", "0"));
        }
    }

    [Fact, Trait("length", "long")]
    public void A_spare_that_is_the_first_to_report_to_a_new_primary_still_knows_the_history()
    {
        NetHost spare = Source.Join();
        _both.Net.Run(3000);
        for (int round = 1; round <= 6; round++)
        {
            Assert.Equal(Ok, Source.Ask(Source[round % 2], "CLUSTER FAILOVER"));
            for (long endMs = _both.Net.NowMs + 11_150; _both.Net.NowMs < endMs; _both.Net.Run(50))
                Assert.InRange(long.Parse(Source.Info(spare, "history_ms", "changes")), 0, 1_000_000);
        }
    }

    [Fact]
    public void A_spare_reports_the_present_limits_of_the_log_and_its_own_reads()
    {
        Release(Source[1]);
        Assert.Equal(Ok, Source.Ask(Source[0], "CLUSTER CHANGES ON 7 123000 456000"));
        _both.Net.Run(2500);
        string info = Source.Call(Connect(Source[1]), "INFO", "changes");
        Assert.Contains("changes_max_age_ms:123000\r\nchanges_max_bytes:456000\r\nchanges_open_reads:0\r\n", info);
    }

    [Fact]
    public void A_released_replica_still_votes_for_a_member_that_has_restarted_since()
    {
        _both.Net.Run(2000);
        Release(Source[1]);
        _both.Net.Run(2000);
        Source[2].Kill();
        Source[2].Boot();
        _both.Net.Run(3000);
        Source[0].Kill();
        _both.Net.Run(6000);
        Assert.Equal("primary", Source.Info(Source[2], "state", "durability"));
    }

    [Fact]
    public void A_spare_of_a_standby_tells_the_role_of_its_cluster()
    {
        Region standby = _both.Follow().Standby;
        NetHost spare = standby.Join();
        _both.Net.Run(2500);
        Assert.Contains("following", standby.Call(Connect(spare), "CLUSTER", "STANDBY", "STATUS"));
        Assert.Contains("facts_role:following", standby.Call(Connect(spare), "INFO", "standby", "facts"));
        Assert.Contains("hexad_facts_role{role=\"following\"} 1\n", spare.Node.Web.Metrics());
    }

    private static NetClient Connect(NetHost host) => host.ConnectTo(host.Node.State.Options.PrimaryPort, "127.0.0.1");

    private void Release(NetHost replica)
    {
        Assert.Equal(":1\r\n", Source.Ask(Source[0], "CLUSTER FACTS AMEND SET manager 1"));
        string record = Source.Info(Source[0], "record", "durability");
        Assert.Equal(Ok, Source.Ask(Source[0], $"CLUSTER STEP manager 1 {record} RELEASE {replica.Node.Calls!.Myself.Id} 2"));
        Source.Until(() => replica.Node.Changes!.Settings.Era == 0);
    }
}
