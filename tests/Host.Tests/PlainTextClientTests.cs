using System;
using System.IO;
using System.Linq;

using Hexad.Processes;

using Xunit;

namespace Hexad.Host.Tests;

/// <summary>Real programs without TLS, at the TLS ports of a real node.</summary>
public sealed class PlainTextClientTests : IDisposable
{
    private readonly Certificates _certificates = new();
    private readonly int[] _tlsPorts = [.. Enumerable.Range(FreePorts.Take(3), 3)];

    public void Dispose() => _certificates.Dispose();

    [Fact]
    public void Our_client_MIGRATE_and_a_replica_fail_and_report_the_cause()
    {
        using ServerProcess server = Start();
        foreach (int port in _tlsPorts)
        {
            Outcome outcome = Shell.Run(SourceTree.Hexad, ["cli", "-p", $"{port}", "SET", "done", "1"]);
            Assert.True(outcome.Code == 1, outcome.ToString());
            Assert.Contains("This port requires TLS", outcome.Error, StringComparison.Ordinal);
        }

        using ServerProcess replica = ServerProcess.Started([SourceTree.Hexad, "server"]);
        replica.Ask("SET", "kept", "1");
        Assert.Contains("requires TLS", replica.Ask("MIGRATE", "127.0.0.1", $"{_tlsPorts[0]}", "kept", "0", "20000"));
        Assert.Equal("1", replica.Ask("GET", "kept"));
        replica.Ask("REPLICAOF", "127.0.0.1", $"{_tlsPorts[0]}");
        Patience.Until(() => replica.Log.Contains("PING from master: '-ERR This port requires TLS", StringComparison.Ordinal),
            "the replica logs the cause", explanation: () => replica.Log);
    }

    [Fact]
    public void The_clients_of_Redis_and_Valkey_fail()
    {
        Assert.SkipUnless(OtherVersions.All.All(OtherVersions.IsInstalled), OtherVersions.HowToInstall);
        using ServerProcess server = Start();
        var calls =
            from version in OtherVersions.All
            from port in _tlsPorts
            from command in (string[])["SET done 1", "-a secret SET done 1", "-n 1 SET done 1", "--rdb -"]
            select (Program: Path.Combine(OtherVersions.Programs(version), "redis-cli"), Line: $"-p {port} {command}");
        Assert.All(calls, static call => Assert.Equal(1, Shell.Run(call.Program, call.Line.Split(' ')).Code));
    }

    private ServerProcess Start() => ServerProcess.Started([SourceTree.Hexad, "server"],
    [
        "--cluster-enabled", "yes", "--cluster-single-shard", "yes", "--tls-replication", "yes", .. _certificates.ServerOptions,
        "--tls-port", $"{_tlsPorts[0]}", "--primary-port", $"{_tlsPorts[1]}", "--sentinel-port", $"{_tlsPorts[2]}",
    ]);
}
