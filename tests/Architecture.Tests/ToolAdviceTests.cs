using System;
using System.Linq;
using System.Text.RegularExpressions;
using Xunit;

namespace Hexad.Architecture.Tests;

/// <summary>A message gets its commands from <c>CommandText</c> or <c>NodeAdvice</c>, which know whether the operator has verbs.</summary>
public sealed partial class ToolAdviceTests
{
    private static readonly string[] Tables = ["src/base/Core/NodeAdvice.cs", "src/protocols/Control/CommandText.cs"];

    // Programs and messages that only clusters by hand have.
    private static readonly string[] ByHand =
    [
        "src/tools/Cli/Cluster/", "src/tools/Cli/UsageText.cs", "src/tools/Up/", "src/tools/Benchmark/", "src/Hexad/AofLife.cs",
        "src/base/Options/LineHints.cs", "src/base/Options/NodeOptions.Cluster.cs", "src/node/Standby/StandbyCommands.cs",
    ];

    [Fact]
    public void No_message_spells_out_the_cluster_tool() => Assert.Empty(
        from file in Repository.Files("*.cs", "src")
        where !Tables.Concat(ByHand).Any(exempt => file.StartsWith(exempt, StringComparison.Ordinal))
        from line in Repository.Read(file).Split('\n')
        where ToolInText().IsMatch(line)
        select $"{file}: {line.Trim()}");

    [Fact]
    public void No_message_of_a_node_names_a_command_of_the_cluster_tool() => Assert.Empty(
        from file in Repository.Files("*.cs", "src/node")
        from line in Repository.Read(file).Split('\n')
        where CommandInText().IsMatch(line)
        select $"{file}: {line.Trim()}");

    [Fact]
    public void Machines_write_commands_only_as_verbs() =>
        Assert.DoesNotContain(Repository.Files("*.cs", "src/tools/Machines"), static file => OtherForm().IsMatch(Repository.Read(file)));

    [GeneratedRegex("""^(?!\s*//).*".*((?<!redis-cli )--cluster[ ,]|hexad cli --cluster)""")]
    private static partial Regex ToolInText();

    [GeneratedRegex("""^(?!\s*//).*".*\b(add-node|del-node|copy-config|set-timeout|backup-check|backup-prune)\b""")]
    private static partial Regex CommandInText();

    [GeneratedRegex(@"CommandText\.Plain|CommandsFor\(\)|CommandLineForm\.Redis")]
    private static partial Regex OtherForm();
}
