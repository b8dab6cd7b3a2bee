using System.Linq;
using System.Text.RegularExpressions;

using Xunit;

namespace Hexad.Architecture.Tests;

/// <summary>Finds fields of INFO that are always 0, because nothing counts them.</summary>
public sealed partial class StatisticsTests
{
    [Fact]
    public void Every_counter_is_counted_and_reported()
    {
        const string File = "src/node/Serving/Statistics.cs";
        string text = Repository.Read(File);
        string[] counters = [.. Counter().Matches(text[..text.IndexOf("struct CommandCounters", System.StringComparison.Ordinal)])
            .Select(m => m.Groups[1].Value)];
        string others = string.Concat(Repository.Files("*.cs", "src/node").Where(f => f != File).Select(Repository.Read));
        Assert.True(counters.Length > 20);
        Assert.Equal([], counters.Where(c => !Regex.IsMatch(text, $@"^ +{c}(\+\+| \+= )", RegexOptions.Multiline)
            && !Regex.IsMatch(others, $@"tatistics\.{c}(\+\+| \+= | = )|\+\+[\w.]*tatistics\.{c}\b")));
        Assert.Equal([], counters.Where(c => !Regex.IsMatch(text, $@"text\.(Line|Fraction)\(""\w+"", {c}\b")
            && !Regex.IsMatch(others, $@"\b(s|tatistics|Statistics)\.{c}\b(?!\+\+| \+?= )")));
    }

    [GeneratedRegex(@"^    public (?:long|int) (\w+);$", RegexOptions.Multiline)]
    private static partial Regex Counter();
}
