using System;
using System.Globalization;
using System.Linq;

namespace Hexad.Core;

/// <summary>What the processes of a machine or a container have left of its memory. Only Linux sets a limit.</summary>
/// <param name="TotalBytes">What they may use together.</param>
/// <param name="FreeBytes">What they can take before Linux kills one. Cached files count as free.</param>
public readonly record struct MemoryRoom(long TotalBytes, long FreeBytes)
{
    private const long MaxMarginBytes = 512 << 20;
    private const int MarginsInTotal = 8;

    /// <summary>The same without a margin for the kernel, and for what others take before they look again. It can be negative.</summary>
    public long SpareBytes => FreeBytes - Math.Min(MaxMarginBytes, TotalBytes / MarginsInTotal);

    /// <param name="read">Returns the text of a file; an empty one if there is no such file.</param>
    public static MemoryRoom Read(Func<string, string> read)
    {
        string machine = read("/proc/meminfo");
        long machineBytes = Field(machine, "MemTotal:") << 10 ?? long.MaxValue, totalBytes = Math.Min(machineBytes, MemoryCap.Read(read));
        long freeBytes = Math.Min(totalBytes, (Field(machine, "MemAvailable:") + Field(machine, "SwapFree:")) << 10 ?? long.MaxValue);
        foreach ((string folder, long limitBytes) in MemoryCap.LimitedGroups(read).Where(group => group.LimitBytes < machineBytes))
        {
            // The two versions of control groups have their own words for anonymous memory.
            string use = read($"{folder}/memory.stat");
            freeBytes = Math.Min(freeBytes, limitBytes - (Field(use, "anon") ?? Field(use, "total_rss") ?? 0));
        }

        return new MemoryRoom(totalBytes, freeBytes);
    }

    private static long? Field(string text, string name) =>
        text.Split('\n').Select(static line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            .FirstOrDefault(words => words.Length > 1 && words[0] == name) is { } found
        && long.TryParse(found[1], CultureInfo.InvariantCulture, out long number) ? number : null;
}
