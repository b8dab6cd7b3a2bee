using System;
using System.Globalization;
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

    // The nodes take most of the machine by the end of a restore, however much is free at its beginning.
    private const int PartsInMachine = 32, BudgetsInMachine = 128;

    private static MemoryRoom Room => MemoryRoom.Read(static file => Files.Exists(file) ? string.Join('\n', Files.ReadLines(file)) : "");

    /// <summary>The most that it may take. A node on this machine needs as much again for the keys that it receives.</summary>
    public static long LimitBytes(bool isBesideNode) => Variable(LimitVariable) ?? Room.FreeBytes / (isBesideNode ? 2 : 1);

    /// <summary>What a part should take. That does not grow with the changes, which can be far more than the data.</summary>
    public static long PartBytes(long dumpBytes, long limitBytes)
    {
        long wanted = Math.Min(Math.Max(UsualPartBytes, dumpBytes / PartsOfLargeDump), Room.TotalBytes / PartsInMachine);
        // The free memory varies, and a later attempt can use its cursor only with the same parts.
        long affordable = 1L << (int)long.Log2(Math.Max(0, limitBytes) / PartsInLimit);
        return Variable(PartVariable) ?? Math.Max(MinPartBytes, Math.Min(wanted, affordable));
    }

    /// <summary>What the tool itself may take for pages of keys, and their names.</summary>
    internal static long BudgetBytes(long limitBytes) =>
        Math.Clamp(Math.Min(limitBytes / PartsInLimit, Room.TotalBytes / BudgetsInMachine), MinPartBytes, UsualPartBytes);

    /// <summary>Frees the tool's garbage. The runtime would let it grow to several parts, in the room of the nodes.</summary>
    internal static void FreeGarbage(long partBytes)
    {
        if (partBytes >= MinPartBytes && GC.GetTotalMemory(forceFullCollection: false) > partBytes / 2)
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
    }

    private static long? Variable(string name) =>
        long.TryParse(Ambient.Variable(name), CultureInfo.InvariantCulture, out long bytes) && bytes > 0 ? bytes : null;
}
