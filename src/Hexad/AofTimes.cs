using System;
using System.Globalization;

namespace Hexad;

/// <summary>The time to which an append-only file is to be cut, and the times in its files. All are seconds since 1970.</summary>
internal sealed class AofTimes(long untilSeconds)
{
    /// <summary>The time of the last writes that are kept.</summary>
    public long Until => untilSeconds;

    /// <summary>The earliest time: the data cannot go back further.</summary>
    public long First { get; private set; } = long.MaxValue;

    /// <summary>The latest time.</summary>
    public long Last { get; private set; }

    /// <summary>Whether there are timestamps between the commands.</summary>
    public bool HasTimestamps { get; private set; }

    /// <summary>Notes when the snapshot at the beginning was written; 0 if it does not have its time.</summary>
    public void NoteSnapshot(long seconds)
    {
        if (seconds > 0) Note(seconds);
    }

    /// <summary>Notes a timestamp.</summary>
    public void NoteTimestamp(long seconds)
    {
        HasTimestamps = true;
        Note(seconds);
    }

    /// <summary>A time for both people and programs: <c>1628217470 (2021-08-06 04:37:50 +02:00)</c>.</summary>
    public static string Text(long seconds)
    {
        if (seconds < 0 || seconds > DateTimeOffset.MaxValue.ToUnixTimeSeconds()) return $"{seconds}";
        DateTimeOffset time = DateTimeOffset.FromUnixTimeSeconds(seconds).ToLocalTime();
        return string.Create(CultureInfo.InvariantCulture, $"{seconds} ({time:yyyy-MM-dd HH:mm:ss zzz})");
    }

    private void Note(long seconds) => (First, Last) = (Math.Min(First, seconds), Math.Max(Last, seconds));
}
