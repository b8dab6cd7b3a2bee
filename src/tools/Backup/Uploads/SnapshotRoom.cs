using System;
using System.IO;
using System.Threading;

namespace Hexad.Backup;

/// <summary>Stops a snapshot in a spool before it fills the nodes' disk. Its size is not known beforehand.</summary>
internal sealed class SnapshotRoom(UploadSpool spool)
{
    private const int StepsInFreeSpace = 16;
    private const long MaxStepBytes = 64 << 20;

    private long _takenBytes, _measureAtBytes;

    /// <summary>Counts bytes that any of its downloads has written.</summary>
    /// <exception cref="IOException">The nodes need the rest of the disk.</exception>
    public void Take(int bytes)
    {
        long takenBytes = Interlocked.Add(ref _takenBytes, bytes);
        if (takenBytes < Volatile.Read(ref _measureAtBytes)) return;
        SpoolRoom room = spool.Measure();
        // It may always take half of what was free, or a disk that is short for other reasons would get no backup at all.
        if (room.IsExhausted && takenBytes > room.FreeBytes)
            throw new IOException("The nodes need the rest of the disk. Free some space, or run 'hexad backup' on another machine.");
        Volatile.Write(ref _measureAtBytes, takenBytes + Math.Min(room.FreeBytes / StepsInFreeSpace, MaxStepBytes));
    }
}
