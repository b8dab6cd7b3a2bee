using System;
using System.Linq;

namespace Hexad.Machines;

/// <summary>Reads the mounts of a process, as Linux lists them.</summary>
internal static class MountTable
{
    public const string File = "/proc/self/mountinfo";

    /// <summary>The major and minor number of the device that has a path without links. Bind mounts of one disk have the same.</summary>
    public static string? DeviceOf(string path, string table) =>
        (from fields in table.Split('\n').Select(static line => line.Split(' '))
         where fields.Length > 4
         let point = fields[4].Replace(@"\040", " ", StringComparison.Ordinal).TrimEnd('/')
         where $"{path}/".StartsWith($"{point}/", StringComparison.Ordinal)
         orderby point.Length
         select fields[2]).LastOrDefault();
}
