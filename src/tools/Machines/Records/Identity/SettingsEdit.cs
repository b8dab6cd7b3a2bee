using System.Linq;
using Hexad.Client;

namespace Hexad.Machines;

/// <summary>Changes lines of machine.conf. The other lines stay, since they may have the operator's comments.</summary>
internal static class SettingsEdit
{
    public static string TextWith(MachineDirectory machine, params (string Name, string Value)[] changes) =>
        ConfigText.Join(Files.ReadAllLines(machine.SettingsFile).Select(text =>
            changes.Where(change => new SettingLines(text, machine.SettingsFile).Find(change.Name) is not null)
                .Select(static change => $"{change.Name} {change.Value}").FirstOrDefault(text)));

    /// <summary>The id is stored first, since a presumed one follows from its address.</summary>
    public static void Write(MachineDirectory machine, params (string Name, string Value)[] changes)
    {
        new MachineIdentity(machine).Keep();
        MachineDirectory.Write(machine.SettingsFile, TextWith(machine, changes));
    }
}
