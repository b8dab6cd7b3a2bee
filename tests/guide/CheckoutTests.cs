using System.IO;
using Hexad.Processes;
using Xunit;

namespace Hexad.Guide;

/// <summary>A recipe of the manual may be run in the top directory of a checkout.</summary>
public sealed class CheckoutTests
{
    public CheckoutTests() => Assert.SkipUnless(Path.Exists(SourceTree.PathTo(".git")), "This tree is not a checkout");

    [Theory]
    [InlineData("dump.rdb.lock")]
    [InlineData("cluster.conf")]
    [InlineData("tls/ca.key")]
    [InlineData("any-directory/appendonlydir/appendonly.aof.manifest")]
    public void Git_ignores_what_a_recipe_writes(string path) => Assert.Equal(path + "\n", Git("check-ignore", "--no-index", path));

    [Fact]
    public void Git_ignores_no_file_of_the_project() =>
        Assert.Equal("", Git("ls-files", "--cached", "--ignored", "--exclude-per-directory=.gitignore"));

    private static string Git(params string[] arguments)
    {
        Outcome outcome = Shell.Run("git", ["-c", $"safe.directory={SourceTree.Root}", "-C", SourceTree.Root, .. arguments]);
        Assert.True(outcome.Code == 0, outcome.ToString());
        return outcome.Output;
    }
}
