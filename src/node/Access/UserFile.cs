// The ACL file (aclfile): one line for each user, "user NAME rule…". A line that begins with '#' is a comment; ACL SAVE drops it.
//
// All lines are read before any takes effect, and one error is enough to refuse the file. As Redis: the texts of the errors. Rules that are
// not about commands may be passwords, so that they are not repeated. Hints at the cause go to the log.
using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Core;
using Hexad.Options;
using Hexad.Serving;

namespace Hexad.Access;

/// <summary>Reads and writes the text of an ACL file. It is Latin-1: one character for each byte.</summary>
internal static class UserFile
{
    /// <summary>The rights of all users in the text, by name; null if there are <paramref name="errors"/>.</summary>
    public static SortedDictionary<string, UserRights>? Read(
        string text, string fileName, CommandSet commands, bool allChannelsByDefault, Action<string> logHint, out string errors)
    {
        var users = new SortedDictionary<string, UserRights>(StringComparer.Ordinal);
        var faults = new StringBuilder();
        string[] lines = text.Split('\n');
        for (int i = 0; i < lines.Length; i++)
        {
            string line = lines[i].Trim(' ', '\t', '\r');
            if (line.Length == 0 || line[0] == '#') continue;
            // A name may be empty: then two spaces follow "user".
            if (ReadLine(line.Split(' '), (fileName, i + 1), commands, allChannelsByDefault, users) is not { Length: > 0 } fault) continue;
            faults.Append(fault);
            if (HintFor(line, fault) is { } hint) logHint($"{fileName}:{i + 1}: {hint}.");
        }

        errors = "";
        if (faults.Length == 0) return users;
        errors = faults + "WARNING: ACL errors detected, no change to the previously active ACL rules was performed";
        return null;
    }

    /// <summary>The text for these users.</summary>
    public static string Write(IEnumerable<User> users)
    {
        var text = new StringBuilder();
        foreach (User user in users) text.Append(user).Append('\n');
        return text.ToString();
    }

    /// <summary>
    /// The rules in the words of a line; null if a parenthesis is not closed. A pattern in a selector may end with ')' itself. It does not
    /// close the selector if a rule about commands does so later, which is how selectors are written.
    /// </summary>
    public static List<string>? Rules(string[] words)
    {
        var joined = new List<string>();
        for (int first = 0; first < words.Length; first++)
        {
            int last = first;
            for (int i = first + 1; words[first].StartsWith('(') && i < words.Length && !words[i].StartsWith('('); i++)
                if (words[i] is ['+' or '-', .., ')']) last = i;
            joined.Add(string.Join(' ', words, first, last - first + 1));
            first = last;
        }

        return UserRules.Join(joined, out _);
    }

    private static string? HintFor(string line, string fault)
    {
        if (LineHints.For(LosslessUtf8.GetString(Encoding.Latin1.GetBytes(line))) is { } hint) return hint;
        if (line.Contains('\t', StringComparison.Ordinal)) return "The line contains tabs: separate rules with spaces";
        return fault.Contains(UserRules.Syntax, StringComparison.Ordinal) ? UserRules.Explained(UserRules.Syntax) : null;
    }

    private static string? ReadLine(
        string[] words, (string File, int Line) at, CommandSet commands, bool allChannelsByDefault,
        SortedDictionary<string, UserRights> users)
    {
        string place = $"{at.File}:{at.Line}";
        if (words[0] != "user" || words.Length < 2) return $"{place} should start with user keyword followed by the username. ";
        string name = words[1];
        var rights = new UserRights(commands, allChannelsByDefault);
        if (UserRules.HasSpaces(name)) return $"'{place}: username '{name}' contains invalid characters. ";
        if (!users.TryAdd(name, rights)) return $"WARNING: Duplicate user '{name}' found on line {at.Line}. ";
        return Rules(words[2..]) is { } rules
            ? Apply(rules, rights, place)
            : $"{place}: Unmatched parenthesis in selector definition. ";
    }

    private static string Apply(List<string> rules, UserRights rights, string place)
    {
        var faults = new StringBuilder();
        bool hasSyntaxError = false;
        foreach (string rule in rules)
        {
            string? error = UserRules.Apply(rights, rule);
            if (error == UserRules.UnknownCommand) faults.Append($"{place}: Error in applying operation '{rule}': {error}. ");
            else if (error is not null && !hasSyntaxError)
            {
                // One error may cause others.
                faults.Append($"{place}: {error}. ");
                hasSyntaxError = true;
            }
        }

        return faults.ToString();
    }
}
