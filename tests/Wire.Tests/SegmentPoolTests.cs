using System.Collections.Generic;
using System.Linq;
using Xunit;

namespace Hexad.Wire.Tests;

public sealed class SegmentPoolTests
{
    [Fact]
    public void Short_replies_to_thousands_of_clients_take_little_memory_and_can_grow()
    {
        using var pool = new SegmentPool();
        List<OutputQueue> queues = [.. Enumerable.Range(0, 5_000).Select(_ => new OutputQueue(pool))];
        foreach (OutputQueue queue in queues) queue.Write("+OK\r\n"u8);
        Assert.InRange(pool.RentedBytes, 1, 8 << 20);
        byte[] more = [.. Enumerable.Range(0, 40_000).Select(static i => (byte)i)];
        queues[^1].Write(more);
        byte[] all = [.. "+OK\r\n"u8, .. more];
        Assert.Equal(all, queues[^1].ToArray());
        foreach (OutputQueue queue in queues) queue.Consume(queue.Length);
        Assert.Equal(0, pool.RentedBytes);
    }
}
