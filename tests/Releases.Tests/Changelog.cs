using System;
using System.IO;
using System.Linq;
using System.Text.RegularExpressions;
using Hexad.Processes;

namespace Hexad.Releases.Tests;

/// <summary>The upgrade steps of the next release: the items and table rows under "You must" in the section "Unreleased".</summary>
internal sealed class Changelog(string text)
{
    private readonly string[] _steps = StepsIn(Section(Section(text, "##", "Unreleased"), "###", "You must"));

    public static Changelog OfTree { get; } = new(File.ReadAllText(SourceTree.PathTo("CHANGELOG.md")));

    /// <summary>Whether these words are in exactly one step. Words that fit several name none.</summary>
    public bool HasStep(string quotation) => _steps.Count(step => step.Contains(quotation, StringComparison.Ordinal)) == 1;

    private static string Section(string page, string level, string title) =>
        Regex.Match(page, $@"^{level} {title}\n(.*?)(?=^{level} |\z)", RegexOptions.Multiline | RegexOptions.Singleline).Groups[1].Value;

    // An item goes on in indented lines. The second cell of a row has the step.
    private static string[] StepsIn(string section) =>
    [
        .. section.Replace("\n  ", " ", StringComparison.Ordinal).Split('\n')
            .Where(static line => line is ['-', ' ', ..] || (line.Split('|') is ["", _, var step, _, ..] && step.Any(char.IsLetter))),
    ];
}
