// The names under which a cluster keeps the backup's version of a key (docs/design/restores.md).
//
//   the copy      hexad-conflict:VERSION:{KEY}           or  …:{TAG}:KEY  if the key cannot be a hash tag
//   its receipt   hexad-conflict:VERSION-put-back:{KEY}      has the time at which a list began to be put back
//
// Both are in the key's slot and database, so a flush, a failover or a move of the slot treats all three alike.

using System;
using System.Collections.Generic;
using System.Linq;
using System.Security.Cryptography;
using System.Text;
using Hexad.Client;
using Hexad.Core;

namespace Hexad.Backup;

/// <summary>A key that has two versions. The texts have one character for each byte.</summary>
/// <param name="Database">That of the key and its copy.</param>
/// <param name="Key">The name that applications use.</param>
/// <param name="Version">A digest of the backup's value, so that a repeated restore finds its copy, and no other overwrites it.</param>
/// <param name="Tag">The hash tag that leads to the key's slot.</param>
public sealed record Conflict(int Database, string Key, string Version, string Tag)
{
    /// <summary>Search indexes leave out the keys with this prefix.</summary>
    public const string Prefix = "hexad-conflict:";

    internal const string ReceiptMark = "-put-back";

    private const int VersionDigits = 12;

    public string Copy => Prefix + Version + Place;

    public string Receipt => Prefix + Version + ReceiptMark + Place;

    internal string QuotedKey => QuotedText.Quote(BytesOf(Key)) + (Database == 0 ? "" : $" in database {Database}");

    private string Place => Tag == Key ? $":{{{Key}}}" : $":{{{Tag}}}:{Key}";

    public static Conflict Of(int database, byte[] key, string digest, KeyGroups groups) =>
        new(database, TextOf(key), VersionOf(digest), TagFor(key, groups));

    /// <summary>The conflict whose copy or receipt has this name; null for any other name.</summary>
    public static Conflict? Parse(int database, string name)
    {
        (int open, int close) = (name.IndexOf('{', StringComparison.Ordinal), name.IndexOf('}', StringComparison.Ordinal));
        if (open <= Prefix.Length + VersionDigits || close < open) return null;
        string tag = name[(open + 1)..close], key = close == name.Length - 1 ? tag : name[(close + 2)..];
        var conflict = new Conflict(database, key, name.Substring(Prefix.Length, VersionDigits), tag);
        return conflict.Version.All(char.IsAsciiHexDigitLower) && (name == conflict.Copy || name == conflict.Receipt) ? conflict : null;
    }

    internal static string VersionOf(string digest) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(digest)))[..VersionDigits];

    internal static byte[] BytesOf(string text) => Encoding.Latin1.GetBytes(text);

    internal static string TextOf(ReadOnlySpan<byte> bytes) => Encoding.Latin1.GetString(bytes);

    internal static byte[][] Command(params string[] words) => Array.ConvertAll(words, BytesOf);

    // The whole key is preferred, because that tag follows it through any change of the key groups.
    private static string TagFor(byte[] key, KeyGroups groups)
    {
        SlotIndex slot = groups.SlotOf(key);
        IEnumerable<string> others = Enumerable.Range(0, int.MaxValue).Select(static number => $"{{{number}");
        return others.Prepend(TextOf(groups.HashedPartOf(key))).Prepend(TextOf(key))
            .First(tag => tag.Length > 0 && !tag.Contains('}', StringComparison.Ordinal) && groups.SlotOf(BytesOf($"{{{tag}}}")) == slot);
    }
}
