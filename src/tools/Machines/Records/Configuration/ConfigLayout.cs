// A node reads its options in this order, and the last line wins:
//
//   release.conf            generated from machine.conf
//   common.conf             the operator's, for all nodes
//   node-N/release.conf     generated: the node's directory and ports
//   node-N/node.conf        includes these three; then the operator's lines, and those of CONFIG REWRITE
//   secrets/.nodes.conf     generated
//
// CONFIG REWRITE leaves an option to the included files while it has their value, so it does not copy the release's options.
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Client;

namespace Hexad.Machines;

/// <summary>The configuration files as the next start wants them. It writes nothing, so a check can use it while the nodes run.</summary>
internal sealed class ConfigLayout
{
    public const string CommonTitle = "# Your options for all nodes of this machine. They override release.conf.";
    public const string CommonHead = $"""
        {CommonTitle}
        # After a change, run "hexad service restart".
        # The cluster itself stores the users and most options: change those with ACL SETUSER and CONFIG SET.

        """;

    /// <param name="machine">The machine.</param>
    /// <param name="onlyNode">Leaves the files of the other nodes out.</param>
    public ConfigLayout(MachineDirectory machine, int? onlyNode = null)
    {
        var stored = new StoredConfigs(machine, onlyNode);
        (ReadableNodes, UnreadableNodes) = ([.. stored.Nodes.Keys], stored.UnreadableNodes);
        WritableNodes = [.. ReadableNodes.Where(index => !stored.AwaitsMigration(index))];
        string? formerAddress = machine.AcceptedSettings?.Address;
        Texts.Add(machine.CommonConfigFile, stored.Relocate(stored.Common ?? CommonHead, formerAddress));
        Texts.Add(stored.ReleaseFile, GeneratedFile.WithChecksum(ReleaseOptions.Common(machine)));
        foreach ((int index, string? text) in stored.Nodes)
        {
            Texts.Add(stored.NodeFile(index), stored.WithIncludes(stored.Relocate(text ?? "", formerAddress), index));
            Texts.Add(stored.ReleaseFileOf(index), GeneratedFile.WithChecksum(ReleaseOptions.OfNode(machine, index)));
        }
    }

    /// <summary>By the paths of their files, in the order in which these have to be written.</summary>
    public OrderedDictionary<string, string> Texts { get; } = [];

    public IReadOnlyList<int> ReadableNodes { get; }

    /// <summary>Those whose files may be replaced by their <see cref="Texts"/>.</summary>
    public IReadOnlyList<int> WritableNodes { get; }

    /// <summary>The errors of the nodes whose node.conf cannot be read. They have no <see cref="Texts"/>.</summary>
    public Dictionary<int, string> UnreadableNodes { get; }

    public IEnumerable<string> GeneratedFiles => Texts.Keys.Where(static file => Path.GetFileName(file) == ReleaseOptions.FileName);
}
