using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Life;
using Hexad.Machines;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

/// <summary>The connections of the machines' commands and services, while nodes lose their roles or stop.</summary>
[Trait("length", "long")]
public sealed class ToolConnectionTests
{
    [Theory]
    [InlineData(2, "cli -p 6380 cluster failover")]
    [InlineData(1, "switch west --yes", Traits = ["stage", "soak"])]
    public void Only_the_login_of_the_machines_stays_also_if_it_comes_late(int number, string change) => Play(machines =>
    {
        SimulatedRegionTests.FormPair(machines, "--single-shard");
        Assert.StartsWith("master", machines.Type(1, "cli -p 6380 role"));
        AssertExit(0, new VirtualTool(machines.World, _ => Check()) { Machine = machines[1] });

        int Check()
        {
            var machine = new MachineDirectory(Root);
            var application = new Credentials(null, machine.Secret("password"));
            Connection Open(int port) =>
                Connection.Open(new Endpoint("10.1.0.1", port), new ConnectOptions { Tls = machine.Login.Tls, ReplyTimeoutMs = 1000 });
            using Connection tool = Open(6380), lateTool = Open(6380), client = Open(6380), lateClient = Open(6380);
            using Connection stranger = Open(6380), toolAsClient = Open(6379);
            Assert.Null(machine.Login.Authenticate(tool) ?? machine.Login.Authenticate(toolAsClient) ?? application.Authenticate(client));
            Assert.StartsWith("WRONGPASS", stranger.Call("AUTH", MachineDirectory.User, "wrong").Text);
            VirtualTool command = machines.Begin(number, change);
            Ambient.Sleep(3000);
            Assert.Null(machine.Login.Authenticate(lateTool) ?? application.Authenticate(lateClient));
            AssertExit(0, command);
            Ambient.Sleep(11_000);
            Assert.All([tool, lateTool], static kept => Assert.Equal("PONG", kept.Call("PING").Text));
            Assert.All([client, lateClient, stranger, toolAsClient], static closed => Assert.True(closed.WaitReadable(0)));
            return 0;
        }
    });

    [Fact]
    public void A_switch_logs_in_again_if_the_port_for_clients_has_closed_its_connection() => Play(static machines =>
    {
        SimulatedRegionTests.FormPair(machines, "--single-shard");
        VirtualTool tool = machines.Begin(1, "switch west --yes");
        int loginCount = 0;
        tool.BeforeSend = (to, bytes) =>
        {
            if (to.Port == 6379 && bytes.AsSpan().IndexOf("AUTH"u8) >= 0 && ++loginCount % 2 == 1)
                throw new ConnectionException(ConnectionFault.Closed, "Server closed the connection");
        };
        AssertExit(0, tool);
        Assert.NotEqual(0, loginCount);
        Assert.Equal("1", machines.Type(4, "cli incr a"));
    });

    [Fact]
    public void A_service_stops_while_it_waits_for_the_other_region() => Play(static machines =>
    {
        List<VirtualTool> tools = [];
        machines.World.HexadStarted += tools.Add;
        SimulatedRegionTests.FormPair(machines, "--single-shard");
        VirtualTool? caller = null;
        foreach (VirtualTool duties in tools.Where(static tool => tool.Arguments is ["service", "duties", ..]))
        {
            duties.BeforeSend = (to, _) =>
            {
                if (caller is not null || to is not { Host: "10.1.0.4", Port: 6380 } || duties.Machine.Address[^1] > '3') return;
                ServiceOn(to.Host).SetPaused(true);
                caller = duties;
            };
        }

        Assert.True(Polling.Until(() => caller is not null, 60_000));
        ServiceOn(caller!.Machine.Address).Terminate();
        AssertExit(0, caller);

        VirtualTool ServiceOn(string host) => tools.Last(tool => tool.Arguments is ["service", "run", ..] && tool.Machine.Address == host);
    });

    [Fact]
    public void A_check_of_the_files_loads_no_further_TLS_context() => Play(static machines =>
    {
        machines.Type(1, "create");
        AssertExit(0, new VirtualTool(machines.World, static _ => Check(new MachineDirectory(Root))) { Machine = machines[1] });

        static int Check(MachineDirectory machine)
        {
            Assert.Same(machine.Login.Tls, new ConfigCheck(machine).Machine.Login.Tls);
            return 0;
        }
    });

    [Fact]
    public void A_cut_over_succeeds_if_the_primary_changes_during_any_of_its_first_logins() => Play(static machines =>
    {
        machines.Type(1, "create");
        machines.Join(2);
        machines.Join(3);
        var source = new OldServers(machines.World, ["10.2.0.1"]);
        (int primary, int replica, int loginsLeft) = (1, 2, -1);
        machines.World.HexadStarted += tool => tool.BeforeSend = tool.Arguments is not ["service", "import", ..] ? null : (_, bytes) =>
        {
            if (bytes.AsSpan().IndexOf("AUTH"u8) < 0 || loginsLeft-- != 0) return;
            machines.Type(replica, "cli -e -p 6380 cluster failover");
            Ambient.Sleep(1500);
        };
        for (int login = 0; login < 6; login++, (primary, replica) = (replica, primary))
        {
            machines.Type(1, "status --wait 60");
            source.Call("CONFIG", "SET", "min-replicas-to-write", "0");
            source.Call("SET", "a", $"{login}");
            machines.Type(primary, $"import {source.Url}");
            loginsLeft = login;
            machines.Type(3, "import --cut-over");
            Assert.StartsWith("master", machines.Type(replica, "cli -p 6380 role"));
            Assert.Equal($"{login}", machines.Type(3, "cli getdel a"));
        }
    });
}
