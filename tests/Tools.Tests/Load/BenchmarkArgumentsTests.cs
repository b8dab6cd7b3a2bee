using System;
using Hexad.Benchmark;
using Xunit;

namespace Hexad.Tools.Tests.Load;

public sealed class BenchmarkArgumentsTests
{
    [Fact]
    public void Without_a_known_test_the_program_fails()
    {
        BenchmarkArguments arguments = Parse("-t", "sett");
        Assert.Equal(1, arguments.ExitCode);
        Assert.StartsWith("Unknown test: sett.", arguments.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Unknown test: gett.", "-t", "SET,gett,lrange_100")]
    [InlineData("Without --tls", "--cert", "a.crt")]
    public void What_has_no_effect_causes_a_warning(string warning, params string[] typed)
    {
        BenchmarkArguments arguments = Parse(typed);
        Assert.Null(arguments.Message);
        Assert.Contains(warning, Assert.Single(arguments.Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void The_password_comes_from_the_environment_unless_there_is_an_option() =>
        Assert.Equal(("exported", "typed"), (Parse().Password, Parse("-a", "typed").Password));

    private static BenchmarkArguments Parse(params string[] typed) =>
        BenchmarkArguments.Parse("benchmark", typed, static name => name == "REDISCLI_AUTH" ? "exported" : null);
}
