using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Net;

using Hexad.Client;
using Hexad.Options;

namespace Hexad.Machines;

/// <summary>
/// The check of a machine's configuration files, for the start, for a stop and for <c>status</c>. It reads them anew, as the next start
/// would, and changes nothing. It refuses what the server refuses, and what would part a node from its cluster or from its data.
/// </summary>
internal sealed class ConfigCheck
{
    private const string WayOn = "Correct or delete that line.";

    private readonly List<(int? Node, string Text)> _faults = [];
    private readonly int? _onlyNode;

    /// <param name="machine">The machine.</param>
    /// <param name="settings">Those of a running service that starts a single node; null to read machine.conf.</param>
    /// <param name="onlyNode">That node; null to check all.</param>
    public ConfigCheck(MachineDirectory machine, MachineSettings? settings = null, int? onlyNode = null)
    {
        _onlyNode = onlyNode;
        Machine = machine.Reread();
        try
        {
            Machine.Settings = settings ?? Machine.ReadSettings();
            var layout = new ConfigLayout(Machine, onlyNode);
            foreach ((int index, string error) in layout.UnreadableNodes) _faults.Add((index, error));
            Nodes = NodesOf(layout);
            foreach (NodeConfiguration node in Nodes)
                if (FaultOf(node) is { } fault) _faults.Add((node.Index, fault));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            _faults.Add((null, e.Message));
        }
    }

    /// <summary>The machine, with the settings that its file has now.</summary>
    public MachineDirectory Machine { get; }

    /// <summary>The checked nodes whose node.conf can be read.</summary>
    public IReadOnlyList<NodeConfiguration> Nodes { get; } = [];

    /// <summary>Why nodes would not start. Each names the file, the line and the way on.</summary>
    public IReadOnlyList<string> Faults => [.. _faults.Select(static fault => fault.Text).Distinct()];

    // The check of one node needs the others only if the operator has given it a port or a directory.
    private IReadOnlyList<NodeConfiguration> AllNodes => field ??= _onlyNode is null ? Nodes : NodesOf(new ConfigLayout(Machine));

    /// <summary>A fault in the file of one node does not keep the others down.</summary>
    public void RequireAnyNode()
    {
        if (Nodes.All(node => WhyRefused(node.Index) is not null)) Require();
    }

    /// <summary>Null if this node can start.</summary>
    public string? WhyRefused(int index) => _faults.Find(fault => fault.Node is null || fault.Node == index).Text;

    public void Require()
    {
        if (Faults.Count > 0) throw new MachineException(string.Join('\n', Faults));
    }

    private static string Fault(NodeConfiguration node, string option, string text) =>
        $"{(node.EditOf(option) is { } line ? NodeConfiguration.PlaceOf(line) : node.File)}: {text}";

    private NodeConfiguration[] NodesOf(ConfigLayout layout) =>
        [.. layout.ReadableNodes.Select(index => new NodeConfiguration(Machine, index, layout))];

    private string? FaultOf(NodeConfiguration node)
    {
        try
        {
            return node.Loaded.FaultyLine is { } line ? RefusalOfServer(node, line)
                : WhyUnreachable(node) ?? Contradiction(node) ?? MissingPath(node) ?? Collision(node) ?? DataLeftBehind(node);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return e.Message;
        }
    }

    private string? Contradiction(NodeConfiguration node) => node.Loaded.Fault is not { } fault ? null
        : $"{Machine.CommonConfigFile} or {node.File}: {fault.TrimEnd('.')}. Correct these options.";

    private string RefusalOfServer(NodeConfiguration node, ConfigLine line)
    {
        string fault = node.Loaded.Fault!.Replace("'\n", "': ", StringComparison.Ordinal).ReplaceLineEndings(". ").TrimEnd('.');
        if (!fault.EndsWith('?')) fault += ".";
        if (node.Edits.Contains(line)) return $"{NodeConfiguration.PlaceOf(line)}: {fault} {WayOn}";

        // A generated line fails because of its source, or because the operator has defined its user before.
        bool HasSameUser(ConfigLine edit) => ConfigText.Words(edit.Text) is ["user", var name, ..]
            && ConfigText.Words(line.Text) is ["user", var own, ..] && name == own;
        if (node.Edits.FirstOrDefault(HasSameUser) is { } user && !line.Text.Any(char.IsControl))
            return $"{NodeConfiguration.PlaceOf(user)}: the service defines this user. Delete that line, and use ACL SETUSER.";
        return Path.GetFileName(line.Path) == ReleaseOptions.FileName ? $"{Machine.SettingsFile} leads to {fault} Correct the value there."
            : $"A file in {Machine.SecretsFolder} is damaged. See 'hexad mend --help'.";
    }

    private string? WhyUnreachable(NodeConfiguration node)
    {
        string address = Machine.Settings.Address;
        bool isSingleShard = Machine.IsSingleShard;
        (string Option, bool Holds, string Need)[] needs =
        [
            ("cluster-enabled", node.Options.ClusterEnabled, "yes"),
            ("cluster-single-shard", node.Options.ClusterSingleShard == isSingleShard, isSingleShard ? "yes" : "no"),
            ("databases", !isSingleShard || node.ValueOf("databases") == "16", "16"),
            ("primary-port", !isSingleShard || node.Options.PrimaryPort != 0, $"{Machine.Settings.TlsPort}"),
            ("tls-port", node.Options.TlsPort == Machine.Nodes[node.Index].Port, $"{Machine.Nodes[node.Index].Port}"),
            ("tls-cluster", node.ValueOf("tls-cluster") == "yes" || node.Options.Port != 0, "yes"),
            ("tls-replication", node.ValueOf("tls-replication") == "yes" || node.Options.Port != 0, "yes"),
            ("tls-auth-clients", node.ValueOf("tls-auth-clients") != "yes", "no or optional"),
            ("bind", node.Options.Bind.Addresses.Any(Covers), $"with {address}"),
        ];
        return needs.Where(static need => !need.Holds).Select(need =>
            Fault(node, need.Option, $"the other machines and the tools need {need.Option} {need.Need}. {WayOn}")).FirstOrDefault();

        // A host name or a star may stand for the address.
        bool Covers(string bound) => !IPAddress.TryParse(bound.TrimStart('-'), out IPAddress? ip)
            || ip.Equals(IPAddress.Any) || ip.Equals(IPAddress.IPv6Any) || ip.Equals(IPAddress.Parse(address));
    }

    private string? MissingPath(NodeConfiguration node)
    {
        string folder = node.Options.Directory;
        if (NodeConfigs.IsBrokenLink(folder)) return $"{folder} leads to no directory. Mount its disk, or correct the link.";
        bool HasFolder(string? path) => path == Machine.NodeFolder(node.Index) || Files.FolderExists(path);
        if (!HasFolder(folder)) return Fault(node, "dir", $"there is no directory {folder}. Mount or create it, or correct that line.");
        foreach (string option in (string[])["logfile", "unixsocket", "aclfile", "tls-cert-file", "tls-key-file", "tls-ca-cert-file"])
        {
            if (node.Values.GetValueOrDefault(option) is not [_, ..] name) continue;
            string path = Path.Combine(folder, name);
            bool isUsable = option is "logfile" or "unixsocket" ? HasFolder(Path.GetDirectoryName(path)) : Files.Exists(path);
            if (!isUsable) return Fault(node, option, $"{option} {name} cannot be opened. {WayOn}");
        }

        return node.Options.AclFile.Length == 0 ? null
            : Fault(node, "aclfile", "the cluster stores the users, so a node can have no aclfile. Delete that line, and use ACL SETUSER.");
    }

    private string? Collision(NodeConfiguration node)
    {
        foreach (string option in (string[])["dir", "port", "cluster-port", "metrics-port"])
        {
            if (node.Values.GetValueOrDefault(option) is not ({ } value and not "0")) continue;
            if (AllNodes.Any(other => other.Index != node.Index && other.ValueOf(option).TrimEnd('/') == value.TrimEnd('/')))
                return Fault(node, option, $"two nodes would have {option} {value}. Give each its own, in its node.conf.");
        }

        return null;
    }

    // The node would start empty, or as a stranger to its cluster.
    private string? DataLeftBehind(NodeConfiguration node)
    {
        string[] options = ["dir", "cluster-config-file", "appenddirname", "appendfilename"];
        string Former(string option) => node.Started?.GetValueOrDefault(option)
            ?? (option == "dir" ? Machine.NodeFolder(node.Index) : NodeOptions.Find(option)!.DefaultText);
        if (Array.Find(options, option => Former(option) != node.ValueOf(option)) is not { } changed) return null;
        foreach ((string former, string next) in DataFiles(Former).Zip(DataFiles(node.ValueOf)))
        {
            if (!Files.Exists(former) || Files.Exists(next)) continue;
            return Fault(node, changed, $"with {changed} {node.ValueOf(changed)}, the node would not find {former}. Move its files while "
                + $"the service is stopped, or write: {changed} {ConfigTokens.QuoteIfNeeded(Former(changed))}");
        }

        // An old copy of a directory has the node's id and its place in the shard, but lacks writes.
        (string used, string found) = (LifeFile(Former), LifeFile(node.ValueOf));
        bool isOtherCopy = node.Started is not null && Files.Exists(used) && Files.Exists(found)
            && !Files.ReadAllBytes(used).SequenceEqual(Files.ReadAllBytes(found));
        return !isOtherCopy ? null : Fault(node, changed, $"{node.ValueOf("dir")} has a copy of the node's files that differs from "
            + $"those in use, in {Former("dir")}. If it is outdated, copy them again while the service is stopped. If it is newer, rename "
            + $"{used}. Or write: {changed} "
            + ConfigTokens.QuoteIfNeeded(Former(changed)));
    }

    private static string LifeFile(Func<string, string> option) => Path.Combine(option("dir"), option("cluster-config-file") + ".life");

    private static string[] DataFiles(Func<string, string> option) =>
    [
        Path.Combine(option("dir"), option("cluster-config-file")),
        Path.Combine(option("dir"), option("appenddirname"), option("appendfilename") + ".manifest"),
    ];
}
