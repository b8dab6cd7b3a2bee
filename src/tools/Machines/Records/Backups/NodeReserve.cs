using System;
using System.Collections.Generic;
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

    // Enough for the files that the service and its nodes write when they start.
    private const long StartBytes = 2 << 20;

    /// <summary>A directory on the machine from which a backup is uploaded.</summary>
    public static HistoryFolder SpoolAt(MachineDirectory machine, string path) =>
        new(path, new UploadSpool(path, () => Measure(machine, path)));

    /// <summary>The same with only the reserve for a start. The bucket has not been tried yet, and may take the rest.</summary>
    public static HistoryFolder SpoolBeforeStart(MachineDirectory machine, string path) => new(path, new UploadSpool(path, () =>
    {
        SpoolRoom room = Measure(machine, path);
        return room with { ReservedBytes = Math.Min(room.ReservedBytes, StartBytes) };
    }));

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
            .SelectMany(CurrentFilesIn).Sum(static file => Files.StatusOf(file)?.Length ?? 0);
        // An append-only file doubles before its rewrite, which stores the data once more.
        return new SpoolRoom(disk.FreeBytes, (2 * appendOnlyBytes) + Math.Min(disk.TotalBytes / SpareDivisor, MaxSpareBytes));
    }

    // Those of type h are kept only for the log of changes.
    private static IEnumerable<string> CurrentFilesIn(string folder)
    {
        string manifest = Path.Join(folder, "appendonly.aof.manifest");
        IEnumerable<string> replaced = (Files.Exists(manifest) ? Files.ReadAllLines(manifest) : []).Select(static line => line.Split(' '))
            .Where(static words => words is ["file", _, "seq", _, "type", "h", ..]).Select(static words => words[1]);
        return Files.ListFiles(folder).ExceptBy(replaced, static file => Path.GetFileName(file));
    }
}
