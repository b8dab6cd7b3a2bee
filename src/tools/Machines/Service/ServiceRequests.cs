using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Client;
using Hexad.Core;
using Hexad.Transfer;

namespace Hexad.Machines;

/// <summary>
/// Answers other machines and the tools, over TLS. HELLO is for anybody, JOIN needs a token, and a <see cref="RemovalNotice"/> is signed.
/// <see cref="SealedRequests"/> rest on the machines' own keys, and the <see cref="PeerProtocol"/> on the join key. All other requests
/// have the service key as their first argument. So the secrets never pass through a node, and no user of the database can get them.
/// </summary>
internal sealed class ServiceRequests(MachineDirectory machine, MachineSetup setup, DutySupervisor duties)
{
    private readonly ToolLock _stopIntent = new(), _endedOrders = new(), _applying = new();
    private readonly Enrollment _enrollment = new(machine, setup);

    /// <summary>The one of this process.</summary>
    public SecretStore Secrets { get; init; } = new(machine);

    public BackupRequests Backup { get; init; } = new(machine, static () => null);

    public OperationRunner? Runner { get; init; }

    /// <summary>Runs <c>hexad apply</c> with these arguments, and returns its exit code and its output.</summary>
    public Func<string[], (int ExitCode, string Output)>? Apply { get; init; }

    private SealedRequests Sealed => field ??= new(machine, Secrets);

    /// <summary><paramref name="origin"/> is the address of the caller, for the <see cref="AuditLog"/>.</summary>
    public Reply Answer(string[] request, string origin = "an unknown address")
    {
        try
        {
            string[] reply = request switch
            {
                [SealedProtocol.Key, var key] => Sealed.AnswerKey(key),
                [SealedProtocol.Introduce, var pin, var proof] => Sealed.AnswerIntroduction(Pin.Parse(pin), proof),
                [SealedProtocol.Sealed, var key, var message] => Sealed.AnswerSealed(key, message),
                ["HELLO", ..] => [Files.ReadAllText(machine.Certificates.Files.AuthorityFile), Versions.Hexad, $"{Ambient.UnixMs}"],
                ["JOIN", var token] => Invite(JoinToken.Parse(token), origin),
                [PeerProtocol.Peer, var nonce] => _enrollment.Describe(nonce),
                [PeerProtocol.Enroll, var proof, var name, var address] when _enrollment.IsProof(proof) => _enrollment.Admit(name, address),
                [PeerProtocol.Apply, var proof, .. var arguments] when _enrollment.IsProof(proof) => AnswerApply(arguments),
                [RemovalNotice.Request, var id, var members, var removed, var signature] =>
                    RemovalNotice.Answer(machine, id, members, removed, signature),
                [var name, var key, .. var arguments] when IsServiceKey(key) => AnswerMachine(name, arguments, origin),
                _ => throw new MachineException(
                    $"The service of {machine.Settings.Address} has other secrets than its caller. See 'hexad status' there."),
            };
            return Reply.Aggregate(ReplyKind.Array, [.. reply.Select(static text => Reply.Scalar(ReplyKind.Bulk, text))]);
        }
        catch (Exception e) when (MachineException.IsExpected(e))
        {
            return Reply.Scalar(ReplyKind.Error, e.Message);
        }
    }

    // It takes no lock, so the machine answers while it applies new secrets.
    private bool IsServiceKey(string key) =>
        machine.AcceptedSecrets(MachineSecrets.ServiceKey).Any(own => JoinToken.AreSameSecret(own, key));

    private string[] AnswerMachine(string name, string[] arguments, string origin) => (name, arguments) switch
    {
        ("PING", []) => [],
        (AuditLog.Request, [var action]) => AuditLog.Answer(machine, action, origin),
        (OldClientRequests.Request, [var action]) => OldClientRequests.Answer(machine, action),
        (OldClientRequests.Request, [var action, var user]) => OldClientRequests.Answer(machine, action, user),
        ("CLUSTER", []) => [machine.Settings.Cluster],
        (BlueprintWriter.HostNamesRequest, []) => [.. machine.Settings.HostNames],
        ("STATE", []) => setup.State.Encode(),
        ("MACHINES", []) => [.. setup.Services().Select(static service => $"{service}")],
        ("ANNOUNCE", [var address]) when JoinToken.IsAddress(address) => setup.Announce(address).Encode(),
        ("PROBE", [var address]) when JoinToken.IsAddress(address) => MachinePorts.ClosedAt(machine.Settings, address),
        ("REGION", [var cluster, var services]) => setup.State is { Phase: not SetupPhase.Member } state
            ? throw new MachineException($"The other region is not set up: {state.Text}") : AnswerRegion(cluster, services),
        ("REPORT", []) => Report().Encode(),
        ("CHECK-FOLDER", [var path]) when Path.IsPathRooted(path) => CheckFolder(path),
        (EndedOrders.Request, _) => AnswerEndedOrders(arguments),
        (HttpVariables.Request, []) => HttpVariables.Digests(),
        (BackupRequests.Snapshot, [var work]) => Backup.AnswerSnapshot(work),
        (BackupRequests.Check, [var work]) => Backup.AnswerCheck(work),
        (BackupRequests.Backlog, [var digits]) when uint.TryParse(digits, out uint agoMs) => Backup.AnswerBacklog(agoMs),
        (BackupRequests.Followed, []) => [$"{Backup.FollowedNumber()}"],
        (RunnerRequests.Kinds, []) => AnswerKinds(),
        (StopIntent.Request, []) => AnswerStopIntent(),
        (Succession.Request, [var address]) when JoinToken.IsAddress(address) => Succession.Answer(machine, address),
        (PortRequests.Request, _) => PortRequests.Answer(machine, arguments),
        (ImportRequests.Check, _) => ImportRequests.AnswerCheck(arguments),
        (SourceAccess.WatchRequest, [var url, var authority, var certificate, var key, .. var rest]) =>
            ImportRequests.AnswerWatch(machine, new(url, authority, certificate, key) { ServerName = rest.FirstOrDefault("") }),
        _ => throw new MachineException($"{machine.Settings.Address} runs Hexad {Versions.Hexad}, {ServiceProtocol.UnknownRequest}"),
    };

    private MachineReport Report()
    {
        var report = OwnReport.Measure(machine, duties.Failures);
        return report with { Findings = [.. report.Findings, .. duties.CrashFindings(machine.Settings.Address), .. Backup.Findings()] };
    }

    private string[] AnswerRegion(string cluster, string services)
    {
        using var regions = new Regions(machine);
        return regions.Answer(cluster, services);
    }

    private string[] AnswerApply(string[] arguments)
    {
        if (Apply is null || setup.State.Phase != SetupPhase.Member) throw new MachineException(setup.State.Text);
        using (_applying.Enter())
        {
            (int exitCode, string output) = Apply(arguments);
            return [$"{exitCode}", output];
        }
    }

    private string[] AnswerKinds()
    {
        Runner?.Wake();
        return OperationWorks.Kinds;
    }

    private string[] AnswerStopIntent()
    {
        using (_stopIntent.Enter()) return StopIntent.Answer(machine);
    }

    private string[] AnswerEndedOrders(string[] added)
    {
        using (_endedOrders.Enter()) return EndedOrders.Answer(machine, added);
    }

    private string[] CheckFolder(string path)
    {
        BackupTarget.CheckFolder(machine, path);
        return [];
    }

    private string[] Invite(JoinToken token, string origin)
    {
        token.Verify(machine, Ambient.UnixMs);
        DamagedSecrets.RequireNone(machine);
        string services = string.Join(' ', setup.Services());
        MachineSettings inherited = setup.SettingsToInherit();
        string settings = setup.State.Phase == SetupPhase.Member ? CurrentMemory.Format(inherited, machine) : inherited.Format();
        Dictionary<string, string> secrets;
        using (Secrets.Writing.Enter())
        {
            // A rotation may have revoked it while the nodes were asked.
            token.Verify(machine, Ambient.UnixMs);
            secrets = machine.ReadSecrets();
        }

        RevokedPasswords.NoteIn(secrets, machine);
        AuditLog.Write(machine, $"gave the secrets for {AuditLog.NameOf(token)}, to a caller", origin);
        return [settings, services, .. secrets.SelectMany(static it => new[] { it.Key, it.Value })];
    }
}
