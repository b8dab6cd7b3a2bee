using System.IO;
using Xunit;

namespace Hexad.Releases.Tests;

/// <summary>A release without durable shards would forget a node's promises. When the file changes, run <c>record-downgrade</c>.</summary>
public sealed class DowngradeTests
{
    [Fact]
    public void Releases_without_durable_shards_refuse_the_cluster_file_until_durability_is_off()
    {
        (string on, string off) = Downgrade.Files();
        string[] expected = [$"refuses {Downgrade.FormOf(on)}", $"accepts {Downgrade.FormOf(off)}"];
        Assert.All((string[])["db820eea", "8b1ad4b1"],
            name => Assert.Equal(expected, File.ReadAllLines(new Release(name).PathTo(Downgrade.FileName))));
    }
}
