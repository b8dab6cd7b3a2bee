using System;
using System.Globalization;
using System.Linq;
using System.Security.Cryptography;
using System.Text;

using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>Whether a <see cref="Ledger"/> trusts a key.</summary>
internal enum KeyTrust
{
    Unknown,
    Pinned,

    /// <summary>It gets nothing, and is never pinned again.</summary>
    Revoked,
}

/// <summary>A machine's public key, and what that machine says of itself.</summary>
/// <param name="Key">See <see cref="MachineKey.Public"/>.</param>
/// <param name="Cluster">Its region.</param>
/// <param name="Id">See <see cref="MachineIdentity.Id"/>.</param>
/// <param name="Service">Where it answers.</param>
/// <param name="SinceUnixMs">When it has made the pin.</param>
internal sealed record Pin(string Key, string Cluster, string Id, Endpoint Service, long SinceUnixMs)
{
    public KeyTrust Standing { get; init; } = KeyTrust.Pinned;

    /// <summary>The machine raises it with each change.</summary>
    public long Revision { get; init; }

    /// <summary>The <see cref="Ledger.DigestOf"/> the secrets of all regions that its files and nodes have.</summary>
    public string SharedDigest { get; init; } = "";

    /// <summary>The same for the secrets of its own region.</summary>
    public string RegionalDigest { get; init; } = "";

    /// <summary>What later releases have appended, each word after a space.</summary>
    public string UnknownWords { get; init; } = "";

    /// <summary>A short form of the key, for operators.</summary>
    public string Fingerprint => Ledger.Hash(Key);

    public static Pin Parse(string text) =>
        text.Split(' ')
            is [var key, var cluster, var id, var place, var since, var code, var revision, var shared, var regional, .. var unknown]
        && !text.Any(char.IsControl) && MachineKey.IsPublicKey(key) && Endpoint.TryParse(place, out Endpoint service)
        && JoinToken.IsAddress(service.Host) && Codes.Parse<KeyTrust>(code) is { } standing and not KeyTrust.Unknown
            ? new Pin(key, cluster, id, service, Ledger.NumberIn(since))
            {
                Standing = standing,
                Revision = Ledger.NumberIn(revision),
                SharedDigest = shared,
                RegionalDigest = regional,
                UnknownWords = string.Join(' ', unknown.Prepend("")),
            }
            : throw new MachineException("The key of a machine cannot be read.");

    /// <summary>The one that counts of two pins of the same key.</summary>
    public static Pin Later(Pin first, Pin second)
    {
        int order = (first.Standing, first.Revision).CompareTo((second.Standing, second.Revision));
        return (order != 0 ? order : string.CompareOrdinal(first.Encode(), second.Encode())) >= 0 ? first : second;
    }

    public string Encode() => string.Create(CultureInfo.InvariantCulture,
        $"{Key} {Cluster} {Id} {Service} {SinceUnixMs} {Codes.Of(Standing)} {Revision} {SharedDigest} {RegionalDigest}{UnknownWords}");

    /// <summary>Shows one other machine that the owner of this pin has the service key, without giving that away.</summary>
    public string ProofFor(string receiverKey, string serviceKey) => Convert.ToHexStringLower(
        HMACSHA256.HashData(Encoding.UTF8.GetBytes(serviceKey), Encoding.UTF8.GetBytes($"pin for {receiverKey}: {Encode()}")));

    /// <summary>A ledger may be ahead of the files, and must not go to the holder of a service key that it revokes.</summary>
    public void RequireProof(MachineDirectory receiver, Ledger ledger, string receiverKey, string proof)
    {
        SecretEntry keys = ledger.Find(MachineSecrets.ServiceKey) ?? SecretEntry.InFiles(receiver, MachineSecrets.ServiceKey);
        if (!keys.Accepted.Any(key => JoinToken.AreSameSecret(proof, ProofFor(receiverKey, key))))
            throw new MachineException($"{receiver.Settings.Address} and {Service.Host} have different secrets.");
    }
}
