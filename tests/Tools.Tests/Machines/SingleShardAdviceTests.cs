using System.Linq;
using Hexad.Client;
using Hexad.Control;
using Hexad.Life;
using Xunit;
using static Hexad.Tools.Tests.SimulatedMachines;

namespace Hexad.Tools.Tests;

/// <summary>What the tools say about the machines of a single shard.</summary>
[Trait("length", "long")]
public sealed class SingleShardAdviceTests
{
    [Theory]
    [InlineData("1 main_thread_busy_percent:95")]
    [InlineData("1 maxmemory:100", "1 used_memory:99")]
    public void A_busy_or_full_one_is_not_advised_to_add_a_shard(params string[] changes)
    {
        ObservedCluster sharded = new ClusterState(changes).Observe(1);
        var single = new ObservedCluster(sharded.Nodes.Select(static node => node with { IsSingleShard = true }));
        static string Advice(ObservedCluster cluster) => Assert.Single(new Diagnosis(cluster, CommandText.Plain).Findings()).Remedy.Text;
        Assert.Contains("add a shard", Advice(sharded));
        Assert.DoesNotContain("add a shard", Advice(single));
    }

    [Fact]
    public void Doctor_lists_no_key_groups() => Play(static machines =>
    {
        SingleShardMachineTests.Form(machines);
        Assert.DoesNotContain("Key groups", machines.Type(1, "cli --cluster doctor 10.1.0.1:6380"));
    });

    [Fact]
    public void A_restore_that_does_not_fit_advises_no_shards() => Play(static machines =>
    {
        SingleShardMachineTests.Form(machines);
        machines.Type(1, "cli -e set price 10");
        machines[1].Disk.MakeFolder($"{Root}/dump");
        machines.Type(1, $"cli --cluster backup 10.1.0.1:6380 {Root}/dump");
        machines.Type(1, "cli -e flushall");
        machines.Type(1, "cli -e config set maxmemory 1");
        string printed = machines.Type(1, $"restore {Root}/dump", exitCode: 1);
        Assert.True(printed.Contains("maxmemory") && !printed.Contains("shards"), printed);
    });

    [Fact]
    public void A_cache_needs_no_backup_to_be_strictly_OK() => Play(static machines =>
    {
        SingleShardMachineTests.Form(machines, " --cache");
        Assert.EndsWith("OK", machines.Type(1, "status --strict"));
    });

    [Fact]
    public void Connect_refuses_a_user_until_it_exists() => Play(static machines =>
    {
        SingleShardMachineTests.Form(machines);
        Assert.Contains("has no user 'shop'", machines.Type(1, "connect rq --user shop", exitCode: 1));
        machines.Type(1, "cli -e acl setuser shop on >secret ~* +@all");
        for (int number = 1; number <= 3; number++) Assert.Contains("\"shop\"", machines.Type(number, "connect redis-py --user shop"));
    });

    [Fact]
    public void Clients_names_a_port_that_was_opened_on_one_node_and_closes_it() => Play(static machines =>
    {
        SingleShardMachineTests.Form(machines);
        Assert.DoesNotContain("Warning", machines.Type(1, "clients"));
        machines.Type(2, "cli -e -p 6380 config set primary-port-plain 7000");
        Assert.Matches("primary-port-plain is 7000 on 10.1.0.2:6380.*clients --plain off", machines.Type(1, "clients"));
        Assert.DoesNotContain("Warning", machines.Type(1, "clients --plain off"));
        Assert.Throws<ConnectionException>(static () => Connection.Open(new Endpoint("10.1.0.2", 7000)));
    });

    [Fact]
    public void Status_is_OK_at_any_moment_of_a_planned_handover() => Play(static machines =>
    {
        SingleShardMachineTests.Form(machines);
        for (int leadMs = -40; leadMs <= 80; leadMs += 8)
        {
            int heir = Enumerable.Range(1, 3).First(number => machines.Type(number, "cli -p 6380 role").StartsWith("slave"));
            string[] commands = ["status --all", "cli -e -p 6380 cluster failover"];
            VirtualTool first = machines.Begin(heir, commands[leadMs < 0 ? 1 : 0]);
            Ambient.Sleep(int.Abs(leadMs));
            machines.Type(heir, commands[leadMs < 0 ? 0 : 1]);
            AssertExit(0, first);
            Ambient.Sleep(1000);
            machines.Type(heir, "status --wait");
            Assert.StartsWith("master", machines.Type(heir, "cli -p 6380 role"));
        }
    });
}
