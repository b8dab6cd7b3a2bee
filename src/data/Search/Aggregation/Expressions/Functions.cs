using System;
using System.Collections.Generic;
using Hexad.Commands;
using Hexad.Core;

namespace Hexad.Search.Aggregation;

/// <summary>A function with the least and the most arguments.</summary>
internal sealed record Function(int Min, int Max, Func<Expression[], Expression> Bind);

/// <summary>The functions of expressions. Lengths and offsets count bytes, and times are Unix timestamps in seconds.</summary>
internal static class Functions
{
    private const int MaxMatchedTerms = 100;

    private delegate Value Body(Row row, Value[] arguments);

    public static Function? Find(string name) => name switch
    {
        "abs" => OfNumber(Math.Abs),
        "ceil" => OfNumber(Math.Ceiling),
        "floor" => OfNumber(Math.Floor),
        "sqrt" => OfNumber(Math.Sqrt),
        "exp" => OfNumber(Math.Exp),
        "log" => OfNumber(Math.Log),
        "log2" => OfNumber(Math.Log2),
        "case" => new(3, 3, static a => row => a[0](row).IsTrue ? a[1](row) : a[2](row)),
        "exists" => Typed(name, 1, "?", static (_, a) => !a[0].IsAbsent),
        "to_str" => Typed(name, 1, "?", static (_, a) => Value.Of(a[0].ToText())),
        "to_number" => Typed(name, 1, "?", ToNumber),
        "lower" => Typed(name, 1, "?", static (_, a) => a[0].IsText ? Value.Of(CaseFolding.Fold(a[0].Text)) : Value.Null),
        "upper" => Typed(name, 1, "?", static (_, a) => a[0].IsText ? Upper(a[0].Text) : Value.Null),
        "strlen" => Typed(name, 1, "s", static (_, a) => a[0].Text.Length),
        "startswith" => Typed(name, 2, "ss", static (_, a) => a[0].Text.AsSpan().StartsWith(a[1].Text)),
        "contains" => Typed(name, 2, "ss", Occurrences),
        "substr" => Typed(name, 3, "snn", static (_, a) => Part(a[0].Text, (int)a[1].Number, (int)a[2].Number)),
        "split" => Typed(name, 1, "sss", Split),
        "format" => Typed(name, 1, "s", Format) with { Max = AggregateLimits.ExpressionParts },
        "matched_terms" => Typed(name, 0, "?", static (_, a) => FirstTerms(a)),
        "geodistance" => Typed(name, 2, "????", static (_, a) => Distance(a)),
        "timefmt" => Typed(name, 1, "?s", FormatTime),
        "parsetime" => Typed(name, 2, "ss", static (_, a) => TimeText.Parse(a[0].Text, a[1].Text) is { } seconds ? seconds : Value.Null),
        "minute" => OfTime(static time => TimeText.SecondsOf(time) / 60 * 60),
        "hour" => OfTime(static time => TimeText.SecondsOf(time) / 3600 * 3600),
        "day" => OfTime(static time => TimeText.SecondsOf(time.Date)),
        "month" => OfTime(static time => TimeText.SecondsOf(time.Date.AddDays(1 - time.Day))),
        "year" => OfTime(static time => time.Year),
        "monthofyear" => OfTime(static time => time.Month - 1),
        "dayofmonth" => OfTime(static time => time.Day),
        "dayofweek" => OfTime(static time => (int)time.DayOfWeek),
        "dayofyear" => OfTime(static time => time.DayOfYear - 1),
        _ => null,
    };

    // A letter for each argument: s for a string, n for a number.
    private static Function Typed(string name, int min, string types, Body body) => new(min, types.Length, arguments =>
    {
        var values = new Value[arguments.Length];
        return row =>
        {
            for (int i = 0; i < values.Length; i++)
            {
                values[i] = arguments[i](row);
                if (i < types.Length && (types[i], values[i].Kind) is ('s', not ValueKind.Text) or ('n', not ValueKind.Number))
                    return row.Fail(
                        $"Invalid type for argument {i} in function '{name}': expected a {(types[i] == 's' ? "string" : "number")}");
            }

            return row.Works(Value.BytesOf(values)) ? body(row, values) : Value.Null;
        };
    });

    private static Function OfNumber(Func<double, double> function) =>
        Typed("", 1, "?", (_, a) => a[0].TryNumber(out double number) ? function(number) : double.NaN);

    private static Function OfTime(Func<DateTime, long> function) => Typed("", 1, "?", (_, a) =>
        a[0].TryNumber(out double seconds) && seconds >= 0 && TimeText.TimeOf(seconds) is { } time ? function(time) : Value.Null);

    private static Value FormatTime(Row row, Value[] a) =>
        a[0].TryNumber(out double seconds) && TimeText.TimeOf(seconds) is { } time
            ? Value.Of(TimeText.Format(time, a.Length > 1 ? a[1].Text : "%FT%TZ"u8)).OrNull() : Value.Null;

    private static Value ToNumber(Row row, Value[] a) =>
        a[0].TryNumber(out double number) ? number : row.Fail($"to_number: cannot convert string '{ArgumentCursor.Shown(a[0].ToText())}'");

    private static Value Upper(byte[] text) => Value.Of(LosslessUtf8.GetBytes(LosslessUtf8.GetString(text).ToUpperInvariant()));

    // They may overlap. Each comparison counts as work, since there can be one at every position.
    private static Value Occurrences(Row row, Value[] a)
    {
        ReadOnlySpan<byte> rest = a[0].Text, sought = a[1].Text;
        if (sought.IsEmpty) return rest.Length + 1;
        int count = 0;
        while (rest.IndexOf(sought[..Math.Min(sought.Length, 32)]) is >= 0 and int at && row.Works(sought.Length))
        {
            if (rest[at..].StartsWith(sought)) count++;
            rest = rest[(at + 1)..];
        }

        return count;
    }

    private static Value Part(byte[] text, int offset, int length)
    {
        Span<byte> rest = text.AsSpan(Math.Clamp(offset < 0 ? text.Length + offset : offset, 0, text.Length));
        return Value.Of(rest[..Math.Clamp(length < 0 ? rest.Length + length : length, 0, rest.Length)].ToArray());
    }

    private static Value Split(Row row, Value[] a)
    {
        ReadOnlySpan<byte> text = a[0].Text, separators = a.Length > 1 ? a[1].Text : ","u8, blanks = a.Length > 2 ? a[2].Text : " "u8;
        if (Math.Max(separators.Length, blanks.Length) > byte.MaxValue) return row.Fail("split takes at most 255 separators and blanks");
        List<Value> items = [];
        foreach (Range range in text.SplitAny(separators))
        {
            if (!row.Works(2 * Value.OwnBytes + separators.Length)) break;
            if (text[range].Trim(blanks) is { IsEmpty: false } item) items.Add(Value.Of(item.ToArray()));
        }

        return Value.ListOf([.. items]);
    }

    private static Value Format(Row row, Value[] a)
    {
        List<byte> text = [];
        ReadOnlySpan<byte> rest = a[0].Text;
        for (int next = 1; rest.IndexOf((byte)'%') is >= 0 and int at; rest = rest[(at + 2)..])
        {
            text.AddRange(rest[..at]);
            if (at + 1 == rest.Length) return row.Fail("Bad format string!");
            if (rest[at + 1] == '%') text.Add((byte)'%');
            else if (next == a.Length) return row.Fail("Not enough arguments for format");
            else if (rest[at + 1] != 's') return row.Fail("Unknown format specifier passed");
            else text.AddRange(a[next++] is { IsAbsent: false } value ? value.ToText() : "(null)"u8);
        }

        return Value.Of([.. text, .. rest]);
    }

    private static Value FirstTerms(Value[] a)
    {
        int max = a.Length > 1 && a[1].TryNumber(out double given) && given is >= 1 and <= MaxMatchedTerms ? (int)given : MaxMatchedTerms;
        return a[0].IsList && a[0].IsTrue ? Value.ListOf(a[0].Items[..Math.Min(max, a[0].Items.Length)]) : Value.Null;
    }

    // Each of the two points is "longitude,latitude" or two numbers.
    private static double Distance(ReadOnlySpan<Value> a) =>
        TakePoint(ref a) is { } from && TakePoint(ref a) is { } to && a.IsEmpty
            ? Math.Round(GeoHash.Distance(from, to) * 100, MidpointRounding.AwayFromZero) / 100 : double.NaN;

    private static GeoPoint? TakePoint(ref ReadOnlySpan<Value> a)
    {
        if (a.Length > 1 && a[0].TryNumber(out double longitude) && a[1].TryNumber(out double latitude))
        {
            a = a[2..];
            return new(longitude, latitude);
        }

        if (a.IsEmpty || !a[0].IsText) return null;
        ReadOnlySpan<byte> text = a[0].Text;
        a = a[1..];
        return text.IndexOfAny(", "u8) is > 0 and int at && FloatText.TryParse(text[..at], out longitude)
            && FloatText.TryParse(text[at..].Trim(", "u8), out latitude) ? new(longitude, latitude) : null;
    }
}
