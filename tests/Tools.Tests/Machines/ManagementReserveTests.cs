using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

[Trait("length", "long")]
public sealed class ManagementReserveTests
{
    private static readonly ConnectOptions Options = new() { Tls = new ClientTls(new() { VerifiesServer = false }, null) };

    [Fact]
    public void Leaked_connections_keep_out_neither_tools_nor_replicas() => Play(static machines =>
    {
        Form(machines, "maxclients 20");
        machines.Type(3, "service stop");
        Leak(30, 1, 2);
        Assert.Equal("ERR max number of clients reached", Connect(1, 6379).Call("AUTH", "shop", "secret").Text);
        Connection guess = Connect(1, 6379);
        guess.SendSome("*3\r\n$4\r\nAU"u8.ToArray());
        Ambient.Sleep(10);
        guess.SendSome("TH\r\n$5\r\nhexad\r\n$5\r\nwrong\r\n"u8.ToArray());
        Assert.StartsWith("WRONGPASS", guess.Read().Text);
        Assert.Throws<ConnectionException>(() => guess.Call("AUTH", "shop", "secret"));

        machines.Type(3, "service start");
        machines.Type(3, "service wait");
        Assert.Contains(Enumerable.Range(6380, 3), port => machines.Type(3, $"cli -p {port} INFO").Contains("master_link_status:up"));
        Assert.Contains("maxclients", machines.Type(1, "status", exitCode: 1));
        machines.Type(1, "cli -e CLIENT KILL USER shop");
        machines.Type(1, "status --wait");
    });

    [Fact]
    public void Idle_clients_are_evicted_before_tools() => Play(static machines =>
    {
        Form(machines, "maxmemory-clients 40kb");
        Leak(100, 1);
        Assert.Contains("user=shop", machines.Type(1, "cli -e CLIENT LIST"));
        Assert.EndsWith("x", machines.Type(1, $"cli -e ECHO {new string('x', 30_000)}"));
        machines.Type(1, "status");
    });

    [Fact]
    public void A_cluster_whose_memory_is_full_can_be_managed() => Play(static machines =>
    {
        Form(machines, "maxmemory 1");
        Assert.Contains("MACHINE", machines.Type(1, "status", exitCode: 1));
        machines.Type(1, "rotate secrets");
        machines.Type(1, "cli -e CONFIG SET maxmemory 100mb");
        machines.Type(1, "status --wait");
    });

    private static void Form(SimulatedMachines machines, string option)
    {
        machines.Form();
        machines.Type(1, "cli -e ACL SETUSER shop on >secret ~* +@all -@admin");
        machines.Type(1, $"cli -e CONFIG SET {option}");
    }

    private static Connection Connect(int machine, int port) => Connection.Open(new Endpoint($"10.1.0.{machine}", port), Options);

    private static void Leak(int countPerNode, params int[] machines)
    {
        IEnumerable<(int, int)> nodes = machines.SelectMany(static machine => Enumerable.Range(6380, 3).Select(port => (machine, port)));
        foreach ((int machine, int port) in nodes.SelectMany(node => Enumerable.Repeat(node, countPerNode)))
        {
            Connection leaked = Connect(machine, port);
            leaked.Raw("AUTH shop secret\r\n"u8);
            leaked.Flush();
        }
    }
}
