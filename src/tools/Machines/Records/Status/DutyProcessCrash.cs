using System.Collections.Generic;
using System.Globalization;

using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>
/// The last unplanned end of the process that runs all duties, such as a kill for lack of memory. The service's first process stores it
/// in the file <c>duties.crash</c>, and deletes that when the service starts.
/// </summary>
internal static class DutyProcessCrash
{
    public static void Store(MachineDirectory machine, string cause) =>
        Files.WriteAllLines(FileOf(machine), [$"{Ambient.UnixMs}", cause.ReplaceLineEndings(" ")]);

    public static void Clear(MachineDirectory machine) => Files.Delete(FileOf(machine));

    public static IEnumerable<Finding> Findings(MachineDirectory machine)
    {
        string file = FileOf(machine), address = machine.Settings.Address;
        if (!Files.Exists(file) || Files.ReadAllLines(file) is not [var time, var cause, ..]) yield break;
        if (!long.TryParse(time, CultureInfo.InvariantCulture, out long unixMs)) yield break;
        yield return new Finding(Severity.Note, FindingCode.DutyCrashed, address,
            $"On {address}, the process that runs the duties ended at {TimeText.Of(unixMs)}, and was restarted.", $"Cause: {cause}.",
            "If nobody killed it, look in the service's log, and in the kernel's log for a lack of memory.");
    }

    private static string FileOf(MachineDirectory machine) => machine.PathOf("duties.crash");
}
