using Xunit;

namespace Hexad.Architecture.Tests;

/// <summary>The tools have one table of conflicts, one runner and one client.</summary>
public sealed class OperationRuleTests
{
    [Theory]
    [InlineData("DivisionCheck")]
    [InlineData("SizeRefusals")]
    [InlineData("ImportStart")]
    [InlineData("RebalanceVerb")]
    [InlineData("Succession")]
    public void A_check_for_other_work_asks_the_table_of_conflicts(string type) =>
        Assert.Matches(@"Conflicts\.|OperationGate", SourceOf(type));

    [Theory]
    [InlineData("LocalNodes")]
    [InlineData("QuickCalls")]
    [InlineData("CutOverStore")]
    public void Commands_reach_a_node_through_the_client(string type)
    {
        Assert.Contains("NodeClient", SourceOf(type));
        Assert.DoesNotMatch(@"\.Authenticate\(|""AUTH""|ClusterNode\.(Connect|Dial|Load)", SourceOf(type));
    }

    [Fact]
    public void Only_the_runner_claims_work_for_a_machine() => Assert.EndsWith("/OperationRunner.cs", Assert.Single(
        Repository.Files("*.cs", "src/tools/Machines"), static file => Repository.Read(file).Contains(".TryClaim(")));

    private static string SourceOf(string type) => Repository.Read(Assert.Single(Repository.Files($"{type}.cs", "src/tools")));
}
