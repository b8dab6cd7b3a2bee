using System;
using System.Linq;
using Hexad.Options;

namespace Hexad.Cli;

/// <summary>
/// Recognizes commands with a password, so that the history does not contain them. It goes by the names of the arguments that commands
/// declare, and by the declarations of options. A keyword such as AUTH counts wherever it stands, since the rest may be mistyped.
/// </summary>
public static class SecretCommand
{
    // The options of other servers are known only by their names.
    private static readonly string[] SecretEndings = ["auth", "pass", "password", "secret", "user"];

    /// <summary>Whether a command may contain a password, according to some declarations.</summary>
    public static bool Is(ReadOnlySpan<string> words, CommandHelp declarations)
    {
        // A loop, since a line can nest commands deeper than the stack allows.
        while (declarations.Find(words) is { Syntax: { } syntax } command)
        {
            words = words[command.Words.Length..];
            int inner = Array.FindIndex(syntax, static argument => argument is { Text: "command", IsRepeated: false, IsOptional: false });
            if (inner < 0 || inner > words.Length) return HasSecret(syntax, [.. words]) || SetsSentinel(command.Words[0], words);
            words = words[inner..];
        }

        return words.Length > 0 && SetsSentinel(words[0], words[1..]);
    }

    private static bool HasSecret(SyntaxArgument[] syntax, string[] words) => syntax.Any(argument =>
        (argument.Token is null || words.SkipLast(1).Contains(argument.Token, StringComparer.OrdinalIgnoreCase)) && argument switch
        {
            // The rules of an ACL user have its passwords.
            { Text: "password" or "rule" } => true,
            { Parts: [{ Text: "parameter" or "option" }, { Text: "value" }] } => words.SkipLast(1).Any(IsSecretOption),
            _ => HasSecret(argument.Parts, words),
        });

    // Sentinel's commands that change its options have no declarations here, because Hexad does not have them.
    private static bool SetsSentinel(string command, ReadOnlySpan<string> words) =>
        command.Equals("sentinel", StringComparison.OrdinalIgnoreCase) && words.ToArray().SkipLast(1).Any(IsSecretOption);

    private static bool IsSecretOption(string name) => NodeOptions.Find(name.ToLowerInvariant()) is { } row
        ? row.Is(OptionTraits.Sensitive) || row.Id == OptionId.MasterUser
        : SecretEndings.Any(ending => name.EndsWith(ending, StringComparison.OrdinalIgnoreCase));
}
