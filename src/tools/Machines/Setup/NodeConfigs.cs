using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text;

using Hexad.Client;
using Hexad.Up;

namespace Hexad.Machines;

/// <summary>The configuration files of a machine's nodes. Only the one with the secrets is overwritten; the others can be edited.</summary>
internal sealed class NodeConfigs(MachineDirectory machine)
{
    private const string Socket = "node.sock";
    private const int MaxSocketPathBytes = 107;

    private MachineSettings Settings => machine.Settings;

    // The dot keeps it from being copied to other machines.
    private string SecretsFile => machine.SecretFile(".nodes.conf");

    /// <summary>The arguments of the server. The secrets come last, so that they win over old ones that CONFIG REWRITE has saved.</summary>
    public string[] ServerArguments =>
    [
        .. Enumerable.Range(0, Settings.NodeCount).Select(FileOf),
        "--primary-port-closed", Membership.IsPending(machine) ? "yes" : "no", "--include", SecretsFile,
    ];

    /// <summary>The options that follow from the secrets. Regions share those, and so the bus's has the name of the cluster.</summary>
    public IEnumerable<(string Name, string Value)> SecretOptions()
    {
        string[] bus = [.. machine.AcceptedSecrets(MachineSecrets.BusSecret).Select(secret => $"{secret}-{Settings.Cluster}"), ""];
        return [("masterauth", machine.Secret(MachineSecrets.NodePassword)), ("cluster-bus-secret", bus[0]),
            ("cluster-bus-accepted-secret", bus[1])];
    }

    /// <summary>Writes the files that are missing, and corrects the paths of a directory that has been moved.</summary>
    public void Write()
    {
        int[] nodes = [.. Enumerable.Range(0, Settings.NodeCount)];
        string formerRoot = nodes.Where(index => Files.Exists(FileOf(index)))
            .Select(index => InstanceConfig.RootOf(Files.ReadAllText(FileOf(index)), Path.GetFileName(machine.NodeFolder(index)), "pid"))
            .FirstOrDefault(root => root is not null && root != machine.Root) ?? machine.Root;
        void Ensure(string file, string text) =>
            MachineDirectory.Write(
                file, Files.Exists(file) ? InstanceConfig.Move(Files.ReadAllText(file), formerRoot, machine.Root) : text);

        WriteSecrets();
        Ensure(machine.CommonConfigFile, Common());
        foreach (int index in nodes)
        {
            PrivateFiles.CreateFolder(machine.NodeFolder(index));
            Ensure(FileOf(index), $"""
                include {InstanceConfig.Quote(machine.CommonConfigFile)}
                dir {InstanceConfig.Quote(machine.NodeFolder(index))}
                tls-port {machine.Nodes[index].Port}
                metrics-port {Settings.MetricsPort + index}

                """ + SocketOf(index));
        }
    }

    public void WriteSecrets() => MachineDirectory.Write(SecretsFile, $"""
        user default on {Passwords(MachineSecrets.Password)} ~* &* +@all
        user {MachineDirectory.User} on {Passwords(MachineSecrets.NodePassword)} ~* &* +@all
        masteruser {MachineDirectory.User}
        standby-user {MachineDirectory.User}
        standby-password-file {InstanceConfig.Quote(machine.SecretFile(MachineSecrets.NodePassword))}
        {string.Concat(SecretOptions().Select(static option => $"{option.Name} \"{option.Value}\"\n"))}
        """);

    private string Passwords(string secret) => string.Join(' ', machine.AcceptedSecrets(secret).Select(static value => ">" + value));

    public string FileOf(int index) => Path.Join(machine.NodeFolder(index), "node.conf");

    // It admits an operator while the node refuses all others. Linux limits the length of its whole path.
    private string SocketOf(int index) =>
        Encoding.UTF8.GetByteCount(Path.Join(machine.NodeFolder(index), Socket)) <= MaxSocketPathBytes ? $"unixsocket {Socket}\n" : "";

    private string Common() => $"""
        # The options of all nodes of this machine. After a change, run "hexad service restart".
        # The cluster itself stores the users and most options: change those with ACL SETUSER and CONFIG SET.
        bind {Settings.Address}
        logfile node.log
        supervised auto
        hide-secrets-from-config-get yes

        port 0
        tls-cluster yes
        tls-replication yes
        tls-auth-clients no
        standby-tls yes
        {machine.Certificates.NodeFiles.Config}
        cluster-enabled yes
        cluster-databases 16
        cluster-node-timeout 5000
        cluster-require-full-coverage no
        cluster-allow-replica-migration no
        cluster-machine {Settings.Address}
        cluster-announce-ip {Settings.Address}
        availability-zone "{Settings.Zone}"

        appendonly yes
        appendfsync always
        save ""
        maxmemory {Settings.NodeMemoryBytes}

        primary-port {Settings.TlsPort}
        primary-port-shared yes

        """
        + (Settings.RequiresClientTls ? "" : $"primary-port-plain {Settings.Port}\n")
        + (Settings.IsCache ? "maxmemory-policy allkeys-lru\nprimary-port-order relaxed\n"
            : "maxmemory-policy noeviction\nprimary-port-unknown-outcome close\nredelivery-window 10000\n");
}
