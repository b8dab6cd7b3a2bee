using System;
using System.Globalization;
using System.Linq;
using Hexad.Client;
using Hexad.Processes;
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
        "1772370180.25", "2026-03-01T13:03:00.2500001Z")]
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

    // Summer time that is negative or half an hour, a skipped day, and changes of the standard time.
    [Theory]
    [InlineData("Europe/Dublin", "2026-10-24")]
    [InlineData("Europe/Dublin", "2026-03-28")]
    [InlineData("Australia/Lord_Howe", "2026-04-03")]
    [InlineData("Pacific/Apia", "2011-12-29")]
    [InlineData("Asia/Almaty", "2024-02-28")]
    [InlineData("Europe/Berlin", "2026-10-24")]
    public void A_local_time_is_taken_if_the_C_library_prints_it_for_exactly_one_instant(string zone, string day)
    {
        Assert.SkipUnless(TimeZoneInfo.TryFindSystemTimeZoneById(zone, out TimeZoneInfo? rules), "This machine has no time zones");
        const int StepSeconds = 1800, DaySteps = 48;
        DateTimeOffset start = DateTimeOffset.Parse($"{day}Z", CultureInfo.InvariantCulture);
        long[] instants =
            [.. Enumerable.Range(-2 * DaySteps, 7 * DaySteps).Select(step => start.ToUnixTimeSeconds() + (step * StepSeconds))];
        var printed = instants.Zip(Shell.Run("/usr/bin/env", [$"TZ={zone}", "date", "-f", "-", "+%FT%T%:z"],
                string.Concat(instants.Select(static it => $"@{it}\n"))).Output.Split('\n'))
            .ToDictionary(static it => it.First, static it => DateTimeOffset.Parse(it.Second, CultureInfo.InvariantCulture));
        int refusedCount = 0;
        foreach (DateTime wall in Enumerable.Range(0, 3 * DaySteps).Select(step => start.DateTime.AddSeconds(step * StepSeconds)))
        {
            long? expected = instants.Where(it => printed[it].DateTime == wall).ToArray() is [var only] ? 1000 * only : null;
            Assert.Equal(expected, TimeText.UnixMsOf($"{wall:s}", start, rules));
            if (expected is null) refusedCount++;
        }

        Assert.NotEqual(0, refusedCount);
    }

    [Fact]
    public void In_an_unknown_zone_only_a_time_with_its_offset_is_taken()
    {
        Assert.All((string[])["2026-03-01 14:03", "2026-03-01", "14:03"], static text => Assert.Null(TimeText.UnixMsOf(text, Now, null)));
        Assert.All((string[])["2026-03-01 14:03 +01:00", "13:03 UTC", "1772370180", "10h27m"],
            static text => Assert.Equal(1772370180000, TimeText.UnixMsOf(text, Now, null)));
    }

    [Fact]
    public void A_printed_time_is_read_back() => Assert.Equal(1772370180123, TimeText.UnixMsOf(TimeText.Of(1772370180123)));
}
