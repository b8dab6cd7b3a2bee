using Hexad.Memory;
using Xunit;
using static Hexad.Keyspace.Tests.TestKeyspace;

namespace Hexad.Keyspace.Tests;

/// <summary>The room that a string has beyond its length.</summary>
public sealed class SpareRoomTests
{
    [Theory]
    [InlineData(300, 4)]
    [InlineData(4000, 96)]
    [InlineData(100_000, 300)]
    [InlineData(512 * 1024, 8000)]
    public void A_string_grows_into_the_rest_of_its_block(int length, int more)
    {
        using TestKeyspace keys = Standalone();
        EntryRef entry = keys.Set("k", new string('a', length));
        long used = keys.All.UsedBytes;
        keys.Db.Append(ref entry, Bytes(new string('b', more)));
        Assert.Equal(used, keys.All.UsedBytes);
        Assert.Equal(new string('a', length) + new string('b', more), keys.Get("k"));
    }

    [Fact]
    public void Spare_room_is_at_most_one_part_in_64_beyond_the_size_class()
    {
        for (int bytes = 256; bytes < (1 << 20) + 100; bytes += bytes < 20_000 || bytes > 1_030_000 ? 1 : 97)
        {
            int room = SlabAllocator.RoomFor(bytes);
            long charge = SlabAllocator.ChargeOf((nuint)bytes);
            Assert.True(room >= bytes && SlabAllocator.ChargeOf((nuint)room) <= charge + (bytes / 64), $"{room} for {bytes}");
        }
    }
}
