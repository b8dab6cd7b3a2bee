using System;

using Hexad.Client;

namespace Hexad.Machines;

/// <summary>The temporary directory of the workers. The service's /tmp may be in memory.</summary>
internal static class WorkerFolder
{
    // The path of a temporary server's socket has at most 107 bytes.
    private const int MaxRootLength = 70;

    /// <summary>Makes it that of this process.</summary>
    public static void Use(MachineDirectory machine)
    {
        if (Ambient.Variable("TMPDIR") is not null || machine.Root.Length > MaxRootLength) return;
        Ambient.SetVariable("TMPDIR", Files.CreateFolder(PathOf(machine), isPrivate: true));
    }

    /// <summary>Deletes the files that killed workers have left. None may be running.</summary>
    public static void Clear(MachineDirectory machine)
    {
        if (!Files.FolderExists(PathOf(machine))) return;
        Array.ForEach(Files.ListFiles(PathOf(machine)), Files.Delete);
        Array.ForEach(Files.ListFolders(PathOf(machine)), static folder => Files.DeleteFolder(folder, recursive: true));
    }

    private static string PathOf(MachineDirectory machine) => machine.PathOf("tmp");
}
