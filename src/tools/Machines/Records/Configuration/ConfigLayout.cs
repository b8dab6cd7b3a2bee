// A node reads its options in this order, and the last line wins:
//
//   release.conf            generated from machine.conf
//   common.conf             the operator's, for all nodes
//   node-N/release.conf     generated: the node's directory and ports
//   node-N/node.conf        includes these three; then the operator's lines, and those of CONFIG REWRITE
//   secrets/.nodes.conf     generated
//
// CONFIG REWRITE leaves an option to the included files while it has their value, so it does not copy the release's options.
//
// A file of release 0.6.0 must be migrated exactly once: a second time, the release's lines would count as deleted. So a migrated file
// says so itself, and the release.conf beside it, which is written afterwards, says so again. Either is enough, since one may be edited
// or damaged. After a power failure between two files, the next start migrates the others.
using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;

using Hexad.Client;
using Hexad.Up;

namespace Hexad.Machines;

/// <summary>The configuration files as the next start wants them. It writes nothing, so a check can use it while the nodes run.</summary>
internal sealed class ConfigLayout
{
    private const string CommonTitle = "# Your options for all nodes of this machine. They override release.conf.";
    private const string CommonHead = $"""
        {CommonTitle}
        # After a change, run "hexad service restart".
        # The cluster itself stores the users and most options: change those with ACL SETUSER and CONFIG SET.

        """;

    private readonly MachineDirectory _machine;
    private readonly string _formerRoot;
    private readonly string? _formerAddress;

    /// <param name="machine">The machine.</param>
    /// <param name="onlyNode">Leaves the files of the other nodes out.</param>
    public ConfigLayout(MachineDirectory machine, int? onlyNode = null)
    {
        _machine = machine;
        Dictionary<int, string?> nodes = ReadNodeFiles(onlyNode is { } only ? [only] : Enumerable.Range(0, machine.Settings.NodeCount));
        ReadableNodes = [.. nodes.Keys];
        string common = ConfigText.ReadEdited(machine.CommonConfigFile) ?? CommonHead;
        bool isMigrated = Files.Exists(ReleaseFile) || common.Contains(CommonTitle, StringComparison.Ordinal)
            || nodes.Values.Any(IncludesRelease);
        _formerRoot = nodes.Select(node => RootIn(node.Value, node.Key))
            .FirstOrDefault(root => root is not null && root != machine.Root) ?? machine.Root;
        _formerAddress = isMigrated ? machine.AcceptedSettings?.Address : ConfigMigration.AddressIn(common);

        common = Relocate(common);
        Texts.Add(machine.CommonConfigFile, isMigrated ? common : CommonHead + ConfigMigration.EditsOfCommon(machine, common));
        Texts.Add(ReleaseFile, GeneratedFile.WithChecksum(ReleaseOptions.Common(machine)));
        foreach ((int index, string? stored) in nodes)
        {
            string text = Relocate(stored ?? "");
            if (stored is not null && !IncludesRelease(stored) && !Files.Exists(ReleaseFileOf(index)))
                text = ConfigMigration.EditsOfNode(machine, index, text, common);
            Texts.Add(NodeFile(index), WithIncludes(text, index));
            Texts.Add(ReleaseFileOf(index), GeneratedFile.WithChecksum(ReleaseOptions.OfNode(machine, index)));
        }
    }

    /// <summary>By the paths of their files, in the order in which these have to be written.</summary>
    public OrderedDictionary<string, string> Texts { get; } = [];

    public IReadOnlyList<int> ReadableNodes { get; }

    /// <summary>The errors of the nodes whose node.conf cannot be read. They have no <see cref="Texts"/>.</summary>
    public Dictionary<int, string> UnreadableNodes { get; } = [];

    public IEnumerable<string> GeneratedFiles => Texts.Keys.Where(static file => Path.GetFileName(file) == ReleaseOptions.FileName);

    private string ReleaseFile => _machine.PathOf(ReleaseOptions.FileName);

    private static IEnumerable<string> IncludesIn(string? text) =>
        ConfigText.Lines(text ?? "").Select(IncludedBy).OfType<string>();

    private static string? IncludedBy(string line) => ConfigText.Words(line) is ["include", var path] ? path : null;

    private static bool IncludesRelease(string? text) =>
        IncludesIn(text).Any(static path => Path.GetFileName(path) == ReleaseOptions.FileName);

    private Dictionary<int, string?> ReadNodeFiles(IEnumerable<int> indexes)
    {
        Dictionary<int, string?> texts = [];
        foreach (int index in indexes)
        {
            try
            {
                texts[index] = ConfigText.ReadEdited(NodeFile(index));
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                UnreadableNodes[index] = $"{NodeFile(index)}: {e.Message.TrimEnd('.')}. Make that file readable, or replace it.";
            }
        }

        return texts;
    }

    private string NodeFile(int index) => new NodeConfigs(_machine).FileOf(index);

    private string ReleaseFileOf(int index) => Path.Join(_machine.NodeFolder(index), ReleaseOptions.FileName);

    // Where the directory was when a node.conf was written. Two lines have to agree, since the operator may have pointed one elsewhere.
    private string? RootIn(string? text, int index)
    {
        string[] included = [.. IncludesIn(text)];
        string? rootOfData = InstanceConfig.RootOf(text ?? "", Path.GetFileName(_machine.NodeFolder(index)), "pid");
        return included.Where(path => Path.GetFileName(path) == Path.GetFileName(_machine.CommonConfigFile))
            .Select(static path => Path.GetDirectoryName(path))
            .FirstOrDefault(root => root is [_, ..] && (root == rootOfData || included.Contains(Path.Join(root, ReleaseOptions.FileName))));
    }

    // The operator's lines follow the machine to another directory, and to another address.
    private string Relocate(string text)
    {
        if (_formerRoot != _machine.Root) text = InstanceConfig.Move(text, _formerRoot, _machine.Root);
        return _formerAddress == _machine.Settings.Address ? text : string.Join('\n', text.Split('\n').Select(Readdress));
    }

    private string Readdress(string line)
    {
        string[] words = [.. ConfigText.Words(line).SelectMany(static word => word.Split(' '))];
        bool hasAddress = words is ["bind" or "bind-source-addr" or "cluster-machine" or "cluster-announce-ip", ..]
            && Array.IndexOf(words, _formerAddress) > 0;
        return hasAddress ? string.Join(' ', words.Select(word => word == _formerAddress ? _machine.Settings.Address : word)) : line;
    }

    private string WithIncludes(string text, int index)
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
}
