using System.Collections.Generic;
using System.Linq;
using Hexad.Persistence.Rdb;
using Hexad.Structures;
using Xunit;

namespace Hexad.Persistence.Tests;

/// <summary>A node stores a batch in one step, and short elements cost by their number.</summary>
public sealed class BatchSizeTests
{
    private const int Count = 60_000, MaxElements = 4096;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_batch_has_a_bounded_number_of_short_members_or_keys(bool isSet)
    {
        IEnumerable<byte[]> names = Enumerable.Range(0, Count).Select(static i => (byte[])[4, (byte)'m', 0, (byte)(i >> 8), (byte)i]);
        byte[] keys = isSet
            ? [2, 1, (byte)'k', 0x80, 0, 0, Count >> 8, Count & 255, .. names.SelectMany(static name => name)]
            : [.. names.SelectMany(static name => (byte[])[0, .. name, 0])];
        byte[] piece = [.. "REDIS0011"u8, .. keys, 255, .. new byte[8]];
        using var decoder = new RdbDecoder { MaxBatchElements = MaxElements };
        using var batch = new RdbBatch();
        List<int> sizes = [];
        for (RdbOutcome outcome = RdbOutcome.NeedMore; outcome == RdbOutcome.NeedMore; piece = [], batch.Clear())
        {
            outcome = decoder.Decode(piece, batch);
            sizes.Add(isSet ? MembersOf(batch) : batch.Count);
        }

        Assert.Equal(Count, sizes.Sum());
        Assert.InRange(sizes.Max(), MaxElements, 3 * MaxElements);
    }

    private static int MembersOf(RdbBatch batch)
    {
        int count = 0;
        foreach (RdbRecord record in batch)
        {
            for (var reader = new ElementReader(record.Value); !reader.IsAtEnd; reader.Bytes()) count++;
        }

        return count;
    }
}
