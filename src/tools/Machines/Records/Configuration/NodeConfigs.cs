using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;

using Hexad.Client;
using Hexad.Core;
using Hexad.Options;
using Hexad.Up;

namespace Hexad.Machines;

/// <summary>Writes the configuration files of a machine's nodes. <see cref="ConfigLayout"/> describes them.</summary>
internal sealed class NodeConfigs(MachineDirectory machine)
{
    private MachineSettings Settings => machine.Settings;

    /// <summary>The dot keeps it from being copied to other machines.</summary>
    public string SecretsFile => machine.SecretFile(".nodes.conf");

    /// <summary>The arguments of each node. The secrets come last, so that they win over old ones that CONFIG REWRITE has saved.</summary>
    public string[] ServerArguments =>
    [
        .. ClientPorts.Of(machine).NodeOptions().Concat(CertificateOptions.Of(machine))
            .SelectMany(static option => new[] { $"--{option.Name}", option.Value }),
        "--client-ports-managed", "yes",
        .. Settings.StartsAlone ? ["--cluster-single-voter", "yes"] : (string[])[],
        "--primary-port-closed", SetupMarks.KeepsClientsOut(machine) ? "yes" : "no", "--include", SecretsFile,
    ];

    /// <summary>The options that follow from the secrets. Regions share those, and so the bus's has the name of the cluster.</summary>
    public IEnumerable<(string Name, string Value)> SecretOptions()
    {
        string[] bus = [.. machine.AcceptedSecrets(MachineSecrets.BusSecret).Select(secret => $"{secret}-{Settings.Cluster}"), ""];
        return [("masterauth", machine.Secret(MachineSecrets.NodePassword)), ("cluster-bus-secret", bus[0]),
            ("cluster-bus-accepted-secret", bus[1])];
    }

    /// <summary>Generates the release's files. Those of the operator are only written if they are missing or have moved.</summary>
    /// <param name="nodeFailed">Gets the error of a node's files, and the other nodes get theirs regardless; null to throw it.</param>
    public void Write(Action<string>? nodeFailed = null)
    {
        WriteSecrets();
        WriteOptions(onlyNode: null, nodeFailed);
    }

    public void WriteOptions(int? onlyNode, Action<string>? nodeFailed = null)
    {
        using (machine.ConfigWriting.Enter())
        {
            // Found before the files are read, so that none is overwritten on a disk that is mounted meanwhile.
            string[] absent = [.. Enumerable.Range(0, Settings.NodeCount).Select(machine.NodeFolder).Where(IsBrokenLink)];
            var layout = new ConfigLayout(machine, onlyNode);
            WriteFilesIn(machine.Root, layout);
            foreach (string folder in layout.WritableNodes.Select(machine.NodeFolder).Except(absent))
            {
                try
                {
                    if (!Files.Exists(Path.Join(folder, ReleaseOptions.FileName))) PrivateFiles.CreateFolder(folder);
                    WriteFilesIn(folder, layout);
                }
                catch (Exception e) when (nodeFailed is not null && e is IOException or UnauthorizedAccessException)
                {
                    nodeFailed(e.Message);
                }
            }
        }
    }

    /// <summary>A node's directory may be a link to a disk that is not mounted.</summary>
    public static bool IsBrokenLink(string folder) => !Files.FolderExists(folder) && Files.Exists(folder);

    public void WriteSecrets() => MachineDirectory.Write(SecretsFile, SecretsText());

    public string SecretsText() => $"""
        # Generated from the secrets in this directory.
        user default on {Passwords(MachineSecrets.Password)} ~* &* +@all
        user {MachineDirectory.User} on {Passwords(MachineSecrets.NodePassword)} ~* &* +@all
        masteruser {MachineDirectory.User}
        standby-user {MachineDirectory.User}
        standby-password-file {InstanceConfig.Quote(machine.SecretFile(MachineSecrets.NodePassword))}
        {string.Concat(SecretOptions().Select(static option => $"{option.Name} \"{option.Value}\"\n"))}
        """;

    private static void WriteFilesIn(string folder, ConfigLayout layout)
    {
        foreach ((string file, string text) in layout.Texts.Where(entry => Path.GetDirectoryName(entry.Key) == folder))
            if (ConfigText.Read(file) != text) PrivateFiles.Replace(file, LosslessUtf8.GetBytes(text));
    }

    private string Passwords(string secret) => string.Join(' ',
        machine.AcceptedSecrets(secret).Where(value => !RevokedPasswords.Contains(machine, value))
            .Select(static value => ConfigTokens.QuoteIfNeeded(">" + value)));

    public string FileOf(int index) => Path.Join(machine.NodeFolder(index), "node.conf");
}
