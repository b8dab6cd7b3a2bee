using System;
using System.IO;
using Hexad.Client;

namespace Hexad.Transfer;

/// <summary>The part of a disk that the files of a transfer leave free, since nodes may be on the same one: a tenth, up to 4 GB.</summary>
internal static class DiskReserve
{
    /// <summary>How much a writer may add between two measurements.</summary>
    public const int StepBytes = 1 << 20;

    private const int Divisor = 10;
    private const long MaxBytes = 4L << 30;

    /// <summary>The free bytes above the reserve, which may be negative.</summary>
    public static long RoomIn(string folder)
    {
        DiskSpace disk = DiskSpace.Of(folder);
        // Some file systems report no size.
        return disk.TotalBytes == 0 ? long.MaxValue : disk.FreeBytes - Math.Min(disk.TotalBytes / Divisor, MaxBytes);
    }

    /// <summary>Whether a write that brings files to a total size is one before which the disk is measured.</summary>
    public static bool IsDue(long totalBytes, int addedBytes) => totalBytes / StepBytes != (totalBytes - addedBytes) / StepBytes;

    /// <summary>Returns <see cref="RoomIn"/>.</summary>
    /// <exception cref="IOException">There is none for the next step.</exception>
    public static long Require(string folder)
    {
        long roomBytes = RoomIn(folder);
        return roomBytes >= StepBytes ? roomBytes
            : throw new IOException($"The disk of {folder} is nearly full. A tenth of it, up to 4 GB, stays free for others.");
    }
}
