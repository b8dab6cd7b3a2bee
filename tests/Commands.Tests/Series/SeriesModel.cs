using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using Row = (long Time, double[] Values);
using Stored = System.Collections.Generic.KeyValuePair<long, double>;

namespace Hexad.Commands.Tests;

/// <summary>
/// Time series as sorted lists, for the calls of RandomSeries. A destination is computed from its source whenever it is read. A reply is
/// the list of its texts and numbers, with "error" for an error.
/// </summary>
internal sealed class SeriesModel
{
    private readonly SortedDictionary<string, Series> _all = new(StringComparer.Ordinal);
    private string[] _call = [];

    public List<object> Run(string[] call) => (_call = call)[0][3..].Replace("REV", "", StringComparison.Ordinal) switch
    {
        "CREATE" => Define(_all[call[1]] = new Series()),
        "ALTER" => Define(_all[call[1]]),
        "CREATERULE" => Define(_all[call[2]], rule: call),
        "ADD" or "MADD" => [.. call[1..(call.Length - (call.Length - 1) % 3)].Chunk(3)
            .Select(sample => _all[sample[0]].Add(Long(sample[1]), Double(sample[2]), After("ON_DUPLICATE")))],
        "INCRBY" or "DECRBY" => [_all[call[1]].Increase(Long(call[4]), Double(call[2]) * (call[0] == "TS.INCRBY" ? 1 : -1))],
        "DEL" => [_all[call[1]].Remove(Long(call[2]), Long(call[3]))],
        "GET" => Flat(AsRows(SamplesOf(call[1]).TakeLast(1))),
        "READ" => Flat(AsRows(Read(SamplesOf(call[1]), call[2]).Take((int)Long(call[4])))),
        "RANGE" => Flat(Limited(RowsOf(call[1], 2))),
        "NRANGE" => Flat(Limited(Joined())),
        "QUERYINDEX" => [.. Matches()],
        "QUERYLABELS" => [.. Matches().SelectMany(key => _all[key].Labels).Where(label => call[1] == "LABELS" || label.Key == call[2])
            .Select(label => call[1] == "LABELS" ? label.Key : label.Value).Distinct().Order(StringComparer.Ordinal)],
        "MGET" => [.. Matches().SelectMany(key => Entry(key, _all[key].Labels, AsRows(SamplesOf(key).TakeLast(1))))],
        "MRANGE" when After("GROUPBY") is { } label => [.. Matches().Where(key => _all[key].Labels.ContainsKey(label))
            .GroupBy(key => _all[key].Labels[label]).OrderBy(static keys => keys.Key, StringComparer.Ordinal).SelectMany(Group)],
        "MRANGE" => [.. Matches().SelectMany(key => Entry(key, _all[key].Labels, Limited(RowsOf(key, 1))))],
        _ => throw new NotSupportedException(call[0]),
    };

    private static long Long(string? text) => long.Parse(text ?? "0", CultureInfo.InvariantCulture);

    private static double Double(string? text) => double.Parse(text ?? "0", CultureInfo.InvariantCulture);

    private static List<Row> AsRows(IEnumerable<Stored> samples) =>
        [.. samples.Select(static sample => (sample.Key, new[] { sample.Value }))];

    private static List<object> Flat(List<Row> rows) => [.. rows.SelectMany(static row => row.Values.Cast<object>().Prepend(row.Time))];

    private static IEnumerable<Stored> Read(List<Stored> all, string from) =>
        from switch { "-" => all, "+" => all.TakeLast(1), "$" => [], _ => all.Where(sample => sample.Key >= Long(from)) };

    private static long StartOf(long time, long duration, long alignment) => time - ((time - alignment) % duration + duration) % duration;

    private static double Reduce(string name, double[] all)
    {
        double[] numbers = Array.FindAll(all, static value => !double.IsNaN(value));
        double mean = numbers.Sum() / numbers.Length;
        return name switch
        {
            "sum" => numbers.Sum(),
            "count" => numbers.Length,
            "countall" => all.Length,
            "countnan" => all.Length - numbers.Length,
            _ when numbers.Length == 0 => double.NaN,
            "min" => numbers.Min(),
            "max" => numbers.Max(),
            "range" => numbers.Max() - numbers.Min(),
            "avg" => mean,
            "first" => numbers[0],
            "last" => numbers[^1],
            "var.p" or "var.s" => numbers.Sum(value => Math.Pow(value - mean, 2)) / Math.Max(1, numbers.Length - (name == "var.s" ? 1 : 0)),
            _ => Math.Sqrt(Reduce("var" + name[3..], numbers)),
        };
    }

    // The mean height of the line through the numbers, as far as it runs between two timestamps, step by step.
    private static double MeanHeight(long[] times, double[] values, long from, long to)
    {
        if (times.Length == 0 || to < times[0] || from > times[^1]) return double.NaN;
        (from, to) = (Math.Max(from, times[0]), Math.Min(to, times[^1]));
        double area = 0;
        for (long time = from; time < to; time++) area += (Height(time) + Height(time + 1)) / 2;
        return from == to ? Height(from) : area / (to - from);

        double Height(long time) => Array.BinarySearch(times, time) is var at && at >= 0 ? values[at]
            : double.Lerp(values[~at - 1], values[~at], (double)(time - times[~at - 1]) / (times[~at] - times[~at - 1]));
    }

    private static List<Row> Aggregate(List<Stored> all, (long From, long To) range, string[] names, long duration, long alignment,
        bool fills)
    {
        List<Stored> numbers = all.FindAll(static sample => !double.IsNaN(sample.Value));
        (long[] times, double[] values) = ([.. numbers.Select(static s => s.Key)], [.. numbers.Select(static s => s.Value)]);
        ILookup<long, double> buckets = all.Where(sample => sample.Key >= range.From && sample.Key <= range.To)
            .ToLookup(sample => StartOf(sample.Key, duration, alignment), static sample => sample.Value);
        List<long> starts = [.. buckets.Select(static bucket => bucket.Key)];
        foreach (long end in (long[])[range.From, range.To])
            if (fills && times.Length > 0 && times[0] < end && end < times[^1]) starts.Add(StartOf(end, duration, alignment));
        if (fills && starts.Count > 0 && starts.Min() is var first)
            starts = [.. Enumerable.Range(0, (int)((starts.Max() - first) / duration) + 1).Select(i => first + i * duration)];
        return [.. starts.Where(start => fills || names.Any(name => IsFed(name, start)))
            .Select(start => (Math.Max(0, start), Array.ConvertAll(names, name => ValueOf(name, start))))];

        bool IsFed(string name, long start) =>
            buckets[start].Any(value => name == "countall" || double.IsNaN(value) == (name == "countnan"));

        double ValueOf(string name, long start) => (name, IsFed(name, start), Math.Max(start, range.From)) switch
        {
            ("twa", false, var from) when times.Length == 0 || times[0] > from => double.NaN,
            ("twa", _, var from) => MeanHeight(times, values, from, Math.Min(start + duration, range.To)),
            ("last", false, var from) => Array.FindLastIndex(times, time => time < from) is >= 0 and var at ? values[at] : double.NaN,
            _ => Reduce(name, [.. buckets[start]]),
        };
    }

    private string? After(string keyword, int distance = 1) =>
        Array.IndexOf(_call, keyword) is >= 0 and var at ? _call[at + distance] : null;

    private IEnumerable<string> AllAfter(string keyword) => _call.SkipWhile(word => word != keyword).Skip(1);

    private List<object> Define(Series series, string[]? rule = null)
    {
        if (After("RETENTION") is { } retention) series.Retention = Long(retention);
        if (After("IGNORE") is { } time) series.Ignored = (Long(time), Double(After("IGNORE", 2)));
        if (_call.Contains("LABELS"))
            series.Labels = AllAfter("LABELS").Chunk(2).ToDictionary(static pair => pair[0], static pair => pair[1]);
        (series.Policy, series.Rule) = (After("DUPLICATE_POLICY") ?? series.Policy, rule);
        return ["OK"];
    }

    private List<Stored> SamplesOf(string key)
    {
        if (_all[key].Rule is not { } rule) return [.. _all[key].Samples];
        Series source = _all[rule[1]];
        long open = Math.Max(0, StartOf(source.Newest.Key, Long(rule[5]), Long(rule[6])));
        return [.. Aggregate([.. source.Samples], (0, long.MaxValue), [rule[4]], Long(rule[5]), Long(rule[6]), fills: false)
            .Where(row => row.Time < open || _call.Contains("LATEST")).Select(static row => new Stored(row.Time, row.Values[0]))];
    }

    private List<Row> RowsOf(string key, int first, int list = 1, int lists = 1)
    {
        (long from, long to) = _call[first] == "-" ? (0, long.MaxValue) : (Long(_call[first]), Long(_call[first + 1]));
        List<Stored> all = SamplesOf(key);
        long[] times = [.. AllAfter("FILTER_BY_TS").TakeWhile(static word => char.IsAsciiDigit(word[0])).Select(Long)];
        (double min, double max) = (Double(After("FILTER_BY_VALUE")), Double(After("FILTER_BY_VALUE", 2)));
        if (times.Length > 0) all = all.FindAll(sample => times.Contains(sample.Key));
        if (min < max) all = all.FindAll(sample => sample.Value >= min && sample.Value <= max);
        if (After("AGGREGATION", list) is not { } names) return AsRows(all.Where(sample => sample.Key >= from && sample.Key <= to));
        long duration = Long(After("AGGREGATION", lists + 1));
        long alignment = After("ALIGN") switch { "start" => from, "end" => to, var other => Long(other) };
        long offset = After("BUCKETTIMESTAMP") switch { "end" => duration, "~" => duration / 2, _ => 0 };
        return Aggregate(all, (from, to), names.Split(','), duration, alignment, _call.Contains("EMPTY"))
            .ConvertAll(row => (row.Time + offset, row.Values));
    }

    private List<Row> Limited(IEnumerable<Row> rows) => [.. rows
        .OrderBy(row => _call[0].Contains("REV", StringComparison.Ordinal) ? -row.Time : row.Time)
            .Take((int)Long(After("COUNT") ?? "999999"))];

    private IEnumerable<Row> Joined()
    {
        Dictionary<long, double[]>[] columns = [RowsOf(_call[2], 4, 1, 2).ToDictionary(), RowsOf(_call[3], 4, 2, 2).ToDictionary()];
        return columns[0].Keys.Union(columns[1].Keys).Select(time => (time, columns.SelectMany((column, i) =>
            column.GetValueOrDefault(time) ?? (After("AGGREGATION", 1 + i) ?? "").Split(',').Select(static _ => double.NaN)).ToArray()));
    }

    private IEnumerable<string> Matches() => _all.Keys.Where(key => _call.Select(static word => word.Split('=')).All(sides =>
        sides.Length == 1 || sides[0].EndsWith('!')
            != sides[1].Trim('(', ')').Split(',').Contains(_all[key].Labels.GetValueOrDefault(sides[0].TrimEnd('!'), ""))));

    private List<object> Group(IGrouping<string, string> keys)
    {
        string label = _call[^3], reducer = _call[^1];
        IEnumerable<Row> rows = keys.SelectMany(key => RowsOf(key, 1)).GroupBy(static row => row.Time, static row => row.Values[0])
            .Select(values =>
                (values.Key, new[] { reducer == "sum" && values.All(double.IsNaN) ? double.NaN : Reduce(reducer, [.. values]) }));
        Dictionary<string, string> labels =
            new() { [label] = keys.Key, ["__reducer__"] = reducer, ["__source__"] = string.Join(',', keys) };
        return Entry($"{label}={keys.Key}", labels, Limited(rows));
    }

    private List<object> Entry(string name, Dictionary<string, string> labels, List<Row> rows)
    {
        if (rows.Count == 0 && _call.Contains("EXCLUDEEMPTY")) return [];
        IEnumerable<string> shown =
            _call.Contains("WITHLABELS") ? labels.Keys : AllAfter("SELECTED_LABELS").TakeWhile(static word => word != "FILTER");
        return [name, .. shown.SelectMany(label => new[] { label, labels.GetValueOrDefault(label, "nil") }), .. Flat(rows)];
    }

    private sealed class Series
    {
        public readonly SortedList<long, double> Samples = [];
        public Dictionary<string, string> Labels = [];
        public string Policy = "BLOCK";
        public long Retention;
        public (long Time, double Change) Ignored;
        public string[]? Rule;

        public Stored Newest => Samples.Count == 0 ? default : new Stored(Samples.Keys[^1], Samples.Values[^1]);

        public object Add(long time, double value, string? policy)
        {
            policy ??= Policy;
            if (Retention > 0 && time < Newest.Key - Retention) return "error";
            if (policy == "LAST" && Samples.Count > 0 && time >= Newest.Key && time - Newest.Key <= Ignored.Time
                && Math.Abs(value - Newest.Value) <= Ignored.Change) return Newest.Key;
            if (Samples.TryGetValue(time, out double old))
            {
                if (policy == "BLOCK" || (policy is "MIN" or "MAX" or "SUM" && double.IsNaN(old) != double.IsNaN(value))) return "error";
                value = policy == "SUM" ? old + value : Reduce(policy.ToLowerInvariant(), [old, value]);
            }

            Samples[time] = value;
            while (Retention > 0 && Samples.Keys[0] < Newest.Key - Retention) Samples.RemoveAt(0);
            return time;
        }

        public object Increase(long time, double change) =>
            time < Newest.Key || double.IsNaN(Newest.Value) ? "error" : Add(time, Newest.Value + change, "LAST");

        public long Remove(long from, long to) => Samples.Keys.Where(time => time >= from && time <= to).ToList().Count(Samples.Remove);
    }
}
