using System.Collections.Generic;
using System.IO;
using System.Linq;

using Hexad.Client;

namespace Hexad.Machines;

/// <summary><c>hexad discard</c> deletes files that were set aside or that a node keeps as kept-*, and refuses any other path.</summary>
internal static class DiscardCommand
{
    public static readonly MachineCommand Command = new("discard", "DIRECTORY|FILE",
        "Deletes old data files that a repair has left on this machine. 'hexad status' lists them. The keys in them are lost.",
        [VerbRun.Json], Run)
    { Example = "/var/lib/hexad/machine/node-1/kept-5f3a9c21.rdb" };

    private static int Run(CommandLine line)
    {
        string root = line.Directory.Root;
        List<AsideFolder> folders = [.. AsideFolder.AllOf(line.Directory)];
        IEnumerable<string> dumps = NodeData.AllOf(line.Directory).SelectMany(static node => node.KeptDumps());
        string[] unused = [.. folders.Select(static folder => folder.Path), .. dumps];
        if (unused.Length == 0)
            throw new MachineException($"Nothing is set aside in {line.Machine.Root} on this machine. For another directory, add --dir.");

        string[] paths = line.Argument is [_, ..] typed ? [Path.GetFullPath(typed, root), Path.GetFullPath(typed)] : [];
        if (paths.Select(static path => Path.TrimEndingDirectorySeparator(path)).Intersect(unused).FirstOrDefault() is not { } chosen)
        {
            foreach (string path in unused) line.Report.Add("set-aside", ("path", path));
            throw MachineException.Usage($"Name one of these:\n  {string.Join("\n  ", unused)}");
        }

        if (folders.Find(folder => folder.Path == chosen) is { } aside)
        {
            string size = aside.MeasureSize();
            aside.Delete();
            line.Print($"Deleted {chosen} ({size}).");
        }
        else
        {
            MachineDirectory.Delete(chosen);
            line.Print($"Deleted {chosen}.");
        }

        return 0;
    }
}
