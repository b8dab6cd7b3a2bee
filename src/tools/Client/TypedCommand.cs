using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Client;

/// <summary>Repeats the arguments of a command in a message. Messages end in logs, so secrets get a placeholder.</summary>
public static class TypedCommand
{
    private const string Placeholder = "PASSWORD";

    private static readonly string[] PasswordOptions = ["a", "pass", "password", "from-pass", "cluster-from-pass"];

    /// <summary>The arguments as a shell takes them.</summary>
    public static string Of(IReadOnlyList<string> arguments) => string.Join(' ',
        arguments.Select((word, at) => at > 0 && TakesPassword(arguments[at - 1]) ? Placeholder : Invocation.Word(WithoutSecret(word))));

    private static bool TakesPassword(string word) => word.StartsWith('-') && PasswordOptions.Contains(word.TrimStart('-'));

    private static string WithoutSecret(string word)
    {
        if (word.Split('=', 2) is [var option, _] && TakesPassword(option)) return $"{option}={Placeholder}";
        if (word.Split(':') is ["hexad", _, _, _, _, ..]) return "TOKEN";
        int scheme = word.IndexOf("://", StringComparison.Ordinal), end = word.LastIndexOf('@');
        if (scheme < 0 || end < scheme) return word;
        // A URL has "user:password@", or only "password@".
        int login = scheme + "://".Length, colon = word.IndexOf(':', login, end - login);
        return word[..(colon < 0 ? login : colon + 1)] + Placeholder + word[end..];
    }
}
