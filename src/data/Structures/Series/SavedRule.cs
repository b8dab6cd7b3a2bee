// A rule in files: destination, duration, alignment, aggregator, start of the open bucket, whether that has samples, and its state:
//
//   min, max, range       greatest, least                        first    value, whether there is none
//   sum, last, counts     the result so far                      avg      sum, count, whether the sum has become the mean
//   std, var              sum, sum of squares, count
//   twa                   area, timestamp and value of the last number, start and end of the bucket, first and last timestamp of the
//                         line, whether no number precedes the bucket, count, 0
using System;

namespace Hexad.Structures;

internal static class SavedRule
{
    /// <summary>The items of the state in a version of the format: d is a double, u an integer, s a string.</summary>
    public static string ItemsOf(Aggregator aggregator, int version) => aggregator switch
    {
        Aggregator.Min or Aggregator.Max or Aggregator.Range => version < 6 ? "dds" : "dd",
        Aggregator.Avg => version < 4 ? "dd" : "ddu",
        >= Aggregator.StdP and <= Aggregator.VarS => "ddu",
        Aggregator.Twa => "duduuuuuuu",
        Aggregator.First => version < 3 ? "d" : "du",
        _ => version is >= 3 and < 7 ? "du" : "d",
    };

    public static void Write(ModuleWriter to, in CompactionRule rule)
    {
        bool isFed = rule.Totals.Values.Feeds(rule.Aggregator);
        Totals totals = isFed ? rule.Totals : default;
        Moments values = totals.Values;
        to.String(rule.Destination);
        foreach (long number in (ReadOnlySpan<long>)[rule.Buckets.Duration, rule.Buckets.Alignment, (long)rule.Aggregator, rule.Open.Start])
            to.Unsigned((ulong)number);
        to.Unsigned(isFed ? 1UL : 0);
        Sample last = rule.Before ?? totals.Last;
        ReadOnlySpan<long> state = rule.Aggregator switch
        {
            Aggregator.Min or Aggregator.Max or Aggregator.Range =>
                [Bits(isFed ? values.Max : double.MinValue), Bits(isFed ? values.Min : double.MaxValue)],
            Aggregator.Avg => [Bits(values.Sum), Bits(values.Count), 0],
            >= Aggregator.StdP and <= Aggregator.VarS => [Bits(values.Sum), Bits(values.Squares), values.Count],
            Aggregator.Twa =>
            [
                Bits(totals.Area), last.Time, Bits(last.Value), rule.Open.Start, rule.Open.End, totals.First.Time, totals.Last.Time,
                rule.Before is null ? 1 : 0, values.Count, 0,
            ],
            Aggregator.First => [Bits(totals.First.Value), isFed ? 0 : 1],
            _ => [Bits(totals.ValueOf(rule.Aggregator))],
        };
        string items = ItemsOf(rule.Aggregator, SeriesReader.NewestVersion);
        for (int i = 0; i < state.Length; i++) to.Number(items[i] == 'd' ? ModuleTag.Double : ModuleTag.Unsigned, state[i]);
    }

    /// <summary>Restores the open bucket from the bits of its items. Those that an older version lacks are 0.</summary>
    public static void Restore(ref CompactionRule rule, long start, bool isFed, ReadOnlySpan<long> state)
    {
        if (start < 0) return;
        rule.Open = rule.Buckets.Around(start);
        double first = BitConverter.Int64BitsToDouble(state[0]), second = BitConverter.Int64BitsToDouble(state[1]);
        if (rule.Aggregator == Aggregator.Twa)
        {
            var last = new Sample(state[1], BitConverter.Int64BitsToDouble(state[2]));
            if (state[8] > 0)
                rule.Totals = new() { Values = new() { Count = state[8] }, Area = first, First = new(state[5], 0), Last = last };
            else if (state[7] == 0) rule.Before = last;
            return;
        }

        if (!isFed) return;
        rule.Totals.First = rule.Totals.Last = new Sample(start, first);
        rule.Totals.Values = rule.Aggregator switch
        {
            Aggregator.Min or Aggregator.Max or Aggregator.Range => new() { Count = 1, Max = first, Min = second },
            Aggregator.Avg => new() { Count = (long)second, Sum = state[2] == 0 ? first : first * second },
            >= Aggregator.StdP and <= Aggregator.VarS => new() { Count = state[2], Sum = first, Squares = second },
            Aggregator.Count or Aggregator.CountAll => new() { Count = (long)first },
            Aggregator.CountNaN => new() { NaNs = (long)first },
            _ => new() { Count = 1, Sum = first },
        };
        if (!rule.Totals.Values.Feeds(rule.Aggregator)) rule.Totals = default;
    }

    private static long Bits(double value) => BitConverter.DoubleToInt64Bits(value);
}
