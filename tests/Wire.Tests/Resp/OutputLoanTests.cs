using System;
using System.Collections.Generic;
using System.Linq;

using Xunit;

namespace Hexad.Wire.Tests.Resp;

/// <summary>Output that another thread is sending stays as it is, whatever happens to its queue.</summary>
public sealed class OutputLoanTests : IDisposable
{
    private readonly SegmentPool _pool = new();

    public void Dispose() => _pool.Dispose();

    [Fact]
    public void Only_released_bytes_are_lent_each_once_and_they_count_until_they_are_sent()
    {
        byte[] data = [.. Enumerable.Range(0, 100_000).Select(static i => (byte)(i % 251))];
        var queue = new OutputQueue(_pool, isHeld: true);
        queue.Write(data);
        queue.Release(90_000);
        var loans = new List<(Segment Segment, byte[] Bytes)>();
        while (queue.TryLend(10_000, out Segment? segment, out ReadOnlySpan<byte> bytes)) loans.Add((segment, bytes.ToArray()));
        Assert.Equal(data[..90_000], loans.SelectMany(static loan => loan.Bytes));
        Assert.Equal((100_000L, 90_000, loans.Count), (queue.Length, queue.LentBytes, queue.LoanCount));

        foreach ((Segment segment, byte[] bytes) in loans) queue.EndLoan(segment, bytes.Length, bytes.Length);
        Assert.Equal(data[90_000..], queue.ToArray());
    }

    [Fact]
    public void What_a_loan_has_not_sent_remains()
    {
        var queue = new OutputQueue(_pool);
        queue.Write("abcdef"u8);
        Assert.True(queue.TryLend(4, out Segment? first, out _));
        Assert.True(queue.TryLend(4, out Segment? second, out _));
        queue.EndLoan(first, 4, sent: 3);
        queue.EndLoan(second, 2, sent: 0);
        Assert.Equal(("def", 0), (System.Text.Encoding.ASCII.GetString(queue.ToArray()), queue.LentBytes));
    }

    [Fact]
    public void A_queue_begins_with_a_tiny_segment_only_after_a_short_reply()
    {
        var queue = new OutputQueue(_pool);
        var capacities = new List<long>();
        foreach (int length in (int[])[5, 5, 600, 600, 5, 5])
        {
            for (int i = 0; i < length; i++) queue.Write("x"u8);
            capacities.Add(queue.Capacity);
            var loans = new List<(Segment Segment, int Length)>();
            while (queue.TryLend(1000, out Segment? segment, out ReadOnlySpan<byte> bytes)) loans.Add((segment, bytes.Length));
            foreach ((Segment segment, int lent) in loans) queue.EndLoan(segment, lent, lent);
        }

        Assert.Equal([16_384, 512, 512 + 16_384, 16_384, 16_384, 512], capacities);
    }

    [Theory]
    [InlineData("clear")]
    [InlineData("close")]
    [InlineData("cut")]
    [InlineData("take back")]
    public void Lent_bytes_are_not_overwritten_by_their_queue_or_another(string change)
    {
        OutputQueue queue = new(_pool, isHeld: true), other = new(_pool);
        queue.Write("sent|held"u8);
        queue.Release(5);
        Assert.True(queue.TryLend(100, out Segment? segment, out ReadOnlySpan<byte> lent));
        if (change == "clear") queue.Clear();
        else if (change == "close") queue.Close();
        else if (change == "cut") _pool.MayGrow = static _ => false;
        else queue.TakeBack(5, static _ => { });
        foreach (OutputQueue writer in (OutputQueue[])[queue, other])
        {
            for (int i = 0; i < 100; i++)
            {
                writer.Reserve(1000).Fill((byte)'x');
                writer.Advance(1000);
            }
        }

        Assert.Equal("sent|"u8, lent);
        queue.Close();
        other.Close();
        Assert.Equal(segment.Length, _pool.RentedBytes);
        queue.EndLoan(segment, 5, 5);
        Assert.Equal(0, _pool.RentedBytes);
    }
}
