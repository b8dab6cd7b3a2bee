// A "user" line in the configuration: a name and its rules. Here, texts have one character for each byte of the configuration.
using System;
using System.Linq;
using System.Text;
using Hexad.Core;
using Hexad.Options;
using Hexad.Serving;

namespace Hexad.Access;

/// <summary>Reads and writes "user" lines.</summary>
public static class UserLine
{
    /// <summary>What is wrong with the arguments of a line, or null.</summary>
    public static string? FaultOf(string[] line, CommandSet commands) =>
        Read(line, commands, allChannelsByDefault: false, out _, out string error) is null ? error : null;

    /// <summary>The name and the rights in the arguments of a line; null if there is an <paramref name="error"/>.</summary>
    internal static UserRights? Read(string[] line, CommandSet commands, bool allChannelsByDefault, out string name, out string error)
    {
        name = Latin(line[0]);
        error = $"Spaces are not allowed in the username '{name}'";
        if (UserRules.HasSpaces(name)) return null;
        var rights = new UserRights(commands, allChannelsByDefault);
        error = $"Unmatched parenthesis in the rules of user '{name}'";
        if (UserFile.Rules([.. line.Skip(1).Select(Latin)]) is not { } rules) return null;
        foreach (string rule in rules)
        {
            if (UserRules.Apply(rights, rule) is not { } fault) continue;
            // Other rules may be passwords.
            string shown = fault == UserRules.UnknownCommand ? $" '{rule}'" : "";
            error = $"Error loading ACL rule{shown} for the user named '{name}': {UserRules.Explained(fault)}";
            return null;
        }

        return rights;
    }

    /// <summary>The line for a user.</summary>
    internal static string Write(string name, UserRights rights) => string.Join(' ', $"user {name} {rights}".Split(' ').Select(Quoted));

    // Only what a configuration file would read as something else: names and patterns are easier to recognize without quotes.
    private static string Quoted(string word) => ConfigTokens.QuoteIfNeeded(LosslessUtf8.GetString(Encoding.Latin1.GetBytes(word)));

    private static string Latin(string text) => Encoding.Latin1.GetString(LosslessUtf8.GetBytes(text));
}
