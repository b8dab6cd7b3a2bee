using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text.RegularExpressions;

using Xunit;

namespace Hexad.Architecture.Tests;

/// <summary>
/// The style rules that a machine can check. Methods that exceed the limit are in a table with their length: they may only get shorter. A
/// file may exceed its limit if its first line gives a reason: <c>// Long file: …</c>
/// </summary>
public sealed partial class TidyTests
{
    private const int MaxFileLines = 600;
    private const int MaxMethodLines = 70;
    private const int MaxLineLength = 140;
    private const int Slack = 20;
    private const string LongFileReason = "// Long file: ";

    private static readonly Dictionary<string, int> LongMethods = new()
    {
        // A loop with a case for each instruction: the compiler keeps variables in registers only within a method.
        ["src/base/Lua/Runtime/Interpreter.cs:Run"] = 386,
    };

    private static readonly string[] Sources = [.. Repository.Files("*.cs", "src", "gen", "tests", "bench").Order(StringComparer.Ordinal)];

    [Fact]
    public void A_file_is_short_or_its_first_line_gives_a_reason()
    {
        foreach (string file in Sources)
        {
            string text = Repository.Read(file);
            int lines = text.Count(c => c == '\n');
            bool hasReason = text.StartsWith(LongFileReason, StringComparison.Ordinal);
            Assert.True(lines <= MaxFileLines || hasReason,
                $"{file} has {lines} lines. Split it, or start it with '{LongFileReason}REASON'");
            Assert.True(lines > MaxFileLines || !hasReason, $"{file} has {lines} lines: remove the reason for its length");
        }
    }

    [Fact]
    public void Lines_have_at_most_140_characters()
    {
        IEnumerable<string> tooLong =
            from file in Sources
            from line in Repository.Read(file).Split('\n').Index()
            where line.Item.Length > MaxLineLength
            select $"{file}:{line.Index + 1} has {line.Item.Length} characters";
        Assert.Empty(tooLong);
    }

    [Fact]
    public void Methods_stay_short_and_the_long_ones_get_shorter()
    {
        IEnumerable<(string, int)> lengths = Sources
            .SelectMany(file => SourceText.Methods(Repository.Read(file)).Select(method => ($"{file}:{method.Name}", method.Lines)))
            .GroupBy(entry => entry.Item1).Select(group => (group.Key, group.Max(entry => entry.Lines)));
        Assert.Empty(Ratchet(lengths, MaxMethodLines, LongMethods));
    }

    [Fact]
    public void Tests_that_the_documentation_names_exist()
    {
        Match[] named = [.. Repository.Files("*.md", "docs").Append("tests/README.md")
            .SelectMany(file => NamedTest().Matches(Repository.Read(file)))];
        Assert.NotEmpty(named);
        Assert.Empty(named.Where(static test => !Sources.Any(file => file.EndsWith($"/{test.Groups[1]}.cs", StringComparison.Ordinal)
            && Repository.Read(file).Contains($" {test.Groups[2]}(", StringComparison.Ordinal))).Select(static test => test.Value));
    }

    [Fact]
    public void Nothing_is_left_for_later()
    {
        string[] forbidden = ["TO" + "DO", "FIX" + "ME", "XX" + "X:", "HA" + "CK:", "NotImplemented" + "Exception"];
        Assert.DoesNotContain(Sources, file => forbidden.Any(word => Repository.Read(file).Contains(word, StringComparison.Ordinal)));
    }

    [Fact]
    public void A_type_is_not_named_for_what_it_fails_to_be()
    {
        string[] endings = ["Manager", "Helper", "Helpers", "Utils", "Util"];
        IEnumerable<string> names = Sources.SelectMany(
            file => SourceText.Types(Repository.Read(file)).Select(type => $"{file}: {type.Name}"));
        Assert.DoesNotContain(names, name => endings.Any(ending => name.EndsWith(ending, StringComparison.Ordinal)));
    }

    [Fact]
    public void A_partial_type_has_one_file_and_its_other_half_is_generated()
    {
        IEnumerable<string> spread = Sources
            .SelectMany(file => SourceText.Types(Repository.Read(file)).Where(type => type.Partial).Select(type => (type.Name, File: file)))
            .Distinct()
            .GroupBy(entry => (entry.Name, Project: string.Join('/', entry.File.Split('/').Take(3))))
            // There is a file for each section of the configuration, because there are so many options.
            .Where(group => group.Key.Name != "NodeOptions")
            .Where(group => group.Select(entry => entry.File).Distinct().Count() > 1)
            .Select(group => $"{group.Key.Name}: {string.Join(", ", group.Select(entry => entry.File))}");
        Assert.Empty(spread);
    }

    [Fact]
    public void Lines_end_cleanly()
    {
        Assert.DoesNotContain(Sources, file =>
        {
            string text = Repository.Read(file);
            return text.Contains('\r') || text.Contains(" \n", StringComparison.Ordinal) || text.Contains('\t') || !text.EndsWith('\n');
        });
    }

    [GeneratedRegex(@"([A-Z]\w+Tests)\.(\w+)")]
    private static partial Regex NamedTest();

    private static IEnumerable<string> Ratchet(IEnumerable<(string Name, int Lines)> lengths, int limit, Dictionary<string, int> known)
    {
        var seen = new HashSet<string>();
        foreach ((string name, int lines) in lengths)
        {
            int allowed = known.GetValueOrDefault(name, limit);
            if (known.ContainsKey(name)) seen.Add(name);
            if (lines > allowed) yield return $"{name} has {lines} lines, {allowed} are allowed";
            else if (allowed > limit && lines < allowed - Slack) yield return $"{name} has {lines} lines now: lower its entry";
        }

        foreach (string name in known.Keys)
            if (!seen.Contains(name)) yield return $"{name} is gone: remove its entry";
    }
}
