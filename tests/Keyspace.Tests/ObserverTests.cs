using System.Collections.Generic;
using System.Text;
using Hexad.Core;
using Hexad.Structures;
using Xunit;
using static Hexad.Keyspace.Tests.TestKeyspace;

namespace Hexad.Keyspace.Tests;

public sealed class ObserverTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_shadow_equals_the_keys_while_slots_come_and_go_under_snapshots(ulong seed)
    {
        using TestKeyspace keys = Cluster();
        var (random, shadow) = (new SeededRandom(seed), new Shadow());
        keys.Db.Observe(shadow);
        for (int round = 0; round < 40; round++)
        {
            SnapshotWalk? walk = random.Below(100) < 20 ? keys.All.StartWalk() : null;
            for (int step = 0; step < 300; step++) Step(keys, random, shadow);
            walk?.Cancel();
            keys.FreeAll();
            SliceBudget budget = SliceBudget.Unlimited;
            Assert.True(shadow.CatchUp(ref budget) && !shadow.HasLeftovers);
            var actual = new Shadow();
            keys.Db.Visit(ref actual);
            Assert.Equal(actual.Values, shadow.Values);
        }
    }

    [Fact]
    public void An_observer_follows_a_swap_and_is_freed_after_a_flush()
    {
        using TestKeyspace keys = Standalone();
        var shadow = new Shadow();
        keys.Db.Observe(shadow);
        keys.All.Swap(0, 1);
        Assert.Null(keys.Db.ObserverOf<Shadow>());
        Store(keys.All[1], Bytes("k"), 1);
        Assert.Single(shadow.Values);
        keys.All[1].Flush(FreeMode.Now);
        Assert.False(shadow.IsOn(keys.All[1]));
        Assert.Empty(shadow.Values);
    }

    [Fact]
    public void Existing_keys_are_reported_in_slices_and_nothing_after_the_end()
    {
        using TestKeyspace keys = Standalone();
        for (int i = 0; i < 1000; i++) Store(keys.Db, Bytes($"k{i}"), i);
        var shadow = new Shadow();
        keys.Db.Observe(shadow);
        var budget = new SliceBudget(500);
        Assert.False(shadow.CatchUp(ref budget));
        Assert.InRange(shadow.Progress, 0.3, 0.6);
        budget = SliceBudget.Unlimited;
        Assert.True(shadow.CatchUp(ref budget));
        shadow.Stop();
        keys.Db.Delete(Bytes("k1"));
        Assert.Equal(1000, shadow.Values.Count);
    }

    private static void Step(TestKeyspace keys, SeededRandom random, Shadow shadow)
    {
        byte[] key = Name();
        EntryRef entry = keys.Db.Find(key);
        var budget = new SliceBudget(3);
        switch (random.Below(100))
        {
            case < 2: keys.Db.FlushSlot(SlotIndex.Of(key), FreeMode.Later); break;
            case < 4: keys.All.Incoming(0).MoveSlot(SlotIndex.Of(key), keys.Db); break;
            case < 8: keys.All.FreeSlice(ref budget); break;
            case < 12: shadow.CatchUp(ref budget); break;
            case < 16: keys.All.ActiveExpireSlice(ref budget); break;
            case < 20: keys.Pass(5); break;
            case < 25: keys.Db.SetString(key, "text"u8); break;
            case < 28: keys.All.Incoming(0).SetString(key, "text"u8); break;
            case < 32: keys.Db.Delete(key); break;
            case < 37 when entry.Found: keys.Db.Move(entry, keys.Db, Name()); break;
            case < 42 when entry.Found: keys.Db.Copy(entry, keys.Db, Name()); break;
            case < 52 when entry.Found: keys.Db.SetExpiry(ref entry, keys.After(random.Below(100))); break;
            case < 57 when entry.Found: keys.Db.Persist(ref entry); break;
            default: Store(random.Below(100) < 50 ? keys.Db : keys.All.Incoming(0), key, random.Below(1000)); break;
        }

        byte[] Name() => Bytes($"{{{random.Below(3)}}}{random.Below(40)}");
    }

    private static void Store(Database db, byte[] key, int value)
    {
        db.Delete(key);
        db.Create(key, Chain.Type, ObjectEncoding.Listpack, Blob.Of(db.Collections.Memory.Slabs, Bytes($"{value}")));
    }

    private sealed class Shadow() : KeyObserver(Chain.Type), IEntryVisitor
    {
        public Dictionary<string, string> Values { get; } = [];

        public bool Visit(EntryRef entry)
        {
            if (!entry.IsString) Changed(entry);
            return true;
        }

        protected internal override void Changed(EntryRef entry)
        {
            entry.TryGetExpiry(out UnixMs expiry);
            Values[Encoding.Latin1.GetString(entry.Key)] = $"{Encoding.Latin1.GetString(entry.Packed)} {expiry.Value}";
        }

        protected internal override void Removed(EntryRef entry) => Values.Remove(Encoding.Latin1.GetString(entry.Key));

        protected internal override bool FreeSlice(ref SliceBudget budget)
        {
            Values.Clear();
            return true;
        }
    }
}
