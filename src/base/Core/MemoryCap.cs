using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;

namespace Hexad.Core;

/// <summary>The memory that Linux allows a process: the lowest limit of its control group, the groups above it, and its data.</summary>
public static class MemoryCap
{
    /// <summary>The cap in bytes, or <see cref="long.MaxValue"/>.</summary>
    /// <param name="read">Returns the text of a file; an empty one if there is no such file.</param>
    public static long Read(Func<string, string> read)
    {
        const string DataLimit = "Max data size";
        long cap = long.MaxValue;
        foreach ((_, long limitBytes) in LimitedGroups(read)) cap = Math.Min(cap, limitBytes);
        foreach (string line in read("/proc/self/limits").Split('\n'))
        {
            if (!line.StartsWith(DataLimit, StringComparison.Ordinal)) continue;
            cap = Math.Min(cap, BytesOf(line[DataLimit.Length..].TrimStart().Split(' ')[0]));
        }

        return cap;
    }

    /// <summary>The folders of the groups that limit the process, each with a limit.</summary>
    internal static IEnumerable<(string Folder, long LimitBytes)> LimitedGroups(Func<string, string> read) =>
        from file in read("/proc/self/cgroup").Split('\n').SelectMany(LimitFiles)
        let bytes = BytesOf(read(file))
        where bytes < long.MaxValue
        select (file[..file.LastIndexOf('/')], bytes);

    private static long BytesOf(string text) =>
        long.TryParse(text, CultureInfo.InvariantCulture, out long bytes) && bytes > 0 ? bytes : long.MaxValue;

    // A line is "number:controllers:path", without controllers in version 2. A container may see its own group as the root.
    private static IEnumerable<string> LimitFiles(string line)
    {
        if (line.Split(':', 3) is not [_, string controllers, string path]) yield break;
        if (controllers.Length > 0 && !controllers.Split(',').Contains("memory")) yield break;
        for (path = path.TrimEnd('/'); ; path = path[..Math.Max(0, path.LastIndexOf('/'))])
        {
            yield return controllers.Length == 0
                ? $"/sys/fs/cgroup{path}/memory.max"
                : $"/sys/fs/cgroup/memory{path}/memory.limit_in_bytes";
            // Above this limit a process is not killed, but slowed down until it is of no use.
            if (controllers.Length == 0) yield return $"/sys/fs/cgroup{path}/memory.high";
            if (path.Length == 0) yield break;
        }
    }
}
