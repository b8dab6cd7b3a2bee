using System;
using System.Globalization;
using System.Linq;
using Hexad.Client;
using Hexad.Core;

namespace Hexad.Backup;

/// <summary>How much of this machine's memory a temporary server should take, and how much it may.</summary>
public static class RestoreMemory
{
    public const string LimitVariable = "HEXAD_RESTORE_MAX_BYTES", PartVariable = "HEXAD_RESTORE_PART_BYTES";
    public const long MinPartBytes = 8 << 20;

    private const long UsualPartBytes = 64 << 20;
    private const int PartsOfLargeDump = 32, PartsInLimit = 4;

    /// <summary>The most that it may take. A node on this machine needs as much again for the keys that it receives.</summary>
    public static long LimitBytes(bool isBesideNode) => Variable(LimitVariable) ?? FreeBytes() / (isBesideNode ? 2 : 1);

    /// <summary>What a part should take. That does not grow with the changes, which can be far more than the data.</summary>
    public static long PartBytes(long dumpBytes, long limitBytes)
    {
        long wanted = Math.Max(UsualPartBytes, dumpBytes / PartsOfLargeDump);
        // The free memory varies, and a later attempt can use its cursor only with the same parts.
        long affordable = 1L << (int)long.Log2(Math.Max(0, limitBytes) / PartsInLimit);
        return Variable(PartVariable) ?? Math.Max(MinPartBytes, Math.Min(wanted, affordable));
    }

    /// <summary>What the tool itself may take for pages of keys, and their names.</summary>
    internal static long BudgetBytes(long limitBytes) => Math.Clamp(limitBytes / PartsInLimit, MinPartBytes, UsualPartBytes);

    private static long? Variable(string name) =>
        long.TryParse(Ambient.Variable(name), CultureInfo.InvariantCulture, out long bytes) && bytes > 0 ? bytes : null;

    // Only Linux says so. A container sees its own control group as the root.
    private static long FreeBytes()
    {
        long? ofMachine = (Field("/proc/meminfo", "MemAvailable:") + Field("/proc/meminfo", "SwapFree:")) << 10;
        long ofContainer = Files.Exists("/sys/fs/cgroup/memory.max") ? Field("/sys/fs/cgroup/memory.stat", "anon") ?? 0 : 0;
        return Math.Min(ofMachine ?? long.MaxValue, MemoryCap.Read(TextOf) - ofContainer);
    }

    private static string TextOf(string file) => Files.Exists(file) ? string.Join('\n', Files.ReadLines(file)) : "";

    private static long? Field(string file, string name) => TextOf(file).Split('\n')
        .Select(static line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        .FirstOrDefault(words => words.Length > 1 && words[0] == name) is { } found ? CNumber.Integer(found[1]) : null;
}
