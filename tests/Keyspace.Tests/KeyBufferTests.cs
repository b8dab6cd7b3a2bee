using System;
using System.Linq;
using Xunit;

namespace Hexad.Keyspace.Tests;

public sealed class KeyBufferTests
{
    [Fact]
    public void Keys_that_fill_several_blocks_are_kept_and_not_copied_again()
    {
        int[] lengths = [0, 5, 9 << 20, 7 << 20, 3, 17 << 20, 0, 10 << 20, 1];
        byte[][] keys = [.. lengths.Select(static length => new byte[length])];
        var buffer = new KeyBuffer();
        long before = GC.GetAllocatedBytesForCurrentThread();
        for (int i = 0; i < keys.Length; i++)
        {
            keys[i].AsSpan().Fill((byte)i);
            buffer.Add(keys[i]);
        }

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 60 << 20);
        for (int i = 0; i < keys.Length; i++) Assert.True(buffer[i].SequenceEqual(keys[i]));
    }
}
