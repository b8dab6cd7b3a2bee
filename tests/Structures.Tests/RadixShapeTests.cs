using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;
using Hexad.Memory;
using Xunit;

namespace Hexad.Structures.Tests;

/// <summary>The count that is kept with each change, against the nodes of a whole radix tree.</summary>
public sealed class RadixShapeTests
{
    [Fact]
    public void The_count_follows_ids_that_come_and_go_in_any_order()
    {
        using var memory = new SlabAllocator();
        var trees = new IdTrees(new CollectionMemory(memory));
        var random = new SeededRandom(1);
        for (int round = 0; round < 60; round++)
        {
            var index = new IdTree { ValueBytes = 8, Kind = StreamNodeKind.Plain };
            var keys = new List<byte[]>();
            int[] varied = [.. Enumerable.Range(0, 1 + random.Below(7)).Select(_ => random.Below(StreamId.Bytes))];
            for (int step = 0, count = 1; step < 200; step++)
            {
                var key = new byte[StreamId.Bytes];
                foreach (int at in varied) key[at] = (byte)(random.Below(3) - 1);
                if (step >= 120 && keys.Count > 0) key = keys[random.Below(keys.Count)];
                StreamId id = StreamId.ReadBigEndian(key);
                if (trees.Remove(ref index, id))
                {
                    count -= RadixShape.NodesOf(index, id);
                    keys.RemoveAll(other => other.SequenceEqual(key));
                }
                else
                {
                    count += RadixShape.NodesOf(index, id);
                    trees.Insert(ref index, id, out _);
                    keys.Add(key);
                }

                Assert.Equal(NodesOf(keys, 0), count);
            }
        }
    }

    /// <summary>The nodes of the radix tree for keys with the same bytes before a depth.</summary>
    internal static int NodesOf(List<byte[]> keys, int depth)
    {
        if (depth == StreamId.Bytes || keys.Count == 0) return 1;
        int common = keys.Min(key => key.AsSpan().CommonPrefixLength(keys[0]));
        return 1 + (common > depth ? NodesOf(keys, common) : keys.GroupBy(key => key[depth]).Sum(same => NodesOf([.. same], depth + 1)));
    }
}
