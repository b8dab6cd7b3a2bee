using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Core;

/// <summary>Makes lines of ACL LIST comparable. A server prints the rules of a user in the order in which it has got them.</summary>
public static class AclLines
{
    /// <summary>
    /// Sorts what has no order: passwords, patterns, selectors, and adjacent rules that all allow or all deny. The result is only for
    /// comparisons. With <paramref name="commandsIn"/>, which lists a category, rules that allow the same commands become equal too.
    /// </summary>
    public static string Sorted(string line, Func<string, string[]>? commandsIn = null)
    {
        string[] parts = [.. line.Split(" (").Select(static (part, index) => index == 0 ? part : part[..^1])
            .Select(rules => SortRuns(commandsIn is null ? rules : Resolve(rules, commandsIn)))];
        return string.Join(" (", parts.Skip(1).Order(StringComparer.Ordinal).Select(static selector => selector + ")").Prepend(parts[0]));
    }

    // Replaces the rules about commands by +@all or -@all and the exceptions from it, unless a category is unknown.
    private static string Resolve(string rules, Func<string, string[]> commandsIn)
    {
        string[] words = rules.Split(' ');
        Dictionary<string, int> lastRule = [];
        foreach ((int index, string rule) in words.Index().Where(static word => word.Item is ['+' or '-', ..]))
        {
            string[] names = rule is [_, '@', .. var category and not "all"] ? commandsIn(category) : [rule[1..]];
            if (names.Length == 0) return rules;
            foreach (string name in names) lastRule[name] = index;
        }

        IEnumerable<string> exceptions = lastRule.Keys.Where(name => Sign(name) != Sign(Parent(name))).Order(StringComparer.Ordinal);
        return string.Join(' ', words.Where(static word => word is not ['+' or '-', ..])
            .Concat(exceptions.Prepend("@all").Select(name => Sign(name) + name)));

        static string Parent(string name) => name.Split('|') is [var command, _, ..] ? command : "@all";

        // The last rule about a subcommand, about its command or about all commands counts.
        char Sign(string name) =>
            new[] { name, Parent(name), "@all" }.Max(each => lastRule.GetValueOrDefault(each, -1)) is >= 0 and var last
                ? words[last][0] : '-';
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
