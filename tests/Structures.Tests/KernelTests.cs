using System;
using System.Linq;
using System.Numerics;
using Xunit;

namespace Hexad.Structures.Tests;

/// <summary>Each kernel, at each width that this processor has, gives the result of a plain loop.</summary>
public sealed class KernelTests
{
    private readonly Random _random = new(1);

    public static TheoryData<KernelWidth> Widths => [.. Enum.GetValues<KernelWidth>()];

    [Theory]
    [MemberData(nameof(Widths))]
    public void Bits_are_counted(KernelWidth width)
    {
        foreach (byte[] bytes in (byte[][])[Bytes(2600), [.. Enumerable.Repeat(byte.MaxValue, 2600)]])
        {
            long expected = 0;
            for (int length = 0; length < bytes.Length - 1; expected += BitOperations.PopCount(bytes[++length]))
                Assert.Equal(expected, BitKernels.Count(bytes.AsSpan(1, length), width));
        }
    }

    [Theory]
    [MemberData(nameof(Widths))]
    public void Registers_are_raised_and_packed(KernelWidth width)
    {
        foreach (int groups in Enumerable.Range(0, 40).Append(4096))
        {
            byte[] packed = Bytes(3 * groups), before = [.. Bytes(4 * groups).Select(static b => (byte)(b & 63))];
            byte[] plain = [.. before.Select((_, i) => (byte)Enumerable.Range(0, 6).Sum(bit => BitOf(packed, (6 * i) + bit) << bit))];
            byte[] raised = [.. before, 99], again = [.. new byte[packed.Length], 99];
            RegisterKernels.Raise(raised.AsSpan(0, before.Length), packed, width);
            Assert.Equal([.. before.Zip(plain, Math.Max), 99], raised);
            RegisterKernels.Pack(plain, again.AsSpan(0, packed.Length), width);
            Assert.Equal([.. packed, 99], again);
        }
    }

    [Theory]
    [InlineData(16_384, 1)]
    [InlineData(16_384, 20)]
    [InlineData(9_000, 64)]
    public void Registers_are_counted_by_value(int length, int values)
    {
        byte[] registers = [.. Bytes(length).Select(b => (byte)(b % values))];
        var counts = new int[64];
        RegisterKernels.Count(registers, counts);
        Assert.Equal(Enumerable.Range(0, 64).Select(value => registers.Count(register => register == value)), counts);
    }

    [Fact]
    public void Strings_of_any_lengths_are_combined_and_inverted()
    {
        for (int i = 0; i < 2000; i++)
        {
            byte[] left = Bytes(_random.Next(100)), right = Bytes(_random.Next(100));
            byte[] target = Bytes(Math.Max(left.Length, right.Length) + _random.Next(3));
            BitKernels.Combine<Without>(target, left, right);
            Assert.Equal(target.Select((_, at) => Without.Of(left.ElementAtOrDefault(at), right.ElementAtOrDefault(at))), target);
            byte[] expected = [.. target.Select((own, at) => Without.Of(right.ElementAtOrDefault(at), own))];
            BitKernels.Combine<Without>(target, right, target);
            Assert.Equal(expected, target);
            BitKernels.Invert(target, expected);
            Assert.Equal(expected.Select(static b => (byte)~b), target);
        }
    }

    [Fact]
    public void Rows_are_sorted_by_number_then_by_their_ties_and_otherwise_keep_their_order()
    {
        double[] special = [0, -0.0, double.PositiveInfinity, double.NegativeInfinity, double.Epsilon, -1, 1];
        var order = new RowOrder();
        foreach (int count in Enumerable.Range(0, 70).Concat([20_000, 1000, 5]))
        {
            double[] numbers = [.. Bytes(count).Select(b => b < 128 ? special[b % special.Length] : _random.NextDouble() - 0.5)];
            byte[] ties = [.. Bytes(count).Select(static b => (byte)(b % 3))];
            order.Reset(count);
            for (int row = 0; row < count; row++) order.Add(RowOrder.KeyOf(numbers[row]), row);
            order.Sort(new ByByte(ties));
            int[] rows = [.. Enumerable.Range(0, count)];
            Assert.Equal(rows.OrderBy(row => numbers[row]).ThenBy(row => ties[row]), rows.Select(rank => order[rank]));
        }
    }

    private static int BitOf(byte[] bytes, int bit) => (bytes[bit / 8] >> (bit % 8)) & 1;

    private byte[] Bytes(int count)
    {
        var bytes = new byte[count];
        _random.NextBytes(bytes);
        return bytes;
    }

    private readonly struct Without : IBitFold
    {
        public static byte Of(byte left, byte right) => (byte)(left & ~right);

        public static Vector<byte> Of(Vector<byte> left, Vector<byte> right) => left & ~right;
    }

    private readonly struct ByByte(byte[] bytes) : IRowTies
    {
        public bool IsBefore(int row, int other) => bytes[row] < bytes[other];
    }
}
