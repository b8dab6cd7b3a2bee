using System;
using System.IO;
using Hexad.Processes;
using StackExchange.Redis;
using Xunit;

namespace Hexad.Guide;

/// <summary>Runs the settings that <c>hexad connect</c> prints with real clients.</summary>
[Trait("length", "long")]
public sealed class ConnectTests(ITestOutputHelper output)
{
    // The libraries of the system's Python are years older.
    private static string Python => SourceTree.PathTo(".servers/python-queues/bin/python");

    [Fact]
    public void Each_client_writes_again_and_loses_nothing_when_its_machine_is_silent_cut_off_or_killed()
    {
        if (NetworkNamespaces.WhyUnavailable(NetworkNamespaces.Bridged, mapsRoot: false) is { } reason) Assert.Skip(reason);
        Assert.SkipUnless(
            File.Exists(Python) && File.Exists("/usr/sbin/haproxy")
                && Directory.Exists(SourceTree.PathTo("tests/tools/Applications/node_modules")),
            "The clients are not installed (run scripts/prepare test)");
        string[] arguments =
        [
            SourceTree.PathTo("tests/tools/Applications/connect/run.py"), "--hexad", SourceTree.Hexad, "--init=--single-shard",
            "--stackexchange", typeof(ConnectionMultiplexer).Assembly.Location,
        ];
        Outcome outcome = Shell.Run(Python, arguments, limitMs: 900_000);
        output.WriteLine(outcome.Output);
        Assert.True(outcome.Code == 0, $"{outcome}");
    }
}
