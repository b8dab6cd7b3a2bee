using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;

using Hexad.Client;
using Hexad.Options;

namespace Hexad.Machines;

/// <summary>Where a node has had its files since its last start. That is known even after its machine was taken out.</summary>
internal sealed class NodeData(MachineDirectory machine, int index)
{
    private readonly Dictionary<string, string>? _options = machine.AcceptedOptions(index);

    public string Folder { get; } = Path.TrimEndingDirectorySeparator(Path.GetFullPath(machine.DataFolder(index)));

    public bool IsOutsideMachine => !$"{Folder}/".StartsWith($"{machine.Root}/", StringComparison.Ordinal);

    /// <summary>Leaves out a node with a relative <c>dir</c>. From where a command is typed, that may name another server's.</summary>
    public static IEnumerable<NodeData> AllOf(MachineDirectory machine)
    {
        for (int index = 0; Files.PathExists(machine.NodeFolder(index)); index++)
            if (Path.IsPathRooted(machine.DataFolder(index))) yield return new NodeData(machine, index);
    }

    /// <summary>The dumps, or the directories of append-only files, in which a node keeps data that it has given up.</summary>
    public static IEnumerable<string> KeptIn(string folder) => Files.ListVisible(folder)
        .Where(static path => Path.GetFileName(path).StartsWith("kept-", StringComparison.Ordinal)).Order(StringComparer.Ordinal);

    public IEnumerable<string> KeptDumps() => KeptIn(Folder).Where(static path => Path.GetExtension(path) == ".rdb");

    /// <summary>The former append-only files that the node has finished moving.</summary>
    public IEnumerable<string> KeptLogs()
    {
        string log = Path.Combine(Folder, Option("appenddirname")), manifest = $"{Option("appendfilename")}.manifest";
        // Such a directory begins with only a manifest. The node's own manifest then names it until all files have arrived.
        return KeptIn(log).Where(kept => Files.ListVisible(kept).Any(static file => !file.Contains(".manifest", StringComparison.Ordinal))
            && ConfigText.Read(Path.Join(log, manifest))?.Contains(Path.GetFileName(kept), StringComparison.Ordinal) != true);
    }

    /// <summary>The names of its data and records in <see cref="Folder"/>, which may have other files too.</summary>
    public string[] Names()
    {
        string[] stems = [Option("appenddirname"), Option("dbfilename"), Option("cluster-config-file")];
        bool IsOwn(string name) => stems.Any(stem => name == stem || name.StartsWith($"{stem}.", StringComparison.Ordinal));
        IEnumerable<string> used = Files.ListVisible(Folder).Where(path => IsOwn(Path.GetFileName(path)));
        return [.. used.Union(KeptDumps()).Select(static path => Path.GetFileName(path))];
    }

    private string Option(string name) => _options?.GetValueOrDefault(name) ?? NodeOptions.Find(name)!.DefaultText;
}
