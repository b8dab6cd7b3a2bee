using System;
using Hexad.Client;

namespace Hexad.Backup;

/// <summary>The disk with the directory of a backup.</summary>
public static class BackupDisk
{
    // A disk is full when it has less room than both of these.
    private const long LastBytes = 1L << 30, LastPercent = 5;

    /// <summary>Some file systems report no size, and so are never full.</summary>
    public static bool IsFull(string folder)
    {
        DiskSpace space = DiskSpace.Of(folder);
        return space.FreeBytes < Math.Min(LastBytes, space.TotalBytes / 100 * LastPercent);
    }
}
