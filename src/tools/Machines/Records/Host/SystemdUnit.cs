using Hexad.Client;

namespace Hexad.Machines;

/// <summary>The unit that the Debian package installs.</summary>
internal static class SystemdUnit
{
    public const string Name = "hexad.service";

    public static bool Manages(MachineDirectory machine) =>
        machine.Root == MachineDirectory.PackagePath
        && Files.FolderExists("/run/systemd/system")
        && MachineSystem.Current.Execute("systemctl", ["cat", Name]) == 0;
}
