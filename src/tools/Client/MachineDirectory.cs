// The directory that "hexad create" or "hexad join" has made. Only its owner can read it.
//
//   machine.conf                  the settings; written last, so a directory without it is no machine
//   machine.accepted              the settings that are in effect, with a checksum
//   divided                       exists once the node of a single shard starts as a sharded one
//   identity, roster              the id of this machine, and its copy of the list of all machines
//   secrets/                      the same on all machines: passwords, keys and the certificate authority
//   machine.pem, ca.crt, ...      see MachineCertificates
//   release.conf, common.conf     the options of all nodes: those of the release, and those of the operator
//   node-1/, node-2/, ...         the configuration, data and log of each node
//   container/                    what "hexad run" was given at its last start
//   pid, service.log
using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text;

using Hexad.Core;
using Hexad.Tls;

namespace Hexad.Client;

/// <summary>The files, addresses and login of one machine. Members that read a file throw <see cref="IOException"/>.</summary>
public sealed class MachineDirectory(string path)
{
    /// <summary>The environment variable that names the directory.</summary>
    public const string Variable = "HEXAD_DIR";

    /// <summary>The directory of the package's service.</summary>
    public const string PackagePath = "/var/lib/hexad/machine";

    /// <summary>The default directory of <c>hexad run</c>, where images have their volume.</summary>
    public const string ContainerPath = "/data";

    /// <summary>The subdirectory that only <c>hexad run</c> makes. It outlasts the machines that are set up beside it.</summary>
    public const string ContainerFolderName = "container";

    /// <summary>The user of the nodes and the tools. Applications are the default user.</summary>
    public const string User = "hexad";

    private const string DividedFile = "divided";

    private MachineSettings? _settings;
    private ClientTls? _tls;

    /// <summary>Keeps two threads from writing the certificates at once.</summary>
    internal ToolLock Renewal { get; } = new();

    /// <summary>The same for the configuration files of the nodes.</summary>
    public ToolLock ConfigWriting { get; } = new();

    public string Root { get; } = Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));

    public string SettingsFile => PathOf("machine.conf");

    public string AcceptedSettingsFile => PathOf("machine.accepted");

    public string SecretsFolder => PathOf("secrets");

    public string TrustFile => PathOf("ca.crt");

    public MachineCertificates Certificates => new(this);

    public string CommonConfigFile => PathOf("common.conf");

    public string PidFile => PathOf("pid");

    public string LogFile => PathOf("service.log");

    /// <summary>Whether it is the directory of a machine, and this user may read it.</summary>
    public bool Exists => Files.Exists(SettingsFile);

    /// <summary>
    /// The settings, which are read once. Setting them writes nothing. While the file has a bad line, they are those of the last start, so
    /// that the tools reach the machine, and <c>status</c> can name the line.
    /// </summary>
    public MachineSettings Settings
    {
        get => _settings ??= ReadUsableSettings();
        set => _settings = value;
    }

    /// <summary>
    /// The settings of the service's last start; null if they are unknown. Lines that only count at the set-up have the values of then.
    /// </summary>
    public MachineSettings? AcceptedSettings =>
        GeneratedFile.Read(AcceptedSettingsFile) is { } text ? MachineSettings.Parse(text, AcceptedSettingsFile) : null;

    /// <summary>Whether the node starts with <c>cluster-single-shard yes</c>.</summary>
    public bool IsSingleShard => Settings.IsUndivided && !Files.Exists(PathOf(DividedFile));

    /// <summary>The ordinary ports of this machine's nodes.</summary>
    public IReadOnlyList<Endpoint> Nodes => Settings.NodesAt(Settings.Address);

    /// <summary>The first node that can speak for the cluster, or else the first.</summary>
    public Endpoint SoundNode => Nodes.MinBy(IsUnsound)!;

    /// <summary>The port for applications, with TLS.</summary>
    public Endpoint ClientPort => new(Settings.Address, Settings.TlsPort);

    /// <summary>The login for all nodes, with TLS. It can be kept, since it follows rotations of password and authority.</summary>
    public Credentials Login => new(this)
    {
        Tls = _tls ??= new ClientTls(new TlsContextOptions { AuthorityFile = TrustFile }, null) { Typed = "" },
    };

    /// <summary>TLS for the services of machines, which trusts only the cluster's own authority.</summary>
    public ClientTls ServiceTls =>
        field ??= new ClientTls(new TlsContextOptions { AuthorityFile = Certificates.Files.AuthorityFile }, null);

    /// <summary>With the settings as they are on disk now. It shares the TLS context, which follows its files and is never freed.</summary>
    public MachineDirectory Reread() => new(Root) { _tls = _tls };

    /// <summary>The directory of <c>--dir</c>, or else of <see cref="Variable"/>, or else the default. It need not exist.</summary>
    public static MachineDirectory Choose(string? flag, string? fallback = null) =>
        new(flag ?? (Ambient.Variable(Variable) is { Length: > 0 } named ? named : fallback ?? FindContainer() ?? PackagePath));

    /// <summary>The default directory of <c>hexad run</c>, if that has run here in place of the package's service; else null.</summary>
    public static string? FindContainer() =>
        Files.Exists($"{ContainerPath}/{ContainerFolderName}/settings") && !Files.FolderExists(PackagePath) ? ContainerPath : null;

    /// <summary>The settings that the file has now.</summary>
    public MachineSettings ReadSettings() =>
        MachineSettings.Parse(TextFile.Read(Files.ReadAllBytes(SettingsFile), SettingsFile), SettingsFile, AcceptedSettings);

    /// <summary>Decides how the node of a single shard starts next.</summary>
    public void StoreShape(bool isSharded)
    {
        if (isSharded) Write(PathOf(DividedFile), "");
        else if (Files.Exists(PathOf(DividedFile))) Delete(PathOf(DividedFile));
    }

    public string PathOf(string name) => Path.Join(Root, name);

    /// <summary>The directory of a node, counted from 0.</summary>
    public string NodeFolder(int index) => PathOf($"node-{index + 1}");

    public string AcceptedOptionsFile(int index) => Path.Join(NodeFolder(index), "options.accepted");

    /// <summary>The options that the operator's files have given a node at its last start; null if they are unknown.</summary>
    public Dictionary<string, string>? AcceptedOptions(int index) =>
        GeneratedFile.Read(AcceptedOptionsFile(index))?.Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(static line => QuotedText.Split(line)!.ConvertAll(static word => LosslessUtf8.GetString(word)))
            .ToDictionary(static words => words[0], static words => words[1]);

    /// <summary>Where a node has its data and its log: in its directory, unless the operator has set <c>dir</c>.</summary>
    public string DataFolder(int index) => AcceptedOptions(index)?.GetValueOrDefault("dir") ?? NodeFolder(index);

    /// <summary>A node's <c>nodes.conf</c>.</summary>
    public string ViewFile(int index) =>
        Path.Combine(DataFolder(index), AcceptedOptions(index)?.GetValueOrDefault("cluster-config-file") ?? "nodes.conf");

    /// <summary>It exists while a node has failed, is shut down or is damaged.</summary>
    public string TroubleFile(int index) => NodeFolder(index) + ".trouble";

    /// <summary>Whether this is a node of this machine that cannot speak for the cluster: it is in trouble, or new and alone.</summary>
    public bool IsUnsound(Endpoint node) =>
        Nodes.Where((own, index) => own == node && (Files.Exists(TroubleFile(index)) || HostsKnownTo(index).Length < 2)).Any();

    /// <summary>The addresses of the machines that a node knows, or knew when it stopped.</summary>
    public string[] HostsKnownTo(int index) =>
        [.. NodesKnownTo(index).Select(static node => node.Host).Where(static host => host.Length > 0).Distinct()];

    /// <summary>What can be read of a node's <see cref="ViewFile"/>.</summary>
    public StoredNode[] NodesKnownTo(int index)
    {
        try
        {
            string file = ViewFile(index);
            return Files.Exists(file) ? [.. Files.ReadLines(file).Select(StoredNode.Parse).OfType<StoredNode>()] : [];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // It has just been set aside, or its disk fails. The node reports that, and the other nodes know the machines too.
            return [];
        }
    }

    public string SecretFile(string name) => Path.Join(SecretsFolder, name);

    /// <summary>The text of a secret, without its last line break.</summary>
    public string Secret(string name) => Files.ReadAllText(SecretFile(name)).TrimEnd('\n');

    /// <summary>Like <see cref="Secret"/>; null if there is none.</summary>
    public string? FindSecret(string name)
    {
        try
        {
            return Files.Exists(SecretFile(name)) ? Secret(name) : null;
        }
        catch (FileNotFoundException)
        {
            // A rotation has just deleted it.
            return null;
        }
    }

    /// <summary>The value of a secret, followed by the others that count while it is rotated.</summary>
    public string[] AcceptedSecrets(string name)
    {
        // A rotation moves a value through the files in this order, so a reader needs no lock to see each value that counts.
        string? next = FindSecret(MachineSecrets.Next(name)), used = Secret(name), former = FindSecret(MachineSecrets.Former(name));
        return [.. new[] { used, next, former }.OfType<string>().Distinct()];
    }

    /// <summary>All secrets by their names.</summary>
    public Dictionary<string, string> ReadSecrets() =>
        Files.ListFiles(SecretsFolder).Select(static file => Path.GetFileName(file)).Where(MachineSecrets.IsName)
            .ToDictionary(static name => name, Secret);

    /// <summary>Stores a secret on this machine alone. An empty text deletes it.</summary>
    public void WriteSecret(string name, string text)
    {
        if (text.Length == 0) FileChecksum.Delete(SecretFile(name));
        else if (MachineSecrets.HasChecksum(name)) FileChecksum.Write(SecretFile(name), text.TrimEnd('\n') + "\n");
        else Write(SecretFile(name), text.TrimEnd('\n') + "\n");
    }

    /// <summary>Deletes a file durably, if it exists.</summary>
    public static void Delete(string file)
    {
        Files.Delete(file);
        Files.SyncFolder(Path.GetDirectoryName(file)!);
    }

    /// <summary>Replaces a file atomically and durably, unless it has this text. Only its owner can read it.</summary>
    public static void Write(string file, string text)
    {
        if (!Files.Exists(file) || Files.ReadAllText(file) != text) PrivateFiles.Replace(file, Encoding.UTF8.GetBytes(text));
    }

    private MachineSettings ReadUsableSettings()
    {
        try
        {
            return ReadSettings();
        }
        catch (IOException)
        {
            if (Exists && AcceptedSettings is { } accepted) return accepted;
            throw;
        }
    }
}

/// <summary>The names of the files in <see cref="MachineDirectory.SecretsFolder"/>.</summary>
public static class MachineSecrets
{
    /// <summary>The password of applications.</summary>
    public const string Password = "password";

    /// <summary>The password of <see cref="MachineDirectory.User"/>.</summary>
    public const string NodePassword = "node-password";

    public const string BusSecret = "bus-secret";

    /// <summary>Signs tokens, and admits machines to each other's service. No node knows it.</summary>
    public const string ServiceKey = "service-key";

    /// <summary>The certificate and key of the authority that signs.</summary>
    public const string Authority = "authority";

    /// <summary>The authority of the operator's own certificates, if there are any.</summary>
    public const string OwnAuthority = "own-ca.crt";

    /// <summary>During a rotation: the value that is accepted already, and will be used once all machines have it.</summary>
    public static string Next(string name) => "next-" + name;

    /// <summary>During a rotation: the value that is no longer used, and still accepted.</summary>
    public static string Former(string name) => "former-" + name;

    /// <summary>All have a <see cref="FileChecksum"/>, except the one that the operator edits.</summary>
    public static bool HasChecksum(string name) => name != OwnAuthority;

    /// <summary>Whether a secret may have this name.</summary>
    public static bool IsName(string name) =>
        name is [not '.', ..] and { Length: <= 64 } && name.All(static c => char.IsAsciiLetterOrDigit(c) || c is '-' or '.')
        && !name.EndsWith(".new", StringComparison.Ordinal);
}
