using System;
using System.Collections.Generic;
using System.Globalization;
using System.IO;
using System.Linq;
using Hexad.Client;
using Hexad.Core;

namespace Hexad.Up;

/// <summary>
/// The directory of a local cluster. It has a list of the instances, and for each of them a directory with its configuration, data, log and
/// process id.
/// </summary>
public sealed class ClusterFolder(string root)
{
    private const string TimeoutOption = "cluster-node-timeout ";

    private string ListFile => Path.Combine(root, "nodes.txt");

    private string LockFile => Path.Combine(root, ".lock");

    /// <summary>The path of the directory.</summary>
    public string Root => root;

    /// <summary>The configuration of an instance.</summary>
    public string ConfigFile(LocalNode node) => Path.Combine(Folder(node), $"redis-{node.Port}.conf");

    /// <summary>The log of an instance.</summary>
    public string LogFile(LocalNode node) => Path.Combine(Folder(node), $"redis-{node.Port}.log");

    /// <summary>The standard output and error of an instance: what it writes before it has its log.</summary>
    public string OutputFile(LocalNode node) => Path.Combine(Folder(node), "output.txt");

    /// <summary>The file with the process id of an instance.</summary>
    public string PidFile(LocalNode node) => Path.Combine(Folder(node), $"redis-{node.Port}.pid");

    /// <summary>The file with the port that "hexad up" has last chosen for the dashboard of an instance.</summary>
    public string DashboardFile(LocalNode node) => Path.Combine(Folder(node), "dashboard-port.txt");

    /// <summary>The instances of the cluster in this directory; null if there is none.</summary>
    public IReadOnlyList<LocalNode>? ReadList()
    {
        if (!File.Exists(ListFile)) return null;
        var nodes = new List<LocalNode>();
        foreach (string line in TextFile.Read(File.ReadAllBytes(ListFile)).Split('\n'))
        {
            // host port shard master|replica
            string[] fields = line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries);
            if (fields is [] or [['#', ..], ..]) continue;
            if (fields is not [_, _, _, "master" or "replica"])
                throw new InvalidDataException($"{ListFile} is damaged: '{line}' is not 'host port shard master|replica'.");
            nodes.Add(new LocalNode(fields[0], CNumber.Int32(fields[1]), CNumber.Int32(fields[2]), fields[3] == "master"));
        }

        return nodes.Exists(node => node.IsMaster) ? nodes : throw new InvalidDataException($"{ListFile} is damaged: it lists no primary.");
    }

    /// <summary>Where this directory was moved or copied from, if the configuration of an instance refers to that; else null.</summary>
    public string? FormerRoot(LocalNode node)
    {
        if (!File.Exists(ConfigFile(node))) return null;
        string? written = InstanceConfig.RootOf(ReadConfig(node), Path.GetFileName(Folder(node)), Path.GetFileName(PidFile(node)));
        return written == root.TrimEnd(Path.DirectorySeparatorChar) ? null : written;
    }

    /// <summary>Makes the configuration of an instance refer to this directory, before the instance is started.</summary>
    /// <exception cref="InvalidDataException">It is empty: the server would start with its default port and directory.</exception>
    public void Adopt(LocalNode node)
    {
        string file = ConfigFile(node);
        if (new FileInfo(file) is { Exists: true, Length: 0 }) throw new InvalidDataException($"{file} is empty.");
        if (FormerRoot(node) is not { } former) return;
        ChangeConfig(node, text => InstanceConfig.Move(text, former, root.TrimEnd(Path.DirectorySeparatorChar)));
    }

    /// <summary>Changes the text of the configuration of an instance that does not run.</summary>
    public void ChangeConfig(LocalNode node, Func<string, string> change)
    {
        // A new file, because a copy may share the old one with the original through a link. It gets the same permissions.
        string file = ConfigFile(node);
        File.Copy(file, file + ".new", overwrite: true);
        File.WriteAllBytes(file + ".new", LosslessUtf8.GetBytes(change(ReadConfig(node))));
        File.Move(file + ".new", file, overwrite: true);
    }

    /// <summary>
    /// Writes the configuration of every instance that has none yet. The list is written last, so that a list means a complete directory.
    /// </summary>
    public void Write(IReadOnlyList<LocalNode> nodes, int nodeTimeoutMs, bool pinSource, bool syncsWrites = false)
    {
        Directory.CreateDirectory(root);
        foreach (LocalNode node in nodes) WriteConfig(node, LocalPlan.IsSingleShard(nodes), nodeTimeoutMs, pinSource, syncsWrites);
        File.WriteAllLines(ListFile, nodes.Select(n => $"{n.Host} {n.Port} {n.Shard} {(n.IsMaster ? "master" : "replica")}"));
    }

    /// <summary>Whether the directory of an instance has been removed.</summary>
    public bool IsRemoved(LocalNode node) => !Directory.Exists(Folder(node));

    /// <summary>Writes the configuration of an instance that has none yet.</summary>
    public void WriteConfig(LocalNode node, bool isSingleShard, int nodeTimeoutMs, bool pinSource, bool syncsWrites)
    {
        Directory.CreateDirectory(Folder(node));
        string config = Config(node, nodeTimeoutMs, pinSource) + (syncsWrites ? SyncedWrites.Config : "");
        if (node.Machine is { } machine && !pinSource) config += $"cluster-machine {machine}\n";
        if (isSingleShard)
        {
            config += $"cluster-single-shard yes\nprimary-port {LocalPlan.PrimaryPort(node.Port)}\n"
                + $"sentinel-port {LocalPlan.SentinelPort(node.Port)}\n";
            if (!pinSource) config += $"{OneServerPort.OutcomeOption} {OneServerPort.NewOutcome}\n";
        }

        if (!File.Exists(ConfigFile(node))) File.WriteAllText(ConfigFile(node), config);
    }

    /// <summary>
    /// Takes the lock without which no program may start or stop instances here, until the result is disposed; null if another has it.
    /// </summary>
    public FileStream? TryLock()
    {
        try
        {
            return new FileStream(LockFile, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        }
        catch (IOException) when (File.Exists(LockFile))
        {
            return null;
        }
    }

    /// <summary>The process id in the pid file of an instance; null if there is none.</summary>
    public int? ReadPid(LocalNode node)
    {
        if (!File.Exists(PidFile(node))) return null;
        return int.TryParse(Lines(PidFile(node)).FirstOrDefault()?.Trim(), NumberStyles.None, CultureInfo.InvariantCulture, out int pid)
            ? pid
            : null;
    }

    /// <summary>The node timeout in the configuration of an instance; null if it has none.</summary>
    public int? ReadNodeTimeoutMs(LocalNode node)
    {
        if (!File.Exists(ConfigFile(node))) return null;
        string? line = File.ReadLines(ConfigFile(node)).LastOrDefault(static l => l.StartsWith(TimeoutOption, StringComparison.Ordinal));
        return int.TryParse(line?[TimeoutOption.Length..], CultureInfo.InvariantCulture, out int timeoutMs) ? timeoutMs : null;
    }

    /// <summary>Whether the configuration of an instance has a line with this option.</summary>
    public bool HasOption(LocalNode node, string option) => ReadOption(node, option) is not null;

    /// <summary>The value of an option in the configuration of an instance; null if it has none.</summary>
    public string? ReadOption(LocalNode node, string option) => !File.Exists(ConfigFile(node)) ? null
        : ReadConfig(node).Split('\n').LastOrDefault(line => Sets(line, option))?.Trim()[option.Length..].Trim(' ', '\t', '"');

    /// <summary>Replaces options in the configuration of an instance that does not run. Null removes one.</summary>
    public void SetOptions(LocalNode node, params (string Name, string? Value)[] options) => ChangeConfig(node, text =>
        string.Join('\n', text.TrimEnd('\n').Split('\n').Where(line => !options.Any(option => Sets(line, option.Name)))
            .Concat(options.Where(static each => each.Value is not null).Select(static each => $"{each.Name} {each.Value}"))) + "\n");

    /// <summary>The last lines of an instance's output and log.</summary>
    public IEnumerable<string> LogTail(LocalNode node, int lines)
    {
        foreach (string file in (string[])[OutputFile(node), LogFile(node)])
        {
            if (!File.Exists(file)) continue;
            foreach (string line in Lines(file).TakeLast(lines)) yield return line;
        }
    }

    // On Windows, a reader must allow that the server has the file open for writing.
    private static IEnumerable<string> Lines(string file)
    {
        using var reader = new StreamReader(new FileStream(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete));
        while (reader.ReadLine() is { } line) yield return line;
    }

    private static bool Sets(string line, string option) =>
        line.Trim().Split(' ', '\t')[0].Equals(option, StringComparison.OrdinalIgnoreCase);

    private string ReadConfig(LocalNode node) => TextFile.Read(File.ReadAllBytes(ConfigFile(node)));

    private string Folder(LocalNode node) => Path.Combine(root, $"{node.Host}-{node.Port}");

    private string Config(LocalNode node, int nodeTimeoutMs, bool pinSource) =>
        $"""
        # An instance of a local cluster. You can edit this file: "hexad up" only updates its paths, when it
        # starts the cluster after the directory has been moved or copied.
        # To start this instance alone: {Invocation.Of("server")} {Invocation.Word(ConfigFile(node).ReplaceLineEndings(" "))}
        bind {node.Host}
        protected-mode no
        port {node.Port}
        dir {InstanceConfig.Quote(Folder(node))}
        pidfile {InstanceConfig.Quote(PidFile(node))}
        logfile {InstanceConfig.Quote(LogFile(node))}
        cluster-enabled yes
        cluster-config-file nodes-{node.Port}.conf
        {TimeoutOption}{nodeTimeoutMs}

        """ + (pinSource ? $"bind-source-addr {node.Host}\n" : "");
}
