using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Xml.Linq;
using Xunit;

namespace Hexad.Architecture.Tests;

/// <summary>A library package gets only what Node.targets names. Tests in the tree do not notice a gap: their build fills it.</summary>
public sealed class PackageTests
{
    private const string Parts = "src/Node.targets";

    [Theory]
    [InlineData("ProjectReference")]
    [InlineData("PackageReference")]
    public void The_libraries_name_everything_that_their_parts_refer_to(string kind)
    {
        string[] projects = [.. References(Parts, "ProjectReference")];
        IEnumerable<string> needed = Repository.Files("*.csproj", "src").Where(file => projects.Contains(Path.GetFileName(file)))
            .SelectMany(file => References(file, kind));
        Assert.NotEmpty(needed);
        Assert.Empty(needed.Except(References(Parts, kind)));
    }

    private static IEnumerable<string> References(string file, string kind) => XDocument.Parse(Repository.Read(file)).Descendants(kind)
        .Where(static item => (string?)item.Attribute("ReferenceOutputAssembly") != "false")
        .Select(static item => Path.GetFileName(item.Attribute("Include")!.Value));
}
