using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Core;
using Hexad.Wire.Resp;
using Xunit;

namespace Hexad.Wire.Tests;

/// <summary>Held output is taken back, and its replies are counted.</summary>
public sealed class TakeBackTests
{
    private static readonly (string Frame, int Replies)[] Frames =
    [
        ("+OK\r\n", 1), ("-ERR an error that is longer than the part of a line that is kept\r\n", 1), (":3\r\n", 1), ("$-1\r\n", 1),
        ("*-1\r\n", 1), ("*0\r\n", 1), ("_\r\n", 1), ("$0\r\n\r\n", 1), ("$9\r\n*2\r\n+a\r\n\n\r\n", 1), ("=5\r\ntxt:a\r\n", 1),
        ("*2\r\n*1\r\n:1\r\n%1\r\n+k\r\n~1\r\n,1.5\r\n", 1), ("|1\r\n+a\r\n+b\r\n:1\r\n", 1), (">2\r\n$10\r\ninvalidate\r\n_\r\n", 0),
        ("*3\r\n$7\r\nmessage\r\n$1\r\nc\r\n$0\r\n\r\n", 0), ("*3\r\n$9\r\nsubscribe\r\n$1\r\nc\r\n:1\r\n", 1),
    ];

    [Fact]
    public void Replies_are_counted_however_the_output_is_cut()
    {
        var random = new SeededRandom(1);
        for (int round = 0; round < 500; round++)
        {
            var drawn = Enumerable.Range(0, random.Below(20)).Select(_ => Frames[random.Below(Frames.Length)]).ToList();
            var counter = new ReplyCounter(hasMessages: true);
            foreach (byte[] part in Encoding.ASCII.GetBytes(string.Concat(drawn.Select(one => one.Frame))).Chunk(1 + random.Below(40)))
                counter.Add(part);
            Assert.Equal(drawn.Sum(one => one.Replies), counter.Count);
        }
    }

    [Fact]
    public void A_queue_keeps_what_is_before_the_position_and_hands_over_the_rest()
    {
        var random = new SeededRandom(2);
        using var pool = new SegmentPool();
        for (int round = 0; round < 200; round++)
        {
            var queue = new OutputQueue(pool);
            byte[] bytes = [.. Enumerable.Range(0, random.Below(60_000)).Select(i => (byte)(i % 251))];
            queue.Write(bytes);
            int sent = random.Below(bytes.Length + 1);
            int position = round % 3 == 0 ? sent : sent + random.Below(bytes.Length - sent + 1);
            queue.Consume(sent);
            var taken = new List<byte>();
            queue.TakeBack(position, part => taken.AddRange(part));
            queue.Write("end"u8);
            Assert.True(bytes.AsSpan(position).SequenceEqual([.. taken]));
            Assert.True(queue.ToArray().AsSpan().SequenceEqual([.. bytes[sent..position], .. "end"u8]));
            queue.Clear();
            Assert.Equal(0, pool.RentedBytes);
        }
    }
}
