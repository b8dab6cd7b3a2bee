using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Security.Cryptography.X509Certificates;
using Hexad.Client;
using Hexad.Control;
using Hexad.Core;
using Hexad.Machines;

namespace Hexad.Fuzz.Targets;

/// <summary>A copy of a machine that a release has stored, on a <see cref="ClosedHost"/>, with scripted nodes and peers.</summary>
internal sealed class SampleMachine : IDisposable
{
    public const string RosterText = "machine 0123456789abcdef registered 127.0.0.2 key a b\nmachine 1 presumed 127.0.0.1 key\n"
        + "machine 2 removed 127.0.0.9 key\nlater line";

    private const string Root = "/machine";

    private static readonly string Recorded = Path.Combine(AppContext.BaseDirectory, "seeds/machine");
    private static readonly Dictionary<string, byte[]> RecordedFiles = Directory.GetFiles(Recorded, "*", SearchOption.AllDirectories)
        .ToDictionary(static file => Root + file[Recorded.Length..], File.ReadAllBytes);

    private static readonly DateTimeOffset Now = TimeOfCertificate();

    public SampleMachine()
    {
        Ambient.Host = new ClosedHost(new MemoryFiles(RecordedFiles), Now,
            (to, request) => to.Port == Peer.Port ? PeerReply(request) : NodeReply(request));
        var intact = new MachineDirectory(Root);
        Facts[ClusterGoal.Entry] = MachineSetup.GoalOf(intact.Settings, ["127.0.0.1", "127.0.0.2", "127.0.0.3"]).Encode();
        Facts["region:west"] = $"{Peer}";
    }

    /// <summary>The service of another machine.</summary>
    public static Endpoint Peer { get; } = new("127.0.0.2", MachineSettings.DefaultPort + MachineSettings.BusOffset);

    public MachineDirectory Machine { get; } = new(Root);

    /// <summary>The shared document, as the nodes have it.</summary>
    public Dictionary<string, string> Facts { get; } = [];

    /// <summary>What each service replies, in RESP.</summary>
    public Func<string[], string> PeerReply { get; set; } = static _ => "-The service refuses.\r\n";

    public string Key => Machine.Secret(MachineSecrets.ServiceKey);

    public JoinToken Token => JoinToken.Issue(Machine, [Peer], Ambient.UnixMs + JoinToken.DefaultLifetimeMs);

    public static string ArrayOf(IReadOnlyCollection<string> texts) => $"*{texts.Count}\r\n{string.Concat(texts.Select(BulkOf))}";

    /// <summary>The reply of this machine's service.</summary>
    public Reply Answer(params string[] request)
    {
        using var membership = new MachineSetup(Machine);
        return new ServiceRequests(Machine, membership, new DutySupervisor()).Answer(request);
    }

    /// <summary>Runs a duty once.</summary>
    public void Run(Duty duty)
    {
        using IDisposable? resources = duty.Resources;
        duty.Run(new DutyContext(Machine, ClusterTool.ClusterLog.Quiet().Console, static () => { }, default));
    }

    public void Dispose() => Ambient.Host = null;

    private static string BulkOf(string text) => $"${LosslessUtf8.GetBytes(text).Length}\r\n{text}\r\n";

    private static DateTimeOffset TimeOfCertificate()
    {
        using var certificate = X509Certificate2.CreateFromPem(File.ReadAllText(Path.Combine(Recorded, "machine.pem")));
        return certificate.NotBefore.ToUniversalTime().AddDays(2);
    }

    private string NodeReply(string[] request) => request switch
    {
        ["CLUSTER", "FACTS", "GET" or "COPY", var prefix] => ArrayOf([.. Facts
            .Where(fact => fact.Key.StartsWith(prefix, StringComparison.Ordinal)).SelectMany(static it => new[] { it.Key, it.Value })]),
        ["CLUSTER", "FACTS", "AMEND", ..] => ":1\r\n",
        ["CLUSTER", "INFO"] => BulkOf("cluster_known_nodes:9\r\ncluster_slots_assigned:16384\r\n"),
        _ => "+OK\r\n",
    };
}
