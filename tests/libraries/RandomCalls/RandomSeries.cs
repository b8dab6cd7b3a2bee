using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;
using static System.FormattableString;

namespace Hexad.RandomCalls;

/// <summary>What an episode of calls on time series has.</summary>
[Flags]
public enum SeriesTraits
{
    None = 0,
    Rules = 1,
    Retention = 2,
    NaN = 4,
    Late = 8,
    Removal = 16,
    Twa = 32,
    All = 63,
}

/// <summary>Draws calls on the series s0, s1 and s2, and on d0 and d1, which are the destinations of s0 if there are rules.</summary>
public sealed class RandomSeries(SeededRandom random, SeriesTraits traits, string keyPrefix = "")
{
    private static readonly string[] Reducers =
        ["min", "max", "sum", "avg", "count", "range", "std.p", "std.s", "var.p", "var.s", "countnan", "countall"];

    private static readonly string[] Names = ["s0", "s1", "s2", "d0", "d1"];

    private long _now = random.Pick(0, 1000);

    public IEnumerable<string> Keys => Names.Select(name => keyPrefix + name);

    private string Source => keyPrefix + random.Pick("s0", "s0", "s1", "s2");

    private string Key => random.Percent(40) ? Source : keyPrefix + random.Pick(Names);

    private string Policy => random.Pick("BLOCK", "FIRST", "LAST", "MIN", "MAX", "SUM");

    private string Aggregator =>
        Has(SeriesTraits.Twa) && random.Percent(30) ? "twa" : random.Percent(25) ? random.Pick("first", "last") : random.Pick(Reducers);

    private string Aggregators => Aggregator + Maybe(20, $",{Aggregator}");

    private string Labels => $"LABELS all 1 {Maybe(80, $"g {random.Below(2)}")} {Maybe(50, $"h {random.Below(3)}")}";

    private string Filter =>
        random.Pick("all=1", "all=1", "g=0", "h=(0,2,5)") + Maybe(40, random.Pick(" h=", " g!=", " h!=1", " g!=(1,2)"));

    private string Shown => random.Pick("", "WITHLABELS", "SELECTED_LABELS h x");

    private long Past => Math.Max(0, _now + 3 - random.Below(random.Pick(10, 300, _now + 10)));

    private long Next => Has(SeriesTraits.Late) && random.Percent(20) ? Math.Min(_now, Past) : _now += random.Percent(3) ? 90 : 2;

    private string Value => Has(SeriesTraits.NaN) && random.Percent(10) ? "nan"
        : Invariant($"{(random.Percent(3) ? random.Fraction() : (random.Below(2000) - 300) / random.Pick(1.0, 100, 100))}");

    private string Rule => $"AGGREGATION {Aggregator} {random.Pick(1, 10, 50, 3000)} {random.Pick(0, 0, 7)}";

    /// <summary>The calls that create all series and rules.</summary>
    public IEnumerable<string[]> Setup()
    {
        foreach (string key in Keys)
        {
            bool isSource = key[^2] == 's';
            int retention = isSource && Has(SeriesTraits.Retention) ? random.Pick(0, 100, 2500) : 0;
            yield return Words($"TS.CREATE {key} RETENTION {retention} DUPLICATE_POLICY {Policy} {Maybe(20, "ENCODING UNCOMPRESSED")} "
                + $"{Maybe(isSource ? 30 : 0, "IGNORE 3 2")} {Labels}");
            if (!isSource && Has(SeriesTraits.Rules)) yield return Words($"TS.CREATERULE {keyPrefix}s0 {key} {Rule}");
        }
    }

    /// <summary>A call that changes the samples or the labels of a source.</summary>
    public string[] NextWrite() => Words(random.Below(20) switch
    {
        < 3 when Source is var key =>
            "TS.MADD " + Repeat(random.Pick(2, 30, 300), () => $"{(random.Percent(90) ? key : Source)} {Next} {Value}"),
        < 5 => $"{random.Pick("TS.INCRBY", "TS.DECRBY")} {Source} {random.Below(9)} TIMESTAMP {Next}",
        < 7 when Has(SeriesTraits.Removal) && Past is var first => $"TS.DEL {Source} {first} {first + random.Pick(0, 5, 70, 1500)}",
        7 => $"TS.ALTER {Source} {random.Pick(Labels, $"DUPLICATE_POLICY {Policy}")}",
        _ => $"TS.ADD {Source} {Next} {Value} {Maybe(20, $"ON_DUPLICATE {Policy}")}",
    });

    /// <summary>A call that changes which series and rules there are.</summary>
    public string[] NextChange() => Words(random.Below(10) switch
    {
        < 4 => $"TS.CREATERULE {Source} {Key} {Rule}",
        < 6 => $"TS.CREATE {Key} {Labels}",
        6 => $"TS.DELETERULE {Source} {Key}",
        7 => $"RENAME {Key} {Key}",
        8 => $"COPY {Key} {Key} REPLACE",
        _ => $"DEL {Key}",
    });

    public string[] NextRead() => Words(random.Below(14) switch
    {
        0 => $"TS.GET {Key} {Maybe(50, "LATEST")}",
        1 => $"TS.READ {Key} {random.Pick("-", "+", "$", $"{Past}")} MAX_COUNT {random.Pick(1, 100)}",
        2 => $"TS.QUERYINDEX {Filter}",
        3 => $"TS.QUERYLABELS {random.Pick("LABELS", "VALUES h")} {Maybe(70, $"FILTER {Filter}")}",
        4 => $"TS.MGET {Maybe(50, "LATEST")} {Shown} FILTER {Filter}",
        5 => $"TS.M{Maybe(40, "REV")}RANGE {Range(Aggregators)} {Maybe(30, "EXCLUDEEMPTY")} {Shown} FILTER {Filter}",
        6 => $"TS.M{Maybe(40, "REV")}RANGE {Range(Aggregator)} {Shown} FILTER {Filter} GROUPBY g REDUCE {random.Pick(Reducers)}",
        7 => $"TS.N{Maybe(40, "REV")}RANGE 2 {Key} {Key} {Range($"{Aggregators} {Aggregators}")}",
        _ => $"TS.{Maybe(40, "REV")}RANGE {Key} {Range(Aggregators)}",
    });

    private static string[] Words(string line) => line.Split(' ', StringSplitOptions.RemoveEmptyEntries);

    private static string Repeat(int count, Func<string> draw) => string.Join(' ', Enumerable.Range(0, count).Select(_ => draw()));

    private string Range(string aggregators)
    {
        long from = Past, span = random.Pick(0, 20, 300, 300, 6000, 6000);
        bool isWhole = random.Percent(15);
        string buckets = $"{Maybe(40, $"ALIGN {(isWhole ? "3" : random.Pick("start", "end", "7"))}")} AGGREGATION {aggregators} "
            + $"{(isWhole || span > 300 ? random.Pick(60, 2500, 9000) : random.Pick(1, 7, 60))} "
            + $"{Maybe(20, $"BUCKETTIMESTAMP {random.Pick("-", "~", "end")}")} {Maybe(35, "EMPTY")}";
        return $"{(isWhole ? "- +" : $"{from} {from + span}")} {Maybe(25, "LATEST")} "
            + $"{Maybe(8, "FILTER_BY_TS " + Repeat(12, () => $"{Past}"))} "
            + $"{Maybe(20, $"FILTER_BY_VALUE {random.Pick("0 9", "1600 1700", "-1e6 1e6")}")} "
            + $"{Maybe(30, $"COUNT {random.Pick(1, 4, 600)}")} {Maybe(75, buckets)}";
    }

    private bool Has(SeriesTraits trait) => (traits & trait) != 0;

    private string Maybe(int percent, string text) => random.Percent(percent) ? text : "";
}
