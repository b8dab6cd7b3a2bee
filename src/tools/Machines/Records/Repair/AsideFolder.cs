using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>The files of one move of <see cref="SetAside"/>, an append-only file that a node keeps, or the rest of a backup.</summary>
/// <param name="Path">The full path of their directory.</param>
/// <param name="Reason">A sentence.</param>
internal sealed record AsideFolder(string Path, string Reason)
{
    private const int ReadingPort = 6300;

    public static IEnumerable<AsideFolder> AllOf(MachineDirectory machine) => new SetAside(machine).List().Concat(
        SpoolFolder.Stuck(machine)).Concat(
        NodeData.AllOf(machine).SelectMany(static node => node.KeptLogs()).Select(static path => new AsideFolder(path,
            "They are a former append-only file, which may have writes and keys that its shard has lost.")));

    /// <summary>The notes of <c>hexad status</c>.</summary>
    public static IEnumerable<Finding> Findings(MachineDirectory machine, CommandText commands) =>
        from folder in AllOf(machine)
        let address = machine.Settings.Address
        select Finding.Note(FindingCode.FilesSetAside, address,
            $"The machine {address} keeps {folder.MeasureSize()} in {folder.Path}.", folder.Reason,
            folder.Advice(commands));

    public long CountBytes() => FoldersFrom(Path).SelectMany(Files.ListFiles).Sum(static file => Files.StatusOf(file)?.Length ?? 0);

    /// <summary>It is never rounded to 0, which would suggest that the files have no keys.</summary>
    public string MeasureSize()
    {
        long bytes = CountBytes();
        return bytes < 1 << 20 ? $"{(bytes + 1023) >> 10} KB" : SizeText.Of(bytes);
    }

    /// <summary>How to get keys from the files, and how to delete them.</summary>
    public Remedy Advice(CommandText commands)
    {
        AdvisedCommand discard = commands.ForMachine("discard", commands.Quoted(Path)).If(Precondition.DataUnneeded);
        string[] kept = [.. FoldersFrom(Path).SelectMany(NodeData.KeptIn)];
        string givenUp = kept.Length == 0 ? "" : $"Data that nodes had given up before is in {string.Join(", ", kept)}. ";
        Remedy deletion = givenUp + (kept.Length == 0 ? "To delete them: " : "To delete all: ") + discard;
        string[] folders = [.. FoldersFrom(Path).Where(static folder => Files.FolderExists($"{folder}/appendonlydir"))];
        if (folders.Length == 0) return deletion;

        string others = folders.Length == 1 ? "" : $" Do the same for {string.Join(", ", folders[1..])}.";
        return $"To get keys from them, run '{Invocation.Of("server")} --dir {commands.Word(folders[0])} --appendonly yes "
            + $"--damaged-files load --bind 127.0.0.1 --port {ReadingPort}', and read at that port.{others} " + deletion;
    }

    public void Delete()
    {
        Files.DeleteFolder(Path, recursive: true);
        Files.SyncFolder(System.IO.Path.GetDirectoryName(Path)!);
    }

    private static IEnumerable<string> FoldersFrom(string folder) =>
        Files.ListFolders(folder).Where(static inner => !Files.IsLink(inner)).Order(StringComparer.Ordinal).SelectMany(FoldersFrom)
            .Prepend(folder);
}
