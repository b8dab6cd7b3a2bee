using System;
using System.Collections.Generic;
using System.Globalization;
using System.IO;
using System.Linq;
using Hexad.Processes;
using Xunit;

namespace Hexad.Compat.Tests.OneServer;

/// <summary>
/// <c>redis-cli --pipe</c> overwrites 10 MB of keys again and again through <c>primary-port</c>. HEXAD_PIPE_MB says how much it sends.
/// </summary>
public sealed class PipedImportTests(ITestOutputHelper output) : IDisposable
{
    private const string Cli = "/usr/bin/redis-cli";
    private const int KeyCount = 5000, ValueBytes = 2000, RoundMegabytes = 10;

    private readonly Certificates _certificates = new();
    private readonly List<ServerProcess> _nodes = [];
    private readonly int _firstPort = FreePorts.Take(3);

    [Theory, Trait("length", "long")]
    [InlineData("shards")]
    [InlineData("tls", Traits = ["stage", "soak"])]
    [InlineData("threads", Traits = ["stage", "soak"])]
    [InlineData("portable", Traits = ["stage", "soak"])]
    [InlineData("relay")]
    public void Nothing_is_evicted_or_refused_and_no_node_grows(string setup)
    {
        Assert.SkipUnless(File.Exists(Cli), "redis-cli is not installed (run scripts/prepare test)");
        int rounds = int.Parse(Environment.GetEnvironmentVariable("HEXAD_PIPE_MB") ?? "250", CultureInfo.InvariantCulture) / RoundMegabytes;
        Start(setup);
        string file = Path.Combine(_certificates.Folder, "round"), value = new('v', ValueBytes);
        File.WriteAllText(file, string.Concat(
            Enumerable.Range(0, KeyCount).Select(i => $"*3\r\n$3\r\nSET\r\n$5\r\nk{i:0000}\r\n${ValueBytes}\r\n{value}\r\n")));

        // In a single shard, the last node is a replica.
        string[] tls = setup == "tls" ? ["--tls", "--cacert", _certificates.Authority] : [];
        Outcome piped = Shell.Run("/bin/sh",
            ["-c", $"for i in $(seq {rounds}); do cat \"$0\"; done | \"$@\"", file, Cli, "-p", $"{_firstPort + 2}", .. tls, "--pipe"],
            limitMs: Patience.UsualMs + 5000 * rounds);

        long[] peaks = [.. _nodes.Select(static node => node.StatusBytes("VmHWM") >> 20)];
        output.WriteLine($"{setup}: {rounds * RoundMegabytes} MB sent; the nodes took at most {string.Join(", ", peaks)} MB");
        Assert.True(piped.Output.Contains($"errors: 0, replies: {rounds * KeyCount}\n", StringComparison.Ordinal), $"{piped}");
        Assert.All(_nodes, static node => Assert.Equal("0", node.Field("evicted_keys", "INFO", "stats")));
        Assert.All(peaks, static megabytes => Assert.InRange(megabytes, 1, 200));
    }

    public void Dispose()
    {
        _nodes.ForEach(static node => node.Dispose());
        _certificates.Dispose();
    }

    private void Start(string setup)
    {
        string[] host = setup == "portable" ? ["env", PortableHost.Setting] : [];
        for (int i = 0; i < 3; i++)
        {
            _nodes.Add(ServerProcess.Started([.. host, SourceTree.Hexad, "server"], [.. OptionsOf(setup), "--cluster-enabled", "yes",
                "--primary-port", $"{_firstPort + i}", "--maxmemory", "100mb", "--maxmemory-policy", "allkeys-lru"]));
        }

        Outcome created = Shell.Run(
            SourceTree.Hexad, ["cli", "--cluster", "create", .. _nodes.Select(static node => node.Address), "--cluster-yes"]);
        Assert.True(created.Code == 0, $"{created}");
    }

    private string[] OptionsOf(string setup) => setup switch
    {
        "tls" =>
            [.. _certificates.ServerOptions, "--tls-port", $"{FreePorts.Take()}", "--tls-replication", "yes", "--tls-auth-clients", "no"],
        "threads" => ["--io-threads", "3"],
        "relay" => ["--cluster-single-shard", "yes"],
        _ => [],
    };
}
