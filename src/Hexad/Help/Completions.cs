using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Client;

namespace Hexad;

/// <summary>Writes the scripts with which shells complete commands, options, their literal values, and paths.</summary>
internal static class Completions
{
    /// <summary>Null for an unknown shell.</summary>
    public static string? For(string shell, ProgramHelp[] commands) => shell switch
    {
        "bash" => Bash(commands),
        "zsh" => Zsh(commands),
        "fish" => Fish(commands),
        _ => null,
    };

    private static string Bash(ProgramHelp[] commands) => $$"""
        _hexad() {
            local word=$2 before=$3 words= paths= options=
            # Bash splits --option=value into three words.
            [[ $before == = ]] && before=${COMP_WORDS[COMP_CWORD - 2]}
            case "${COMP_WORDS[1]} $before" in
        {{Lines(commands.SelectMany(BashCases))}}
            esac
            ((COMP_CWORD == 1)) && words='{{string.Join(' ', commands.Select(static command => command.Name))}}' paths= options=
            [[ $word == -* || -z $words$paths ]] && words=$options paths=
            COMPREPLY=($(compgen -W "$words" -- "$word"))
            if [[ $paths ]]; then
                compopt -o filenames 2>/dev/null
                mapfile -t -O ${#COMPREPLY[@]} COMPREPLY < <(compgen -f -- "$word")
            fi
        }
        complete -F _hexad hexad

        """;

    private static IEnumerable<string> BashCases(ProgramHelp command)
    {
        static string Assign(Candidates offered) => $"words='{offered.Words}'{(offered.HasPaths ? " paths=1" : "")}";
        foreach (OptionHelp option in command.Options.Where(NeedsValue))
            yield return $"    '{command.Name} {option.Name}') {Assign(Candidates.Of(option))} ;;";
        string names = string.Join(' ', OptionsOf(command).Select(static option => option.Name));
        yield return $"    '{command.Name} '*) {Assign(Candidates.Of(command))} options='{names}' ;;";
    }

    private static string Zsh(ProgramHelp[] commands) => $$"""
        #compdef hexad
        _hexad() {
            if ((CURRENT == 2)); then
                local -a verbs=(
        {{Lines(commands.Select(static command => $"            {Quoted($"{command.Name}:{command.Brief}")}"))}}
                )
                _describe command verbs
                return
            fi
            shift words
            ((CURRENT--))
            case $words[1] in
        {{Lines(commands.Select(ZshCase))}}
            esac
        }
        if [[ $funcstack[1] == _hexad ]]; then _hexad "$@"; else compdef _hexad hexad; fi

        """;

    private static string ZshCase(ProgramHelp command)
    {
        List<string> specs = [.. OptionsOf(command).Select(Spec)];
        if (command.Argument.Length > 0) specs.Add($"*:{Value(command.Argument, Candidates.Of(command))}");
        return $"    {command.Name}) _arguments{string.Concat(specs.Select(static spec => $" \\\n        {Quoted(spec)}"))} ;;";

        static string Escaped(string text) =>
            string.Concat(text.Select(static sign => sign is '[' or ']' or ':' ? $"\\{sign}" : $"{sign}"));

        static string Value(string syntax, Candidates offered) => $"{Escaped(syntax)}:"
            + (offered.HasPaths ? $"{{compadd -- {offered.Words}; _files}}" : $"({offered.Words})");

        static string Spec(OptionHelp option) => NeedsValue(option)
            ? $"*{option.Name}=[{Escaped(option.Help)}]:{Value(option.Value, Candidates.Of(option))}"
            : $"{option.Name}[{Escaped(option.Help)}]";
    }

    private static string Fish(ProgramHelp[] commands) => $"""
        function __hexad_runs
            set -l words (commandline -opc)
            test "$words[2]" = "$argv[1]"
        end
        complete -c hexad -f
        {Lines(commands.SelectMany(FishLines))}

        """;

    private static IEnumerable<string> FishLines(ProgramHelp command)
    {
        static string Offer(Candidates offered) => $"{(offered.HasPaths ? "-F" : "-f")} -a '{offered.Words}'";
        string start = $"complete -c hexad -n '__hexad_runs {command.Name}'";
        yield return $"complete -c hexad -n __hexad_runs -a {command.Name} -d {Quoted(command.Brief)}";
        yield return $"{start} {Offer(Candidates.Of(command))}";
        foreach (OptionHelp option in OptionsOf(command))
        {
            string value = NeedsValue(option) ? $" -r {Offer(Candidates.Of(option))}" : "";
            yield return $"{start} -l {option.Name[2..]}{value} -d {Quoted(option.Help)}";
        }
    }

    private static IEnumerable<OptionHelp> OptionsOf(ProgramHelp command) => command.Options.Append(new("--help", "", "Prints the help"));

    private static bool NeedsValue(OptionHelp option) => option.Value is not ("" or ['[', .., ']']);

    private static string Lines(IEnumerable<string> lines) => string.Join('\n', lines);

    private static string Quoted(string text) => $"'{text.Replace("'", @"'\''", StringComparison.Ordinal)}'";

    /// <summary>What fits a syntax such as <c>[DIRECTORY|URL|off]</c>.</summary>
    private sealed record Candidates(string Words, bool HasPaths)
    {
        public static Candidates Of(OptionHelp option) => Of(option.Value, []);

        public static Candidates Of(ProgramHelp command) => Of(command.Argument, command.Choices);

        private static Candidates Of(string syntax, IEnumerable<string> choices)
        {
            string[] parts = syntax.Split([' ', '|', '[', ']'], StringSplitOptions.RemoveEmptyEntries);
            IEnumerable<string> literals = parts.Where(static part => part[0] != '-'
                && part.All(static letter => letter == '-' || char.IsAsciiLetterLower(letter) || char.IsAsciiDigit(letter)));
            return new Candidates(string.Join(' ', literals.Union(choices)),
                parts.Any(static part => part.Split('.')[0] is "FILE" or "DIRECTORY" or "DIR" or "CONF" or "PROGRAM"));
        }
    }
}
