using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using System.Numerics;
using System.Text;
using Xunit;

namespace Hexad.Core.Tests;

/// <summary>The short ways for common numbers and short texts give the results of the general ways.</summary>
public sealed class FastPathTests
{
    private const int Count = 30_000;

    [Fact]
    public void The_shortest_digits_are_those_of_the_runtime() => AssertDigits(ExactDecimal.TryShortest, "R");

    [Fact]
    public void Seventeen_digits_are_those_of_the_runtime() => AssertDigits(ExactDecimal.TrySeventeen, "E16");

    [Fact]
    public void Fewer_digits_are_those_of_the_runtime()
    {
        int compared = 0;
        foreach ((int index, double value) in Doubles().Index())
        {
            int count = 1 + (index % 16);
            if (!ExactDecimal.TrySignificant(value, count, out ulong digits, out int scale)) continue;
            string[] parts = value.ToString($"E{count - 1}", CultureInfo.InvariantCulture).Split('E');
            string kept = parts[0].Replace(".", "").TrimEnd('0');
            Assert.Equal((value, ulong.Parse(kept), int.Parse(parts[1]) + 1 - kept.Length), (value, digits, scale));
            compared++;
        }

        Assert.InRange(compared, Count, int.MaxValue);
    }

    [Theory]
    [InlineData("1e")]
    [InlineData("1e+")]
    [InlineData("1e-1x")]
    [InlineData("1.5.e1")]
    [InlineData("-e1")]
    [InlineData("1e-99999999999")]
    public void A_broken_exponent_is_no_number(string text) => Assert.False(FloatText.TryParse(Encoding.ASCII.GetBytes(text), out _));

    [Fact]
    public void Fixed_places_are_those_of_the_runtime()
    {
        var text = new char[400];
        foreach ((int index, double value) in Doubles().Concat([0, -0.0, -1.5, 0.125, 0.995, 1e300, double.NaN]).Index())
        {
            int places = 1 + (index % 9);
            Assert.Equal(value.ToString($"F{places}", CultureInfo.InvariantCulture), new(text, 0, NumberText.Fixed(value, places, text)));
        }
    }

    [Fact]
    public void Decimals_are_parsed_as_the_runtime_does()
    {
        string[] halfway = ["9007199254740993", "9007199254740995", "4503599627370496.5", "4503599627370497.5", "4503599627370496.501"];
        IEnumerable<string> shortest = Doubles().Select(static value => value.ToString("R", CultureInfo.InvariantCulture));
        IEnumerable<string> scientific = Decimals().Select(static (text, i) => $"{text}{"eE"[i % 2]}{(i % 53) - 30:+0;-0;0}");
        string[] odd = ["-0", "0.000", "1.", "1.e1", "9999999999999999999"];
        foreach (string text in Decimals().Concat(halfway).Concat(shortest).Concat(scientific).Concat(odd))
        {
            Assert.True(FloatText.TryParse(Encoding.ASCII.GetBytes(text), out double value), text);
            long expected = BitConverter.DoubleToInt64Bits(double.Parse(text, CultureInfo.InvariantCulture));
            Assert.Equal((text, expected), (text, BitConverter.DoubleToInt64Bits(value)));
        }
    }

    [Fact]
    public void Extended_numbers_have_the_same_text_in_128_bits_as_in_any_number()
    {
        ExtendedFloat before = ExtendedFloat.Zero;
        foreach (string text in Decimals().Concat(["0.999999999999999999", "-0.000000000000000001", "0.000003814697265625"]))
        {
            Assert.True(ExtendedFloat.TryParse(Encoding.ASCII.GetBytes(text), out ExtendedFloat value));
            foreach (ExtendedFloat each in (ExtendedFloat[])[value, value.Plus(before)])
                Assert.Equal(each.ToLongText(), each.ToText(new byte[ExtendedFloat.RoomBytes]).ToArray());
            before = value;
        }
    }

    [Theory]
    [InlineData("0", 0L)]
    [InlineData("1.5", 1500L)]
    [InlineData("0.0001", 1L)]
    [InlineData("-0.0001", 0L)]
    [InlineData("-2.0005", -2000L)]
    [InlineData("9223372036854775", 9223372036854775000)]
    [InlineData("9223372036854776", null)]
    public void Seconds_are_rounded_up_to_milliseconds(string text, long? expected)
    {
        Assert.True(ExtendedFloat.TryParse(Encoding.ASCII.GetBytes(text), out ExtendedFloat seconds));
        Assert.Equal(expected, seconds.TryToMilliseconds(out long ms) ? ms : null);
    }

    [Fact]
    public void A_folded_checksum_is_that_of_one_byte_after_the_other()
    {
        var bytes = new byte[700];
        new Random(2).NextBytes(bytes);
        ulong expected = 77;
        for (int length = 0; length < bytes.Length; expected = Crc64.Continue(expected, [bytes[length++]]))
            Assert.Equal(expected, Crc64.Continue(77, bytes.AsSpan(0, length)));
    }

    [Fact]
    public void Short_bytes_are_copied_and_compared_at_each_length_and_position()
    {
        for (int length = 0; length < 70; length++)
        {
            byte[] source = [.. Enumerable.Range(1, length).Select(static i => (byte)i)], target = new byte[length + 2];
            ShortBytes.Copy(source, target.AsSpan(1));
            Assert.Equal([0, .. source, 0], target);
            Assert.True(ShortBytes.Equal(source, target.AsSpan(1, length)));
            Assert.False(ShortBytes.Equal(source, target.AsSpan(1)));
            for (int i = 0; i < length; target[++i] ^= 0x80)
            {
                target[i + 1] ^= 0x80;
                Assert.False(ShortBytes.Equal(source, target.AsSpan(1, length)));
            }
        }
    }

    private static void AssertDigits(TryDigits tryDigits, string format)
    {
        int compared = 0;
        foreach (double value in Doubles())
        {
            if (!tryDigits(value, out ulong digits, out int scale)) continue;
            Assert.Equal(value, double.Parse($"{digits}e{scale}", CultureInfo.InvariantCulture));

            // For a few powers of two, the shortest text of the runtime reads back as the double below. They need 17 digits.
            string text = value.ToString(format, CultureInfo.InvariantCulture);
            bool readsBack = double.Parse(text, CultureInfo.InvariantCulture) == value;
            if (!readsBack) Assert.True(double.IsPow2(value) && digits >= 10_000_000_000_000_000, text);
            if (!readsBack) continue;
            string[] parts = text.Split('E');
            string all = parts[0].Replace(".", ""), kept = all.TrimEnd('0');
            int before = parts[0].Split('.')[0].Length, exponent = parts.Length > 1 ? int.Parse(parts[1]) : 0;
            Assert.Equal((value, BigInteger.Parse(kept), exponent + before - kept.Length), (value, digits, scale));
            compared++;
        }

        Assert.InRange(compared, 2 * Count, int.MaxValue);
    }

    // Any bits; few bits, which lie halfway between decimals; short decimals; and powers, below which doubles or decimals are closer.
    private static IEnumerable<double> Doubles()
    {
        var random = new SeededRandom(3);
        for (int i = 0; i < Count; i++)
        {
            yield return Math.ScaleB(1 + random.Fraction(), random.Below(100) - 42);
            yield return Math.ScaleB((double)((random.Next() >> (11 + random.Below(53))) | 1), -random.Below(30));
            yield return (1 + random.Below(1_000_000)) / Math.Pow(10, random.Below(12));
        }

        for (int power = -45; power < 60; power++)
            foreach (double exact in (double[])[Math.ScaleB(1, power), double.Parse($"1e{power / 3}")])
                foreach (double value in (double[])[Math.BitDecrement(exact), exact, Math.BitIncrement(exact)]) yield return value;
    }

    private static IEnumerable<string> Decimals()
    {
        var random = new SeededRandom(4);
        for (int i = 0; i < Count; i++)
        {
            string digits = string.Concat(Enumerable.Range(0, 1 + random.Below(21)).Select(_ => random.Below(10)));
            yield return (i % 3 == 0 ? "-" : "") + digits.Insert(1 + random.Below(digits.Length), ".").TrimEnd('.');
        }
    }

    private delegate bool TryDigits(double value, out ulong digits, out int scale);
}
