using Hexad.Core;
using Xunit;

namespace Hexad.Host.Tests;

public sealed class VersionTests
{
    [Theory]
    [InlineData("--version")]
    [InlineData("-v")]
    [InlineData("version")]
    [InlineData("up --version")]
    [InlineData("down --version")]
    public void The_version_has_a_line_for_Hexad_and_one_in_the_form_of_redis_server(string arguments)
    {
        using var program = new ServerUnderTest(null, arguments.Split(' '));
        Assert.Equal(0, program.ExitCode());
        Assert.Collection(
            program.Output().Split('\n'),
            line => Assert.StartsWith($"Hexad {Versions.Hexad}", line),
            line => Assert.StartsWith($"Redis server v={Versions.Redis} ", line));
    }
}
