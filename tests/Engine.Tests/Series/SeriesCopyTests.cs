using System;
using System.Linq;
using System.Security.Cryptography;
using System.Text;
using Hexad.Core;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Persistence;
using Hexad.Engine.Tests.Replication;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Persistence.Rdb;
using Hexad.RandomCalls;
using Hexad.Structures;
using Xunit;

namespace Hexad.Engine.Tests.Series;

/// <summary>Every copy of a time series is the same to the bit, and stays so.</summary>
public sealed class SeriesCopyTests
{
    private readonly Family _family = new();
    private readonly SeededRandom _random = new(1);

    [Theory]
    [InlineData("yes")]
    [InlineData("no")]
    public void A_replica_and_a_restarted_primary_go_on_with_the_open_buckets_of_every_aggregator(string preamble)
    {
        NetHost primary = AofTests.Logging(_family), replica = _family.Add(6380);
        _family.Run(replica, "CONFIG SET ts-retention-policy 1 ts-compaction-policy min:5m:0");
        string policy = string.Join(';', CompactionPolicy.Aggregators[1..].ToArray().Select(static name => $"{name}:3s:0;{name}:7m:1s:2m"));
        _family.Run(primary, $"CONFIG SET aof-use-rdb-preamble {preamble} appendfsync no ts-compaction-policy {policy}");
        var calls = new RandomSeries(_random, SeriesTraits.All);
        _family.Run(primary, "TS.ADD s0 1 1");
        Write();
        _family.Follow(replica, primary);
        Write();
        _family.Run(primary, "BGREWRITEAOF");
        Write();
        string digest = Digest(primary);
        Assert.Equal(digest, Digest(replica));
        Assert.Equal(":93\r\n", _family.Run(replica, "DBSIZE"));
        _family.Reboot(primary, orderly: true);
        Assert.Equal(digest, Digest(primary));

        void Write()
        {
            for (int i = 0; i < 60; i++, _family.Net.Run(5)) _family.Run(primary, string.Join(' ', calls.NextWrite()));
        }
    }

    [Fact]
    public void A_snapshot_has_the_series_of_its_beginning()
    {
        NetHost node = _family.Add(6379);
        NetClient client = node.Connect();
        client.Run("TS.CREATE k DUPLICATE_POLICY LAST RETENTION 200000");
        int newest = 0;
        Append(60_000);
        string expected = (client.Run("DUMP k") + client.ReadAll()).Split("\r\n", 2)[1][..^2];
        SnapshotWalk walk = node.Node.State.Databases.StartWalk();
        using var payload = new DumpPayload { Form = node.Node.Storage.Persistence.WantedForm };
        var page = new SnapshotPage();
        int parts = 0;
        for (var budget = new SliceBudget(1); Change() && walk.NextPage(page, ref budget); budget = new SliceBudget(1), parts++)
            foreach (SnapshotRecord part in page) payload.Add(part);
        Assert.InRange(parts, 5, 50);
        Assert.True(expected == Encoding.Latin1.GetString(payload.Written));
        node.Node.State.Databases.Validate();

        void Append(int count) =>
            _ = client.Run("TS.MADD" + string.Concat(Enumerable.Range(0, count).Select(_ => $" k {newest += 3} 0.{_random.Next()}")))
                + client.ReadAll();

        bool Change()
        {
            Append(3000);
            for (int i = 0; i < 10; i++) client.Run($"TS.ADD k {_random.Below(newest)} 1");
            int from = _random.Below(newest);
            return client.Run($"TS.DEL k {from} {from + 5000}").StartsWith(':');
        }
    }

    private string Digest(NetHost host)
    {
        _family.Net.Run(500);
        Span<byte> digest = stackalloc byte[SHA1.HashSizeInBytes];
        Storage.DatasetDigest.OfAll(host.Node.State.Databases, digest);
        return Convert.ToHexString(digest);
    }
}
