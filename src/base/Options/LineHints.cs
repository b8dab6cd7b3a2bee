using System;
using System.Globalization;

namespace Hexad.Options;

/// <summary>Finds the likely cause of an error in a line of a configuration or an ACL file, where the error does not name it.</summary>
public static class LineHints
{
    /// <summary>The hint for a comment after a directive.</summary>
    public const string Comment = "Comments need a line of their own: '#' starts a comment only at the beginning of a line";

    private const string Durability = "Durability is the state of a shard, and no option of a node. Remove this. "
        + "The shards of 'hexad create' are durable already. For others, run "
        + "'hexad cli --cluster durability HOST:PORT on', or add --cluster-durable to 'hexad cli --cluster create'";

    // '#' and the SHA-256 digest of a password, in an ACL rule.
    private const int DigestRuleLength = 65;

    /// <summary>The hint for a line that is not valid; null if there is none.</summary>
    public static string? For(string line)
    {
        if (HasComment(line)) return Comment;
        foreach (char c in line)
        {
            bool isInvisible = char.GetUnicodeCategory(c) is UnicodeCategory.SpaceSeparator or UnicodeCategory.Format;
            if (c > '~' && isInvisible) return $"The line contains the invisible character U+{(int)c:X4}: use plain spaces";
            if (c is >= '\u2018' and <= '\u201F') return "The line contains typographic quotes: use \" or '";
        }

        return line.Split([' ', '\t', '"'], 3, StringSplitOptions.RemoveEmptyEntries) switch
        {
            ["cluster-durable" or "durable" or "cluster-durability", ..] => Durability,
            [_, var size, ..] when BinaryUnit(size) is { } unit => $"Sizes have the units k, kb, m, mb, g and gb: write {unit}",
            _ => null,
        };
    }

    // Kubernetes writes 1Gi, and others 1GiB, for what is 1gb here.
    private static string? BinaryUnit(string size)
    {
        string unit = size.TrimStart("0123456789".ToCharArray()).ToLowerInvariant();
        return unit.Length < size.Length && unit is ['k' or 'm' or 'g', 'i'] or ['k' or 'm' or 'g', 'i', 'b']
            ? $"{size[..^unit.Length]}{unit[0]}b" : null;
    }

    // Only the first '#' that begins a word is looked at, so that the cost is linear.
    private static bool HasComment(string line)
    {
        for (int at = 1; at < line.Length; at++)
        {
            if (line[at] != '#' || line[at - 1] is not (' ' or '\t')) continue;
            int length = line.AsSpan(at).IndexOfAny(' ', '\t') is >= 0 and var end ? end : line.Length - at;
            bool isDigest = length > DigestRuleLength / 2 && char.IsAsciiHexDigit(line[at + 1]);
            if (!isDigest) return ConfigTokens.Split(line[..at]) is not null;
        }

        return false;
    }
}
