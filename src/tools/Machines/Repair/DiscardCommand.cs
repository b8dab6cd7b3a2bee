using System.Collections.Generic;
using System.IO;
using System.Linq;

namespace Hexad.Machines;

/// <summary><c>hexad discard</c> deletes files that were set aside, and refuses any other path.</summary>
internal static class DiscardCommand
{
    public static readonly MachineCommand Command = new("discard", "DIRECTORY",
        "Deletes files that this machine has set aside, with the keys in them. 'hexad status' lists them.", [], Run);

    private static int Run(CommandLine line)
    {
        string root = line.Directory.Root;
        List<AsideFolder> folders = new SetAside(line.Directory).List();
        if (folders.Count == 0)
            throw new MachineException($"Nothing is set aside in {line.Machine.Root} on this machine. For another directory, add --dir.");

        string[] paths = line.Argument is [_, ..] typed ? [Path.GetFullPath(typed, root), Path.GetFullPath(typed)] : [];
        AsideFolder chosen = folders.Find(folder => paths.Any(path => Path.TrimEndingDirectorySeparator(path) == folder.Path))
            ?? throw new MachineException($"Name one of these:{string.Concat(folders.Select(static folder => $"\n  {folder.Path}"))}");
        string size = chosen.MeasureSize();
        chosen.Delete();
        line.Print($"Deleted {chosen.Path} ({size}).");
        return 0;
    }
}
