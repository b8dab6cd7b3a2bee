using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Core;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Introspection;
using Hexad.Engine.Tests.Replication;
using Hexad.Keyspace;
using Hexad.Persistence.Rdb;
using Hexad.Structures;
using Xunit;

namespace Hexad.Engine.Tests.Persistence;

/// <summary>Every copy of a filter or a sketch is the same value, also of a large one that changes meanwhile.</summary>
public sealed class SketchCopyTests
{
    private static readonly string[] Keys = ["{a}bloom", "{a}cuckoo", "{a}cms", "{a}topk", "{a}digest", "{a}plain", "{a}small"];

    private readonly Family _family = new();
    private readonly SeededRandom _random = new(1);

    [Fact]
    public void A_snapshot_has_the_values_of_its_beginning()
    {
        NetHost node = _family.Add(6379);
        NetClient client = Filled(node);
        Dictionary<string, string> expected = Keys.ToDictionary(static key => key, key => Dump(client, key));
        SnapshotWalk walk = node.Node.State.Databases.StartWalk();
        Write(client);
        Assert.InRange(walk.HeldBytes, 1, 3_000_000);
        Dictionary<string, string> saved = [];
        using var payload = new DumpPayload { Form = node.Node.Storage.Persistence.WantedForm };
        var page = new SnapshotPage();
        for (var budget = new SliceBudget(1); walk.NextPage(page, ref budget); budget = new SliceBudget(1))
        {
            foreach (SnapshotRecord part in page)
            {
                if (part.IsFirst) payload.Begin(part.Type, part.Encoding, part.ItemCount, part.Value);
                payload.Part(part.Value);
                if (part.IsLast) saved.Add(Encoding.Latin1.GetString(part.Key), Encoding.Latin1.GetString(payload.End()));
            }

            Write(client);
        }

        Assert.All(Keys, key => Assert.True(expected[key] == saved[key], key));
        node.Node.State.Databases.Validate();
    }

    [Fact]
    public void A_snapshot_keeps_a_table_that_a_cuckoo_filter_has_given_up()
    {
        NetHost node = _family.Add(6379);
        NetClient client = node.Connect();
        client.Run("CF.RESERVE k 65536 BUCKETSIZE 1");
        client.Run("CF.INSERT k ITEMS a a a a a");
        client.Run("COPY k before");
        SnapshotWalk walk = node.Node.State.Databases.StartWalk();
        for (int i = 0; i < 5; i++) client.Run("CF.DEL k a");
        Assert.Contains("filters:1 ", client.Run("CF.DEBUG k"), StringComparison.Ordinal);
        client.Run("CF.INSERT k ITEMS b b b");
        Dictionary<string, string> saved = new() { ["k"] = "", ["before"] = "" };
        var page = new SnapshotPage();
        for (SliceBudget budget = SliceBudget.Unlimited; walk.NextPage(page, ref budget);)
        {
            foreach (SnapshotRecord part in page) saved[Encoding.Latin1.GetString(part.Key)] += Convert.ToHexString(part.Value);
        }

        Assert.True(saved["k"].Length > 3 * 65536 && saved["k"] == saved["before"]);
    }

    [Fact]
    public void A_replica_with_other_options_has_the_same_values()
    {
        NetHost primary = _family.Add(6379), replica = _family.Add(6380);
        _family.Run(replica, "CONFIG SET bf-error-rate 0.2 bf-expansion-factor 0 cf-bucket-size 200 cf-max-expansions 1");
        NetClient client = Filled(primary);
        _family.Follow(replica, primary);
        client.Run("DEL {a}plain {a}small");
        for (int i = 0; i < 30; i++) Write(client);
        _family.Net.Run(100);
        AssertSame(client, replica.Connect());
        Assert.Contains("sync_full:1\r\n", client.Run("INFO stats"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("yes")]
    [InlineData("no")]
    public void A_rewritten_log_has_the_same_values(string preamble)
    {
        NetHost node = AofTests.Logging(_family);
        _family.Run(node, $"CONFIG SET aof-use-rdb-preamble {preamble} appendfsync no");
        NetClient client = Filled(node);
        _family.Run(node, "BGREWRITEAOF");
        for (int i = 0; i < 20; i++, _family.Net.Run(50)) Write(client);
        Assert.Contains(preamble == "yes" ? "2.base.rdb" : "2.base.aof", AofTests.Text(node, AofTests.Manifest), StringComparison.Ordinal);
        client.ReadAll();
        string[] before = [.. Keys.Select(key => _family.Run(node, $"DUMP {key}"))];
        _family.Reboot(node, orderly: true);
        _family.Net.Run(500);
        Assert.True(before.SequenceEqual(Keys.Select(key => _family.Run(node, $"DUMP {key}"))));
    }

    [Fact]
    public void A_slot_migration_moves_the_same_values_and_a_large_filter_in_parts()
    {
        NodeNet net = NetScene.Three();
        net.Hosts[2].Node.Migrations.PartSizes = new Hexad.Migration.PartSizes(WholeBytes: 100_000);
        NetClient from = Filled(net.Hosts[2]), to = net.Hosts[0].Connect();
        string[] before = [.. Keys.Select(key => Dump(from, key))];
        int slot = SlotIndex.Of("a"u8).Value;
        to.Run($"CLUSTER MIGRATION IMPORT {slot} {slot}");
        Assert.NotEqual(-1, net.RunUntil(() => to.Run("EXISTS {a}bloom") == ":1\r\n", 20_000));
        Assert.True(before.SequenceEqual(Keys.Select(key => Dump(to, key))));
        Assert.Matches(@"cmdstat_restore-part:calls=\d+,", to.Run("INFO commandstats"));
    }

    private static string Dump(NetClient client, string key) => (string)ReplyTree.Parse(client.Run($"DUMP {key}") + client.ReadAll())!;

    private static void AssertSame(NetClient first, NetClient second) =>
        Assert.All(Keys, key => Assert.True(Dump(first, key) == Dump(second, key), key));

    private NetClient Filled(NetHost host)
    {
        NetClient client = host.Connect();
        client.Run("BF.RESERVE {a}bloom 0.01 700000");
        client.Run("CF.RESERVE {a}cuckoo 500000");
        client.Run("CMS.INITBYDIM {a}cms 50000 3");
        client.Run("TOPK.RESERVE {a}topk 7000 40 2 0.9");
        client.Run("TDIGEST.CREATE {a}digest COMPRESSION 1000");
        client.Call(["TDIGEST.ADD", "{a}digest", .. Items(5_000)]);
        for (int i = 0; i < 20; i++) Write(client);
        return client;
    }

    private void Write(NetClient client)
    {
        client.Call(["BF.MADD", "{a}bloom", .. Items(2)]);
        client.Call(["CF.INSERT", "{a}cuckoo", "ITEMS", .. Items(2)]);
        client.Call(["CMS.INCRBY", "{a}cms", .. Items(4)]);
        client.Call(["TOPK.ADD", "{a}topk", .. Items(20)]);
        client.Call(["TDIGEST.ADD", "{a}digest", .. Items(100)]);
        client.Call(["BF.MADD", "{a}plain", .. Items(10)]);
        client.Call(["CF.INSERT", "{a}small", "CAPACITY", "64", "ITEMS", .. Items(10)]);
    }

    private IEnumerable<string> Items(int count) => Enumerable.Range(0, count).Select(_ => $"{_random.Below(100_000)}");
}
