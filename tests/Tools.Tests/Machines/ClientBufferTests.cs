using System.Linq;
using Hexad.Client;
using Hexad.Control;
using Hexad.Life;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;
using static Hexad.Tools.Tests.StatusReportTests;

namespace Hexad.Tools.Tests;

/// <summary>What <c>hexad status</c> advises when clients take the memory of a node.</summary>
public sealed class ClientBufferTests
{
    [Theory]
    [InlineData(1, "noeviction", 50, 4, "")]
    [InlineData(1, "noeviction", 50, 20, "Note ClientBuffers CLIENT CONFIG")]
    [InlineData(1, "noeviction", 50, 42, "Risk MemoryFull CLIENT CONFIG")]
    [InlineData(1, "noeviction", 50, 50, "Fault MemoryFull CLIENT CONFIG")]
    [InlineData(1, "noeviction", 98, 2, "Fault MemoryFull token scale")]
    [InlineData(1, "noeviction", 92, 8, "Fault MemoryFull token scale; Note ClientBuffers CLIENT")]
    [InlineData(1, "allkeys-lru", 50, 50, "Note ClientBuffers CLIENT CONFIG")]
    [InlineData(4, "noeviction", 50, 90, "Note ClientBuffers CLIENT CONFIG")]
    public void Only_data_calls_for_more_memory(int node, string policy, int dataMb, int bufferMb, string expected)
    {
        var findings =
            from found in Report($"123456 maxmemory:{100 << 20}", $"123456 maxmemory_policy:{policy}",
                $"{node} used_memory:{(dataMb + bufferMb) << 20}", $"{node} mem_clients_normal:{bufferMb << 20}").Problems()
            where found.Code is FindingCode.MemoryFull or FindingCode.UnevenMemory or FindingCode.ClientBuffers
            select $"{found.Severity} {found.Code} {string.Join(' ', found.Remedy.Commands.Select(static command => command.Verb))}";
        Assert.Equal(expected, string.Join("; ", findings));
    }

    [Theory]
    [InlineData(5000, "MemoryFull token scale; ClientBuffers ")]
    [InlineData(20, "MemoryFull CLIENT CONFIG")]
    public void Many_small_clients_are_neither_closed_nor_limited(int count, string expected)
    {
        const int BufferBytes = 20 << 20;
        ObservedCluster cluster = Report($"123456 maxmemory:{100 << 20}", "123456 maxmemory_policy:noeviction",
            $"1 used_memory:{100 << 20}", $"1 mem_clients_normal:{BufferBytes}").State.Cluster;
        ListedClient[] clients =
            ListedClient.AllIn(string.Concat(Enumerable.Range(1, count).Select(id => $"id={id} tot-mem={BufferBytes / count}\n")));
        var listed = new ObservedCluster([.. cluster.Nodes.Select(node => node with { Clients = clients })]);
        var findings =
            from found in new Diagnosis(listed, CommandText.Verbs).Findings()
            where found.Code is FindingCode.MemoryFull or FindingCode.ClientBuffers
            select $"{found.Code} {string.Join(' ', found.Remedy.Commands.Select(static command => command.Verb))}";
        Assert.Equal(expected, string.Join("; ", findings));
    }

    [Fact]
    public void The_links_of_replication_are_never_named()
    {
        const string List = "id=1 flags=S tot-mem=9\nid=2 flags=M tot-mem=9\nid=3 addr=a:1 name=id=1 flags=O tot-mem=7 cmd=monitor\n";
        ListedClient client = Assert.Single(ListedClient.AllIn(List));
        Assert.Equal((3, 7, "a:1 (name=id=1, cmd=monitor)"), (client.Id ?? 0, client.Bytes, client.Description));
    }

    [Fact]
    [Trait("length", "long")]
    public void Each_advised_command_closes_a_forgotten_monitor_and_writes_go_on() => Play(static machines =>
    {
        SingleShardMachineTests.Form(machines, " --no-client-tls --node-memory 64mb");
        machines.Type(1, "cli -e config set maxmemory-clients 0");
        machines.Type(1, "cli -e acl setuser app on >secret ~* +@all");
        using Connection application = LogIn(1);
        Assert.Equal(40_000_001, application.Call("SETRANGE", "data", "40000000", "x").Integer);
        // At least one of these machines relays its monitor to the primary.
        foreach ((int machine, int step) in ((int, int)[])[(1, 0), (2, 0), (3, 1)])
        {
            using Connection monitor = LogIn(machine);
            Assert.Equal("OK", monitor.Call("MONITOR").Text);
            for (int i = 0; i < 200 && !application.Call("SET", "order", "1").IsError; i++)
                application.Call("EXISTS", new string('x', 500_000));
            Assert.StartsWith("OOM", application.Call("SET", "order", "1").Text);
            Assert.Contains("CLIENT KILL", application.Call("MEMORY", "DOCTOR").Text);

            string report = machines.Type(2, "status --json", exitCode: 1);
            Assert.Contains("(user=app, cmd=monitor)", report);
            PrintedFinding full = Assert.Single(PrintedFinding.AllIn(report), static it => it.Code == FindingCode.MemoryFull);
            machines.Type(2, string.Join(' ', full.Commands[step].Fill(static _ => null)!));
            machines.Type(3, "status --wait 20");
            Assert.Equal("OK", application.Call("SET", "order", "2").Text);
            Assert.Equal(40_000_001, application.Call("STRLEN", "data").Integer);
        }
    });

    private static Connection LogIn(int machine)
    {
        var client = Connection.Open(new Endpoint($"10.1.0.{machine}", 6379), new ConnectOptions());
        Assert.Equal("OK", client.Call("AUTH", "app", "secret").Text);
        return client;
    }
}
