using System;
using System.IO;
using System.Linq;
using System.Text.RegularExpressions;
using System.Threading.Tasks;

using Hexad.Processes;

using Xunit;

namespace Hexad.Embedded.Tests;

/// <summary>The code samples of the documentation are parts of the files in the directory Samples, whose tests run here.</summary>
public sealed partial class DocumentationTests
{
    [Theory]
    [InlineData("docs/start/embedding.md", 6)]
    [InlineData("src/Embedded/README.md", 2)]
    public void The_code_samples_of_the_page_are_compiled_and_run(string page, int count)
    {
        string[] samples = [.. Directory.GetFiles(SourceTree.PathTo("tests/Embedded.Tests/Samples"))
            .Append(SourceTree.PathTo("tests/Embedded.Tests/Clients.cs"))
            .Select(static file => WithoutIndentation(File.ReadAllText(file)))];
        string[] blocks = [.. CodeBlock().Matches(File.ReadAllText(SourceTree.PathTo(page))).Select(static match => match.Groups[1].Value)];
        Assert.Equal(count, blocks.Length);
        Assert.All(blocks, block =>
            Assert.Contains(samples, sample => sample.Contains(WithoutIndentation(block), StringComparison.Ordinal)));
    }

    [Fact]
    public async Task The_sample_for_NUnit_works()
    {
        var tests = new Shop.NUnitTests.StockTests();
        await tests.Start();
        await tests.The_last_apple_is_sold_once();
        await tests.Stop();
    }

    private static string WithoutIndentation(string code) => string.Join('\n', code.Split('\n').Select(static line => line.Trim()));

    [GeneratedRegex("^```csharp\n(.*?)^```", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex CodeBlock();
}
