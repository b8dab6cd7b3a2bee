using System;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.Life;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

/// <summary>How clients and the operator see whole machines while one of them is cut off.</summary>
[Trait("length", "long")]
public sealed class IsolatedMachineTests
{
    private const string Where = "SENTINEL GET-MASTER-ADDR-BY-NAME mymaster";

    [Theory]
    [InlineData("create --sharded --replicas 1")]
    [InlineData("create", Traits = ["stage", "soak"])]
    public void Clients_are_sent_elsewhere_and_the_tools_say_why(string init) => Play(machines =>
    {
        machines.Type(1, init);
        machines.Join(2);
        machines.Join(3);
        machines.Type(1, "status --wait");
        machines.Type(1, "clients --sentinel on");
        string named = AskSentinel(machines, 1, Where);
        Assert.Matches("^10.1.0.[123]\n6379$", named);
        int lost = named["10.1.0.".Length] - '0', other = (lost % 3) + 1;
        Assert.Equal(2, AskSentinel(machines, other, "SENTINEL SENTINELS mymaster").Split('\n').Count(static line => line == "26379"));
        Assert.Equal("", AskSentinel(machines, other, "SENTINEL REPLICAS mymaster"));
        Assert.Single(Enumerable.Range(0, 6).Select(_ => AskSentinel(machines, other, "SENTINEL MYID")).Distinct());
        Assert.StartsWith("master", machines.Type(lost, "cli ROLE"));
        VirtualTool listener = machines.Begin(other, SentinelCommand(machines, other, "SUBSCRIBE +switch-master"));
        Ambient.Sleep(500);

        Cut(machines, lost, 1);
        // The primary on that machine resigns after up to 7 seconds, and its neighbours ask it twice a second.
        Ambient.Sleep(7750);
        Assert.Equal(("503", "200"), (Probe(lost), Probe(other)));
        Assert.Equal("", AskSentinel(machines, lost, Where));
        Assert.Contains("reaches no shard that serves", machines.Type(lost, "cli PING", 1));
        Assert.Equal("PONG", machines.Type(lost, "cli -p 6380 PING"));
        string successor = AskSentinel(machines, other, Where).Replace('\n', ' ');
        Assert.Equal($"mymaster 10.1.0.{lost} 6379 {successor}",
            Assert.Single(listener.Output.Split('\n'), static line => line.StartsWith("mymaster", StringComparison.Ordinal)));
        string status = machines.Type(lost, "status", 1);
        Assert.True(status.Contains($"The port for clients is closed on 10.1.0.{lost}", StringComparison.Ordinal), status);
        Assert.Contains("stays closed", machines.Type(lost, "service start"));

        Cut(machines, lost, -1);
        machines.Type(other, "status --wait");
        Assert.Equal("OK", machines.Type(lost, "cli SET a 1"));
        Assert.Equal("200", Probe(lost));
    });

    [Fact]
    public void A_node_that_loads_answers_the_probe_for_its_neighbours() => Play(static machines =>
    {
        machines.Form();
        machines.Reboot(3);
        machines[3].Disk.Ailments[$"{Root}/node-1/appendonlydir/"] = Simulator.Virtual.Ailment.Stalled;
        machines.Begin(3, "service start");
        Ambient.Sleep(10_000);
        Assert.Equal(("503", "200"), (Probe(3, "ready"), Probe(3)));
    });

    [Fact, Trait("stage", "soak")]
    public void The_probe_of_a_machine_is_answered_while_its_first_node_is_down() => Play(static machines =>
    {
        machines.Form();
        machines.Type(3, "cli -p 6380 shutdown");
        Ambient.Sleep(3000);
        using var idle = Connection.Open(new Endpoint("10.1.0.3", 9121));
        Assert.Equal(("200", "200", "400"), (Probe(3), Probe(3, "machine?writable"), Probe(3, "machine?other")));
        Assert.Equal(("503", "503"), (Probe(3, "live"), Probe(3, "ready")));
        Cut(machines, 3, 1);
        Ambient.Sleep(12_000);
        Assert.Equal("503", Probe(3));
        Cut(machines, 3, -1);

        machines.Type(3, "service start");
        machines.Type(3, "status --wait");
        Assert.Equal(("200", "200"), (Probe(3), Probe(3, "ready")));
    });

    [Fact]
    public void A_port_that_the_operator_has_closed_stays_closed_while_the_first_node_cannot_start() => Play(static machines =>
    {
        const string Config = $"{Root}/node-1/node.conf";
        void Restart(string line, int exitCode)
        {
            machines.Type(3, "cli -p 6380 shutdown");
            Ambient.Sleep(3000);
            machines[3].Disk.Place(Config, [.. machines[3].Disk.Peek(Config)!, .. Encoding.ASCII.GetBytes(line)]);
            machines.Type(3, "service start", exitCode);
        }

        machines.Form();
        Restart("metrics-port 0\n", exitCode: 0);
        machines.Type(1, "status --wait");
        Restart("no-such-option 1\n", exitCode: 1);
        Ambient.Sleep(5000);
        Assert.Throws<ConnectionException>(static () => Probe(3));
    });

    private static void Cut(SimulatedMachines machines, int lost, int change)
    {
        foreach (int other in Enumerable.Range(1, 3).Except([lost]))
        {
            machines.World.World.Network.Cut(machines[lost], machines[other], change);
            machines.World.World.Network.Cut(machines[other], machines[lost], change);
        }
    }

    private static string AskSentinel(SimulatedMachines machines, int number, string command) =>
        machines.Type(number, SentinelCommand(machines, number, command));

    private static string SentinelCommand(SimulatedMachines machines, int number, string command)
    {
        var directory = new MachineDirectory(Root);
        string password = Encoding.UTF8.GetString(machines[number].Disk.Peek(directory.SecretFile(MachineSecrets.Password))!).Trim();
        return $"cli -h 10.1.0.{number} -p 26379 --tls --cacert {directory.TrustFile} --no-auth-warning -a {password} {command}";
    }

    private static string Probe(int number, string name = "machine")
    {
        using var web = Connection.Open(new Endpoint($"10.1.0.{number}", 9121));
        web.Raw(Encoding.ASCII.GetBytes($"GET /health/{name} HTTP/1.0\r\n\r\n"));
        web.Flush();
        return Encoding.ASCII.GetString(web.ReadRaw("HTTP/1.1 200".Length)[^3..]);
    }
}
