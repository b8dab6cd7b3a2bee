using System;
using System.Globalization;

namespace Hexad.Client;

/// <summary>Durations and points in time as people type them.</summary>
public static class TimeText
{
    /// <summary>What <see cref="UnixMsOf"/> accepts, for messages.</summary>
    public const string Forms = "a date such as \"2026-03-01 14:03\", a time of today, a duration before now such as 15m, or a stamp";

    /// <summary>The milliseconds of 90s, 15m, 24h or 7d; null for other text.</summary>
    public static long? DurationMsOf(string text)
    {
        long unitMs = text is [.., var unit] ? unit switch { 's' => 1000, 'm' => 60_000, 'h' => 3_600_000, 'd' => 86_400_000, _ => 0 } : 0;
        return unitMs > 0 && int.TryParse(text.AsSpan(..^1), NumberStyles.None, CultureInfo.InvariantCulture, out int count) && count > 0
            ? count * unitMs
            : null;
    }

    /// <summary>A point in time, or null. One without a zone is local.</summary>
    public static long? UnixMsOf(string text)
    {
        if (DurationMsOf(text) is { } agoMs) return Math.Max(1, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() - agoMs);
        if (long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long stamp)) return stamp > 0 ? stamp : null;
        return DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeLocal, out DateTimeOffset time)
            && time > DateTimeOffset.UnixEpoch ? time.ToUnixTimeMilliseconds() : null;
    }

    /// <summary>The local time, with its zone.</summary>
    public static string Of(long unixMs) => unixMs > DateTimeOffset.MaxValue.AddDays(-1).ToUnixTimeMilliseconds() ? $"{unixMs}"
        : DateTimeOffset.FromUnixTimeMilliseconds(unixMs).ToLocalTime()
            .ToString("yyyy-MM-dd'T'HH:mm:ss.fffzzz", CultureInfo.InvariantCulture);
}
