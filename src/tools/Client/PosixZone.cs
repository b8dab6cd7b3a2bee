using System;
using System.IO;
using System.Runtime.InteropServices;
using System.Text.RegularExpressions;

namespace Hexad.Client;

/// <summary>
/// The local time zone, as the C library and so <c>date</c> have it. The runtime knows no POSIX rules such as <c>CET-1CEST</c>, and both
/// take a zone that they cannot find for UTC.
/// </summary>
public static partial class PosixZone
{
    private const string SystemZone = "/etc/localtime";

    // struct tm has nine ints, and then tm_gmtoff and tm_zone.
    private const int TimeLongs = 7, OffsetIndex = 5;

    /// <summary>The name of the local zone if this machine has no rules for it; otherwise null.</summary>
    public static string? UnknownName => !IsPosix ? null
        : Environment.GetEnvironmentVariable("TZ") is { } name ? (IsKnown(name) ? null : name)
        : File.Exists(SystemZone) && !IsKnown(SystemZone) ? SystemZone : null;

    private static bool IsPosix => Environment.Is64BitProcess && (OperatingSystem.IsLinux() || OperatingSystem.IsMacOS());

    /// <summary>The offset from UTC at an instant; null if the zone is unknown.</summary>
    public static TimeSpan? OffsetAt(DateTimeOffset instant)
    {
        if (!IsPosix) return TimeZoneInfo.Local.GetUtcOffset(instant);
        long[] time = new long[TimeLongs];
        return HasRules && LocalTime([instant.ToUnixTimeSeconds()], time) != 0 ? TimeSpan.FromSeconds(time[OffsetIndex]) : null;
    }

    /// <summary>Whether a value of TZ is UTC, a POSIX rule, or the name of a file with rules.</summary>
    public static bool IsKnown(string name)
    {
        name = name.TrimStart(':');
        if (name is "" or "UTC" or "Etc/UTC" or "GMT" or "Etc/GMT" || Rule().IsMatch(name)) return true;
        try
        {
            string folder = Environment.GetEnvironmentVariable("TZDIR") is [_, ..] own ? own : "/usr/share/zoneinfo";
            using var file = new BinaryReader(File.OpenRead(Path.Combine(folder, name)));
            return file.ReadBytes(4).AsSpan().SequenceEqual("TZif"u8);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private static bool HasRules { get; } = UnknownName is null;

    // std offset [dst [offset] [,start[/time],end[/time]]]
    [GeneratedRegex(@"^([A-Za-z]{3,}|<[-+A-Za-z0-9]{3,}>)[-+]?[0-9]{1,2}(:[0-9]{1,2}){0,2}"
        + @"(([A-Za-z]{3,}|<[-+A-Za-z0-9]{3,}>)([-+]?[0-9]{1,2}(:[0-9]{1,2}){0,2})?"
        + @"((,(J?[0-9]{1,3}|M(1[0-2]|[1-9])\.[1-5]\.[0-6])(/[-+]?[0-9]{1,3}(:[0-9]{1,2}){0,2})?){2})?)?$")]
    private static partial Regex Rule();

#pragma warning disable SYSLIB1054 // The generated form needs unsafe code, which the tools do not have.
    [DllImport("libc", EntryPoint = "localtime_r")]
    private static extern nint LocalTime(long[] seconds, [Out] long[] time);
#pragma warning restore SYSLIB1054
}
