// A machine's own key pair, on the curve P-256. Its private half is in no reply, ledger or backup.
//
// Two machines derive the same secret from their keys (ECDH). Each message has a random salt, from which HKDF makes a key for this
// message and direction alone:
//
//   salt (32 bytes) | tag of AES-GCM (16) | encrypted words
using System;
using System.Collections.Concurrent;
using System.Linq;
using System.Security.Cryptography;
using System.Text;

using Hexad.Client;

namespace Hexad.Machines;

/// <summary>Seals messages, so that only the receiver can read them, and knows their sender. All members are for any thread.</summary>
internal sealed class MachineKey
{
    private const int NumberBytes = 32, SaltBytes = 32, TagBytes = 16, CipherKeyBytes = 32;

    // No key encrypts twice.
    private static readonly byte[] Nonce = new byte[12];

    private readonly byte[] _private;
    private readonly ConcurrentDictionary<string, byte[]> _agreed = new();

    private MachineKey(string publicKey, byte[] privateKey) => (Public, _private) = (publicKey, privateKey);

    /// <summary>Both coordinates, in hexadecimal digits.</summary>
    public string Public { get; }

    /// <summary>The dot keeps it from other machines. It has several lines, so no node takes it for a password file.</summary>
    public static string FileOf(MachineDirectory machine) => machine.SecretFile(".machine-key");

    public static bool IsPublicKey(string text) => text.Length == 4 * NumberBytes && text.All(char.IsAsciiHexDigitLower);

    /// <summary>Null if it is missing or damaged.</summary>
    public static MachineKey? Find(MachineDirectory machine) =>
        GeneratedFile.Read(FileOf(machine))?.Split('\n') is [var publicKey, var privateKey, ""]
            ? new MachineKey(publicKey, Convert.FromHexString(privateKey)) : null;

    public static MachineKey Of(MachineDirectory machine) => Find(machine)
        ?? throw new MachineException($"{FileOf(machine)} is missing or damaged. The service of this release makes a new one.");

    public static MachineKey Create(MachineDirectory machine)
    {
        using ECDsa pair = Ambient.Host?.Keys.CreateKey() ?? ECDsa.Create(ECCurve.NamedCurves.nistP256);
        ECParameters numbers = pair.ExportParameters(includePrivateParameters: true);
        string publicKey = Convert.ToHexStringLower([.. numbers.Q.X!, .. numbers.Q.Y!]);
        GeneratedFile.Write(FileOf(machine), $"{publicKey}\n{Convert.ToHexStringLower(numbers.D!)}\n");
        return new MachineKey(publicKey, numbers.D!);
    }

    /// <param name="receiver">Its public key.</param>
    /// <param name="words">The message.</param>
    /// <param name="inReplyTo">The sealed request, if this is a reply. It then opens as the reply to no other.</param>
    public string Seal(string receiver, string[] words, string inReplyTo = "")
    {
        byte[] salt = Ambient.RandomBytes(SaltBytes), tag = new byte[TagBytes];
        byte[] text = Encoding.UTF8.GetBytes(string.Join('\0', words));
        using AesGcm cipher = CipherFor(receiver, sender: Public, salt);
        cipher.Encrypt(Nonce, text, text, tag, Encoding.UTF8.GetBytes(inReplyTo));
        return Convert.ToBase64String([.. salt, .. tag, .. text]);
    }

    /// <exception cref="CryptographicException">That sender has not sealed it for this machine.</exception>
    public string[] Open(string sender, string message, string inReplyTo = "")
    {
        byte[] bytes = new byte[message.Length];
        if (!Convert.TryFromBase64String(message, bytes, out int length) || length < SaltBytes + TagBytes)
            throw new CryptographicException("The message is not sealed.");
        Span<byte> text = bytes.AsSpan((SaltBytes + TagBytes)..length);
        using AesGcm cipher = CipherFor(sender, sender, bytes[..SaltBytes]);
        cipher.Decrypt(Nonce, text, bytes.AsSpan(SaltBytes, TagBytes), text, Encoding.UTF8.GetBytes(inReplyTo));
        return Encoding.UTF8.GetString(text).Split('\0');
    }

    private static ECDiffieHellman Import(string publicKey, byte[]? privateKey)
    {
        byte[] point = Convert.FromHexString(publicKey);
        return ECDiffieHellman.Create(new ECParameters
        {
            Curve = ECCurve.NamedCurves.nistP256,
            Q = new ECPoint { X = point[..NumberBytes], Y = point[NumberBytes..] },
            D = privateKey,
        });
    }

    private AesGcm CipherFor(string peer, string sender, byte[] salt)
    {
        byte[] purpose = Encoding.UTF8.GetBytes($"hexad message from {sender}");
        return new AesGcm(HKDF.DeriveKey(HashAlgorithmName.SHA256, _agreed.GetOrAdd(peer, Agree), CipherKeyBytes, salt, purpose), TagBytes);
    }

    private byte[] Agree(string peer)
    {
        using ECDiffieHellman own = Import(Public, _private), other = Import(peer, privateKey: null);
        using ECDiffieHellmanPublicKey otherKey = other.PublicKey;
        return own.DeriveRawSecretAgreement(otherKey);
    }
}
