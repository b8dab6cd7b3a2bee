using System;
using System.Collections.Generic;
using System.CommandLine;
using System.CommandLine.Parsing;
using System.Linq;

using Hexad.Client;
using Hexad.Core;

namespace Hexad.Machines;

/// <summary>
/// Parses the arguments of a verb with System.CommandLine. The library's own errors repeat arguments, which may be secrets. So its
/// grammar takes any number of everything, and the errors are worded here.
/// </summary>
internal sealed class VerbParser(MachineCommand verb)
{
    private readonly Dictionary<string, Flag> _flags = verb.AllFlags.ToDictionary(static flag => flag.Name);

    private string SeeHelp => $"See 'hexad {verb.Name} --help'.";

    /// <summary>Returns the options in the order in which they were given.</summary>
    public (string[] Arguments, List<(string Name, string Value)> Flags) Parse(string[] words)
    {
        foreach (string word in words.Where(static word => word is ['-', '-', ..])) CheckSpelling(word);

        var positional = new Argument<string[]>("arguments") { Arity = ArgumentArity.ZeroOrMore };
        var command = new Command(verb.Name) { positional };
        foreach (Flag flag in _flags.Values)
        {
            command.Add(flag.Value.Length == 0 ? new Option<bool>(flag.Name) { Arity = ArgumentArity.Zero }
                : (Option)new Option<string[]>(flag.Name) { Arity = ArgumentArity.ZeroOrMore });
        }

        // Only a subcommand takes a first argument such as [::1] for what it is, and not for a directive.
        ParseResult parsed = new Command("hexad") { command }.Parse([verb.Name, .. words],
            new ParserConfiguration { EnablePosixBundling = false, ResponseFileTokenReplacer = null });
        string[] arguments = [.. parsed.GetResult(positional)?.Tokens.Select(static token => token.Value) ?? []];
        List<(string, string)> flags =
        [
            .. from token in parsed.Tokens.Index()
               where token.Item.Type == TokenType.Option
               select (token.Item.Value, ValueOf(_flags[token.Item.Value], parsed.Tokens.ElementAtOrDefault(token.Index + 1))),
        ];
        CheckArguments(arguments);
        CheckRepetitions(flags);
        return (arguments, flags);
    }

    private static string ValueOf(Flag flag, Token? next)
    {
        if (flag.Value.Length == 0) return "";
        string? value = next is { Type: TokenType.Argument } ? next.Value : flag.Implied;
        return value is null or "" or ['-', '-', ..] || value.Any(char.IsControl) || !LosslessUtf8.IsValid(value)
            || IsMisplacedToken(value, flag.Value) ? throw NeedsValue(flag) : value;
    }

    // The verb would name it in an error, as a missing file or a wrong address.
    private static bool IsMisplacedToken(string value, string syntax) =>
        !syntax.Contains("TOKEN", StringComparison.Ordinal) && JoinToken.TryParse(value) is not null;

    private static MachineException NeedsValue(Flag flag) => new($"{flag.Name} needs a value: {flag.Value}.");

    // The library would read --yes=no as consent and an argument, and give the next word to --dir=$UNSET.
    private void CheckSpelling(string word)
    {
        string[] parts = word.Split('=', 2);
        if (!_flags.TryGetValue(parts[0], out Flag? flag)) throw Unknown(parts[0]);
        if (parts.Length == 2 && flag.Value.Length == 0) throw new MachineException($"{flag.Name} takes no value.");
        if (parts is [_, ""]) throw NeedsValue(flag);
    }

    private void CheckArguments(string[] arguments)
    {
        if (Array.Find(arguments, static word => word.StartsWith('-')) is { } option) throw Unknown(option.Split('=')[0]);
        if (arguments.Length > (verb.Argument.Length == 0 ? 0 : verb.MaxArguments))
            throw new MachineException($"Too many arguments. {SeeHelp}");
        if (arguments.Any(word => IsMisplacedToken(word, verb.Argument)))
            throw new MachineException($"A token is no argument of this command. {SeeHelp}");
    }

    // Taking one of the values would silently ignore the other.
    private void CheckRepetitions(List<(string Name, string Value)> flags)
    {
        foreach ((string name, int count) in flags.Distinct().CountBy(static flag => flag.Name))
        {
            if (count > 1 && !_flags[name].IsRepeatable)
                throw new MachineException($"{name} is given with different values, and takes only one.");
        }
    }

    // A value may stick to the name, as in -aPASSWORD.
    private MachineException Unknown(string name)
    {
        string? question = Misspelling.Question(name, _flags.Keys);
        bool isOnlyName = question is not null || name.Length <= 2
            || (name is ['-', '-', ..] && name.All(static letter => letter is '-' or (>= 'a' and <= 'z')));
        string shown = isOnlyName && ProgramHelp.MayRepeat(name) ? $" {name}" : "";
        return new MachineException($"Unknown option{shown}. {question ?? SeeHelp}");
    }
}
