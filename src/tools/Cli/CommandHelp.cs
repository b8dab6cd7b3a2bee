using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.Core;

namespace Hexad.Cli;

/// <summary>The help for one command.</summary>
/// <param name="Name">Its full name in upper case, such as CLIENT LIST.</param>
/// <param name="Arguments">The syntax of its arguments, as text.</param>
/// <param name="Summary">What it does.</param>
/// <param name="Since">The first version that has it; null if that is unknown.</param>
/// <param name="Group">Its group.</param>
public sealed record CommandEntry(string Name, string Arguments, string Summary, string? Since, string Group)
{
    /// <summary>The syntax of its arguments; null if only the text is known.</summary>
    public SyntaxArgument[]? Syntax { get; init; }

    /// <summary>The words of the name.</summary>
    public string[] Words { get; } = Name.Split(' ');
}

/// <summary>
/// Help, completion and hints for the commands of a server, from the reply to COMMAND DOCS, or to COMMAND if the server is older. Groups
/// (<c>@string</c>) come before commands.
/// </summary>
public sealed class CommandHelp : ILineAdvisor
{
    private const int MaxShownArguments = 32;
    private readonly List<CommandEntry> _commands;
    private readonly List<string> _groups;

    /// <summary>Creates the help for some commands.</summary>
    public CommandHelp(IEnumerable<CommandEntry> commands)
    {
        _commands = commands.OrderBy(c => c.Name, StringComparer.Ordinal).ToList();
        _groups = _commands.Select(c => c.Group).Where(g => g.Length > 0).Distinct().OrderBy(g => g, StringComparer.Ordinal).ToList();
    }

    /// <summary>The help without commands.</summary>
    public static CommandHelp Empty { get; } = new([]);

    /// <summary>Whether <see cref="Hint"/> returns hints.</summary>
    public bool ShowsHints { get; set; } = true;

    /// <summary>
    /// Asks a server for its commands. An older server only has their names, so the rest comes from <paramref name="known"/>.
    /// </summary>
    /// <exception cref="ConnectionException">The connection failed.</exception>
    public static CommandHelp Ask(Connection connection, Func<CommandHelp> known)
    {
        Reply docs = connection.Call("COMMAND", "DOCS");
        if (!docs.IsError) return FromDocs(docs);
        Reply table = connection.Call("COMMAND");
        return table.IsError ? known() : known().With(table);
    }

    /// <summary>Creates the help from the reply to COMMAND DOCS.</summary>
    public static CommandHelp FromDocs(Reply docs)
    {
        var entries = new List<CommandEntry>();
        for (int i = 0; i + 1 < docs.Elements.Count; i += 2)
            AddEntry(entries, docs.Elements[i].Text.ToUpperInvariant(), docs.Elements[i + 1]);
        return new CommandHelp(entries);
    }

    public IReadOnlyList<string> Complete(string line)
    {
        int start = 0;
        bool aboutHelp = line.StartsWith("help ", StringComparison.OrdinalIgnoreCase);
        if (aboutHelp) start = line.Length - line[5..].TrimStart().Length;
        string typed = line[start..];
        IEnumerable<string> names = _commands.Select(c => c.Name);
        if (aboutHelp) names = _groups.Select(g => "@" + g).Concat(names);
        return names.Where(n => n.StartsWith(typed, StringComparison.OrdinalIgnoreCase)).Select(n => line[..start] + n).ToList();
    }

    public string? Hint(string line)
    {
        if (!ShowsHints || Missing(line) is not { } missing) return null;
        return char.IsWhiteSpace(line[^1]) ? missing : " " + missing;
    }

    /// <summary>The arguments that can follow a line; null if it does not start with a command.</summary>
    public string? Missing(string line)
    {
        List<byte[]>? typed = QuotedText.Split(line);
        if (typed is null || typed.Count == 0) return null;
        string[] words = [.. typed.Select(w => Encoding.UTF8.GetString(w))];
        // The last word may be unfinished, so it only counts as the end of a command.
        int finished = char.IsWhiteSpace(line[^1]) ? words.Length : words.Length - 1;
        if ((Find(words.AsSpan(0, finished)) ?? Find(words)) is not { } command) return null;
        ReadOnlySpan<string> arguments = words.AsSpan(0, Math.Max(finished, command.Words.Length))[command.Words.Length..];
        if (command.Syntax is not null) return TypedArgument.Missing(command.Syntax, arguments) ?? "";
        return arguments.Length == 0 ? command.Arguments : "";
    }

    /// <summary>Prints the help for a group, or for the commands whose names start with the words; without words, general help.</summary>
    public void Print(ToolConsole console, IReadOnlyList<string> words)
    {
        if (words.Count == 0)
        {
            PrintGeneral(console);
            return;
        }

        string? group = words[0].StartsWith('@') ? words[0][1..] : null;
        foreach (CommandEntry command in _commands)
        {
            bool wanted = group is not null
                ? command.Group.Equals(group, StringComparison.OrdinalIgnoreCase)
                : words.Count <= command.Words.Length
                && words.Zip(command.Words).All(p => p.First.Equals(p.Second, StringComparison.OrdinalIgnoreCase));
            if (!wanted) continue;
            console.Write($"\r\n  \x1b[1m{command.Name}\x1b[0m \x1b[90m{command.Arguments}\x1b[0m\r\n");
            console.Write($"  \x1b[33msummary:\x1b[0m {command.Summary}\r\n");
            if (command.Since is not null) console.Write($"  \x1b[33msince:\x1b[0m {command.Since}\r\n");
            if (group is null) console.Write($"  \x1b[33mgroup:\x1b[0m {command.Group}\r\n");
        }

        console.Write("\r\n");
    }

    private static void PrintGeneral(ToolConsole console) => console.Write(
        $"""
        redis-cli {Versions.Redis} (Hexad {Versions.Hexad})
        To get help about Redis commands type:
              "help @<group>" to get a list of commands in <group>
              "help <command>" for help on <command>
              "help <tab>" to get a list of possible help topics
              "quit" to exit

        To set redis-cli preferences:
              ":set hints" enable online hints
              ":set nohints" disable online hints
        Set your preferences in ~/.redisclirc

        """);

    /// <summary>The command with the longest name at the start of the words.</summary>
    internal CommandEntry? Find(ReadOnlySpan<string> words)
    {
        CommandEntry? best = null;
        foreach (CommandEntry command in _commands)
        {
            int length = command.Words.Length;
            if (length <= words.Length && length > (best?.Words.Length ?? 0)
                && words[..length].SequenceEqual(command.Words, StringComparer.OrdinalIgnoreCase)) best = command;
        }

        return best;
    }

    private static void AddEntry(List<CommandEntry> entries, string name, Reply docs)
    {
        SyntaxArgument[] syntax = docs.Find("arguments") is { } tree ? SyntaxArgument.Parse(tree) : [];
        string arguments = TypedArgument.Missing(syntax, []) ?? "";
        string summary = docs.Find("summary")?.Text ?? "", group = docs.Find("group")?.Text ?? "";
        entries.Add(new CommandEntry(name, arguments, summary, docs.Find("since")?.Text, group) { Syntax = syntax });
        if (docs.Find("subcommands") is not { } children) return;
        for (int i = 0; i + 1 < children.Elements.Count; i += 2)
        {
            string child = children.Elements[i].Text.ToUpperInvariant();
            AddEntry(entries, name + " " + child[(child.IndexOf('|') + 1)..], children.Elements[i + 1]);
        }
    }

    /// <summary>Adds the commands in the reply to COMMAND that are missing here. It has only names and numbers of arguments.</summary>
    private CommandHelp With(Reply table)
    {
        var entries = new List<CommandEntry>(_commands);
        var names = _commands.Select(c => c.Name).ToHashSet();
        foreach (Reply row in table.Elements)
        {
            if (row.Elements.Count < 4) continue;
            string name = row.Elements[0].Text.ToUpperInvariant();
            if (!names.Add(name)) continue;
            long arity = Math.Clamp(row.Elements[1].Integer, -MaxShownArguments, MaxShownArguments);
            bool takesKey = row.Elements[3].Integer == 1;
            long count = Math.Abs(arity) - 1 - (takesKey ? 1 : 0);
            string others = string.Concat(Enumerable.Repeat("arg ", (int)Math.Max(0, count)));
            string arguments = (takesKey ? "key " : "") + others + (arity < 0 ? "...options..." : "");
            entries.Add(new CommandEntry(name, arguments, "Help not available", "Not known", "generic"));
        }

        return new CommandHelp(entries);
    }
}
