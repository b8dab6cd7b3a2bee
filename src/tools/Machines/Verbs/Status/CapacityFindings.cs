using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>Compares what the nodes of each machine may use with the memory and the disk that it has reported.</summary>
internal sealed class CapacityFindings(ManagedState state, IReadOnlyDictionary<string, ServiceHealth> services, CommandText commands)
{
    // "hexad create" accepts nodes with up to 85 % of the memory.
    private const double MaxMemoryShare = 0.9;
    private const double LowDiskShare = 0.1, LastDiskShare = 0.02;

    // A new append-only file reserves this much, whatever the size of the data.
    private const long NewFileBytes = 1 << 20;

    private readonly (ManagedMachine Machine, MachineReport Report)[] _reports =
    [
        .. from machine in state.Goal.Machines
           where machine.Stays && services[machine.Name].Report is not null
           select (machine, services[machine.Name].Report!),
    ];

    public IEnumerable<Finding> All() => [.. _reports.SelectMany(it => Disk(it.Machine, it.Report.Disk)), .. Memory()];

    private static string Size(double bytes) =>
        bytes < 1 << 20 ? $"{(long)bytes >> 10} KB" : SizeText.Of(long.CreateSaturating(bytes));

    // The option can be larger than any long.
    private static double? LimitOf(ObservedNode node) =>
        ulong.TryParse(node.Info["maxmemory"], out ulong bytes) && bytes > 0 ? bytes : null;

    // Spares count, since they fill up when another machine is lost.
    private double MemoryOf(ManagedMachine machine) => state.NodesOf(machine).Sum(static node => LimitOf(node) ?? node.UsedBytes ?? 0);

    private IEnumerable<Finding> Disk(ManagedMachine machine, DiskSpace disk)
    {
        // Some file systems report no size.
        if (disk.TotalBytes == 0) yield break;
        // A rewrite stores the data once more before it deletes the old files. Equal shards grow alike, and so rewrite at the same time.
        double rewriteBytes = state.NodesOf(machine).Sum(static node => (node.Info.Number("used_memory_dataset") ?? 0.0) + NewFileBytes);
        double freeShare = (double)disk.FreeBytes / disk.TotalBytes;
        bool lacksRoom = disk.FreeBytes < rewriteBytes;
        // The last percent of a large disk can hold full nodes and their rewrites.
        bool isPlenty = state.NodesOf(machine).All(static node => LimitOf(node) is not null) && disk.FreeBytes > 3 * MemoryOf(machine);
        if (!lacksRoom && (freeShare > LowDiskShare || isPlenty)) yield break;
        yield return new Finding(lacksRoom || freeShare <= LastDiskShare ? Severity.Risk : Severity.Note, FindingCode.DiskFull,
            machine.Name, $"The disk of {machine.Name} has only {Size(disk.FreeBytes)} of {Size(disk.TotalBytes)} free.",
            (lacksRoom ? $"A rewrite of its append-only files needs up to {Size(rewriteBytes)}, and without one they only grow. " : "")
            + "A shard refuses writes when the disks of its copies are full.",
            "Enlarge the disk, or move other files off it. Leave the files of the nodes as they are.");
    }

    private IEnumerable<Finding> Memory()
    {
        if (_reports.Length == 0) yield break;
        (ManagedMachine Machine, MachineReport Report)[] tooSmall =
            Array.FindAll(_reports, it => MemoryOf(it.Machine) > it.Report.MemoryBytes * MaxMemoryShare);
        if (tooSmall is [var (machine, report), ..])
        {
            string names = string.Join(", ", tooSmall.Select(static it => it.Machine.Name));
            yield return Finding.Risk(FindingCode.MemoryOvercommitted, names, $"maxmemory does not fit the memory of {names}.",
                $"It applies to each node: those of {machine.Name} may use {Size(MemoryOf(machine))} together, and it has "
                + $"{Size(report.MemoryBytes)}. The system kills them when they fill up.",
                "Add memory, or lower the limit" + FittingLimit());
        }
        else if (state.Cluster.Nodes.Any(static node => node.Info["maxmemory"] == "0"))
        {
            yield return Finding.Note(FindingCode.WeakSetting, "maxmemory", "maxmemory is 0.",
                "The nodes grow until the system kills them.", "Set a limit" + FittingLimit());
        }
        else if (Array.FindAll(_reports, it => LeavesTooLittle(it.Machine, it.Report)) is [var (tight, its), ..] all)
        {
            string names = string.Join(", ", all.Select(static it => it.Machine.Name));
            long neededBytes = MachineBudget.MachineBytes(long.CreateSaturating(MemoryOf(tight)));
            yield return Finding.Note(FindingCode.MemoryOvercommitted, names, $"maxmemory leaves too little of the memory of {names}.",
                $"The nodes of {tight.Name} may use {Size(MemoryOf(tight))} of {Size(its.MemoryBytes)}. Once they are full, a backup's "
                + "check or a restore may not fit beside them.", $"Give each {neededBytes >> 20} MB, or lower the limit" + FittingLimit());
        }
    }

    // Machines of one kind differ a little, and the smallest nodes cannot get less.
    private bool LeavesTooLittle(ManagedMachine machine, MachineReport report) => MemoryOf(machine)
        > Math.Max(MachineBudget.BytesBesideRest(report.MemoryBytes) * 1.03, CurrentMemory.MinNodeBytes * machine.Addresses.Count);

    private Remedy FittingLimit()
    {
        long fittingBytes = _reports.Min(static it => MachineBudget.NodesBytes(it.Report.MemoryBytes) / it.Machine.Addresses.Count);
        long megabytes = Math.Max(CurrentMemory.MinNodeBytes, fittingBytes) >> 20;
        IReadOnlyList<ObservedNode> nodes = state.Cluster.Nodes;
        AdvisedCommand set = commands.ForNode(nodes[0].Host, nodes[0].Port, "CONFIG", "SET", "maxmemory", $"{megabytes}mb");
        if (nodes.Any(ShardRoom.CanEvict))
            return ". That deletes the keys which no longer fit: " + set.If(Precondition.DataUnneeded);
        string makeRoom = !nodes.Any(node => node.DataBytes > fittingBytes) ? "Close the clients with large buffers"
            : state.Cluster.IsSingleShard ? "Delete keys" : "Let another machine join";
        return nodes.Any(node => node.UsedBytes > fittingBytes)
            ? $". {makeRoom} first, since shards that have more refuse writes: " + set.If(Precondition.Chosen)
            : ": " + set.If(Precondition.Chosen);
    }
}
