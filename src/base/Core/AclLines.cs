using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Core;

/// <summary>Makes lines of ACL LIST comparable. A server prints the rules of a user in the order in which it has got them.</summary>
public static class AclLines
{
    /// <summary>
    /// Sorts what has no order: passwords, patterns, selectors, and adjacent rules that all allow or all deny. The result is only for
    /// comparisons.
    /// </summary>
    public static string Sorted(string line)
    {
        string[] parts = line.Split(" (");
        IEnumerable<string> selectors = parts.Skip(1).Select(static selector => SortRuns(selector[..^1])).Order(StringComparer.Ordinal);
        return string.Join(" (", selectors.Prepend(SortRuns(parts[0])));
    }

    private static string SortRuns(string rules)
    {
        string[] words = rules.Split(' ');
        for (int start = 0, end; start < words.Length; start = end)
        {
            char? kind = KindOf(words[start]);
            end = start + 1;
            while (kind is not null && end < words.Length && KindOf(words[end]) == kind) end++;
            Array.Sort(words, start, end - start, StringComparer.Ordinal);
        }

        return string.Join(' ', words);
    }

    private static char? KindOf(string rule) => rule switch
    {
        ['%', ..] => '~',
        ['#' or '~' or '&' or '+' or '-', ..] => rule[0],
        _ => null,
    };
}
