using System;

using Hexad.Client;

namespace Hexad.Machines;

/// <summary>
/// Acts for root as the user of the package's service. That could not read files of root, and a link in its directory could lead root
/// to any file.
/// </summary>
internal static class ServiceUser
{
    private const string Name = "hexad", RunUser = "/sbin/runuser";

    // PrivateTmp and ProtectHome of the unit.
    private static readonly string[] HiddenFolders = ["/tmp/", "/var/tmp/", "/home/", "/root/", "/run/user/"];

    /// <summary>The directory above a file that systemd hides from the service, whatever its user may read; null if none.</summary>
    public static string? HiddenFolderOf(string path) =>
        Array.Find(HiddenFolders, folder => path.StartsWith(folder, StringComparison.Ordinal));

    public static bool IsNeededFor(MachineDirectory machine) =>
        MachineSystem.Current.UserName == "root" && SystemdUnit.Manages(machine);

    /// <summary>A secret belongs in the input, since all users can see the arguments.</summary>
    public static bool TryRunHexad(string[] arguments, string input = "") =>
        TryRun(["/usr/bin/hexad", .. arguments, "--dir", MachineDirectory.PackagePath], input);

    public static bool CanRead(string path) => Files.Exists(RunUser) && TryRun(["test", "-r", path]);

    /// <summary>Succeeds also if the directory exists, and the user can write to it.</summary>
    public static bool TryCreateFolder(string path) => TryRun(["mkdir", "-p", "-m", "700", path]) && TryRun(["test", "-w", path]);

    public static void Give(string path)
    {
        if (MachineSystem.Current.Execute("chown", ["-RhP", $"{Name}:", path]) != 0)
            throw new MachineException($"Cannot make the user {Name} the owner of {path}.");
    }

    private static bool TryRun(string[] command, string input = "") =>
        MachineSystem.Current.Execute(RunUser, ["-u", Name, "--", .. command], input) == 0;
}
