using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Compat.Tests.Differential;

/// <summary>A request, with one character for each byte.</summary>
internal sealed record Call(params string[] Arguments)
{
    /// <summary>For EXEC, the queued calls. For a script, the one call whose reply it returns.</summary>
    public IReadOnlyList<Call> Inner { get; init; } = [];

    /// <summary>Whether it is a script that returns the replies to all its inner calls, as EXEC does, or the error of one.</summary>
    public bool RunsSeveral { get; init; }

    /// <summary>Whether a mistake was made in it on purpose.</summary>
    public bool IsDamaged { get; init; }

    /// <summary>The command, in upper case.</summary>
    public string Name => Arguments[0];

    public static Call Of(string line) => new(line.Split(' '));

    /// <summary>Whether it starts with one of these commands or subcommands, such as "GET" or "XINFO STREAM".</summary>
    public bool Is(params ReadOnlySpan<string> names)
    {
        foreach (string name in names)
            if (name == Name || (name.StartsWith(Name, StringComparison.Ordinal) && name == $"{Name} {At(1)}")) return true;
        return false;
    }

    public bool Has(string argument) => Array.IndexOf(Arguments, argument, 1) > 0;

    /// <summary>An argument, or the empty string if there are fewer.</summary>
    public string At(int index) => index < Arguments.Length ? Arguments[index] : "";

    /// <summary>The arguments that follow one of the keywords.</summary>
    public IEnumerable<string> After(params string[] keywords) => Arguments.Skip(1).Where((_, i) => keywords.Contains(Arguments[i]));

    /// <summary>As it is typed into the command-line client.</summary>
    public override string ToString() => string.Join(' ', Arguments.Select(Quoted));

    public static string Quoted(string text) => text.Length > 0 && text.All(c => c is > ' ' and <= '~' and not ('"' or '\'' or '\\')) ? text
        : $"\"{string.Concat(text.Select(c => c is >= ' ' and <= '~' and not ('"' or '\\') ? c.ToString() : $"\\x{(int)c:x2}"))}\"";
}
