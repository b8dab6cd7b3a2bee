using System;
using System.IO;
using System.Linq;
using Hexad.Benchmark;
using Hexad.Cli;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>What the tools make of their command lines on the machine 192.0.2.1, whose cluster also has 192.0.2.2.</summary>
public sealed class MachineAccessTests : IDisposable
{
    private readonly MachineDirectory _machine = new(Directory.CreateTempSubdirectory("hexad-access-").FullName);

    public MachineAccessTests()
    {
        var settings = new MachineSettings { Cluster = "c", Address = "192.0.2.1", NodeMemoryBytes = 1 };
        Directory.CreateDirectory(_machine.SecretsFolder);
        File.WriteAllText(_machine.SettingsFile, settings.Format());
        File.WriteAllText(_machine.SecretFile(MachineSecrets.NodePassword), "secret\n");
        File.WriteAllText($"{Directory.CreateDirectory(_machine.NodeFolder(0))}/nodes.conf",
            $"{new string('a', 40)} 192.0.2.2:0@16380,,tls-port=6380 master - 0 0 1 connected\nvars currentEpoch 1\n");
    }

    public void Dispose() => Directory.Delete(_machine.Root, recursive: true);

    [Theory]
    [InlineData("ping", "192.0.2.1:6379 hexad:secret TLS")]
    [InlineData("-p 6381", "192.0.2.1:6381 hexad:secret TLS")]
    [InlineData("-h 192.0.2.2", "192.0.2.2:6379 hexad:secret TLS")]
    [InlineData("-u rediss://shop:own@192.0.2.2", "192.0.2.2:6379 shop:own TLS")]
    [InlineData("-a own", "192.0.2.1:6379 :own TLS")]
    [InlineData("-p 7000", "127.0.0.1:7000 :")]
    [InlineData("-h 192.0.2.9", "192.0.2.9:6379 :")]
    [InlineData("-u redis://192.0.2.9", "192.0.2.9:6379 :")]
    [InlineData("-s some.sock", "some.sock :")]
    [InlineData("--tls --insecure -h 192.0.2.2", "192.0.2.2:6379 : TLS")]
    public void Only_the_clusters_own_ports_get_its_login(string line, string expected)
    {
        CliOptions cli = Cli(line);
        Assert.Equal(expected, $"{cli.Endpoint} {Text(cli.Credentials)}");
        var benchmark = BenchmarkArguments.Parse("hexad benchmark", line.Split(' '), Variable);
        Assert.Equal(expected, $"{benchmark.Endpoint} {Text(benchmark.Credentials)}");
    }

    [Theory]
    [InlineData("doctor", "192.0.2.1:6380 hexad:secret TLS")]
    [InlineData("check 192.0.2.2 6381", "192.0.2.2 6381 hexad:secret TLS")]
    [InlineData("restore s3://backups/shop", "192.0.2.1:6380 s3://backups/shop hexad:secret TLS")]
    [InlineData("switch 192.0.2.9:6379 192.0.2.2:6379", "192.0.2.9:6379 192.0.2.2:6379 hexad:secret TLS")]
    [InlineData("check 192.0.2.9:6379", "192.0.2.9:6379 :")]
    [InlineData("fix 192.0.2.9", "192.0.2.9 :")]
    [InlineData("call 192.0.2.9:6379 echo 192.0.2.1:6380", "192.0.2.9:6379 echo 192.0.2.1:6380 :")]
    public void A_cluster_command_without_an_address_is_for_this_cluster(string line, string expected)
    {
        CliOptions cli = Cli($"--cluster {line}");
        Assert.Equal(expected, $"{string.Join(' ', cli.Cluster!.Arguments)} {Text(cli.Credentials)}");
        ClusterRequest trib = TribArguments.Parse(line.Split(' '), Variable, out _)!;
        Assert.Equal(expected, $"{string.Join(' ', trib.Arguments)} {Text(trib.Credentials)}");
    }

    [Fact]
    public void A_command_with_another_host_is_not_turned_to_this_cluster() =>
        Assert.Equal(["flushall"], Cli("-h 192.0.2.9 --cluster call flushall").Cluster!.Arguments);

    [Fact]
    public void The_source_of_an_import_gets_nothing_and_advice_needs_no_flags()
    {
        CliOptions cli = Cli("--cluster import --cluster-from 192.0.2.9:6379");
        Assert.Equal(("hexad:secret TLS", ":"), (Text(cli.Credentials), Text(cli.Cluster!.FromCredentials)));
        Assert.EndsWith("cli --cluster doctor", ClusterLog.CommandsFor(login: cli.Credentials).Tool("doctor"));
    }

    [Fact]
    public void A_directory_that_cannot_be_read_is_named()
    {
        File.Delete(_machine.SettingsFile);
        Assert.Contains(_machine.Root, ArgumentParser.Parse("hexad cli", ["ping"], false, Variable).Message);
    }

    [Fact]
    public void A_user_who_may_not_read_the_directory_is_advised_to_use_sudo()
    {
        string Advice(string host, int port) => MachineAccess.AdviceIfUnreachable(new Endpoint(host, port), _machine.Root);
        Assert.Empty(Advice("127.0.0.1", 6379));
        File.Delete(_machine.SettingsFile);
        Assert.Empty(Advice("127.0.0.1", 6379));
        // Even root gets "access denied" when it opens a directory as a file.
        Directory.CreateDirectory(_machine.SettingsFile);
        Assert.Contains("sudo", Advice("127.0.0.1", 6379));
        Assert.Empty(Advice("127.0.0.1", 7000) + Advice("192.0.2.9", 6379));
    }

    [Theory]
    [InlineData("5 gone")]
    [InlineData("25 gone")]
    public void Recover_advises_join_and_drain_for_a_lost_machine(string loss)
    {
        ObservedCluster cluster = new ClusterState(["1 facts_manager_phase:idle", loss]).Observe(1, 2, 3, 4, 5, 6);
        string Advice(Credentials login) => string.Join('\n', RecoveryPlan.Of(cluster.Nodes, ClusterLog.CommandsFor(login: login))
            .Incidents.SelectMany(static incident => incident.Ways.Select(static way => $"{way}").Append(incident.RestoreAdvice)
                .Concat(incident.Afterwards)));
        string onMachine = Advice(Cli("--cluster recover").Credentials);
        Assert.Matches("(?s)hexad join.*hexad drain IP --lost", onMachine);
        Assert.DoesNotMatch("MACHINE lost|NEW-NODE", onMachine);
        Assert.Contains("drain MACHINE lost", Advice(Credentials.None));
    }

    private static string Text(Credentials login) => $"{login.User}:{login.Password}{(login.Tls is null ? "" : " TLS")}";

    private string? Variable(string name) => name == MachineDirectory.Variable ? _machine.Root : null;

    private CliOptions Cli(string line) => ArgumentParser.Parse("hexad cli", line.Split(' '), false, Variable).Options!;
}
