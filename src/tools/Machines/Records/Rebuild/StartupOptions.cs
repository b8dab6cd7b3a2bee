using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Client;

namespace Hexad.Machines;

/// <summary>The lines of common.conf on which data and clients depend. Other lines may name the disks and networks of a machine.</summary>
internal static class StartupOptions
{
    /// <summary>The first machine of a rebuild has them as this secret, and so passes them to those that join.</summary>
    public const string Secret = "startup-options";

    private static readonly string[] Portable = ["cluster-databases", "databases", "rename-command"];

    public static string PortableLines(MachineDirectory machine) =>
        string.Join('\n', LinesOf(machine).Where(static line => Portable.Contains(NameIn(line))));

    /// <summary>The names of the options that are not among the saved lines.</summary>
    public static string[] NamesBesides(string savedLines, MachineDirectory machine) =>
        [.. LinesOf(machine).Except(savedLines.Split('\n')).Select(NameIn).Distinct()];

    /// <summary>Adds them to the file of a new machine.</summary>
    public static void Adopt(MachineDirectory machine)
    {
        if (machine.FindSecret(Secret) is { } lines)
            MachineDirectory.Write(machine.CommonConfigFile, $"{Files.ReadAllText(machine.CommonConfigFile)}{lines}\n");
    }

    /// <summary>From now on, only the operator's file has them.</summary>
    public static void Forget(MachineDirectory machine)
    {
        if (machine.FindSecret(Secret) is not null) machine.WriteSecret(Secret, "");
    }

    private static IEnumerable<string> LinesOf(MachineDirectory machine) =>
        (ConfigText.Read(machine.CommonConfigFile) ?? "").Split('\n', StringSplitOptions.TrimEntries)
            .Where(static line => line is [not '#', ..]);

    private static string NameIn(string line) => line.Split(' ', '\t')[0].ToLowerInvariant();
}
