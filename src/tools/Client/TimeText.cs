using System;
using System.Globalization;
using System.IO;
using System.Linq;
using System.Text.RegularExpressions;

namespace Hexad.Client;

/// <summary>Durations and points in time as people type them. Text that could mean two times is refused.</summary>
public static partial class TimeText
{
    private const long DayMs = 86_400_000, MaxDurationMs = 36_500 * DayMs;
    private const string AnyDay = "2000-01-01 ";
    private const DateTimeStyles Styles = DateTimeStyles.AllowInnerWhite | DateTimeStyles.AssumeUniversal;

    // ISO 8601, the logs of Redis and systemd, HTTP, date and git. None has only numbers before the year: 01/03 is in January or in March.
    private static readonly string[] Layouts =
    [
        "yyyy-M-d'T'{0}{1}", "yyyy-M-d {0}{1}", "yyyy/M/d {0}{1}", "d MMM yyyy {0}{1}", "d MMMM yyyy {0}{1}", "MMM d, yyyy, {0}{1}",
        "MMMM d, yyyy {0}{1}", "ddd yyyy-M-d {0}{1}", "ddd, d MMM yyyy {0}{1}", "ddd MMM d {0}{1} yyyy", "ddd MMM d {0} yyyy{1}",
    ];

    private static readonly string[] Clocks = ["H:mm:ss.FFFFFFF", "H:mm", "H:mm:ss,fff", "h:mm:ss tt", "h:mm tt", "h tt"];
    private static readonly string[] LocalFormats = [.. FormatsWith(""), "yyyy-M-d"];
    private static readonly string[] ZonedFormats = FormatsWith("zzz", "z", "'Z'", "'UTC'", "'GMT'", "'UTC'zzz", "'UTC'z");

    /// <summary>What <see cref="UnixMsOf(string)"/> accepts, for messages.</summary>
    public static string Forms => "a date such as \"2026-03-01 14:03\" with an optional zone such as +01:00 or UTC, a time of today, "
        + "a duration before now such as 15m, or a Unix time. "
        + (UnknownZone is { } name ? $"This machine has no rules for its time zone '{name}', so a time needs its offset"
            : "A time that a change of the clocks repeats or skips needs its offset");

    // .NET takes a name without a file, and a POSIX rule such as CET-1CEST, for UTC. A restore would then be hours off.
    private static string? UnknownZone =>
        Environment.GetEnvironmentVariable("TZ")?.TrimStart(':') is { } name and not ("" or "UTC" or "UTC0" or "GMT" or "Etc/UTC")
        && TimeZoneInfo.Local.Id == TimeZoneInfo.Utc.Id && !(Path.IsPathRooted(name) && File.Exists(name)) ? name : null;

    /// <summary>The milliseconds of 90s, 15m, 1h30m, 7d or "2 weeks"; null for other text.</summary>
    public static long? DurationMsOf(string text)
    {
        if (Duration().Match(text.Trim()) is not { Success: true } match) return null;
        double ms = match.Groups["count"].Captures.Zip(match.Groups["unit"].Captures).Sum(static part =>
            double.Parse(part.First.Value, CultureInfo.InvariantCulture) * part.Second.Value[0] switch
            {
                's' => 1000,
                'm' => 60_000,
                'h' => 3_600_000,
                'd' => DayMs,
                _ => 7 * DayMs,
            });
        return ms is >= 1 and <= MaxDurationMs ? (long)ms : null;
    }

    /// <summary>A point in time, or null. One without a zone is local.</summary>
    public static long? UnixMsOf(string text) => UnixMsOf(text, Ambient.Time.GetUtcNow(), UnknownZone is null ? TimeZoneInfo.Local : null);

    /// <summary>The same at a time and in a zone, which is null if it is unknown.</summary>
    public static long? UnixMsOf(string text, DateTimeOffset now, TimeZoneInfo? zone)
    {
        text = string.Join(' ', text.Split(default(char[]), StringSplitOptions.RemoveEmptyEntries)).Trim(' ', '"', '\'', '\uFEFF');
        if (text.Equals("now", StringComparison.OrdinalIgnoreCase)) return now.ToUnixTimeMilliseconds();
        string duration = text.EndsWith(" ago", StringComparison.OrdinalIgnoreCase) ? text[..^4] : After(text, "now-", "-") ?? text;
        if (DurationMsOf(duration) is { } agoMs) return Math.Max(1, now.ToUnixTimeMilliseconds() - agoMs);
        // Seconds or milliseconds. A shorter number may be a date, or a time of day.
        if (decimal.TryParse(After(text, "@") ?? text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out decimal number))
            return number is >= 1e9m and < 1e10m ? (long)(number * 1000) : number is >= 1e12m and < 1e13m ? (long)number : null;
        if (Parse(text) is var (date, offsetOfDate)) return InstantOf(date, offsetOfDate, zone);

        string? ofYesterday = After(text, "yesterday at ", "yesterday ");
        string clock = ofYesterday ?? After(text, "today at ", "today ") ?? text;
        if (clock.Length == 0 || Parse(AnyDay + clock) is not var (time, offset)) return null;
        if ((offset ?? zone?.GetUtcOffset(now)) is not { } shift) return null;
        return InstantOf(now.ToOffset(shift).Date.AddDays(ofYesterday is null ? 0 : -1) + time.TimeOfDay, offset, zone);
    }

    /// <summary>The local time with its offset; in UTC if the local zone is unknown.</summary>
    public static string Of(long unixMs) => unixMs > DateTimeOffset.MaxValue.AddDays(-1).ToUnixTimeMilliseconds() ? $"{unixMs}"
        : DateTimeOffset.FromUnixTimeMilliseconds(unixMs).ToLocalTime()
            .ToString("yyyy-MM-dd'T'HH:mm:ss.fffzzz", CultureInfo.InvariantCulture);

    private static string[] FormatsWith(params string[] zones) =>
    [
        .. from layout in Layouts
           from clock in Clocks
           from zone in zones
           select string.Format(CultureInfo.InvariantCulture, layout, clock, zone),
    ];

    private static string? After(string text, params string[] prefixes) =>
        Array.Find(prefixes, prefix => text.StartsWith(prefix, StringComparison.OrdinalIgnoreCase)) is { } found
            ? text[found.Length..] : null;

    private static (DateTime Wall, TimeSpan? Offset)? Parse(string text)
    {
        text = text.ToUpperInvariant();
        return DateTimeOffset.TryParseExact(text, ZonedFormats, CultureInfo.InvariantCulture, Styles, out DateTimeOffset time)
            ? (time.DateTime, time.Offset)
            : DateTimeOffset.TryParseExact(text, LocalFormats, CultureInfo.InvariantCulture, Styles, out time)
                ? (time.DateTime, null) : null;
    }

    // When clocks change, a local time does not exist, or exists twice. IsAmbiguousTime misses changes of the standard time.
    private static long? InstantOf(DateTime wall, TimeSpan? offset, TimeZoneInfo? zone)
    {
        if (wall.Year is < 1970 or >= 9999) return null;
        var asUtc = new DateTimeOffset(wall, TimeSpan.Zero);
        TimeSpan[] offsets = offset is { } given ? [given] : zone is null ? []
            : [.. Enumerable.Range(-1, 3).Select(days => zone.GetUtcOffset(asUtc.AddDays(days))).Distinct()
                .Where(candidate => zone.GetUtcOffset(asUtc - candidate) == candidate)];
        return offsets is [var only] && (asUtc - only).ToUnixTimeMilliseconds() is > 0 and var unixMs ? unixMs : null;
    }

    // Only in lower case: 1M is a month to some programs.
    [GeneratedRegex(@"^((?<count>[0-9]{1,9}(\.[0-9]+)?) ?(?<unit>s(ec(ond)?s?)?|m(in(ute)?s?)?|h((ou)?rs?)?|d(ays?)?|w(eeks?)?) ?)+$")]
    private static partial Regex Duration();
}
