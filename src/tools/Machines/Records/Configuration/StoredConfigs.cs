using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Client;
using Hexad.Up;

namespace Hexad.Machines;

/// <summary>The operator's configuration files as they are on the disk. <see cref="ConfigLayout"/> describes them.</summary>
internal sealed class StoredConfigs
{
    private readonly MachineDirectory _machine;
    private readonly string _formerRoot;

    /// <param name="machine">The machine.</param>
    /// <param name="onlyNode">Leaves the files of the other nodes out.</param>
    public StoredConfigs(MachineDirectory machine, int? onlyNode)
    {
        _machine = machine;
        foreach (int index in onlyNode is { } only ? [only] : Enumerable.Range(0, machine.Settings.NodeCount)) ReadNodeFile(index);
        Common = ConfigText.ReadEdited(machine.CommonConfigFile);
        _formerRoot = Nodes.Select(node => RootIn(node.Value, node.Key))
            .FirstOrDefault(root => root is not null && root != machine.Root) ?? machine.Root;
    }

    /// <summary>Null if common.conf is missing.</summary>
    public string? Common { get; }

    /// <summary>The node.conf of each node, or null if it is missing.</summary>
    public Dictionary<int, string?> Nodes { get; } = [];

    /// <summary>The errors of the nodes whose node.conf cannot be read.</summary>
    public Dictionary<int, string> UnreadableNodes { get; } = [];

    public string ReleaseFile => _machine.PathOf(ReleaseOptions.FileName);

    public static bool IncludesRelease(string? text) =>
        IncludesIn(text).Any(static path => Path.GetFileName(path) == ReleaseOptions.FileName);

    /// <summary>Whether a node's file is still as <see cref="MachineMigration"/> expects it. Nothing else may write it then.</summary>
    public bool AwaitsMigration(int index) => Nodes[index] is { } text && !IncludesRelease(text) && !Files.Exists(ReleaseFileOf(index));

    public string NodeFile(int index) => new NodeConfigs(_machine).FileOf(index);

    public string ReleaseFileOf(int index) => Path.Join(_machine.NodeFolder(index), ReleaseOptions.FileName);

    /// <summary>The operator's lines follow the machine to another directory, and to another address.</summary>
    public string Relocate(string text, string? formerAddress)
    {
        if (_formerRoot != _machine.Root) text = InstanceConfig.Move(text, _formerRoot, _machine.Root);
        return formerAddress == _machine.Settings.Address ? text
            : string.Join('\n', text.Split('\n').Select(line => Readdress(line, formerAddress)));
    }

    public string WithIncludes(string text, int index)
    {
        string[] files = [ReleaseFile, _machine.CommonConfigFile, ReleaseFileOf(index)];
        if (IncludesIn(text).Where(path => files.Contains(path)).SequenceEqual(files)) return text;

        bool IsOwnInclude(string line) => IncludedBy(line) is { } path && files.Contains(path);
        List<string> lines = [.. ConfigText.Lines(text)];
        int position = Math.Max(0, lines.FindIndex(IsOwnInclude));
        lines.RemoveAll(IsOwnInclude);
        lines.InsertRange(position, files.Select(static file => $"include {InstanceConfig.Quote(file)}"));
        return ConfigText.Join(lines);
    }

    private static IEnumerable<string> IncludesIn(string? text) =>
        ConfigText.Lines(text ?? "").Select(IncludedBy).OfType<string>();

    private static string? IncludedBy(string line) => ConfigText.Words(line) is ["include", var path] ? path : null;

    private void ReadNodeFile(int index)
    {
        try
        {
            Nodes[index] = ConfigText.ReadEdited(NodeFile(index));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            UnreadableNodes[index] = $"{NodeFile(index)}: {e.Message.TrimEnd('.')}. Make that file readable, or replace it.";
        }
    }

    // Where the directory was when a node.conf was written. Two lines have to agree, since the operator may have pointed one elsewhere.
    private string? RootIn(string? text, int index)
    {
        string[] included = [.. IncludesIn(text)];
        string? rootOfData = InstanceConfig.RootOf(text ?? "", Path.GetFileName(_machine.NodeFolder(index)), "pid");
        return included.Where(path => Path.GetFileName(path) == Path.GetFileName(_machine.CommonConfigFile))
            .Select(static path => Path.GetDirectoryName(path))
            .FirstOrDefault(root => root is [_, ..] && (root == rootOfData || included.Contains(Path.Join(root, ReleaseOptions.FileName))));
    }

    private string Readdress(string line, string? formerAddress)
    {
        string[] words = [.. ConfigText.Words(line).SelectMany(static word => word.Split(' '))];
        bool hasAddress = words is ["bind" or "bind-source-addr" or "cluster-machine" or "cluster-announce-ip", ..]
            && Array.IndexOf(words, formerAddress) > 0;
        return hasAddress ? string.Join(' ', words.Select(word => word == formerAddress ? _machine.Settings.Address : word)) : line;
    }
}
