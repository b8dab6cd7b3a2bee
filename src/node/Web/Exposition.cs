using System;
using System.Collections.Generic;
using System.Globalization;
using System.Text;

namespace Hexad.Web;

/// <summary>
/// A page in the text format of Prometheus, which drops all metrics of a node for one bad line. So every line is written here, and no
/// input results in a bad one: names are made valid, label values are escaped, what is not a number is left out, and a series exists once.
/// </summary>
internal sealed class Exposition
{
    private const int MaxDigits = 100;

    private readonly Dictionary<string, Family> _families = [];

    // The names of all samples: a summary also has NAME_sum and NAME_count.
    private readonly HashSet<string> _names = [];

    /// <summary>Adds a sample of a gauge, or of a counter if the name ends in "_total".</summary>
    public void Add(string name, string value, params ReadOnlySpan<(string Name, string Value)> labels)
    {
        name = ValidName(name);
        Add(name, name.EndsWith("_total", StringComparison.Ordinal) ? "counter" : "gauge", "", value, labels);
    }

    /// <summary>Adds the samples of a summary.</summary>
    public void AddSummary(
        string name, (string Name, string Value) label, IEnumerable<KeyValuePair<string, string>> quantiles, string sum, string count)
    {
        name = ValidName(name);
        foreach ((string quantile, string value) in quantiles)
        {
            if (double.TryParse(quantile, NumberStyles.Float, CultureInfo.InvariantCulture, out double parsed) && double.IsFinite(parsed))
                Add(name, "summary", "", value, [label, ("quantile", quantile)]);
        }

        Add(name, "summary", "_sum", sum, [label]);
        Add(name, "summary", "_count", count, [label]);
    }

    /// <summary>Adds the samples of a histogram. Its buckets are cumulative, and lack the one without a bound.</summary>
    public void AddHistogram(
        string name, (string Name, string Value)[] labels, IEnumerable<(string Bound, string Count)> buckets, string sum, string count)
    {
        name = ValidName(name);
        foreach ((string bound, string within) in buckets) Add(name, "histogram", "_bucket", within, [.. labels, ("le", bound)]);
        Add(name, "histogram", "_bucket", count, [.. labels, ("le", "+Inf")]);
        Add(name, "histogram", "_sum", sum, labels);
        Add(name, "histogram", "_count", count, labels);
    }

    /// <inheritdoc/>
    public override string ToString()
    {
        var text = new StringBuilder();
        foreach ((string name, Family family) in _families)
        {
            if (family.Samples.Count > 0) text.Append("# TYPE ").Append(name).Append(' ').Append(family.Type).Append('\n');
            foreach ((string series, string value) in family.Samples) text.Append(series).Append(' ').Append(value).Append('\n');
        }

        return text.ToString();
    }

    // Of two samples of one series, the first one counts. Two replicas behind one address have the same labels, for example.
    private void Add(string name, string type, string suffix, string value, ReadOnlySpan<(string Name, string Value)> labels)
    {
        if (!IsNumber(value) || FamilyOf(name, type) is not { } family) return;
        (string text, string identity) = Labels(labels);
        if (family.Identities.Add(suffix + identity)) family.Samples.Add((name + suffix + text, value));
    }

    // Null if one of its names belongs to another family.
    private Family? FamilyOf(string name, string type)
    {
        if (_families.TryGetValue(name, out Family? family)) return family.Type == type ? family : null;
        string[] names = type switch
        {
            "summary" => [name, name + "_sum", name + "_count"],
            "histogram" => [name, name + "_sum", name + "_count", name + "_bucket"],
            _ => [name],
        };
        if (Array.Exists(names, _names.Contains)) return null;
        _families.Add(name, family = new Family(type));
        _names.UnionWith(names);
        return family;
    }

    // For Prometheus, the order of labels does not matter, and one with an empty value does not exist.
    private static (string Text, string Identity) Labels(ReadOnlySpan<(string Name, string Value)> labels)
    {
        if (labels.Length == 0) return ("", "");
        List<string> names = [], pairs = [];
        foreach ((string given, string value) in labels)
        {
            string name = ValidName(given.TrimStart('_'));
            if (names.Contains(name)) continue;
            names.Add(name);
            pairs.Add($"{name}=\"{Escaped(value)}\"");
        }

        List<string> counted = pairs.FindAll(static pair => pair.Length > pair.IndexOf('=', StringComparison.Ordinal) + "=\"\"".Length);
        counted.Sort(StringComparer.Ordinal);
        return ($"{{{string.Join(',', pairs)}}}", string.Concat(counted.ConvertAll(static pair => "," + pair)));
    }

    // As redis_exporter, every other character becomes "_".
    private static string ValidName(string name)
    {
        var valid = new StringBuilder(name.Length == 0 || char.IsAsciiDigit(name[0]) ? "_" : "");
        foreach (char c in name) valid.Append(char.IsAsciiLetterOrDigit(c) ? c : '_');
        return valid.ToString();
    }

    // Half a surrogate pair becomes U+FFFD here, before series are compared, and not when the page is encoded.
    private static string Escaped(string value)
    {
        var text = new StringBuilder();
        foreach (Rune rune in value.EnumerateRunes())
        {
            if (rune.Value is '\\' or '"') text.Append('\\');
            if (rune.Value == '\n') text.Append("\\n");
            else if (rune.IsBmp) text.Append((char)(rune.Value == 0 ? Rune.ReplacementChar.Value : rune.Value));
            else text.Append(rune.ToString());
        }

        return text.ToString();
    }

    // Decimal digits only: an id such as 12e999 is no number, and Prometheus could not read it as one.
    private static bool IsNumber(ReadOnlySpan<char> value)
    {
        if (value.StartsWith('-')) value = value[1..];
        int point = value.IndexOf('.');
        return point < 0 ? IsDigits(value) : IsDigits(value[..point]) && IsDigits(value[(point + 1)..]);
    }

    private static bool IsDigits(ReadOnlySpan<char> text) =>
        text.Length is > 0 and <= MaxDigits && !text.ContainsAnyExceptInRange('0', '9');

    private sealed record Family(string Type)
    {
        public HashSet<string> Identities { get; } = [];

        public List<(string Series, string Value)> Samples { get; } = [];
    }
}
