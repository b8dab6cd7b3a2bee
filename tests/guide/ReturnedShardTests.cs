using System;
using System.IO;
using Hexad.Processes;
using Xunit;

namespace Hexad.Guide;

/// <summary>A shard comes back after <c>recover</c> has given its slots away.</summary>
[Trait("length", "long")]
public sealed class ReturnedShardTests
{
    [Fact]
    public void Its_keys_return_through_a_file_that_only_the_operator_can_read()
    {
        using var region = new Region(SourceTree.Hexad, shards: 3, replicas: 0, "--cluster-node-timeout", "2000");
        // This key is on the last shard.
        Assert.Equal("OK", region.Nodes[2].Ask("SET", "a", "kept"));
        region.Nodes[2].Kill();
        region.Succeed("recover", region.Address, "--cluster-accept-loss");
        region.Start();
        Patience.Until(() => region.Tool("recover", region.Address, "--cluster-dry-run").Output.Contains("is back"), "it is noticed");

        string folder = Path.GetDirectoryName(region.Nodes[0].Folder)!;
        Outcome outcome = Shell.Run("/usr/bin/env",
            ["-C", folder, SourceTree.Hexad, "cli", "--cluster", "recover", region.Address, "--cluster-yes"], limitMs: 120_000);
        Assert.True(outcome.Code == 0, $"{outcome}");
        Assert.Contains("kept", (string[])[region.Nodes[0].Ask("GET", "a"), region.Nodes[1].Ask("GET", "a")]);
        string dump = Assert.Single(Directory.GetFiles(folder, "kept-*.rdb"));
        if (!OperatingSystem.IsWindows()) Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(dump));
    }
}
