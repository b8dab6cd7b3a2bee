using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text.RegularExpressions;
using Xunit;

namespace Hexad.Architecture.Tests;

/// <summary>The maps of the code in the manual show all of it.</summary>
public sealed partial class ArchitecturePageTests
{
    private static readonly string Page = Repository.Read("docs/architecture.md");

    private static readonly string[] Layered =
        [.. Repository.Files("*.csproj", "src/base", "src/data", "src/protocols", "src/node", "src/io")];

    private static string Diagram => Page.Split("```")[1];

    [Fact]
    public void The_diagram_has_every_module() => Assert.All(Layered, static project => Assert.NotEqual(-1, PlaceOf(project)));

    [Fact]
    public void A_module_refers_only_to_those_after_it_in_the_diagram() => Assert.Empty(
        from project in Layered
        from reference in Reference().Matches(Repository.Read(project)).Select(static match => match.Groups[1].Value)
        where NameOf(reference) != "Generators" && PlaceOf(reference) < PlaceOf(project)
        select $"{NameOf(project)} refers to {NameOf(reference)}");

    [Fact]
    public void The_diagram_of_the_tools_has_every_project_before_those_that_it_uses()
    {
        string diagram = Page.Split("## The tools")[1].Split("```")[1];
        Dictionary<string, int> places = Repository.Files("*.csproj", "src/tools").ToDictionary(NameOf, tool => PlaceIn(diagram, tool));
        Assert.DoesNotContain(places, static place => place.Value < 0);
        Assert.Empty(
            from project in Repository.Files("*.csproj", "src/tools")
            from used in Reference().Matches(Repository.Read(project)).Select(static match => NameOf(match.Groups[1].Value))
            where places.GetValueOrDefault(used, int.MaxValue) < places[NameOf(project)]
            select $"{NameOf(project)} refers to {used}");
    }

    [Fact]
    public void The_table_of_directories_has_every_project() => Assert.Empty(
        from project in Repository.Files("*.csproj", "src")
        let directory = $"`src/{project.Split('/')[1]}`"
        where !Page.Split('\n').Any(row => row.StartsWith("| `", StringComparison.Ordinal)
            && row.Contains(directory, StringComparison.Ordinal) && Regex.IsMatch(row, $@"\b{NameOf(project)}\b"))
        select project);

    [Fact]
    public void The_page_of_the_search_engine_explains_every_folder() => Assert.All(
        Repository.Files("*.cs", "src/data/Search").Select(static file => file.Split('/')).Where(static path => path.Length > 4)
            .Select(static path => path[3]).Distinct(),
        static folder => Assert.Contains($"**`{folder}`**", Repository.Read("docs/design/search.md"), StringComparison.Ordinal));

    private static string NameOf(string project) => Path.GetFileNameWithoutExtension(project);

    private static int PlaceOf(string project) => PlaceIn(Diagram, project);

    private static int PlaceIn(string diagram, string project) =>
        Regex.Match(diagram, $@"\b{NameOf(project)}\b") is { Success: true } found ? found.Index : -1;

    [GeneratedRegex(@"<ProjectReference Include=""([^""]+)""")]
    private static partial Regex Reference();
}
