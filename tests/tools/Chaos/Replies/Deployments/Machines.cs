using System.Collections.Generic;
using System.Diagnostics;
using System.IO;
using System.Linq;
using Hexad.Client;
using Hexad.Processes;

namespace Hexad.Chaos.Replies.Deployments;

/// <summary>Three machines of "hexad create", on addresses of the loopback interface. Clients use their port for clients.</summary>
internal sealed class Machines(ReplySettings settings) : Deployment
{
    private const int NodesIfSharded = 3, TimeoutForCrashesMs = 10_000;
    private static readonly string[] Hosts = ["127.0.8.1", "127.0.8.2", "127.0.8.3"];
    private readonly string _folder = Directory.CreateTempSubdirectory("hexad-replies-").FullName;
    private readonly int _port = FreePorts.TakeWithSentinel(1 + NodesIfSharded);
    private readonly Dictionary<string, ServerProcess> _services = [];

    public override Endpoint[] Nodes =>
        [.. Enumerable.Range(_port + 1, IsSharded ? NodesIfSharded : 1).SelectMany(port => Hosts.Select(host => new Endpoint(host, port)))];

    public override bool IsSharded => settings.SetUp == SetUp.Sharded;

    public override bool HasStaleSubscriberCounts => IsSharded;

    public override IEnumerable<(string Name, string Text)> Logs => Directory.EnumerateFiles(_folder, "*log", SearchOption.AllDirectories)
        .Select(file => (Path.GetRelativePath(_folder, file).Replace('/', '-').Replace(".log", ""), File.ReadAllText(file)));

    public override void Create()
    {
        string[] shape = IsSharded ? ["--sharded"] : [];
        Launch(Hosts[0], ["create", "--address", Hosts[0], "--port", $"{_port}", "--node-memory", "1gb", "--foreground", .. shape]);
        AwaitOutput(Hosts[0], "hexad join ");
        foreach (string host in Hosts[1..])
        {
            Launch(host, ["join", Verb("token").Split().MaxBy(static word => word.Length)!, "--address", host, "--foreground"]);
            AwaitOutput(host, "has joined");
        }

        string directory = DirectoryOf(Hosts[0]);
        Trust(Path.Combine(directory, "ca.crt"));
        Secrets = [.. ((string[])["password", "node-password"]).Select(name => File.ReadAllText($"{directory}/secrets/{name}").Trim())];
        Verb("status", "--wait", $"{2 * Patience.UsualMs / 1000}");
        AwaitHealth();

        // A busy computer must not cause a failover that the run has not planned, but each crash lasts as long as these timeouts.
        int timeoutMs = settings.Faults.Contains(Kind.Crashes) ? TimeoutForCrashesMs : Patience.UsualMs / 2;
        Configure("CONFIG", "SET", "cluster-node-timeout", $"{timeoutMs}", "cluster-durable-timeout", $"{timeoutMs}");
        Configure("CONFIG", "SET", "cluster-call-timeout", $"{Patience.UsualMs / 2}");

        // Nor may the manager, which would even out the primaries after each fault.
        if (IsSharded && settings.Faults.Length > 0) Verb("manager", "pause", $"{settings.Seconds + 3_600}s");
    }

    /// <summary>Kills all machines: a write that they have acknowledged is on disk.</summary>
    public override void Restart()
    {
        foreach (string host in Hosts) Kill(host);
        foreach (string host in Hosts) Start(host);
        AwaitRedundancy();
        AwaitHealth();
    }

    public override void Configure(params string[] command) => Call(new Endpoint(Hosts[0], _port), command);

    public override Endpoint Route(int slot, Identity client)
    {
        string primary = Owners[slot]?.Host ?? Hosts[0];
        string[] hosts = settings.SetUp switch
        {
            SetUp.Direct => [primary],
            SetUp.Relayed => [.. Hosts.Where(host => host != primary)],
            _ => Hosts,
        };
        return new Endpoint(hosts[client.Number % hosts.Length], _port);
    }

    public override void AwaitRedundancy() => Await("each shard has all its copies", () =>
    {
        (int shards, int copies) = (IsSharded ? Hosts.Length : 1, Hosts.Length);
        return shards == Nodes.Select(node => Call(node, "INFO", "durability").Text).Count(info =>
            ServerProcess.FieldOf(info, "durability_state") == "primary"
            && ServerProcess.FieldOf(info, "durability_in_sync").Split(',').Length == copies);
    });

    /// <summary>Kills the service of a machine, with its nodes.</summary>
    public void Kill(string host)
    {
        if (!_services[host].Runs) throw new ViolationException($"the service of {host} has ended by itself");
        using Process service = Process.GetProcessById(_services[host].ProcessId);
        service.Kill(entireProcessTree: true);
        _services[host].AwaitEnd();
    }

    public void Start(string host) => Launch(host, ["service", "run"]);

    public override void Dispose()
    {
        foreach ((string host, ServerProcess service) in _services)
        {
            if (service.Runs) Kill(host);
            service.Dispose();
        }
    }

    private string DirectoryOf(string host) => Path.Combine(_folder, host, "machine");

    private string[] Command(string host, string[] arguments) =>
        [.. settings.Variables, $"XDG_STATE_HOME={_folder}", settings.Server[0], .. arguments, "--dir", DirectoryOf(host)];

    private void Launch(string host, string[] arguments)
    {
        _services.GetValueOrDefault(host)?.Dispose();
        _services[host] = LoggedProcess.Of(Command(host, arguments), Path.Combine(_folder, host), new Endpoint(host, _port));
        _services[host].Start();
    }

    private void AwaitOutput(string host, string text)
    {
        ServerProcess service = _services[host];
        Patience.Until(() => service.Log.Contains(text) || !service.Runs, $"{host} is set up", 2 * Patience.UsualMs, () => service.Log);
        if (!service.Runs) throw new SetupException($"{host} could not be set up:\n{service.Log}");
    }

    private string Verb(params string[] arguments)
    {
        Outcome outcome = Shell.Run("env", Command(Hosts[0], arguments), limitMs: 3 * Patience.UsualMs);
        return outcome.Code == 0 ? outcome.Output : throw new ViolationException($"hexad {arguments[0]} has failed: {outcome}");
    }
}
