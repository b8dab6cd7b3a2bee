// Formats of log lines:
//
//   legacy   4711:M 22 Nov 2026 17:25:01.123 * Ready to accept connections
//            pid :role  local time          level text
//   logfmt   pid=4711 role=primary timestamp="22 Nov 2026 17:25:01.123" level=notice message="Ready to accept connections"
//   json     {"pid":4711,"role":"primary","timestamp":"22 Nov 2026 17:25:01.123","level":"notice","message":"Ready to accept connections"}
//
// Tools and test suites read the first; the others, and their names, are those of Valkey.
using System;
using System.Globalization;
using System.Text;

using Hexad.Options;

using LogLevel = Hexad.Serving.Seam.LogLevel;

namespace Hexad.Host.Log;

/// <summary>How log lines look.</summary>
public readonly record struct LogStyle(LogFormat Format, LogTimestampFormat Timestamps)
{
    private static readonly string[] Roles = ["primary", "replica", "RDB/AOF", "sentinel"];
    private static readonly string[] Levels = ["debug", "info", "notice", "warning"];

    /// <summary>One line, with its line end.</summary>
    public string Line(int processId, LogRole role, DateTimeOffset time, LogLevel level, string text) => Format switch
    {
        LogFormat.Json => $"{{\"pid\":{processId},\"role\":\"{Roles[(int)role]}\",\"timestamp\":\"{Timestamp(time)}\"," +
            $"\"level\":\"{Levels[(int)level]}\",\"message\":\"{Escaped(text)}\"}}\n",
        LogFormat.Logfmt => $"pid={processId} role={Roles[(int)role]} timestamp=\"{Timestamp(time)}\" level={Levels[(int)level]} " +
            $"message=\"{Escaped(text)}\"\n",
        _ => $"{processId}:{"MSCX"[(int)role]} {Timestamp(time)} {".-*#"[(int)level]} {text}\n",
    };

    private string Timestamp(DateTimeOffset time) => Timestamps switch
    {
        LogTimestampFormat.Iso8601 => time.ToString("yyyy-MM-ddTHH:mm:ss.fffzzz", CultureInfo.InvariantCulture),
        LogTimestampFormat.Milliseconds => time.ToUnixTimeMilliseconds().ToString(CultureInfo.InvariantCulture),
        _ => time.ToString("dd MMM yyyy HH:mm:ss.fff", CultureInfo.InvariantCulture),
    };

    // As a string in JSON.
    private static string Escaped(string text)
    {
        var escaped = new StringBuilder(text.Length);
        foreach (char c in text)
        {
            if (c is '"' or '\\') escaped.Append('\\').Append(c);
            else if (c == '\n') escaped.Append("\\n");
            else if (c < ' ') escaped.Append(CultureInfo.InvariantCulture, $"\\u{(int)c:x4}");
            else escaped.Append(c);
        }

        return escaped.ToString();
    }
}
