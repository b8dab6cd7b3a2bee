using System;
using System.Collections.Generic;
using System.Globalization;

namespace Hexad.Options;

/// <summary>A rule of <see cref="CompactionPolicy"/>. The aggregator is an index of its list of names.</summary>
public readonly record struct PolicyRule(int Aggregator, long DurationMs, long RetentionMs, long AlignmentMs);

/// <summary>The option ts-compaction-policy: <c>aggregator:duration:retention[:alignment]</c>, separated by semicolons.</summary>
public sealed class CompactionPolicy : IOptionValue<CompactionPolicy>
{
    private const int MaxRules = 256;
    private const string Units = "msMhd";

    private static readonly string[] Names =
    [
        "", "min", "max", "sum", "avg", "count", "first", "last", "range", "std.p", "std.s", "var.p", "var.s", "twa", "countnan",
        "countall",
    ];

    private readonly string _text;

    private CompactionPolicy(string text, IReadOnlyList<PolicyRule> rules) => (_text, Rules) = (text, rules);

    /// <summary>The names of the aggregators, by the numbers that they have in files.</summary>
    public static ReadOnlySpan<string> Aggregators => Names;

    public IReadOnlyList<PolicyRule> Rules { get; }

    private static ReadOnlySpan<long> UnitsMs => [1, 1000, 60_000, 3_600_000, 86_400_000];

    public static string? TryParse(ReadOnlySpan<string> words, CompactionPolicy? old, OptionSource source, out CompactionPolicy value)
    {
        value = old ?? new CompactionPolicy("", []);
        if (words.Length > 1) return OptionErrors.WrongCount;
        string text = words.IsEmpty ? "" : words[0];
        List<PolicyRule> rules = [];
        foreach (string ruleText in text.Split(';', StringSplitOptions.RemoveEmptyEntries))
        {
            if (rules.Count == MaxRules) return $"a time series can have up to {MaxRules} rules";
            if (RuleOf(ruleText.Split(':')) is not { Aggregator: > 0, DurationMs: > 0, RetentionMs: >= 0, AlignmentMs: >= 0 } rule)
                return "each rule must be aggregator:duration:retention[:alignment], such as avg:1M:30d";
            rules.Add(rule);
        }

        value = new CompactionPolicy(text, rules);
        return null;
    }

    public string Format() => _text;

    public IEnumerable<string> FileLines() => [$"\"{_text}\""];

    private static PolicyRule? RuleOf(string[] fields) => fields.Length is not (3 or 4) ? null : new PolicyRule(
        Array.FindIndex(Names, name => name.Equals(fields[0], StringComparison.OrdinalIgnoreCase)),
        DurationOf(fields[1]), DurationOf(fields[2]), fields.Length == 4 ? DurationOf(fields[3]) : 0);

    // -1 if it is none.
    private static long DurationOf(string text)
    {
        if (text == "0") return 0;
        int unit = text.Length == 0 ? -1 : Units.IndexOf(text[^1], StringComparison.Ordinal);
        return unit >= 0 && long.TryParse(text.AsSpan(..^1), NumberStyles.None, CultureInfo.InvariantCulture, out long count)
            && count <= long.MaxValue / UnitsMs[unit] ? count * UnitsMs[unit] : -1;
    }
}
