using Hexad.Core;
using Hexad.Structures;
using Xunit;
using static Hexad.Keyspace.Tests.TestKeyspace;

namespace Hexad.Keyspace.Tests;

public sealed class ConflictCountTests
{
    private const string First = "hexad-conflict:0123456789ab:{a}", Second = "hexad-conflict:0123456789ab:{b}:{b}c";

    [Theory, InlineData(false), InlineData(true)]
    public void A_copy_counts_for_as_long_as_its_key_exists(bool hasSlots)
    {
        using var keys = new TestKeyspace(new KeyspaceSettings(2, hasSlots));
        foreach (string key in (string[])[First, First, Second, "hexad-conflict:0123456789ab-put-back:{a}", "hash"]) keys.Set(key, "v");
        AssertCounts(keys, 2, 0);
        keys.Db.Copy(keys.Db.Find(Bytes(First)), keys.All[1], Bytes(First));
        AssertCounts(keys, 2, 1);
        keys.Db.Move(keys.Db.Find(Bytes(First)), keys.Db, "a"u8);
        AssertCounts(keys, 1, 1);
        keys.Db.Delete(Bytes(Second));
        AssertCounts(keys, 0, 1);
        keys.All.Swap(0, 1);
        AssertCounts(keys, 1, 0);
        keys.Db.Flush(FreeMode.Later);
        AssertCounts(keys, 0, 0);

        EntryRef entry = keys.Set(First, "v");
        keys.Db.SetExpiry(ref entry, keys.After(10));
        AssertCounts(keys, 1, 0);
        keys.Pass(5000);
        SliceBudget budget = SliceBudget.Unlimited;
        keys.All.ActiveExpireSlice(ref budget);
        AssertCounts(keys, 0, 0);
    }

    [Fact]
    public void Copies_come_and_go_with_their_slot()
    {
        using var keys = new TestKeyspace(new KeyspaceSettings(2, true));
        var slot = SlotIndex.Of("a"u8);
        keys.Set(Second, "v");
        keys.All.Incoming(0).SetString(Bytes(First), "v"u8);
        AssertCounts(keys, 1, 0);
        keys.All.Incoming(0).MoveSlot(slot, keys.Db);
        AssertCounts(keys, 2, 0);
        keys.Db.FlushSlot(slot, FreeMode.Later);
        AssertCounts(keys, 1, 0);
        keys.FreeAll();
        AssertCounts(keys, 1, 0);
    }

    private static void AssertCounts(TestKeyspace keys, long first, long second)
    {
        Assert.Equal((first, second), (keys.All[0].ConflictCount, keys.All[1].ConflictCount));
        keys.All.Validate();
    }
}
