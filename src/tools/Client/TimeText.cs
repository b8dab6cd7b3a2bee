using System;
using System.Globalization;
using System.Linq;
using System.Text.RegularExpressions;

namespace Hexad.Client;

/// <summary>Durations and points in time as people type them. Text that could mean two times is refused.</summary>
public static partial class TimeText
{
    /// <summary>What <see cref="UnixMsOf(string)"/> accepts, for messages.</summary>
    public static string Forms => "a date such as \"2026-03-01 14:03\" with an optional zone such as +01:00 or UTC, a time of today, "
        + "a duration before now such as 15m, or a Unix time"
        + (PosixZone.UnknownName is { } name ? $". This machine has no rules for its time zone '{name}', so a time needs its offset" : "");

    private const long DayMs = 86_400_000, MaxDurationMs = 36_500 * DayMs;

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
    public static long? UnixMsOf(string text) => UnixMsOf(text, Ambient.Time.GetUtcNow(), PosixZone.OffsetAt);

    /// <summary>The same at a time and in a zone, which gives the offset at an instant if it knows that.</summary>
    public static long? UnixMsOf(string text, DateTimeOffset now, Func<DateTimeOffset, TimeSpan?> zone)
    {
        text = Spaces().Replace(text, " ").Trim(' ', '"', '\'', '\uFEFF');
        if (text.Equals("now", StringComparison.OrdinalIgnoreCase)) return now.ToUnixTimeMilliseconds();
        if (DurationMsOf(Ago().Replace(text, "")) is { } agoMs) return Math.Max(1, now.ToUnixTimeMilliseconds() - agoMs);
        if (UnixTime().Match(text) is { Success: true } number)
            return (long)(decimal.Parse(text.TrimStart('@'), CultureInfo.InvariantCulture) * (number.Groups["ms"].Success ? 1 : 1000));
        // The commands date and git print the year behind the time.
        text = YearLast().Replace(text, "${year} ${time}");
        TimeSpan? offset = null;
        if (Zone().Match(text) is { Success: true } named)
        {
            int minutes = 60 * CNumber.Int32($"0{named.Groups["hours"]}") + CNumber.Int32($"0{named.Groups["minutes"]}");
            offset = TimeSpan.FromMinutes(named.Groups["sign"].Value == "-" ? -minutes : minutes);
            text = text.Remove(named.Index, named.Length);
        }

        if (offset is not null) zone = _ => offset;
        if (zone(now) is not { } shift || WallTimeOf(text, now.UtcDateTime + shift) is not { Year: >= 1970 and < 9999 } time) return null;
        // When clocks change, a time does not exist, or exists twice. Only the offsets of the days around it can apply.
        var asUtc = new DateTimeOffset(time, TimeSpan.Zero);
        long[] instants = [.. Enumerable.Range(-1, 3).Select(days => zone(asUtc.AddDays(days))).OfType<TimeSpan>().Distinct()
            .Where(candidate => zone(asUtc - candidate) == candidate).Select(candidate => (asUtc - candidate).ToUnixTimeMilliseconds())];
        return instants is [> 0 and var unixMs] ? unixMs : null;
    }

    /// <summary>The local time with its offset; in UTC if the local one is unknown or cannot be written.</summary>
    public static string Of(long unixMs)
    {
        if (unixMs > DateTimeOffset.MaxValue.AddDays(-1).ToUnixTimeMilliseconds()) return $"{unixMs}";
        var instant = DateTimeOffset.FromUnixTimeMilliseconds(unixMs);
        return instant.ToOffset(PosixZone.OffsetAt(instant) is { Seconds: 0, TotalHours: >= -14 and <= 14 } offset ? offset : TimeSpan.Zero)
            .ToString("yyyy-MM-dd'T'HH:mm:ss.fffzzz", CultureInfo.InvariantCulture);
    }

    private static DateTime? WallTimeOf(string text, DateTime today)
    {
        if (TimeOfDay().Match(text) is { Success: true } clock)
        {
            DateTime day = today.AddDays(clock.Groups["yesterday"].Success ? -1 : 0);
            text = string.Create(CultureInfo.InvariantCulture, $"{day:yyyy-MM-dd} {clock.Groups["time"]}");
        }

        return WholeDate().IsMatch(text) && DateTime.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.None, out DateTime time)
            && time.Kind == DateTimeKind.Unspecified ? time : null;
    }

    // Only in lower case: 1M is a month to some programs.
    [GeneratedRegex(@"^((?<count>[0-9]{1,9}(\.[0-9]+)?) ?(?<unit>s(ec(ond)?s?)?|m(in(ute)?s?)?|h((ou)?rs?)?|d(ays?)?|w(eeks?)?) ?)+$")]
    private static partial Regex Duration();

    [GeneratedRegex(@"\s+")]
    private static partial Regex Spaces();

    [GeneratedRegex("^(now)?-| ago$", RegexOptions.IgnoreCase)]
    private static partial Regex Ago();

    // Seconds or milliseconds. A shorter number may be a date, or a time of day.
    [GeneratedRegex(@"^@?((?<ms>[0-9]{13})|[0-9]{10}(\.[0-9]{1,9})?)$")]
    private static partial Regex UnixTime();

    [GeneratedRegex(@"(?<=[0-9]:[0-9.,]+( ?[ap]m)?) ?"
        + "(Z$|(UTC|GMT)?(?<sign>[-+])(?<hours>1[0-4]|0?[0-9])(:?(?<minutes>[0-5][0-9]))?|UTC|GMT)(?= |$)", RegexOptions.IgnoreCase)]
    private static partial Regex Zone();

    [GeneratedRegex("^((today|(?<yesterday>yesterday)),? (at )?)?(?<time>[0-9]{1,2}(:[0-9:.,]+( ?[ap]m)?| ?[ap]m))$",
        RegexOptions.IgnoreCase)]
    private static partial Regex TimeOfDay();

    [GeneratedRegex("(?<time>[0-9]+:[0-9:.]+( [A-Z]+)*) (?<year>[0-9]{4})(?= |$)")]
    private static partial Regex YearLast();

    // The year first, or the month as a word: 01/03/2026 is in January or in March.
    [GeneratedRegex(@"^([a-z]{3} )?[0-9]{4}[-/.][0-9]{1,2}[-/.][0-9]{1,2}(?![0-9])"
        + @"|(\b[0-9]{1,2}\.? [a-z]{3,}|[a-z]{3,} [0-9]{1,2}),? [0-9]{4}\b", RegexOptions.IgnoreCase)]
    private static partial Regex WholeDate();
}
