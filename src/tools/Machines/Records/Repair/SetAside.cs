// Files that a machine no longer uses, and that only its operator deletes. They stay below their directory, and so on its disk.
//
//   set-aside/20260301-140300/      in the machine's directory, or in that of a node
//     reason                        a sentence for the operator
//     moving                        the names to move, until all of them have arrived
//     appendonlydir/, ...
//
// A move counts once "moving" is stored. After a power failure it is finished before anything uses the directory, so no node ever
// finds half of its files.
using System;
using System.Collections.Generic;
using System.Globalization;
using System.IO;
using System.Linq;

using Hexad.Client;
using Hexad.Core;

namespace Hexad.Machines;

/// <summary>Moves files of a machine aside, and lists them. It needs neither the settings nor the secrets.</summary>
internal sealed class SetAside(MachineDirectory machine)
{
    public const string FolderName = "set-aside";

    private const string ReasonFile = "reason", JournalFile = "moving";

    // The directories outside the machine's that have such files. An operator may have changed the option "dir" of a node.
    private string PlacesFile => machine.PathOf(FolderName + ".places");

    /// <summary>Moves entries of the machine's directory, or of a node's. No process may use them. Missing ones are skipped.</summary>
    public AsideFolder Move(string folder, IEnumerable<string> names, string reason)
    {
        if (!Sources().Contains(folder)) MachineDirectory.Write(PlacesFile, ConfigText.Join(OtherPlaces().Append(folder)));
        Finish(folder);
        string[] entries = [.. names];
        Invariant.That(Array.TrueForAll(entries, IsMovable));
        string target = PrivateFiles.CreateFolder(UnusedPathIn(folder));
        MachineDirectory.Write(Path.Join(target, ReasonFile), reason + "\n");
        MachineDirectory.Write(Path.Join(target, JournalFile), ConfigText.Join(entries));
        Finish(folder);
        return new AsideFolder(target, reason);
    }

    /// <summary>Completes all moves that were interrupted.</summary>
    public void Finish()
    {
        foreach (string folder in Sources()) Finish(folder);
    }

    /// <summary>Completes the interrupted moves of one directory, and removes those that had not begun.</summary>
    public static void Finish(string folder)
    {
        foreach (string target in TargetsIn(folder))
        {
            if (IsMoving(target)) MoveEntries(folder, target);
            else if (IsEmpty(target)) Files.DeleteFolder(target, recursive: true);
            // A process may have died just after deleting the journal. If a power failure brought that back, it would move the new files.
            else Files.SyncFolder(target);
        }
    }

    /// <summary>The moves that are complete.</summary>
    public List<AsideFolder> List() =>
    [
        .. Sources().SelectMany(TargetsIn).Where(static target => !IsEmpty(target) && !IsMoving(target))
            .Select(static target => new AsideFolder(target, ReasonOf(target))),
    ];

    /// <summary>The directory of the append-only file, if a path is that of a node's files which are set aside; else null.</summary>
    public static string? LogIn(string path)
    {
        string log = Path.Join(path, "appendonlydir");
        return Files.Exists(Path.Join(path, ReasonFile)) && Files.FolderExists(log) ? log : null;
    }

    private static bool IsMovable(string name) =>
        name is not ("" or "." or ".." or FolderName or ReasonFile or JournalFile) && name == Path.GetFileName(name);

    private static bool IsMoving(string target) => Files.Exists(Path.Join(target, JournalFile));

    // The drafts of its two files have an extension.
    private static bool IsEmpty(string target) =>
        Files.List(target).All(static entry => Path.GetFileNameWithoutExtension(entry) is ReasonFile or JournalFile);

    private static string ReasonOf(string target)
    {
        string file = Path.Join(target, ReasonFile);
        return Files.Exists(file) ? Files.ReadAllText(file).Trim() : "";
    }

    private static IEnumerable<string> FoldersIn(string folder) =>
        Files.ListVisible(folder).Where(Files.FolderExists).Order(StringComparer.Ordinal);

    private static IEnumerable<string> TargetsIn(string folder) => FoldersIn(Path.Join(folder, FolderName));

    private static string UnusedPathIn(string folder)
    {
        string time = Ambient.Time.GetUtcNow().ToString("yyyyMMdd-HHmmss", CultureInfo.InvariantCulture);
        string path = Path.Join(folder, FolderName, time);
        for (int number = 2; Files.PathExists(path); number++) path = Path.Join(folder, FolderName, $"{time}-{number}");
        return path;
    }

    private static void MoveEntries(string folder, string target)
    {
        string journal = Path.Join(target, JournalFile);
        foreach (string name in Files.ReadAllLines(journal).Where(IsMovable))
        {
            (string from, string to) = (Path.Join(folder, name), Path.Join(target, name));
            if (Files.FolderExists(from)) Files.MoveFolder(from, to);
            else if (Files.Exists(from)) Files.Move(from, to);
        }

        Files.SyncFolder(target);
        Files.SyncFolder(folder);
        MachineDirectory.Delete(journal);
    }

    private IEnumerable<string> Sources() => FoldersIn(machine.Root).Prepend(machine.Root).Union(OtherPlaces());

    private string[] OtherPlaces() => Files.Exists(PlacesFile) ? Files.ReadAllLines(PlacesFile) : [];
}
