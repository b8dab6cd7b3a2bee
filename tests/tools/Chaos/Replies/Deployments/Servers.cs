using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Client;
using Hexad.Processes;

namespace Hexad.Chaos.Replies.Deployments;

/// <summary>Manually configured servers of Hexad or Redis: a plain one, or a classic cluster of three shards with replicas.</summary>
internal sealed class Servers : Deployment
{
    private const string Host = "127.0.0.1", Password = Identity.PasswordPrefix + "of-the-servers";
    private readonly Certificates _certificates = new();
    private readonly string _folder = Directory.CreateTempSubdirectory("hexad-replies-").FullName;
    private readonly ReplySettings _settings;
    private readonly ServerProcess[] _processes;

    public Servers(ReplySettings settings)
    {
        _settings = settings;
        Secrets = [Password];
        Trust(_certificates.Authority);
        (string certificate, string key) = _certificates.Issue("node", host: Host);
        string[] cluster = ["--cluster-enabled", "yes", "--tls-cluster", "yes", "--cluster-node-timeout", $"{Patience.UsualMs}"];
        string[] options =
        [
            "--port", "0", "--bind", Host, "--tls-cert-file", certificate, "--tls-key-file", key,
            "--tls-ca-cert-file", _certificates.Authority, "--tls-auth-clients", "no", "--tls-replication", "yes",
            "--requirepass", Password, "--masterauth", Password, "--save", "", "--appendonly", "yes",
            "--io-threads", $"{settings.IoThreads}", "--repl-diskless-sync-delay", "0", .. IsSharded ? cluster : [],
        ];
        int count = IsSharded ? 6 : 1;
        _processes = [.. Enumerable.Range(FreePorts.Take(count), count).Select(port => Describe(port, options))];
    }

    public override Endpoint[] Nodes => [.. _processes.Select(static process => process.Endpoint)];

    public override bool IsSharded => _settings.SetUp == SetUp.Classic;

    public override IEnumerable<(string Name, string Text)> Logs => _processes.Select(static process => ($"{process.Port}", process.Log));

    public override void Create()
    {
        Start();
        if (IsSharded) FormCluster();
        AwaitHealth();
    }

    public override void Restart()
    {
        // The replicas go first, so that no primary waits for them.
        foreach (ServerProcess process in _processes.OrderBy(process => PrimaryOf(process.Endpoint) is null).ToArray())
            if (process.Stop() is not 0 and int code) throw new ViolationException($"{process.Endpoint} has ended with exit code {code}");
        Start();
        AwaitHealth();
    }

    public override void Configure(params string[] command)
    {
        foreach (Endpoint node in Nodes) Call(node, command);
    }

    public override Endpoint Route(int slot, Identity client) => Owners[slot] ?? Nodes[0];

    public override void Dispose()
    {
        foreach (ServerProcess process in _processes) process.Dispose();
        _certificates.Dispose();
    }

    private ServerProcess Describe(int port, string[] options)
    {
        string folder = Path.Combine(_folder, $"{port}");
        string[] command = [.. _settings.Variables, .. _settings.Server, "--tls-port", $"{port}", "--dir", folder, .. options];
        return LoggedProcess.Of(command, folder, new Endpoint(Host, port));
    }

    private void Start()
    {
        foreach (ServerProcess process in _processes) process.Start();
        Await("all servers reply", () => Nodes.All(node => Call(node, "PING").Text == "PONG"));
    }

    private void FormCluster()
    {
        string program = _settings.Server[0];
        string[] client = _settings.IsHexad ? [program, "cli"] : [Path.Combine(Path.GetDirectoryName(program)!, "redis-cli")];
        Outcome formed = Shell.Run(client[0],
        [
            .. client[1..], "--tls", "--cacert", _certificates.Authority, "-a", Password, "--cluster", "create",
            .. Nodes.Select(static node => $"{node}"), "--cluster-replicas", "1", "--cluster-yes",
        ], limitMs: 2 * Patience.UsualMs);
        if (formed.Code != 0) throw new SetupException($"the cluster could not be formed: {formed}");
        Await("each shard has a replica", () => Nodes.Count(node => PrimaryOf(node) is not null) == Nodes.Length / 2);
    }
}
