using System;
using System.IO;
using System.Text.RegularExpressions;
using Hexad.Processes;
using Xunit;

namespace Hexad.Guide;

/// <summary>The programs as they run on Windows and macOS.</summary>
public sealed partial class PortableHostTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("hexad-portable-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void A_cluster_fails_over_saves_and_starts_again() =>
        Assert.Contains("hexad_host:portable", FailoverTrial.Run("env", PortableHost.Setting, SourceTree.Hexad));

    [Theory]
    [InlineData("--durable", 6)]
    [InlineData("--single-shard", 3)]
    public void A_local_cluster_needs_one_address_and_is_stopped_without_a_signal(string kind, int nodes)
    {
        int port = FreePorts.TakeWithSentinel(2 * nodes);
        Outcome up = Run("up", "--detach", kind, "--dir", _folder, "--port", $"{port}");
        Outcome write = Run("cli", "-c", "-p", $"{(nodes == 3 ? port + 1 : port)}", "set", "hello", "world");
        Outcome read = Run("cli", "-p", $"{port + (2 * nodes) - 1}", "mget", "hello", "b");
        Outcome down = Run("down", "--dir", _folder);
        Assert.True(up.Code == 0, up.ToString());
        Assert.Contains($"{nodes} of {nodes} nodes healthy", up.Output);
        Assert.DoesNotMatch(OtherAddress(), up.Output);
        Assert.Equal("OK\n", write.Output);
        Assert.Equal("world\n\n", read.Output);
        Assert.True(down.Code == 0, down.ToString());
        Assert.Empty(Directory.GetFiles(_folder, "*.pid", SearchOption.AllDirectories));
    }

    private static Outcome Run(params string[] arguments) => Shell.Run("env", [PortableHost.Setting, SourceTree.Hexad, .. arguments]);

    [GeneratedRegex(@"127\.0\.0\.[2-9]")]
    private static partial Regex OtherAddress();
}
