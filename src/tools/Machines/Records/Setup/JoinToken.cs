using System;
using System.Buffers.Text;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using System.Net;
using System.Security.Cryptography;
using System.Text;

using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>
/// Lets a machine find a cluster, recognize it, and get its secrets. No machine stores tokens: each can check the signature.
/// <code>hexad:CLUSTER:EXPIRATION:AUTHORITY-HASH:SIGNATURE:PORT:ADDRESS,ADDRESS,...</code>
/// A container's name stands in place of its address, with a plus sign after it. That tells it from an address that is cut short.
/// </summary>
internal sealed record JoinToken(string Cluster, long ExpirationUnixSeconds, string AuthorityHash, string Signature, Endpoint[] Services)
{
    public const long DefaultLifetimeMs = 86_400_000;
    public const string Advice = "Run 'hexad token' on a machine of the cluster for a new one.";
    private const int MaxAddresses = 3, SignatureBytes = 18;

    /// <summary>A token that stays valid when containers get other addresses.</summary>
    public static JoinToken IssueWithNames(MachineDirectory machine, IEnumerable<Endpoint> services, long expirationUnixMs)
    {
        Roster roster = new MachineIdentity(machine).Roster;
        return Issue(machine, services.Select(service => service with { Host = roster.HostAt(service.Host) }), expirationUnixMs);
    }

    public static JoinToken Issue(MachineDirectory machine, IEnumerable<Endpoint> services, long expirationUnixMs)
    {
        (string cluster, long expiration) = (machine.Settings.Cluster, expirationUnixMs / 1000);
        return new JoinToken(cluster, expiration, HashOf(Files.ReadAllText(machine.Certificates.Files.AuthorityFile)),
            Sign(machine, expiration), [.. services.Take(MaxAddresses)]);
    }

    public static JoinToken Parse(string text) => TryParse(text) ?? throw new MachineException($"This is not a whole token. {Advice}");

    public static JoinToken? TryParse(string text) =>
        Unwrapped(text).Split(':', 7) is ["hexad", var cluster, var expiration, var hash, var signature, var portText, var addresses]
        && long.TryParse(expiration, CultureInfo.InvariantCulture, out long seconds)
        && ushort.TryParse(portText, CultureInfo.InvariantCulture, out ushort port)
        && addresses.Split(',') is { Length: <= MaxAddresses } hosts && hosts.All(IsHost)
            ? new JoinToken(cluster, seconds, hash, signature, [.. hosts.Select(host => new Endpoint(host.TrimEnd('+'), port))])
            : null;

    /// <summary>Whether a text is an IP address in its usual form. .NET also takes one that is cut short, such as 10.0.</summary>
    public static bool IsAddress(string text) => IPAddress.TryParse(text, out IPAddress? address) && address.ToString() == text;

    /// <summary>The hash of the whole text, so that no certificate can be added to it.</summary>
    public static string HashOf(string authorities) => Base64Url.EncodeToString(SHA256.HashData(Encoding.UTF8.GetBytes(authorities)));

    public static bool AreSameSecret(string first, string second) =>
        CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(first), Encoding.UTF8.GetBytes(second));

    /// <summary>Throws unless this machine's cluster has issued the token, and it has not expired.</summary>
    public void Verify(MachineDirectory machine, long unixMs)
    {
        if (Cluster != machine.Settings.Cluster || !AreSameSecret(Signature, Sign(machine, ExpirationUnixSeconds)))
            throw new MachineException($"The token is wrong, or older than the last rotation of the secrets. {Advice}");
        if (unixMs / 1000 >= ExpirationUnixSeconds)
            throw new MachineException($"The token expired at {TimeText.Of(ExpirationUnixSeconds * 1000)}. {Advice}");
    }

    public override string ToString() => $"hexad:{Cluster}:{ExpirationUnixSeconds}:{AuthorityHash}:{Signature}:{Services[0].Port}:"
        + string.Join(',', Services.Select(static service => IsAddress(service.Host) ? service.Host : $"{service.Host}+"));

    private static bool IsHost(string text) => IsAddress(text) || (text is [.. var name, '+'] && PeerList.IsHostName(name));

    // A token that was copied from a terminal or a message may have quotes around it, and line breaks within.
    private static string Unwrapped(string text) => string.Concat(text.Split()).Trim('"', '\'');

    private static string Sign(MachineDirectory machine, long expiration) => Base64Url.EncodeToString(HMACSHA256.HashData(
        Encoding.UTF8.GetBytes(machine.Secret(MachineSecrets.ServiceKey)),
        Encoding.UTF8.GetBytes($"{machine.Settings.Cluster}:{expiration}")).AsSpan(0, SignatureBytes));
}
