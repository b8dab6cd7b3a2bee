using System;
using System.IO;
using System.Linq;
using System.Net.Http;
using System.Threading.Tasks;
using Hexad.Client;
using Hexad.Processes;
using Xunit;

namespace Hexad.Compat.Tests.Monitoring;

/// <summary>The metrics, read by the parser of Prometheus.</summary>
[Collection("six nodes")]
public sealed class PrometheusTests
{
    // It has read the page, and has remarks on style: the names are those of redis_exporter, and there are no help texts.
    private const int OnlyRemarks = 3;

    private static readonly string? Promtool = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':')
        .Prepend(OtherVersions.Programs("prometheus")).Select(static folder => Path.Combine(folder, "promtool"))
        .FirstOrDefault(File.Exists);

    [Fact]
    public async Task Promtool_reads_every_node_after_a_failover_a_migration_and_odd_input()
    {
        Assert.SkipWhen(Promtool is null, "There is no promtool here (scripts/prepare test)");
        int port = FreePorts.Take(12);
        using ProcessCluster cluster = ProcessCluster.OfSix([SourceTree.Hexad, "server"], [SourceTree.Hexad, "cli"], port, 15_000);
        cluster.AwaitHealth();
        ServerProcess source = cluster.Nodes[0], target = cluster.Nodes[1];
        ServerProcess replica = cluster.Nodes.Single(node => Replication(node, "master_port") == $"{cluster.Nodes[2].Port}");
        Assert.Equal("OK", Call(replica, "CLUSTER", "FAILOVER").Text);
        Patience.Until(() => cluster.Nodes[2].Field("role", "INFO", "replication") == "slave", "the replica has taken over");
        Call(target, "CLUSTER", "MIGRATION", "IMPORT", "0", "99");
        Patience.Until(() => Call(target, "CLUSTER", "MIGRATION", "STATUS", "ALL").Elements[0].Find("state")!.Text == "completed",
            "the slots have moved", explanation: () => target.Log);

        Call(source, "EVAL", @"return redis.error_reply('A""\\\255\0{} text')", "0");
        Call(source, "CONFIG", "SET", "latency-tracking-info-percentiles", "");
        Call(target, "CONFIG", "SET", "latency-tracking-info-percentiles", "50 50 0.00001 100");
        // Two replicas that give the same address.
        using Connection first = Follow(source), second = Follow(source);
        Patience.Until(() => source.Ask("INFO", "replication").Split("port=0,").Length == 3, "both are replicas");

        using var http = new HttpClient(new HttpClientHandler { UseProxy = false });
        string all = "";
        foreach (ServerProcess node in cluster.Nodes)
        {
            Assert.Equal("OK", Call(node, "CONFIG", "SET", "metrics-port", $"{node.Port + 6}").Text);
            string page = await http.GetStringAsync(new Uri($"http://127.0.0.1:{node.Port + 6}/metrics"),
                TestContext.Current.CancellationToken);
            Outcome outcome = Shell.Run(Promtool, ["check", "metrics"], page);
            Assert.True(outcome.Code is 0 or OnlyRemarks, outcome.ToString());
            // The server of Prometheus checks this, but not the tool.
            Assert.Distinct(page.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(static line => line[..line.LastIndexOf(' ')]));
            all += page;
        }

        Assert.Contains("\nredis_cluster_stats_messages_auth_req_sent ", all, StringComparison.Ordinal);
        Assert.Contains("\nhexad_cluster_slot_migrations_total 1\n", all, StringComparison.Ordinal);
        Assert.Equal(1, Shell.Run(Promtool, ["check", "metrics"], "# TYPE auth-req gauge\nauth-req 1\n").Code);
    }

    [Theory]
    [InlineData("standby", "4 rules found")]
    [InlineData("changes", "4 rules found")]
    [InlineData("latency", "5 rules found")]
    public void Promtool_accepts_the_alert_rules(string name, string found)
    {
        Assert.SkipWhen(Promtool is null, "There is no promtool here (scripts/prepare test)");
        Outcome outcome = Shell.Run(Promtool, ["check", "rules", SourceTree.PathTo($"packaging/prometheus/{name}-rules.yaml")]);
        Assert.True(outcome.Code == 0 && outcome.Output.Contains(found, StringComparison.Ordinal), outcome.ToString());
    }

    [Fact]
    public void An_old_backup_raises_its_alert_except_on_a_standby()
    {
        Assert.SkipWhen(Promtool is null, "There is no promtool here (scripts/prepare test)");
        Outcome outcome = Shell.Run(Promtool, ["test", "rules", SourceTree.PathTo("tests/Compat.Tests/Monitoring/backup-alert.yaml")]);
        Assert.True(outcome.Code == 0, outcome.ToString());
    }

    private static Reply Call(ServerProcess node, params string[] command)
    {
        using var connection = Connection.Open(node.Endpoint);
        return connection.Call(command);
    }

    private static string? Replication(ServerProcess node, string field) => InfoText.Field(Call(node, "INFO", "replication").Text, field);

    private static Connection Follow(ServerProcess primary)
    {
        var connection = Connection.Open(primary.Endpoint);
        connection.Call("REPLCONF", "ip-address", "a\"b\\");
        connection.Call("PSYNC", Replication(primary, "master_replid")!,
            $"{CNumber.Integer(Replication(primary, "master_repl_offset")!) + 1}");
        return connection;
    }
}
