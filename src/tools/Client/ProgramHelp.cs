using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;

namespace Hexad.Client;

/// <summary>An option. <paramref name="Value"/> names its value, and is empty if it takes none.</summary>
public record OptionHelp(string Name, string Value, string Help);

/// <summary>Running text, or with a <paramref name="Term"/> a row of a table.</summary>
public sealed record HelpParagraph(string Term, string Text);

/// <summary>Describes a command of <c>hexad</c>. Its help, the man page and the completions are made from this.</summary>
/// <param name="Name">The argument after <c>hexad</c>.</param>
/// <param name="Argument">The syntax of its arguments: placeholders in capitals, and literal words in lower case.</param>
/// <param name="Summary">What it does. An indented line with two spaces after a term begins a row of a table.</param>
/// <param name="Options">Its options, without <c>--help</c>.</param>
/// <param name="Example">The arguments of typical calls, one call on each line.</param>
public sealed record ProgramHelp(string Name, string Argument, string Summary, IReadOnlyList<OptionHelp> Options, string Example)
{
    public const int Columns = 80;
    private const int MaxTermColumns = 24, MaxRepeatedLength = 24;

    /// <summary>The words that a placeholder of <see cref="Argument"/> stands for.</summary>
    public IReadOnlyList<string> Choices { get; init; } = [];

    public string Synopsis => $"hexad {Name} {Argument}".TrimEnd() + (Options.Count > 0 ? " [option]…" : "");

    /// <summary>The first sentence, without its period.</summary>
    public string Brief => Paragraphs()[0].Text.Split(". ")[0].TrimEnd('.', ':');

    public IEnumerable<string> Examples => Example.Split('\n').Select(arguments => $"hexad {Name} {arguments}".TrimEnd());

    public IEnumerable<HelpParagraph> OptionRows =>
        Options.Select(static option => new HelpParagraph($"{option.Name} {option.Value}".TrimEnd(), option.Help));

    /// <summary>Whether an error may repeat a wrong argument: a token or a URL with a password is longer, or has other signs.</summary>
    public static bool MayRepeat(string argument) =>
        argument.Length <= MaxRepeatedLength && argument.All(static sign => char.IsAsciiLetterOrDigit(sign) || sign is '-' or '.' or ',');

    /// <summary>Wraps paragraphs, and aligns the rows among them.</summary>
    public static string Layout(IReadOnlyList<HelpParagraph> paragraphs)
    {
        int indent = 4 + paragraphs.Max(static paragraph => paragraph.Term.Length <= MaxTermColumns ? paragraph.Term.Length : 0);
        return string.Concat(paragraphs.Select(paragraph => paragraph.Term.Length switch
        {
            0 => Wrap("", paragraph.Text),
            <= MaxTermColumns => Wrap($"  {paragraph.Term}".PadRight(indent), paragraph.Text),
            _ => $"  {paragraph.Term}\n{Wrap(new string(' ', indent), paragraph.Text)}",
        }));
    }

    public IReadOnlyList<HelpParagraph> Paragraphs()
    {
        List<HelpParagraph> paragraphs = [];
        foreach (string line in Summary.Split('\n'))
        {
            bool isIndented = line.StartsWith(' ');
            if (isIndented && line.Trim().Split("  ", 2, StringSplitOptions.TrimEntries) is [var term, var text])
                paragraphs.Add(new HelpParagraph(term, text));
            else if (paragraphs is [.., var last] && (isIndented || last.Term.Length == 0))
                paragraphs[^1] = last with { Text = $"{last.Text} {line.Trim()}" };
            else paragraphs.Add(new HelpParagraph("", line));
        }

        return paragraphs;
    }

    /// <summary>The output of <c>--help</c>.</summary>
    public string Text() => $"{Wrap("Usage: ", Synopsis)}\n{Layout(Paragraphs())}\n"
        + (Options.Count > 0 ? $"Options:\n{Layout([.. OptionRows, new("-h, --help", "Prints this help")])}\n" : "")
        + $"Examples:\n{string.Concat(Examples.Select(static example => $"  {example}\n"))}";

    private static string Wrap(string start, string text)
    {
        var lines = new StringBuilder();
        string line = start;
        foreach (string word in text.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            if (line.Length > start.Length && line.Length + word.Length > Columns)
            {
                lines.Append(line.TrimEnd()).Append('\n');
                line = new string(' ', start.Length);
            }

            line += word + " ";
        }

        return lines.Append(line.TrimEnd()).Append('\n').ToString();
    }
}
