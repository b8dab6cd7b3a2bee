using System;
using System.Collections.Generic;
using System.Linq;
using System.Text.RegularExpressions;
using Xunit;

namespace Hexad.Architecture.Tests;

/// <summary>The layers of Machines. The check reads the sources, since compiled code does not show where a constant comes from.</summary>
public sealed partial class MachineLayerTests
{
    private const string Root = "src/tools/Machines";

    [Fact]
    public void Each_file_is_in_a_layer() => Assert.Empty(Repository.Files("*.cs", Root).Except(FilesOf("Records", "Service", "Verbs")));

    [Theory]
    [InlineData("Records", "Service")]
    [InlineData("Records", "Verbs")]
    [InlineData("Service", "Verbs")]
    public void A_layer_names_no_type_of_a_higher_one(string lower, string higher)
    {
        HashSet<string> types = [.. FilesOf(higher).Select(Repository.Read).SelectMany(SourceText.OuterTypes)];
        Assert.NotEmpty(types);
        AssertUnused(types, FilesOf(lower));
    }

    [Fact]
    public void Only_verbs_use_the_command_line_or_ask_questions()
    {
        AssertUnused(["Cli", "CommandLine", "Question"], FilesOf("Records", "Service"));
        Assert.DoesNotContain(FilesOf("Records", "Service"), static file => Dialog().IsMatch(Repository.Read(file)));
    }

    [Theory]
    [InlineData("int M() => Upper.Constant;", true)]
    [InlineData("string M() => $\"{Upper.Constant}\";", true)]
    [InlineData("void M(List<Upper?> list) { }", true)]
    [InlineData("object M() => new Upper();", true)]
    [InlineData("bool M(object it) => it is not Upper;", true)]
    [InlineData("object M() => new Other { Upper = other.Upper + \"Upper\" };", false)]
    [InlineData("Upper Upper => Upper.Empty;", true)]
    [InlineData("record Inner(string Upper) { int M() => Upper.Length; }", false)]
    public void The_check_tells_types_from_members_and_text(string member, bool isUse) =>
        Assert.Equal(isUse, SourceText.PossibleTypeNames($"class Lower {{ {member} }}").Contains("Upper"));

    private static IEnumerable<string> FilesOf(params string[] layers) =>
        Repository.Files("*.cs", Array.ConvertAll(layers, static layer => $"{Root}/{layer}"));

    private static void AssertUnused(HashSet<string> names, IEnumerable<string> files)
    {
        string uses = string.Join('\n',
            from file in files
            from name in SourceText.PossibleTypeNames(Repository.Read(file))
            where names.Contains(name)
            select $"{file} uses {name}");
        Assert.True(uses.Length == 0, $"Move what both sides need to the lower layer.\n{uses}");
    }

    [GeneratedRegex(@"[cC]onsole\.(ReadLine|IsInteractive|InputIsTerminal)\b")]
    private static partial Regex Dialog();
}
