using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Machines;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

[Trait("length", "long")]
public sealed class SingleShardMachineTests
{
    [Fact]
    public void Each_machine_serves_scripts_on_any_keys_and_further_ones_are_spares() => Play(static machines =>
    {
        Form(machines);
        // With two copies, six nodes would suffice for two shards and a spare.
        machines.Type(1, "cli --cluster manage 10.1.0.1:6380 on --cluster-replicas 1");
        for (int number = 4; number <= 6; number++) Assert.Contains("stays a single shard", machines.Join(number));
        Assert.Contains("Shards: 1, spares: 4", machines.Type(1, "status --wait"));
        for (int number = 1; number <= 6; number++)
            Assert.Equal($"{number}", machines.Type(number, "cli -e -n 15 eval return(redis.call('incr','undeclared')) 2 a b"));
    });

    [Fact]
    public void A_spare_restarts_and_backs_the_shard_up_and_restores_it() => Play(static machines =>
    {
        Form(machines);
        machines.Join(4);
        machines.Type(4, "status --wait");
        machines.Type(4, "service restart");
        machines.Type(4, "cli -e mset price 10 stock 3");
        machines[4].Disk.MakeFolder("/var/lib/hexad/dump");
        machines.Type(4, "cli --cluster backup 10.1.0.4:6380 /var/lib/hexad/dump");
        machines.Type(4, "backup /var/lib/hexad/history");
        foreach (string source in (string[])["--before-flush", "/var/lib/hexad/dump", "/var/lib/hexad/dump --pattern price --yes"])
        {
            machines.Type(4, "cli -e flushall");
            machines.Type(4, $"restore {source}");
            Assert.Equal("10", machines.Type(4, "cli get price"));
        }

        Assert.DoesNotContain("READONLY", machines.Type(4, "cli --cluster call 10.1.0.4:6380 get price --cluster-only-masters"));
    });

    [Fact]
    public void It_holds_as_much_as_three_shards_and_has_a_backlog_that_follows_its_memory() => Play(static machines =>
    {
        Form(machines);
        Assert.Contains("without --sharded", machines.Type(4, "create --sharded --replicas 1"));
        for (int number = 5; number <= 6; number++) machines.Type(number, $"join {machines.Type(4, "token")}");
        machines.Type(4, "status --wait");
        long Option(int number, string name) => long.Parse(machines.Type(number, $"cli config get {name}").Split('\n')[1]);

        Assert.True(Option(2, "maxmemory") - Option(2, "repl-backlog-size") >= 3 * Option(5, "maxmemory"));
        Assert.Equal((Option(2, "maxmemory") / 32, 1L << 20), (Option(2, "repl-backlog-size"), Option(5, "repl-backlog-size")));
        machines.Type(1, "cli -e config set maxmemory 64mb");
        Assert.Contains("repl-backlog-size 2097152", machines.Type(1, "status --strict", exitCode: 1));
    });

    [Fact]
    public void Options_for_another_shape_are_refused() => Play(static machines =>
    {
        foreach (string option in (string[])["--nodes 2", "--replicas 1", "--no-spares"])
            Assert.Contains("one node on each machine", machines.Type(1, $"create {option}", exitCode: 1));
        machines.Type(1, "create --sharded --replicas 1");
        Assert.Contains("has 'single-shard no'", machines.Type(1, "create --single-shard", exitCode: 1));
        Assert.Contains("has its shape", machines.Type(2, $"create --single-shard --standby-of {machines.Type(1, "token")}", exitCode: 1));
    });

    [Fact]
    public void Each_machine_of_a_cache_serves_clients_without_TLS_until_those_are_refused() => Play(static machines =>
    {
        Form(machines, " --cache --no-client-tls");
        machines.Type(1, "cli -e acl setuser app on >secret ~* +@all");
        for (int number = 1; number <= 3; number++)
        {
            var port = new Endpoint($"10.1.0.{number}", 6379);
            using var client = Connection.Open(port, new ConnectOptions());
            Assert.Equal("OK", client.Call("AUTH", "app", "secret").Text);
            Assert.Equal(number, client.Call("INCR", "visits").Integer);
            Assert.Matches(@"laddr=\S+:6379 ", client.Call("CLIENT", "INFO").Text);
        }

        for (int number = 1; number <= 3; number++)
        {
            machines.Type(number, "cli -e -p 6380 config set primary-port-tls-only yes");
            using var client = Connection.Open(new Endpoint($"10.1.0.{number}", 6379), new ConnectOptions());
            Assert.Equal("DENIED Connect with TLS, to port 6378", client.Call("PING").Text);
        }
    });

    [Fact]
    public void Only_the_tools_get_through_the_client_port_of_full_nodes() => Play(static machines =>
    {
        Form(machines);
        machines.Type(1, "cli -e config set maxclients 24");
        var options = new ConnectOptions { Tls = new ClientTls(new() { VerifiesServer = false }, null) };
        List<Connection> leaked = [];
        for (int number = 1; number <= 3; number++)
            leaked.AddRange(Enumerable.Range(0, 24).Select(_ => Connection.Open(new Endpoint($"10.1.0.{number}", 6380), options)));

        for (int number = 1; number <= 3; number++)
        {
            var port = new Endpoint($"10.1.0.{number}", 6379);
            Assert.Equal($"{number}", machines.Type(number, "cli -e incr visits"));
            using var application = Connection.Open(port, options);
            // If the request crosses the refusal, the closed socket is reset, and the error is lost. Redis does the same.
            string? reply = null;
            Exception? reset = Record.Exception(() => reply = application.Call("PING").Text);
            Assert.True(reply == "ERR max number of clients reached" || reset is ConnectionException, reply);
            using var mistyped = Connection.Open(port, options);
            Assert.True(mistyped.Call("AUTH", MachineDirectory.User, "wrong").IsError);
            Assert.Throws<ConnectionException>(() => mistyped.Call("PING"));
        }

        leaked.ForEach(static connection => connection.Dispose());
    });

    [Fact]
    public void Status_counts_the_clients_that_a_machine_relays() => Play(static machines =>
    {
        Form(machines);
        machines.Type(1, "cli -e config set maxclients 60");
        int relay = Enumerable.Range(1, 3).First(number => machines.Type(number, "cli -p 6380 info replication").Contains("role:slave"));
        var options = new ConnectOptions { Tls = new ClientTls(new() { VerifiesServer = false }, null) };
        List<Connection> leaked = [.. Enumerable.Range(0, 30).Select(_ => Connection.Open(new Endpoint($"10.1.0.{relay}", 6379), options))];

        Assert.Contains($"used up maxclients (60) on 10.1.0.{relay}:6380.", machines.Type(1, "status", exitCode: 1));
        leaked.ForEach(static connection => connection.Dispose());
    });

    [Fact]
    public void Its_conversion_can_be_called_off_and_it_cannot_end() => Play(static machines =>
    {
        Form(machines);
        Assert.Equal("OK", machines.Type(1, "cli cluster single-shard convert force"));
        Assert.Equal("OK", machines.Type(1, "cli cluster single-shard cancel"));
        Assert.Contains("needs CONVERT", machines.Type(1, "cli cluster single-shard end"));
    });

    [Fact]
    public void Doctor_and_recover_take_the_client_port_of_a_stopped_shard() => Play(static machines =>
    {
        Form(machines);
        machines.Type(1, "cli -e set kept 1");
        machines[1].PowerFailure();
        machines[2].PowerFailure();
        Ambient.Sleep(20_000);
        Assert.Contains("gone for good, recover the stopped shards, let another", machines.Type(3, "status", exitCode: 1));
        Assert.Contains("To fix it", machines.Type(3, "cli --cluster doctor 10.1.0.3:6379", exitCode: 1));
        machines.Type(3, "cli --cluster recover 10.1.0.3:6379 --cluster-yes --cluster-no-catch-up");
        Assert.Equal("2", machines.Type(3, "cli -e incr kept"));
    });

    [Fact]
    public void The_tools_see_the_cluster_of_a_node_that_has_yet_to_compare_its_users() => Play(static machines =>
    {
        Form(machines);
        machines.Type(1, "cli -e set kept 1");
        // The reply has not waited for the third copy.
        Ambient.Sleep(100);
        for (int number = 1; number <= 3; number++) machines.Reboot(number);
        machines.Begin(3, "service start");
        Ambient.Sleep(20_000);
        Assert.Contains("has yet to compare its users", machines.Type(3, "cli -p 6380 get kept"));
        machines.Type(3, "recover --yes");
        Assert.Equal("1", machines.Type(3, "cli -e --wait 30 get kept"));
    });

    [Fact, Trait("stage", "soak")]
    public void A_spare_gets_a_copy_at_once_after_recover_and_later_absences_have_their_delay() => Play(static machines =>
    {
        Form(machines);
        machines.Join(4);
        machines.Type(1, "status --wait");
        machines.Type(1, "cli -e set kept 1");
        machines.Reboot(1);
        machines.Reboot(2);
        Ambient.Sleep(20_000);
        machines.Type(3, "recover --yes");
        Ambient.Sleep(45_000);
        bool IsInSync(int number) => machines.Type(number, "cli -p 6380 info durability").Contains("durability_state:in-sync");
        Assert.True(IsInSync(4), machines.Type(3, "status", exitCode: 1));

        machines.Type(1, "service start");
        machines.Type(2, "service start");
        // Their probation is a minute from when they are well, and not the delay of ten.
        string status = "";
        Assert.True(Polling.Until(() => (status = machines.Type(3, "status --wait")).Contains("spares: 1"), 180_000, 10_000), status);
        Assert.Equal("1", machines.Type(1, "cli get kept"));

        int absent = Enumerable.Range(1, 4).First(IsInSync);
        machines[absent].PowerFailure();
        Ambient.Sleep(30_000);
        Assert.Single(Enumerable.Range(1, 4).Except([absent]), IsInSync);
    });

    [Theory]
    [InlineData(3, "")]
    [InlineData(4, "\nio-threads 3")]
    [InlineData(64, "\nio-threads 8")]
    public void Spare_CPUs_become_threads(int cpuCount, string threads) =>
        Assert.Equal($"cluster-single-shard yes{threads}", ReleaseOptions.SingleShard(cpuCount));

    internal static void Form(SimulatedMachines machines, string options = "")
    {
        Assert.Contains("runs 1 node", machines.Type(1, $"create{options}"));
        machines.Join(2);
        Assert.DoesNotContain("spare", machines.Join(3));
        machines.Type(1, "status --wait");
    }
}
