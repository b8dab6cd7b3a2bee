using System;
using System.IO;
using System.Linq;
using Hexad.Processes;
using Xunit;

namespace Hexad.Compat.Tests.Monitoring;

/// <summary>What <c>create</c> and <c>doctor</c> say about real servers.</summary>
public sealed class DoctorTests
{
    // Valkey takes the internal secret of Redis 8 for an address, which garbles its CLUSTER NODES. So they get separate clusters.
    [Theory]
    [InlineData("valkey")]
    [InlineData("redis-8")]
    public void Servers_with_their_own_defaults_have_no_options_that_differ(string without)
    {
        Assert.SkipUnless(OtherVersions.All.All(OtherVersions.IsInstalled), OtherVersions.HowToInstall);
        string[][] programs =
        [
            [SourceTree.Hexad, "server"], [SourceTree.Hexad, "server", "--always-show-logo", "yes"],
            .. OtherVersions.All.Where(version => !version.StartsWith(without, StringComparison.Ordinal))
                .Select(static version => (string[])[$"{OtherVersions.Programs(version)}/redis-server"]),
        ];
        int port = FreePorts.Take(programs.Length);
        using var cluster = new ProcessCluster();
        foreach (string[] program in programs) cluster.Add(program, "127.0.0.1", port++, 15_000);
        cluster.Start();
        Outcome created = Tool(["create", .. cluster.Nodes.Select(static node => node.Address), "--cluster-yes"]);
        Assert.True(created.Code == 0, created.ToString());
        Assert.Contains("[WARNING] Without replicas", created.Output, StringComparison.Ordinal);

        Patience.Until(() => cluster.Nodes[^1].Ask("CONFIG", "SET", "maxmemory-samples", "7") == "OK", "an option differs");
        string[] report = Tool("doctor", cluster.Nodes[0].Address).Output.Split('\n');
        string finding = Assert.Single(report, static line => line.StartsWith("The option", StringComparison.Ordinal));
        Assert.StartsWith("The option maxmemory-samples ", finding, StringComparison.Ordinal);
    }

    [Fact]
    public void A_stopped_durable_shard_that_has_keys_gets_findings()
    {
        int port = FreePorts.Take(6);
        using var cluster = new ProcessCluster();
        for (int i = 0; i < 6; i++) cluster.Add([SourceTree.Hexad, "server", "--appendonly", "yes"], "127.0.0.1", port + i, 3_000);
        cluster.Start();
        Outcome created = Tool(["create", .. cluster.Nodes.Select(static node => node.Address),
            "--cluster-replicas", "1", "--cluster-durable", "--cluster-yes"]);
        Assert.True(created.Code == 0, created.ToString());
        ServerProcess survivor = cluster.Nodes[0];
        Patience.Until(() => survivor.Ask("SET", "b", "1") == "OK", "the shard has a key");

        foreach (ServerProcess node in cluster.Nodes.Skip(1)) node.Kill();
        Patience.Until(() => survivor.Ask("DBSIZE").Contains("CLUSTERDOWN", StringComparison.Ordinal), "the shard stops");
        Outcome report = Tool("doctor", survivor.Address);
        Assert.True(report.Code == 1 && report.Output.Contains("To fix it", StringComparison.Ordinal), report.ToString());
    }

    [Fact]
    [Trait("length", "long")]
    public void A_removed_node_that_has_restarted_joins_again_as_doctor_advises()
    {
        int port = FreePorts.Take(4);
        using var cluster = new ProcessCluster();
        for (int i = 0; i < 4; i++) cluster.Add([SourceTree.Hexad, "server"], "127.0.0.1", port + i, 15_000);
        cluster.Start();
        (ServerProcess primary, ServerProcess removed) = (cluster.Nodes[0], cluster.Nodes[3]);
        Succeed(["create", .. cluster.Nodes.Select(static node => node.Address), "--cluster-replicas", "3", "--cluster-durable"]);
        Patience.Until(() => primary.Ask("SET", "b", "1") == "OK", "the shard has a key");
        removed.Kill();
        Succeed(["del-node", primary.Address, removed.Address]);
        removed.Start();
        removed.AwaitAnswer();

        string advice = Assert.Single(Tool("doctor", removed.Address).Output.Split('\n'),
            static line => line.Contains("start it with an empty directory", StringComparison.Ordinal));
        removed.Kill();
        foreach (string file in Directory.GetFiles(removed.Folder)) File.Delete(file);
        removed.Start();
        removed.AwaitAnswer();
        Succeed(advice.Split(" --cluster ")[1].Split(' '));
        Patience.Until(() => removed.Field("db0", "INFO").StartsWith("keys=1,", StringComparison.Ordinal), "it has the key again");

        static void Succeed(string[] arguments)
        {
            Outcome outcome = Tool([.. arguments, "--cluster-yes"]);
            Assert.True(outcome.Code == 0, outcome.ToString());
        }
    }

    private static Outcome Tool(params string[] arguments) => Shell.Run(SourceTree.Hexad, ["cli", "--cluster", .. arguments]);
}
