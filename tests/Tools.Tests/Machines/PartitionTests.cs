using System.Linq;
using Hexad.Client;
using Hexad.Simulator.Virtual;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

[Trait("length", "long")]
public sealed class PartitionTests
{
    // A call that is given up leaves bytes on an idle connection between nodes. TCP sends them again ever more rarely.
    [Fact]
    public void After_a_long_partition_no_call_waits_for_an_old_retransmission() => Play(static machines =>
    {
        machines.World.World.Network.MaxRetryUs = 120_000_000;
        machines.Form();
        machines.Type(1, "cli -e ACL SETUSER shop on >secret ~* +@all");
        machines.Type(1, "cli -e CONFIG SET cluster-call-timeout 1000");
        foreach (Connection client in WriteToAllShards()) client.Dispose();
        Ambient.Sleep(1000);
        Partition(machines, 1);
        for (int count = 0; count < 9; count++) machines.Begin(1, "cli DBSIZE");
        Ambient.Sleep(30_000);
        Partition(machines, -1);
        Ambient.Sleep(10_000);
        WriteToAllShards();
    });

    private static void Partition(SimulatedMachines machines, int change)
    {
        Network network = machines.World.World.Network;
        foreach (int from in Enumerable.Range(1, 3))
            foreach (int to in Enumerable.Range(1, 3).Except([from])) network.Cut(machines[from], machines[to], change);
    }

    private static Connection[] WriteToAllShards()
    {
        var options = new ConnectOptions { Tls = new ClientTls(new() { VerifiesServer = false }, null), ReplyTimeoutMs = 2000 };
        Connection[] clients = [.. Enumerable.Range(0, 9).Select(_ => Connection.Open(new Endpoint("10.1.0.1", 6379), options))];
        foreach (Connection client in clients)
        {
            client.Call("AUTH", "shop", "secret");
            foreach (string key in (string[])["a", "b", "c"]) Assert.Equal("OK", client.Call("SET", key, "1").Text);
        }

        return clients;
    }
}
