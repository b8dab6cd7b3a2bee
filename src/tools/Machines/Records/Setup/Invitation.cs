using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.Core;
using Hexad.Tls;

namespace Hexad.Machines;

/// <summary>What a cluster gives for a token. Fetching it changes nothing on either side but the audit log.</summary>
/// <param name="Settings">Those of the machine that has answered.</param>
/// <param name="Services">The services of all machines, with that machine's first.</param>
/// <param name="Secrets">The cluster's secrets.</param>
internal sealed record Invitation(MachineSettings Settings, List<Endpoint> Services, Dictionary<string, string> Secrets)
{
    public const int MaxClockSkewMs = 5000;

    /// <summary>Trusts the cluster's authority.</summary>
    public required ClientTls Tls { get; init; }

    /// <summary>See <see cref="CurrentMemory"/>.</summary>
    public long NodeMemoryBytes { get => field > 0 ? field : Settings.NodeMemoryBytes; init; }

    /// <summary>Asks the token's machines in turn. The token is sent only to one that has a certificate of the token's authority.</summary>
    /// <param name="token">That of <c>hexad token</c>.</param>
    /// <param name="isForMember">Whether this machine is set up already. During an upgrade, its version may differ.</param>
    public static Invitation Fetch(JoinToken token, bool isForMember = false)
    {
        List<string> refusals = [], silences = [];
        foreach (Endpoint service in token.Services)
        {
            try
            {
                return Fetch(token, service, Greet(token, service, isForMember));
            }
            catch (ConnectionException e)
            {
                silences.Add($"{service} ({e.Message})");
            }
            catch (MachineException e)
            {
                refusals.Add(e.Message);
            }
        }

        throw new MachineException(refusals.FirstOrDefault() ?? $"No machine of the token answers: {string.Join(", ", silences)}. "
            + $"Check that its service runs, and that port {token.Services[0].Port} is open.");
    }

    private static Invitation Fetch(JoinToken token, Endpoint service, string authorities) => Peers.Trusting(authorities, tls =>
    {
        if (Peers.Send(service, tls, "JOIN", $"{token}") is not [var settings, var services, .. var secrets]) throw Strange(service);
        Dictionary<string, string> named = [];
        foreach ((string name, string text) in ServiceProtocol.SecretsIn(secrets))
            if (!named.TryAdd(name, text)) throw Strange(service);
        if (!named.ContainsKey(MachineSecrets.ServiceKey)) throw Strange(service);
        return new Invitation(
            MachineSettings.Parse(settings, $"The settings of {service.Host}"), Peers.Endpoints(services.Split(' ')), named)
        {
            Tls = tls,
            NodeMemoryBytes = CurrentMemory.In(settings) ?? 0,
        };
    });

    // The clocks are compared before any certificate is verified, since a wrong one would make that fail with a misleading error.
    private static string Greet(JoinToken token, Endpoint service, bool isForMember)
    {
        long before = Ambient.UnixMs;
        string[] hello = Peers.Send(service, new ClientTls(new TlsContextOptions { VerifiesServer = false }, null), "HELLO");
        if (hello is not [var authorities, var version, var clock, ..] || !long.TryParse(clock, out long unixMs)) throw Strange(service);
        if (JoinToken.HashOf(authorities) != token.AuthorityHash)
        {
            throw new MachineException($"The token is wrong for the cluster at {service.Host}, which has another certificate authority. "
                + JoinToken.Advice);
        }

        if (version != Versions.Hexad && !isForMember)
            throw new MachineException($"{service.Host} runs Hexad {version}, and this is {Versions.Hexad}. Install the same version.");
        long skewMs = Math.Max(before - unixMs, unixMs - Ambient.UnixMs);
        return skewMs <= MaxClockSkewMs ? authorities : throw new MachineException($"The clock of this machine is {skewMs / 1000} s "
            + $"{(unixMs < before ? "ahead of" : "behind")} that of {service.Host}. Synchronize both, for example with NTP.");
    }

    private static MachineException Strange(Endpoint service) => new($"{service} is not the service of a Hexad machine.");
}
