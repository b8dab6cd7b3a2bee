using System;
using System.Globalization;
using Hexad.Client;
using Xunit;

namespace Hexad.Tools.Tests;

public sealed class TimeTextTests
{
    private static readonly DateTimeOffset Now = new(2026, 3, 1, 23, 30, 0, TimeSpan.Zero);

    // One hour ahead of UTC, and two from March 29 to October 25.
    private static readonly TimeZoneInfo Zone = TimeZoneInfo.CreateCustomTimeZone("test", TimeSpan.FromHours(1), "", "", "",
    [
        TimeZoneInfo.AdjustmentRule.CreateAdjustmentRule(DateTime.MinValue.Date, DateTime.MaxValue.Date, TimeSpan.FromHours(1),
            TimeZoneInfo.TransitionTime.CreateFixedDateRule(new DateTime(1, 1, 1, 2, 0, 0), 3, 29),
            TimeZoneInfo.TransitionTime.CreateFixedDateRule(new DateTime(1, 1, 1, 3, 0, 0), 10, 25)),
    ]);

    [Theory]
    [InlineData("03-01 13:03:00.000", "2026-03-01 14:03", "2026-03-01T14:03:00", "2026/3/1 14:03", " 2026-03-01  14:03\r\n",
        "\"2026-03-01 14:03\"", "2026-03-01\u00a014:03", "1 March 2026 14:03", "March 1, 2026 2:03 PM", "Mar 1, 2026, 2:03\u202fPM",
        "yesterday 14:03", "Yesterday at 2:03pm", "2026-03-01T13:03:00Z", "2026-03-01 13:03 UTC", "2026-03-01 13:03:00 utc",
        "2026-03-01T08:03:00-05:00", "2026-03-01 18:33 +0530", "2026-03-01 15:03+02", "2026-03-01 15:03 UTC+2", "13:03 UTC",
        "Sun Mar  1 13:03:00 UTC 2026", "Sun Mar 1 14:03:00 2026", "Sun, 01 Mar 2026 13:03:00 GMT", "Sun 2026-03-01 13:03:00 UTC",
        "Sun Mar 1 14:03:00 2026 +0100", "1772370180", "@1772370180", "1772370180000", "Sun Mar  1 01:03:00 PM UTC 2026")]
    [InlineData("03-01 13:03:00.250", "2026-03-01T14:03:00.250+01:00", "01 Mar 2026 14:03:00.250", "2026-03-01 14:03:00,250",
        "1772370180.25", "2026-03-01T13:03:00.250000123Z")]
    [InlineData("03-01 23:15:00.000", "15m", "15 min ago", "15 minutes ago", "-15m", "now-15m", "900s", "0:15", "today 00:15")]
    [InlineData("03-01 23:30:00.000", "now", "Now")]
    [InlineData("03-01 22:00:00.000", "1h30m", "1.5h", "1 hour 30 minutes ago", "yesterday 11pm")]
    [InlineData("06-30 22:00:00.000", "2026-07-01")]
    public void A_time_is_understood_as_people_and_programs_write_it(string utc, params string[] texts) => Assert.All(texts, text =>
        Assert.Equal(utc, DateTimeOffset.FromUnixTimeMilliseconds(TimeText.UnixMsOf(text, Now, Zone) ?? 0)
            .ToString("MM-dd HH:mm:ss.fff", CultureInfo.InvariantCulture)));

    [Fact]
    public void What_is_no_time_or_could_be_two_is_refused() => Assert.All((string[])
    [
        "", " ", "soon", "yesterday", "1403", "14.03", "20260301", "202603011403", "01/03/2026 14:03", "1.3.2026", "03-01 14:03", "March 1",
        "March 2026", "2026-03", "2026-02-30", "25:00", "2026-03-01 14:03 CST", "2026-03-01 14:03 +25", "2026-03-29 02:30",
        "2026-10-25 02:30", "1969-12-31", "0001-01-01", "0m", "15", "15ms", "3 months", "1M", "999999999w", "1772370180000000",
    ], static text => Assert.Null(TimeText.UnixMsOf(text, Now, Zone)));

    [Fact]
    public void A_printed_time_is_read_back() => Assert.Equal(1772370180123, TimeText.UnixMsOf(TimeText.Of(1772370180123)));
}
