using System;
using System.Collections.Generic;
using System.Linq;
using System.Text.RegularExpressions;
using Hexad.Control;

namespace Hexad.Life;

/// <summary>An <see cref="AdvisedCommand"/> as a tool has printed it. A life decides by its values, and runs its text.</summary>
internal sealed partial record PrintedCommand(CommandProgram Program, string Verb, string[] Arguments, string Text)
{
    public Placeholder[] Placeholders { get; init; } = [];

    public string? Machine { get; init; }

    public Precondition Condition { get; init; }

    public string Subject { get; init; } = "";

    /// <summary>The commands of <c>hexad cli</c> in a refusal, or in the output of an earlier release. They have no conditions.</summary>
    public static IEnumerable<PrintedCommand> AllInProse(string prose)
    {
        foreach (string text in CliCommand().Matches(prose).Select(static match => match.Value))
        {
            string[] words = Advice.Split(text);
            Placeholder[] placeholders = PlaceholdersAmong(words);
            if (words.Except(placeholders.Select(Argument.TextOf)).Any(OtherPlaceholder().IsMatch)) continue;
            switch (words.SkipWhile(static word => word is not ("--cluster" or "-h")).ToArray())
            {
                case ["--cluster", var verb, .. var arguments]:
                    yield return new PrintedCommand(CommandProgram.Cluster, verb, arguments, text) { Placeholders = placeholders };
                    break;
                case ["-h", _, "-p", _, var verb, .. var arguments]:
                    yield return new PrintedCommand(CommandProgram.Node, verb, arguments, text) { Placeholders = placeholders };
                    break;
            }
        }
    }

    public static Placeholder[] PlaceholdersAmong(string[] words) =>
        [.. Enum.GetValues<Placeholder>().Where(placeholder => words.Contains(Argument.TextOf(placeholder)))];

    /// <summary>The arguments of <c>hexad</c> that the text stands for; null if a placeholder has no value.</summary>
    public string[]? Fill(Func<Placeholder, string?> valueOf)
    {
        string[] words = Advice.Split(Text);
        ClusterLife.Require(words.AsSpan().IndexOf([Verb, .. Arguments]) > 0, Rule.NoDeadEnd, $"{Text} differs from its values");
        words = Program == CommandProgram.Machine ? [.. words.SkipWhile(word => word != Verb)]
            : ["cli", .. words.SkipWhile(word => !word.StartsWith('-') && word != Verb)];
        foreach (Placeholder placeholder in Placeholders)
        {
            if (valueOf(placeholder) is not { } value) return null;
            // A rule of ACL SETUSER has '>' before the password.
            string name = Argument.TextOf(placeholder);
            words = [.. words.Select(word => word.TrimStart('>') == name ? word.Replace(name, value) : word)];
        }

        return words;
    }

    [GeneratedRegex(@"(?:redis-cli|hexad cli) -.*?(?=[.,;] |\.?$| reports | shows )", RegexOptions.Multiline)]
    private static partial Regex CliCommand();

    [GeneratedRegex("^([A-Z]+[-:][A-Z]+|ID|TIME)$")]
    private static partial Regex OtherPlaceholder();
}
