using System;
using System.IO;

using Hexad.Host.Log;
using Hexad.Options;
using Hexad.Serving.Seam;

using Xunit;

using LogLevel = Hexad.Serving.Seam.LogLevel;

namespace Hexad.Host.Tests;

/// <summary>The log's format, which tools and test suites read, and its file.</summary>
public sealed class LogTests
{
    private static readonly DateTimeOffset Time = new(2026, 11, 22, 17, 5, 1, 23, TimeSpan.FromHours(2));

    [Theory]
    [InlineData(LogRole.Primary, LogLevel.Notice, "4711:M 22 Nov 2026 17:05:01.023 * Ready\n")]
    [InlineData(LogRole.Replica, LogLevel.Warning, "4711:S 22 Nov 2026 17:05:01.023 # Ready\n")]
    [InlineData(LogRole.Child, LogLevel.Verbose, "4711:C 22 Nov 2026 17:05:01.023 - Ready\n")]
    [InlineData(LogRole.Sentinel, LogLevel.Debug, "4711:X 22 Nov 2026 17:05:01.023 . Ready\n")]
    public void A_line_has_process_role_local_time_level_and_text(LogRole role, LogLevel level, string line) =>
        Assert.Equal(line, default(LogStyle).Line(4711, role, Time, level, "Ready"));

    [Theory]
    [InlineData(LogFormat.Logfmt, LogTimestampFormat.Legacy,
        "pid=4711 role=replica timestamp=\"22 Nov 2026 17:05:01.023\" level=notice message=\"a\\\"b\\\\c\\nd\\u0009\"\n")]
    [InlineData(LogFormat.Json, LogTimestampFormat.Iso8601, "{\"pid\":4711,\"role\":\"replica\"," +
        "\"timestamp\":\"2026-11-22T17:05:01.023+02:00\",\"level\":\"notice\",\"message\":\"a\\\"b\\\\c\\nd\\u0009\"}\n")]
    [InlineData(LogFormat.Legacy, LogTimestampFormat.Milliseconds, "4711:S 1795359901023 * a\"b\\c\nd\t\n")]
    public void Lines_can_have_other_formats(LogFormat format, LogTimestampFormat timestamps, string line) =>
        Assert.Equal(line, new LogStyle(format, timestamps).Line(4711, LogRole.Replica, Time, LogLevel.Notice, "a\"b\\c\nd\t"));

    [Fact]
    public void Long_texts_are_a_single_message_if_each_line_is_one()
    {
        string path = Path.GetTempFileName();
        using var log = new ServerLog { File = path, Style = () => new LogStyle(LogFormat.Json, LogTimestampFormat.Legacy) };
        log.WriteText("one\ntwo\n");
        Assert.EndsWith("\"message\":\"one\\ntwo\\n\"}", Assert.Single(File.ReadAllLines(path)), StringComparison.Ordinal);
        File.Delete(path);
    }

    [Fact]
    public void A_line_is_written_even_when_the_file_cannot_be_opened_again()
    {
        string folder = Directory.CreateTempSubdirectory("hexad-log-").FullName;
        string logs = Path.Combine(folder, "logs"), moved = Path.Combine(folder, "moved");
        try
        {
            Directory.CreateDirectory(logs);
            using var log = new ServerLog { File = Path.Combine(logs, "a.log") };
            log.Write(LogLevel.Notice, LogRole.Primary, "first");
            Directory.Move(logs, moved);
            log.Write(LogLevel.Notice, LogRole.Primary, "second");
            Assert.Equal(2, File.ReadAllLines(Path.Combine(moved, "a.log")).Length);
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    [Fact]
    public void Lines_below_the_level_are_left_out_and_a_moved_file_is_made_anew()
    {
        string folder = Directory.CreateTempSubdirectory("hexad-log-").FullName;
        try
        {
            var log = new ServerLog { File = Path.Combine(folder, "a.log"), Level = LogLevel.Notice };
            log.Write(LogLevel.Verbose, LogRole.Primary, "too quiet");
            log.Write(LogLevel.Notice, LogRole.Primary, "heard");
            File.Move(log.File, log.File + ".1");
            log.Write(LogLevel.Warning, LogRole.Primary, "loud");
            Assert.EndsWith(" * heard\n", File.ReadAllText(log.File + ".1"));
            Assert.EndsWith(" # loud\n", File.ReadAllText(log.File));
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    [Fact]
    public void A_log_file_that_cannot_be_opened_is_reported_in_the_systems_words()
    {
        Assert.False(new ServerLog { File = "/no/such/folder/log" }.TryOpen(out string error));
        Assert.Equal("No such file or directory", error);
    }
}
