using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;

namespace Hexad.Core;

/// <summary>Finds the key group that an error or a tool advises. Each candidate is tried with the rules that place keys.</summary>
public static class GroupAdvice
{
    private const string Separators = ":_-./", Digits = "0123456789";
    private const int MaxNewPrefixes = 8, MaxNameLength = 32;

    /// <summary>
    /// A group that would have some keys, and all that match a pattern; null if there is none, or if they are in one already. It is a
    /// known group, their common prefix, or a prefix for each. A group that overlaps these is extended, and keeps its name.
    /// </summary>
    public static KeyGroup? Suggest(this KeyGroups groups, IReadOnlyList<byte[]> keys, byte[]? pattern = null)
    {
        List<string> stems = [.. keys.Select(static key => StartOf(key))];
        if (pattern is not null) stems.Add(StemOf(pattern));
        if (stems.Count == 0 || CommonGroup(groups, keys, pattern) is not null) return null;
        string?[] candidates =
        [
            CommonGroup(KeyGroups.Known, keys, pattern) is { } known && groups.Find(known.Name) is null ? known.ToString() : null,
            TextOf(groups, [CommonPrefix(stems)]),
            TextOf(groups, [.. stems.Select(FirstSegment).Distinct().OrderBy(static prefix => prefix.Length == 0)]),
        ];
        return candidates.OfType<string>()
            .Select(text => groups.TryAdd(text, out KeyGroups? changed, out _) ? CommonGroup(changed, keys, pattern) : null)
            .FirstOrDefault(static group => group is not null);
    }

    private static KeyGroup? CommonGroup(KeyGroups groups, IReadOnlyList<byte[]> keys, byte[]? pattern)
    {
        KeyGroup? group = pattern is null ? groups.GroupOf(keys[0]) : groups.GroupOfPattern(pattern);
        return keys.All(key => groups.GroupOf(key) == group) ? group : null;
    }

    private static string StartOf(ReadOnlySpan<byte> key) =>
        Encoding.Latin1.GetString(key[..Math.Min(key.Length, KeyGroups.MaxPrefixBytes)]);

    // A prefix must be shorter than the literal start of a pattern, since a hash tag could follow it.
    private static string StemOf(ReadOnlySpan<byte> pattern) =>
        StartOf(pattern.IndexOfAny("*?[\\"u8) is >= 0 and var end ? pattern[..Math.Max(0, end - 1)] : pattern);

    // It ends with a separator. A later segment with a digit is probably an id, which differs in the next call.
    private static string CommonPrefix(List<string> stems)
    {
        string common = stems[0][..stems.Min(stem => stem.AsSpan().CommonPrefixLength(stems[0]))];
        int first = FirstSegment(common).Length, digit = common.AsSpan(first).IndexOfAnyInRange('0', '9');
        if (digit >= 0) common = common[..(first + digit)];
        return common[..(common.AsSpan().LastIndexOfAny(Separators) + 1)];
    }

    // Up to the first separator behind a word, or else without a number at the end.
    private static string FirstSegment(string stem)
    {
        int start = stem.Length - stem.AsSpan().TrimStart(Separators).Length, end = stem.AsSpan(start).IndexOfAny(Separators);
        return end >= 0 ? stem[..(start + end + 1)] : stem.AsSpan().TrimEnd(Digits).ToString();
    }

    private static string? TextOf(KeyGroups groups, string[] prefixes)
    {
        if (prefixes.Length > MaxNewPrefixes) return null;
        KeyGroup? extended = groups.All.FirstOrDefault(group =>
            PrefixesOf(group).Any(old => prefixes.Any(added => Covers(old, added) || Covers(added, old))));
        string[] all = extended is null ? prefixes : [.. PrefixesOf(extended), .. prefixes];
        IEnumerable<string> shortest = all.Select(prefix => all.Where(other => Covers(other, prefix)).MinBy(static each => each.Length)!);
        return $"{extended?.Name ?? NewName(groups, prefixes[0])}="
            + string.Join(',', shortest.Distinct().Select(static prefix => KeyGroup.Escape(Encoding.Latin1.GetBytes(prefix))));
    }

    private static IEnumerable<string> PrefixesOf(KeyGroup group) => group.Prefixes.Select(static prefix => StartOf(prefix));

    private static bool Covers(string prefix, string other) =>
        prefix.Length == 0 ? other.Length == 0 : other.StartsWith(prefix, StringComparison.Ordinal);

    private static string NewName(KeyGroups groups, string prefix)
    {
        string word = new([.. prefix.SkipWhile(static each => !char.IsAsciiLetterOrDigit(each)).TakeWhile(char.IsAsciiLetterOrDigit)
            .Take(MaxNameLength)]);
        if (word.Length == 0) word = "group";
        string name = word;
        for (int number = 2; groups.Find(name) is not null; number++) name = $"{word}{number}";
        return name;
    }
}
