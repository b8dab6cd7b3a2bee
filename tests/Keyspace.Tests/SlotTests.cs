using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Core;
using Hexad.Structures;
using Xunit;
using static Hexad.Keyspace.Tests.TestKeyspace;

namespace Hexad.Keyspace.Tests;

public class SlotTests
{
    [Fact]
    public void Counts_and_keys_of_a_slot_are_those_of_its_keys()
    {
        using TestKeyspace keys = Cluster();
        for (int i = 0; i < 100; i++) keys.Set($"{{a}}{i}", "v");
        for (int i = 0; i < 50; i++) keys.Set($"{{b}}{i}", "v");
        SlotIndex a = SlotIndex.Of("a"u8);
        Assert.Equal(100, keys.Db.CountInSlot(a));
        var buffer = new KeyBuffer();
        keys.Db.KeysInSlot(a, 1000, buffer);
        Assert.Equal(100, buffer.Count);
        Assert.Equal(100, Texts(buffer).Distinct().Count());
        buffer.Clear();
        keys.Db.KeysInSlot(a, 10, buffer);
        Assert.Equal(10, buffer.Count);
        keys.Db.FlushSlot(a, FreeMode.Now);
        Assert.Equal(0, keys.Db.CountInSlot(a));
        Assert.Equal(50, keys.Db.KeyCount);
    }

    [Fact]
    public void An_unused_database_takes_no_memory()
    {
        using TestKeyspace few = new(new KeyspaceSettings(2, true)), many = new(new KeyspaceSettings(16, true));
        Assert.InRange(many.All.UsedBytes - few.All.UsedBytes, 0, 64 * 1024);
    }

    [Fact]
    public void Databases_that_get_their_first_keys_during_a_walk_stay_apart()
    {
        using var keys = new TestKeyspace(new KeyspaceSettings(4, true));
        keys.All.Incoming(1).SetString("a"u8, "moved"u8, default);
        SnapshotWalk walk = keys.All.StartWalk();
        keys.All.Incoming(1).MoveSlot(SlotIndex.Of("a"u8), keys.All[1]);
        keys.Set("a", "new", database: 2);

        (var page, SliceBudget budget, int count) = (new SnapshotPage(), SliceBudget.Unlimited, 0);
        while (walk.NextPage(page, ref budget)) count += page.Count;
        Assert.Equal((1, "moved", "new", null), (count, keys.Get("a", 1), keys.Get("a", 2), keys.Get("a", 3)));
        keys.All.Validate();
    }

    [Fact]
    public void A_handle_keeps_every_slot_and_place_apart()
    {
        using TestKeyspace keys = Cluster();
        var slots = new HashSet<int>();
        for (int i = 0; slots.Count < SlotIndex.Count; i++)
        {
            byte[] key = Encoding.ASCII.GetBytes("key" + i);
            if (!slots.Add(SlotIndex.Of(key).Value)) continue;
            keys.Set("key" + i, "v");
            EntryRef found = keys.Db.Find(key);
            Assert.Equal((true, SlotIndex.Of(key).Value), (found.Found, found.Slot));
            Assert.Equal(found.Entry.Block, Structures.NativeTable.BlockAt(found.Place));
        }

        Assert.False(keys.Db.Find("none"u8).Found);
        Assert.Throws<InvariantFailedException>(static () => new EntryRef((nint)1 << 48, 0));
    }

    [Fact]
    public void A_scan_of_slot_tables_tells_every_key_and_ends()
    {
        using TestKeyspace keys = Cluster();
        for (int i = 0; i < 20_000; i++) keys.Set("key" + i, "v");
        var told = new HashSet<string>();
        var buffer = new KeyBuffer();
        ulong cursor = 0;
        do
        {
            cursor = keys.Db.Scan(cursor, buffer);
            told.UnionWith(Texts(buffer));
            buffer.Clear();
        }
        while (cursor != 0);
        Assert.Equal(20_000, told.Count);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_cursor_that_nobody_gave_out_does_no_harm(bool cluster)
    {
        using TestKeyspace keys = cluster ? Cluster() : Standalone();
        for (int i = 0; i < 3000; i++) keys.Set("key" + i, "v");
        var dice = new SeededRandom(3);
        var buffer = new KeyBuffer();
        for (int i = 0; i < 1000; i++) keys.Db.Scan(dice.Next() >> dice.Below(64), buffer);
        for (int i = 0; i < buffer.Count; i++) Assert.StartsWith("key", Encoding.Latin1.GetString(buffer[i]));
    }

    [Fact]
    public void A_random_key_is_chosen_evenly_among_slots_of_different_size()
    {
        using TestKeyspace keys = Cluster();
        for (int i = 0; i < 900; i++) keys.Set($"{{big}}{i}", "v");
        for (int i = 0; i < 100; i++) keys.Set($"k{i}", "v");
        int big = Enumerable.Range(0, 10_000)
            .Count(_ => Encoding.Latin1.GetString(keys.Db.Random().Key).StartsWith("{big}", System.StringComparison.Ordinal));
        Assert.InRange(big, 8_800, 9_200);
    }

    [Fact]
    public void A_random_key_is_not_an_expired_one()
    {
        using TestKeyspace keys = Standalone();
        for (int i = 0; i < 100; i++) keys.Set($"k{i}", "v", Lifetime.Until(keys.After(1)));
        keys.Set("alive", "v");
        keys.Pass(10);
        for (int i = 0; i < 20; i++) Assert.Equal("alive", Encoding.Latin1.GetString(keys.Db.Random().Key));
        keys.Db.Delete("alive"u8);
        Assert.False(keys.Db.Random().Found);
        Assert.Equal(0, keys.Db.KeyCount);
    }

    [Fact]
    public void An_empty_cluster_takes_a_megabyte()
    {
        using TestKeyspace keys = Cluster();
        Assert.InRange(keys.All.UsedBytes, 0, 2 * SlotIndex.Count * 32 + 1024);
    }

    private static IEnumerable<string> Texts(KeyBuffer buffer) =>
        Enumerable.Range(0, buffer.Count).Select(i => Encoding.Latin1.GetString(buffer[i]));
}
