using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Security.Cryptography;
using Hexad.Client;

namespace Hexad.Bucket;

/// <summary>The keys of a key file. The first encrypts, and all decrypt.</summary>
public sealed class KeyRing
{
    /// <summary>The id that stands for no encryption.</summary>
    internal const string PlainId = "0000000000000000";

    internal const int KeyBytes = 32, IdBytes = 8;

    private const int MaxFileChars = 1 << 16;
    private const string Advice = "A key is a line of 64 hexadecimal digits, as 'openssl rand -hex 32' prints.";

    private readonly Dictionary<string, byte[]> _keys = [];

    private KeyRing(List<(string Id, byte[] Key)> keys)
    {
        foreach ((string id, byte[] key) in keys) _keys[id] = key;
        FirstId = keys[0].Id;
    }

    /// <summary>For backups without encryption.</summary>
    public static KeyRing None { get; } = new([(PlainId, new byte[KeyBytes])]);

    /// <summary>The ids of all its keys, which are no secrets.</summary>
    public IReadOnlyCollection<string> Ids => _keys.Keys;

    internal string FirstId { get; }

    /// <summary>Reads a file with a key on each line, in hexadecimal digits or Base64. A comment begins with #.</summary>
    /// <exception cref="IOException">Its message shows nothing of the contents.</exception>
    public static KeyRing Read(string path)
    {
        string[] lines = TextOf(path).ReplaceLineEndings("\n").Split('\n');
        List<(string, byte[])> keys = [];
        for (int i = 0; i < lines.Length; i++)
        {
            string text = lines[i].Split('#')[0].Trim();
            if (text.Length == 0) continue;
            byte[] key = new byte[KeyBytes];
            if (text.Length == 2 * KeyBytes && text.All(char.IsAsciiHexDigit)) key = Convert.FromHexString(text);
            else if (!Convert.TryFromBase64String(text, key, out int length) || length != KeyBytes)
                throw new IOException($"Line {i + 1} of the key file {path} is no key. {Advice}");
            keys.Add((Convert.ToHexStringLower(Derive(key, [], "id"u8), 0, IdBytes), key));
        }

        return keys.Count > 0 ? new KeyRing(keys) : throw new IOException($"The key file {path} has no key. {Advice}");
    }

    /// <summary>Whether it decrypts all that another does.</summary>
    public bool Includes(KeyRing other) => other._keys.Keys.All(Has);

    internal KeyRing OnlyFirst() => new([(FirstId, _keys[FirstId])]);

    internal bool Has(string id) => _keys.ContainsKey(id);

    /// <summary>The key of one object.</summary>
    internal byte[] ObjectKey(string id, ReadOnlySpan<byte> salt) => Derive(_keys[id], salt, "object"u8);

    /// <summary>A hash that can be part of a name, since it reveals nothing without the key.</summary>
    internal string HashOf(string id, ReadOnlySpan<byte> bytes) =>
        Convert.ToHexStringLower(HMACSHA256.HashData(Derive(_keys[id], [], "name"u8), bytes), 0, IdBytes);

    private static byte[] Derive(byte[] key, ReadOnlySpan<byte> salt, ReadOnlySpan<byte> purpose)
    {
        byte[] derived = new byte[KeyBytes];
        HKDF.DeriveKey(HashAlgorithmName.SHA256, key, derived, salt, [.. "hexad backup "u8, .. purpose]);
        return derived;
    }

    private static string TextOf(string path)
    {
        try
        {
            using var reader = new StreamReader(Files.OpenRead(path));
            char[] text = new char[MaxFileChars + 1];
            int length = reader.ReadBlock(text);
            return length <= MaxFileChars ? new string(text, 0, length) : throw new IOException("It is larger than 64 kB.");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new IOException($"The key file {path} cannot be read: {e.Message}", e);
        }
    }
}
