using System;
using System.IO;
using System.Linq;

using Hexad.Backup;
using Hexad.Client;

namespace Hexad.Machines;

/// <summary>The part of a machine's disk that history must not take while it waits for its upload.</summary>
internal static class NodeReserve
{
    // A tenth of the disk, up to a limit, lets the logs of changes grow.
    private const int SpareDivisor = 10;
    private const long MaxSpareBytes = 4L << 30;

    /// <summary>A directory on the machine from which a backup is uploaded.</summary>
    public static HistoryFolder SpoolAt(MachineDirectory machine, string path) =>
        new(path, new UploadSpool(path, () => Measure(machine, path)));

    // It reads files, and so also counts a node that is down.
    private static SpoolRoom Measure(MachineDirectory machine, string spool)
    {
        IMachineSystem system = MachineSystem.Current;
        DiskSpace disk = system.SpaceOf(spool);
        // Some file systems report no size.
        if (disk.TotalBytes == 0) return SpoolRoom.Unlimited;
        long appendOnlyBytes = Enumerable.Range(0, machine.Settings.NodeCount)
            .Select(index => Path.Join(machine.DataFolder(index), "appendonlydir"))
            .Where(folder => Files.FolderExists(folder) && system.SpaceOf(folder).TotalBytes == disk.TotalBytes)
            .SelectMany(Files.ListFiles).Where(IsCurrent).Sum(static file => Files.StatusOf(file)?.Length ?? 0);
        // An append-only file doubles before its rewrite, which stores the data once more.
        return new SpoolRoom(disk.FreeBytes, (2 * appendOnlyBytes) + Math.Min(disk.TotalBytes / SpareDivisor, MaxSpareBytes));
    }

    // One with an index is kept only for the log of changes.
    private static bool IsCurrent(string file) => !Files.Exists($"{file}.index");
}
