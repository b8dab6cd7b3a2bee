using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>Measures this machine for its <see cref="MachineReport"/>.</summary>
internal static class OwnReport
{
    public static MachineReport Measure(MachineDirectory machine, IReadOnlyList<DutyFailure> failures)
    {
        IMachineSystem system = MachineSystem.Current;
        DiskSpace disk = Enumerable.Range(0, machine.Settings.NodeCount).Select(machine.DataFolder).Where(Files.FolderExists)
            .DefaultIfEmpty(machine.Root).Select(system.SpaceOf).MinBy(static space => space.FreeBytes);
        return new MachineReport(system.MemoryLimitBytes, disk, failures, OwnFindings.Of(machine, CommandText.Verbs));
    }
}
