using System;
using System.Security.Cryptography;
using System.Text;
using Hexad.Client;

namespace Hexad.Machines;

/// <summary>
/// The secret with which containers recognize each other before they share any other. A cluster stores its digest, so a changed or
/// rolled-back file admits nobody until the operator has rotated the key.
/// </summary>
/// <param name="Digest">The SHA-256 of the key, with which proofs are signed.</param>
internal sealed record JoinKey(string Digest)
{
    public const string Secret = MountedSecrets.JoinKeyFile;

    private const string Revoked = "revoked";

    /// <summary>Stands for the key where users of the database may read it.</summary>
    public string Fingerprint => Sign("fingerprint");

    /// <summary>Null if no key is mounted.</summary>
    public static JoinKey? In(MountedSecrets secrets) => secrets.JoinKey is { } key ? new(UserPasswords.HashOf(key)) : null;

    /// <summary>Whether the cluster has stored or revoked a key. A standby has the secrets of its source, but not its key.</summary>
    public static bool IsSettled(MachineDirectory machine) => StoredOn(machine) is not null;

    /// <summary>The key that this machine accepts; null for none.</summary>
    public static JoinKey? Of(MachineDirectory machine) => StoredOn(machine) switch
    {
        null => ContainerSettings.Of(machine) is { } container ? In(container.Secrets) : null,
        Revoked => null,
        var digest => new JoinKey(digest),
    };

    /// <summary>Takes the key away from the cluster with this id.</summary>
    public static SecretEntry Revocation(string cluster) => new(Secret, cluster, $"{cluster} {Revoked}");

    /// <summary>The value of the <see cref="Secret"/> for this key.</summary>
    public string Encode(MachineDirectory machine) => $"{machine.Settings.Cluster} {Digest}";

    public string Sign(params string[] words) => Convert.ToHexStringLower(HMACSHA256.HashData(
        Encoding.UTF8.GetBytes(Digest), Encoding.UTF8.GetBytes(string.Join(' ', Array.ConvertAll(words, Uri.EscapeDataString)))));

    public override string ToString() => Secret;

    private static string? StoredOn(MachineDirectory machine) =>
        machine.FindSecret(Secret)?.Split(' ') is [var cluster, var value] && cluster == machine.Settings.Cluster ? value : null;
}
